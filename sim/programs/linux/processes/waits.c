/* Waiting for children: wait4 and waitid. */
#include "sim/programs/linux/calls.h"

#include <sys/wait.h>

#define WAIT_OPTIONS (uint32_t)(WNOHANG | WSTOPPED | WCONTINUED | __WNOTHREAD | __WCLONE | __WALL)
#define BY_PIDFD     3 /* as P_PID, in waitid */

/* `id` is as for wait4. */
static bool is_awaited(const struct thread *thread, const struct process *child, int id,
                       uint32_t options)
{
    if (child->parent != thread->process ||
        ((options & __WNOTHREAD) != 0 && child->parent_thread != thread))
        return false;
    if ((options & __WALL) == 0 && (child->exit_signal != SIGCHLD) != ((options & __WCLONE) != 0))
        return false;
    if (id > 0)
        return child->id == id;
    return id == -1 || child->group == (id == 0 ? thread->process->group : -id);
}

/* Returns the option that asks for what a child has to report, or 0. */
static uint32_t change_of(const struct process *child)
{
    if (child->threads == NULL)
        return WEXITED;
    if (child->status == 0)
        return 0;
    return child->stopped ? WSTOPPED : WCONTINUED;
}

/* Returns 0 and a child that has changed or NULL, or the result of the call. */
static int64_t child_await(struct thread *thread, int id, uint32_t options, struct process **found)
{
    bool any = false;

    for (*found = thread->computer->processes; *found != NULL; *found = (*found)->next) {
        if (!is_awaited(thread, *found, id, options))
            continue;
        if ((options & change_of(*found)) != 0)
            return 0;
        any |= (*found)->threads != NULL;
    }
    if (!any)
        return -ECHILD;
    return (options & WNOHANG) != 0 ? 0
                                    : thread_wait(thread, WAIT_COMPUTER, INTERRUPT_MAY_RESTART, 0);
}

static uint64_t family_cpu_ns(const struct process *process)
{
    return process->cpu_ns + process->children_cpu_ns;
}

/* Each change is reported once. */
static void change_take(struct process *child)
{
    child->status = 0;
    if (child->threads != NULL)
        return;
    child->parent->children_cpu_ns += family_cpu_ns(child);
    zombie_reap(child);
}

int64_t call_wait4(struct thread *thread, int id, guest_ptr status, uint32_t options,
                   guest_ptr usage)
{
    struct process *found;

    if ((options & ~WAIT_OPTIONS) != 0)
        return -EINVAL;
    if (id == INT32_MIN)
        return -ESRCH;
    const int64_t result = child_await(thread, id, options | WEXITED, &found);
    if (result != 0 || found == NULL)
        return result;
    const int change = found->status;
    change_take(found);
    if (guest_write_if(thread, status, &change, sizeof change) != 0 ||
        guest_write_usage(thread, usage, family_cpu_ns(found)) != 0)
        return -EFAULT;
    return found->id;
}

int64_t call_waitid(struct thread *thread, uint32_t type, int id, guest_ptr about, uint32_t options,
                    guest_ptr usage)
{
    struct process *found;

    if ((options & ~(WAIT_OPTIONS | WEXITED | WNOWAIT)) != 0 ||
        (options & (WEXITED | WSTOPPED | WCONTINUED)) == 0)
        return -EINVAL;
    if (type == BY_PIDFD) {
        if ((id = pidfd_process(call_file(thread, (uint32_t)id))) < 0)
            return id;
        type = P_PID;
    }
    if (type > P_PGID || (type == P_PID && id <= 0) || (type == P_PGID && id < 0))
        return -EINVAL;
    if (type == P_PGID && id == INIT_ID)
        return -ECHILD;
    if (type != P_PID)
        id = type == P_ALL ? -1 : -id;
    const bool hurries = thread->file != NULL && (thread->file->flags & O_NONBLOCK) != 0;
    const int64_t result = child_await(thread, id, options | (hurries ? WNOHANG : 0u), &found);
    if (result != 0)
        return result;
    if (found == NULL && (options & WNOHANG) == 0)
        return -EAGAIN;
    const siginfo_t info = found != NULL ? child_info(found, SIGCHLD) : signal_info(0, 0, 0);
    if (found != NULL && (options & WNOWAIT) == 0)
        change_take(found);
    if (found != NULL && guest_write_usage(thread, usage, family_cpu_ns(found)) != 0)
        return -EFAULT;
    return guest_write_if(thread, about, &info, sizeof info);
}
