#include "shim/backup/storage.h"
#include "shim/shim.h"
#include "shim/system/clock.h"
#include "shim/system/formats.h"
#include "shim/system/pages.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <linux/magic.h>
#include <stdio.h>
#include <sys/file.h>
#include <sys/mman.h>
#include <sys/sendfile.h>
#include <sys/vfs.h>
#include <time.h>
#include <unistd.h>

#define COPY_BYTES_MAX (2u << 20)

/* ---- Files ----------------------------------------------------------------------------------- */

/* This translates errno, unless the call has succeeded. It also closes `file`, unless that is -1.
 */
static enum octo_err result(void *context, bool succeeded, int file)
{
    struct octo_system_storage *system = context;
    const int error = errno;

    if (file >= 0)
        close(file);
    if (succeeded)
        return OCTO_ERR_OK;
    (void)snprintf(system->error, sizeof system->error, "%s", strerror(error));
    return error == ENOENT ? OCTO_ERR_NOT_FOUND : error == ENOSPC ? OCTO_ERR_NO_SPACE : OCTO_ERR_IO;
}

static int open_to_read(const char *path)
{
    return open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK); /* A FIFO must not block the command. */
}

/* In a shared folder, another user may have replaced the file that the command has created. */
static int open_to_write(const struct octo_system_storage *system, const char *path)
{
    const int file = open(path, O_WRONLY | O_CREAT | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK, 0600);
    const struct stat *created = &system->created;
    struct stat about;

    if (file < 0 || created->st_mode == 0 ||
        (fstat(file, &about) == 0 && about.st_uid == created->st_uid &&
         about.st_mode == created->st_mode))
        return file;
    close(file);
    errno = EPERM;
    return -1;
}

static const char *on_error(void *context)
{
    return ((struct octo_system_storage *)context)->error;
}

static enum octo_err on_kind(void *context, const char *path, enum octo_path_kind *kind)
{
    struct stat about = {.st_mode = 0};
    const bool found = stat(path, &about) == 0;

    *kind = S_ISREG(about.st_mode)   ? OCTO_PATH_FILE
            : S_ISDIR(about.st_mode) ? OCTO_PATH_DIRECTORY
                                     : OCTO_PATH_OTHER;
    return result(context, found, -1);
}

static enum octo_err on_list(void *context, const char *directory,
                             void (*visit)(void *visitor, const char *name), void *visitor)
{
    DIR *list = opendir(directory);

    if (list == NULL)
        return result(context, false, -1);
    errno = 0;
    for (const struct dirent *entry; (entry = readdir(list)) != NULL; errno = 0)
        visit(visitor, entry->d_name);
    const enum octo_err err = result(context, errno == 0, -1);
    closedir(list);
    return err;
}

static enum octo_err on_read(void *context, const char *path, struct octo_buffer *out)
{
    const int file = open_to_read(path);
    ssize_t size = file < 0 ? -1 : 1;

    while (size > 0 && out->size < out->capacity) {
        size = read(file, out->bytes + out->size, out->capacity - out->size);
        out->size += size > 0 ? (uint32_t)size : 0;
    }
    return result(context, size >= 0, file);
}

static enum octo_err on_map(void *context, const char *path, const uint8_t **bytes, uint64_t *size)
{
    const int file = open_to_read(path);
    struct stat about;

    if (file < 0 || fstat(file, &about) != 0)
        return result(context, false, file);
    const size_t length = (size_t)about.st_size;
    const void *map = length == 0 ? NULL : mmap(NULL, length, PROT_READ, MAP_PRIVATE, file, 0);
    if (map != MAP_FAILED) {
        *bytes = map;
        *size = length;
    }
    return result(context, map != MAP_FAILED, file);
}

static void on_unmap(void *context, const uint8_t *bytes, uint64_t size)
{
    (void)context;
    munmap((void *)bytes, size);
}

static bool on_in_memory(void *, const char *directory)
{
    char copy[PATH_MAX];
    struct statfs about;

    (void)snprintf(copy, sizeof copy, "%s", directory);
    return (statfs(directory, &about) == 0 || statfs(dirname(copy), &about) == 0) &&
           (about.f_type == TMPFS_MAGIC || about.f_type == RAMFS_MAGIC);
}

static enum octo_err on_create(void *context, const char *path)
{
    struct octo_system_storage *system = context;
    const int file = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);

    return result(context, file >= 0 && fstat(file, &system->created) == 0, file);
}

static enum octo_err on_resize(void *context, const char *path, uint64_t size)
{
    const int file = open_to_write(context, path);

    return result(context, file >= 0 && ftruncate(file, (off_t)size) == 0, file);
}

static enum octo_err on_write(void *context, const char *path, uint64_t offset,
                              const uint8_t *bytes, uint32_t size)
{
    const int file = open_to_write(context, path);
    uint32_t done = 0;

    while (file >= 0 && done < size) {
        const ssize_t written = pwrite(file, bytes + done, size - done, (off_t)(offset + done));
        if (written > 0)
            done += (uint32_t)written;
        else if (written == 0 || errno != EINTR)
            break;
    }
    return result(context, file >= 0 && done == size, file);
}

/* Gigabytes of dirty pages, written at once by the final sync, would hold up a running node's log.
 * An error is reported only once, so it counts. */
static bool written_back(int file)
{
    return sync_file_range(file, 0, 0, SYNC_FILE_RANGE_WRITE | SYNC_FILE_RANGE_WAIT_AFTER) == 0 ||
           errno == ENOSYS;
}

/* copy_file_range may share the blocks, but works only within one file system. */
static enum octo_err on_copy(void *context, const char *from, const char *to, uint64_t offset)
{
    const int source = open_to_read(from);
    const int target = source < 0 ? -1 : open_to_write(context, to);
    ssize_t size = -1;

    if (target >= 0 && lseek(target, (off_t)offset, SEEK_SET) >= 0) {
        while ((size = copy_file_range(source, NULL, target, NULL, COPY_BYTES_MAX, 0)) > 0 &&
               written_back(target))
            continue;
        const bool refused = size < 0;
        while (refused && (size = sendfile(target, source, NULL, COPY_BYTES_MAX)) > 0 &&
               written_back(target))
            continue;
    }
    const enum octo_err err = result(context, size == 0, target);
    if (source >= 0)
        close(source);
    return err;
}

static enum octo_err on_sync(void *context, const char *path)
{
    const int file = open_to_read(path);

    return result(context, file >= 0 && fsync(file) == 0, file);
}

static enum octo_err on_rename(void *context, const char *from, const char *to)
{
    return result(context, rename(from, to) == 0, -1);
}

static enum octo_err on_remove(void *context, const char *path)
{
    return result(context, remove(path) == 0, -1);
}

static enum octo_err on_make_directory(void *context, const char *path)
{
    return result(context, mkdir(path, 0700) == 0, -1);
}

/* ---- Nodes ----------------------------------------------------------------------------------- */

/* The lock file is that of octo_posixdisk_open. No node has run in a directory without one. */
static enum octo_err on_lock(void *context, const char *directory)
{
    struct octo_system_storage *system = context;
    const int folder = open(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

    if (folder < 0)
        return result(context, false, -1);
    system->lock = openat(folder, "lock", O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
    close(folder);
    if (system->lock < 0 || flock(system->lock, LOCK_EX | LOCK_NB) == 0)
        return OCTO_ERR_OK;
    (void)result(context, false, system->lock);
    return OCTO_ERR_LOCKED;
}

static void on_unlock(void *context)
{
    (void)result(context, true, ((struct octo_system_storage *)context)->lock);
}

static enum octo_err on_disk_open(void *context, const char *directory, bool create)
{
    struct octo_system_storage *system = context;
    const struct octo_posixdisk_options options = {
        .create = create, .direct = true, .pending_max = 1024, .log_synced = true};

    system->disk_busy = 0;
    return octo_posixdisk_open(directory, &options, &system->disk, system->error,
                               sizeof system->error);
}

static enum octo_err on_disk_submit(void *context, const struct octo_disk_op *op)
{
    struct octo_system_storage *system = context;
    const enum octo_err err = octo_posixdisk_submit(system->disk, op);

    system->disk_busy += err == OCTO_ERR_OK;
    return err;
}

static bool on_disk_wait(void *context, octo_time_ns timeout_ns, struct octo_event *event)
{
    struct octo_system_storage *system = context;
    const struct timespec pause = {(time_t)(timeout_ns / OCTO_SECOND),
                                   (long)(timeout_ns % OCTO_SECOND)};

    if (system->disk_busy == 0)
        (void)nanosleep(&pause, NULL);
    if (!octo_posixdisk_wait(system->disk, timeout_ns, event))
        return false;
    system->disk_busy--;
    return true;
}

static void on_disk_close(void *context)
{
    octo_posixdisk_close(((struct octo_system_storage *)context)->disk);
}

static enum octo_err on_snapshot(void *context, const char *directory, octo_index *index)
{
    struct octo_system_storage *system = context;

    return octo_shim_snapshot(directory, index, system->error, sizeof system->error);
}

/* ---- Clocks and randomness ------------------------------------------------------------------- */

static octo_time_ns on_now(void *context)
{
    (void)context;
    return octo_clock();
}

static octo_time_ns on_wall(void *context)
{
    (void)context;
    return octo_clock_wall();
}

static uint64_t on_random(void *context)
{
    uint64_t random;

    (void)context;
    return getentropy(&random, sizeof random) == 0 ? random : octo_mix(octo_clock_wall());
}

static uint32_t on_inspect(void *context, const char *directory,
                           struct octo_unknown_format *unknown)
{
    const struct octo_formats found = octo_formats_inspect(directory);

    (void)context;
    *unknown = found.unknown;
    return found.command_bytes;
}

const struct octo_storage *octo_system_storage(struct octo_system_storage *system, char *why,
                                               size_t why_bytes)
{
    static const struct octo_storage_calls calls = {
        .error = on_error,
        .kind = on_kind,
        .list = on_list,
        .read = on_read,
        .map = on_map,
        .unmap = on_unmap,
        .in_memory = on_in_memory,
        .create = on_create,
        .resize = on_resize,
        .write = on_write,
        .copy = on_copy,
        .sync = on_sync,
        .rename = on_rename,
        .remove = on_remove,
        .make_directory = on_make_directory,
        .lock = on_lock,
        .unlock = on_unlock,
        .disk_open = on_disk_open,
        .disk_submit = on_disk_submit,
        .disk_wait = on_disk_wait,
        .disk_close = on_disk_close,
        .snapshot = on_snapshot,
        .now = on_now,
        .wall = on_wall,
        .random = on_random,
        .inspect = on_inspect,
    };

    *system = (struct octo_system_storage){
        .storage = {.calls = &calls, .context = system, .heap = octo_system_heap}, .lock = -1};
    system->storage.why = why;
    system->storage.why_bytes = why_bytes;
    return &system->storage;
}
