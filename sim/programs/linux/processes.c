/* The life of processes and threads: clone, exit, wait, and process groups. */
#include "sim/programs/linux/calls.h"

#include <sched.h>
#include <sys/wait.h>

#define THREAD_SHARES (CLONE_VM | CLONE_FS | CLONE_FILES | CLONE_SIGHAND | CLONE_THREAD)
#define CLONE_KNOWN                                                                               \
    (THREAD_SHARES | CSIGNAL | CLONE_VFORK | CLONE_SYSVSEM | CLONE_SETTLS | CLONE_PARENT_SETTID | \
     CLONE_CHILD_CLEARTID | CLONE_CHILD_SETTID | CLONE_DETACHED | CLONE_UNTRACED)
#define INIT_ID 1

struct process *process_find(const struct thread *caller, int id)
{
    struct process *process = id == 0 ? caller->process : caller->computer->processes;

    while (id != 0 && process != NULL && process->id != id)
        process = process->next;
    return process;
}

struct thread *thread_find(const struct computer *computer, int id)
{
    for (const struct process *process = computer->processes; process != NULL;
         process = process->next) {
        for (struct thread *thread = process->threads; thread != NULL; thread = thread->next) {
            if (thread->id == id)
                return thread;
        }
    }
    return NULL;
}

/* ---- Beginnings ------------------------------------------------------------------------------ */

static uint32_t free_slot(const struct linux_model *model)
{
    uint32_t slot = 0;

    while (slot < THREADS_MAX && model->threads[slot] != NULL)
        slot++;
    return slot;
}

static struct thread *thread_add(struct process *process, struct tracee *tracee, int id)
{
    struct linux_model *const model = process->computer->model;
    struct thread *const thread = model_alloc(model, sizeof *thread);
    struct thread **link = &process->threads;

    thread->process = process;
    thread->computer = process->computer;
    thread->tracee = tracee;
    thread->id = id;
    thread->slot = free_slot(model);
    thread->wake = thread->queued = OCTO_NEVER;
    memcpy(thread->name, process->name, sizeof thread->name);
    octo_assert(thread->slot < THREADS_MAX);
    model->threads[thread->slot] = thread;
    while (*link != NULL)
        link = &(*link)->next;
    *link = thread;
    thread_wake(thread);
    return thread;
}

static struct process *process_add(struct computer *computer)
{
    struct process *const process = model_alloc(computer->model, sizeof *process);
    struct process **link = &computer->processes;

    process->computer = computer;
    process->id = process->group = process->session = computer->next_id++;
    while (*link != NULL)
        link = &(*link)->next;
    computer->process_count++;
    return *link = process;
}

void process_first(struct computer *computer, struct tracee *tracee, bool piped)
{
    struct process *const process = process_add(computer);
    struct file *const terminal = file_create(computer, &terminal_kind, sizeof *terminal, O_RDWR);
    struct file *const errors =
        piped ? file_create(computer, &terminal_kind, sizeof *terminal, O_RDWR) : terminal;
    struct file *const input =
        piped ? pipe_input(computer) : file_create(computer, &null_kind, sizeof *input, O_RDONLY);
    struct place shell;

    process->first = true;
    process->directory = computer->mounts[MOUNT_WORK];
    process->umask = 022;
    memcpy(process->name, "sh", sizeof "sh");
    limits_init(process);
    errors->errors = piped;
    (void)descriptor_add(process, input, 0);
    (void)descriptor_add(process, terminal, 0);
    (void)descriptor_add(process, errors, 0);
    if (path_resolve(thread_add(process, tracee, process->id), HERE, "/bin/sh", RESOLVE_FOLLOW,
                     &shell) == 0 &&
        shell.inode != NULL) {
        process->program = shell.inode;
        inode_report(computer->model, shell.inode);
    }
    space_begin(process->threads);
}

static struct process *process_copy(struct process *parent)
{
    struct process *const child = process_add(parent->computer);

    child->parent = parent;
    child->group = parent->group;
    child->session = parent->session;
    child->program = parent->program;
    child->directory = parent->directory;
    child->umask = parent->umask;
    memcpy(child->name, parent->name, sizeof child->name);
    memcpy(child->actions, parent->actions, sizeof child->actions);
    memcpy(child->limits, parent->limits, sizeof child->limits);
    descriptors_copy(child, parent);
    return child;
}

/* Returns CALL_SETTLED if the model cannot make such a child, and otherwise 0. */
static int64_t clone_check(const struct thread *thread, uint64_t flags)
{
    const uint64_t shared = flags & THREAD_SHARES;

    if ((flags & ~(uint64_t)CLONE_KNOWN) != 0 ||
        (shared != THREAD_SHARES && (shared & ~(uint64_t)CLONE_VM) != 0))
        return model_undecided(thread, "calls clone with the flags %#x, which are not simulated",
                               (unsigned)flags);
    if (shared != THREAD_SHARES && thread->computer->process_count >= PROCESSES_MAX)
        return model_undecided(thread, "exceeds the limit of %u processes on a computer",
                               PROCESSES_MAX);
    if (free_slot(model_of(thread)) >= THREADS_MAX - LINUX_COMPUTERS)
        return model_undecided(thread, "exceeds the limit of %u threads in a run",
                               THREADS_MAX - LINUX_COMPUTERS);
    return 0;
}

/* The arguments are the flags, the stack, the two addresses for the ID, and the TLS. During vfork,
 * thread->progress is the ID of the child. */
int64_t call_clone(struct thread *thread, const uint64_t *arg)
{
    const uint64_t flags = (uint32_t)arg[0];

    if (thread->retry) {
        const struct process *const child = process_find(thread, (int)thread->progress);
        return child != NULL && child->vfork_parent == thread
                   ? thread_wait(thread, WAIT_SLEEP, INTERRUPT_NEVER, 0)
                   : (int64_t)thread->progress;
    }
    if (clone_check(thread, flags) != 0)
        return CALL_SETTLED;
    struct tracee *const tracee = tracer_clone(thread->tracee, flags, arg[1], arg[4]);
    if (tracee == NULL)
        return model_undecided(thread,
                               "starts a thread or process, for which the host has no resources");
    const bool forks = (flags & CLONE_THREAD) == 0;
    struct process *const process = forks ? process_copy(thread->process) : thread->process;
    struct thread *const child =
        thread_add(process, tracee, forks ? process->id : thread->computer->next_id++);
    if (forks)
        space_inherit(process, thread->process, (flags & CLONE_VM) != 0);
    child->mask = thread->mask;
    child->clear_id_at = (flags & CLONE_CHILD_CLEARTID) != 0 ? arg[3] : 0;
    if ((flags & CLONE_PARENT_SETTID) != 0)
        (void)guest_write(thread, arg[2], &child->id, sizeof child->id);
    if ((flags & CLONE_CHILD_SETTID) != 0)
        (void)guest_write(child, arg[3], &child->id, sizeof child->id);
    if (forks)
        process->exit_signal = (flags & CSIGNAL) <= SIGNALS ? (int)(flags & CSIGNAL) : 0;
    if (!forks || (flags & CLONE_VFORK) == 0)
        return child->id;
    process->vfork_parent = thread;
    thread->progress = (uint64_t)child->id;
    return thread_wait(thread, WAIT_SLEEP, INTERRUPT_NEVER, 0);
}

int64_t call_fork(struct thread *thread, const uint64_t *arg)
{
    (void)arg;
    return call_clone(thread, (const uint64_t[5]){SIGCHLD});
}

int64_t call_vfork(struct thread *thread, const uint64_t *arg)
{
    (void)arg;
    return call_clone(thread, (const uint64_t[5]){SIGCHLD | CLONE_VM | CLONE_VFORK});
}

void process_release_parent(struct process *process)
{
    if (process->vfork_parent != NULL)
        thread_wake(process->vfork_parent);
    process->vfork_parent = NULL;
}

/* ---- Ends ------------------------------------------------------------------------------------ */

static void thread_remove(struct thread *thread)
{
    struct linux_model *const model = model_of(thread);
    struct thread **link = &thread->process->threads;
    struct file *const file = thread->file;

    while (*link != thread)
        link = &(*link)->next;
    *link = thread->next;
    for (struct process *child = thread->computer->processes; child != NULL; child = child->next) {
        if (child->vfork_parent == thread)
            child->vfork_parent = NULL;
    }
    model->threads[thread->slot] = NULL;
    signals_drop(model, &thread->pending);
    map_syncs_drop(thread);
    thread->process = NULL;
    thread->file = NULL;
    if (file != NULL)
        file_release(file);
    model_free(model, thread);
}

void thread_end(struct thread *thread)
{
    (void)futexes_release(thread);
    if (thread->clear_id_at != 0 &&
        guest_write(thread, thread->clear_id_at, &(int){0}, sizeof(int)) == 0)
        futex_wake_shared(thread, thread->clear_id_at);
    tracer_exit(thread->tracee);
    thread_remove(thread);
}

static void zombie_reap(struct process *process)
{
    struct computer *const computer = process->computer;
    struct process **link = &computer->processes;

    while (*link != process)
        link = &(*link)->next;
    *link = process->next;
    computer->process_count--;
    process->parent = NULL;
    model_free(computer->model, process);
}

static siginfo_t child_info(const struct process *child, int signal)
{
    const int status = child->status;
    siginfo_t info = signal_info(signal,
                                 WIFCONTINUED(status) ? CLD_CONTINUED
                                 : WIFSTOPPED(status) ? CLD_STOPPED
                                 : WIFEXITED(status)  ? CLD_EXITED
                                                      : CLD_KILLED,
                                 child->id);

    info.si_status = WIFCONTINUED(status)  ? SIGCONT
                     : WIFSIGNALED(status) ? WTERMSIG(status)
                                           : WEXITSTATUS(status);
    return info;
}

void process_stop(struct process *process, int signal)
{
    struct process *const parent = process->parent;

    process->stopped = signal != SIGCONT;
    process->status = process->stopped ? W_STOPCODE(signal) : 0xffff;
    for (struct thread *thread = process->threads; !process->stopped && thread != NULL;
         thread = thread->next)
        thread_wake(thread);
    const siginfo_t info = child_info(process, SIGCHLD);
    if (parent != NULL && (parent->actions[SIGCHLD].flags & SA_NOCLDSTOP) == 0)
        signal_process(parent, &info);
    computer_wake(process->computer, NULL);
}

static void parent_notify(struct process *zombie)
{
    struct process *const parent = zombie->parent;
    const siginfo_t info = child_info(zombie, zombie->exit_signal);

    if (parent == NULL || parent->actions[SIGCHLD].handler == (uintptr_t)SIG_IGN ||
        (parent->actions[SIGCHLD].flags & SA_NOCLDWAIT) != 0)
        zombie_reap(zombie);
    if (parent != NULL && info.si_signo != 0)
        signal_process(parent, &info);
    computer_wake(zombie->computer, NULL);
}

static void children_orphan(struct process *process)
{
    struct process *heir = process->parent;

    while (heir != NULL && !heir->reaps_orphans)
        heir = heir->parent;
    for (struct process *child = process->computer->processes; child != NULL; child = child->next) {
        const siginfo_t info = signal_info(child->parent_death_signal, SI_USER, process->id);
        if (child->parent != process)
            continue;
        child->parent = heir;
        if (child->threads == NULL)
            parent_notify(child);
        else if (info.si_signo != 0)
            signal_process(child, &info);
    }
}

void process_exit(struct process *process, int status, bool reported)
{
    struct computer *const computer = process->computer;
    struct linux_model *const model = computer->model;

    if (process->threads == NULL)
        return;
    (void)futexes_release_all(process);
    tracer_kill(process->threads->tracee);
    while (process->threads != NULL)
        thread_remove(process->threads);
    process->status = status;
    model_hash(model, &status, sizeof status);
    if (reported)
        terminal_flush(process);
    model_free(model, process->lines[0].bytes);
    model_free(model, process->lines[1].bytes);
    descriptors_close(process, false);
    timers_drop(process, false);
    space_release(process);
    signals_drop(model, &process->pending);
    process_release_parent(process);
    children_orphan(process);
    parent_notify(process);
    const struct linux_exit exit = {computer->number, process->name, status, process->first,
                                    computer->processes == NULL};
    if (reported)
        model->settings.observer->exited(model->world, &exit);
}

int64_t call_exit_group(struct thread *thread, const uint64_t *arg)
{
    memory_hash_add(thread->process);
    process_exit(thread->process, (int)(arg[0] & 0xff) << 8, true);
    return CALL_SETTLED;
}

int64_t call_exit(struct thread *thread, const uint64_t *arg)
{
    if (thread->process->threads->next == NULL)
        return call_exit_group(thread, arg);
    thread_end(thread);
    return CALL_SETTLED;
}

/* ---- Waiting for children -------------------------------------------------------------------- */

/* `id` is as for wait4. It returns 0 and a child that has changed or NULL, or the result of the
 * call. */
static int64_t child_await(struct thread *thread, int id, uint64_t options, struct process **found)
{
    const int group = id == 0 ? thread->process->group : -id;
    bool any = false;

    for (*found = thread->computer->processes; *found != NULL; *found = (*found)->next) {
        const struct process *const child = *found;
        if (child->parent != thread->process ||
            (id > 0 ? child->id != id : id != -1 && child->group != group))
            continue;
        if ((options & (child->threads == NULL ? WEXITED
                        : child->status == 0   ? 0
                        : child->stopped       ? WSTOPPED
                                               : WCONTINUED)) != 0)
            return 0;
        any = true;
    }
    if (!any)
        return -ECHILD;
    return (options & WNOHANG) != 0 ? 0
                                    : thread_wait(thread, WAIT_COMPUTER, INTERRUPT_MAY_RESTART, 0);
}

/* Each change is reported once. */
static void change_take(struct process *child)
{
    if (child->threads == NULL)
        zombie_reap(child);
    else
        child->status = 0;
}

int64_t call_wait4(struct thread *thread, const uint64_t *arg)
{
    static const struct rusage usage;
    struct process *found;
    const int64_t result = child_await(thread, (int)arg[0], arg[2] | WEXITED, &found);

    if (result != 0 || found == NULL)
        return result;
    const int id = found->id, status = found->status;
    change_take(found);
    (void)guest_write_if(thread, arg[3], &usage, sizeof usage);
    return guest_write_if(thread, arg[1], &status, sizeof status) != 0 ? -EFAULT : id;
}

int64_t call_waitid(struct thread *thread, const uint64_t *arg)
{
    static const struct rusage usage;
    const uint32_t type = (uint32_t)arg[0];
    struct process *found;

    if (type > P_PGID || (arg[3] & (WEXITED | WSTOPPED | WCONTINUED)) == 0)
        return -EINVAL;
    const int64_t result = child_await(thread,
                                       type == P_ALL   ? -1
                                       : type == P_PID ? (int)arg[1]
                                                       : -(int)arg[1],
                                       arg[3], &found);
    if (result != 0)
        return result;
    const siginfo_t info = found != NULL ? child_info(found, SIGCHLD) : signal_info(0, 0, 0);
    if (found != NULL && (arg[3] & WNOWAIT) == 0)
        change_take(found);
    (void)guest_write_if(thread, arg[4], &usage, sizeof usage);
    return guest_write_if(thread, arg[2], &info, sizeof info);
}

/* ---- IDs ------------------------------------------------------------------------------------- */

int64_t call_getpid(struct thread *thread, const uint64_t *arg)
{
    (void)arg;
    return thread->process->id;
}

int64_t call_gettid(struct thread *thread, const uint64_t *arg)
{
    (void)arg;
    return thread->id;
}

int64_t call_set_tid_address(struct thread *thread, const uint64_t *arg)
{
    thread->clear_id_at = arg[0];
    return thread->id;
}

int64_t call_getppid(struct thread *thread, const uint64_t *arg)
{
    (void)arg;
    return thread->process->parent != NULL ? thread->process->parent->id : INIT_ID;
}

int64_t call_getpgrp(struct thread *thread, const uint64_t *arg)
{
    (void)arg;
    return thread->process->group;
}

int64_t call_getpgid(struct thread *thread, const uint64_t *arg)
{
    const struct process *const process = process_find(thread, (int)arg[0]);

    return process != NULL ? process->group : -ESRCH;
}

int64_t call_getsid(struct thread *thread, const uint64_t *arg)
{
    const struct process *const process = process_find(thread, (int)arg[0]);

    return process != NULL ? process->session : -ESRCH;
}

int64_t call_setpgid(struct thread *thread, const uint64_t *arg)
{
    struct process *const process = process_find(thread, (int)arg[0]);

    if (process == NULL || (process != thread->process && process->parent != thread->process))
        return -ESRCH;
    if ((int)arg[1] < 0)
        return -EINVAL;
    process->group = (int)arg[1] != 0 ? (int)arg[1] : process->id;
    return 0;
}

/* A command of the scenario is not a group's leader, as if a shell had started it. */
int64_t call_setsid(struct thread *thread, const uint64_t *arg)
{
    struct process *const process = thread->process;

    (void)arg;
    if (process->group == process->id && !process->first)
        return -EPERM;
    return process->group = process->session = process->id;
}
