/* This tracks which nodes and links are free of faults, and finds the sound majorities. */
#include "sim/faults/claim.h"
#include "sim/faults/exempt.h"
#include "sim/world/network.h"

#define CERTAIN_PPM 1000000u

/* ---- Faults ---------------------------------------------------------------------------------- */

static void extend(octo_time_ns *until, octo_time_ns time)
{
    *until = octo_max_u64(*until, time);
}

void health_node_fault(struct octo_world *world, octo_node_id id, octo_time_ns until)
{
    struct octo_health *const health = &world->availability.health;

    octo_assert(id <= OCTO_SIM_NODES_MAX);
    extend(&health->node_until[id], octo_max_u64(until, world->now));
    health->disks |= 1u << id;
}

static octo_node_id endpoint(octo_node_id actor)
{
    return actor > OCTO_SIM_NODES_MAX ? 0 : actor;
}

void health_link_fault(struct octo_world *world, octo_node_id a, octo_node_id b, octo_time_ns until)
{
    struct octo_health *const health = &world->availability.health;
    octo_time_ns *const link = &health->link_until[endpoint(a)][endpoint(b)];

    extend(link, octo_max_u64(until, world->now));
    health->link_until[endpoint(b)][endpoint(a)] = *link;
}

/* These are no excuse for a late answer. A partition counts by the links that it cuts. */
static bool harmless(enum octo_fault fault)
{
    return fault == OCTO_FAULT_MESSAGE_DUPLICATED || fault == OCTO_FAULT_CLOCK_OFFSET ||
           fault == OCTO_FAULT_CLOCK_DRIFT || fault == OCTO_FAULT_CLIENT_CRASH ||
           fault == OCTO_FAULT_CLIENT_DUPLICATE ||
           (fault >= OCTO_FAULT_PARTITION_SYMMETRIC && fault <= OCTO_FAULT_PARTITION_CLIENTS) ||
           (fault >= OCTO_FAULT_OPERATOR_GROW && fault <= OCTO_FAULT_OPERATOR_ROLLBACK);
}

void health_fault(struct octo_world *world, enum octo_fault fault, octo_node_id a, octo_node_id b,
                  uint64_t detail)
{
    if (harmless(fault))
        return;
    if (fault == OCTO_FAULT_MESSAGE_DELAYED)
        health_link_fault(world, a, b, world->now + detail);
    else if (fault == OCTO_FAULT_MESSAGE_LOST || fault == OCTO_FAULT_CONNECTION_RESET || b != 0)
        health_link_fault(world, a, b, world->now);
    else if (endpoint(a) != 0)
        health_node_fault(world, a, fault == OCTO_FAULT_PAUSE ? detail : world->now);
}

static bool lasting_fault(const struct octo_world *world, octo_node_id id)
{
    const struct octo_host_node *const host = &world->hosts[id];
    const struct octo_ledger *const ledger = &world->ledger;
    const bool promised = world->stage.begun && (world->stage.core >> id & 1) != 0;
    uint32_t affected = ledger->out | (world->quiet ? 0 : world->stage.struck);

    for (uint32_t action = 0; action < OCTO_SIM_ACTION_COUNT; action++)
        affected |= world->steps.ailing[action];
    /* claim_survey reports the nodes of a user that are down because of a fault. */
    if ((!host->up && !claim_made(world)) || host->halted || (affected >> id & 1) != 0)
        return true;
    /* A boot may spend any time on the damage that earlier faults have left. */
    if (!host->ready_seen && !promised && harmed(world, 1u << id, HARM_DISK_FAULTY, 0))
        return true;
    return !world_healed(world) &&
           world->now < octo_max_u64(ledger->full_until[id], ledger->slow_until[id]);
}

/* ---- Majorities ------------------------------------------------------------------------------ */

static bool is_majority(const struct octo_quorums *quorums, uint32_t nodes)
{
    for (uint32_t i = 0; i < OCTO_QUORUMS_MAX && quorums->sets[i] != 0; i++) {
        if (2 * host_count(quorums->sets[i] & nodes) <= host_count(quorums->sets[i]))
            return false;
    }
    return (quorums->candidates & nodes) != 0;
}

bool health_majority(const struct octo_world *world, uint32_t nodes)
{
    return is_majority(&world->availability.health.quorums, nodes);
}

/* Returns the end of the latest fault within a set, and sets *at to the endpoints that it hit. */
static octo_time_ns latest_fault(const struct octo_health *health, uint32_t set, uint32_t *at)
{
    octo_time_ns latest = 0;

    for (uint32_t rest = set; rest != 0; rest &= rest - 1) {
        const int a = __builtin_ctz(rest);
        for (uint32_t others = rest; others != 0; others &= others - 1) {
            const int b = __builtin_ctz(others);
            const octo_time_ns until = a == b ? health->node_until[a] : health->link_until[a][b];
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
static octo_time_ns search(const struct octo_health *health, uint32_t set, uint32_t kept,
                           octo_time_ns enough)
{
    uint32_t at = 0;

    if (!is_majority(&health->quorums, set))
        return OCTO_NEVER;
    octo_time_ns since = latest_fault(health, set, &at);
    for (at &= ~kept; at != 0 && since > enough; at &= at - 1)
        since = octo_min_u64(since, search(health, set & ~(at & -at), kept, enough));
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
        if (health->node_until[__builtin_ctz(rest)] >= health->looked)
            set &= ~(rest & -rest);
    }
    if ((endpoints & ~set) != 0)
        return OCTO_NEVER;
    const octo_time_ns since =
        octo_max_u64(search(health, set, endpoints, enough), health->quorums_since);
    return since < health->looked ? since : OCTO_NEVER;
}

/* ---- Looking --------------------------------------------------------------------------------- */

/* A leader stays in office while a majority hears it, even if it belongs to no sound majority. A
 * node or client with a faulty link to that leader cannot be served. */
static void detached_look(struct octo_world *world, const uint32_t *cut)
{
    struct octo_health *const health = &world->availability.health;
    const octo_node_id leader = host_leader(world);

    if (leader == 0 || !health_majority(world, ~cut[leader]))
        return;
    for (octo_node_id id = 0; id <= world->options.node_count; id++)
        extend(&health->detached_until[id], health->link_until[leader][id]);
}

static void links_look(struct octo_world *world, uint32_t *cut)
{
    for (octo_node_id from = 0; from <= world->options.node_count; from++) {
        for (uint32_t set = network_cuts(world, from); set != 0; set &= set - 1) {
            const octo_node_id to = (octo_node_id)__builtin_ctz(set);
            health_link_fault(world, from, to, world->now);
            cut[from] |= 1u << to;
            cut[to] |= 1u << from;
        }
    }
}

void health_look(struct octo_world *world)
{
    struct octo_health *const health = &world->availability.health;
    uint32_t cut[OCTO_SIM_NODES_MAX + 1] = {0};
    struct octo_quorums quorums = {.members = 0};

    for (octo_node_id id = 1; id <= world->options.node_count; id++) {
        if (lasting_fault(world, id))
            health_node_fault(world, id, world->now);
        if ((health->disks >> id & 1) != 0) /* Its operations may have been delayed. */
            extend(&health->node_until[id], world->hosts[id].disk_until);
    }
    health->disks = 0;
    health->looked = world->now;
    links_look(world, cut);
    world->engine->checks->survey(world, &quorums);
    if (world->drawing.crash_elected_ppm >= CERTAIN_PPM && !world_calm(world))
        quorums.candidates = 0; /* A fault that hits every new leader spares no majority. */
    if (memcmp(&quorums, &health->quorums, sizeof quorums) != 0) {
        health->quorums_since = octo_min_u64(health_since(world, 0, 0), world->now);
        health->quorums = quorums;
    }
    detached_look(world, cut);
}
