/* Interval timers, POSIX timers and timerfd. A timer that is set to a time of day follows the steps
 * of the wall clock. One that is set to a duration does not. */
#include "sim/programs/linux/calls.h"

#include <sys/time.h>
#include <sys/timerfd.h>

#define GRAIN_NS   (50 * US) /* The timers of a computer are looked at no more often than this. */
#define REAL_TIMER (-1)      /* The ID of an interval timer is this minus its ITIMER_ number. */

struct timer {
    struct timer *next;
    struct clock_source clock; /* as it was created */
    enum clock_kind base;      /* `due` is a time on this clock. */
    uint64_t due, interval;    /* `due` is OCTO_NEVER if it is off. */
    uint64_t expirations;      /* of a timerfd since it was read; otherwise of the latest signal */
    bool cancels, cancelled;   /* TFD_TIMER_CANCEL_ON_SET; the wall clock has stepped since */
    struct file *file;         /* a timerfd, or else the following */
    struct process *process;
    int id;
    struct sigevent event;
};

static uint64_t timer_now(struct computer *computer, const struct timer *timer)
{
    struct clock_source base = timer->clock;

    base.kind = timer->base;
    return clock_read(computer, &base);
}

static void timers_queue(struct computer *computer)
{
    struct octo_world *const world = computer->model->world;
    const uint64_t offset = computer->clock->wall_offset_ns;
    uint64_t first = OCTO_NEVER;

    for (const struct timer *timer = computer->timers; timer != NULL; timer = timer->next) {
        if (timer->due != OCTO_NEVER && timer->base == CLOCK_KIND_WALL)
            first = octo_min_u64(first, octo_max_u64(timer->due, offset) - offset);
        else if (timer->base == CLOCK_KIND_MONOTONIC)
            first = octo_min_u64(first, timer->due);
    }
    if (first == OCTO_NEVER)
        return;
    const octo_time_ns due = computer_reaches(computer, first) + GRAIN_NS;
    if (due >= computer->timers_due)
        return;
    computer->timers_due = due;
    world_at(world, due, ITEM_TIMERS, computer->number, 0);
}

static void timer_signal(struct computer *computer, struct timer *timer, uint64_t count)
{
    siginfo_t info = signal_info(timer->event.sigev_signo, SI_KERNEL, 0);
    struct thread *thread = NULL;

    if (timer->event.sigev_notify == SIGEV_NONE)
        return;
    if (timer->event.sigev_notify == SIGEV_THREAD_ID &&
        (thread = thread_find(computer, timer->event._sigev_un._tid)) == NULL)
        return;
    if (timer->id >= 0) {
        siginfo_t *const queued =
            signal_of_timer(thread != NULL ? thread->pending : timer->process->pending, timer->id);
        timer->expirations = count + (queued != NULL ? timer->expirations : 0);
        info.si_code = SI_TIMER;
        info.si_timerid = timer->id;
        info.si_overrun = (int)octo_min_u64(timer->expirations - 1, INT32_MAX);
        info.si_value = timer->event.sigev_value;
        if (queued != NULL) {
            *queued = info;
            return;
        }
    }
    if (thread != NULL)
        signal_thread(thread, &info);
    else
        signal_process(timer->process, &info);
}

static void timer_expire_if_due(struct computer *computer, struct timer *timer)
{
    if (timer->due == OCTO_NEVER)
        return;
    const uint64_t now = timer_now(computer, timer);
    if (now < timer->due)
        return;
    const uint64_t count = timer->interval == 0 ? 1 : 1 + (now - timer->due) / timer->interval;
    timer->due = timer->interval == 0 ? OCTO_NEVER : timer->due + count * timer->interval;
    octo_assert(timer->due > now);
    if (timer->file == NULL) {
        timer_signal(computer, timer, count);
        return;
    }
    timer->expirations += count;
    file_changed(timer->file, POLLIN);
}

void timers_item(struct computer *computer)
{
    if (computer->model->world->now != computer->timers_due)
        return;
    computer->timers_due = OCTO_NEVER;
    if (computer->processes == NULL || computer->powerless)
        return;
    (void)computer_wall(computer);
    for (struct timer *timer = computer->timers; timer != NULL; timer = timer->next)
        timer_expire_if_due(computer, timer);
    timers_queue(computer);
}

void timers_wall_stepped(struct computer *computer)
{
    for (struct timer *timer = computer->timers; timer != NULL; timer = timer->next) {
        if (!timer->cancels)
            continue;
        timer->cancelled = true;
        file_changed(timer->file, POLLIN);
    }
    timers_queue(computer);
}

void timers_cpu_check(struct process *process)
{
    struct computer *const computer = process->computer;

    for (struct timer *timer = computer->timers; timer != NULL; timer = timer->next) {
        if (timer->clock.process == process)
            timer_expire_if_due(computer, timer);
    }
}

static struct timer *timer_add(struct computer *computer, const struct clock_source *clock)
{
    struct timer *const timer = model_alloc(computer->model, sizeof *timer);

    *timer = (struct timer){
        .next = computer->timers, .clock = *clock, .base = clock->kind, .due = OCTO_NEVER};
    if (clock->kind == CLOCK_KIND_CPU)
        clock->process->has_cpu_timers = true;
    return computer->timers = timer;
}

static void timer_remove(struct computer *computer, struct timer *timer)
{
    struct timer **link = &computer->timers;

    while (*link != timer) {
        octo_assert(*link != NULL);
        link = &(*link)->next;
    }
    *link = timer->next;
    computer->posix_timers -= timer->process != NULL && timer->id >= 0;
    timer->due = OCTO_NEVER;
    model_free(computer->model, timer);
}

/* The clock of CPU time of a thread or process that has ended cannot be read. */
static void timer_orphan(struct timer *timer)
{
    timer->clock.process = NULL;
    timer->clock.thread = NULL;
    timer->due = OCTO_NEVER;
}

void timers_drop(struct process *process, bool exec)
{
    for (struct timer *timer = process->computer->timers; timer != NULL; timer = timer->next) {
        if (timer->process == process && (!exec || timer->id >= 0))
            timer_remove(process->computer, timer);
        else if (timer->clock.process == process && !exec)
            timer_orphan(timer);
    }
}

void timers_forget(const struct thread *thread)
{
    for (struct timer *timer = thread->computer->timers; timer != NULL; timer = timer->next) {
        if (timer->clock.thread == thread)
            timer_orphan(timer);
    }
}

static uint64_t timer_left(struct thread *thread, const struct timer *timer)
{
    if (timer->due == OCTO_NEVER)
        return 0;
    const uint64_t now = timer_now(thread->computer, timer);
    return octo_max_u64(timer->due, now + US) - now;
}

/* An itimerspec or itimerval has the interval, and then the time that is left. */
static int timer_get(struct thread *thread, const struct timer *timer, uint64_t unit,
                     guest_ptr setting)
{
    if (setting == 0 || guest_write_time(thread, setting, unit, timer->interval) != 0)
        return -EFAULT;
    return guest_write_time(thread, setting + 16, unit, timer_left(thread, timer));
}

static void timer_start(struct computer *computer, struct timer *timer, uint64_t value,
                        bool absolute)
{
    timer->base = timer->clock.kind == CLOCK_KIND_WALL && !absolute ? CLOCK_KIND_MONOTONIC
                                                                    : timer->clock.kind;
    if (value == 0 || value == OCTO_NEVER)
        timer->due = OCTO_NEVER;
    else
        timer->due = absolute ? value : timer_now(computer, timer) + value;
    timer->expirations = 0;
    timers_queue(computer);
}

struct timer_change {
    uint64_t unit; /* 1 for an itimerspec, US for an itimerval */
    bool absolute;
    guest_ptr setting, old; /* A setting of 0 turns the timer off. */
};

static int timer_change(struct thread *thread, struct timer *timer, struct timer_change change)
{
    uint64_t interval = 0, value = 0;
    int error = 0;

    if (change.setting != 0 &&
        ((error = guest_time(thread, change.setting, change.unit, &interval)) != 0 ||
         (error = guest_time(thread, change.setting + 16, change.unit, &value)) != 0))
        return error;
    if (timer->clock.kind == CLOCK_KIND_CPU && timer->clock.process == NULL)
        return -ESRCH;
    if (change.old != 0)
        error = timer_get(thread, timer, change.unit, change.old);
    timer->interval = interval == OCTO_NEVER ? 0 : interval;
    timer_start(thread->computer, timer, value, change.absolute);
    return error;
}

/* ---- Timers that send signals ---------------------------------------------------------------- */

static struct timer *timer_find(const struct thread *thread, int id)
{
    struct timer *timer = thread->computer->timers;

    while (timer != NULL && (timer->process != thread->process || timer->id != id))
        timer = timer->next;
    return timer;
}

static struct timer *interval_timer(struct thread *thread, uint32_t which)
{
    static const int signals[] = {
        [ITIMER_REAL] = SIGALRM, [ITIMER_VIRTUAL] = SIGVTALRM, [ITIMER_PROF] = SIGPROF};
    struct timer *timer = timer_find(thread, REAL_TIMER - (int)which);
    struct clock_source clock;

    octo_assert(which <= ITIMER_PROF);
    if (timer != NULL)
        return timer;
    (void)clock_find(thread, which == ITIMER_REAL ? CLOCK_MONOTONIC : CLOCK_PROCESS_CPUTIME_ID,
                     &clock);
    timer = timer_add(thread->computer, &clock);
    timer->process = thread->process;
    timer->id = REAL_TIMER - (int)which;
    timer->event = (struct sigevent){.sigev_notify = SIGEV_SIGNAL, .sigev_signo = signals[which]};
    return timer;
}

int64_t call_setitimer(struct thread *thread, uint32_t which, guest_ptr setting, guest_ptr old)
{
    const suseconds_t second = OCTO_SECOND / US;
    struct itimerval times = {0};

    if (setting != 0 && guest_read(thread, setting, &times, sizeof times) != 0)
        return -EFAULT;
    if (which > ITIMER_PROF || times.it_value.tv_usec >= second ||
        times.it_interval.tv_usec >= second)
        return -EINVAL;
    return timer_change(thread, interval_timer(thread, which),
                        (struct timer_change){US, false, setting, old});
}

int64_t call_getitimer(struct thread *thread, uint32_t which, guest_ptr setting)
{
    if (which > ITIMER_PROF)
        return -EINVAL;
    thread->found_nothing = true;
    return timer_get(thread, interval_timer(thread, which), US, setting);
}

int64_t call_alarm(struct thread *thread, uint32_t seconds)
{
    struct timer *const timer = interval_timer(thread, ITIMER_REAL);
    const uint64_t left = timer_left(thread, timer);

    timer->interval = 0;
    timer_start(thread->computer, timer, seconds * OCTO_SECOND, false);
    return left == 0 ? 0 : (int64_t)octo_max_u64(1, (left + OCTO_SECOND / 2) / OCTO_SECOND);
}

static bool event_is_valid(const struct thread *thread, const struct sigevent *event)
{
    const struct thread *const target = thread_find(thread->computer, event->_sigev_un._tid);

    if (event->sigev_notify == SIGEV_NONE)
        return true;
    if (event->sigev_signo < 1 || event->sigev_signo > SIGNALS)
        return false;
    if (event->sigev_notify == SIGEV_THREAD_ID)
        return target != NULL && target->process == thread->process;
    return event->sigev_notify == SIGEV_SIGNAL || event->sigev_notify == SIGEV_THREAD;
}

int64_t call_timer_create(struct thread *thread, int clock, guest_ptr event, guest_ptr id)
{
    const int number = thread->process->next_timer;
    struct sigevent notice = {
        .sigev_notify = SIGEV_SIGNAL, .sigev_signo = SIGALRM, .sigev_value.sival_int = number};
    struct clock_source source;

    if (event != 0 && guest_read(thread, event, &notice, sizeof notice) != 0)
        return -EFAULT;
    if (!clock_find(thread, clock, &source) || !event_is_valid(thread, &notice))
        return -EINVAL;
    int error = signals_exhausted(thread->process) ? -EAGAIN : clock_check_timers(clock);
    if (error != 0 || (error = guest_write(thread, id, &number, sizeof number)) != 0)
        return error;
    struct timer *const timer = timer_add(thread->computer, &source);
    timer->process = thread->process;
    timer->id = thread->process->next_timer++;
    timer->event = notice;
    thread->computer->posix_timers++;
    return 0;
}

static struct timer *posix_timer(const struct thread *thread, int id)
{
    return id >= 0 ? timer_find(thread, id) : NULL;
}

int64_t call_timer_settime(struct thread *thread, int id, int flags, guest_ptr setting,
                           guest_ptr old)
{
    struct timer *const timer = posix_timer(thread, id);

    if (timer == NULL || setting == 0)
        return -EINVAL;
    return timer_change(thread, timer,
                        (struct timer_change){1, (flags & TIMER_ABSTIME) != 0, setting, old});
}

int64_t call_timer_gettime(struct thread *thread, int id, guest_ptr setting)
{
    const struct timer *const timer = posix_timer(thread, id);

    thread->found_nothing = true;
    return timer == NULL ? -EINVAL : timer_get(thread, timer, 1, setting);
}

int64_t call_timer_getoverrun(struct thread *thread, int id)
{
    const struct timer *const timer = posix_timer(thread, id);

    if (timer == NULL)
        return -EINVAL;
    return (int64_t)octo_min_u64(octo_max_u64(timer->expirations, 1) - 1, INT32_MAX);
}

int64_t call_timer_delete(struct thread *thread, int id)
{
    struct timer *const timer = posix_timer(thread, id);

    if (timer == NULL)
        return -EINVAL;
    timer_remove(thread->computer, timer);
    return 0;
}

/* ---- timerfd --------------------------------------------------------------------------------- */

struct timer_file {
    struct file file;
    struct timer *timer;
};

static struct timer *timer_of(const struct file *file)
{
    return ((const struct timer_file *)file)->timer;
}

static int64_t timer_file_read(struct file *file, struct transfer *transfer)
{
    struct timer *const timer = timer_of(file);
    const uint64_t count = timer->expirations;

    if (transfer->size < sizeof count)
        return -EINVAL;
    timer->expirations = 0;
    if (timer->cancelled) {
        timer->cancelled = false;
        return -ECANCELED;
    }
    if (count == 0)
        return -EAGAIN;
    memcpy(transfer->bytes, &count, sizeof count);
    return sizeof count;
}

static uint32_t timer_file_ready(struct file *file, const struct thread *thread)
{
    (void)thread;
    return timer_of(file)->expirations > 0 || timer_of(file)->cancelled ? POLLIN : 0;
}

static void timer_file_release(struct file *file)
{
    timer_remove(file->computer, timer_of(file));
}

static const struct file_kind timer_kind = {.name = "timerfd",
                                            .read = timer_file_read,
                                            .ready = timer_file_ready,
                                            .release = timer_file_release};

int64_t call_timerfd_create(struct thread *thread, int clock, int flags)
{
    struct clock_source source;

    if ((flags & ~(TFD_CLOEXEC | TFD_NONBLOCK)) != 0)
        return -EINVAL;
    if (clock_check_timers(clock) == -EPERM)
        return -EPERM;
    if (clock != CLOCK_REALTIME && clock != CLOCK_MONOTONIC && clock != CLOCK_BOOTTIME)
        return -EINVAL;
    (void)clock_find(thread, clock, &source);
    struct timer_file *const made =
        file_create(thread->computer, &timer_kind, sizeof *made, O_RDWR | flags);
    made->timer = timer_add(thread->computer, &source);
    made->timer->file = &made->file;
    return descriptor_add(thread->process, &made->file, flags);
}

/* A timer that is set after a step, which was not read, is armed although the call fails. */
int64_t call_timerfd_settime(struct thread *thread, int descriptor, int flags, guest_ptr setting,
                             guest_ptr old)
{
    const struct file *const file = descriptor_file(thread->process, (uint32_t)descriptor);
    const bool absolute = (flags & TFD_TIMER_ABSTIME) != 0;

    if (setting == 0)
        return -EFAULT;
    if ((flags & ~(TFD_TIMER_ABSTIME | TFD_TIMER_CANCEL_ON_SET)) != 0)
        return -EINVAL;
    if (file == NULL)
        return -EBADF;
    if (file->kind != &timer_kind)
        return -EINVAL;
    struct timer *const timer = timer_of(file);
    const int error = timer_change(thread, timer, (struct timer_change){1, absolute, setting, old});
    if (error != 0)
        return error;
    timer->cancels = timer->base == CLOCK_KIND_WALL && (flags & TFD_TIMER_CANCEL_ON_SET) != 0;
    const bool missed = timer->cancels && timer->cancelled && timer->due != OCTO_NEVER;
    timer->cancelled = false;
    return missed ? -ECANCELED : 0;
}

int64_t call_timerfd_gettime(struct thread *thread, int descriptor, guest_ptr setting)
{
    const struct file *const file = descriptor_file(thread->process, (uint32_t)descriptor);

    if (file == NULL)
        return -EBADF;
    if (file->kind != &timer_kind)
        return -EINVAL;
    thread->found_nothing = true;
    return timer_get(thread, timer_of(file), 1, setting);
}
