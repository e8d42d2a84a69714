/* Faults of a whole disk: a period in which it is full or slow, a wipe, a swap. The engine places
 * corruption, because that takes knowledge of its formats. */
#include "sim/faults/disk_damage.h"
#include "sim/workload/clients.h"
#include "sim/world/trace_ends.h"

/* The number of windows within which every missing kind of fault gets forced. A node that had data
 * for fewer windows may have missed some kinds. */
#define WINDOWS_ENOUGH 20u

/* ---- Whom ------------------------------------------------------------------------------------ */

/* Returns the scenario's target node, or a random node if the scenario sets no target. It returns 0
 * if no node matches the target now. */
static octo_node_id wanted(const struct octo_world *world, uint64_t bits)
{
    const enum octo_sim_target target = world->options.tuning.disk_target;

    if (target != OCTO_SIM_TARGET_DRAWN)
        return schedule_whom(world, TARGET_DISK, target, damage_part(bits, PART_NODE));
    return nodes_pick(roles_allowed(world, TARGET_DISK), damage_part(bits, PART_NODE));
}

octo_node_id damage_target(const struct octo_world *world, uint64_t bits, bool impaired)
{
    const uint32_t nodes = world->options.node_count;
    octo_node_id id = wanted(world, bits);

    for (uint32_t i = 0; i < nodes && id != 0; i++) {
        const bool out = (world->budget.out & 1u << id) != 0;
        if (!out && world->hosts[id].formatted && (!impaired || budget_allows_loss(world, id)))
            return id;
        id = id % nodes + 1;
    }
    return 0;
}

/* ---- Whole disks ------------------------------------------------------------------------------
 */

/* The node's process ends as in a power loss, and its earlier promises no longer hold. */
static void disk_lost(struct octo_world *world, octo_node_id id, enum octo_fault kind,
                      octo_time_ns down)
{
    if (world->hosts[id].up)
        schedule_crash(world, id, true, down);
    record_fault(world, kind, id, 0, world->hosts[id].incarnation);
    world->budget.out |= 1u << id;
    if (world->engine->storage->lost != NULL)
        world->engine->storage->lost(world, id);
}

static bool may_lose_disk(const struct octo_world *world, octo_node_id id)
{
    return id >= 1 && id <= world->options.node_count && budget_allows_loss(world, id) &&
           (world->budget.out & 1u << id) == 0 && world->hosts[id].formatted;
}

/* Wipes the disk, or swaps it with the disk of the line's target. */
static void loss_inject(struct octo_world *world, const struct octo_plan_line *line)
{
    const octo_node_id a = line->key.actor;
    const octo_node_id b = line->key.target;
    const bool swap = line->fault == OCTO_FAULT_DISK_SWAP;

    if (!may_lose_disk(world, a) || (swap && (a == b || !may_lose_disk(world, b))))
        return;
    plan_injected(world, line);
    disk_lost(world, a, (enum octo_fault)line->fault, plan_line_value(line, VALUE_DOWN));
    if (!swap) {
        octo_simdisk_wipe(world->hosts[a].disk, &world->hosts[a].disk_host);
        return;
    }
    disk_lost(world, b, OCTO_FAULT_DISK_SWAP, plan_line_value(line, VALUE_OTHER_DOWN));
    struct octo_simdisk *const disk = world->hosts[a].disk;
    world->hosts[a].disk = world->hosts[b].disk;
    world->hosts[b].disk = disk;
}

/* Counts the nodes that may lose data and still have their own disks. */
static uint32_t impaired_left(const struct octo_world *world)
{
    uint32_t count = 0;
    for (uint32_t set = world->budget.impaired & ~world->budget.out; set != 0; set &= set - 1)
        count++;
    return count;
}

static bool still_to_come(const struct octo_world *world, enum octo_fault fault)
{
    return world->swarm.on[fault] && world->faults[fault] == 0;
}

/* Once its spare nodes are permanently lost, a cluster stalls whenever another node fails. So that
 * the run does useful work first, disks are lost only late in it, measured in operations or in
 * time. */
static bool too_early(const struct octo_world *world)
{
    const uint32_t operations = clients_allowed(world);
    return clients_ended(world) < operations - operations / 5 &&
           world->now < world->swarm.faults_end_ns;
}

/* A node that loses its disk is lost permanently. Any other faults that the swarm configuration has
 * for the nodes that may lose data must therefore come first. */
static void wipe_inject(struct octo_world *world, uint64_t bits)
{
    const octo_node_id id = damage_target(world, bits, true);

    if (id == 0 || too_early(world) || still_to_come(world, OCTO_FAULT_DISK_ROT_DOUBLE) ||
        (still_to_come(world, OCTO_FAULT_DISK_SWAP) && impaired_left(world) < 3))
        return;
    struct octo_plan_line line = plan_timed_line(OCTO_DECIDE_DAMAGE, OCTO_FAULT_DISK_WIPE, id);
    plan_line_set(&line, VALUE_DOWN, crash_down(world, damage_part(bits, PART_DOWN)));
    loss_inject(world, &line);
}

static void swap_inject(struct octo_world *world, uint64_t bits)
{
    const octo_node_id a = damage_target(world, bits, true);

    if (too_early(world) || still_to_come(world, OCTO_FAULT_DISK_ROT_DOUBLE))
        return;
    for (octo_node_id b = 1; a != 0 && b <= world->options.node_count; b++) {
        if (b == a || !may_lose_disk(world, b))
            continue;
        struct octo_plan_line line = plan_timed_line(OCTO_DECIDE_DAMAGE, OCTO_FAULT_DISK_SWAP, a);
        line.key.target = (uint8_t)b;
        plan_line_set(&line, VALUE_DOWN, crash_down(world, damage_part(bits, PART_DOWN)));
        plan_line_set(&line, VALUE_OTHER_DOWN,
                      crash_down(world, damage_part(octo_mix(bits), PART_DOWN)));
        loss_inject(world, &line);
        return;
    }
}

/* Begins a period in which the disk is full or slow. */
static void window_inject(struct octo_world *world, const struct octo_plan_line *line)
{
    const octo_node_id id = line->key.actor;
    const octo_time_ns length = plan_line_value(line, VALUE_FOR);

    plan_injected(world, line);
    record_period(world, (struct fault_period){(enum octo_fault)line->fault, id, length,
                                               .until_ns = world->now + length});
    if (world->swarm.nearly_full && world->now >= world->budget.full_until[id])
        world->budget.capacity[id] = octo_simdisk_used(world->hosts[id].disk) / 8 * 9;
    if (line->fault == OCTO_FAULT_DISK_FULL)
        world->budget.full_until[id] = world->now + length;
    else
        world->budget.slow_until[id] = world->now + length;
}

static void window_inject_drawn(struct octo_world *world, enum octo_fault kind, uint64_t bits)
{
    struct octo_plan_line line = plan_timed_line(OCTO_DECIDE_DAMAGE, kind, wanted(world, bits));
    const octo_time_ns most_ns = kind == OCTO_FAULT_DISK_FULL && world->swarm.nearly_full
                                     ? world->swarm.faults_end_ns / 2
                                     : world->swarm.damage_ns;

    plan_line_set(&line, VALUE_FOR, 1 + octo_range(damage_part(bits, PART_LENGTH), most_ns));
    if (kind == OCTO_FAULT_DISK_FULL && world->swarm.fill_together &&
        world->options.tuning.disk_target == OCTO_SIM_TARGET_DRAWN) {
        for (line.key.actor = 1; line.key.actor <= (uint8_t)world->options.node_count;
             line.key.actor++)
            window_inject(world, &line);
    } else if (line.key.actor != 0) {
        window_inject(world, &line);
    }
}

void damage_inject(struct octo_world *world, const struct octo_plan_line *line)
{
    if (line->fault == OCTO_FAULT_DISK_FULL || line->fault == OCTO_FAULT_DISK_SLOW)
        window_inject(world, line);
    else if (line->fault == OCTO_FAULT_DISK_WIPE || line->fault == OCTO_FAULT_DISK_SWAP)
        loss_inject(world, line);
    else if (world->engine->storage->rot_inject != NULL)
        world->engine->storage->rot_inject(world, line);
}

/* A rollback uses the same fault budget as the loss of a disk, and may use it up. */
bool damage_possible(const struct octo_world *world, enum octo_fault kind)
{
    uint32_t any = 0;
    uint32_t impaired = 0;

    for (octo_node_id id = 1; id <= world->options.node_count; id++) {
        /* A host that was taken out of service may have left before the kind was forced. */
        if (world->schedule.lived[id] < WINDOWS_ENOUGH || world->hosts[id].held)
            continue;
        any++;
        if (kind == OCTO_FAULT_DISK_WIPE && (world->budget.out >> id & 1) != 0)
            continue; /* A swap has taken its disk already. */
        impaired +=
            budget_allows_loss(world, id) && world->faults[OCTO_FAULT_OPERATOR_ROLLBACK] == 0;
    }
    if (kind == OCTO_FAULT_DISK_ROT || kind == OCTO_FAULT_DISK_UNREADABLE)
        return any >= 1;
    if (kind == OCTO_FAULT_DISK_SWAP)
        return impaired >= 2;
    if (kind == OCTO_FAULT_DISK_WIPE || kind == OCTO_FAULT_DISK_ROT_DOUBLE)
        return impaired >= 1;
    /* The schedule crashes only ready nodes, unless crashes in recovery are on. */
    if (kind == OCTO_FAULT_POWER_LOSS || kind == OCTO_FAULT_KILL ||
        kind == OCTO_FAULT_MAJORITY_CRASH)
        return any >= 1 || world->options.tuning.kinds[kind] == OCTO_SIM_KIND_ON;
    return true;
}

void damage_inject_drawn(struct octo_world *world, enum octo_fault kind, uint64_t bits)
{
    if (kind == OCTO_FAULT_DISK_FULL || kind == OCTO_FAULT_DISK_SLOW)
        window_inject_drawn(world, kind, bits);
    else if (kind == OCTO_FAULT_DISK_WIPE)
        wipe_inject(world, bits);
    else if (kind == OCTO_FAULT_DISK_SWAP)
        swap_inject(world, bits);
    else
        world->engine->storage->rot(world, kind, bits);
}
