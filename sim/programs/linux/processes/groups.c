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
    if (thread->process->id == INIT_ID)
        return 0;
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

void group_signal(struct computer *computer, int group, int signal)
{
    const siginfo_t info = signal_info(signal, SI_KERNEL, 0);

    for (struct process *process = computer->processes; process != NULL; process = process->next) {
        if (process->group == group)
            signal_process(process, &info);
    }
}

static bool is_job_of(const struct process *process, const struct process *parent)
{
    return parent != NULL && parent->group != process->group && parent->session == process->session;
}

bool group_is_orphaned(const struct computer *computer, int group)
{
    for (const struct process *member = computer->processes; member != NULL;
         member = member->next) {
        if (member->group == group && member->threads != NULL &&
            ((member->first && !member->leads_session) ||
             (is_job_of(member, member->parent) && member->parent->threads != NULL)))
            return false;
    }
    return true;
}

static void stopped_group_check(struct computer *computer, int group)
{
    const struct process *member = computer->processes;

    while (member != NULL &&
           (member->group != group || !member->stopped || member->threads == NULL))
        member = member->next;
    if (member == NULL || !group_is_orphaned(computer, group))
        return;
    group_signal(computer, group, SIGHUP);
    group_signal(computer, group, SIGCONT);
}

void groups_check(const struct process *ended)
{
    octo_assert(ended->threads == NULL);
    if (is_job_of(ended, ended->parent))
        stopped_group_check(ended->computer, ended->group);
    for (const struct process *child = ended->computer->processes; child != NULL;
         child = child->next) {
        if (child->parent == ended && is_job_of(child, ended))
            stopped_group_check(ended->computer, child->group);
    }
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
