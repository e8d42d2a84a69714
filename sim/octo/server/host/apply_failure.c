/* The milder form of the fault apply-crash: the state machine reports a local failure, and leaves
 * its state without the command. The oracles would notice any later use of that state. The process
 * goes on, and restarts its kernel. */
#include "sim/machine/guard.h"
#include "sim/octo/server/state.h"

#define SEED_PPM      300000u /* This share of the runs with the fault has such failures, */
#define KERNEL_PPM    300000u /* in this share of the kernels, */
#define ENTRIES_AHEAD 64u     /* at most this far ahead when the node is ready. */

static void failure_draw(struct machine *machine, octo_index last)
{
    struct octo_world *const world = machine->world;
    const struct octo_key seed = {.purpose = OCTO_DECIDE_SERVER,
                                  .detail = SERVER_DETAIL_APPLY_FAILS};
    struct octo_key key = {.purpose = OCTO_DECIDE_SERVER,
                           .detail = SERVER_DETAIL_APPLY_FAILED,
                           .actor = (uint8_t)machine->id,
                           .incarnation = machine->host->incarnation};
    /* A scenario that turns the fault on gets its crash first. */
    const bool crash_due =
        world->options.tuning.kinds[OCTO_FAULT_APPLY_CRASH] == OCTO_SIM_KIND_ON &&
        world->faults[OCTO_FAULT_APPLY_CRASH] == 0;
    uint64_t bits;

    if (world->quiet || crash_due || !machine_fault_on(world, OCTO_FAULT_APPLY_CRASH) ||
        !world_chance(world, &seed, SEED_PPM, false, &bits))
        return;
    key.attempt = world_attempt(world, &key);
    if (world_chance(world, &key, KERNEL_PPM, false, &bits))
        machine->failure.target = last + 1 + octo_range(octo_mix(bits), ENTRIES_AHEAD);
}

static void failing_apply(struct octo_machine_context *context, const uint8_t *command,
                          uint32_t size, struct octo_buffer *result)
{
    struct octo_world *const world = guard_place()->world;
    struct machine *const machine = servers_of(world)->stepping;
    struct apply_failure *const failure = &machine->failure;

    if (failure->target == 0 || context->index < failure->target || world_faults_off(world)) {
        failure->real->apply(context, command, size, result);
        return;
    }
    failure->target = 0;
    failure->failed = context->index;
    context->failure = OCTO_ERR_IO;
    record_fault(world, OCTO_FAULT_APPLY_CRASH, machine->id, 0, context->index);
}

void apply_failure_arm(struct machine *machine, const struct octo_event *event,
                       struct octo_effects *effects)
{
    struct apply_failure *const failure = &machine->failure;

    if (event->kind == OCTO_EVENT_BOOT)
        *failure = (struct apply_failure){.real = effects->machine, .failing = *effects->machine};
    failure->failing.apply = failing_apply;
    if (failure->target != 0)
        effects->machine = &failure->failing;
}

void apply_failure_stepped(struct machine *machine, struct octo_effects *effects)
{
    struct apply_failure *const failure = &machine->failure;

    if (!machine->world->swarm.on[OCTO_FAULT_APPLY_CRASH])
        return;
    effects->machine = failure->real;
    if (failure->failed != 0 && !machine->host->halted)
        BREACH(machine, STATE_MACHINE_SAFETY,
               ABOUT_STATE SAY_NODE
               " goes on, although its state machine has failed in entry " SAY_ENTRY,
               machine->id, failure->failed);
    failure->failed = 0;
    for (uint32_t i = 0; i < effects->count; i++) {
        const struct octo_effect *const effect = &effects->items[i];
        if (effect->kind == OCTO_EFFECT_TRACE && effect->trace.kind == OCTO_TRACE_READY &&
            !machine->rollback.active)
            failure_draw(machine, effect->trace.words[2]);
    }
}
