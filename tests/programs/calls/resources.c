/* Limits, priorities, CPU time and the options of processes. */
#include "tests/programs/calls/calls.h"

#include <sched.h>
#include <sys/prctl.h>
#include <sys/random.h>
#include <sys/resource.h>
#include <sys/time.h>
#include <sys/timerfd.h>

static void priorities(void)
{
    cpu_set_t cores;

    SHOW(setpriority(PRIO_PROCESS, 0, 25));
    SHOW(getpriority(PRIO_PROCESS, 0));
    SHOW(setpriority(9, 0, 0));
    SHOW(sched_get_priority_max(SCHED_FIFO));
    SHOW(sched_get_priority_min(-23));
    SHOW(sched_getscheduler(-1));
    SHOW(sched_setscheduler(0, SCHED_OTHER, &(struct sched_param){1}));
    CPU_ZERO(&cores);
    SHOW(sched_setaffinity(0, sizeof cores, &cores));
    CPU_SET((size_t)sched_getcpu(), &cores);
    SHOW(sched_setaffinity(0, sizeof cores, &cores));
    SHOW(sched_getaffinity(0, sizeof cores, &cores) == 0 ? CPU_COUNT(&cores) : -2);
    SHOW(prctl(PR_SET_DUMPABLE, 0L));
    SHOW(prctl(PR_GET_DUMPABLE));
    SHOW(prctl(PR_SET_DUMPABLE, 5L));
}

static void bad_arguments(void)
{
    struct timespec time;
    char byte;

    SHOW(waitpid(-1, NULL, 0x100));
    SHOW(syscall(SYS_tgkill, 0, 0, 0));
    SHOW(syscall(SYS_clock_gettime, 10, &time));
    SHOW(getrandom(&byte, 1, 0x100));
    SHOW(timerfd_create(CLOCK_PROCESS_CPUTIME_ID, 0));
    SHOW(setitimer(ITIMER_REAL, &(struct itimerval){{0, 0}, {0, 1000000}}, NULL));
    SHOW(close_range(100, 101, 0x100));
    SHOW(fcntl(1, 9999));
    SHOW(setrlimit(RLIMIT_NOFILE, &(struct rlimit){8, 8}));
    SHOW(poll((struct pollfd[9]){{0}}, 9, 0));
}

/* The child is armed before its thread ends, because the thread waits for its byte. */
static void *fork_and_end(void *result)
{
    int ends[2];
    char byte = 0;

    if (pipe(ends) != 0 || (*(pid_t *)result = fork()) < 0)
        abort();
    if (*(pid_t *)result != 0)
        return read(ends[0], &byte, 1) == 1 ? result : NULL;
    prctl(PR_SET_PDEATHSIG, (long)SIGUSR1);
    if (write(ends[1], &byte, 1) == 1)
        pause();
    _exit(1);
}

static void ends_of_children(void)
{
    pthread_t thread;
    pid_t child;
    int status;

    pthread_create(&thread, NULL, fork_and_end, &child);
    pthread_join(thread, NULL);
    SHOW(ended(child));

    if ((child = fork()) == 0) {
        setitimer(ITIMER_PROF, &(struct itimerval){{0, 0}, {0, 2000}}, NULL);
        for (;;)
            getppid();
    }
    SHOW(ended(child));

    if ((child = fork()) == 0) {
        setrlimit(RLIMIT_CORE, &(struct rlimit){0, 0});
        setrlimit(RLIMIT_CPU, &(struct rlimit){0, 5});
        for (;;)
            getppid();
    }
    SHOW(ended(child));

    if ((child = fork()) == 0)
        _exit(raise(SIGSTOP));
    SHOW(waitpid(child, &status, WUNTRACED) == child);
    SHOW(kill(child, SIGTERM));
    SHOW(waitpid(child, &status, WNOHANG));
    SHOW(kill(child, SIGCONT));
    SHOW(ended(child));
}

void test_resources(void)
{
    ends_of_children();
    priorities();
    bad_arguments();
}

static void *nothing(void *unused)
{
    return unused;
}

/* The user may have other processes, so only the limits 0 and 1 are certain to be reached. */
static void process_limit(void)
{
    struct rlimit limit;
    pthread_t thread;
    pid_t child;

    getrlimit(RLIMIT_NPROC, &limit);
    SHOW(setrlimit(RLIMIT_NPROC, &(struct rlimit){1, limit.rlim_max}));
    if ((child = fork()) == 0)
        _exit(0);
    SHOW(child);
    SHOW(pthread_create(&thread, NULL, nothing, NULL));
    SHOW(setrlimit(RLIMIT_NPROC, &limit));
    if ((child = fork()) == 0)
        _exit(0);
    SHOW(ended(child));
}

static void signal_limit(void)
{
    const struct timespec at_once = {0, 0};
    const union sigval value = {7};
    sigset_t set;
    timer_t timer;

    sigfillset(&set);
    sigdelset(&set, SIGCHLD);
    sigprocmask(SIG_BLOCK, &set, NULL);
    SHOW(sigqueue(getpid(), SIGRTMIN, value));
    SHOW(setrlimit(RLIMIT_SIGPENDING, &(struct rlimit){1, 1}));
    SHOW(sigqueue(getpid(), SIGRTMIN, value));
    SHOW(raise(SIGRTMIN));
    SHOW(timer_create(CLOCK_MONOTONIC, NULL, &timer));
    SHOW(sigqueue(getpid(), SIGUSR1, value));
    SHOW(kill(getpid(), SIGRTMIN + 1) + kill(getpid(), SIGRTMIN + 1));
    while (SHOW(sigtimedwait(&set, NULL, &at_once)) > 0) {
    }
}

/* The owner of a file, or of its directory, may remove it. */
static void sticky_bit(void)
{
    struct stat status;

    SHOW(mkdir("sticky", 01755) + close(creat("sticky/a", 0)) + stat("sticky", &status));
    SHOW(status.st_mode);
    SHOW(rename("sticky/a", "sticky/b") + unlink("sticky/b"));
    SHOW(chmod("sticky", 0755) + stat("sticky", &status));
    SHOW(status.st_mode);
}

/* A program that is being written cannot run. */
static void busy_program(void)
{
    const int file = creat("script", 0755);
    pid_t child;

    SHOW(write(file, "#!/bin/sh\nexit 7\n", 17));
    SHOW(execl("script", "script", (char *)NULL));
    close(file);
    if ((child = fork()) == 0)
        _exit(execl("script", "script", (char *)NULL));
    SHOW(ended(child));
}

static void raised_stack(void)
{
    struct rlimit limit;
    char *const deep = (char *)__builtin_frame_address(0) - (12 << 20);

    getrlimit(RLIMIT_STACK, &limit);
    SHOW(setrlimit(RLIMIT_STACK, &(struct rlimit){16 << 20, limit.rlim_max}));
    SHOW(getcwd(deep, 4096) == deep);
}

void test_quotas(void)
{
    raised_stack();
    busy_program();
    if (geteuid() == 0 && (chmod(".", 0777) != 0 || setuid(65534) != 0))
        exit(1);
    process_limit();
    signal_limit();
    sticky_bit();
}
