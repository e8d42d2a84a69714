/* Pipes, with or without a name, and eventfd. */
#include "sim/programs/linux/calls.h"
#include "sim/programs/linux/clues.h"
#include "sim/programs/linux/files/files.h"

#include <sys/eventfd.h>

#define PIPE_BYTES   65536u
#define ATOMIC_BYTES 4096u /* A write of at most this size is not split. */

enum side { READERS, WRITERS };

struct pipe {
    struct byte_queue queue;
    size_t capacity;
    struct pipe_file *files;
    uint32_t open[2], opened[2]; /* by side: now, and ever */
};

struct pipe_file {
    struct file file;
    struct pipe *pipe;
    struct pipe_file *next;
    uint32_t missed[2]; /* So many of each side had come and gone when it was opened. */
};

static struct pipe *pipe_of(const struct file *file)
{
    return ((const struct pipe_file *)file)->pipe;
}

static bool is_of(const struct file *file, enum side side)
{
    return (file->flags & O_ACCMODE) != (side == READERS ? O_WRONLY : O_RDONLY);
}

static bool has_met(const struct file *file, enum side side)
{
    return pipe_of(file)->opened[side] != ((const struct pipe_file *)file)->missed[side];
}

static void side_changed(const struct pipe *pipe, enum side side, uint32_t events)
{
    for (struct pipe_file *end = pipe->files; end != NULL; end = end->next) {
        if (is_of(&end->file, side))
            file_changed(&end->file, events);
    }
}

static const struct file_kind pipe_kind;

static bool pipe_is_input(const struct file *file)
{
    const struct file *const input = file->computer->input;

    return file->kind == &pipe_kind && input != NULL && pipe_of(file) == pipe_of(input);
}

static int64_t pipe_read(struct file *file, struct transfer *transfer)
{
    struct pipe *const pipe = pipe_of(file);

    if (transfer->size == 0)
        return 0;
    if (pipe->queue.size == 0 && (file->flags & O_NONBLOCK) == 0 && pipe_is_input(file))
        clue_tell(file->computer, CLUE_READS_AGAIN, "");
    if (pipe->queue.size == 0)
        return pipe->open[WRITERS] == 0 ? 0 : -EAGAIN;
    const bool full = pipe->queue.size + ATOMIC_BYTES > pipe->capacity;
    const int64_t size = byte_queue_read(&pipe->queue, transfer, false);
    if (full)
        side_changed(pipe, WRITERS, POLLOUT);
    return size;
}

static int64_t pipe_write(struct file *file, struct transfer *transfer)
{
    struct pipe *const pipe = pipe_of(file);
    const size_t size = octo_min_u64(transfer->size, pipe->capacity - pipe->queue.size);

    octo_assert(pipe->queue.size <= pipe->capacity);
    if (transfer->size == 0)
        return 0;
    if (pipe->open[READERS] == 0)
        return -EPIPE;
    if (size < octo_min_u64(transfer->size, ATOMIC_BYTES))
        return -EAGAIN;
    byte_queue_add(&pipe->queue, chunk_create(file->computer->model, transfer->bytes, size));
    side_changed(pipe, READERS, POLLIN);
    return (int64_t)size;
}

static uint32_t pipe_ready(struct file *file, const struct thread *thread)
{
    const struct pipe *const pipe = pipe_of(file);
    uint32_t ready = 0;

    (void)thread;
    if (is_of(file, READERS))
        ready |= (pipe->queue.size > 0 ? POLLIN : 0u) |
                 (pipe->open[WRITERS] == 0 && has_met(file, WRITERS) ? POLLHUP : 0u);
    if (is_of(file, WRITERS))
        ready |= (pipe->queue.size + ATOMIC_BYTES <= pipe->capacity ? POLLOUT : 0u) |
                 (pipe->open[READERS] == 0 ? POLLERR : 0u);
    return ready;
}

static size_t pipe_unread(const struct file *file)
{
    return pipe_of(file)->queue.size;
}

static void pipe_release(struct file *file)
{
    struct pipe *const pipe = pipe_of(file);
    struct pipe_file **link = &pipe->files;

    while (&(*link)->file != file)
        link = &(*link)->next;
    *link = (*link)->next;
    for (enum side side = READERS; side <= WRITERS; side++) {
        if (is_of(file, side) && --pipe->open[side] == 0)
            side_changed(pipe, WRITERS - side, POLLIN | POLLOUT);
    }
    if (pipe->files != NULL)
        return;
    octo_assert(pipe->open[READERS] == 0);
    octo_assert(pipe->open[WRITERS] == 0);
    if (file->inode != NULL)
        file->inode->pipe = NULL;
    byte_queue_clear(file->computer->model, &pipe->queue);
    model_free(file->computer->model, pipe);
}

static const struct file_kind pipe_kind = {"pipe",     S_IFIFO,     pipe_read,   pipe_write,
                                           pipe_ready, pipe_unread, pipe_release};

/* If *at is NULL, this makes the pipe. */
static struct file *pipe_join(struct computer *computer, struct pipe **at, int flags)
{
    struct pipe_file *const end = file_create(computer, &pipe_kind, sizeof *end, flags);

    if (*at == NULL) {
        *at = model_alloc(computer->model, sizeof **at);
        (*at)->capacity = PIPE_BYTES;
    }
    struct pipe *const pipe = end->pipe = *at;
    for (enum side side = READERS; side <= WRITERS; side++) {
        end->missed[side] = pipe->opened[side] - pipe->open[side];
        pipe->open[side] += is_of(&end->file, side);
        pipe->opened[side] += is_of(&end->file, side);
    }
    if (pipe->files != NULL)
        end->file.number = pipe->files->file.number;
    end->next = pipe->files;
    pipe->files = end;
    return &end->file;
}

/* While this waits for the other side, thread->file is the new file. */
int64_t pipe_open(struct thread *thread, struct inode *inode, int flags)
{
    const bool waits = (flags & O_NONBLOCK) == 0;

    if (inode != NULL) {
        if (!waits && (flags & O_ACCMODE) == O_WRONLY &&
            (inode->pipe == NULL || inode->pipe->open[READERS] == 0))
            return -ENXIO;
        thread->file = pipe_join(thread->computer, &inode->pipe, flags);
        thread->file->inode = inode;
        thread->file->references = 1;
        side_changed(inode->pipe, is_of(thread->file, READERS) ? WRITERS : READERS, 0);
        if ((flags & O_ACCMODE) == O_RDWR)
            side_changed(inode->pipe, READERS, 0);
    }
    if (waits && !(has_met(thread->file, READERS) && has_met(thread->file, WRITERS)))
        return thread_wait(thread, WAIT_FILE, INTERRUPT_MAY_RESTART, 0);
    return descriptor_add(thread->process, thread->file, flags);
}

int pipe_reopen(struct thread *thread, const struct file *file, int flags)
{
    struct pipe *pipe = pipe_of(file);
    struct file *const end = pipe_join(thread->computer, &pipe, flags);

    ((struct pipe_file *)end)->missed[WRITERS] = 0; /* A pipe without a name has had a writer. */
    return descriptor_add(thread->process, end, flags);
}

int64_t pipe_capacity(const struct file *file)
{
    return file->kind == &pipe_kind ? (int64_t)pipe_of(file)->capacity : -EBADF;
}

int64_t pipe_resize(struct file *file, uint32_t wanted)
{
    size_t capacity = ATOMIC_BYTES;

    if (file->kind != &pipe_kind)
        return -EBADF;
    if (wanted > 1u << 31)
        return -EINVAL;
    if (wanted > PIPE_BYTES_MAX)
        return -EPERM;
    struct pipe *const pipe = pipe_of(file);
    while (capacity < wanted)
        capacity *= 2;
    if (capacity < pipe->queue.size)
        return -EBUSY;
    pipe->capacity = capacity;
    side_changed(pipe, WRITERS, POLLOUT);
    return (int64_t)capacity;
}

int64_t call_pipe2(struct thread *thread, guest_ptr ends, int flags)
{
    if ((flags & ~(O_CLOEXEC | O_NONBLOCK | O_DIRECT)) != 0)
        return -EINVAL;
    if ((flags & O_DIRECT) != 0)
        return model_refuse(thread, EINVAL, "O_DIRECT for a pipe");
    struct pipe *pipe = NULL;
    struct file *const reader = pipe_join(thread->computer, &pipe, O_RDONLY | flags);
    struct file *const writer = pipe_join(thread->computer, &pipe, O_WRONLY | flags);
    return descriptors_pair(thread, (struct file *const[]){reader, writer}, flags, ends);
}

int64_t call_pipe(struct thread *thread, guest_ptr ends)
{
    return call_pipe2(thread, ends, 0);
}

/* ---- The input of a command ------------------------------------------------------------------ */

struct file *pipe_input(struct computer *computer)
{
    struct pipe *pipe = NULL;

    octo_assert(computer->input == NULL);
    computer->input = pipe_join(computer, &pipe, O_WRONLY);
    computer->input->references = 1;
    return pipe_join(computer, &pipe, O_RDONLY);
}

void linux_input(struct linux_model *model, uint32_t number, const char *text, size_t size)
{
    struct pipe *const pipe = pipe_of(model->computers[number]->input);

    pipe->capacity = octo_max_u64(pipe->capacity, pipe->queue.size + size);
    (void)pipe_write(model->computers[number]->input,
                     &(struct transfer){.bytes = (uint8_t *)(uintptr_t)text, .size = size});
}

void linux_input_end(struct linux_model *model, uint32_t number)
{
    struct computer *const computer = model->computers[number];

    if (computer->input != NULL)
        file_release(computer->input);
    computer->input = NULL;
}

/* ---- eventfd --------------------------------------------------------------------------------- */

struct counter {
    struct file file;
    uint64_t count;
    bool semaphore;
};

static int64_t counter_read(struct file *file, struct transfer *transfer)
{
    struct counter *const counter = (struct counter *)file;
    const uint64_t value = counter->semaphore ? 1 : counter->count;

    if (transfer->size < sizeof value)
        return -EINVAL;
    if (counter->count == 0)
        return -EAGAIN;
    memcpy(transfer->bytes, &value, sizeof value);
    counter->count -= value;
    file_changed(file, POLLOUT);
    return sizeof value;
}

static int64_t counter_write(struct file *file, struct transfer *transfer)
{
    struct counter *const counter = (struct counter *)file;
    uint64_t value = UINT64_MAX;

    if (transfer->size == sizeof value)
        memcpy(&value, transfer->bytes, sizeof value);
    if (value == UINT64_MAX)
        return -EINVAL;
    if (value >= UINT64_MAX - counter->count)
        return -EAGAIN;
    counter->count += value;
    file_changed(file, POLLIN);
    return sizeof value;
}

static uint32_t counter_ready(struct file *file, const struct thread *thread)
{
    const uint64_t count = ((struct counter *)file)->count;

    (void)thread;
    return (count > 0 ? POLLIN : 0u) | (count < UINT64_MAX - 1 ? POLLOUT : 0u);
}

const struct file_kind counter_kind = {
    .name = "eventfd", .read = counter_read, .write = counter_write, .ready = counter_ready};

int64_t call_eventfd2(struct thread *thread, uint32_t count, int flags)
{
    if ((flags & ~(EFD_CLOEXEC | EFD_NONBLOCK | EFD_SEMAPHORE)) != 0)
        return -EINVAL;
    struct counter *const counter = file_create(thread->computer, &counter_kind, sizeof *counter,
                                                O_RDWR | (flags & O_NONBLOCK));
    counter->count = count;
    counter->semaphore = (flags & EFD_SEMAPHORE) != 0;
    return descriptor_add(thread->process, &counter->file, flags);
}

int64_t call_eventfd(struct thread *thread, uint32_t count)
{
    return call_eventfd2(thread, count, 0);
}
