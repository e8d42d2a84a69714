/* Copies between files, large and flagged transfers, and extended attributes. */
#include "tests/programs/calls/calls.h"

#include <sys/socket.h>
#include <sys/sendfile.h>
#include <sys/uio.h>
#include <sys/xattr.h>

#define MIB (1 << 20)

static char large[MIB];

static int file_with(const char *name, const char *text)
{
    const int file = open(name, O_RDWR | O_CREAT | O_TRUNC, 0600);

    if (pwrite(file, text, strlen(text), 0) < 0)
        abort();
    return file;
}

static void ranges(int from, int to, const int ends[2])
{
    off_t in = 2, out = 1;

    SHOW(copy_file_range(from, NULL, to, NULL, 4, 0));
    SHOW(copy_file_range(from, &in, to, &out, 100, 0));
    SHOW(in * 100 + out);
    SHOW(lseek(from, 0, SEEK_CUR) * 100 + lseek(to, 0, SEEK_CUR));
    READ(to, 100);
    SHOW(copy_file_range(from, &in, to, NULL, 100, 0));
    SHOW(copy_file_range(from, &(off_t){0}, from, &(off_t){2}, 3, 0));
    SHOW(copy_file_range(from, &(off_t){0}, from, &(off_t){3}, 3, 0));
    SHOW(copy_file_range(from, NULL, to, NULL, 1, 1));
    SHOW(copy_file_range(from, NULL, ends[1], NULL, 1, 0));
    SHOW(copy_file_range(open(".", O_RDONLY), NULL, to, NULL, 1, 0));
    SHOW(copy_file_range(from, NULL, open("to", O_WRONLY | O_APPEND), NULL, 1, 0));
}

static void splices(int from, int to, const int ends[2])
{
    int other[2], pair[2];
    off_t at = 1;
    pid_t child;

    SHOW(pipe(other) + socketpair(AF_UNIX, SOCK_STREAM, 0, pair));
    SHOW(splice(from, NULL, to, NULL, 1, 0));
    SHOW(splice(ends[0], NULL, to, NULL, 1, SPLICE_F_NONBLOCK));
    SHOW(splice(ends[0], &at, to, NULL, 1, 0));
    SHOW(splice(from, &at, ends[1], NULL, 100, 0));
    SHOW(at);
    SHOW(splice(ends[0], NULL, ends[1], NULL, 1, 0));
    SHOW(tee(ends[0], to, 1, 0));
    SHOW(tee(ends[0], other[1], 3, 0));
    SHOW(splice(ends[0], NULL, other[1], NULL, 2, 0));
    READ(other[0], 100);
    SHOW(splice(ends[0], NULL, pair[0], NULL, 100, 0));
    SHOW(splice(pair[1], NULL, ends[1], NULL, 4, 0));
    READ(pair[1], 100);
    SHOW(splice(ends[0], NULL, to, &at, 100, 0));
    if ((child = fork()) == 0) {
        nap(2);
        _exit(write(ends[1], "late", 4) != 4);
    }
    SHOW(splice(ends[0], NULL, other[1], NULL, 100, 0));
    SHOW(ended(child) + close(ends[1]));
    SHOW(splice(ends[0], NULL, to, NULL, 100, 0));
    signal(SIGPIPE, SIG_IGN);
    SHOW(close(other[0]) + splice(from, &(off_t){0}, other[1], NULL, 1, 0));
}

/* No call is cut short by a buffer of the simulator. */
static void large_transfers(int file)
{
    int ends[2], pair[2];
    pid_t child;

    SHOW(read(open("/dev/zero", O_RDONLY), large, MIB));
    SHOW(pipe(ends) + fcntl(ends[1], F_SETPIPE_SZ, MIB));
    SHOW(write(ends[1], large, MIB / 2));
    SHOW(read(ends[0], large, MIB));
    SHOW(ftruncate(file, MIB) + socketpair(AF_UNIX, SOCK_STREAM, 0, pair));
    SHOW(sendfile(ends[1], pair[0], &(off_t){0}, 1));
    SHOW(sendfile(pair[0], ends[0], NULL, 1));
    if ((child = fork()) == 0)
        _exit(recv(pair[1], large, MIB, MSG_WAITALL) != MIB);
    SHOW(sendfile(pair[0], file, &(off_t){0}, 2 * MIB));
    SHOW(ended(child));
    setsockopt(pair[0], SOL_SOCKET, SO_SNDTIMEO, &(struct timeval){0, 2000},
               sizeof(struct timeval));
    while (sendfile(pair[0], file, &(off_t){0}, MIB) > 0) {
    }
    SHOW(errno);
}

static void flags(void)
{
    const int file = file_with("flags", "abc");
    char text[8] = "XY";
    const struct iovec part = {text, 2};
    int ends[2];

    SHOW(pwritev2(file, &part, 1, 0, RWF_APPEND | RWF_DSYNC));
    SHOW(pwritev2(file, &part, 1, -1, RWF_SYNC));
    READ(file, 100);
    SHOW(preadv2(file, &part, 1, 1, RWF_HIPRI));
    puts(text);
    SHOW(preadv2(file, &part, 1, -2, 0));
    SHOW(preadv2(file, &part, 1, 0, 1 << 30));
    SHOW(socketpair(AF_UNIX, SOCK_STREAM, 0, ends));
    SHOW(preadv2(ends[0], &part, 1, -1, RWF_NOWAIT));
}

/* A pipe that is opened again has a mode and flags of its own. */
static void reopened(void)
{
    char path[32];
    int ends[2];

    SHOW(pipe(ends));
    snprintf(path, sizeof path, "/dev/fd/%d", ends[0]);
    const int reader = open(path, O_RDONLY | O_NONBLOCK), writer = open(path, O_WRONLY);
    READ(reader, 1);
    SHOW(fcntl(ends[0], F_GETFL) & O_NONBLOCK);
    SHOW(close(ends[1]) + write(writer, "x", 1) + close(writer));
    READ(ends[0], 10);
    SHOW(events(reader, POLLIN, 0));
    SHOW(write(open("/dev/full", O_WRONLY), "x", 1));
}

void test_copies(void)
{
    const int from = file_with("from", "0123456789"), to = file_with("to", "");
    int ends[2];

    SHOW(pipe(ends));
    ranges(from, to, ends);
    splices(from, to, ends);
    large_transfers(from);
    flags();
    reopened();
}

void test_xattrs(void)
{
    char text[64] = "";

    if (geteuid() == 0 && (chmod(".", 0777) != 0 || setuid(65534) != 0))
        exit(1);
    const int file = file_with("f", "");
    SHOW(symlink("f", "link") + getxattr("f", "user.a", text, sizeof text));
    SHOW(setxattr("f", "user.a", "one", 3, XATTR_REPLACE));
    SHOW(setxattr("link", "user.a", "one", 3, XATTR_CREATE));
    SHOW(fsetxattr(file, "user.a", "two", 3, XATTR_CREATE));
    SHOW(fsetxattr(file, "user.empty", NULL, 0, 0) + fsetxattr(file, "user.a", "three", 5, 0));
    SHOW(getxattr("f", "user.a", NULL, 0));
    SHOW(getxattr("f", "user.a", text, 4));
    SHOW(fgetxattr(file, "user.a", text, sizeof text));
    puts(text);
    SHOW(lgetxattr("f", "user.empty", text, sizeof text));
    SHOW(listxattr("f", text, 3));
    SHOW(lgetxattr("link", "user.a", text, sizeof text));
    SHOW(lsetxattr("link", "user.a", "", 0, 0));
    SHOW(setxattr("f", "trusted.a", "", 0, 0));
    SHOW(setxattr("f", "other.a", "", 0, 0));
    SHOW(setxattr("f", "", "", 0, 0));
    SHOW(setxattr("f", "user.a", large, 65537, 0));
    SHOW(setxattr("f", "user.a", "", 0, 8));
    SHOW(chmod("f", 0400) + removexattr("f", "user.a"));
    SHOW(chmod("f", 0600) + fremovexattr(file, "user.empty"));
    SHOW(lremovexattr("f", "user.empty"));
    const ssize_t size = flistxattr(file, large, sizeof text * 8);
    SHOW(memmem(large, (size_t)size, "user.a", 7) != NULL);
    SHOW(memmem(large, (size_t)size, "user.empty", 11) != NULL);
    SHOW(fgetxattr(-1, "user.a", NULL, 0));
}
