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
