/* Opening files, and the contents of regular ones. disk.c knows what is durable. */
#include "sim/programs/linux/calls.h"
#include "sim/programs/tracer/storage.h"

#include <sys/mman.h>
#include <sys/syscall.h>

#define FILE_BYTES_MAX   (1ull << 44)
#define STORED_BYTES_MAX (4ull << 30) /* in all files of a run */

static int64_t contents_resize(const struct thread *thread, struct inode *inode, uint64_t size)
{
    struct linux_model *const model = model_of(thread);
    int64_t error = size > FILE_BYTES_MAX ? -EFBIG : inode_open(thread, inode);

    if (error != 0)
        return error;
    error = storage_resize(inode->handle, size);
    inode->size = error == 0 ? size : inode->size;
    model->stored_bytes -= inode->stored - octo_min_u64(inode->stored, size);
    inode->stored = octo_min_u64(inode->stored, size);
    inode_touch(thread->computer, inode);
    inode_close(model, inode);
    return error;
}

int64_t inode_resize(const struct thread *thread, struct inode *inode, uint64_t size)
{
    const struct octo_fs_request request = {.op = OCTO_FS_TRUNCATE, .offset = size};
    const int64_t error = size != inode->size ? disk_change(thread->computer, inode, request) : 0;

    return error != 0 ? error : contents_resize(thread, inode, size);
}

/* A write with O_SYNC or O_DSYNC is durable at once, and its thread then waits for the disk. */
static int write_sync(struct file *file, const struct transfer *transfer, uint64_t at)
{
    const struct sync sync = {file->inode, file, (file->flags & O_SYNC) != O_SYNC, at,
                              transfer->size};
    uint64_t horizon = 0;

    if ((file->flags & O_DSYNC) == 0 || file->computer->disk == NULL)
        return 0;
    thread_sleep(transfer->thread, disk_latency(transfer->thread));
    const int error = disk_sync_begin(file->computer, &sync, &horizon);
    return error != 0 ? error : disk_sync_end(file->computer, &sync, horizon);
}

static int64_t regular_read(struct file *file, struct transfer *transfer)
{
    const bool moves = transfer->position == POSITION_CURRENT;
    const uint64_t at = moves ? file->position : transfer->position;
    const uint64_t readable = disk_readable(file->computer, file->inode, at, transfer->size);

    if (readable == 0 && transfer->size > 0)
        return -EIO;
    const int64_t size = storage_read(file->inode->handle, at, transfer->bytes, readable);
    file->position += moves && size > 0 ? (uint64_t)size : 0;
    return size;
}

static int64_t regular_write(struct file *file, struct transfer *transfer)
{
    struct linux_model *const model = file->computer->model;
    struct inode *const inode = file->inode;
    const bool moves = transfer->position == POSITION_CURRENT;
    const uint64_t at = (file->flags & O_APPEND) != 0 ? inode->size
                        : moves                       ? file->position
                                                      : transfer->position;

    if (transfer->size == 0 || at > FILE_BYTES_MAX)
        return transfer->size == 0 ? 0 : -EFBIG;
    const int64_t taken = disk_change(
        file->computer, inode,
        (struct octo_fs_request){
            .op = OCTO_FS_WRITE, .data = transfer->bytes, .size = transfer->size, .offset = at});
    if (taken < 0)
        return taken;
    transfer->size = (size_t)taken;
    inode->size = octo_max_u64(inode->size, at + transfer->size);
    const uint64_t added = octo_min_u64(transfer->size, inode->size - inode->stored);
    inode->stored += added;
    model->stored_bytes += added;
    if (model->stored_bytes > STORED_BYTES_MAX ||
        storage_write(inode->handle, at, transfer->bytes, transfer->size) !=
            (int64_t)transfer->size)
        return model_undecided(transfer->thread,
                               "exceeds the limit of %llu GiB in all files, or the host's memory",
                               STORED_BYTES_MAX >> 30);
    if (moves)
        file->position = at + transfer->size;
    inode_touch(file->computer, inode);
    const int error = write_sync(file, transfer, at);
    return error != 0 ? error : taken;
}

static size_t regular_unread(const struct file *file)
{
    return file->inode->size - octo_min_u64(file->position, file->inode->size);
}

static void regular_release(struct file *file)
{
    inode_close(file->computer->model, file->inode);
}

const struct file_kind regular_kind = {"file", S_IFREG,        regular_read,   regular_write,
                                       NULL,   regular_unread, regular_release};
const struct file_kind path_kind = {.name = "path"};

/* ---- Opening --------------------------------------------------------------------------------- */

static int access_check(const struct inode *inode, int flags)
{
    const bool writes = (flags & O_ACCMODE) != O_RDONLY || (flags & O_TRUNC) != 0;

    if ((flags & O_DIRECTORY) != 0 && !S_ISDIR(inode->mode))
        return -ENOTDIR;
    if ((flags & O_PATH) != 0 || inode->device != NULL)
        return 0;
    if (S_ISLNK(inode->mode) || S_ISSOCK(inode->mode))
        return S_ISLNK(inode->mode) ? -ELOOP : -ENXIO;
    if (S_ISDIR(inode->mode) && (writes || (flags & O_CREAT) != 0))
        return -EISDIR;
    if (!inode->writable)
        return writes ? -EROFS : 0;
    return (writes && (inode->mode & S_IWUSR) == 0) ||
                   ((flags & O_ACCMODE) != O_WRONLY && (inode->mode & S_IRUSR) == 0)
               ? -EACCES
               : 0;
}

static int64_t descriptor_open(struct thread *thread, struct inode *inode, int flags)
{
    const struct file_kind *const kind = (flags & O_PATH) != 0   ? &path_kind
                                         : inode->device != NULL ? inode->device
                                         : S_ISDIR(inode->mode)  ? &directory_kind
                                                                 : &regular_kind;
    int64_t error = 0;

    if (kind == &regular_kind && S_ISFIFO(inode->mode))
        return pipe_open(thread, inode, flags);
    if (kind == &regular_kind &&
        (((flags & O_TRUNC) != 0 && (error = inode_resize(thread, inode, 0)) != 0) ||
         (error = inode_open(thread, inode)) != 0))
        return error;
    struct file *const file = file_create(thread->computer, kind, sizeof *file, flags);
    file->inode = inode;
    disk_open(file);
    return descriptor_add(thread->process, file, flags);
}

int64_t call_openat(struct thread *thread, const uint64_t *arg)
{
    const int flags = (int)arg[2];
    const bool creates = (flags & (O_CREAT | O_PATH)) == O_CREAT,
               exclusive = creates && (flags & O_EXCL) != 0;
    const uint32_t mode = S_IFREG | (uint32_t)(arg[3] & 07777);
    struct place place;

    if (thread->retry)
        return pipe_open(thread, NULL, flags);
    int error = path_read(thread, arg[0], arg[1],
                          (flags & O_NOFOLLOW) != 0 || exclusive ? 0 : RESOLVE_FOLLOW, &place);
    if (error != 0)
        return error;
    if (place.inode == NULL && place.file != NULL) /* such as /dev/stdout */
        return descriptor_add(thread->process, place.file, flags);
    if (place.inode == NULL && (!creates || place.slash))
        return creates ? -EISDIR : -ENOENT;
    if (place.inode == NULL || exclusive)
        error = place_create(thread, &place, mode, NULL);
    else if ((flags & O_TMPFILE) != O_TMPFILE)
        error = access_check(place.inode, flags);
    else if ((error = S_ISDIR(place.inode->mode) ? directory_changeable(place.inode) : -ENOTDIR) ==
             0)
        place.inode = inode_own(thread->computer, place.inode, mode & ~thread->process->umask);
    return error != 0 ? error : descriptor_open(thread, place.inode, flags);
}

int64_t call_open(struct thread *thread, const uint64_t *arg)
{
    return call_openat(thread, (const uint64_t[]){HERE, arg[0], arg[1], arg[2]});
}

int64_t call_creat(struct thread *thread, const uint64_t *arg)
{
    return call_openat(thread,
                       (const uint64_t[]){HERE, arg[0], O_WRONLY | O_CREAT | O_TRUNC, arg[1]});
}

int64_t call_memfd_create(struct thread *thread, const uint64_t *arg)
{
    struct computer *const computer = thread->computer;

    if ((arg[1] & MFD_HUGETLB) != 0)
        return -EINVAL;
    return descriptor_open(thread, inode_own(computer, computer->mounts[MOUNT_SHM], S_IFREG | 0777),
                           O_RDWR | ((arg[1] & MFD_CLOEXEC) != 0 ? O_CLOEXEC : 0));
}

/* ---- Positions and sizes --------------------------------------------------------------------- */

/* A file has no holes that lseek would find. */
int64_t call_lseek(struct thread *thread, const uint64_t *arg)
{
    struct file *const file = descriptor_file(thread->process, arg[0]);
    const uint32_t whence = (uint32_t)arg[2];

    if (file == NULL || file->kind == &path_kind)
        return -EBADF;
    if (file->kind != &regular_kind && file->kind != &directory_kind)
        return file->kind->ready != NULL ? -ESPIPE : 0;
    const uint64_t size = file->inode->size;
    if ((whence == SEEK_DATA || whence == SEEK_HOLE) && arg[1] >= size)
        return -ENXIO;
    const uint64_t position = whence == SEEK_HOLE ? size
                                                  : arg[1] + (whence == SEEK_CUR   ? file->position
                                                              : whence == SEEK_END ? size
                                                                                   : 0);
    if (whence > SEEK_HOLE || (int64_t)position < 0)
        return -EINVAL;
    return (int64_t)(file->position = position);
}

int64_t call_ftruncate(struct thread *thread, const uint64_t *arg)
{
    const struct file *const file = descriptor_file(thread->process, arg[0]);

    if (file == NULL || file->kind != &regular_kind || (file->flags & O_ACCMODE) == O_RDONLY ||
        (int64_t)arg[1] < 0)
        return file == NULL ? -EBADF : -EINVAL;
    return inode_resize(thread, file->inode, arg[1]);
}

int64_t call_truncate(struct thread *thread, const uint64_t *arg)
{
    struct place place;
    int error = path_existing(thread, HERE, arg[0], RESOLVE_FOLLOW, &place);

    if (error != 0 || place.inode == NULL || (error = access_check(place.inode, O_WRONLY)) != 0)
        return error != 0 ? error : -EINVAL;
    return !S_ISREG(place.inode->mode) || (int64_t)arg[1] < 0
               ? -EINVAL
               : inode_resize(thread, place.inode, arg[1]);
}

int64_t call_fallocate(struct thread *thread, const uint64_t *arg)
{
    const struct file *const file = descriptor_file(thread->process, arg[0]);
    const int mode = (int)arg[1] & ~FALLOC_FL_KEEP_SIZE;
    const bool keeps_size = (arg[1] & FALLOC_FL_KEEP_SIZE) != 0;

    if (file == NULL || (file->flags & O_ACCMODE) == O_RDONLY)
        return -EBADF;
    if (file->kind != &regular_kind || (int64_t)arg[2] < 0 || (int64_t)arg[3] <= 0)
        return file->kind != &regular_kind ? -ENODEV : -EINVAL;
    if (mode != 0 && mode != FALLOC_FL_ZERO_RANGE && (mode != FALLOC_FL_PUNCH_HOLE || !keeps_size))
        return -EOPNOTSUPP;
    struct octo_fs_request request = {.op = OCTO_FS_PUNCH, .offset = arg[2], .size = arg[3]};
    int error = mode != 0 ? (int)disk_change(thread->computer, file->inode, request) : 0;
    if (error == 0 && mode != 0)
        error = storage_clear(file->inode->handle, arg[2], arg[3]);
    request.op = OCTO_FS_ALLOCATE;
    request.flags = keeps_size ? OCTO_FS_KEEP_SIZE : 0;
    if (error == 0 && mode != FALLOC_FL_PUNCH_HOLE)
        error = (int)disk_change(thread->computer, file->inode, request);
    return error != 0 || keeps_size || arg[2] + arg[3] <= file->inode->size
               ? error
               : contents_resize(thread, file->inode, arg[2] + arg[3]);
}

/* ---- Syncs ----------------------------------------------------------------------------------- */

int64_t sync_wait(struct thread *thread, const struct sync *syncs, size_t count)
{
    int64_t result = 0;

    for (size_t i = 0; i < count && result == 0 && !thread->retry; i++)
        result = disk_sync_begin(thread->computer, &syncs[i], &thread->progress);
    if (result != 0 || count == 0)
        return result;
    thread_timeout(thread, disk_latency(thread));
    result = thread_wait(thread, WAIT_SLEEP, INTERRUPT_NEVER, 0);
    for (size_t i = 0; i < count && result == 0; i++)
        result = disk_sync_end(thread->computer, &syncs[i], thread->progress);
    return result;
}

int64_t call_sync(struct thread *thread, const uint64_t *arg)
{
    (void)arg;
    return sync_wait(thread, &(struct sync){.inode = NULL}, 1);
}

int64_t call_fsync(struct thread *thread, const uint64_t *arg)
{
    struct file *const file = call_file(thread, arg[0]);

    if (file == NULL || (file->kind != &regular_kind && file->kind != &directory_kind))
        return file == NULL || file->kind == &path_kind ? -EBADF : -EINVAL;
    return sync_wait(thread,
                     &(struct sync){.inode = file->inode,
                                    .file = file,
                                    .data = thread->call.number == SYS_fdatasync},
                     1);
}
