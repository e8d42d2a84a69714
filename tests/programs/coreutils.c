/* This stands in for sleep, seq, sync and mv in the plans of earlier releases. It has no C library,
 * so no update of the host changes its calls. The name by which it is started selects the command.
 *
 * Those plans count the stops of a thread, and were made with the coreutils of Debian 12. So each
 * command begins with as many stops as the loader and the locale cost there. */
#include <fcntl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <time.h>

#define RENAME_NO_REPLACE 1
#define START_STOPS       112
#define START_STOPS_OF_MV 160

static long call5(long number, long a, long b, long c, long d, long e)
{
    register long r10 __asm__("r10") = d, r8 __asm__("r8") = e;

    __asm__ volatile("syscall"
                     : "+a"(number)
                     : "D"(a), "S"(b), "d"(c), "r"(r10), "r"(r8)
                     : "rcx", "r11", "memory");
    return number;
}
#define CALL(name, a, b, c, d) call5(SYS_##name, (long)(a), (long)(b), (long)(c), (long)(d), 0)

static bool ends_with(const char *text, const char *end)
{
    for (; *text != '\0'; text++) {
        int size = 0;
        while (text[size] == end[size] && end[size] != '\0')
            size++;
        if (text[size] == end[size])
            return true;
    }
    return false;
}

/* The seconds are the whole part of a decimal number. */
static struct timespec number_of(const char *text)
{
    struct timespec number;

    number.tv_sec = number.tv_nsec = 0; /* An initializer may call memset. */
    for (; *text != '\0' && *text != '.'; text++)
        number.tv_sec = 10 * number.tv_sec + *text - '0';
    for (long unit = 100000000; *text != '\0' && *++text != '\0'; unit /= 10)
        number.tv_nsec += unit * (*text - '0');
    return number;
}

static long sleep_run(const char *seconds)
{
    const struct timespec time = number_of(seconds);

    return CALL(clock_nanosleep, CLOCK_REALTIME, 0, &time, 0);
}

static long seq_run(const char *last)
{
    static char text[1 << 16];
    char *const end = text + sizeof text, *at = end;

    for (long number = number_of(last).tv_sec; number > 0; number--) {
        if (at - text < 32)
            return -1;
        *--at = '\n';
        for (long rest = number; rest > 0; rest /= 10)
            *--at = (char)('0' + rest % 10);
    }
    for (long size; at < end; at += size) {
        if ((size = CALL(write, 1, at, end - at < 8192 ? end - at : 8192, 0)) < 0)
            return size;
    }
    return 0;
}

static long sync_run(const char *path)
{
    const long file = CALL(openat, AT_FDCWD, path, O_RDONLY | O_NONBLOCK, 0);

    if (file < 0)
        return file;
    CALL(fcntl, file, F_SETFL, CALL(fcntl, file, F_GETFL, 0, 0) & ~O_NONBLOCK, 0);
    return CALL(fsync, file, 0, 0, 0) | CALL(close, file, 0, 0, 0);
}

static long mv_run(const char *from, const char *to)
{
    struct stat status;
    long error = call5(SYS_renameat2, AT_FDCWD, (long)from, AT_FDCWD, (long)to, RENAME_NO_REPLACE);

    if (error != 0) {
        CALL(openat, AT_FDCWD, to, O_PATH | O_DIRECTORY, 0);
        CALL(newfstatat, AT_FDCWD, from, &status, AT_SYMLINK_NOFOLLOW);
        CALL(newfstatat, AT_FDCWD, to, &status, AT_SYMLINK_NOFOLLOW);
        error = CALL(renameat, AT_FDCWD, from, AT_FDCWD, to);
    }
    CALL(lseek, 0, 0, SEEK_CUR, 0);
    CALL(close, 0, 0, 0, 0);
    return error;
}

__attribute__((used)) static void run(const long *stack)
{
    char *const *const words = (char *const *)(stack + 1);
    const bool moves = ends_with(words[0], "mv");
    long error = -1;

    for (int i = 0; i < (moves ? START_STOPS_OF_MV : START_STOPS); i++)
        CALL(geteuid, 0, 0, 0, 0);
    if (stack[0] == 3 && moves)
        error = mv_run(words[1], words[2]);
    else if (stack[0] == 2 && ends_with(words[0], "sleep"))
        error = sleep_run(words[1]);
    else if (stack[0] == 2 && ends_with(words[0], "seq"))
        error = seq_run(words[1]);
    else if (stack[0] == 2 && ends_with(words[0], "sync"))
        error = sync_run(words[1]);
    CALL(close, 1, 0, 0, 0);
    CALL(close, 2, 0, 0, 0);
    CALL(exit_group, error != 0, 0, 0, 0);
}
__asm__(".text\n.globl _start\n_start: mov %rsp, %rdi\ncall run");
