/* The calls that send signals. */
#include "sim/programs/linux/calls.h"

static siginfo_t info_from(const struct thread *sender, int signal, int code)
{
    siginfo_t info = signal_info(signal, code, sender->process->id);

    info.si_uid = sender->user.uid.real;
    return info;
}

/* Sends a program's signal to a process that exists, or to one of its threads. */
static int user_send(const struct thread *caller, struct process *process, struct thread *thread,
                     const siginfo_t *info)
{
    if (info->si_signo < 0 || info->si_signo > SIGNALS)
        return -EINVAL;
    if (process != caller->process && !user_may_signal(&caller->user, &process->user) &&
        (info->si_signo != SIGCONT || caller->process == NULL ||
         process->session != caller->process->session))
        return -EPERM;
    if (info->si_signo >= SIGNAL_FIRST_QUEUED && info->si_code != SI_USER &&
        signals_exhausted(process))
        return -EAGAIN;
    if (info->si_signo != 0 && thread != NULL)
        signal_thread(thread, info);
    else if (info->si_signo != 0)
        signal_process(process, info);
    return 0;
}

/* The ID of any thread names its process. */
static int process_send(struct thread *caller, int id, const siginfo_t *info)
{
    const struct thread *const named = thread_find(caller->computer, id);
    struct process *const process = named != NULL ? named->process : process_find(caller, id);

    if (id == INIT_ID && process == NULL)
        return -EPERM;
    return id > 0 && process != NULL ? user_send(caller, process, NULL, info) : -ESRCH;
}

/* A process ID of 0 matches any process. */
static int thread_send(struct thread *caller, int process_id, int id, const siginfo_t *info)
{
    struct thread *const target = thread_find(caller->computer, id);

    if (id <= 0)
        return -EINVAL;
    if (target == NULL || (process_id != 0 && target->process->id != process_id))
        return -ESRCH;
    return user_send(caller, target->process, target, info);
}

/* The caller comes last, because the signal may end it. */
int64_t call_kill(struct thread *thread, int id, int signal)
{
    struct process *const caller = thread->process;
    const siginfo_t info = info_from(thread, signal, SI_USER);
    int result = -ESRCH;

    if (id > 0 || id == INT32_MIN)
        return process_send(thread, id, &info);
    const int group = id == 0 ? caller->group : -id;
    for (struct process *process = thread->computer->processes; process != NULL;
         process = process->next) {
        if (process == caller || (id == -1 ? process->id == INIT_ID : process->group != group))
            continue;
        const int own = user_send(thread, process, NULL, &info);
        result = result == 0 ? 0 : own;
    }
    return id != -1 && caller->group == group ? user_send(thread, caller, NULL, &info) : result;
}

int64_t call_tkill(struct thread *thread, int id, int signal)
{
    const siginfo_t info = info_from(thread, signal, SI_TKILL);

    return thread_send(thread, 0, id, &info);
}

int64_t call_tgkill(struct thread *thread, int process_id, int id, int signal)
{
    const siginfo_t info = info_from(thread, signal, SI_TKILL);

    return process_id > 0 ? thread_send(thread, process_id, id, &info) : -EINVAL;
}

/* Only to itself may a thread pretend that a signal is from the kernel or from kill. */
static int info_read(const struct thread *thread, guest_ptr about, int target, siginfo_t *info)
{
    if (guest_read(thread, about, info, sizeof *info) != 0)
        return -EFAULT;
    return (info->si_code >= 0 || info->si_code == SI_TKILL) && target != thread->id ? -EPERM : 0;
}

int64_t call_rt_sigqueueinfo(struct thread *thread, int id, int signal, guest_ptr about)
{
    siginfo_t info;
    const int error = info_read(thread, about, id, &info);

    info.si_signo = signal;
    return error != 0 ? error : process_send(thread, id, &info);
}

int64_t call_rt_tgsigqueueinfo(struct thread *thread, int process_id, int id, int signal,
                               guest_ptr about)
{
    siginfo_t info;

    if (process_id <= 0)
        return -EINVAL;
    const int error = info_read(thread, about, id, &info);
    info.si_signo = signal;
    return error != 0 ? error : thread_send(thread, process_id, id, &info);
}
