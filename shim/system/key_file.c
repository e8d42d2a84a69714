/* Keys in files, and the system's randomness. */
#include "shim/transport/transport.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <limits.h>
#include <sodium.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#define FILE_BYTES_MAX 4096u /* enough for a key with white space around it; no more is read */

void octo_key_random(void *bytes, size_t size)
{
    octo_assert(size <= 256);
    const int ready = sodium_init();
    octo_assert(ready >= 0);
    randombytes_buf(bytes, size);
}

static bool fail(char error[OCTO_KEY_ERROR_BYTES], const char *path, const char *why)
{
    (void)snprintf(error, OCTO_KEY_ERROR_BYTES, "%s: %s", path, why);
    return false;
}

static bool write_all(int file, const char *bytes, size_t size)
{
    while (size > 0) {
        const ssize_t written = write(file, bytes, size);
        if (written < 0 && errno != EINTR)
            return false;
        if (written > 0) {
            bytes += written;
            size -= (size_t)written;
        }
    }
    return fsync(file) == 0;
}

/* The file's name is durable once its directory is. */
static bool sync_directory(const char *path)
{
    char copy[PATH_MAX];
    (void)snprintf(copy, sizeof copy, "%s", path);
    const int directory = open(dirname(copy), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (directory < 0)
        return false;
    const bool good = fsync(directory) == 0;
    (void)close(directory);
    return good;
}

bool octo_key_write(enum octo_key_kind kind, const char *path, const uint8_t key[OCTO_KEY_BYTES],
                    char error[OCTO_KEY_ERROR_BYTES])
{
    char text[OCTO_KEY_TEXT_BYTES + 1];
    const mode_t mode = kind == OCTO_KEY_PRIVATE ? 0600 : 0644;
    if (strlen(path) >= PATH_MAX)
        return fail(error, path, strerror(ENAMETOOLONG));
    const int file = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, mode);
    if (file < 0)
        return fail(error, path,
                    errno == EEXIST ? "is there already, and is not replaced" : strerror(errno));
    octo_key_text(kind, key, text);
    const size_t size = strlen(text);
    text[size] = '\n';
    /* fchmod makes the mode independent of the umask */
    const bool good = fchmod(file, mode) == 0 && write_all(file, text, size + 1);
    const int reason = errno;
    sodium_memzero(text, sizeof text);
    (void)close(file);
    if (!good) {
        (void)unlink(path);
        return fail(error, path, strerror(reason));
    }
    return sync_directory(path) || fail(error, path, strerror(errno));
}

/* Reads the whole file, of at most `size` bytes. On failure it returns -1, with errno 0 if the file
 * is longer. */
static ssize_t read_all(int file, char *bytes, size_t size)
{
    size_t used = 0;
    for (;;) {
        const ssize_t got = read(file, bytes + used, size - used);
        if (got < 0 && errno == EINTR)
            continue;
        if (got < 0)
            return -1;
        used += (size_t)got;
        if (got == 0)
            return (ssize_t)used;
        if (used == size) {
            errno = 0;
            return -1;
        }
    }
}

static bool mode_check(enum octo_key_kind kind, int file, const char *path,
                       char error[OCTO_KEY_ERROR_BYTES])
{
    struct stat status;
    if (fstat(file, &status) != 0)
        return fail(error, path, strerror(errno));
    if (kind == OCTO_KEY_PUBLIC) /* Whoever replaces it can pose as that node. */
        return !S_ISREG(status.st_mode) || (status.st_mode & S_IWOTH) == 0 ||
               fail(error, path, "all users may change this public key: chmod 644 it");
    if ((status.st_mode & (S_IRWXO | S_IWGRP)) != 0)
        return fail(error, path,
                    "others may read this private key, or its group change it: "
                    "chmod 600 it, and "
                    "make a new one if they did");
    return true;
}

bool octo_key_read(enum octo_key_kind kind, const char *path, uint8_t key[OCTO_KEY_BYTES],
                   char error[OCTO_KEY_ERROR_BYTES])
{
    char text[FILE_BYTES_MAX];
    const char *reason;
    /* NONBLOCK: a pipe by that name must not hang the node. */
    const int file = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    if (file < 0)
        return fail(error, path, strerror(errno));
    bool good = mode_check(kind, file, path, error);
    if (good) {
        const ssize_t size = read_all(file, text, sizeof text);
        if (size < 0)
            good = fail(error, path, errno != 0 ? strerror(errno) : "is too long for a key");
        else if (size == 0)
            good = fail(error, path, "is empty");
        else if (!octo_key_parse(kind, text, (size_t)size, key, &reason))
            good = fail(error, path, reason);
    }
    sodium_memzero(text, sizeof text);
    (void)close(file);
    return good;
}
