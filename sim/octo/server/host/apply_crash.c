/* The fault apply-crash: a process dies while it applies an entry, up to three times in a row.
 *
 * The oracles need whole steps. The kernel therefore finishes its step, but none of the effects is
 * executed, and the record keeps what it held during the entry. */
#include "sim/faults/exempt.h"
#include "sim/octo/server/state.h"

#include <inttypes.h>

#define CRASH_PPM     300000u /* This share of the processes meets such an entry, */
#define ENTRIES_AHEAD 64u     /* which is at most this far ahead when the node is ready. */
#define DOWN_NS       (50 * OCTO_MS)

static void crash_draw(struct machine *machine, octo_index last)
{
    struct octo_world *const world = machine->world;
    const struct octo_key key = {.purpose = OCTO_DECIDE_SERVER,
                                 .detail = SERVER_DETAIL_APPLY_CRASH,
                                 .actor = (uint8_t)machine->id,
                                 .incarnation = machine->host->incarnation};
    const bool forced = world->options.tuning.kinds[OCTO_FAULT_APPLY_CRASH] == OCTO_SIM_KIND_ON &&
                        world->faults[OCTO_FAULT_APPLY_CRASH] == 0;
    uint64_t bits;

    if (machine->crash.left > 0 || world->quiet ||
        !machine_fault_on(world, OCTO_FAULT_APPLY_CRASH) ||
        !world_chance(world, &key, CRASH_PPM, forced, &bits))
        return;
    machine->crash.target = last + 1 + octo_range(octo_mix(bits), ENTRIES_AHEAD);
    machine->crash.left = 1 + (uint32_t)octo_range(octo_mix(~bits), 3);
}

/* The kernel reads the stopwatch after each entry, while the record still names it. */
octo_time_ns apply_crash_stopwatch(void *context)
{
    struct machine *const machine = context;
    struct apply_crash *const crash = &machine->crash;
    const struct octo_effects *const effects = replicas_of(machine->world)->stepping;

    for (uint32_t i = crash->left > 0 && effects != NULL ? effects->count : 0; i > 0; i--) {
        const struct octo_effect *const effect = &effects->items[i - 1];
        if (effect->kind != OCTO_EFFECT_TRACE || effect->trace.kind != OCTO_TRACE_APPLY)
            continue;
        if (crash->dying == 0 && effect->trace.words[0] >= crash->target &&
            !world_faults_off(machine->world)) {
            crash->dying = crash->target = effect->trace.words[0];
            crash->at_death = crash->record;
        }
        break;
    }
    return replica_stopwatch(machine->world);
}

/* Damage of any age may have cost the node its snapshot. A new one may also fail if a leader has
 * sent a damaged one. */
static bool snapshot_owed(struct machine *machine)
{
    return !exempt(machine->world, CHECK_APPLY_RETRY,
                   machine->crash.failed ? EVERY_NODE : 1u << machine->id,
                   HARM_DISK_FAULTY | HARM_DATA_LOST, 0);
}

static void trace_judge(struct machine *machine, const struct octo_trace *trace, bool *announced)
{
    struct apply_crash *const crash = &machine->crash;
    const octo_index index = trace->words[0];
    struct octo_node_view view;

    if (trace->kind == OCTO_TRACE_READY) {
        crash->named = crash->failed = crash->announced = false;
        crash_draw(machine, trace->words[2]);
    } else if (trace->kind == OCTO_TRACE_APPLY_CRASHED) {
        crash->named = true;
        if (index != crash->index || trace->words[3] != crash->times)
            BREACH(machine, LIVENESS,
                   SAY_NODE " claims %" PRIu64 " crashes in entry " SAY_ENTRY " wrongly",
                   machine->id, trace->words[3], index);
    } else if (trace->kind == OCTO_TRACE_SNAPSHOT_FAILED) {
        crash->failed = true;
    } else if (trace->kind == OCTO_TRACE_APPLY_RETRY) {
        *announced = true;
    } else if (trace->kind == OCTO_TRACE_APPLY && index == crash->index) {
        if (!crash->named || !crash->announced)
            BREACH(machine, LIVENESS,
                   ABOUT_STATE SAY_NODE " applies entry " SAY_ENTRY " again before it has named it",
                   machine->id, index);
        else if (snapshot_owed(machine) && replica_look(machine->world, machine->id, &view) &&
                 view.snapshot + 1 < index)
            BREACH(machine, BACKUP,
                   ABOUT_SNAPSHOT SAY_NODE " applies entry " SAY_ENTRY " again without a snapshot",
                   machine->id, index);
    }
}

void apply_crash_stepped(struct machine *machine, const struct octo_node *node,
                         const struct octo_effects *effects)
{
    struct octo_world *const world = machine->world;
    struct apply_crash *const crash = &machine->crash;
    const struct octo_shim_options *const options = &machine->process.settings.options;
    const uint64_t owner = octo_apply_owner(options->cluster_id, options->node_id);
    bool announced = false;
    struct octo_node_view view;

    if (!world->swarm.on[OCTO_FAULT_APPLY_CRASH])
        return;
    if (crash->owner != owner) /* The machine is another node now. */
        crash->index = 0;
    crash->owner = owner;
    for (uint32_t i = 0; i < effects->count && !world->over; i++) {
        if (effects->items[i].kind == OCTO_EFFECT_TRACE)
            trace_judge(machine, &effects->items[i].trace, &announced);
    }
    crash->announced = crash->announced || announced;
    if (crash->dying == 0 || world->over) {
        octo_node_look(node, &view);
        crash->index = view.applied >= crash->index ? 0 : crash->index;
        return;
    }
    crash->times = crash->dying == crash->index ? crash->times + 1 : 1;
    crash->index = crash->dying;
    crash->record = crash->at_death;
    crash->dying = 0;
    crash->left--;
    host_crash(world, machine->id, false, OCTO_FAULT_APPLY_CRASH);
    world_at(world, world->now + DOWN_NS, OCTO_ITEM_START, machine->id, machine->host->incarnation);
}
