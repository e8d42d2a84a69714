/* A restart often cures a node that is stuck, and so hides its bug from the end of the run. Some
 * seeds therefore draw no restart of a node that has stopped answering. */
#include "sim/programs/faults/faults.h"
#include "sim/scenario/quirks.h"

#define SPARING_PPM 333000u
#define SILENT_NS   OCTO_SECOND

/* What the scenario asks for has to occur. */
static bool is_demanded(const struct octo_world *world, enum octo_fault kind)
{
    return world->options.crash_cycles > 0 ||
           (kind < OCTO_FAULT_COUNT && programs_claim(&world->options, kind) &&
            world->faults[kind] < world_required(world, kind));
}

bool stuck_node_is_spared(const struct octo_world *world, octo_node_id id, enum octo_fault kind)
{
    const struct programs_run *const run = run_of(world);
    const octo_time_ns since = run->census->streaks.failing_since[id];

    return since > run->computers[id].started && world->now >= since + SILENT_NS &&
           node_of(world, id)->state == NODE_RUNNING && !is_demanded(world, kind) &&
           !has_quirk(&world->options, QUIRK_STUCK_NODES_ARE_RESTARTED) &&
           swarm_chance(run->policies->decider, ITEM_SPARING, SPARING_PPM);
}
