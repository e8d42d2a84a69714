/* Aimed faults follow a moment that the engine reports, such as a change of leader.
 * The windows of the schedule rarely hit a state that lasts for one round trip. Only the kinds of
 * fault that are on in the run are used. */
#include "sim/faults/schedule.h"

#define AIMED_PPM 500000u

/* The order matches the values of `how=` in a plan. */
enum aim { POWER_LOSS, KILL, PAUSE, ISOLATE, CUT_LINK, SLOW_DISK, FULL_DISK, AIM_COUNT };

static const struct {
    enum octo_decision family;
    enum octo_fault fault;
} AIMS[AIM_COUNT] = {
    [POWER_LOSS] = {OCTO_DECIDE_CRASH, OCTO_FAULT_POWER_LOSS},
    [KILL] = {OCTO_DECIDE_CRASH, OCTO_FAULT_KILL},
    [PAUSE] = {OCTO_DECIDE_PAUSE, OCTO_FAULT_PAUSE},
    [ISOLATE] = {OCTO_DECIDE_PARTITION, OCTO_FAULT_PARTITION_SYMMETRIC},
    [CUT_LINK] = {OCTO_DECIDE_PARTITION, OCTO_FAULT_PARTITION_ONE_WAY},
    [SLOW_DISK] = {OCTO_DECIDE_DAMAGE, OCTO_FAULT_DISK_SLOW},
    [FULL_DISK] = {OCTO_DECIDE_DAMAGE, OCTO_FAULT_DISK_FULL},
};

/* Returns one of the aims whose fault is on, or AIM_COUNT. */
static enum aim aim_pick(const struct octo_world *world, uint64_t bits)
{
    enum aim possible[AIM_COUNT];
    uint32_t count = 0;

    for (enum aim aim = POWER_LOSS; aim < AIM_COUNT; aim++) {
        if (world->swarm.on[AIMS[aim].fault])
            possible[count++] = aim;
    }
    return count == 0 ? AIM_COUNT : possible[octo_range(bits, count)];
}

/* Half of the faults hit the node itself. The others hit its leader, or any node if it leads. */
static octo_node_id target_pick(const struct octo_world *world, octo_node_id id, uint64_t bits)
{
    const octo_node_id leader = host_leader(world);

    if (bits % 2 == 0)
        return id;
    return leader != 0 && leader != id
               ? leader
               : 1 + (octo_node_id)octo_range(bits, world->options.node_count);
}

bool aimed_decide(struct octo_world *world, const struct octo_key *key)
{
    const struct octo_swarm *swarm = &world->swarm;
    struct octo_aimed *const aimed = &world->schedule.aimed;
    uint64_t bits;

    if (aimed->target != 0 || world_faults_off(world) || aim_pick(world, 0) == AIM_COUNT ||
        !world_chance(world, key, AIMED_PPM, false, &bits))
        return false;
    const uint64_t offset = schedule_part(bits, PART_OFFSET);
    const uint64_t length = schedule_part(bits, PART_LENGTH);
    const octo_time_ns round_ns = 4 * (swarm->latency_base_ns + swarm->disk_latency_ns);
    aimed->source = key->actor;
    aimed->how =
        (uint8_t)world_value(world, VALUE_HOW, aim_pick(world, schedule_part(bits, PART_KIND)));
    aimed->target = (octo_node_id)world_value_in(
        world, VALUE_NODE, target_pick(world, key->actor, schedule_part(bits, PART_TARGET)), 1,
        world->options.node_count);
    const octo_time_ns after_ns =
        world_value(world, VALUE_AFTER, 1 + octo_range(offset, (round_ns >> offset % 4 * 2) + 1));
    /* A quarter are over before any timeout or lease has ended. */
    const octo_time_ns most_ns = length % 4 == 0 ? swarm->election_ns / 8 : 5 * swarm->election_ns;
    aimed->length_ns = world_value(world, VALUE_FOR, 1 + octo_range(length, most_ns));
    world_at(world, world->now + after_ns, OCTO_ITEM_SCHEDULE, 0, WHAT_AIMED);
    return true;
}

bool aimed_restart(struct octo_world *world, const struct octo_key *key)
{
    const bool kills = world->swarm.on[OCTO_FAULT_KILL];
    uint64_t bits;

    if (world->schedule.aimed.target != 0 || world_faults_off(world) ||
        !(kills || world->swarm.on[OCTO_FAULT_POWER_LOSS]) ||
        !world_chance(world, key, AIMED_PPM, false, &bits))
        return false;
    const octo_time_ns drawn = 1 + octo_range(octo_mix(bits), world->swarm.election_ns / 2);
    world->schedule.aimed = (struct octo_aimed){.source = key->actor,
                                                .target = key->actor,
                                                .how = kills ? KILL : POWER_LOSS,
                                                .length_ns = world_value(world, VALUE_FOR, drawn)};
    world_at(world, world->now + 1, OCTO_ITEM_SCHEDULE, 0, WHAT_AIMED);
    return true;
}

/* A single link is cut: from the target to the node that reported the moment or, if that is the
 * target itself, to the next node. */
static void links_set(const struct octo_world *world, const struct octo_aimed *aimed,
                      struct octo_plan_line *line)
{
    uint16_t links[OCTO_SIM_NODES_MAX + 1] = {0};
    const octo_node_id next = aimed->target % world->options.node_count + 1;

    if (aimed->how == ISOLATE)
        shape_links(world, OCTO_FAULT_PARTITION_SYMMETRIC, 0, 0, aimed->target, links);
    else
        links[aimed->target] =
            (uint16_t)(1u << (aimed->source != aimed->target ? aimed->source : next));
    plan_line_set_links(line, links);
}

void aimed_inject(struct octo_world *world)
{
    const struct octo_aimed aimed = world->schedule.aimed;
    const enum octo_decision family = AIMS[aimed.how].family;
    const enum octo_fault fault = AIMS[aimed.how].fault;
    const struct octo_host_node *host = &world->hosts[aimed.target];
    struct octo_plan_line line = plan_timed_line(family, fault, aimed.target);

    world->schedule.aimed.target = 0;
    if (world_faults_off(world) || !world->swarm.on[fault] || !host->up ||
        (!host->ready_seen && !world->swarm.on[OCTO_FAULT_CRASH_IN_RECOVERY]))
        return;
    plan_line_set(&line, family == OCTO_DECIDE_CRASH ? VALUE_DOWN : VALUE_FOR, aimed.length_ns);
    if (family == OCTO_DECIDE_PARTITION)
        links_set(world, &aimed, &line);
    schedule_inject(world, &line);
}
