/* read and write in all their forms. This copies between the program and the kind of file, and
 * waits where the kind would. */
#include "sim/programs/linux/calls.h"
#include "sim/programs/linux/disk/disk_calls.h"

#include <sys/uio.h>

#define VECTOR_MAX 1024u

struct span {
    uint64_t address, size;
};

struct spans {
    const struct span *items;
    uint64_t count, size;
};

bool file_allows(const struct file *file, bool writes)
{
    const int access = file->flags & O_ACCMODE;

    return file->kind != &path_kind &&
           (access == O_RDWR || access == (writes ? O_WRONLY : O_RDONLY));
}

struct file *descriptor_usable(const struct process *process, int descriptor)
{
    struct file *const file = descriptor_file(process, (uint32_t)descriptor);

    return file != NULL && file->kind != &path_kind ? file : NULL;
}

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

/* A line becomes a promise with its newline, which unbuffered output writes separately. */
static bool is_part_of_line(const struct file *file, const struct transfer *transfer, size_t size)
{
    return file->kind == &terminal_kind && memchr(transfer->bytes, '\n', size) == NULL;
}

void transfer_wrote(const struct file *file, const struct transfer *transfer, int64_t result)
{
    struct thread *const thread = transfer->thread;

    if (result > 0) {
        model_hash(model_of(thread), transfer->bytes, (size_t)result);
        if (is_part_of_line(file, transfer, (size_t)result))
            return;
        if (file->kind == &terminal_kind)
            aio_promise(transfer, (size_t)result);
        disk_acknowledge(file);
    } else if (result == -EPIPE && (transfer->flags & MSG_NOSIGNAL) == 0) {
        const siginfo_t info = signal_info(SIGPIPE, SI_USER, thread->process->id);
        signal_thread(thread, &info);
    }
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
    if (writes)
        transfer_wrote(file, transfer, moved);
    if (moved <= 0)
        return moved;
    transfer->size = (size_t)moved;
    if (!writes && spans_copy(transfer, spans, done, false) != 0)
        return -EFAULT;
    if (transfer->position != POSITION_CURRENT)
        transfer->position += (uint64_t)moved;
    return moved;
}

/* Returns 0, or the negative errno of a transfer that cannot begin. */
static int transfer_check(const struct file *file, const struct transfer *transfer,
                          const struct spans *spans, bool writes)
{
    const bool placed = transfer->position != POSITION_CURRENT;
    uint64_t bits = 0;

    if (placed && file->kind->ready != NULL)
        return -ESPIPE;
    if (!file_allows(file, writes))
        return -EBADF;
    if ((writes ? file->kind->write : file->kind->read) == NULL)
        return file->kind == &directory_kind ? -EISDIR : -EINVAL;
    if (placed && spans->size > INT64_MAX - transfer->position)
        return -EINVAL;
    for (uint64_t i = 0; i < spans->count && (file->flags & O_DIRECT) != 0; i++)
        bits |= spans->items[i].size > 0 ? spans->items[i].address | spans->items[i].size : 0;
    return spans->size == 0 || regular_is_aligned(file, transfer, writes, bits) ? 0 : -EINVAL;
}

/* Says whether a call goes on after a piece of `size` bytes. A short read tells an edge-triggered
 * reader that nothing is left, so the size of the scratch space must not cause one. */
static bool transfer_continues(const struct file *file, const struct transfer *transfer,
                               bool writes, int64_t size)
{
    if (file->kind->ready == NULL) /* A disk's short write ends the call. */
        return size == SCRATCH_BYTES;
    if (writes || (transfer->flags & (MSG_WAITALL | MSG_PEEK)) == MSG_WAITALL)
        return size > 0;
    return size == SCRATCH_BYTES && (transfer->flags & MSG_PEEK) == 0 && transfer->rights == NULL &&
           file->kind->unread != NULL && file->kind->unread(file) > 0;
}

int64_t transfer_result(const struct thread *thread, int64_t last)
{
    if (last == CALL_WAITS || last == CALL_SETTLED || thread->progress == 0)
        return last;
    return (int64_t)thread->progress;
}

static int64_t transfer_spans(struct file *file, struct transfer *transfer,
                              const struct spans *spans, bool writes)
{
    struct thread *const thread = transfer->thread;
    const uint64_t timeout = writes ? file->send_timeout_ns : file->receive_timeout_ns;
    int64_t result = transfer_check(file, transfer, spans, writes);

    if (result != 0)
        return result;
    do {
        result = piece_move(file, transfer, spans, writes);
        thread->progress += result > 0 ? (uint64_t)result : 0;
    } while (transfer_continues(file, transfer, writes, result) && thread->progress < spans->size &&
             thread->process != NULL && !model_of(thread)->world->over &&
             !thread->computer->powerless);
    if (result == -EAGAIN && (file->flags & O_NONBLOCK) == 0 &&
        (transfer->flags & MSG_DONTWAIT) == 0) {
        thread_timeout(thread, timeout != 0 ? timeout : OCTO_NEVER);
        result = thread_wait(thread, WAIT_FILE, INTERRUPT_MAY_RESTART, -EAGAIN);
    }
    if (result != CALL_WAITS && result != CALL_SETTLED && thread->process != NULL) {
        thread->process->io.calls[writes]++;
        thread->process->io.bytes[writes] += thread->progress;
        thread->process->io.stored_bytes +=
            writes && file->kind == &regular_kind ? thread->progress : 0;
    }
    return transfer_result(thread, result);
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

    if (file == NULL)
        return -EBADF;
    if (count > VECTOR_MAX)
        return -EINVAL;
    if (guest_read(transfer->thread, vector, items, count * sizeof *items) != 0)
        return -EFAULT;
    for (uint64_t i = 0; i < count; i++) {
        if (items[i].size > INT64_MAX)
            return -EINVAL;
        items[i].size = octo_min_u64(items[i].size, TRANSFER_MAX - spans.size);
        spans.size += items[i].size;
    }
    return transfer_spans(file, transfer, &spans, writes);
}

/* ---- Calls ----------------------------------------------------------------------------------- */

static int64_t buffer_call(struct thread *thread, int descriptor, bool writes, struct span buffer,
                           uint64_t position)
{
    struct transfer transfer = {.thread = thread, .position = position};

    return transfer_buffer(call_file(thread, (uint32_t)descriptor), &transfer, writes,
                           buffer.address, buffer.size);
}

static int64_t vector_call(struct thread *thread, int descriptor, bool writes, struct span vector,
                           uint64_t position)
{
    struct transfer transfer = {.thread = thread, .position = position};

    return transfer_vector(call_file(thread, (uint32_t)descriptor), &transfer, writes,
                           vector.address, vector.size);
}

int64_t call_read(struct thread *thread, int descriptor, guest_ptr buffer, size_t size)
{
    return buffer_call(thread, descriptor, false, (struct span){buffer, size}, POSITION_CURRENT);
}

int64_t call_write(struct thread *thread, int descriptor, guest_ptr buffer, size_t size)
{
    return buffer_call(thread, descriptor, true, (struct span){buffer, size}, POSITION_CURRENT);
}

int64_t call_readv(struct thread *thread, int descriptor, guest_ptr vector, uint32_t count)
{
    return vector_call(thread, descriptor, false, (struct span){vector, count}, POSITION_CURRENT);
}

int64_t call_writev(struct thread *thread, int descriptor, guest_ptr vector, uint32_t count)
{
    return vector_call(thread, descriptor, true, (struct span){vector, count}, POSITION_CURRENT);
}

int64_t call_pread64(struct thread *thread, int descriptor, guest_ptr buffer, size_t size,
                     int64_t offset)
{
    if (offset < 0)
        return -EINVAL;
    return buffer_call(thread, descriptor, false, (struct span){buffer, size}, (uint64_t)offset);
}

int64_t call_pwrite64(struct thread *thread, int descriptor, guest_ptr buffer, size_t size,
                      int64_t offset)
{
    if (offset < 0)
        return -EINVAL;
    return buffer_call(thread, descriptor, true, (struct span){buffer, size}, (uint64_t)offset);
}

int64_t call_preadv(struct thread *thread, int descriptor, guest_ptr vector, uint32_t count,
                    int64_t offset)
{
    if (offset < 0)
        return -EINVAL;
    return vector_call(thread, descriptor, false, (struct span){vector, count}, (uint64_t)offset);
}

int64_t call_pwritev(struct thread *thread, int descriptor, guest_ptr vector, uint32_t count,
                     int64_t offset)
{
    if (offset < 0)
        return -EINVAL;
    return vector_call(thread, descriptor, true, (struct span){vector, count}, (uint64_t)offset);
}

/* Every page is in the cache, so no read needs RWF_NOWAIT. */
int transfer_flags_set(const struct file *file, struct transfer *transfer, bool writes,
                       uint32_t flags)
{
    const bool hurries = (flags & RWF_NOWAIT) != 0;

    if ((flags & ~(uint32_t)(RWF_HIPRI | RWF_DSYNC | RWF_SYNC | RWF_NOWAIT | RWF_APPEND)) != 0 ||
        (hurries && writes && file->kind == &regular_kind && (file->flags & O_DIRECT) == 0))
        return -EOPNOTSUPP;
    transfer->flags = hurries ? MSG_DONTWAIT : 0;
    transfer->open_flags = ((flags & RWF_APPEND) != 0 ? O_APPEND : 0) |
                           ((flags & RWF_DSYNC) != 0 ? O_DSYNC : 0) |
                           ((flags & RWF_SYNC) != 0 ? O_SYNC : 0);
    return 0;
}

/* The offset -1 is the file's position. */
static int64_t flagged_call(struct thread *thread, int descriptor, bool writes, struct span vector,
                            int64_t offset, uint32_t flags)
{
    struct file *const file = call_file(thread, (uint32_t)descriptor);
    struct transfer transfer = {.thread = thread, .position = (uint64_t)offset};

    if (offset < -1)
        return -EINVAL;
    if (file == NULL)
        return -EBADF;
    const int error = transfer_flags_set(file, &transfer, writes, flags);
    return error != 0 ? error
                      : transfer_vector(file, &transfer, writes, vector.address, vector.size);
}

int64_t call_preadv2(struct thread *thread, int descriptor, guest_ptr vector, uint32_t count,
                     int64_t offset, uint64_t unused, uint32_t flags)
{
    (void)unused;
    return flagged_call(thread, descriptor, false, (struct span){vector, count}, offset, flags);
}

int64_t call_pwritev2(struct thread *thread, int descriptor, guest_ptr vector, uint32_t count,
                      int64_t offset, uint64_t unused, uint32_t flags)
{
    (void)unused;
    return flagged_call(thread, descriptor, true, (struct span){vector, count}, offset, flags);
}
