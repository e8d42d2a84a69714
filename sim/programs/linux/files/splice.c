/* The calls that copy between two files without the program's memory: sendfile, splice, tee and
 * copy_file_range. They look at the input's bytes, and take only those that the output accepts. */
#include "sim/programs/linux/calls.h"

#define SPLICE_FLAGS (uint32_t)(SPLICE_F_MOVE | SPLICE_F_NONBLOCK | SPLICE_F_MORE | SPLICE_F_GIFT)

struct side {
    struct file *file;
    guest_ptr offset;  /* The program keeps the position here. 0: the file does. */
    uint64_t position; /* POSITION_CURRENT for a pipe, a socket or a terminal */
};

struct copy {
    struct thread *thread;
    struct side from, to;
    uint64_t size;              /* of the whole call; thread->progress is what has been copied */
    bool keeps_input;           /* tee */
    bool pipes_hurry;           /* It does not wait for a pipe. */
    const struct file *blocked; /* the one that has given -EAGAIN */
};

static bool is_pipe(const struct file *file)
{
    return file->kind->type == S_IFIFO;
}

static int side_begin(const struct thread *thread, struct side *side)
{
    const bool stream = side->file->kind->ready != NULL;

    side->position = stream ? POSITION_CURRENT : side->file->position;
    if (side->offset == 0)
        return 0;
    if (stream)
        return -ESPIPE;
    if (guest_read(thread, side->offset, &side->position, sizeof side->position) != 0)
        return -EFAULT;
    return side->position > INT64_MAX ? -EINVAL : 0;
}

static int side_advance(const struct thread *thread, struct side *side, uint64_t size)
{
    if (side->position == POSITION_CURRENT)
        return 0;
    side->position += size;
    if (side->offset == 0)
        side->file->position = side->position;
    return guest_write_if(thread, side->offset, &side->position, sizeof side->position);
}

/* Finds both files and their positions, and returns 0 or a negative errno. */
static int copy_begin(struct copy *copy, int input, int output)
{
    struct thread *const thread = copy->thread;
    const struct file *const to = copy->to.file = call_file(thread, (uint32_t)output);
    const struct file *const from = copy->from.file =
        descriptor_file(thread->process, (uint32_t)input);

    if (to == NULL || from == NULL || !file_allows(to, true) || !file_allows(from, false))
        return -EBADF;
    copy->size = octo_min_u64(copy->size, TRANSFER_MAX);
    const int error = side_begin(thread, &copy->from);
    return error != 0 ? error : side_begin(thread, &copy->to);
}

/* Copies one piece, and returns its size. *is_short says that the output has taken only a part. */
static int64_t piece_copy(struct copy *copy, bool *is_short)
{
    struct thread *const thread = copy->thread;
    struct file *const from = copy->from.file, *const to = copy->to.file;
    struct transfer input = {.thread = thread,
                             .bytes = model_of(thread)->scratch,
                             .size = octo_min_u64(copy->size - thread->progress, SCRATCH_BYTES),
                             .position = copy->from.position,
                             .flags = MSG_PEEK};

    copy->blocked = from;
    if (!regular_is_aligned(from, &input, false, input.size))
        return -EINVAL;
    const int64_t seen = from->kind->read(from, &input);
    if (seen <= 0)
        return seen;
    struct transfer output = {.thread = thread,
                              .bytes = input.bytes,
                              .size = (size_t)seen,
                              .position = copy->to.position};
    copy->blocked = to;
    if (!regular_is_aligned(to, &output, true, output.size))
        return -EINVAL;
    const int64_t size = to->kind->write(to, &output);
    transfer_wrote(to, &output, size);
    if (thread->process == NULL) /* A signal has ended it. */
        return CALL_SETTLED;
    if (size <= 0)
        return size;
    *is_short = size < seen;
    if (copy->from.position == POSITION_CURRENT && !copy->keeps_input) {
        input.size = (size_t)size;
        input.flags = MSG_DONTWAIT;
        const int64_t taken = from->kind->read(from, &input);
        octo_assert(taken == size);
    }
    if (side_advance(thread, &copy->from, (uint64_t)size) != 0 ||
        side_advance(thread, &copy->to, (uint64_t)size) != 0)
        return -EFAULT;
    return size;
}

/* A call that has copied something waits only for a socket to take the rest. */
static int64_t copy_wait(const struct copy *copy)
{
    struct thread *const thread = copy->thread;
    const struct file *const file = copy->blocked;
    const bool output = file == copy->to.file;
    const uint64_t timeout = output ? file->send_timeout_ns : file->receive_timeout_ns;

    if ((file->flags & O_NONBLOCK) != 0 || (is_pipe(file) && copy->pipes_hurry) ||
        (thread->progress > 0 && (!output || is_pipe(file))))
        return -EAGAIN;
    thread_timeout(thread, timeout != 0 ? timeout : OCTO_NEVER);
    return thread_wait(thread, output ? WAIT_FILE : WAIT_COMPUTER, INTERRUPT_MAY_RESTART, -EAGAIN);
}

/* Only such files can be looked at without a change. */
static bool is_source(const struct file *file)
{
    return file->kind->read != NULL &&
           (file->kind->ready == NULL || is_pipe(file) || file->kind->type == S_IFSOCK);
}

static int64_t copy_run(struct copy *copy)
{
    struct thread *const thread = copy->thread;
    const struct file *const to = copy->to.file;
    int64_t result = 0;

    if (!is_source(copy->from.file) || to->kind->write == NULL || to->kind->type == 0 ||
        (to->kind == &regular_kind && (to->flags & O_APPEND) != 0))
        return -EINVAL;
    for (bool is_short = false; thread->progress < copy->size;) {
        if ((result = piece_copy(copy, &is_short)) <= 0)
            break;
        thread->progress += (uint64_t)result;
        if (copy->keeps_input || (is_short && to->kind == &regular_kind) ||
            model_of(thread)->world->over || thread->computer->powerless)
            break;
    }
    if (result == -EAGAIN)
        result = copy_wait(copy);
    return transfer_result(thread, result);
}

int64_t call_sendfile(struct thread *thread, int output, int input, guest_ptr offset, size_t count)
{
    struct copy copy = {.thread = thread, .from.offset = offset, .size = count};
    const int error = copy_begin(&copy, input, output);

    if (error != 0)
        return error;
    if (is_pipe(copy.from.file) ||
        (copy.from.position == POSITION_CURRENT && !is_pipe(copy.to.file)))
        return -EINVAL;
    return copy_run(&copy);
}

/* `copy` has the offsets and the size. */
static int64_t pipe_copy(struct copy copy, int input, int output, uint32_t flags)
{
    if ((flags & ~SPLICE_FLAGS) != 0)
        return -EINVAL;
    if (copy.size == 0)
        return 0;
    const int error = copy_begin(&copy, input, output);
    if (error != 0)
        return error;
    const struct file *const from = copy.from.file, *const to = copy.to.file;
    const int pipes = is_pipe(from) + is_pipe(to);
    if (pipes < (copy.keeps_input ? 2 : 1) || from->number == to->number)
        return -EINVAL;
    copy.pipes_hurry = (flags & SPLICE_F_NONBLOCK) != 0 ||
                       (pipes == 2 && ((from->flags | to->flags) & O_NONBLOCK) != 0);
    return copy_run(&copy);
}

int64_t call_splice(struct thread *thread, int input, guest_ptr input_offset, int output,
                    guest_ptr output_offset, size_t size, uint32_t flags)
{
    return pipe_copy((struct copy){.thread = thread,
                                   .from.offset = input_offset,
                                   .to.offset = output_offset,
                                   .size = size},
                     input, output, flags);
}

int64_t call_tee(struct thread *thread, int input, int output, size_t size, uint32_t flags)
{
    return pipe_copy((struct copy){.thread = thread, .size = size, .keeps_input = true}, input,
                     output, flags);
}

/* No file system shares the blocks, so the copy is an ordinary write. */
int64_t call_copy_file_range(struct thread *thread, int input, guest_ptr input_offset, int output,
                             guest_ptr output_offset, size_t size, uint32_t flags)
{
    struct copy copy = {
        .thread = thread, .from.offset = input_offset, .to.offset = output_offset, .size = size};
    const struct file *const from = descriptor_usable(thread->process, input);
    const struct file *const to = descriptor_usable(thread->process, output);

    if (from == NULL || to == NULL)
        return -EBADF;
    if (from->kind->type == S_IFDIR || to->kind->type == S_IFDIR)
        return -EISDIR;
    if (flags != 0 || from->kind->type != S_IFREG || to->kind->type != S_IFREG)
        return -EINVAL;
    const int error = (to->flags & O_APPEND) != 0 ? -EBADF : copy_begin(&copy, input, output);
    if (error != 0)
        return error;
    if (from->kind != &regular_kind || to->kind != &regular_kind ||
        from->inode->top != to->inode->top)
        return -EXDEV;
    const uint64_t at = copy.from.position;
    copy.size = octo_min_u64(copy.size, octo_max_u64(from->inode->size, at) - at);
    if (from->inode == to->inode && at < copy.to.position + copy.size &&
        copy.to.position < at + copy.size)
        return -EINVAL;
    return copy_run(&copy);
}
