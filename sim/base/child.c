#include "sim/base/child.h"

#include "sim/base/host_limits.h"

#include <errno.h>
#include <execinfo.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/wait.h>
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
