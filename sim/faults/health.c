/* This finds the sound majorities in the record of harms. */
#include "sim/faults/claim.h"
#include "sim/faults/exempt.h"
#include "sim/world/network.h"

#define CERTAIN_PPM 1000000u

/* ---- Majorities ------------------------------------------------------------------------------ */

bool health_majority(const struct octo_world *world, uint32_t nodes)
{
    const struct octo_quorums *const quorums = &world->availability.health.quorums;

    for (uint32_t i = 0; i < OCTO_QUORUMS_MAX && quorums->sets[i] != 0; i++) {
        if (2 * host_count(quorums->sets[i] & nodes) <= host_count(quorums->sets[i]))
            return false;
    }
    return (quorums->candidates & nodes) != 0;
}

/* Returns the end of the latest fault within a set, and sets *at to the endpoints that it hit. */
static octo_time_ns latest_fault(const struct harms *harms, uint32_t set, uint32_t *at)
{
    octo_time_ns latest = 0;

    for (uint32_t rest = set; rest != 0; rest &= rest - 1) {
        const int a = __builtin_ctz(rest);
        for (uint32_t others = rest; others != 0; others &= others - 1) {
            const int b = __builtin_ctz(others);
            const octo_time_ns until = a == b ? harms->node_until[a] : harms->link_until[a][b];
            if (until > latest || (until == latest && a == b)) {
                latest = until;
                *at = 1u << a | 1u << b;
            }
        }
    }
    return latest;
}

/* A subset has been sound for longer only if it lacks an endpoint of the latest fault. Each level
 * removes a node, so the depth is less than the number of nodes. */
static octo_time_ns search(const struct octo_world *world, uint32_t set, uint32_t kept,
                           octo_time_ns enough)
{
    uint32_t at = 0;

    if (!health_majority(world, set))
        return OCTO_NEVER;
    octo_time_ns since = latest_fault(world->harms, set, &at);
    for (at &= ~kept; at != 0 && since > enough; at &= at - 1)
        since = octo_min_u64(since, search(world, set & ~(at & -at), kept, enough));
    return since;
}

octo_time_ns health_since(const struct octo_world *world, uint32_t endpoints, octo_time_ns enough)
{
    const struct octo_health *const health = &world->availability.health;
    uint32_t set = endpoints;

    if ((endpoints & ~1u & ~(uint32_t)health->quorums.members) != 0)
        return OCTO_NEVER;
    for (uint32_t i = 0; i < OCTO_QUORUMS_MAX; i++)
        set |= health->quorums.sets[i];
    for (uint32_t rest = set; rest != 0; rest &= rest - 1) { /* This only shortens the search. */
        if (world->harms->node_until[__builtin_ctz(rest)] >= world->harms->looked)
            set &= ~(rest & -rest);
    }
    if ((endpoints & ~set) != 0)
        return OCTO_NEVER;
    const octo_time_ns since =
        octo_max_u64(search(world, set, endpoints, enough), health->quorums_since);
    return since < world->harms->looked ? since : OCTO_NEVER;
}

/* ---- Looking --------------------------------------------------------------------------------- */

/* Returns true if the node cannot serve. If one of Octo's nodes goes down by itself, the checks
 * `halt` and `exit` require a fault that explains it. claim_survey does the same for a user's
 * nodes. */
static bool hindered(const struct octo_world *world, octo_node_id id)
{
    const struct octo_host_node *const host = &world->hosts[id];
    const bool promised = world->permanent.begun && (world->permanent.core >> id & 1) != 0;
    uint32_t affected = world->quiet ? 0 : world->permanent.affected;

    for (uint32_t action = 0; action < OCTO_SIM_ACTION_COUNT; action++)
        affected |= world->steps.affected[action];
    if ((!host->up && !claim_made(world)) || host->halted || (affected >> id & 1) != 0)
        return true;
    /* A boot may spend any time on the damage that earlier faults have left. */
    return !host->ready_seen && !promised && harmed(world, 1u << id, HARM_DISK_FAULTY, 0);
}

void health_detach(struct octo_world *world, octo_node_id id, octo_time_ns until)
{
    octo_time_ns *const end = &world->availability.health.detached_until[id];

    *end = octo_max_u64(*end, until);
}

/* A leader stays in office while it can reach a majority, even if it belongs to no sound majority.
 * A node or client with a faulty link to that leader cannot be served. */
static void detached_look(struct octo_world *world)
{
    const octo_node_id leader = host_leader(world);

    if (leader == 0)
        return;
    uint32_t cut = network_cuts(world, leader);
    for (octo_node_id id = 1; id <= world->options.node_count; id++)
        cut |= (uint32_t)network_is_cut(world, id, leader) << id;
    if (!health_majority(world, ~cut))
        return;
    for (octo_node_id id = 0; id <= world->options.node_count; id++)
        health_detach(world, id, world->harms->link_until[leader][id]);
}

void health_look(struct octo_world *world)
{
    struct octo_health *const health = &world->availability.health;
    struct octo_quorums quorums = {.members = 0};

    for (octo_node_id id = 1; id <= world->options.node_count; id++) {
        if (hindered(world, id))
            harms_add(world, id, HARM_HINDERED, world->now);
    }
    world->engine->checks->survey(world, &quorums);
    if (world->swarm.crash_elected_ppm >= CERTAIN_PPM && !world_faults_off(world))
        quorums.candidates = 0; /* If a fault hits every new leader, no majority is sound. */
    if (memcmp(&quorums, &health->quorums, sizeof quorums) != 0) {
        health->quorums_since = octo_min_u64(health_since(world, 0, 0), world->now);
        health->quorums = quorums;
    }
    detached_look(world);
}
