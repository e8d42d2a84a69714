#include "shim/library/ship_file.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#define SYNC_BYTES   (16ull << 20) /* written between syncs; bounds the loss at a power failure */
#define FOOTER_BYTES 40u

static const char footer_magic[8] = {'o', 'c', 't', 'p', 'a', 'r', 't', 1}; /* and version */

static bool failed(struct ship_file *file)
{
    if (file->error == 0)
        file->error = errno;
    return false;
}

/* ---- Bytes ----------------------------------------------------------------------------------- */

bool ship_file_read(struct ship_file *file, uint64_t offset, uint8_t *space, uint32_t size)
{
    while (size > 0) {
        const ssize_t got = pread(file->descriptor, space, size, (off_t)offset);
        if (got < 0 && errno == EINTR)
            continue;
        if (got == 0)
            errno = ENODATA; /* the file has shrunk */
        if (got <= 0)
            return failed(file);
        space += got;
        offset += (uint64_t)got;
        size -= (uint32_t)got;
    }
    return true;
}

/* Returns a value that changes when the file's content changes. */
static uint64_t version_of(const struct stat *status)
{
    const uint64_t facts[] = {(uint64_t)status->st_ino, (uint64_t)status->st_size,
                              (uint64_t)status->st_mtim.tv_sec, (uint64_t)status->st_mtim.tv_nsec};

    return octo_hash(facts, sizeof facts, 0);
}

bool ship_file_read_source(struct ship_file *file, uint64_t offset, uint8_t *space, uint32_t size)
{
    struct stat status;

    if (!ship_file_read(file, offset, space, size) || fstat(file->descriptor, &status) != 0)
        return failed(file);
    errno = ESTALE;
    return version_of(&status) == file->version ? true : failed(file);
}

static bool put(struct ship_file *file, uint64_t offset, const uint8_t *bytes, uint32_t size)
{
    while (size > 0) {
        const ssize_t written = pwrite(file->descriptor, bytes, size, (off_t)offset);
        if (written < 0 && errno == EINTR)
            continue;
        if (written <= 0)
            return failed(file);
        bytes += written;
        offset += (uint64_t)written;
        size -= (uint32_t)written;
    }
    return true;
}

static bool footer_write(struct ship_file *file, uint64_t durable)
{
    uint8_t footer[FOOTER_BYTES];

    memcpy(footer, footer_magic, sizeof footer_magic);
    octo_put_u64(footer + 8, file->content);
    octo_put_u64(footer + 16, file->size);
    octo_put_u64(footer + 24, durable);
    octo_put_u64(footer + 32, octo_hash(footer, 32, 0));
    file->durable = durable;
    return put(file, file->size, footer, sizeof footer);
}

/* Returns how many bytes of the partial file are valid. */
static uint64_t part_look(struct ship_file *file, uint64_t bytes)
{
    uint8_t footer[FOOTER_BYTES];

    if (bytes == file->size)
        return bytes; /* the hash check will verify it */
    if (bytes != file->size + FOOTER_BYTES ||
        !ship_file_read(file, file->size, footer, sizeof footer) ||
        memcmp(footer, footer_magic, sizeof footer_magic) != 0 ||
        octo_get_u64(footer + 32) != octo_hash(footer, 32, 0) ||
        octo_get_u64(footer + 8) != file->content || octo_get_u64(footer + 16) != file->size)
        return 0;
    return octo_min_u64(octo_get_u64(footer + 24), file->size);
}

bool ship_file_write(struct ship_file *file, uint64_t offset, const uint8_t *bytes, uint32_t size)
{
    const uint64_t end = offset + size;

    if (offset < file->durable && !footer_write(file, offset))
        return false;
    if (!put(file, offset, bytes, size))
        return false;
    /* Start the write-back now, because one large flush would delay the log's syncs. */
    (void)sync_file_range(file->descriptor, (off_t)offset, size, SYNC_FILE_RANGE_WRITE);
    if (end - file->durable < SYNC_BYTES)
        return true;
    return fdatasync(file->descriptor) == 0 ? footer_write(file, end) : failed(file);
}

/* A rename is durable only once its directory has been synced. */
static bool folder_sync(const char *path)
{
    char folder[4096];

    (void)snprintf(folder, sizeof folder, "%s", path);
    char *const slash = strrchr(folder, '/');
    if (slash == NULL)
        (void)snprintf(folder, sizeof folder, ".");
    else
        slash[slash == folder] = '\0';
    const int descriptor = open(folder, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (descriptor < 0)
        return false;
    const bool good = fsync(descriptor) == 0;
    (void)close(descriptor);
    return good;
}

bool ship_file_keep(struct ship_file *file)
{
    /* Sync the data first, because a partial file without a footer counts as complete. */
    if (fdatasync(file->descriptor) != 0 || ftruncate(file->descriptor, (off_t)file->size) != 0 ||
        fsync(file->descriptor) != 0 || rename(file->part, file->path) != 0)
        return failed(file);
    file->kept = true;
    return folder_sync(file->path) ? true : failed(file);
}

/* ---- Opened and closed ----------------------------------------------------------------------- */

static enum octo_err why(int error)
{
    switch (error) {
    case ENOENT:
    case ENOTDIR:
        return OCTO_ERR_NOT_FOUND;
    case ENOSPC:
    case EDQUOT:
        return OCTO_ERR_NO_SPACE;
    case EWOULDBLOCK:
        return OCTO_ERR_LOCKED;
    default:
        return OCTO_ERR_IO;
    }
}

enum octo_err ship_file_open(struct ship_file *file, const char *path, int descriptor)
{
    struct stat status;

    /* O_NONBLOCK keeps a pipe without a writer from blocking the caller. */
    *file = (struct ship_file){.descriptor = path != NULL
                                                 ? open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK)
                                                 : fcntl(descriptor, F_DUPFD_CLOEXEC, 3)};
    if (file->descriptor < 0)
        return why(errno);
    const bool known = fstat(file->descriptor, &status) == 0;
    if (!known || !S_ISREG(status.st_mode)) {
        const enum octo_err err = known ? OCTO_ERR_RANGE : why(errno);
        ship_file_close(file, false);
        return err;
    }
    file->size = (uint64_t)status.st_size;
    file->version = version_of(&status);
    (void)posix_fadvise(file->descriptor, 0, 0, POSIX_FADV_SEQUENTIAL);
    return OCTO_ERR_OK;
}

static uint64_t content_of(const struct octo_ship_offer *offer)
{
    const uint64_t facts[] = {offer->size, offer->version, offer->tag};

    return octo_hash(offer->name, offer->name_bytes, octo_hash(facts, sizeof facts, 0));
}

static bool has_space(const struct ship_file *file, const struct stat *status)
{
    struct statvfs place;

    if (fstatvfs(file->descriptor, &place) != 0)
        return true; /* a write will report any lack of space */
    const uint64_t there = (uint64_t)status->st_blocks * 512;
    return file->size <= there || file->size - there <= place.f_bavail * (uint64_t)place.f_frsize;
}

/* A leftover file is resumed only if it is private. Others may hold any other one open. */
static int private_open(const char *path)
{
    const int descriptor = open(path, O_RDWR | O_CLOEXEC | O_NOFOLLOW);
    struct stat status;

    if (descriptor >= 0) {
        if (fstat(descriptor, &status) == 0 && status.st_uid == geteuid() &&
            (status.st_mode & (S_IRWXG | S_IRWXO)) == 0)
            return descriptor;
        const bool removed = flock(descriptor, LOCK_EX | LOCK_NB) == 0 && unlink(path) == 0;
        (void)close(descriptor); /* Its success leaves errno as it is. */
        if (!removed)
            return -1;
    }
    return open(path, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
}

static enum octo_err part_open(struct ship_file *file)
{
    struct stat status;

    file->descriptor = private_open(file->part);
    if (file->descriptor < 0 || flock(file->descriptor, LOCK_EX | LOCK_NB) != 0 ||
        fstat(file->descriptor, &status) != 0) {
        const enum octo_err err = why(errno);
        ship_file_close(file, true);
        return err;
    }
    const bool fits = has_space(file, &status);
    const uint64_t durable = part_look(file, (uint64_t)status.st_size);
    file->error = 0;
    if (fits && (durable > 0 || ftruncate(file->descriptor, 0) == 0) && footer_write(file, durable))
        return OCTO_ERR_OK;
    const enum octo_err err = fits ? why(errno) : OCTO_ERR_NO_SPACE;
    ship_file_close(file, durable > 0);
    return err;
}

enum octo_err ship_file_make(struct ship_file *file, const char *path,
                             const struct octo_ship_offer *offer)
{
    const size_t bytes = strlen(path) + sizeof ".part";

    *file = (struct ship_file){.descriptor = -1,
                               .size = offer->size,
                               .content = content_of(offer),
                               .path = strdup(path),
                               .part = malloc(bytes)};
    if (file->path == NULL || file->part == NULL) {
        ship_file_close(file, true);
        return OCTO_ERR_FULL;
    }
    (void)snprintf(file->part, bytes, "%s.part", path);
    return part_open(file);
}

void ship_file_close(struct ship_file *file, bool stays)
{
    if (file->part != NULL && file->descriptor >= 0 && !stays && !file->kept)
        (void)unlink(file->part);
    if (file->descriptor >= 0)
        (void)close(file->descriptor);
    free(file->path);
    free(file->part);
    file->path = file->part = NULL;
    file->descriptor = -1;
}
