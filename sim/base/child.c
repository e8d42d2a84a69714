#include "sim/base/child.h"

#include "sim/base/clock.h"
#include "sim/base/host_limits.h"

#include <errno.h>
#include <execinfo.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

pid_t sim_child_fork(void)
{
    const pid_t parent = getpid();
    struct sigaction children;
    void *frame;

    (void)backtrace(&frame, 1); /* Its first call loads a library, which a dying process cannot. */
    if (sigaction(SIGCHLD, NULL, &children) == 0 && children.sa_handler == SIG_IGN)
        (void)signal(SIGCHLD, SIG_DFL); /* Otherwise the child's status is discarded. */
    sim_limits_watch();
    (void)fflush(NULL);
    const pid_t child = fork();
    if (child == 0 && prctl(PR_SET_PDEATHSIG, SIGKILL) == 0 && getppid() != parent)
        (void)raise(SIGKILL);
    return child;
}

void sim_child_silence(void)
{
    const struct rlimit none = {0, 0};
    const int nowhere = open("/dev/null", O_WRONLY);

    (void)setrlimit(RLIMIT_CORE, &none);
    if (nowhere >= 0) {
        (void)dup2(nowhere, STDOUT_FILENO);
        (void)dup2(nowhere, STDERR_FILENO);
    }
}

void sim_child_end_at(uint64_t ends_ns)
{
    constexpr uint64_t SECOND_NS = 1000000000;
    const uint64_t now = sim_clock_ns(), left_ns = ends_ns > now ? ends_ns - now : 1;
    struct sigevent event = {.sigev_notify = SIGEV_SIGNAL, .sigev_signo = SIGKILL};
    const struct itimerspec time = {
        .it_value = {(time_t)(left_ns / SECOND_NS), (long)(left_ns % SECOND_NS)}};
    timer_t timer;

    if (ends_ns != 0 && timer_create(CLOCK_MONOTONIC, &event, &timer) == 0)
        (void)timer_settime(timer, 0, &time, nullptr);
}

int sim_child_wait(pid_t child)
{
    int status = SIGKILL; /* This stays if another part of the program has collected the child. */

    while (waitpid(child, &status, 0) < 0 && errno == EINTR) {
    }
    return status;
}

int sim_child_kill(pid_t child)
{
    (void)kill(child, SIGKILL);
    return sim_child_wait(child);
}
