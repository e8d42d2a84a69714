#include "shim/backup/output.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/magic.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>

#define LINKS_MAX    40u /* This is the limit of Linux. */
#define BUFFER_BYTES 65536u
#define LOCK_SUFFIX  ".busy"
#define SCRATCH_FILE "/backup"

/* ---- One writer for each file ---------------------------------------------------------------- */

struct lock_name {
    char text[PATH_MAX + sizeof LOCK_SUFFIX];
};

static const char *lock_name(const struct octo_output *output, struct lock_name *name)
{
    (void)snprintf(name->text, sizeof name->text, "%s" LOCK_SUFFIX, output->file);
    return name->text;
}

static bool same_file(const struct stat *a, const struct stat *b)
{
    return a->st_dev == b->st_dev && a->st_ino == b->st_ino;
}

/* The previous holder removes the file before it releases the lock. */
static bool still_named(int lock, const char *path)
{
    struct stat held, named;

    return fstat(lock, &held) != 0 ||
           (lstat(path, &named) == 0 ? same_file(&held, &named) : errno != ENOENT);
}

/* Two commands with one output would share their scratch files. Where the lock file cannot be made,
 * the backup cannot be made either, and the command says why. */
static enum octo_err lock_take(struct octo_output *output)
{
    struct lock_name name;
    const char *path = lock_name(output, &name);

    for (;;) {
        output->lock = open(path, O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK, 0600);
        if (output->lock < 0)
            return OCTO_ERR_OK;
        const bool busy = flock(output->lock, LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK;
        if (!busy && still_named(output->lock, path))
            return OCTO_ERR_OK;
        close(output->lock);
        if (busy)
            return octo_complain(&output->complaint, OCTO_ERR_LOCKED,
                                 "another backup is being written to this file: wait for it, or "
                                 "choose another name");
    }
}

/* A file with contents belongs to somebody else, and stays. */
static void lock_release(const struct octo_output *output)
{
    struct lock_name name;
    struct stat about;

    if (fstat(output->lock, &about) == 0 && S_ISREG(about.st_mode) && about.st_size == 0)
        (void)unlink(lock_name(output, &name));
    close(output->lock);
}

/* ---- Links ----------------------------------------------------------------------------------- */

static size_t folder_bytes(const char *path)
{
    const char *slash = strrchr(path, '/');

    return slash != NULL ? (size_t)(slash - path) + 1 : 0;
}

/* Such a link, to which /dev/stdout leads, stands for an open file and not for a name. */
static bool link_is_descriptor(const char *path)
{
    const int link = open(path, O_PATH | O_NOFOLLOW | O_CLOEXEC);
    struct statfs system;

    if (link < 0)
        return false;
    const bool is = fstatfs(link, &system) == 0 && system.f_type == PROC_SUPER_MAGIC;
    close(link);
    return is;
}

/* This replaces `path` by the name that its links lead to, which need not exist. It returns false
 * and sets errno after an error. */
static bool links_follow(char path[PATH_MAX], bool *descriptor)
{
    char target[PATH_MAX];

    for (uint32_t i = 0; i <= LINKS_MAX; i++) {
        const ssize_t size = readlink(path, target, sizeof target);
        *descriptor = size > 0 && link_is_descriptor(path);
        if (size <= 0 || *descriptor)
            return true;
        const size_t kept = target[0] == '/' ? 0 : folder_bytes(path);
        errno = ENAMETOOLONG;
        if (kept + (size_t)size >= PATH_MAX)
            return false;
        memcpy(path + kept, target, (size_t)size);
        path[kept + (size_t)size] = '\0';
    }
    errno = ELOOP;
    return false;
}

/* ---- Streams --------------------------------------------------------------------------------- */

/* A descriptor of this process is shared, because opening it again would lose its position, and
 * fails for a socket. */
static int stream_open(const char *path, const struct stat *about, bool descriptor)
{
    const int number = descriptor ? (int)strtol(path + folder_bytes(path), NULL, 10) : -1;
    struct stat own;

    if (fstat(number, &own) == 0 && same_file(&own, about))
        return fcntl(number, F_DUPFD_CLOEXEC, STDERR_FILENO + 1);
    return open(path, O_WRONLY | O_NOCTTY | O_CLOEXEC | (S_ISREG(about->st_mode) ? O_APPEND : 0));
}

/* The default is not /tmp, which is often in memory. */
static enum octo_err scratch_make(struct octo_output *output)
{
    const char *chosen = getenv("TMPDIR");
    const char *folder = chosen != NULL && chosen[0] != '\0' ? chosen : "/var/tmp";
    const size_t most = sizeof output->file - strlen(SCRATCH_FILE);

    errno = ENAMETOOLONG;
    if ((size_t)snprintf(output->file, most, "%s/octo-backup.XXXXXX", folder) < most &&
        mkdtemp(output->file) != NULL) {
        memcpy(output->file + strlen(output->file), SCRATCH_FILE, sizeof SCRATCH_FILE);
        return OCTO_ERR_OK;
    }
    (void)snprintf(output->complaint.why, output->complaint.why_bytes,
                   "%s: %s. A backup to a stream is first made there: set TMPDIR to another folder",
                   folder, strerror(errno));
    return OCTO_ERR_IO;
}

/* `stream` is -1 if it could not be opened. */
static enum octo_err stream_begin(struct octo_output *output, int stream)
{
    if (stream < 0)
        return octo_complain_system(&output->complaint);
    const enum octo_err err =
        isatty(stream) == 1 ? octo_complain(&output->complaint, OCTO_ERR_RANGE,
                                            "a backup is not for a terminal: name a file or a pipe")
                            : scratch_make(output);
    if (err == OCTO_ERR_OK)
        output->stream = stream;
    else
        close(stream);
    return err;
}

/* The process that gave the stream may have made it non-blocking. */
static bool bytes_send(int stream, const uint8_t *bytes, size_t size)
{
    while (size > 0) {
        const ssize_t sent = write(stream, bytes, size);
        if (sent >= 0) {
            bytes += sent;
            size -= (size_t)sent;
        } else if (errno == EAGAIN) {
            (void)poll(&(struct pollfd){.fd = stream, .events = POLLOUT}, 1, -1);
        } else if (errno != EINTR) {
            return false;
        }
    }
    return true;
}

/* This returns 0 or an errno. Pipes, sockets and most devices cannot be synced. */
static int file_send(int file, int stream)
{
    uint8_t bytes[BUFFER_BYTES];
    ssize_t size;

    while ((size = read(file, bytes, sizeof bytes)) > 0 && bytes_send(stream, bytes, (size_t)size))
        continue;
    return size == 0 && (fsync(stream) == 0 || errno == EINVAL || errno == EROFS) ? 0 : errno;
}

/* A reader that has gone causes an error, and not the end of the program. */
static int file_send_unsignalled(int file, int stream)
{
    sigset_t broken, former;

    (void)sigemptyset(&broken);
    (void)sigaddset(&broken, SIGPIPE);
    (void)pthread_sigmask(SIG_BLOCK, &broken, &former);
    const int error = file_send(file, stream);
    if (error == EPIPE)
        (void)sigtimedwait(&broken, NULL, &(struct timespec){.tv_sec = 0});
    (void)pthread_sigmask(SIG_SETMASK, &former, NULL);
    return error;
}

/* The temporary file loses its name first, because a slow reader may get the process killed. */
static enum octo_err stream_end(struct octo_output *output, enum octo_err err)
{
    const int file = err == OCTO_ERR_OK ? open(output->file, O_RDONLY | O_CLOEXEC) : -1;
    int error = file < 0 ? errno : 0;

    (void)unlink(output->file);
    output->file[folder_bytes(output->file)] = '\0';
    (void)rmdir(output->file);
    if (file >= 0) {
        error = file_send_unsignalled(file, output->stream);
        close(file);
    }
    if (close(output->stream) != 0 && error == 0)
        error = errno;
    if (err != OCTO_ERR_OK || error == 0)
        return err;
    (void)snprintf(output->complaint.why, output->complaint.why_bytes,
                   "%s: the backup is incomplete: %s", output->complaint.about, strerror(error));
    return error == ENOSPC ? OCTO_ERR_NO_SPACE : OCTO_ERR_IO;
}

/* ---- Outputs --------------------------------------------------------------------------------- */

enum octo_err octo_output_open(struct octo_output *output, const char *name, char *why,
                               size_t why_bytes)
{
    struct stat about;
    bool descriptor;

    *output = (struct octo_output){.complaint = {name, why, why_bytes}, .stream = -1, .lock = -1};
    if (strcmp(name, "-") == 0)
        return stream_begin(output, fcntl(STDOUT_FILENO, F_DUPFD_CLOEXEC, STDERR_FILENO + 1));
    if ((size_t)snprintf(output->file, sizeof output->file, "%s", name) >= sizeof output->file)
        return octo_complain(&output->complaint, OCTO_ERR_RANGE, "the name is too long");
    /* The system decides which links may be followed, as in a directory that others can write. */
    const bool exists = stat(name, &about) == 0;
    if ((!exists && errno == EACCES) || !links_follow(output->file, &descriptor))
        return octo_complain_system(&output->complaint);
    if (exists && (descriptor || !S_ISREG(about.st_mode)))
        return stream_begin(output, stream_open(output->file, &about, descriptor));
    return lock_take(output);
}

enum octo_err octo_output_close(struct octo_output *output, enum octo_err err)
{
    if (output->lock >= 0)
        lock_release(output);
    return output->stream >= 0 ? stream_end(output, err) : err;
}
