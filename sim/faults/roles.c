/* This selects the nodes that a random fault may hit, by their roles and the scenario's targets. */
#include "sim/faults/roles.h"

#include "sim/faults/schedule.h"

#define ONE_ROLE_PPM 750000u

uint32_t roles_in_service(const struct octo_world *world)
{
    return ((2u << world->options.node_count) - 2) & ~(uint32_t)world->roles.off;
}

uint32_t roles_peers(const struct octo_world *world, octo_node_id id)
{
    for (uint32_t i = 0; i < world->roles.count; i++) {
        if ((world->roles.nodes[i] >> id & 1) != 0)
            return world->roles.nodes[i] & roles_in_service(world);
    }
    return roles_in_service(world);
}

uint32_t roles_allowed(const struct octo_world *world, enum target_family family)
{
    return roles_in_service(world) & ~(uint32_t)world->roles.barred[family];
}

/* A role with more nodes is drawn more often. */
uint32_t roles_scope(const struct octo_world *world, enum target_family family, uint32_t least,
                     uint64_t bits)
{
    const uint32_t allowed = roles_allowed(world, family);
    const uint64_t own = schedule_part(bits, PART_SCOPE);
    uint32_t candidates = 0;

    for (uint32_t i = 0; i < world->roles.count; i++) {
        if (host_count(world->roles.nodes[i] & allowed) >= least)
            candidates |= world->roles.nodes[i] & allowed;
    }
    if (candidates == 0 || !octo_strikes(own, ONE_ROLE_PPM))
        return allowed;
    return allowed & roles_peers(world, nodes_pick(candidates, octo_mix(own)));
}

octo_node_id schedule_whom(const struct octo_world *world, enum target_family family,
                           enum octo_sim_target target, uint64_t bits)
{
    const uint32_t allowed = roles_allowed(world, family);
    const octo_node_id leader = host_leader(world);
    const uint32_t peers = allowed & roles_peers(world, leader);
    octo_node_id id = 0;

    switch (target) {
    case OCTO_SIM_TARGET_DRAWN:
        octo_assert(false);
        break;
    case OCTO_SIM_TARGET_LEADER:
        id = (allowed >> leader & 1) != 0 ? leader : 0;
        break;
    case OCTO_SIM_TARGET_FOLLOWER:
        id = nodes_pick(peers, bits);
        if (id == leader)
            id = nodes_next(peers, id);
        break;
    case OCTO_SIM_TARGET_SAME:
        id = nodes_nth(allowed, world->swarm.victim - 1);
        break;
    case OCTO_SIM_TARGET_TURN:
        id = nodes_nth(allowed, world->schedule.window);
        break;
    }
    return id;
}

bool schedule_disk_spared(const struct octo_world *world, octo_node_id id)
{
    const enum octo_sim_target target = world->options.tuning.disk_target;

    if ((world->roles.barred[TARGET_DISK] >> id & 1) != 0)
        return true;
    if (target == OCTO_SIM_TARGET_DRAWN)
        return false;
    if (target == OCTO_SIM_TARGET_FOLLOWER)
        return id == host_leader(world);
    return id != schedule_whom(world, TARGET_DISK, target, 0);
}
