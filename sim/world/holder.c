#include "sim/world/holder.h"

#include "sim/base/child.h"
#include "sim/world/world.h"

#include <sched.h>
#include <stdio.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

static struct holder_family *own;

void holder_abandon(const char *why)
{
    (void)snprintf(own->why, sizeof own->why, "%s", why);
    _exit(1);
}

void holder_children_reap(void)
{
    while (waitpid(-1, NULL, WNOHANG | __WALL) > 0) {
    }
}

[[noreturn]] static void holder_end(struct octo_world *world)
{
    octo_world_destroy(world);
    holder_children_reap();
    _exit(0);
}

static void runner_announce(const struct holder_family *family)
{
    if (family->announced != NULL)
        *family->announced = getpid();
}

/* The new process is a child of the owner, so that any holder can end before any other. */
static bool copy_make(struct octo_world *world)
{
    const struct world_copier *const copier = world->engine->copier;
    const char *why = copier->split(world, own->owner);
    const long child = why != NULL
                           ? -1
                           : syscall(SYS_clone, CLONE_PARENT | CLONE_PARENT_SETTID | SIGCHLD, NULL,
                                     &own->runner, NULL, NULL);

    if (child < 0) {
        (void)snprintf(own->why, sizeof own->why, "%s",
                       why != NULL ? why : "the host lacks processes or memory");
        holder_end(world);
    }
    if (child > 0)
        return false;
    if (prctl(PR_SET_PDEATHSIG, SIGKILL) != 0 || getppid() != own->owner)
        _exit(1);
    runner_announce(own);
    if ((why = copier->adopt(world, own->core, holder_abandon)) != NULL)
        holder_abandon(why);
    return true;
}

bool holder_become(struct octo_world *world, struct holder_family *family)
{
    sigset_t awaited, before;
    bool later = false;

    own = family;
    (void)sigemptyset(&awaited);
    (void)sigaddset(&awaited, HOLDER_COPY);
    (void)sigaddset(&awaited, HOLDER_END);
    (void)sigaddset(&awaited, SIGCHLD);
    (void)sigprocmask(SIG_BLOCK, &awaited, &before);
    for (int signal = HOLDER_COPY; signal != HOLDER_COPY || !copy_make(world); later = true) {
        siginfo_t sender;
        holder_children_reap();
        signal = sigwaitinfo(&awaited, &sender);
        if (signal <= 0 || (sender.si_pid != own->owner && sender.si_pid != own->runner))
            signal = 0;
        if (signal == HOLDER_END)
            holder_end(world);
    }
    (void)sigprocmask(SIG_SETMASK, &before, NULL);
    return later;
}

bool holder_runner_start(struct holder_family *family, pid_t holder)
{
    family->core = sched_getcpu();
    family->why[0] = '\0';
    family->runner = holder;
    if (holder != 0) {
        (void)kill(holder, HOLDER_COPY);
        return false;
    }
    const pid_t child = sim_child_fork();
    if (child == 0) {
        family->runner = getpid();
        runner_announce(family);
    } else if (child > 0) { /* The child may already have made way for its copy. */
        (void)__sync_bool_compare_and_swap(&family->runner, 0, child);
    }
    return child == 0;
}
