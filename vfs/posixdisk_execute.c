/* The POSIX disk's operations, as its threads execute them. */
#include "vfs/posixdisk.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <unistd.h>

enum octo_err posixdisk_error(int error)
{
    if (error == 0)
        return OCTO_ERR_OK;
    if (error == ENOENT)
        return OCTO_ERR_NOT_FOUND;
    return error == ENOSPC || error == EDQUOT ? OCTO_ERR_NO_SPACE : OCTO_ERR_IO;
}

/* ---- Content --------------------------------------------------------------------------------- */

static bool is_aligned(const uint8_t *data, uint64_t length, uint64_t offset)
{
    return ((uint64_t)(uintptr_t)data | length | offset) % OCTO_POSIXDISK_ALIGNMENT == 0;
}

uint64_t posixdisk_write(struct octo_posixdisk *disk, int descriptor, int direct,
                         const uint8_t *data, uint64_t length, uint64_t offset, int *error)
{
    uint64_t written = 0;
    *error = 0;
    while (written < length && *error == 0) {
        const uint8_t *rest = data + written;
        const uint64_t size = length - written;
        const uint64_t at = offset + written;
        const bool is_direct = direct >= 0 && is_aligned(rest, size, at);
        const int64_t result =
            disk->calls->write_at(is_direct ? direct : descriptor, rest, size, at);
        octo_assert(result <= (int64_t)size);
        if (result > 0) {
            written += (uint64_t)result;
        } else if (result == -EINVAL && is_direct) {
            atomic_store(&disk->direct_works, false); /* the system needs a larger alignment */
            direct = -1;
        } else if (result != -EINTR) {
            *error = result == 0 ? EIO : (int)-result;
        }
    }
    return written;
}

/* A failed sync is always IO, because NO_SPACE would imply that earlier writes are intact. */
static enum octo_err sync_result(int result)
{
    return result == 0 ? OCTO_ERR_OK : OCTO_ERR_IO;
}

/* fdatasync is never retried, not even after EINTR, because a success after a failed sync proves
 * nothing (K8). */
static enum octo_err execute_sync(struct octo_posixdisk *disk, struct posixdisk_file *file)
{
    const uint64_t changes = posixdisk_file_changes(disk, file);
    const int result = disk->calls->sync_data(file->descriptor);
    if (result == 0)
        posixdisk_file_synced(disk, file, changes);
    return sync_result(result);
}

/* O_DIRECT is not the default, because of measurements on ext4 over a virtual disk, in zeroed
 * space. For one file, a direct write and its fdatasync took 0.93 (4 KiB), 0.90 (64 KiB) and 0.79
 * (1 MiB) of the time through the page cache. But for two files that were written, awaited and
 * synced together, like the log copies, the ratios were 1.06, 1.02 and 1.00: a write that waits for
 * the device costs a round trip that the page cache saves. (These are means of alternating runs,
 * and devices differ.) With log_synced, one thread both writes and syncs, so there is no such round
 * trip and O_DIRECT pays off (docs/measurements.md). */
static int direct_for(struct octo_posixdisk *disk, struct posixdisk_file *file)
{
    return disk->direct_writes ? posixdisk_file_direct(disk, file) : -1;
}

/* A write that fails partway is reported as a short write, unless space ran out. A short write
 * reports no cause, so its caller would have to blame the device. */
static enum octo_err write_result(struct posixdisk_pending *pending, int error)
{
    const enum octo_err err = posixdisk_error(error);

    if (err == OCTO_ERR_NO_SPACE)
        pending->length = 0;
    return pending->length > 0 ? OCTO_ERR_OK : err;
}

static enum octo_err execute_write(struct octo_posixdisk *disk, struct posixdisk_file *file,
                                   struct posixdisk_pending *pending)
{
    const struct octo_disk_op *op = &pending->op;
    int error = 0;

    pending->length = (uint32_t)posixdisk_write(disk, file->descriptor, direct_for(disk, file),
                                                op->data, op->length, op->offset, &error);
    /* The device can start writing while the next chunk is produced. This call does not wait, so
     * the sync still reports every error. */
    if (op->file.kind == OCTO_FILE_SNAPSHOT)
        (void)sync_file_range(file->descriptor, (off_t)op->offset, pending->length,
                              SYNC_FILE_RANGE_WRITE);
    return write_result(pending, error);
}

/* Like execute_write, but it also makes the data durable. */
static enum octo_err execute_log_write(struct octo_posixdisk *disk, struct posixdisk_file *file,
                                       struct posixdisk_pending *pending)
{
    const struct octo_disk_op *op = &pending->op;
    const int writer = posixdisk_writer_take(disk, file);
    int error = 0;

    if (writer < 0)
        return posixdisk_error(-writer);
    pending->length = (uint32_t)posixdisk_write(disk, writer, direct_for(disk, file), op->data,
                                                op->length, op->offset, &error);
    enum octo_err err = write_result(pending, error);
    if (pending->length > 0) {
        atomic_fetch_add(&disk->log_written, pending->length);
        const uint32_t mean = atomic_load(&disk->log_write_mean); /* A lost update does no harm. */
        atomic_store(&disk->log_write_mean, mean - mean / 16 + pending->length / 16);
        err = sync_result(disk->calls->sync_data(writer));
    }
    posixdisk_writer_give(disk, file, writer, err == OCTO_ERR_OK);
    return err;
}

/* Reads until `length`, the end of the file or an error, and returns the number of bytes. An error
 * after some bytes gives a short read. The next read starts there, and gets the error. */
static uint64_t read_all(const struct octo_posixdisk *disk, int descriptor, uint8_t *bytes,
                         uint64_t length, uint64_t offset, int *error)
{
    uint64_t done = 0;

    *error = 0;
    while (done < length && *error == 0) {
        const int64_t result =
            disk->calls->read_at(descriptor, bytes + done, length - done, offset + done);
        octo_assert(result <= (int64_t)(length - done));
        if (result == 0)
            break;
        if (result > 0)
            done += (uint64_t)result;
        else if (result != -EINTR)
            *error = (int)-result;
    }
    if (done > 0)
        *error = 0;
    return done;
}

/* Bypasses the page cache with O_DIRECT, reading the whole blocks around the range. Returns false
 * if that is unavailable. */
static bool read_direct(struct octo_posixdisk *disk, struct posixdisk_file *file,
                        struct posixdisk_pending *pending, int *error)
{
    const struct octo_disk_op *op = &pending->op;
    const uint64_t before = op->offset % OCTO_POSIXDISK_ALIGNMENT;
    const uint64_t size = octo_align_up(before + op->length, OCTO_POSIXDISK_ALIGNMENT);
    const int direct = posixdisk_file_direct(disk, file);
    uint8_t *blocks = direct >= 0 ? aligned_alloc(OCTO_POSIXDISK_ALIGNMENT, size) : NULL;

    if (blocks == NULL)
        return false;
    const uint64_t done = read_all(disk, direct, blocks, size, op->offset - before, error);
    if (done > before) {
        pending->length = (uint32_t)octo_min_u64(done - before, op->length);
        memcpy(pending->answer.bytes, blocks + before, pending->length);
    }
    free(blocks);
    return *error != EINVAL; /* EINVAL: the system needs a larger alignment */
}

static enum octo_err execute_read(struct octo_posixdisk *disk, struct posixdisk_file *file,
                                  struct posixdisk_pending *pending)
{
    const struct octo_disk_op *op = &pending->op;
    int error = 0;

    if (op->again && read_direct(disk, file, pending, &error))
        return posixdisk_error(error);
    if (op->again) { /* fall back to evicting the clean pages */
        const uint64_t from = op->offset - op->offset % OCTO_POSIXDISK_ALIGNMENT;
        const uint64_t end = octo_align_up(op->offset + op->length, OCTO_POSIXDISK_ALIGNMENT);
        (void)posix_fadvise(file->descriptor, (off_t)from, (off_t)(end - from),
                            POSIX_FADV_DONTNEED);
    }
    pending->length = (uint32_t)read_all(disk, file->descriptor, pending->answer.bytes, op->length,
                                         op->offset, &error);
    return posixdisk_error(error);
}

static enum octo_err execute_on_file(struct octo_posixdisk *disk, struct posixdisk_pending *pending)
{
    const struct octo_disk_op *op = &pending->op;
    struct posixdisk_file *file = NULL;
    enum octo_err err = posixdisk_file_use(disk, op->file, op->kind == OCTO_DISK_CREATE, &file);
    if (err != OCTO_ERR_OK)
        return err;
    bool changed = false;
    if (op->offset > (uint64_t)INT64_MAX - op->length) {
        err = OCTO_ERR_IO; /* beyond the maximum file size */
    } else if (op->kind == OCTO_DISK_READ) {
        err = execute_read(disk, file, pending);
    } else if (posixdisk_log_write(disk, op)) {
        err = execute_log_write(disk, file, pending);
    } else if (op->kind == OCTO_DISK_WRITE) {
        changed = true;
        err = execute_write(disk, file, pending);
    } else if (op->kind == OCTO_DISK_SYNC) {
        err = execute_sync(disk, file);
    } else if (op->kind == OCTO_DISK_ALLOCATE) {
        changed = true;
        err = posixdisk_allocate(disk, file, op);
    }
    if ((op->kind == OCTO_DISK_SYNC || posixdisk_log_write(disk, op)) &&
        !posixdisk_in_place(disk, file))
        err = OCTO_ERR_IO;
    posixdisk_file_release(disk, file, changed);
    /* The file exists, even if an operation on its content gives ENOENT. */
    return err == OCTO_ERR_NOT_FOUND ? OCTO_ERR_IO : err;
}

/* ---- The directory --------------------------------------------------------------------------- */

/* Inserts `number` into `count` ascending numbers, and keeps at most the lowest `space` of them. */
static uint32_t insert(uint8_t *numbers, uint32_t count, uint32_t space, uint32_t number)
{
    uint32_t at = count;
    while (at > 0 && octo_get_u32(numbers + 4 * (at - 1)) > number)
        at--;
    if (at == space)
        return count;
    const uint32_t kept = count < space ? count : space - 1;
    memmove(numbers + 4 * (at + 1), numbers + 4 * at, 4 * (size_t)(kept - at));
    octo_put_u32(numbers + 4 * at, number);
    return kept + 1;
}

static enum octo_err execute_list(struct octo_posixdisk *disk, struct posixdisk_pending *pending)
{
    const int descriptor = openat(disk->directory, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (descriptor < 0)
        return OCTO_ERR_IO;
    DIR *directory = fdopendir(descriptor);
    if (directory == NULL) {
        close(descriptor);
        return OCTO_ERR_IO;
    }
    uint32_t count = 0;
    errno = 0;
    for (const struct dirent *entry; (entry = readdir(directory)) != NULL; errno = 0) {
        uint32_t number = 0;
        if (posixdisk_name_parse(entry->d_name, pending->op.file.kind, &number) &&
            number >= pending->op.offset)
            count = insert(pending->answer.bytes, count, pending->op.length / 4, number);
    }
    const int error = errno;
    closedir(directory);
    if (error != 0)
        return OCTO_ERR_IO;
    pending->length = 4 * count;
    return OCTO_ERR_OK;
}

void posixdisk_execute(struct octo_posixdisk *disk, struct posixdisk_pending *pending)
{
    switch ((enum octo_disk_kind)pending->op.kind) {
    case OCTO_DISK_CREATE:
    case OCTO_DISK_READ:
    case OCTO_DISK_WRITE:
    case OCTO_DISK_SYNC:
    case OCTO_DISK_ALLOCATE:
        pending->result = execute_on_file(disk, pending);
        return;
    case OCTO_DISK_DIR_SYNC:
        pending->result = sync_result(disk->calls->sync_directory(disk->directory));
        return;
    case OCTO_DISK_UNLINK:
        pending->result = posixdisk_unlink(disk, pending->op.file);
        return;
    case OCTO_DISK_RENAME:
        pending->result = posixdisk_rename(disk, pending->op.file, pending->op.target);
        return;
    case OCTO_DISK_LIST:
        pending->result = execute_list(disk, pending);
        return;
    case OCTO_DISK_NONE:
        break;
    }
    octo_assert_failed("a kind of operation", __FILE__, __LINE__);
}
