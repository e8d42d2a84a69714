/* /proc, as far as it is the same on every Linux. */
#include "tests/programs/calls/calls.h"

#include <dirent.h>
#include <linux/magic.h>
#include <netinet/in.h>
#include <stdarg.h>
#include <sys/epoll.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/statfs.h>
#include <sys/sysmacros.h>

static char text[1 << 20];

/* This formats a path or a line in one of a few buffers. */
__attribute__((format(printf, 1, 2))) static const char *with(const char *format, ...)
{
    static char buffers[4][256];
    static unsigned used;
    char *const buffer = buffers[used++ % 4];
    va_list list;

    va_start(list, format);
    (void)vsnprintf(buffer, sizeof buffers[0], format, list);
    va_end(list);
    return buffer;
}

/* Reads a file in small pieces into `text`, and returns its size or -1. */
static long load(const char *path)
{
    const int file = open(path, O_RDONLY);
    long size = 0, piece;

    if (file < 0)
        return -1;
    while ((piece = read(file, text + size, 1000)) > 0 && size < (long)sizeof text - 2000)
        size += piece;
    text[size] = '\0';
    close(file);
    return piece < 0 ? -1 : size;
}

static bool has(const char *path, const char *part)
{
    return load(path) > 0 && strstr(text, part) != NULL;
}

static bool links_to(const char *path, const char *target)
{
    const ssize_t size = readlink(path, text, sizeof text);

    return size == (ssize_t)strlen(target) && memcmp(text, target, (size_t)size) == 0;
}

static bool lists(const char *path, int number)
{
    DIR *const directory = opendir(path);
    bool found = false;

    for (const struct dirent *entry; (entry = readdir(directory)) != NULL;)
        found |= strcmp(entry->d_name, with("%d", number)) == 0;
    closedir(directory);
    return found;
}

static void child_life(void)
{
    const pid_t child = fork();
    siginfo_t info;

    if (child == 0) {
        prctl(PR_SET_NAME, "a (b) c");
        raise(SIGSTOP);
        _exit(3);
    }
    waitid(P_PID, (id_t)child, &info, WSTOPPED);
    SHOW(lists("/proc", child));
    SHOW(has(with("/proc/%d/stat", child), with("%d (a (b) c) T %d ", child, getpid())));
    SHOW(has(with("/proc/%d/status", child), with("\nPPid:\t%d\n", getpid())));
    SHOW(load(with("/proc/%d/cmdline", child)) > 0 && strcmp(text + strlen(text) + 1, "proc") == 0);
    SHOW(load(with("/proc/0%d/stat", child)));
    const int held = open(with("/proc/%d/stat", child), O_RDONLY);
    kill(child, SIGCONT);
    waitid(P_PID, (id_t)child, &info, WEXITED | WNOWAIT);
    SHOW(has(with("/proc/%d/status", child), "State:\tZ (zombie)\n"));
    SHOW(load(with("/proc/%d/cmdline", child)));
    SHOW(getpriority(PRIO_PROCESS, (id_t)child) == getpriority(PRIO_PROCESS, 0));
    SHOW(ended(child));
    READ(held, 9);
    SHOW(load(with("/proc/%d/stat", child)));
    SHOW(lists("/proc", child));
}

static void *thread_looks(void *unused)
{
    SHOW(links_to("/proc/thread-self", with("%d/task/%d", getpid(), gettid())));
    SHOW(lists("/proc/self/task", gettid()));
    SHOW(lists("/proc", gettid()));
    SHOW(has(with("/proc/%d/status", gettid()), "\nThreads:\t2\n"));
    const int name = open(with("/proc/self/task/%d/comm", gettid()), O_WRONLY);
    SHOW(write(name, "a rather long name", 18));
    SHOW(has("/proc/thread-self/stat", with("%d (a rather long n) R ", gettid())));
    SHOW(has("/proc/self/comm", "rather"));
    SHOW(access("/proc/thread-self/task", F_OK));
    return unused;
}

static void own_process(void)
{
    pthread_attr_t attributes;
    pthread_t thread;

    SHOW(links_to("/proc/self", with("%d", getpid())));
    SHOW(links_to("/proc/self/cwd", getcwd((char[256]){0}, 256)));
    SHOW(load("/proc/self/environ") > 0 && strcmp(text, environ[0]) == 0);
    SHOW(pthread_getattr_np(pthread_self(), &attributes));
    pthread_create(&thread, NULL, thread_looks, NULL);
    pthread_join(thread, NULL);
    setrlimit(RLIMIT_NOFILE, &(struct rlimit){77, 99});
    SHOW(has("/proc/self/limits",
             "\nMax open files            77                   99                   files     \n"));
    const int again = open("/proc/self/comm", O_RDONLY);
    prctl(PR_SET_NAME, "first");
    READ(again, 3);
    SHOW(lseek(again, 0, SEEK_SET));
    prctl(PR_SET_NAME, "second");
    READ(again, 99);
    READ(again, 99);
    SHOW(mmap(NULL, 4096, PROT_READ, MAP_PRIVATE, again, 0) == MAP_FAILED);
    SHOW(write(open("/proc/self/oom_score_adj", O_WRONLY), "1001\n", 5));
}

static void descriptors(void)
{
    const int file = open("data", O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    struct stat status;
    int ends[2];

    SHOW(write(file, "12345", 5));
    SHOW(has(with("/proc/self/fdinfo/%d", file), "pos:\t5\nflags:\t02100002\n"));
    const char *const map = mmap(NULL, 4096, PROT_READ, MAP_SHARED, file, 0);
    SHOW(has("/proc/self/maps", with("%lx-%lx r--s 00000000 ", (long)map, (long)map + 4096)));
    SHOW(has("/proc/self/maps", "/data\n"));
    unlink("data");
    SHOW(has("/proc/self/maps", " (deleted)\n"));
    SHOW(load(with("/proc/self/fd/%d", file)));
    SHOW(pipe(ends));
    fstat(ends[0], &status);
    SHOW(links_to(with("/proc/self/fd/%d", ends[1]), with("pipe:[%lu]", status.st_ino)));
    SHOW(lstat(with("/proc/self/fd/%d", ends[1]), &status) == 0 ? status.st_mode : 0);
    SHOW(open(with("/proc/self/fd/%d", ends[0]), O_RDONLY | O_NOFOLLOW));
    SHOW(lists("/proc/self/fd", ends[1]));
    close(ends[1]);
    SHOW(lstat(with("/proc/self/fd/%d", ends[1]), &status));
    SHOW(links_to(with("/proc/self/fd/%d", epoll_create1(0)), "anon_inode:[eventpoll]"));
}

static void computer(void)
{
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
    const int listener = socket(AF_INET, SOCK_STREAM, 0);
    struct statfs facts;
    struct stat status;

    SHOW(bind(listener, &address, sizeof address));
    SHOW(listen(listener, 5));
    getsockname(listener, &address, &(socklen_t){sizeof address});
    fstat(listener, &status);
    SHOW(has("/proc/net/tcp", with(": 0100007F:%04X 00000000:0000 0A ", ntohs(address.sin_port))));
    SHOW(has("/proc/self/net/tcp", with(" 0 %lu 1 ", status.st_ino)));
    SHOW(links_to(with("/proc/self/fd/%d", listener), with("socket:[%lu]", status.st_ino)));
    SHOW(statfs("/proc/self", &facts) == 0 && facts.f_type == PROC_SUPER_MAGIC);
    stat("/proc", &status);
    SHOW(has("/proc/self/mountinfo",
             with(" %u:%u / /proc ", major(status.st_dev), minor(status.st_dev))));
    SHOW(has("/proc/1/stat", "1 ("));
}

void test_proc(void)
{
    child_life();
    own_process();
    descriptors();
    computer();
}
