/* These functions of the C library reach the real disk, where no simulated fault harms them. A node
 * may still call them, for instance to read its settings, but the report of the run names the call.
 *
 * sim/foreign/meson.build lists the same functions. They are weak, so that a program can wrap any
 * of them itself, and send it to sim/files.h.
 */
#undef _FILE_OFFSET_BITS /* That would rename the functions. */
#undef _FORTIFY_SOURCE

#include "sim/engine/node.h"
#include "sim/foreign/foreign.h"

#include <dirent.h>
#include <fcntl.h>
#include <stdarg.h>
#include <stdio.h>
#include <sys/stat.h>
#include <sys/uio.h>

/* The linker is asked for this symbol, and so takes this file from its archive. */
const bool octo_wrap_real_files = true;

/* A descriptor counts only if it is a file other than standard input, output or error. */
#define BY_NAME (-1)
static void note(enum engine_notice notice, int fd)
{
    struct octo_at *const at = octo_wrap_suspended ? NULL : octo_here();
    struct stat status;

    if (at != NULL && (fd == BY_NAME || (fd > 2 && fstat(fd, &status) == 0 &&
                                         (S_ISREG(status.st_mode) || S_ISDIR(status.st_mode)))))
        user_notice(at->world, notice);
}

#define BEGIN(type, name, parameters) \
    type __real_##name parameters;    \
    type __wrap_##name parameters;    \
    __attribute__((weak)) type __wrap_##name parameters

#define PASS(notice, fd, type, name, parameters, ...) \
    BEGIN(type, name, parameters)                     \
    {                                                 \
        note(NOTICE_##notice, fd);                    \
        return __real_##name(__VA_ARGS__);            \
    }

#define PASS_OPEN(notice, name, parameters, ...)                                          \
    BEGIN(int, name, parameters)                                                          \
    {                                                                                     \
        va_list list;                                                                     \
        va_start(list, flags);                                                            \
        const bool has_mode = (flags & O_CREAT) != 0 || (flags & O_TMPFILE) == O_TMPFILE; \
        const mode_t mode = has_mode ? va_arg(list, mode_t) : 0;                          \
        va_end(list);                                                                     \
        note(NOTICE_##notice, BY_NAME);                                                   \
        return __real_##name(__VA_ARGS__, flags, mode);                                   \
    }

PASS_OPEN(OPEN, open, (const char *path, int flags, ...), path)
PASS_OPEN(OPEN, open64, (const char *path, int flags, ...), path)
PASS_OPEN(OPENAT, openat, (int fd, const char *path, int flags, ...), fd, path)
PASS_OPEN(OPENAT, openat64, (int fd, const char *path, int flags, ...), fd, path)

/* _FORTIFY_SOURCE turns calls without a mode into these four. */
PASS(OPEN, BY_NAME, int, __open_2, (const char *path, int flags), path, flags)
PASS(OPEN, BY_NAME, int, __open64_2, (const char *path, int flags), path, flags)
PASS(OPENAT, BY_NAME, int, __openat_2, (int fd, const char *path, int flags), fd, path, flags)
PASS(OPENAT, BY_NAME, int, __openat64_2, (int fd, const char *path, int flags), fd, path, flags)

PASS(CREAT, BY_NAME, int, creat, (const char *path, mode_t mode), path, mode)
PASS(CREAT, BY_NAME, int, creat64, (const char *path, mode_t mode), path, mode)
PASS(FOPEN, BY_NAME, FILE *, fopen, (const char *path, const char *mode), path, mode)
PASS(FOPEN, BY_NAME, FILE *, fopen64, (const char *path, const char *mode), path, mode)
PASS(FREOPEN, BY_NAME, FILE *, freopen, (const char *path, const char *mode, FILE *old), path, mode,
     old)
PASS(FREOPEN, BY_NAME, FILE *, freopen64, (const char *path, const char *mode, FILE *old), path,
     mode, old)
PASS(TEMPORARY, BY_NAME, int, mkstemp, (char *path), path)
PASS(TEMPORARY, BY_NAME, int, mkstemp64, (char *path), path)
PASS(TEMPORARY, BY_NAME, int, mkostemp, (char *path, int flags), path, flags)
PASS(TEMPORARY, BY_NAME, int, mkostemp64, (char *path, int flags), path, flags)
PASS(TEMPORARY, BY_NAME, FILE *, tmpfile, (void), )
PASS(TEMPORARY, BY_NAME, FILE *, tmpfile64, (void), )
PASS(OPENDIR, BY_NAME, DIR *, opendir, (const char *path), path)
PASS(RENAME, BY_NAME, int, rename, (const char *path, const char *to), path, to)
PASS(RENAME, BY_NAME, int, renameat, (int a, const char *path, int b, const char *to), a, path, b,
     to)
PASS(UNLINK, BY_NAME, int, unlink, (const char *path), path)
PASS(UNLINK, BY_NAME, int, unlinkat, (int fd, const char *path, int flags), fd, path, flags)
PASS(UNLINK, BY_NAME, int, remove, (const char *path), path)
PASS(MKDIR, BY_NAME, int, mkdir, (const char *path, mode_t mode), path, mode)
PASS(MKDIR, BY_NAME, int, mkdirat, (int fd, const char *path, mode_t mode), fd, path, mode)
PASS(MKDIR, BY_NAME, int, rmdir, (const char *path), path)
PASS(LINK, BY_NAME, int, link, (const char *path, const char *to), path, to)
PASS(LINK, BY_NAME, int, symlink, (const char *path, const char *to), path, to)
PASS(TRUNCATE, BY_NAME, int, truncate, (const char *path, off_t size), path, size)
PASS(TRUNCATE, BY_NAME, int, truncate64, (const char *path, off64_t size), path, size)

/* These show a file that was opened outside a node. */
PASS(TRUNCATE, fd, int, ftruncate, (int fd, off_t size), fd, size)
PASS(TRUNCATE, fd, int, ftruncate64, (int fd, off64_t size), fd, size)
PASS(WRITE, fd, ssize_t, write, (int fd, const void *data, size_t size), fd, data, size)
PASS(WRITE, fd, ssize_t, writev, (int fd, const struct iovec *parts, int count), fd, parts, count)
PASS(WRITE, fd, ssize_t, pwrite, (int fd, const void *data, size_t size, off_t at), fd, data, size,
     at)
PASS(WRITE, fd, ssize_t, pwrite64, (int fd, const void *data, size_t size, off64_t at), fd, data,
     size, at)
PASS(FSYNC, fd, int, fsync, (int fd), fd)
PASS(FSYNC, fd, int, fdatasync, (int fd), fd)
