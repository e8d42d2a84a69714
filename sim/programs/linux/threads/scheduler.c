/* One thread runs at a time, until it waits or is preempted. Each has a time at which it runs next,
 * and the world's queue orders them. Computing takes no virtual time.
 *
 * A thread's draws are keyed by its count of steps. A write to the terminal is no step: it draws
 * nothing and does not end a stretch, so that more logging leaves the schedule as it is. */
#include "sim/programs/linux/debug.h"
#include "sim/programs/linux/meter.h"
#include "sim/programs/linux/files/files.h"
#include "sim/programs/linux/threads/threads.h"
#include "sim/results/patience.h"
#include "sim/programs/linux/disk/disk_calls.h"
#include "sim/scenario/programs.h"

#include <inttypes.h>
#include <sys/syscall.h>

#define WAKE_NS          (40 * US)  /* A thread that is woken runs within this time. */
#define CALL_CPU_NS      US         /* Each stop counts as this much CPU time. */
#define PREEMPTION_NS    (300 * US) /* at most */
#define STREAK_STEPS     100u       /* A thread is preempted after so many stops in a row. */
#define STREAK_NS        (100 * US)
#define STREAK_WRITES    1000u /* The same holds for so many writes to the terminal. */
#define SPIN_NS          (500 * US) /* A thread that waits in a loop sleeps this much longer each time. */
#define SPIN_MOST_NS     (20 * OCTO_MS)
#define SPINS_LONG       3000u /* In a test, its sleeps grow again after this minute. */
#define SPINS_DOUBLING   16u
#define SPINS_PROBED     32u /* After so many stops in a row, a loop is probed less often. */
#define POLL_NS          25u /* After POLLS_FREE, each poll takes this much more than the last. */
#define POLL_MOST_NS     OCTO_MS
#define YIELD_POLLS      100u /* A yield counts as so many. */
#define READINGS         2000 /* of the clock, after which a thread yields */
#define READINGS_IDLE    250  /* once it only polls */
#define YOUNG_STEPS      100u
#define YOUNG_TEST_STEPS 1000u /* in a program that is tested alone */
#define FREE_READINGS    128u  /* of the time-stamp counter between two stops, at most */

/* A thread has one valid item. If it wants to run later than that, the item is queued again when it
 * comes, which spares the queue most of the timeouts that never expire. */
static void thread_schedule(struct thread *thread, octo_time_ns wake)
{
    struct linux_model *const model = model_of(thread);

    thread->wake = wake;
    if (wake >= thread->queued)
        return;
    thread->queued = wake;
    thread->token = ++model->serial;
    world_at_named(model->world, wake, ITEM_THREAD, thread->slot, thread->token,
                   (uint64_t)thread->computer->number << 32 | (uint64_t)thread->id);
}

static uint64_t step_draw(const struct thread *thread, enum draw purpose)
{
    return model_draw(thread->computer, purpose, (uint64_t)thread->id, thread->steps);
}

static uint64_t latency_ns(const struct thread *thread)
{
    return US + octo_range(step_draw(thread, DRAW_LATENCY), WAKE_NS);
}

void thread_wake(struct thread *thread)
{
    const octo_time_ns wake = model_of(thread)->world->now + latency_ns(thread) +
                              (thread->late_wakes > 0 ? thread->late_ns : 0);

    if (wake < thread->wake)
        thread_schedule(thread, wake);
}

void thread_delay(struct thread *thread, octo_time_ns ns)
{
    thread_schedule(thread, model_of(thread)->world->now + ns);
}

void thread_sleep(struct thread *thread, uint64_t ns)
{
    thread_schedule(thread,
                    computer_reaches(thread->computer, computer_clock(thread->computer) + ns));
}

void computer_wake(struct computer *computer, const struct file *file)
{
    for (const struct process *process = computer->processes; process != NULL;
         process = process->next) {
        for (struct thread *thread = process->threads; thread != NULL; thread = thread->next) {
            if (thread->wait == WAIT_COMPUTER ||
                (thread->wait == WAIT_FILE && file != NULL &&
                 (thread->file == file ||
                  (file->watches != NULL && epoll_is_ready(thread->file, thread)))))
                thread_wake(thread);
        }
    }
}

/* ---- Waiting --------------------------------------------------------------------------------- */

void thread_deadline(struct thread *thread, uint64_t time, bool wall)
{
    if (thread->retry)
        return;
    thread->deadline = time;
    thread->deadline_is_wall = wall;
}

void thread_timeout(struct thread *thread, uint64_t ns)
{
    thread_deadline(thread, ns == OCTO_NEVER ? ns : computer_clock(thread->computer) + ns, false);
}

int64_t thread_wait(struct thread *thread, enum wait wait, enum interruption interruption,
                    int64_t timed_out)
{
    const struct signal_action *const action =
        interruption == INTERRUPT_NEVER ? NULL : signal_interrupting(thread);

    octo_assert(wait != WAIT_NONE);
    octo_assert(wait != WAIT_FILE || thread->file != NULL);
    if (action != NULL)
        return interruption == INTERRUPT_MAY_RESTART && (action->flags & SA_RESTART) != 0 &&
                       thread->deadline == OCTO_NEVER
                   ? CALL_RESTARTS
                   : -EINTR;
    const uint64_t left = thread_time_left(thread);
    if (left == 0)
        return timed_out;
    thread->wait = wait;
    if (left != OCTO_NEVER)
        thread_sleep(thread, left + thread->options.slack_ns + latency_ns(thread));
    return CALL_WAITS;
}

/* ---- Running --------------------------------------------------------------------------------- */

static void stop_record(struct thread *thread, const char *what)
{
    struct linux_model *const model = model_of(thread);

    model->world->hash = record_chain(model->world->hash, thread->call.kind, thread->call.address);
    if (model->settings.traces_calls)
        text_request(model->world, thread->computer->node, "call", "%s %s[%d] %s at %#" PRIx64,
                     thread->computer->name, thread->name, thread->id, what, thread->call.address);
}

/* Time passes ever faster for a thread that only polls, or a second would take a million calls. */
static void thread_pace(struct thread *thread, uint32_t polls)
{
    thread->idle_polls += polls;
    if (thread->idle_polls <= POLLS_FREE)
        return;
    const uint64_t ns = octo_min_u64(thread->idle_polls * POLL_NS, POLL_MOST_NS);
    thread_charge(thread, ns);
    thread_sleep(thread, ns);
}

static void thread_spin(struct thread *thread)
{
    uint64_t ns = octo_min_u64(++thread->spins * SPIN_NS, SPIN_MOST_NS);

    if (thread->spins > SPINS_LONG &&
        test_kind_of(model_of(thread)->settings.inputs)->ends_with_command)
        ns <<= octo_min_u64((thread->spins - SPINS_LONG) / SPINS_DOUBLING, 16);
    stop_record(thread, "spins");
    thread_charge(thread, ns);
    thread_sleep(thread, ns);
}

/* A young thread has most preemptions, so each of its readings of the counter is a stop. */
static bool is_young(const struct thread *thread)
{
    return thread->steps <
           (model_of(thread)->settings.tests_threads ? YOUNG_TEST_STEPS : YOUNG_STEPS);
}

/* Some readings of a hot site remain stops. There the thread can be preempted, and time passes for
 * a loop that waits for the counter. */
static void counter_read(struct thread *thread)
{
    const struct address_space *const space = thread->process->space;
    const uint64_t address = thread->call.address;
    const struct map *const map = maps_find(space, address);

    stop_record(thread, "reads the time-stamp counter");
    const bool hot = space->users == 1 && map != NULL && map->inode != NULL && !map->shared &&
                     map->protection == (PROT_READ | PROT_EXEC) &&
                     tracer_counter_count(thread->tracee, map->inode->handle,
                                          map->offset + (address - map->start));
    thread->computer->clock->free_readings = octo_range(
        step_draw(thread, DRAW_PREEMPTION), 1 + (hot && !is_young(thread) ? FREE_READINGS : 0));
    tracer_counter(thread->tracee);
    thread_pace(thread, 1);
}

/* Says whether a process is the only one that can change its memory. */
static bool memory_is_own(const struct process *process)
{
    FOR_MAPS (map, process->space, ALL_ADDRESSES) {
        if (map->shared && map->inode != NULL && (map->stores || map->inode->writable))
            return false;
    }
    return process->space->users == 1;
}

/* Only another thread or a signal can end a loop that changes nothing, and each probe is slow. A
 * few remain, because the kernel also writes to memory, as when an asynchronous read completes. */
static bool still_spins(const struct thread *thread, bool is_latest)
{
    const struct linux_model *const model = model_of(thread);

    if (thread->call.kind != STOP_SPIN || thread->loop != NULL || thread->is_examined ||
        thread->call.address != tracer_address(thread->tracee))
        return false;
    if (is_latest && test_kind_of(model->settings.inputs)->ends_with_command)
        return true;
    return (thread->spins > SPINS_PROBED || thread->process->threads->next == NULL) &&
           (thread->spins % SPINS_PROBED != 0 || (thread->spins & (thread->spins - 1)) != 0) &&
           thread->process->stepped == thread->id && memory_is_own(thread->process);
}

/* Runs a thread through a stretch (threads.h). `is_latest`: no other has run since its last. */
static void thread_compute(struct thread *thread, bool is_latest)
{
    struct stop *const stop = &thread->call;
    const bool continues = thread->logged;

    thread->logged = false;
    if (still_spins(thread, is_latest) || (!continues && preemption_at_start(thread)))
        return;
    preemption_leave(thread);
    named_follow(thread);
    const uint64_t from = tracer_address(thread->tracee);
    for (loops_begin(thread);;) {
        breakpoints_watch(thread);
        tracer_run(thread->tracee, thread->process->name, loop_may_wait(thread), stop);
        meter_stop(thread);
        if (stop->kind == STOP_ENDLESS && loop_learn(thread))
            continue;
        struct breakpoint *const breakpoint = breakpoint_reached(thread);
        if (breakpoint == NULL && breakpoint_copy_repair(thread))
            continue;
        const bool watched = stop_is_watched(stop);
        if (breakpoint == NULL && !watched)
            break;
        if ((watched ? tracer_watched(thread->tracee, WATCH_OF_LOOPS) == stop->address
                     : (breakpoint->owners & FOR_LOOP) != 0) &&
            loop_reached(thread)) {
            tracer_jump(thread->tracee, stop->address);
            stop->kind = STOP_SPIN;
            break;
        }
        if (breakpoint != NULL && preemption_at_site(thread, breakpoint))
            break;
        if (!watched && breakpoint->owners != 0)
            (void)thread_execute(thread);
    }
    loops_end(thread);
    if (stop->kind == STOP_CALL)
        preemption_before_call(thread, from);
}

/* Runs a thread to its next stop. It returns false unless that is a system call. */
static bool thread_advance(struct thread *thread, bool is_latest)
{
    struct computer *const computer = thread->computer;
    struct stop *const stop = &thread->call;
    char place[PLACE_BYTES];

    pages_guard(thread);
    linux_moment_tell(thread, LINUX_STRETCH_BEGINS);
    thread_compute(thread, is_latest);
    thread->process->stepped = thread->id;
    linux_moment_tell(thread, LINUX_STRETCH_ENDS);
    thread->spins = stop->kind == STOP_SPIN ? thread->spins : 0;
    processor_gap_report(thread);
    thread->steps++;
    thread_charge(thread, CALL_CPU_NS);
    computer->model->world->events++;
    switch (stop->kind) {
    case STOP_CALL:
        thread->deadline = OCTO_NEVER;
        thread->deadline_is_wall = thread->continued = thread->found_nothing = false;
        thread->progress = 0;
        return true;
    case STOP_COUNTER:
        counter_read(thread);
        break;
    case STOP_FAULT:
        stop_record(thread, "faults");
        if (pages_fault(thread, &stop->signal))
            signal_fault(thread, &stop->signal);
        break;
    case STOP_SPIN:
        thread_spin(thread);
        break;
    case STOP_PREEMPTED:
        stop_record(thread, "is preempted");
        break;
    case STOP_ENDLESS:
        loop_report(thread, &stop->loop);
        break;
    case STOP_SLOW:
        (void)model_undecided(thread,
                              "computes for %u s in one second of virtual time, lately in %s; give "
                              "it less work, or let it sleep while it waits%s",
                              stop->slow_seconds, place_name(thread->process, stop->address, place),
                              stop->loop.is_early ? PATIENCE_CLAUSE : "");
        break;
    case STOP_MEMORY:
        (void)model_undecided(thread, "uses more than %u MiB of memory", TRACER_MEMORY_MIB);
        break;
    case STOP_LOST:
        (void)model_undecided(thread, "cannot go on: %s", tracer_loss(thread->tracee));
        break;
    }
    return false;
}

static void call_finish(struct thread *thread, int64_t result)
{
    struct file *const file = thread->file;

    octo_assert(result != CALL_WAITS);
    call_record(thread, result);
    thread->retry = false;
    thread->awaited = 0;
    thread->file = NULL;
    if (file != NULL)
        file_release(file);
    if (result == CALL_SETTLED || thread->process == NULL)
        return;
    if (thread->restores_mask && result != -EINTR) {
        thread->mask = thread->saved_mask;
        thread->restores_mask = false;
    }
    if (result == CALL_RESTARTS)
        tracer_repeat(thread->tracee, thread->call.number);
    else
        tracer_return(thread->tracee, result);
}

/* This is no line of a plan, so a failure that needs it can name no function. A test has enough
 * preemptions without it. */
static void thread_preempt_maybe(struct thread *thread)
{
    const struct linux_settings *const settings = &model_of(thread)->settings;
    const uint64_t bits = step_draw(thread, DRAW_PREEMPTION);

    if (settings->preempts && test_kind_of(settings->inputs)->has_stalls)
        return;
    if (octo_strikes(bits, model_of(thread)->preemption_ppm))
        thread_sleep(thread, 1 + octo_range(octo_mix(bits), PREEMPTION_NS));
}

/* A call that only asks for the time, or about the thread itself, counts as a poll that finds
 * nothing. */
static void call_pace(struct thread *thread, int64_t result, bool waited)
{
    switch (thread->call.number) {
    case SYS_sched_yield:
        thread_pace(thread, YIELD_POLLS);
        return;
    case SYS_clock_gettime:
    case SYS_gettimeofday:
    case SYS_getrusage:
    case SYS_times:
    case SYS_getpid:
    case SYS_getppid:
    case SYS_gettid:
    case SYS_rt_sigprocmask:
        thread_pace(thread, 1);
        return;
    default:
        if (!waited && (thread->found_nothing || result == -EAGAIN || result == -ENOENT ||
                        result == -ETIMEDOUT || (thread->call.number == SYS_wait4 && result == 0)))
            thread_pace(thread, 1);
        else
            thread->idle_polls = 0;
    }
}

/* Takes a thread through one stop. */
static void thread_step(struct thread *thread)
{
    struct process *const process = thread->process;
    const bool waited = thread->retry, is_latest = model_of(thread)->stepping == thread;

    octo_assert(!process->stopped);
    model_of(thread)->stepping = thread;
    if (!waited) {
        if (process->has_cpu_timers)
            timers_cpu_check(process);
        limits_cpu_check(process);
        signals_deliver(thread);
        if (thread->process == NULL || process->stopped || !thread_advance(thread, is_latest))
            return;
    }
    process->stepped = thread->id;
    thread->wait = WAIT_NONE;
    int64_t result = call_perform(thread);
    thread->retry = result == CALL_WAITS;
    if (thread->retry && !waited)
        thread->waits.began = model_of(thread)->world->now;
    if (thread->retry)
        return;
    if (waited) {
        thread->waits.longest_ns = octo_max_u64(thread->waits.longest_ns,
                                                model_of(thread)->world->now - thread->waits.began);
        thread->waits.count++;
    }
    const bool put_back = thread->put_back;
    thread->put_back = false;
    thread->waited = waited;
    call_finish(thread, put_back ? CALL_RESTARTS : result);
    if (thread->process == NULL)
        return;
    rounds_note(thread, put_back ? CALL_RESTARTS : result, waited);
    if (thread->logged) {
        thread->steps--;
        return;
    }
    if (!waited)
        thread_preempt_maybe(thread);
    call_pace(thread, result, waited);
    spin_pace(thread, put_back ? CALL_RESTARTS : result, waited);
}

void linux_interrupt(struct linux_model *model)
{
    model->interrupted = true;
}

static void thread_turn(struct thread *thread)
{
    struct linux_model *const model = model_of(thread);
    struct octo_world *const world = model->world;

    thread->wake = OCTO_NEVER;
    thread->late_wakes -= thread->late_wakes > 0;
    container_enter(thread->computer);
    disk_advance(thread->computer);
    (void)computer_wall(thread->computer); /* This sets the clocks that programs read. */
    thread->computer->clock->budget =
        thread->idle_polls * POLL_NS < POLL_MOST_NS ? READINGS : READINGS_IDLE;
    thread->computer->clock->until_slow = TRACER_SLOW_PERIOD;
    if (is_young(thread))
        thread->computer->clock->free_readings = 0;
    model->interrupted = false;
    for (uint32_t steps = 0, writes = 0; steps < STREAK_STEPS && !model->interrupted;) {
        if (thread->process->stopped)
            return;
        thread_step(thread);
        linux_moment_tell(thread, LINUX_STOP_HANDLED);
        if (thread->process == NULL || thread->retry || thread->wake != OCTO_NEVER || world->over ||
            thread->computer->powerless)
            return;
        if (!thread->logged) {
            steps++;
        } else if (++writes == STREAK_WRITES) {
            thread_sleep(thread, STREAK_WRITES * CALL_CPU_NS);
            return;
        }
    }
    thread_sleep(thread, STREAK_NS);
}

static void thread_run(struct thread *thread)
{
    meter_turn_begin(thread);
    thread_turn(thread);
    meter_turn_end();
}

void thread_item(struct linux_model *model, const struct octo_item *item)
{
    struct thread *const thread = model->threads[item->subject];
    struct octo_world *const world = model->world;

    if (thread == NULL || thread->token != item->token || thread->computer->powerless)
        return;
    const octo_node_id node = thread->computer->node;
    octo_assert(thread->process != NULL);
    const bool pauses = thread->process->owner != LINUX_VISITOR;
    const octo_time_ns resumes =
        octo_max_u64(thread->computer->paused_until, thread->process->held_until);
    octo_assert(thread->slot == item->subject);
    thread->queued = OCTO_NEVER;
    if (thread->wake > world->now)
        thread_schedule(thread, thread->wake);
    else if (pauses && node != 0 && host_is_paused(world, node))
        thread_schedule(thread, world->hosts[node].paused_until + latency_ns(thread));
    else if (pauses && world->now < resumes)
        thread_schedule(thread, resumes + latency_ns(thread));
    else if (!rounds_are_exhausted(thread) && !calls_are_exhausted(thread))
        thread_run(thread);
}
