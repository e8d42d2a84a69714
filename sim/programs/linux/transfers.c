/* read and write in all their forms. This copies between the program and the kind of file, and
 * waits where the kind would. */
#include "sim/programs/linux/calls.h"

#include <sys/uio.h>

#define VECTOR_MAX   1024u
#define TRANSFER_MAX 0x7ffff000u

struct span {
    uint64_t address, size;
};

struct spans {
    const struct span *items;
    uint64_t count, size;
};

/* Copies the part of the spans from `offset` on, in either direction. */
static int spans_copy(const struct transfer *transfer, const struct spans *spans, uint64_t offset,
                      bool from_program)
{
    size_t done = 0;

    for (const struct span *span = spans->items; done < transfer->size; span++) {
        const size_t size =
            offset >= span->size ? 0 : octo_min_u64(span->size - offset, transfer->size - done);
        if ((from_program ? guest_read(transfer->thread, span->address + offset,
                                       transfer->bytes + done, size)
                          : guest_write(transfer->thread, span->address + offset,
                                        transfer->bytes + done, size)) != 0)
            return -EFAULT;
        offset -= octo_min_u64(offset, span->size);
        done += size;
    }
    return 0;
}

/* Moves one piece, and returns its size. */
static int64_t piece_move(struct file *file, struct transfer *transfer, const struct spans *spans,
                          bool writes)
{
    const uint64_t done = transfer->thread->progress;

    transfer->bytes = model_of(transfer->thread)->scratch;
    transfer->size = octo_min_u64(spans->size - done, SCRATCH_BYTES);
    if (writes && spans_copy(transfer, spans, done, true) != 0)
        return -EFAULT;
    const int64_t moved =
        writes ? file->kind->write(file, transfer) : file->kind->read(file, transfer);
    if (moved <= 0)
        return moved;
    transfer->size = (size_t)moved;
    if (writes) {
        model_hash(model_of(transfer->thread), transfer->bytes, transfer->size);
        disk_acknowledge(file);
    } else if (spans_copy(transfer, spans, done, false) != 0) {
        return -EFAULT;
    }
    if (transfer->position != POSITION_CURRENT)
        transfer->position += (uint64_t)moved;
    return moved;
}

static int64_t transfer_spans(struct file *file, struct transfer *transfer,
                              const struct spans *spans, bool writes)
{
    struct thread *const thread = transfer->thread;
    const bool regular = file->kind == &regular_kind;
    const bool whole =
        writes || regular || (transfer->flags & (MSG_WAITALL | MSG_PEEK)) == MSG_WAITALL;
    const int64_t least = regular ? SCRATCH_BYTES : 1; /* A disk's short write ends the call. */
    const uint64_t timeout = writes ? file->send_timeout_ns : file->receive_timeout_ns;
    int64_t result;

    if ((file->flags & O_ACCMODE) == (writes ? O_RDONLY : O_WRONLY) || file->kind == &path_kind)
        return -EBADF;
    if ((writes ? file->kind->write : file->kind->read) == NULL)
        return file->kind == &directory_kind ? -EISDIR : -EINVAL;
    if (transfer->position != POSITION_CURRENT && file->kind->ready != NULL)
        return -ESPIPE;
    do {
        result = piece_move(file, transfer, spans, writes);
        thread->progress += result > 0 ? (uint64_t)result : 0;
    } while (result >= least && whole && thread->progress < spans->size &&
             !model_of(thread)->world->over && !thread->computer->powerless);
    if (result == -EAGAIN && (file->flags & O_NONBLOCK) == 0 &&
        (transfer->flags & MSG_DONTWAIT) == 0) {
        thread_timeout(thread, timeout != 0 ? timeout : OCTO_NEVER);
        result = thread_wait(thread, WAIT_FILE, INTERRUPT_MAY_RESTART, -EAGAIN);
    }
    if (result == -EPIPE && (transfer->flags & MSG_NOSIGNAL) == 0) {
        const siginfo_t info = signal_info(SIGPIPE, SI_USER, thread->process->id);
        signal_thread(thread, &info);
    }
    return result == CALL_WAITS || result == CALL_SETTLED || thread->progress == 0
               ? result
               : (int64_t)thread->progress;
}

int64_t transfer_buffer(struct file *file, struct transfer *transfer, bool writes, uint64_t address,
                        uint64_t size)
{
    const struct span span = {address, octo_min_u64(size, TRANSFER_MAX)};

    return file == NULL
               ? -EBADF
               : transfer_spans(file, transfer, &(struct spans){&span, 1, span.size}, writes);
}

int64_t transfer_vector(struct file *file, struct transfer *transfer, bool writes, uint64_t vector,
                        uint64_t count)
{
    struct span items[VECTOR_MAX];
    struct spans spans = {items, count, 0};

    if (file == NULL || count > VECTOR_MAX)
        return file == NULL ? -EBADF : -EINVAL;
    if (guest_read(transfer->thread, vector, items, count * sizeof *items) != 0)
        return -EFAULT;
    for (uint64_t i = 0; i < count; i++) {
        items[i].size = octo_min_u64(items[i].size, TRANSFER_MAX - spans.size);
        spans.size += items[i].size;
    }
    return transfer_spans(file, transfer, &spans, writes);
}

/* ---- Calls ----------------------------------------------------------------------------------- */

enum form { FORM_WRITES = 1, FORM_VECTOR = 2, FORM_POSITION = 4 };

static int64_t transfer_call(struct thread *thread, const uint64_t *arg, int form)
{
    struct transfer transfer = {
        .thread = thread, .position = (form & FORM_POSITION) != 0 ? arg[3] : POSITION_CURRENT};
    struct file *const file = call_file(thread, arg[0]);

    if ((form & FORM_POSITION) != 0 && (int64_t)arg[3] < 0)
        return -EINVAL;
    return ((form & FORM_VECTOR) != 0 ? transfer_vector : transfer_buffer)(
        file, &transfer, (form & FORM_WRITES) != 0, arg[1], arg[2]);
}

#define TRANSFER_CALL(name, form)                                   \
    int64_t call_##name(struct thread *thread, const uint64_t *arg) \
    {                                                               \
        return transfer_call(thread, arg, form);                    \
    }

TRANSFER_CALL(read, 0)
TRANSFER_CALL(write, FORM_WRITES)
TRANSFER_CALL(readv, FORM_VECTOR)
TRANSFER_CALL(writev, FORM_VECTOR | FORM_WRITES)
TRANSFER_CALL(pread64, FORM_POSITION)
TRANSFER_CALL(pwrite64, FORM_POSITION | FORM_WRITES)
TRANSFER_CALL(preadv, FORM_POSITION | FORM_VECTOR)
TRANSFER_CALL(pwritev, FORM_POSITION | FORM_VECTOR | FORM_WRITES)

/* It sends one piece; callers have to expect less than they ask for. */
int64_t call_sendfile(struct thread *thread, const uint64_t *arg)
{
    struct file *const to = call_file(thread, arg[0]), *const from =
                                                           descriptor_file(thread->process, arg[1]);
    struct transfer transfer = {.thread = thread,
                                .bytes = model_of(thread)->scratch,
                                .size = octo_min_u64(arg[3], SCRATCH_BYTES)};

    if (to == NULL || from == NULL || (to->flags & O_ACCMODE) == O_RDONLY ||
        (from->flags & O_ACCMODE) == O_WRONLY)
        return -EBADF;
    if (from->kind != &regular_kind || to->kind->write == NULL)
        return -EINVAL;
    uint64_t position = from->position;
    if (arg[2] != 0 && guest_read(thread, arg[2], &position, sizeof position) != 0)
        return -EFAULT;
    transfer.position = position;
    int64_t size = from->kind->read(from, &transfer);
    if (size <= 0)
        return size;
    transfer.size = (size_t)size;
    transfer.position = POSITION_CURRENT;
    size = to->kind->write(to, &transfer);
    if (size == -EAGAIN && (to->flags & O_NONBLOCK) == 0)
        return thread_wait(thread, WAIT_FILE, INTERRUPT_MAY_RESTART, 0);
    if (size < 0)
        return size;
    position += (uint64_t)size;
    if (arg[2] == 0)
        from->position = position;
    return guest_write_if(thread, arg[2], &position, sizeof position) != 0 ? -EFAULT : size;
}
