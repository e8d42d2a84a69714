/* usage: calls FAMILY. Without an argument it lists the families.
 *        calls stack KIB. It uses so much of its stack. */
#include "tests/programs/calls/calls.h"

long show(const char *text, long result)
{
    if (result == -1)
        printf("%s: %s\n", text, strerrorname_np(errno));
    else
        printf("%s = %ld\n", text, result);
    return result;
}

void read_show(const char *text, int descriptor, size_t size)
{
    char bytes[256];
    const ssize_t count = read(descriptor, bytes, size);

    for (ssize_t i = 0; i < count; i++)
        bytes[i] = (char)(bytes[i] < ' ' ? '.' : bytes[i]);
    if (count < 0)
        printf("read(%s): %s\n", text, strerrorname_np(errno));
    else
        printf("read(%s) = '%.*s'\n", text, (int)count, bytes);
}

int events(int descriptor, int wanted, int milliseconds)
{
    struct pollfd one = {.fd = descriptor, .events = (short)wanted};

    return poll(&one, 1, milliseconds) < 0 ? -1 : one.revents;
}

int ended(pid_t child)
{
    int status;

    return waitpid(child, &status, 0) == child ? status & ~0x80 : -1; /* without the core flag */
}

void nap(long milliseconds)
{
    nanosleep(&(struct timespec){0, milliseconds * 1000000}, NULL);
}

static int stack_use(long kib)
{
    volatile char frame[1000];

    frame[0] = 0;
    return kib > 0 ? stack_use(kib - 1) + frame[0] : 0;
}

int main(int count, char **words)
{
    static const struct {
        const char *name;
        void (*run)(void);
    } families[] = {{"processes", test_processes},
                    {"signals", test_signals},
                    {"frames", test_frames},
                    {"proc", test_proc},
                    {"time", test_time},
                    {"copies", test_copies},
                    {"xattrs", test_xattrs},
                    {"pidfds", test_pidfds},
                    {"semaphores", test_semaphores},
                    {"quotas", test_quotas},
                    {"ptys", test_ptys},
                    {"threads", test_threads},
                    {"pipes", test_pipes},
                    {"polling", test_polling},
                    {"paths", test_paths},
                    {"permissions", test_permissions},
                    {"files", test_files},
                    {"names", test_names},
                    {"aio", test_aio},
                    {"inotify", test_inotify},
                    {"memory", test_memory},
                    {"maps", test_maps},
                    {"futexes", test_futexes},
                    {"tcp", test_tcp},
                    {"unix", test_unix},
                    {"udp", test_udp},
                    {"tcp-limits", test_tcp_limits},
                    {"options", test_options},
                    {"datagrams", test_datagrams},
                    {"unix-names", test_unix_names},
                    {"resources", test_resources}};

    setvbuf(stdout, NULL, _IOLBF, 0);
    umask(022);
    if (count == 3 && strcmp(words[1], "stack") == 0)
        return stack_use(strtol(words[2], NULL, 10));
    for (size_t i = 0; i < sizeof families / sizeof families[0]; i++) {
        if (count < 2)
            puts(families[i].name);
        else if (strcmp(words[1], families[i].name) == 0)
            families[i].run();
    }
    return 0;
}
