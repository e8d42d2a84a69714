/* The IDs of processes and threads, process groups and sessions.
 *
 * The first process of a command has a group and a session with its own ID. But it does not lead
 * them, so that it may call setsid or setpgid as if a shell had started it. */
#include "sim/programs/linux/calls.h"

int64_t call_getpid(struct thread *thread)
{
    return thread->process->id;
}

int64_t call_gettid(struct thread *thread)
{
    return thread->id;
}

int64_t call_getppid(struct thread *thread)
{
    return thread->process->parent != NULL ? thread->process->parent->id : INIT_ID;
}

int64_t call_getpgrp(struct thread *thread)
{
    return thread->process->group;
}

int64_t call_getpgid(struct thread *thread, int id)
{
    const struct process *const process = process_find(thread, id);

    return process != NULL ? process->group : -ESRCH;
}

int64_t call_getsid(struct thread *thread, int id)
{
    const struct process *const process = process_find(thread, id);

    return process != NULL ? process->session : -ESRCH;
}

const struct process *process_of_group(const struct computer *computer, int group)
{
    const struct process *process = computer->processes;

    while (process != NULL && process->group != group)
        process = process->next;
    return process;
}

int64_t call_setpgid(struct thread *thread, int id, int group)
{
    const struct process *const caller = thread->process;
    struct process *const process = process_find(thread, id);

    if (group < 0)
        return -EINVAL;
    if (process == NULL || (process != caller && process->parent != caller))
        return -ESRCH;
    if (process->session != caller->session)
        return -EPERM;
    if (process != caller && process->execed)
        return -EACCES;
    if (process->leads_session)
        return -EPERM;
    const struct process *const member = process_of_group(thread->computer, group);
    if (group != 0 && group != process->id &&
        (member == NULL || member->session != caller->session))
        return -EPERM;
    process->group = group != 0 ? group : process->id;
    return 0;
}

int64_t call_setsid(struct thread *thread)
{
    struct process *const process = thread->process;

    if (process->leads_session ||
        (!process->first && process_of_group(thread->computer, process->id) != NULL))
        return -EPERM;
    process->leads_session = true;
    return process->group = process->session = process->id;
}
