/* This replaces what a node runs or has: its release, its disk, or the node itself by a spare. */
#include "sim/programs/faults/faults.h"

/* ---- Releases -------------------------------------------------------------------------------- */

void release_change(struct octo_world *world, octo_node_id id, bool upgrades, octo_time_ns down)
{
    struct programs_run *const run = run_of(world);

    node_of(world, id)->upgraded = upgrades;
    linux_upgrade(run->model, id, upgrades);
    cluster_count(world, upgrades ? PROGRAMS_UPGRADE : PROGRAMS_ROLLBACK);
    output_trace(world, id, "release", "is %s to release %d", upgrades ? "upgraded" : "rolled back",
                 1 + upgrades);
    if (!world->hosts[id].up)
        return;
    run->cluster->rolling = id;
    harms_add(world, id, HARM_STOP, world->now);
    node_terminate(world, id, down);
}

/* A step that keeps the node down does not hold up the others. */
static bool has_settled(const struct octo_world *world, octo_node_id id)
{
    const octo_time_ns settle = programs_value(world, PROGRAMS_SETTLE);

    return world->hosts[id].held || steps_affect(world, id, OCTO_SIM_STOP) ||
           (node_works(world, id) && world->now >= run_of(world)->computers[id].started + settle);
}

void release_roll(struct octo_world *world, uint32_t nodes, bool upgrades)
{
    struct cluster_run *const own = run_of(world)->cluster;
    const uint32_t later = nodes & (nodes - 1);

    own->to_upgrade = (own->to_upgrade & ~nodes) | (upgrades ? later : 0);
    own->to_roll_back = (own->to_roll_back & ~nodes) | (upgrades ? 0 : later);
    (void)fault_inject(world,
                       &(struct fault){.origin = FROM_STEP,
                                       .action = upgrades ? OCTO_SIM_UPGRADE : OCTO_SIM_ROLL_BACK,
                                       .kind = OCTO_FAULT_COUNT,
                                       .node = nodes_nth(nodes, 0),
                                       .length_ns = FAULT_RESTART_NS});
}

void release_look(struct octo_world *world)
{
    struct cluster_run *const own = run_of(world)->cluster;

    if (own->rolling != 0 && has_settled(world, own->rolling))
        own->rolling = 0;
    if (own->rolling == 0 && own->to_roll_back != 0)
        release_roll(world, own->to_roll_back, false);
    else if (own->rolling == 0 && own->to_upgrade != 0)
        release_roll(world, own->to_upgrade, true);
}

/* With it, at most `stop-budget` nodes of its role may be down, paused or not yet settled. */
bool release_may_change(const struct octo_world *world, octo_node_id id)
{
    uint32_t away = 1;

    for (uint32_t rest = roles_peers(world, id) & ~(1u << id); rest != 0; rest &= rest - 1) {
        const octo_node_id other = nodes_nth(rest, 0);
        away += !node_works(world, other) || !has_settled(world, other);
    }
    return !world->hosts[id].held && node_works(world, id) && has_settled(world, id) &&
           away <= programs_counts(&world->options, id).stop_budget;
}

/* ---- Empty disks ----------------------------------------------------------------------------- */

/* The simulator cannot see when a node has caught up, so it counts for the rest of the run. */
bool erase_allowed(const struct octo_world *world, uint32_t nodes)
{
    const uint32_t erased = run_of(world)->cluster->erased | nodes;
    bool allowed = true;

    for (octo_node_id id = 1; id <= world->options.node_count; id++)
        allowed &= host_count(erased & programs_peers(&world->options, id)) <=
                   programs_counts(&world->options, id).erase_budget;
    return allowed && damage_allowed(world, nodes);
}

/* Its next start is like that of a new computer. */
static void disk_replace(struct octo_world *world, octo_node_id id)
{
    node_of(world, id)->set_up = false;
    node_of(world, id)->joins = true;
}

void node_erase(struct octo_world *world, octo_node_id id, octo_time_ns down)
{
    struct programs_run *const run = run_of(world);

    run->cluster->erased |= 1u << id;
    harms_add(world, id, HARM_STOP, world->now);
    if (world->hosts[id].up)
        node_stopped(world, id, down, "it is killed, and its disk is replaced by an empty one");
    else
        node_keep_down(world, id, down);
    disk_replace(world, id);
}

/* ---- Spares ---------------------------------------------------------------------------------- */

/* A node that is still stopping is killed first. */
void spare_start(struct octo_world *world, octo_node_id id)
{
    if (!world->hosts[id].held)
        return;
    if (world->hosts[id].up)
        node_stopped(world, id, 0, "it is killed, because it is needed again");
    disk_replace(world, id);
    world->hosts[id].held = false;
    world->roles.off &= (uint16_t) ~(1u << id);
    output_trace(world, id, "spare", "is put into service, with an empty disk");
    node_of(world, id)->down_until = node_of(world, id)->waits_until = 0;
    node_start_if_due(world, id);
}

void spare_stop(struct octo_world *world, octo_node_id id)
{
    struct programs_run *const run = run_of(world);

    if (world->hosts[id].held)
        return;
    world->hosts[id].held = true;
    world->roles.off |= (uint16_t)(1u << id);
    run->computers[id].leaves_until = 0;
    run->computers[id].is_joining = false;
    run->leader = run->leader == id ? 0 : run->leader;
    output_trace(world, id, "spare", "is taken out of service");
    node_terminate(world, id, 1);
}
