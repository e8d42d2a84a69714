/* This lets a thread compute until its next stop, and ends that at the limits on CPU time and
 * memory. */
#include "kernel/kernel.h"
#include "sim/programs/tracer/observe.h"
#include "sim/base/variables.h"
#include "sim/programs/tracer/state.h"
#include "sim/results/patience.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>

#define PROBE_MOST_NS   320000000u /* The time between two probes doubles up to this. */
#define WAITING_SECONDS 2u         /* of CPU time, after which a loop that only waits is endless */
#define WAITING_NS      (WAITING_SECONDS * OCTO_SECOND)
#define LONG_PROBE_NS   OCTO_SECOND /* The first long probe comes then, and others ever later. */
#define MEMORY_TICKS    8u          /* of the watchdog, between two looks at a process's size */

constexpr uint32_t PHASES_PART = 4; /* A loop's phases are followed for this part of its limit. */

static bool is_too_slow(struct traced_process *process, struct stop *stop)
{
    const uint64_t cpu_ns = process_cpu_ns(process->pid), now = clock_of(process)->monotonic_ns;
    const uint64_t full_ns = patience_scale(PATIENCE_SECOND, TRACER_SLOW_SECONDS * OCTO_SECOND);
    const uint64_t program = octo_hash(process->program, strlen(process->program), 0);

    if (now - process->marked_clock_ns >= OCTO_SECOND || cpu_ns < process->marked_cpu_ns) {
        patience_sufficed(PATIENCE_SECOND, process->used_ns);
        process->marked_clock_ns = now;
        process->marked_cpu_ns = cpu_ns;
    }
    process->used_ns = cpu_ns - process->marked_cpu_ns;
    stop->slow_seconds = (uint32_t)((process->used_ns + OCTO_SECOND / 2) / OCTO_SECOND);
    patience_tell(process->used_ns, full_ns, "%s has computed for %" PRIu32 " s", process->program,
                  stop->slow_seconds);
    stop->loop.is_early = process->used_ns <= full_ns;
    if (stop->loop.is_early && (process->used_ns <= patience_short(PATIENCE_SECOND, full_ns) ||
                                !patience_knows(PATIENCE_SECOND, program)))
        return false;
    patience_reached(PATIENCE_SECOND, program);
    return true;
}

static bool limit_is_met(const struct tracee *tracee, struct stop *stop)
{
    struct tracer *const tracer = tracee->process->tracer;
    const uint64_t tick = watchdog_ticks();

    stop->kind = STOP_LOST;
    if (tracee->lost || tick < tracer->memory_tick)
        return tracee->lost;
    tracer->memory_tick = tick + MEMORY_TICKS;
    processor_claim(!tracer->never_traps); /* if a fault or a fork has ended that */
    const bool large = memory_resident(tracee->tid) > (uint64_t)TRACER_MEMORY_MIB << 20;
    stop->kind = large ? STOP_MEMORY : STOP_SLOW;
    return large || is_too_slow(tracee->process, stop);
}

/* Runs a thread until it stops for the model, and returns 0, or until the watchdog stops it, and
 * returns the CPU time that it has used. */
static uint64_t run_watched(struct tracee *tracee, uint64_t limit_ns, struct stop *stop)
{
    for (watchdog_begin(tracee, limit_ns);; watchdog_continue(tracee)) {
        const int status = observed_resume(tracee);
        const uint64_t used_ns = watchdog_end();
        tracee_load(tracee);
        if (limit_is_met(tracee, stop))
            return 0;
        if (used_ns != 0 && WSTOPSIG(status) != SIGSTOP)
            race_undo(tracee, status);
        if (used_ns != 0 || stop_describe(tracee, status, stop))
            return used_ns;
    }
}

enum stopped_loops { LOOPS_ALL = 1, LOOPS_WAITING = 2, LOOPS_KNOWN = 4 };

static uint64_t loop_hash(const struct loop *loop)
{
    return octo_hash(loop->code, sizeof loop->code, octo_mix(loop->address) ^ loop->path);
}

/* Lets the thread go through the other phases of its loop, so that the result is the same from
 * whichever of them the samples were. Returns false if it has reached another stop. */
static bool phases_follow(struct tracee *tracee, struct loop_samples *samples, struct loop *loop,
                          struct stop *stop)
{
    uint64_t left_ns = tracer_endless_seconds() * OCTO_SECOND / PHASES_PART;

    for (bool goes_on = true; goes_on && left_ns > 0;) {
        loop_exits_arm(tracee, samples);
        const uint64_t before_ns = process_cpu_ns(tracee->process->pid);
        const bool stays = run_watched(tracee, left_ns, stop) != 0;
        left_ns -= octo_min_u64(left_ns, process_cpu_ns(tracee->process->pid) - before_ns);
        if (!loop_exits_disarm(tracee, samples,
                               !stays && stop->kind == STOP_FAULT &&
                                   stop->signal.si_signo == SIGTRAP &&
                                   stop->signal.si_code == SI_KERNEL))
            return stays;
        goes_on = loop_phase_add(tracee, samples, loop);
    }
    return true;
}

/* The thread may still reach another stop meanwhile. Returns false if it is to compute on.
 * `reasons` says which loops it is stopped in, as bits of enum stopped_loops. */
static bool run_sampled(struct tracee *tracee, unsigned reasons, struct loop_samples **samples,
                        struct stop *stop)
{
    struct loop loop = {};
    bool suffice = false;

    for (uint32_t tries = 0; tries < 2 * LOOP_SAMPLES && !suffice; tries++) {
        if (run_watched(tracee, watchdog_first_limit(), stop) == 0)
            return true;
        suffice = loop_sample(tracee, samples);
    }
    if (suffice)
        loop_locate(tracee, *samples, &loop);
    const bool waits = tracer_loop_only_counts(tracee, &loop);
    const bool stops = (reasons & LOOPS_ALL) != 0 || ((reasons & LOOPS_WAITING) != 0 && waits);
    if (stops && !waits && loop.period != 0 && !phases_follow(tracee, *samples, &loop, stop))
        return true;
    if ((reasons & LOOPS_ALL) != 0)
        patience_reached(PATIENCE_LOOP, loop_hash(&loop));
    loop.is_early =
        !stops && (reasons & LOOPS_KNOWN) != 0 && patience_knows(PATIENCE_LOOP, loop_hash(&loop));
    stop->kind = STOP_ENDLESS;
    stop->loop = loop;
    return stops || loop.is_early;
}

uint32_t tracer_endless_seconds(void)
{
    return variable_limit(VARIABLE_COMPUTE_SECONDS);
}

/* Returns true if the thread spins, and otherwise describes its stop.
 *
 * Only a thread that nothing else can release gets long probes. One precedes each description of a
 * loop, so real time does not choose between the two. */
static bool run_probed(struct tracee *tracee, bool may_wait, struct stop *stop)
{
    uint64_t limit_ns = watchdog_first_limit(), computed_ns = 0, peak_bytes = 0;
    uint64_t probed_ns = 0, sampled_ns = 0;

    tracee->has_long_turns = false;
    for (uint64_t used_ns; (used_ns = run_watched(tracee, limit_ns, stop)) != 0;) {
        const uint64_t full_ns = tracer_endless_seconds() * OCTO_SECOND;
        const uint64_t short_ns = patience_short(PATIENCE_LOOP, full_ns);
        computed_ns = memory_grows(tracee->tid, &peak_bytes) ? 0 : computed_ns + used_ns;
        const bool counts = !observed_is_slowed(tracee);
        const unsigned reasons =
            (counts && computed_ns >= full_ns ? LOOPS_ALL : 0u) |
            (counts && computed_ns >= octo_max_u64(short_ns, 2 * sampled_ns) ? LOOPS_KNOWN : 0u) |
            (may_wait && sampled_ns < WAITING_NS && computed_ns >= WAITING_NS ? LOOPS_WAITING : 0u);
        const bool is_long =
            !may_wait &&
            (reasons != 0 || computed_ns >= octo_max_u64(LONG_PROBE_NS, 4 * probed_ns));
        if (spin_probe(tracee, spin_is_likely(tracee, computed_ns) ? PROBE_THOROUGH : PROBE_SHORT))
            return true;
        tracee->has_long_turns = is_long && spin_probe(tracee, PROBE_LONG);
        if (tracee->has_long_turns)
            return true;
        struct loop_samples *samples = nullptr;
        const bool stops = reasons != 0 && run_sampled(tracee, reasons, &samples, stop);
        free(samples);
        if (stops)
            break;
        probed_ns = is_long ? computed_ns : probed_ns;
        sampled_ns = reasons != 0 ? octo_max_u64(sampled_ns, computed_ns) : sampled_ns;
        limit_ns *= limit_ns < PROBE_MOST_NS ? 2 : 1;
    }
    if (computed_ns != 0 && stop->kind <= STOP_FAULT)
        patience_sufficed(PATIENCE_LOOP, computed_ns + limit_ns);
    return false;
}

void tracer_run(struct tracee *tracee, const char *program, bool may_wait, struct stop *stop)
{
    octo_assert(tracee->length == 0);
    tracee->process->program = program;
    watches_arm(tracee);
    tracee->spins =
        (tracee->spins && spin_probe(tracee, tracee->has_long_turns ? PROBE_LONG : PROBE_SHORT)) ||
        run_probed(tracee, may_wait, stop);
    if (tracee->spins) {
        stop->kind = STOP_SPIN;
    } else if (stop->kind == STOP_ENDLESS || stop->kind == STOP_SLOW) {
        /* That time is undone, or ends the run. */
        tracee->process->used_ns = 0;
        tracee->process->marked_cpu_ns = process_cpu_ns(tracee->process->pid);
    }
    stop->address = tracee->registers.rip;
}
