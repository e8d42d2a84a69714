/* The life of processes and threads: clone and exit. */
#include "sim/programs/linux/calls.h"
#include "sim/programs/linux/processes/launch.h"
#include "sim/programs/linux/meter.h"
#include "sim/programs/linux/files/files.h"
#include "sim/programs/linux/threads/threads.h"

#include <linux/sched.h>
#include <sched.h>
#include <sys/wait.h>

#define THREAD_SHARES (CLONE_VM | CLONE_FS | CLONE_FILES | CLONE_SIGHAND | CLONE_THREAD)
#define NAMESPACES                                                                                \
    (CLONE_NEWNS | CLONE_NEWCGROUP | CLONE_NEWUTS | CLONE_NEWIPC | CLONE_NEWUSER | CLONE_NEWPID | \
     CLONE_NEWNET)
#define CONTINUED_STATUS 0xffff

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
    thread->user = process->user;
    thread->id = id;
    memcpy(thread->comm, process->name, sizeof thread->comm);
    memcpy(thread->name, process->name, sizeof thread->name);
    thread->slot = free_slot(model);
    thread->wake = thread->queued = OCTO_NEVER;
    octo_assert(thread->slot < THREADS_MAX);
    model->threads[thread->slot] = thread;
    thread->computer->thread_count++;
    thread->options = (struct thread_options){.cores = ALL_CORES, .slack_ns = SLACK_NS};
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
    process->started_ns = computer_clock(computer);
    while (*link != NULL)
        link = &(*link)->next;
    computer->process_count++;
    return *link = process;
}

struct thread *process_first(struct computer *computer, uint32_t owner, struct tracee *tracee,
                             bool piped)
{
    struct process *const process = process_add(computer);
    struct file *const terminal = file_create(computer, &terminal_kind, sizeof *terminal, O_RDWR);
    struct file *const errors =
        piped ? file_create(computer, &terminal_kind, sizeof *terminal, O_RDWR) : terminal;
    struct file *const input =
        piped ? pipe_input(computer) : file_create(computer, &null_kind, sizeof *input, O_RDONLY);

    process->first = true;
    process->owner = owner;
    process->options.dumpable = true;
    container_admit(process);
    process->umask = 022;
    process->reaps_orphans = process->id == INIT_ID;
    limits_init(process);
    errors->errors = piped;
    (void)descriptor_add(process, input, 0);
    (void)descriptor_add(process, terminal, 0);
    (void)descriptor_add(process, errors, 0);
    return thread_add(process, tracee, process->id);
}

static struct process *process_copy(struct process *parent)
{
    struct process *const child = process_add(parent->computer);

    child->parent = parent;
    child->owner = parent->owner;
    child->group = parent->group;
    child->session = parent->session;
    child->program = parent->program;
    child->directory = parent->directory;
    child->umask = parent->umask;
    child->options = parent->options;
    memcpy(child->name, parent->name, sizeof child->name);
    memcpy(child->actions, parent->actions, sizeof child->actions);
    memcpy(child->limits, parent->limits, sizeof child->limits);
    descriptors_copy(child, parent);
    return child;
}

/* Returns 0 if the model can make such a child, and otherwise the result of the call. */
static int64_t clone_check(const struct thread *thread, uint32_t flags)
{
    const struct computer *const computer = thread->computer;
    const uint32_t shared = flags & THREAD_SHARES;

    if (((flags & CLONE_THREAD) != 0 && (flags & CLONE_SIGHAND) == 0) ||
        ((flags & CLONE_SIGHAND) != 0 && (flags & CLONE_VM) == 0))
        return -EINVAL;
    if ((flags & NAMESPACES) != 0)
        return model_refuse(thread, EPERM, "clone with namespaces");
    if ((flags & CLONE_PIDFD) != 0 && (flags & CLONE_THREAD) != 0)
        return -EINVAL;
    if ((flags & CLONE_PIDFD) != 0 && descriptors_exhausted(thread->process))
        return -EMFILE;
    if ((flags & CLONE_PARENT) != 0)
        return model_refuse(thread, EINVAL, "CLONE_PARENT");
    if (shared != THREAD_SHARES && (shared & ~(uint32_t)CLONE_VM) != 0)
        return model_refuse(thread, EINVAL, "CLONE_FILES, CLONE_FS or CLONE_SIGHAND alone");
    uint64_t tasks = computer->thread_count;
    for (const struct process *process = computer->processes; process != NULL;
         process = process->next)
        tasks += process->threads == NULL;
    if (tasks >= thread->process->limits[RLIMIT_NPROC].rlim_cur)
        return -EAGAIN;
    if (shared != THREAD_SHARES && computer->process_count >= PROCESSES_MAX)
        return model_undecided(thread, "exceeds the limit of %u processes on a computer",
                               PROCESSES_MAX);
    if (free_slot(model_of(thread)) >= THREADS_MAX - LINUX_COMPUTERS)
        return model_undecided(thread, "exceeds the limit of %u threads in a run",
                               THREADS_MAX - LINUX_COMPUTERS);
    return 0;
}

static struct thread *child_add(struct thread *thread, struct tracee *tracee, uint32_t flags)
{
    const bool forks = (flags & CLONE_THREAD) == 0;
    struct process *const process = forks ? process_copy(thread->process) : thread->process;
    struct thread *const child =
        thread_add(process, tracee, forks ? process->id : thread->computer->next_id++);

    if (forks)
        space_inherit(process, thread->process, (flags & CLONE_VM) != 0);
    child->mask = thread->mask;
    child->user = thread->user;
    child->options = thread->options;
    child->options.policy &= ~SCHED_RESET_ON_FORK;
    memcpy(child->comm, thread->comm, sizeof child->comm);
    memcpy(child->name, thread->name, sizeof child->name);
    if (forks) {
        process->parent_thread = thread;
        process->user = thread->user;
        process->exit_signal = (flags & CSIGNAL) <= SIGNALS ? (int)(flags & CSIGNAL) : 0;
    }
    return child;
}

/* During vfork, thread->progress is the ID of the child. */
static int64_t vfork_wait(struct thread *thread)
{
    const struct process *const child = process_find(thread, (int)thread->progress);

    return child != NULL && child->vfork_parent == thread
               ? thread_wait(thread, WAIT_SLEEP, INTERRUPT_NEVER, 0)
               : (int64_t)thread->progress;
}

/* The flags have the exit signal, as those of clone do. `stack` is the child's stack pointer. */
static int64_t child_start(struct thread *thread, const struct clone_args *wanted)
{
    const uint32_t flags = (uint32_t)wanted->flags;
    const int64_t error = clone_check(thread, flags);
    if (error != 0)
        return error;
    struct tracee *const tracee = tracer_clone(thread->tracee, flags, wanted->stack, wanted->tls);
    if (tracee == NULL)
        return model_undecided(
            thread, "starts a thread or process, for which the host has no resources: %s",
            tracer_refusal(model_of(thread)->tracer));
    struct thread *const child = child_add(thread, tracee, flags);
    child->clear_id_at = (flags & CLONE_CHILD_CLEARTID) != 0 ? wanted->child_tid : 0;
    if ((flags & CLONE_PIDFD) != 0)
        (void)guest_write(thread, wanted->pidfd, &(int){pidfd_add(thread->process, child->id, 0)},
                          sizeof(int));
    if ((flags & CLONE_PARENT_SETTID) != 0)
        (void)guest_write(thread, wanted->parent_tid, &child->id, sizeof child->id);
    if ((flags & CLONE_CHILD_SETTID) != 0)
        (void)guest_write(child, wanted->child_tid, &child->id, sizeof child->id);
    if ((flags & (CLONE_THREAD | CLONE_VFORK)) != CLONE_VFORK)
        return child->id;
    child->process->vfork_parent = thread;
    thread->progress = (uint64_t)child->id;
    return vfork_wait(thread);
}

int64_t call_clone(struct thread *thread, uint32_t flags, guest_ptr stack, guest_ptr parent_id,
                   guest_ptr child_id, guest_ptr tls)
{
    if (thread->retry)
        return vfork_wait(thread);
    if ((flags & CLONE_PIDFD) != 0 && (flags & CLONE_PARENT_SETTID) != 0)
        return -EINVAL;
    return child_start(thread, &(struct clone_args){.flags = flags,
                                                    .pidfd = parent_id,
                                                    .child_tid = child_id,
                                                    .parent_tid = parent_id,
                                                    .stack = stack,
                                                    .tls = tls});
}

int64_t call_clone3(struct thread *thread, guest_ptr arguments, size_t size)
{
    struct clone_args wanted = {0};

    if (thread->retry)
        return vfork_wait(thread);
    if (size < CLONE_ARGS_SIZE_VER0 || size > PAGE_BYTES)
        return size > PAGE_BYTES ? -E2BIG : -EINVAL;
    if (guest_read(thread, arguments, &wanted, octo_min_u64(size, sizeof wanted)) != 0)
        return -EFAULT;
    /* With ENOSYS, the C library and Go fall back to clone or report a lack of support. */
    if (wanted.flags > UINT32_MAX || (wanted.flags & CSIGNAL) != 0 || wanted.set_tid_size != 0)
        return model_refuse(thread, ENOSYS, "clone3 with options that clone lacks");
    if (wanted.exit_signal > SIGNALS || (wanted.stack == 0) != (wanted.stack_size == 0) ||
        ((wanted.flags & CLONE_THREAD) != 0 && wanted.exit_signal != 0))
        return -EINVAL;
    wanted.flags |= wanted.exit_signal;
    wanted.stack += wanted.stack_size;
    return child_start(thread, &wanted);
}

int64_t call_fork(struct thread *thread)
{
    return call_clone(thread, SIGCHLD, 0, 0, 0, 0);
}

int64_t call_vfork(struct thread *thread)
{
    return call_clone(thread, SIGCHLD | CLONE_VM | CLONE_VFORK, 0, 0, 0, 0);
}

int64_t call_set_tid_address(struct thread *thread, guest_ptr address)
{
    thread->clear_id_at = address;
    return thread->id;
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
    octo_assert(model->threads[thread->slot] == thread);
    model->threads[thread->slot] = NULL;
    thread->computer->thread_count--;
    timers_forget(thread);
    signals_drop(thread->computer, &thread->pending);
    map_syncs_drop(thread);
    semaphores_forget(thread);
    thread->process = NULL;
    thread->file = NULL;
    if (file != NULL)
        file_release(file);
    model_free(model, thread);
}

/* Linux sends the signal when the thread that made the child ends, although its process lives on.
 */
static void child_adopt(struct process *child, struct process *heir, int former)
{
    const siginfo_t info = signal_info(child->parent_death_signal, SI_USER, former);

    child->parent = heir;
    child->parent_thread = heir != NULL ? heir->threads : NULL;
    if (info.si_signo != 0)
        signal_process(child, &info);
}

void thread_end(struct thread *thread)
{
    struct process *const process = thread->process;

    octo_assert(process->threads->next != NULL);
    (void)futexes_release(thread);
    if (thread->clear_id_at != 0 &&
        guest_write(thread, thread->clear_id_at, &(int){0}, sizeof(int)) == 0)
        futex_wake_shared(thread, thread->clear_id_at);
    tracer_exit(thread->tracee);
    thread_remove(thread);
    for (struct process *child = process->computer->processes; child != NULL; child = child->next) {
        if (child->parent_thread == thread)
            child_adopt(child, process, process->id);
    }
    signals_reassign(process);
}

void zombie_reap(struct process *process)
{
    struct computer *const computer = process->computer;
    struct process **link = &computer->processes;

    octo_assert(process->threads == NULL);
    while (*link != process) {
        octo_assert(*link != NULL);
        link = &(*link)->next;
    }
    *link = process->next;
    computer->process_count--;
    process->parent = NULL;
    model_free(computer->model, process);
}

siginfo_t child_info(const struct process *child, int signal)
{
    const int status = child->status;
    siginfo_t info = signal_info(signal, CLD_EXITED, child->id);

    info.si_uid = child->user.uid.real;
    info.si_status = WEXITSTATUS(status);
    if (WIFCONTINUED(status)) {
        info.si_code = CLD_CONTINUED;
        info.si_status = SIGCONT;
    } else if (WIFSTOPPED(status)) {
        info.si_code = CLD_STOPPED;
    } else if (WIFSIGNALED(status)) {
        info.si_code = CLD_KILLED;
        info.si_status = WTERMSIG(status);
    }
    return info;
}

void process_stop(struct process *process, int signal)
{
    struct process *const parent = process->parent;

    octo_assert(process->threads != NULL);
    octo_assert(process->stopped == (signal == SIGCONT));
    process->stopped = signal != SIGCONT;
    process->status = process->stopped ? W_STOPCODE(signal) : CONTINUED_STATUS;
    for (struct thread *thread = process->threads; !process->stopped && thread != NULL;
         thread = thread->next) {
        thread->continued = true;
        thread_wake(thread);
    }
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

    while (heir != NULL && (!heir->reaps_orphans || heir->threads == NULL))
        heir = heir->parent;
    for (struct process *child = process->computer->processes; child != NULL; child = child->next) {
        if (child->parent != process)
            continue;
        const bool zombie = child->threads == NULL;
        child->exit_signal = SIGCHLD;
        child_adopt(child, heir, process->id);
        if (zombie)
            parent_notify(child);
    }
}

void process_exit(struct process *process, int status, bool reported)
{
    struct computer *const computer = process->computer;
    struct linux_model *const model = computer->model;
    struct linux_crash crash;

    if (process->threads == NULL)
        return;
    const bool crashed = reported && crash_examine(process, status, &crash);
    spins_judge(process);
    if (WIFEXITED(status))
        loops_judge(process, false);
    (void)futexes_release_all(process);
    meter_exit(process);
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
    semaphores_undo(process);
    pidfds_notify(process);
    if (reported) {
        pty_detach(process);
        groups_check(process);
    }
    signals_drop(computer, &process->pending);
    process_release_parent(process);
    children_orphan(process);
    parent_notify(process);
    struct linux_exit exit = {process->owner, process->name, status,
                              process->first, true,          crashed ? &crash : NULL};
    for (const struct process *other = computer->processes; other != NULL; other = other->next)
        exit.last &= other->owner != process->owner;
    if (reported)
        model->settings.observer->exited(model->world, &exit);
}

int64_t call_exit_group(struct thread *thread, uint8_t status)
{
    memory_hash_add(thread->process);
    process_exit(thread->process, W_EXITCODE(status, 0), true);
    return CALL_SETTLED;
}

int64_t call_exit(struct thread *thread, uint8_t status)
{
    if (thread->process->threads->next == NULL)
        return call_exit_group(thread, status);
    thread_end(thread);
    return CALL_SETTLED;
}
