/* The contents of regular files, and their syncs. disk.c knows what is durable. */
#include "sim/programs/linux/calls.h"
#include "sim/programs/linux/clues.h"
#include "sim/programs/tracer/storage.h"
#include "sim/programs/linux/disk/disk_calls.h"

#include <unistd.h>

#define FILE_BYTES_MAX (1ull << 44)

static void contents_changed(const struct thread *thread, struct inode *inode)
{
    if (!user_can(&thread->user, CAP_FSETID))
        inode->mode = mode_unprivileged(inode->mode);
    inode_touch(thread->computer, inode);
    notify_use(thread->computer, inode, IN_MODIFY);
}

static int limit_exceeded(struct thread *thread)
{
    const siginfo_t info = signal_info(SIGXFSZ, SI_USER, thread->process->id);

    signal_thread(thread, &info);
    return -EFBIG;
}

/* Returns 0, or the negative errno of an attempt to give a file this size. */
static int size_check(struct thread *thread, const struct inode *inode, uint64_t size)
{
    if (size > inode->size && size > thread->process->limits[RLIMIT_FSIZE].rlim_cur)
        return limit_exceeded(thread);
    return size > FILE_BYTES_MAX ? -EFBIG : 0;
}

/* The inode is open. */
static int contents_resize(const struct thread *thread, struct inode *inode, uint64_t size)
{
    const int error = storage_resize(inode->handle, size);

    if (error != 0)
        return error;
    inode->size = size;
    inode_stored_set(model_of(thread), inode, octo_min_u64(inode->stored, size));
    contents_changed(thread, inode);
    return 0;
}

static enum event_kind resizing_of(const struct inode *inode, const struct octo_fs_request *request)
{
    if (request->op == OCTO_FS_TRUNCATE && request->offset != 0)
        return request->offset > inode->size ? EVENT_EXTEND : EVENT_SHRINK;
    if (request->op == OCTO_FS_ALLOCATE && request->flags == 0 &&
        request->offset + request->size > inode->size)
        return EVENT_EXTEND;
    return EVENT_NONE;
}

static int64_t change_make(const struct thread *thread, struct inode *inode,
                           struct octo_fs_request request)
{
    const enum event_kind resizing = resizing_of(inode, &request);
    const int64_t result = disk_change(inode, request);

    if (result < 0)
        return result;
    file_use_note(thread, inode);
    file_event_end(thread, &(struct file_event){.kind = EVENT_WRITE, .inode = inode});
    if (resizing != EVENT_NONE)
        file_event_end(thread, &(struct file_event){.kind = resizing, .inode = inode});
    return result;
}

int64_t inode_resize(struct thread *thread, struct inode *inode, uint64_t size)
{
    int64_t error = size_check(thread, inode, size);

    octo_assert(S_ISREG(inode->mode) && inode->writable);
    if (error != 0 || (error = inode_open(thread, inode)) != 0)
        return error;
    error = inode_copy_up(thread, inode);
    if (size == 0 && inode->size == 0 && inode->disk != NULL && error == 0)
        simfs_emptying(disk_fs(inode->disk), inode->node);
    if (size != inode->size && error == 0)
        error = change_make(thread, inode,
                            (struct octo_fs_request){.op = OCTO_FS_TRUNCATE, .offset = size});
    if (error == 0)
        error = contents_resize(thread, inode, size);
    inode_close(model_of(thread), inode);
    return error;
}

int inode_punch(struct thread *thread, struct inode *inode, uint64_t offset, uint64_t size)
{
    const int error = (int)change_make(
        thread, inode,
        (struct octo_fs_request){.op = OCTO_FS_PUNCH, .offset = offset, .size = size});

    if (error != 0)
        return error;
    contents_changed(thread, inode);
    return storage_clear(inode->handle, offset, size);
}

/* ---- Reads and writes ------------------------------------------------------------------------ */

static uint64_t transfer_offset(const struct file *file, const struct transfer *transfer,
                                bool writes)
{
    if (writes && ((file->flags | transfer->open_flags) & O_APPEND) != 0)
        return file->inode->size;
    return transfer->position == POSITION_CURRENT ? file->position : transfer->position;
}

bool regular_is_aligned(const struct file *file, const struct transfer *transfer, bool writes,
                        uint64_t bits)
{
    if (file->kind != &regular_kind || (file->flags & O_DIRECT) == 0)
        return true;
    const uint64_t at = transfer_offset(file, transfer, writes);
    return (at | bits) % DIRECT_ALIGNMENT == 0 || (!writes && at >= file->inode->size);
}

/* A write with O_SYNC or O_DSYNC is durable at once, and its thread then waits for the disk. */
static int write_sync(struct file *file, const struct transfer *transfer, uint64_t at)
{
    const int wanted = (file->flags | transfer->open_flags) & O_SYNC;
    const struct sync sync = {file->inode, file, wanted != O_SYNC, at, transfer->size};

    return wanted != 0 ? sync_at_once(transfer->thread, &sync) : 0;
}

static unsigned write_flags(const struct file *file, const struct transfer *transfer)
{
    const bool buffered = ((file->flags | transfer->open_flags) & (O_DIRECT | O_SYNC)) == 0;

    return buffered ? FS_WRITE_BUFFERED : 0;
}

static int64_t regular_read(struct file *file, struct transfer *transfer)
{
    const uint64_t at = transfer_offset(file, transfer, false);

    if (transfer->size == 0)
        return 0;
    if ((file->flags & O_DIRECT) != 0)
        disk_evict(file->inode);
    const uint64_t readable = disk_readable(file->inode, at, transfer->size);
    if (readable == 0 || (at < file->inode->size && disk_read_error(file->inode) != 0))
        return -EIO;
    file_use_note(transfer->thread, file->inode);
    const int64_t size = storage_read(file->inode->handle, at, transfer->bytes, readable);
    if (size > 0 && transfer->position == POSITION_CURRENT)
        file->position += (uint64_t)size;
    if ((file->flags & O_NOATIME) == 0)
        inode_accessed(file->computer, file->inode);
    if (size > 0)
        notify_use(file->computer, file->inode, IN_ACCESS);
    return size;
}

static int64_t regular_write(struct file *file, struct transfer *transfer)
{
    struct linux_model *const model = file->computer->model;
    struct thread *const thread = transfer->thread;
    struct inode *const inode = file->inode;
    const uint64_t at = transfer_offset(file, transfer, true);
    const uint64_t limit = thread->process->limits[RLIMIT_FSIZE].rlim_cur;

    if (transfer->size == 0)
        return 0;
    if (at >= limit && thread->progress == 0)
        return limit_exceeded(thread);
    if (at >= octo_min_u64(limit, FILE_BYTES_MAX))
        return -EFBIG;
    const size_t size = octo_min_u64(transfer->size, octo_min_u64(limit, FILE_BYTES_MAX) - at);
    const int64_t taken = change_make(thread, inode,
                                      (struct octo_fs_request){.op = OCTO_FS_WRITE,
                                                               .flags = write_flags(file, transfer),
                                                               .data = transfer->bytes,
                                                               .size = size,
                                                               .offset = at});
    if (taken < 0)
        return taken;
    transfer->size = (size_t)taken;
    inode->size = octo_max_u64(inode->size, at + transfer->size);
    inode_stored_set(model, inode, octo_min_u64(inode->stored + transfer->size, inode->size));
    if (model->stored_bytes > STORED_BYTES_MAX ||
        storage_write(inode->handle, at, transfer->bytes, transfer->size) != taken)
        return model_undecided(thread,
                               "exceeds the limit of %llu GiB in all files, or the host's memory",
                               STORED_BYTES_MAX >> 30);
    contents_changed(thread, inode);
    sdk_file_write(file, transfer);
    const int error = write_sync(file, transfer, at);
    if (error == 0 && transfer->position == POSITION_CURRENT)
        file->position = at + transfer->size;
    return error != 0 ? error : taken;
}

static size_t regular_unread(const struct file *file)
{
    return file->inode->size - octo_min_u64(file->position, file->inode->size);
}

static void regular_release(struct file *file)
{
    file->inode->writers -= file_allows(file, true);
    sdk_file_close(file);
    disk_close(file);
    inode_close(file->computer->model, file->inode);
}

const struct file_kind regular_kind = {.name = "file",
                                       .type = S_IFREG,
                                       .read = regular_read,
                                       .write = regular_write,
                                       .unread = regular_unread,
                                       .release = regular_release};

/* ---- Positions and sizes --------------------------------------------------------------------- */

/* A file has no holes that lseek would find. */
int64_t call_lseek(struct thread *thread, int descriptor, int64_t offset, uint32_t whence)
{
    struct file *const file = descriptor_usable(thread->process, descriptor);
    uint64_t position = (uint64_t)offset;

    if (file == NULL)
        return -EBADF;
    if (whence > SEEK_HOLE)
        return -EINVAL;
    if (file->kind->type != 0 && file->kind->ready != NULL)
        return -ESPIPE;
    if (file->kind != &regular_kind && file->kind != &directory_kind && file->kind != &proc_kind)
        return 0;
    const uint64_t size = file->inode->size;
    if ((whence == SEEK_DATA || whence == SEEK_HOLE) && position >= size)
        return -ENXIO;
    if (whence == SEEK_HOLE)
        position = size;
    else if (whence == SEEK_CUR || whence == SEEK_END)
        position += whence == SEEK_CUR ? file->position : size;
    if (position > (file->kind == &regular_kind ? FILE_BYTES_MAX : INT64_MAX))
        return -EINVAL;
    file->position = position;
    return (int64_t)position;
}

int64_t call_ftruncate(struct thread *thread, int descriptor, int64_t size)
{
    const struct file *const file = descriptor_usable(thread->process, descriptor);

    if (size < 0)
        return -EINVAL;
    if (file == NULL)
        return -EBADF;
    if (file->kind != &regular_kind || !file_allows(file, true))
        return -EINVAL;
    return inode_resize(thread, file->inode, (uint64_t)size);
}

int64_t call_truncate(struct thread *thread, guest_ptr path, int64_t size)
{
    struct place place;

    if (size < 0)
        return -EINVAL;
    int error = path_existing(thread, AT_FDCWD, path, RESOLVE_FOLLOW, &place);
    if (error != 0)
        return error;
    if (place.inode == NULL || (!S_ISREG(place.inode->mode) && !S_ISDIR(place.inode->mode)))
        return -EINVAL;
    error = open_check(thread, place.inode, O_WRONLY);
    return error != 0 ? error : inode_resize(thread, place.inode, (uint64_t)size);
}

/* Returns 0, or the negative errno of fallocate for this file and mode. */
static int allocation_check(const struct thread *thread, const struct file *file, uint32_t mode)
{
    const uint32_t action = mode & ~(uint32_t)FALLOC_FL_KEEP_SIZE;

    if (mode == FALLOC_FL_COLLAPSE_RANGE || mode == FALLOC_FL_INSERT_RANGE)
        return (int)model_refuse(thread, EOPNOTSUPP, "fallocate that moves data");
    if (action != 0 && action != FALLOC_FL_ZERO_RANGE &&
        mode != (FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE))
        return -EOPNOTSUPP;
    if (!file_allows(file, true))
        return -EBADF;
    if (file->kind->type == S_IFIFO)
        return -ESPIPE;
    return file->kind == &regular_kind ? 0 : -ENODEV;
}

int64_t call_fallocate(struct thread *thread, int descriptor, uint32_t mode, int64_t offset,
                       int64_t size)
{
    const struct file *const file = descriptor_usable(thread->process, descriptor);
    const bool keeps_size = (mode & FALLOC_FL_KEEP_SIZE) != 0;
    const uint64_t end = (uint64_t)offset + (uint64_t)size;
    const struct octo_fs_request allocation = {.op = OCTO_FS_ALLOCATE,
                                               .flags = keeps_size ? OCTO_FS_KEEP_SIZE : 0,
                                               .offset = (uint64_t)offset,
                                               .size = (size_t)size};

    if (file == NULL)
        return -EBADF;
    if (offset < 0 || size <= 0)
        return -EINVAL;
    int error = allocation_check(thread, file, mode);
    if (error != 0)
        return error;
    if (end > FILE_BYTES_MAX)
        return -EFBIG;
    if (!keeps_size && (error = size_check(thread, file->inode, end)) != 0)
        return error;
    if ((mode & (FALLOC_FL_PUNCH_HOLE | FALLOC_FL_ZERO_RANGE)) != 0)
        error = inode_punch(thread, file->inode, allocation.offset, allocation.size);
    if (error == 0 && (mode & FALLOC_FL_PUNCH_HOLE) == 0)
        error = (int)change_make(thread, file->inode, allocation);
    if (error == 0 && !keeps_size && end > file->inode->size)
        error = contents_resize(thread, file->inode, end);
    return error;
}

/* ---- The cache ------------------------------------------------------------------------------- */

/* Only pages that a sync has failed to write differ from the disk when they are read again. */
int64_t call_fadvise64(struct thread *thread, int descriptor, int64_t offset, int64_t size,
                       uint32_t advice)
{
    const struct file *const file = descriptor_usable(thread->process, descriptor);

    (void)offset;
    if (file == NULL)
        return -EBADF;
    if (file->kind->type == S_IFIFO)
        return -ESPIPE;
    if (size < 0 || advice > POSIX_FADV_NOREUSE)
        return -EINVAL;
    if (advice == POSIX_FADV_DONTNEED && file->kind == &regular_kind)
        disk_evict(file->inode);
    return 0;
}

int64_t call_readahead(struct thread *thread, int descriptor)
{
    const struct file *const file = descriptor_usable(thread->process, descriptor);

    if (file == NULL || !file_allows(file, false))
        return -EBADF;
    return file->kind == &regular_kind ? 0 : -EINVAL;
}

/* ---- Syncs ----------------------------------------------------------------------------------- */

int64_t sync_wait(struct thread *thread, const struct sync *syncs, size_t count)
{
    const struct file_event event = {.kind = EVENT_SYNC, .inode = count > 0 ? syncs->inode : NULL};
    int64_t result = thread->retry || file_event_begin(thread, &event) ? 0 : -EINTR;

    for (size_t i = 0; i < count && result == 0 && !thread->retry; i++)
        result = disk_sync_begin(thread->computer, &syncs[i], &thread->progress);
    if (result != 0 || count == 0)
        return result;
    thread_timeout(thread, disk_latency(thread));
    result = thread_wait(thread, WAIT_SLEEP, INTERRUPT_NEVER, 0);
    for (size_t i = 0; i < count && result == 0; i++)
        result = disk_sync_end(thread->computer, &syncs[i], thread->progress);
    if (result == 0)
        file_event_end(thread, &event);
    return result;
}

int sync_at_once(struct thread *thread, const struct sync *sync)
{
    uint64_t horizon = 0;

    if (thread->computer->disk == NULL)
        return 0;
    thread_sleep(thread, disk_latency(thread));
    const int error = disk_sync_begin(thread->computer, sync, &horizon);
    return error != 0 ? error : disk_sync_end(thread->computer, sync, horizon);
}

int64_t call_sync(struct thread *thread)
{
    return sync_wait(thread, &(struct sync){.inode = NULL}, 1);
}

/* A pipe, a file in /tmp or one of the host is on another file system than the disk. */
int64_t call_syncfs(struct thread *thread, int descriptor)
{
    struct file *const file = call_file(thread, (uint32_t)descriptor);

    if (file == NULL || file->kind == &path_kind)
        return -EBADF;
    if (file->inode == NULL || !file->inode->writable || file->inode->mount != MOUNT_WORK)
        return 0;
    return sync_wait(thread, &(struct sync){.file = file}, 1);
}

static int64_t descriptor_sync(struct thread *thread, int descriptor, bool data)
{
    struct file *const file = call_file(thread, (uint32_t)descriptor);

    if (file == NULL || file->kind == &path_kind)
        return -EBADF;
    if (file->kind != &regular_kind && file->kind != &directory_kind)
        return -EINVAL;
    if (!thread->retry)
        clue_sync(thread->computer, file->inode);
    return sync_wait(thread, &(struct sync){.inode = file->inode, .file = file, .data = data}, 1);
}

int64_t call_fsync(struct thread *thread, int descriptor)
{
    return descriptor_sync(thread, descriptor, false);
}

int64_t call_fdatasync(struct thread *thread, int descriptor)
{
    return descriptor_sync(thread, descriptor, true);
}

/* This flushes neither metadata nor the disk's cache, so it makes nothing durable. But a call that
 * waits takes the error of an earlier sync away from the next fsync. */
int64_t call_sync_file_range(struct thread *thread, int descriptor, int64_t offset, int64_t size,
                             uint32_t flags)
{
    const uint32_t waits = SYNC_FILE_RANGE_WAIT_BEFORE | SYNC_FILE_RANGE_WAIT_AFTER;
    struct file *const file = descriptor_usable(thread->process, descriptor);

    if (file == NULL)
        return -EBADF;
    if ((flags & ~(waits | SYNC_FILE_RANGE_WRITE)) != 0 || offset < 0 || size < 0 ||
        size > INT64_MAX - offset)
        return -EINVAL;
    if (file->kind != &regular_kind && file->kind != &directory_kind)
        return -ESPIPE;
    return (flags & waits) != 0 ? disk_error_take(file) : 0;
}
