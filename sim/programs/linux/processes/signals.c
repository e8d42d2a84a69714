/* Signals. The model has the dispositions, the masks and what is pending. The tracer
 * builds the frames of handlers. */
#include "sim/programs/linux/calls.h"

#include <sys/signalfd.h>

#define BIT(signal) (1ull << ((signal)-1))
#define UNBLOCKABLE (BIT(SIGKILL) | BIT(SIGSTOP))
#define HARMLESS    (BIT(SIGCHLD) | BIT(SIGURG) | BIT(SIGWINCH) | BIT(SIGCONT))
#define STOPPING    (BIT(SIGSTOP) | BIT(SIGTSTP) | BIT(SIGTTIN) | BIT(SIGTTOU))
#define CRASHING \
    (BIT(SIGABRT) | BIT(SIGSEGV) | BIT(SIGBUS) | BIT(SIGILL) | BIT(SIGFPE) | BIT(SIGTRAP))
#define ACTION_FLAGS                                                                   \
    (SA_NOCLDSTOP | SA_NOCLDWAIT | SA_SIGINFO | SA_ONSTACK | SA_RESTART | SA_NODEFER | \
     SA_RESETHAND | HAS_RESTORER)
#define HAS_RESTORER 0x04000000u
#define DEFAULT      0u
#define IGNORE       1u

siginfo_t signal_info(int number, int code, int sender)
{
    siginfo_t info;

    memset(&info, 0, sizeof info);
    info.si_signo = number;
    info.si_code = code;
    info.si_pid = sender;
    info.si_uid = sender != 0 ? TRACER_USER : 0;
    return info;
}

/* ---- Pending signals ------------------------------------------------------------------------- */

static uint64_t set_of(const struct pending_signal *pending)
{
    uint64_t set = 0;

    for (; pending != NULL; pending = pending->next)
        set |= BIT(pending->info.si_signo);
    return set;
}

static uint64_t pending_set(const struct thread *thread)
{
    return set_of(thread->pending) | set_of(thread->process->pending);
}

siginfo_t *signal_of_timer(struct pending_signal *pending, int id)
{
    while (pending != NULL && (pending->info.si_code != SI_TIMER || pending->info.si_timerid != id))
        pending = pending->next;
    return pending != NULL ? &pending->info : NULL;
}

bool signals_exhausted(const struct process *process)
{
    const struct computer *const computer = process->computer;

    return computer->queued_signals + computer->posix_timers >=
           process->limits[RLIMIT_SIGPENDING].rlim_cur;
}

/* Each timer has a place of its own. Without space, other signals are pending at most once. */
static void pending_add(struct process *process, struct pending_signal **link,
                        const siginfo_t *info)
{
    const bool once = info->si_code != SI_TIMER &&
                      (info->si_signo < SIGNAL_FIRST_QUEUED || signals_exhausted(process));

    if (once && (set_of(*link) & BIT(info->si_signo)) != 0)
        return;
    while (*link != NULL)
        link = &(*link)->next;
    *link = model_alloc(process->computer->model, sizeof **link);
    (*link)->info = *info;
    process->computer->queued_signals++;
}

/* Takes the lowest signal of a set from a list. */
static bool list_take(struct computer *computer, struct pending_signal **link, uint64_t set,
                      siginfo_t *info)
{
    set &= set_of(*link);
    if (set == 0)
        return false;
    while ((*link)->info.si_signo != __builtin_ctzll(set) + 1)
        link = &(*link)->next;
    *info = (*link)->info;
    octo_assert(computer->queued_signals > 0);
    computer->queued_signals--;
    model_free(computer->model, *link);
    *link = (*link)->next;
    return true;
}

static bool pending_take(struct thread *thread, uint64_t set, siginfo_t *info)
{
    return list_take(thread->computer, &thread->pending, set, info) ||
           list_take(thread->computer, &thread->process->pending, set, info);
}

static void list_discard(struct computer *computer, struct pending_signal **list, uint64_t set)
{
    for (siginfo_t info; list_take(computer, list, set, &info);) {
    }
}

void signals_drop(struct computer *computer, struct pending_signal **list)
{
    list_discard(computer, list, UINT64_MAX);
}

static void pending_discard(struct process *process, uint64_t set)
{
    list_discard(process->computer, &process->pending, set);
    for (struct thread *thread = process->threads; thread != NULL; thread = thread->next)
        list_discard(process->computer, &thread->pending, set);
}

/* Process 1 gets only the signals that it handles. On Linux its abort() therefore ends in SIGSEGV;
 * here a crash keeps its signal, so that it has the same report in a container and outside. */
static bool is_ignored(const struct process *process, int signal)
{
    const uint64_t handler = process->actions[signal].handler;
    const uint64_t harmless = process->id == INIT_ID ? ~CRASHING : HARMLESS;

    return handler == IGNORE || (handler == DEFAULT && (BIT(signal) & harmless) != 0);
}

/* ---- Sending --------------------------------------------------------------------------------- */

static void act_by_default(struct process *process, int signal)
{
    if ((BIT(signal) & STOPPING) == 0)
        process_exit(process, signal, true);
    else if (signal == SIGSTOP || !group_is_orphaned(process->computer, process->group))
        process_stop(process, signal);
}

/* Returns the thread that gets a signal for `target`, or for any thread if that is NULL. The result
 * is NULL if they block it. */
static struct thread *receiver_of(const struct process *process, struct thread *target, int signal)
{
    struct thread *receiver = target != NULL ? target : process->threads;

    while (receiver != NULL && (receiver->mask & BIT(signal)) != 0)
        receiver = target != NULL ? NULL : receiver->next;
    return receiver;
}

void signal_post(struct process *process, struct thread *thread, const siginfo_t *info)
{
    const int signal = info->si_signo;
    const struct thread *const receiver = receiver_of(process, thread, signal);

    octo_assert(signal >= 1 && signal <= SIGNALS);
    octo_assert(thread == NULL || thread->process == process);
    if (process->threads == NULL || (receiver != NULL && is_ignored(process, signal)))
        return;
    pending_add(process, thread != NULL ? &thread->pending : &process->pending, info);
    for (struct thread *other = process->threads; other != NULL; other = other->next) {
        if (other->wait != WAIT_NONE && (other == receiver || (other->awaited & BIT(signal)) != 0))
            thread_wake(other);
    }
    for (uint32_t i = 0; receiver == NULL && i < process->descriptor_count; i++) {
        struct file *const file = process->descriptors[i].file;
        if (file != NULL && file->kind == &signal_kind) {
            file->edges_in++;
            computer_wake(process->computer, file);
        }
    }
}

/* A stopped process acts on no signal but SIGKILL until it continues. */
static void send_to(struct process *process, struct thread *thread, const siginfo_t *info)
{
    const int signal = info->si_signo;

    if (signal == SIGCONT || (BIT(signal) & STOPPING) != 0)
        pending_discard(process, signal == SIGCONT ? STOPPING : BIT(SIGCONT));
    if (signal == SIGCONT && process->stopped && process->threads != NULL)
        process_stop(process, signal);
    if (process->threads == NULL)
        return;
    if (process->actions[signal].handler == DEFAULT && !is_ignored(process, signal) &&
        receiver_of(process, thread, signal) != NULL && (!process->stopped || signal == SIGKILL))
        act_by_default(process, signal);
    else
        signal_post(process, thread, info);
}

void signal_thread(struct thread *thread, const siginfo_t *info)
{
    send_to(thread->process, thread, info);
}

void signal_process(struct process *process, const siginfo_t *info)
{
    send_to(process, NULL, info);
}

void signals_reassign(const struct process *process)
{
    const uint64_t pending = set_of(process->pending);

    for (struct thread *thread = process->threads; pending != 0 && thread != NULL;
         thread = thread->next) {
        if (thread->wait != WAIT_NONE && (pending & ~thread->mask) != 0)
            thread_wake(thread);
    }
}

/* ---- Delivery -------------------------------------------------------------------------------- */

/* `trapped` says that an instruction has caused the signal. False: the frame cannot be written. */
static bool handler_enter(struct thread *thread, const siginfo_t *info, bool trapped)
{
    struct signal_action *const stored = &thread->process->actions[info->si_signo];
    const struct signal_action action = *stored;

    model_hash(model_of(thread), &info->si_signo, sizeof info->si_signo);
    if ((action.flags & SA_RESETHAND) != 0)
        stored->handler = DEFAULT;
    crash_caught(thread, info->si_signo);
    if (!tracer_handle(thread->tracee, info, trapped, &action,
                       thread->restores_mask ? thread->saved_mask : thread->mask))
        return false;
    thread->restores_mask = false;
    thread->mask |=
        (action.mask | ((action.flags & SA_NODEFER) != 0 ? 0 : BIT(info->si_signo))) & ~UNBLOCKABLE;
    return true;
}

static bool is_handled(const struct thread *thread, int signal)
{
    return thread->process->actions[signal].handler > IGNORE && (thread->mask & BIT(signal)) == 0;
}

/* A bad frame gives SIGSEGV, whose handler may still run on the alternate stack. */
static void frame_fault(struct thread *thread)
{
    const siginfo_t info = signal_info(SIGSEGV, SI_KERNEL, 0);

    if (!is_handled(thread, SIGSEGV) || !handler_enter(thread, &info, false))
        process_exit(thread->process, SIGSEGV, true);
}

static void signal_handle(struct thread *thread, const siginfo_t *info, bool trapped)
{
    if (!handler_enter(thread, info, trapped))
        frame_fault(thread);
}

void signal_fault(struct thread *thread, const siginfo_t *info)
{
    if (is_handled(thread, info->si_signo))
        signal_handle(thread, info, true);
    else
        process_exit(thread->process, info->si_signo, true);
}

void signals_deliver(struct thread *thread)
{
    for (siginfo_t info; thread->process != NULL && !thread->process->stopped &&
                         pending_take(thread, ~thread->mask, &info);) {
        if (thread->process->actions[info.si_signo].handler > IGNORE)
            signal_handle(thread, &info, false);
        else if (!is_ignored(thread->process, info.si_signo))
            act_by_default(thread->process, info.si_signo);
    }
    if (thread->restores_mask)
        thread->mask = thread->saved_mask;
    thread->restores_mask = false;
}

const struct signal_action *signal_interrupting(const struct thread *thread)
{
    for (uint64_t set = pending_set(thread) & ~thread->mask; set != 0; set &= set - 1) {
        const int signal = __builtin_ctzll(set) + 1;
        if (!is_ignored(thread->process, signal))
            return &thread->process->actions[signal];
    }
    return NULL;
}

int64_t call_rt_sigreturn(struct thread *thread)
{
    const bool left = tracer_leave_handler(thread->tracee, &thread->mask);

    thread->mask &= ~UNBLOCKABLE;
    if (!left)
        frame_fault(thread);
    return CALL_SETTLED;
}

/* ---- Dispositions and masks ------------------------------------------------------------------ */

static int set_read(const struct thread *thread, guest_ptr address, uint64_t size, uint64_t *set)
{
    const int error = size != sizeof *set ? -EINVAL : guest_read(thread, address, set, sizeof *set);

    *set = error != 0 ? 0 : *set & ~UNBLOCKABLE;
    return error;
}

int64_t call_rt_sigaction(struct thread *thread, int signal, guest_ptr action, guest_ptr old,
                          size_t set_size)
{
    struct process *const process = thread->process;
    struct signal_action wanted;

    if (set_size != sizeof wanted.mask)
        return -EINVAL;
    if (action != 0 && guest_read(thread, action, &wanted, sizeof wanted) != 0)
        return -EFAULT;
    if (signal < 1 || signal > SIGNALS || (action != 0 && (BIT(signal) & UNBLOCKABLE) != 0))
        return -EINVAL;
    const struct signal_action before = process->actions[signal];
    if (action != 0) {
        wanted.flags &= ACTION_FLAGS;
        wanted.mask &= ~UNBLOCKABLE;
        process->actions[signal] = wanted;
        if (is_ignored(process, signal))
            pending_discard(process, BIT(signal));
    }
    return guest_write_if(thread, old, &before, sizeof before);
}

int64_t call_rt_sigprocmask(struct thread *thread, int how, guest_ptr signals, guest_ptr old,
                            size_t set_size)
{
    const uint64_t before = thread->mask;
    uint64_t set;

    if (set_size != sizeof set)
        return -EINVAL;
    if (signals == 0)
        return guest_write_if(thread, old, &before, sizeof before);
    if (set_read(thread, signals, set_size, &set) != 0)
        return -EFAULT;
    if (how == SIG_BLOCK)
        thread->mask |= set;
    else if (how == SIG_UNBLOCK)
        thread->mask &= ~set;
    else if (how == SIG_SETMASK)
        thread->mask = set;
    else
        return -EINVAL;
    signals_reassign(thread->process);
    return guest_write_if(thread, old, &before, sizeof before);
}

int64_t call_rt_sigpending(struct thread *thread, guest_ptr signals, size_t set_size)
{
    const uint64_t set = pending_set(thread) & thread->mask;

    return set_size > sizeof set ? -EINVAL : guest_write(thread, signals, &set, set_size);
}

int signals_mask_call(struct thread *thread, guest_ptr address, uint64_t size)
{
    uint64_t set;

    if (address == 0 || thread->retry)
        return 0;
    const int error = set_read(thread, address, size, &set);
    if (error != 0)
        return error;
    thread->saved_mask = thread->mask;
    thread->mask = set;
    thread->restores_mask = true;
    return 0;
}

/* ---- Waiting --------------------------------------------------------------------------------- */

int64_t call_pause(struct thread *thread)
{
    return thread_wait(thread, WAIT_SLEEP, INTERRUPT_FAILS, 0);
}

int64_t call_rt_sigsuspend(struct thread *thread, guest_ptr mask, size_t set_size)
{
    const int error = mask == 0 ? -EFAULT : signals_mask_call(thread, mask, set_size);

    return error != 0 ? error : call_pause(thread);
}

int64_t call_rt_sigtimedwait(struct thread *thread, guest_ptr signals, guest_ptr about,
                             guest_ptr timeout, size_t set_size)
{
    siginfo_t info;
    uint64_t ns = 0;
    int error = 0;

    if (!thread->retry && ((error = set_read(thread, signals, set_size, &thread->awaited)) != 0 ||
                           (error = guest_time(thread, timeout, 1, &ns)) != 0))
        return error;
    if (pending_take(thread, thread->awaited, &info))
        return guest_write_if(thread, about, &info, sizeof info) != 0 ? -EFAULT : info.si_signo;
    if (thread->continued)
        return -EINTR;
    thread_timeout(thread, ns);
    return thread_wait(thread, WAIT_SLEEP, INTERRUPT_FAILS, -EAGAIN);
}

struct signal_file {
    struct file file;
    uint64_t set;
};

/* The members of a siginfo_t overlap, and its code says which are there. */
static struct signalfd_siginfo record_of(const siginfo_t *info)
{
    struct signalfd_siginfo record = {.ssi_signo = (uint32_t)info->si_signo,
                                      .ssi_code = info->si_code};

    if (info->si_code == SI_TIMER) {
        record.ssi_tid = (uint32_t)info->si_timerid;
        record.ssi_overrun = (uint32_t)info->si_overrun;
    } else if (info->si_code > 0 && info->si_code <= POLL_HUP && info->si_signo != SIGCHLD) {
        record.ssi_band = (uint32_t)info->si_band;
        record.ssi_fd = info->si_fd;
    } else {
        record.ssi_pid = (uint32_t)info->si_pid;
        record.ssi_uid = info->si_uid;
    }
    if (info->si_code < 0) {
        record.ssi_int = info->si_int;
        record.ssi_ptr = (uintptr_t)info->si_ptr;
    } else if (info->si_signo == SIGCHLD) {
        record.ssi_status = info->si_status;
    }
    return record;
}

static int64_t signal_file_read(struct file *file, struct transfer *transfer)
{
    size_t size = 0;

    if (transfer->size < sizeof(struct signalfd_siginfo))
        return -EINVAL;
    for (siginfo_t info;
         size + sizeof(struct signalfd_siginfo) <= transfer->size &&
         pending_take(transfer->thread, ((struct signal_file *)file)->set, &info);) {
        const struct signalfd_siginfo record = record_of(&info);
        memcpy(transfer->bytes + size, &record, sizeof record);
        size += sizeof record;
    }
    return size > 0 ? (int64_t)size : -EAGAIN;
}

static uint32_t signal_file_ready(struct file *file, const struct thread *thread)
{
    return (pending_set(thread) & ((struct signal_file *)file)->set) != 0 ? POLLIN : 0;
}

const struct file_kind signal_kind = {
    .name = "signalfd", .read = signal_file_read, .ready = signal_file_ready};

int64_t call_signalfd4(struct thread *thread, int descriptor, guest_ptr signals, size_t set_size,
                       int flags)
{
    uint64_t set;

    if ((flags & ~(SFD_CLOEXEC | SFD_NONBLOCK)) != 0)
        return -EINVAL;
    const int error = set_read(thread, signals, set_size, &set);
    if (error != 0)
        return error;
    struct file *const file = descriptor == -1
                                  ? file_create(thread->computer, &signal_kind,
                                                sizeof(struct signal_file), O_RDWR | flags)
                                  : descriptor_file(thread->process, (uint32_t)descriptor);
    if (file == NULL)
        return -EBADF;
    if (file->kind != &signal_kind)
        return -EINVAL;
    ((struct signal_file *)file)->set = set;
    if (descriptor == -1)
        return descriptor_add(thread->process, file, flags);
    file_changed(file, POLLIN);
    return descriptor;
}

int64_t call_signalfd(struct thread *thread, int descriptor, guest_ptr signals, size_t set_size)
{
    return call_signalfd4(thread, descriptor, signals, set_size, 0);
}
