/* The milder form of the fault apply-crash: the state machine reports a local failure. The process
 * goes on, and restarts its kernel.
 *
 *     apply              leaves its state without the command
 *     compact            is added to a state machine that has none
 *     freeze, snapshot   the latter drops some of its bytes, and may claim to be done */
#include "sim/machine/guard.h"
#include "sim/octo/server/state.h"

#define SEED_PPM      300000u /* This share of the runs with the fault has such failures, */
#define KERNEL_PPM    300000u /* in this share of the kernels, */
#define ENTRIES_AHEAD 64u     /* at most this far ahead when the node is ready. */
#define CALLS_AHEAD   4u

static struct machine *machine_stepping(void)
{
    return servers_of(guard_place()->world)->stepping;
}

/* Returns true if this kernel has a failure of the kind that the two details decide. */
static bool failure_drawn(struct machine *machine, uint8_t in_run, uint8_t in_kernel,
                          uint64_t *bits)
{
    struct octo_world *const world = machine->world;
    const struct octo_key seed = {.purpose = OCTO_DECIDE_SERVER, .detail = in_run};
    struct octo_key key = {.purpose = OCTO_DECIDE_SERVER,
                           .detail = in_kernel,
                           .actor = (uint8_t)machine->id,
                           .incarnation = machine->host->incarnation};

    if (!world_chance(world, &seed, SEED_PPM, false, bits))
        return false;
    key.attempt = world_attempt(world, &key);
    return world_chance(world, &key, KERNEL_PPM, false, bits);
}

static void failures_draw(struct machine *machine, octo_index last)
{
    struct octo_world *const world = machine->world;
    struct apply_failure *const failure = &machine->failure;
    /* A scenario that turns the fault on gets its crash first. */
    const bool crash_due =
        world->options.tuning.kinds[OCTO_FAULT_APPLY_CRASH] == OCTO_SIM_KIND_ON &&
        world->faults[OCTO_FAULT_APPLY_CRASH] == 0;
    uint64_t bits;

    if (world->quiet || crash_due ||
        !(machine_fault_on(world, OCTO_FAULT_APPLY_CRASH) ||
          feature_on(world, FEATURE_WHOLE_CONTEXT)))
        return;
    if (failure_drawn(machine, SERVER_DETAIL_APPLY_FAILS, SERVER_DETAIL_APPLY_FAILED, &bits))
        failure->target = last + 1 + octo_range(octo_mix(bits), ENTRIES_AHEAD);
    if (!failure_drawn(machine, SERVER_DETAIL_SAVE_FAILS, SERVER_DETAIL_SAVE_FAILED, &bits))
        return;
    failure->bits = octo_mix(bits);
    if (octo_mix(~bits) % 2 == 0)
        failure->compact_call = 1 + (uint32_t)octo_range(failure->bits, CALLS_AHEAD / 2);
    else
        failure->snapshot_call = 1 + (uint32_t)octo_range(failure->bits, CALLS_AHEAD);
}

static void fail(const struct octo_machine_context *context, const char *call, bool intact)
{
    struct machine *const machine = machine_stepping();

    machine->failure.failed = call;
    machine->failure.intact = intact;
    octo_machine_fail(context, OCTO_ERR_IO);
    record_fault(machine->world, OCTO_FAULT_APPLY_CRASH, machine->id, 0, context->index);
}

/* Counts a call, and returns true if it is the one that fails. */
static bool call_fails(uint32_t *countdown)
{
    return *countdown != 0 && --*countdown == 0 && !world_faults_off(guard_place()->world);
}

static void failing_apply(struct octo_machine_context *context, const uint8_t *command,
                          uint32_t size, struct octo_buffer *result)
{
    struct apply_failure *const failure = &machine_stepping()->failure;

    if (failure->target == 0 || context->index < failure->target ||
        world_faults_off(guard_place()->world)) {
        failure->real->apply(context, command, size, result);
        return;
    }
    failure->target = 0;
    fail(context, "apply", false);
}

static void failing_compact(struct octo_machine_context *context)
{
    struct apply_failure *const failure = &machine_stepping()->failure;

    if (failure->real->compact != NULL)
        failure->real->compact(context);
    if (call_fails(&failure->compact_call))
        fail(context, "compact", false);
}

static void failing_freeze(struct octo_machine_context *context)
{
    struct apply_failure *const failure = &machine_stepping()->failure;

    failure->real->freeze(context);
    if (call_fails(&failure->snapshot_call))
        fail(context, "freeze", true);
}

static bool failing_snapshot(const struct octo_machine_context *context, uint64_t *cursor,
                             struct octo_buffer *out)
{
    struct apply_failure *const failure = &machine_stepping()->failure;
    const bool done = failure->real->snapshot(context, cursor, out);

    if (!call_fails(&failure->snapshot_call))
        return done;
    fail(context, "snapshot", true);
    out->size = (failure->bits & 1) != 0 ? out->size / 2 : 0;
    return (failure->bits & 2) != 0;
}

void apply_failure_arm(struct machine *machine, const struct octo_event *event,
                       struct octo_effects *effects)
{
    struct apply_failure *const failure = &machine->failure;
    struct octo_machine *const failing = &failure->failing;

    if (event->kind == OCTO_EVENT_BOOT)
        *failure = (struct apply_failure){.real = effects->machine, .failing = *effects->machine};
    if (failure->target == 0 && failure->compact_call == 0 && failure->snapshot_call == 0)
        return;
    failing->apply = failing_apply;
    if (failure->compact_call != 0)
        failing->compact = failing_compact;
    if (failure->snapshot_call != 0 && failing->snapshot != NULL) {
        failing->snapshot = failing_snapshot;
        failing->freeze = octo_machine_freezes(failure->real) ? failing_freeze : NULL;
    }
    effects->machine = failing;
}

/* The host may still answer reads from an intact state, if the kernel asks for its next step. */
void apply_failure_stepped(struct machine *machine, const struct octo_event *event,
                           struct octo_effects *effects)
{
    struct apply_failure *const failure = &machine->failure;

    if (!machine->world->swarm.on[OCTO_FAULT_APPLY_CRASH])
        return;
    effects->machine = failure->real;
    if (machine->host->halted)
        failure->failed = NULL;
    if (failure->failed != NULL && !(failure->intact && effects->deadline <= event->now))
        BREACH(machine, STATE_MACHINE_SAFETY,
               ABOUT_STATE SAY_NODE " goes on, although its state machine has failed in %s",
               machine->id, failure->failed);
    for (uint32_t i = 0; i < effects->count; i++) {
        const struct octo_effect *const effect = &effects->items[i];
        if (effect->kind == OCTO_EFFECT_TRACE && effect->trace.kind == OCTO_TRACE_READY &&
            !machine->rollback.active)
            failures_draw(machine, effect->trace.words[2]);
    }
}
