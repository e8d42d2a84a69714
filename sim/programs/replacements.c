/* This replaces what a node runs or has: its release, its disk, or the node itself by a spare. */
#include "sim/faults/schedule.h"
#include "sim/programs/state.h"

#define RESTART_NS    (100 * OCTO_MS)
#define ROLLBACK_PART 3u /* A rollback begins at a third of its rate, so that upgrades get far. */

/* ---- Releases -------------------------------------------------------------------------------- */

static void release_change(struct octo_world *world, octo_node_id id, bool upgrades,
                           octo_time_ns down)
{
    struct programs_run *const run = run_of(world);

    run->computers[id].upgraded = upgrades;
    cluster_count(world, upgrades ? PROGRAMS_UPGRADE : PROGRAMS_ROLLBACK);
    output_trace(world, id, "release", "is %s to release %d", upgrades ? "upgraded" : "rolled back",
                 1 + upgrades);
    if (!world->hosts[id].up)
        return;
    run->cluster.rolling = id;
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

static void waiting_take(struct octo_world *world, uint32_t nodes, bool upgrades)
{
    const octo_node_id id = nodes_nth(nodes, 0);

    run_of(world)->cluster.waiting[upgrades] &= ~(1u << id);
    release_change(world, id, upgrades, RESTART_NS);
}

void release_step(struct octo_world *world, uint32_t nodes, bool upgrades)
{
    struct cluster_run *const own = &run_of(world)->cluster;

    own->waiting[upgrades] |= nodes;
    own->waiting[!upgrades] &= ~nodes;
    waiting_take(world, nodes, upgrades);
}

void release_look(struct octo_world *world)
{
    struct cluster_run *const own = &run_of(world)->cluster;

    if (own->rolling != 0 && has_settled(world, own->rolling))
        own->rolling = 0;
    if (own->rolling == 0 && (own->waiting[0] | own->waiting[1]) != 0)
        waiting_take(world, own->waiting[own->waiting[0] == 0], own->waiting[0] == 0);
}

/* With it, at most `stop-budget` nodes of its role may be down, paused or not yet settled. */
static bool may_change(const struct octo_world *world, octo_node_id id, bool upgrades)
{
    uint32_t away = 1;

    for (uint32_t rest = roles_peers(world, id) & ~(1u << id); rest != 0; rest &= rest - 1) {
        const octo_node_id other = nodes_nth(rest, 0);
        away += !node_works(world, other) || !has_settled(world, other);
    }
    return !world->hosts[id].held && node_works(world, id) && has_settled(world, id) &&
           run_of(world)->computers[id].upgraded != upgrades &&
           away <= programs_counts(&world->options, id).stop_budget;
}

void release_inject(struct octo_world *world, const struct octo_plan_line *line)
{
    const bool upgrades = plan_line_value(line, VALUE_HOW) != 0;

    if (!may_change(world, line->key.actor, upgrades))
        return;
    plan_injected(world, line);
    release_change(world, line->key.actor, upgrades,
                   plan_line_has(line, VALUE_DOWN) ? plan_line_value(line, VALUE_DOWN)
                                                   : RESTART_NS);
}

/* Decides whether the next change is a rollback. One that has begun goes on until no node has the
 * new release. One that the scenario turns on begins in the second half of the faults at the
 * latest. */
static bool rolls_back(struct octo_world *world, uint32_t upgraded, bool late, uint64_t bits)
{
    struct cluster_run *const own = &run_of(world)->cluster;

    own->rolling_back =
        upgraded != 0 && (own->rolling_back || (late && cluster_missed(world, PROGRAMS_ROLLBACK)) ||
                          octo_strikes(bits, own->ppm[PROGRAMS_ROLLBACK] / ROLLBACK_PART));
    return own->rolling_back;
}

/* An upgrade that the scenario turns on hurries once a third of the faults is over, so that it can
 * reach every node. */
void release_draw(struct octo_world *world, uint64_t bits)
{
    const struct programs_run *const run = run_of(world);
    const struct octo_swarm *const swarm = &world->swarm;
    const octo_time_ns length = swarm->faults_to_ns - swarm->faults_from_ns;
    const octo_time_ns passed = world->now - swarm->faults_from_ns;
    const struct programs_request *const request = &run->programs->cluster.faults[PROGRAMS_UPGRADE];
    const bool hurries = request->kind == OCTO_SIM_KIND_ON && passed >= length / 3 &&
                         (request->ppm == 0 || cluster_missed(world, PROGRAMS_UPGRADE));
    uint32_t upgraded = 0, ready = 0;

    for (octo_node_id id = 1; id <= world->options.node_count; id++)
        upgraded |= (uint32_t)run->computers[id].upgraded << id;
    const uint32_t nodes = roles_in_service(world) & ~(uint32_t)world->roles.spared;
    const bool upgrades =
        !rolls_back(world, upgraded & nodes, passed >= length / 2, schedule_part(bits, PART_KIND));
    if (upgrades && !hurries && !octo_strikes(bits, run->cluster.ppm[PROGRAMS_UPGRADE]))
        return;
    for (octo_node_id id = 1; id <= world->options.node_count; id++)
        ready |= (uint32_t)may_change(world, id, upgrades) << id;
    struct octo_plan_line line = plan_timed_line(
        OCTO_DECIDE_RELEASE, 0, nodes_pick(ready & nodes, schedule_part(bits, PART_TARGET)));
    plan_line_set(&line, VALUE_HOW, upgrades);
    plan_line_set(&line, VALUE_DOWN, 1 + crash_down(world, schedule_part(bits, PART_LENGTH)) / 4);
    if (line.key.actor != 0)
        release_inject(world, &line);
}

/* ---- Empty disks ----------------------------------------------------------------------------- */

/* The simulator cannot see when a node has caught up, so it counts for the rest of the run. */
bool erase_allowed(const struct octo_world *world, uint32_t nodes)
{
    const uint32_t erased = run_of(world)->cluster.erased | nodes;
    bool allowed = true;

    for (octo_node_id id = 1; id <= world->options.node_count; id++)
        allowed &= host_count(erased & programs_peers(&world->options, id)) <=
                   programs_counts(&world->options, id).erase_budget;
    return allowed && damage_allowed(world, nodes);
}

/* Its next start is like that of a new computer. */
static void disk_replace(struct octo_world *world, octo_node_id id)
{
    run_of(world)->computers[id].set_up = false;
    run_of(world)->computers[id].joins = true;
}

void node_erase(struct octo_world *world, octo_node_id id, octo_time_ns down)
{
    struct programs_run *const run = run_of(world);

    run->cluster.erased |= 1u << id;
    record_fault(world, OCTO_FAULT_DISK_WIPE, id, 0, world->hosts[id].incarnation);
    harms_add(world, id, HARM_STOP, world->now);
    run->computers[id].down_ns = down;
    if (world->hosts[id].up)
        node_stopped(world, id, "it is killed, and its disk is replaced by an empty one");
    disk_replace(world, id);
}

void erase_inject(struct octo_world *world, const struct octo_plan_line *line)
{
    const octo_node_id id = line->key.actor;

    if (world->hosts[id].held || !erase_allowed(world, 1u << id))
        return;
    plan_injected(world, line);
    node_erase(world, id, plan_line_value(line, VALUE_DOWN));
}

void erase_draw(struct octo_world *world, uint64_t bits)
{
    uint32_t nodes = 0;

    for (octo_node_id id = 1; id <= world->options.node_count; id++)
        nodes |= (uint32_t)(!schedule_disk_spared(world, id) && erase_allowed(world, 1u << id))
                 << id;
    struct octo_plan_line line = plan_timed_line(
        OCTO_DECIDE_DAMAGE, OCTO_FAULT_DISK_WIPE,
        nodes_pick(nodes & roles_in_service(world), schedule_part(bits, PART_TARGET)));
    plan_line_set(&line, VALUE_DOWN, crash_down(world, schedule_part(bits, PART_LENGTH)));
    if (line.key.actor != 0)
        erase_inject(world, &line);
}

/* ---- Spares ---------------------------------------------------------------------------------- */

/* A node that is still stopping is killed first. */
void spare_start(struct octo_world *world, octo_node_id id)
{
    if (!world->hosts[id].held)
        return;
    if (world->hosts[id].up)
        node_stopped(world, id, "it is killed, because it is needed again");
    disk_replace(world, id);
    world->hosts[id].held = false;
    world->roles.off &= (uint16_t) ~(1u << id);
    output_trace(world, id, "spare", "is put into service, with an empty disk");
    if (!steps_affect(world, id, OCTO_SIM_STOP))
        host_start(world, id);
}

void spare_stop(struct octo_world *world, octo_node_id id)
{
    struct programs_run *const run = run_of(world);

    if (world->hosts[id].held)
        return;
    world->hosts[id].held = true;
    world->roles.off |= (uint16_t)(1u << id);
    run->computers[id].leaving = false;
    run->leader = run->leader == id ? 0 : run->leader;
    output_trace(world, id, "spare", "is taken out of service");
    node_terminate(world, id, 1);
}
