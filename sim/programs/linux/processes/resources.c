/* Resource limits, priorities and affinity. The scheduler heeds neither of the last two, because
 * computing takes no time, but programs read back what they have set. */
#include "sim/programs/linux/calls.h"

#include <linux/ioprio.h>
#include <sched.h>

#define NICE_MAX       19
#define REAL_TIME_MAX  99
#define TIME_SLICE_NS  (4 * OCTO_MS)
#define QUEUED_MAX     4096u /* signals on a computer */
#define IO_CLASS_SHIFT 13
#define IO_LEVELS      8

/* ---- Limits ---------------------------------------------------------------------------------- */

void limits_init(struct process *process)
{
    struct rlimit *const limits = process->limits;

    for (uint32_t i = 0; i < RLIM_NLIMITS; i++)
        limits[i] = (struct rlimit){RLIM_INFINITY, RLIM_INFINITY};
    limits[RLIMIT_STACK].rlim_cur = TRACER_STACK_BYTES;
    limits[RLIMIT_CORE].rlim_cur = 0;
    limits[RLIMIT_NOFILE] = (struct rlimit){DESCRIPTORS_MAX, DESCRIPTORS_MAX};
    limits[RLIMIT_SIGPENDING] = (struct rlimit){QUEUED_MAX, QUEUED_MAX};
    limits[RLIMIT_NICE] = limits[RLIMIT_RTPRIO] = (struct rlimit){0, 0};
}

/* Linux raises the soft limit by a second with each SIGXCPU. */
void limits_cpu_check(struct process *process)
{
    struct rlimit *const limit = &process->limits[RLIMIT_CPU];
    const uint64_t seconds = process->cpu_ns / OCTO_SECOND;

    if (seconds < limit->rlim_cur)
        return;
    const bool hard = seconds >= limit->rlim_max;
    const siginfo_t info = signal_info(hard ? SIGKILL : SIGXCPU, SI_KERNEL, 0);
    limit->rlim_cur += !hard;
    signal_process(process, &info);
}

int64_t call_prlimit64(struct thread *thread, int id, uint32_t resource, guest_ptr limit,
                       guest_ptr old)
{
    struct process *const process = process_find(thread, id);
    struct rlimit wanted;

    if (limit != 0 && guest_read(thread, limit, &wanted, sizeof wanted) != 0)
        return -EFAULT;
    if (process == NULL)
        return id == INIT_ID ? -EPERM : -ESRCH;
    if (resource >= RLIM_NLIMITS || (limit != 0 && wanted.rlim_cur > wanted.rlim_max))
        return -EINVAL;
    const struct rlimit before = process->limits[resource];
    if (limit != 0 && wanted.rlim_max > before.rlim_max)
        return -EPERM;
    if (limit != 0)
        process->limits[resource] = wanted;
    if (limit != 0 && resource == RLIMIT_STACK && process == thread->process)
        stack_fit(thread, false);
    octo_assert(process->limits[RLIMIT_NOFILE].rlim_cur <= DESCRIPTORS_MAX);
    return guest_write_if(thread, old, &before, sizeof before);
}

int64_t call_getrlimit(struct thread *thread, uint32_t resource, guest_ptr limit)
{
    return limit == 0 ? -EFAULT : call_prlimit64(thread, 0, resource, 0, limit);
}

int64_t call_setrlimit(struct thread *thread, uint32_t resource, guest_ptr limit)
{
    return limit == 0 ? -EFAULT : call_prlimit64(thread, 0, resource, limit, 0);
}

/* ---- Priorities ------------------------------------------------------------------------------ */

/* Returns the settings of a thread, or NULL. Init and zombies have none, and show the defaults. */
static const struct thread_options *options_of(const struct thread *caller, int id)
{
    static const struct thread_options defaults = {.cores = ALL_CORES};
    const struct thread *const thread = id == 0 ? caller : thread_find(caller->computer, id);

    if (thread != NULL)
        return &thread->options;
    return id == INIT_ID || process_find(caller, id) != NULL ? &defaults : NULL;
}

/* Returns the next thread after `after` that a PRIO_ kind and an ID select, or NULL. */
static struct thread *selected(struct thread *caller, int which, int who, struct thread *after)
{
    const struct process *process = after != NULL ? after->process : caller->computer->processes;
    struct thread *thread = after != NULL ? after->next : process->threads;

    for (;; thread = thread->next) {
        while (thread == NULL && (process = process->next) != NULL)
            thread = process->threads;
        if (thread == NULL ||
            (which == PRIO_PROCESS && thread->id == (who != 0 ? who : caller->id)) ||
            (which == PRIO_PGRP && process->group == (who != 0 ? who : caller->process->group)) ||
            (which == PRIO_USER &&
             thread->user.uid.real == (who != 0 ? (uint32_t)who : caller->user.uid.real)))
            return thread;
    }
}

/* The result is 20 minus the lowest niceness. */
int64_t call_getpriority(struct thread *thread, int which, int who)
{
    int64_t result = -ESRCH;

    if (which < PRIO_PROCESS || which > PRIO_USER)
        return -EINVAL;
    if (which == PRIO_PROCESS && options_of(thread, who) != NULL)
        return NICE_MAX + 1 - options_of(thread, who)->nice;
    for (struct thread *at = NULL; (at = selected(thread, which, who, at)) != NULL;) {
        if (NICE_MAX + 1 - at->options.nice > result)
            result = NICE_MAX + 1 - at->options.nice;
    }
    return result;
}

int64_t call_setpriority(struct thread *thread, int which, int who, int nice)
{
    int64_t result = -ESRCH;

    if (which < PRIO_PROCESS || which > PRIO_USER)
        return -EINVAL;
    for (struct thread *at = NULL; (at = selected(thread, which, who, at)) != NULL;) {
        if (nice < at->options.nice) {
            result = -EACCES;
            continue;
        }
        at->options.nice = nice < NICE_MAX ? nice : NICE_MAX;
        result = result == -ESRCH ? 0 : result;
    }
    return result;
}

int64_t call_ioprio_get(struct thread *thread, int which, int who)
{
    if (which < IOPRIO_WHO_PROCESS || which > IOPRIO_WHO_USER)
        return -EINVAL;
    if (which == IOPRIO_WHO_PROCESS && options_of(thread, who) != NULL)
        return options_of(thread, who)->io_priority;
    const struct thread *const first = selected(thread, which - IOPRIO_WHO_PROCESS, who, NULL);
    return first != NULL ? first->options.io_priority : -ESRCH;
}

int64_t call_ioprio_set(struct thread *thread, int which, int who, uint16_t priority)
{
    const int class = priority >> IO_CLASS_SHIFT, level = priority % (1 << IO_CLASS_SHIFT);
    int64_t result = -ESRCH;

    if (class == IOPRIO_CLASS_RT)
        return -EPERM;
    if (which < IOPRIO_WHO_PROCESS || which > IOPRIO_WHO_USER || class > IOPRIO_CLASS_IDLE ||
        (class == IOPRIO_CLASS_BE && level >= IO_LEVELS) ||
        (class == IOPRIO_CLASS_NONE && level != 0))
        return -EINVAL;
    for (struct thread *at = NULL;
         (at = selected(thread, which - IOPRIO_WHO_PROCESS, who, at)) != NULL; result = 0)
        at->options.io_priority = priority;
    return result;
}

/* ---- Policies and affinity ------------------------------------------------------------------- */

static struct thread *thread_named(struct thread *caller, int id)
{
    return id == 0 ? caller : thread_find(caller->computer, id);
}

static bool is_real_time(int policy)
{
    return policy == SCHED_FIFO || policy == SCHED_RR;
}

static bool is_ordinary(int policy)
{
    return policy == SCHED_OTHER || policy == SCHED_BATCH || policy == SCHED_IDLE;
}

int64_t call_sched_get_priority_min(struct thread *thread, int policy)
{
    (void)thread;
    if (is_real_time(policy))
        return 1;
    return is_ordinary(policy) || policy == SCHED_DEADLINE ? 0 : -EINVAL;
}

int64_t call_sched_get_priority_max(struct thread *thread, int policy)
{
    return is_real_time(policy) ? REAL_TIME_MAX : call_sched_get_priority_min(thread, policy);
}

int64_t call_sched_getscheduler(struct thread *thread, int id)
{
    const struct thread_options *const options = options_of(thread, id);

    if (id < 0)
        return -EINVAL;
    return options != NULL ? options->policy : -ESRCH;
}

/* Without privileges, a thread can neither get a real-time policy nor give up SCHED_IDLE or
 * SCHED_RESET_ON_FORK. */
int64_t call_sched_setscheduler(struct thread *thread, int id, int policy, guest_ptr parameters)
{
    struct thread *const named = thread_named(thread, id);
    const int plain = policy & ~SCHED_RESET_ON_FORK;
    int priority;

    if (id < 0 || policy < 0 || parameters == 0)
        return -EINVAL;
    if (guest_read(thread, parameters, &priority, sizeof priority) != 0)
        return -EFAULT;
    if (named == NULL)
        return -ESRCH;
    if (is_real_time(plain) && priority >= 1 && priority <= REAL_TIME_MAX)
        return -EPERM;
    if (!is_ordinary(plain) || priority != 0)
        return -EINVAL;
    const int before = named->options.policy;
    if (((before & ~SCHED_RESET_ON_FORK) == SCHED_IDLE && plain != SCHED_IDLE) ||
        (before & ~policy & SCHED_RESET_ON_FORK) != 0)
        return -EPERM;
    named->options.policy = policy;
    return 0;
}

int64_t call_sched_setparam(struct thread *thread, int id, guest_ptr parameters)
{
    const int64_t policy = call_sched_getscheduler(thread, id);

    return policy < 0 ? policy : call_sched_setscheduler(thread, id, (int)policy, parameters);
}

int64_t call_sched_getparam(struct thread *thread, int id, guest_ptr parameters)
{
    if (id < 0 || parameters == 0)
        return -EINVAL;
    if (options_of(thread, id) == NULL)
        return -ESRCH;
    return guest_write(thread, parameters, &(int){0}, sizeof(int));
}

int64_t call_sched_rr_get_interval(struct thread *thread, int id, guest_ptr interval)
{
    const int64_t policy = call_sched_getscheduler(thread, id);

    return policy < 0 ? policy : guest_write_time(thread, interval, 1, TIME_SLICE_NS);
}

int64_t call_sched_getaffinity(struct thread *thread, int id, uint32_t size, guest_ptr cores)
{
    const struct thread_options *const options = options_of(thread, id);

    if (size == 0 || size % sizeof(uint64_t) != 0)
        return -EINVAL;
    if (options == NULL)
        return -ESRCH;
    if (guest_write(thread, cores, &options->cores, sizeof(uint64_t)) != 0)
        return -EFAULT;
    return sizeof(uint64_t);
}

int64_t call_sched_setaffinity(struct thread *thread, int id, uint32_t size, guest_ptr cores)
{
    struct thread *const named = thread_named(thread, id);
    uint64_t wanted = 0;

    if (guest_read(thread, cores, &wanted, octo_min_u64(size, sizeof wanted)) != 0)
        return -EFAULT;
    if (named == NULL)
        return -ESRCH;
    if ((wanted & ALL_CORES) == 0)
        return -EINVAL;
    named->options.cores = wanted & ALL_CORES;
    return 0;
}

/* The vDSO and the processor give the same answer. */
int64_t call_getcpu(struct thread *thread, guest_ptr core, guest_ptr node)
{
    if (guest_write_if(thread, core, &(uint32_t){0}, sizeof(uint32_t)) != 0)
        return -EFAULT;
    return guest_write_if(thread, node, &(uint32_t){0}, sizeof(uint32_t));
}
