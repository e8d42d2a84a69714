#include "sim/programs/tracer/storage.h"

#include "kernel/kernel.h"
#include "sim/programs/tracer/borrowed.h"
#include "sim/programs/tracer/memo.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#define PIECE_BYTES 65536u

constexpr uint64_t LARGE_BYTES = 256 << 10;

static int64_t or_errno(int64_t result)
{
    return result < 0 ? -errno : result;
}

/* A path may be longer than a system call takes. This opens the directories at its beginning, and
 * returns what the rest of *path is relative to. */
static int base_open(const char **path)
{
    int base = AT_FDCWD;
    char part[PATH_MAX];

    while (strnlen(*path, PATH_MAX) == PATH_MAX) {
        const char *const slash = memrchr(*path, '/', PATH_MAX);
        (void)snprintf(part, sizeof part, "%.*s", slash != NULL ? (int)(slash - *path) : 0, *path);
        const int next = openat(base, part, O_PATH | O_DIRECTORY | O_CLOEXEC);
        if (next < 0 || slash == NULL)
            break;
        if (base != AT_FDCWD)
            (void)close(base);
        base = next;
        *path = slash + 1;
    }
    return base;
}

/* Returns the result of a call at `base`, or its negative errno. */
static int base_close(int base, int64_t result)
{
    result = or_errno(result);
    if (base != AT_FDCWD)
        (void)close(base);
    return (int)result;
}

static int path_open(const char *path, int flags, uint32_t mode)
{
    const int base = base_open(&path);

    return base_close(base, openat(base, path, flags | O_CLOEXEC, mode));
}

static struct storage_facts facts_of(const struct stat *status)
{
    return (struct storage_facts){.mode = status->st_mode,
                                  .size = (uint64_t)status->st_size,
                                  .modified_ns = (uint64_t)status->st_mtim.tv_sec * OCTO_SECOND +
                                                 (uint64_t)status->st_mtim.tv_nsec,
                                  .device = status->st_dev,
                                  .number = status->st_ino,
                                  .changed_ns = (uint64_t)status->st_ctim.tv_sec * OCTO_SECOND +
                                                (uint64_t)status->st_ctim.tv_nsec};
}

int storage_examine(const char *path, bool follow, struct storage_facts *facts)
{
    struct stat status = {0};
    const int base = base_open(&path);
    const int error =
        base_close(base, fstatat(base, path, &status, follow ? 0 : AT_SYMLINK_NOFOLLOW));

    *facts = facts_of(&status);
    return error;
}

int storage_examine_open(int handle, struct storage_facts *facts)
{
    struct stat status = {0};
    const int error = (int)or_errno(fstat(handle, &status));

    if (S_ISREG(status.st_mode) && status.st_nlink == 0) {
        status.st_dev = status.st_ino = 0;
        status.st_ctim = status.st_mtim;
    }
    *facts = facts_of(&status);
    return error;
}

int storage_link(const char *path, char *target, size_t size)
{
    const int base = base_open(&path);
    const int length = base_close(base, readlinkat(base, path, target, size - 1));

    target[length < 0 ? 0 : length] = '\0';
    return length;
}

int storage_list(const char *path, void (*visit)(void *context, const char *name), void *context)
{
    const int handle = path_open(path, O_RDONLY | O_DIRECTORY, 0);

    if (handle < 0)
        return handle;
    DIR *const directory = fdopendir(handle);
    if (directory == NULL)
        return base_close(handle, -1);
    for (const struct dirent *entry; (entry = readdir(directory)) != NULL;) {
        if (strcmp(entry->d_name, ".") != 0 && strcmp(entry->d_name, "..") != 0)
            visit(context, entry->d_name);
    }
    (void)closedir(directory);
    return 0;
}

int storage_open(const char *path)
{
    return path_open(path, O_RDONLY | O_NONBLOCK, 0);
}

static bool digest_compute(int handle, uint64_t *digest)
{
    uint8_t piece[PIECE_BYTES];
    int64_t size = 0;

    *digest = 0;
    for (uint64_t at = 0; (size = storage_read(handle, at, piece, sizeof piece)) > 0;
         at += (uint64_t)size)
        *digest = octo_hash(piece, (size_t)size, *digest);
    return size == 0;
}

/* Each plan that is read or saved needs the digests of the programs. A small file is read each
 * time, because it can be written twice within one tick of its timestamps. */
bool storage_digest(int handle, uint64_t *digest)
{
    struct storage_facts facts;

    if (storage_examine_open(handle, &facts) != 0 || facts.number == 0 || facts.size < LARGE_BYTES)
        return digest_compute(handle, digest);
    const uint64_t words[] = {facts.device, facts.number, facts.size, facts.modified_ns,
                              facts.changed_ns};
    const uint64_t key = octo_hash(words, sizeof words, PIECE_BYTES);
    const uint64_t *const known = memo_find(key);
    if (known != nullptr)
        *digest = *known;
    else if (digest_compute(handle, digest))
        (void)memo_keep(key, digest, sizeof *digest);
    else
        return false;
    return true;
}

const char *storage_own_folder(void)
{
    static char path[PATH_MAX];
    char *const slash =
        storage_link("/proc/self/exe", path, sizeof path) > 0 ? strrchr(path, '/') : NULL;

    if (slash != NULL)
        *slash = '\0';
    return path;
}

int storage_create(void)
{
    const int handle = (int)or_errno(memfd_create(STORAGE_FILE_NAME, MFD_CLOEXEC));

    borrowed_created(handle);
    return handle;
}

int storage_create_sealable(void)
{
    const int handle = (int)or_errno(memfd_create("octo-input", MFD_CLOEXEC | MFD_ALLOW_SEALING));

    borrowed_created(handle);
    return handle;
}

int storage_seal(int handle)
{
    return (int)or_errno(fcntl(handle, F_ADD_SEALS, F_SEAL_GROW | F_SEAL_SHRINK | F_SEAL_SEAL));
}

bool storage_is_fixed(int handle)
{
    struct stat status;
    const int seals = fcntl(handle, F_GET_SEALS);

    return (seals >= 0 && (seals & F_SEAL_GROW) != 0) ||
           (fstat(handle, &status) == 0 && status.st_nlink > 0);
}

int storage_extract(int handle, uint64_t offset, uint64_t size)
{
    const int copy = storage_create_sealable();
    uint8_t piece[PIECE_BYTES];
    struct stat status;
    bool whole = copy >= 0 && fstat(handle, &status) == 0;

    for (uint64_t at = 0; whole && at < size; at += sizeof piece) {
        const size_t part = (size_t)octo_min_u64(size - at, sizeof piece);
        whole = storage_read(handle, offset + at, piece, part) == (int64_t)part &&
                storage_write(copy, at, piece, part) == (int64_t)part;
    }
    if (copy < 0 || (whole && storage_seal(copy) == 0 &&
                     futimens(copy, (struct timespec[]){status.st_mtim, status.st_mtim}) == 0))
        return copy;
    storage_close(copy);
    return -EIO;
}

int storage_share(int handle)
{
    return (int)or_errno(fcntl(handle, F_DUPFD_CLOEXEC, 0));
}

int storage_create_log(void)
{
    const int handle = (int)or_errno(memfd_create("octo-log", MFD_CLOEXEC));

    if (handle >= 0)
        (void)fcntl(handle, F_SETFL, O_APPEND);
    return handle;
}

bool storage_append(int handle, const void *bytes, size_t size)
{
    return write(handle, bytes, size) == (ssize_t)size;
}

void storage_handles_raise(void)
{
    struct rlimit files;

    if (getrlimit(RLIMIT_NOFILE, &files) == 0)
        (void)setrlimit(RLIMIT_NOFILE, &(struct rlimit){files.rlim_max, files.rlim_max});
}

void storage_close(int handle)
{
    (void)close(handle);
}

int64_t storage_read(int handle, uint64_t offset, void *bytes, size_t size)
{
    return or_errno(pread(handle, bytes, size, (off_t)offset));
}

int64_t storage_write(int handle, uint64_t offset, const void *bytes, size_t size)
{
    borrowed_change(handle);
    return or_errno(pwrite(handle, bytes, size, (off_t)offset));
}

int storage_resize(int handle, uint64_t size)
{
    borrowed_change(handle);
    return (int)or_errno(ftruncate(handle, (off_t)size));
}

int storage_clear(int handle, uint64_t offset, uint64_t size)
{
    borrowed_change(handle);
    return (int)or_errno(
        fallocate(handle, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, (off_t)offset, (off_t)size));
}

uint64_t storage_data(int handle, uint64_t offset)
{
    return (uint64_t)lseek(handle, (off_t)offset, SEEK_DATA);
}

int storage_copy(int from, int to)
{
    uint8_t piece[PIECE_BYTES];

    for (off_t at = 0; (at = lseek(from, at, SEEK_DATA)) >= 0;) {
        const int64_t size = storage_read(from, (uint64_t)at, piece, sizeof piece);
        if (size <= 0 || storage_write(to, (uint64_t)at, piece, (size_t)size) != size)
            return -ENOSPC;
        at += size;
    }
    return storage_resize(to, (uint64_t)lseek(from, 0, SEEK_END));
}

int storage_save(const char *path, uint32_t mode, int handle, const char *target)
{
    if (S_ISDIR(mode) || S_ISLNK(mode)) {
        const int base = base_open(&path);
        const int error =
            base_close(base, S_ISDIR(mode) ? mkdirat(base, path, (mode & 0777) | S_IRWXU)
                                           : symlinkat(target, base, path));
        return S_ISDIR(mode) && error == -EEXIST ? 0 : error;
    }
    const int file = path_open(path, O_WRONLY | O_CREAT | O_EXCL, (mode & 0777) | S_IRUSR);
    if (file < 0)
        return file;
    const int error = handle >= 0 ? storage_copy(handle, file) : 0;
    return close(file) == 0 ? error : -errno;
}
