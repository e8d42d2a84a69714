/* The policy of the network: lost and cut connections, slow links and new addresses. Each window
 * has a few attempts, and each of those at most one fault. What the scenario turns on comes first.
 */
#include "sim/programs/faults/policies.h"
#include "sim/world/socket.h"

#define KINDS         (PROGRAMS_LAST_NETWORK_FAULT + 1 - PROGRAMS_FIRST_NETWORK_FAULT)
#define SLOW_LEAST_NS (500 * OCTO_MS)
#define SLOW_MOST_NS  (16 * OCTO_SECOND)
#define ATTEMPTS      3u
#define CUT_SEEDS     65536u

void network_window(struct policies *policies, const struct run_view *view)
{
    const struct octo_world *const world = view->world;
    const struct octo_key key = {.purpose = OCTO_DECIDE_NETWORK,
                                 .identity = {world->schedule.window}};
    struct intent *const intent = &policies->intents[SLOT_NETWORK];
    bool drawn = false;

    for (uint32_t kind = PROGRAMS_FIRST_NETWORK_FAULT; kind <= PROGRAMS_LAST_NETWORK_FAULT; kind++)
        drawn |= view->cluster->ppm[kind] != 0;
    if (drawn && policies_decide(policies, key, &intent->bits))
        intent->at_ns = world->now + 1 + schedule_offset(world, intent->bits) / ATTEMPTS;
    policies->network_attempts = 0;
}

/* The computers of actions follow those of the clients. */
bool network_may_suffer(const struct octo_world *world, uint8_t actor)
{
    return actor < OCTO_ACTOR_CLIENT ? (world->roles.spared >> actor & 1) == 0
                                     : actor < OCTO_ACTOR_CLIENT + PROGRAMS_CLIENTS_MAX;
}

static struct fault *link_propose(const struct run_view *view, enum programs_fault kind,
                                  uint64_t bits, struct proposals *out)
{
    const struct octo_world *const world = view->world;
    const uint64_t length = schedule_part(bits, PART_LENGTH),
                   count = schedule_part(bits, PART_COUNT);
    struct socket_link link;

    if (!sockets_link_pick(world, schedule_part(bits, PART_TARGET),
                           kind == PROGRAMS_CONNECTION_LOST, network_may_suffer, &link))
        return NULL;
    if (octo_mix(~schedule_part(bits, PART_TARGET)) % 2 == 0)
        link = (struct socket_link){link.to, link.from};
    if (kind == PROGRAMS_CONNECTION_LOST && sockets_count(world, link) == 0)
        return NULL;
    if (kind == PROGRAMS_CONNECTION_CUT && link.from >= OCTO_ACTOR_CLIENT && count % 2 == 0)
        link = (struct socket_link){link.to, link.from}; /* Replies are longer than requests. */
    struct fault *const fault =
        propose(out, OCTO_FAULT_COUNT, link.from < OCTO_ACTOR_CLIENT ? link.from : 0, 0);
    fault->client = link.from < OCTO_ACTOR_CLIENT ? 0 : 1u + link.from - OCTO_ACTOR_CLIENT;
    fault->network.peer = (uint8_t)(link.to + (link.to >= OCTO_ACTOR_CLIENT));
    if (kind == PROGRAMS_CONNECTION_CUT)
        fault->bits = length % CUT_SEEDS;
    else
        fault->network.connections = count % 2 == 0 && sockets_count(world, link) > 0;
    if (kind == PROGRAMS_LINK_SLOW)
        fault->length_ns = octo_min_u64(outage_obstacle(world, TARGET_PARTITION) != NULL
                                            ? time_usual(world, TARGET_PARTITION, length)
                                            : time_scaled(length, SLOW_LEAST_NS, SLOW_MOST_NS),
                                        world->swarm.faults_end_ns - world->now);
    return fault;
}

static struct fault *move_propose(const struct run_view *view, uint64_t bits, struct proposals *out)
{
    const octo_node_id id = nodes_pick(view->terminable & roles_allowed(view->world, TARGET_CRASH),
                                       schedule_part(bits, PART_TARGET));

    return id == 0 ? NULL
                   : propose(out, OCTO_FAULT_COUNT, id,
                             1 + crash_down(view->world, schedule_part(bits, PART_LENGTH)) / 4);
}

/* Only cuts and slow links use every attempt, unless the scenario states their rate for a window. A
 * lost connection stays so until the faults end. */
static uint32_t chance_of(const struct policies *policies, const struct run_view *view,
                          enum programs_fault kind)
{
    const bool repeats = (kind == PROGRAMS_CONNECTION_CUT || kind == PROGRAMS_LINK_SLOW) &&
                         view->scenario->faults[kind].ppm == 0;

    if (repeats)
        return view->cluster->ppm[kind] / (kind == PROGRAMS_LINK_SLOW ? 2 : 1);
    return policies->network_attempts == 1 ? view->cluster->ppm[kind] : 0;
}

void network_propose(struct policies *policies, const struct run_view *view, uint64_t bits,
                     struct proposals *out)
{
    const uint64_t first = octo_range(schedule_part(bits, PART_KIND), KINDS);

    if (++policies->network_attempts < ATTEMPTS)
        policies->intents[SLOT_NETWORK] = (struct intent){
            .at_ns = view->world->now + 1 +
                     octo_range(octo_mix(~bits), view->world->swarm.window_ns / ATTEMPTS),
            .bits = octo_mix(bits + 1)};
    for (uint32_t i = 0; i < 2 * KINDS && out->count == 0 && view->serves; i++) {
        const enum programs_fault kind =
            (enum programs_fault)(PROGRAMS_FIRST_NETWORK_FAULT + (first + i) % KINDS);
        const uint32_t ppm = chance_of(policies, view, kind);
        if (i < KINDS ? !cluster_lacks(view->world, view->scenario, view->cluster, kind)
                      : !octo_strikes(schedule_part(bits, PART_MEMBER + kind), ppm))
            continue;
        struct fault *const fault = kind == PROGRAMS_ADDRESS_CHANGE
                                        ? move_propose(view, bits, out)
                                        : link_propose(view, kind, bits, out);
        if (fault != NULL) {
            fault->action = OCTO_SIM_NETWORK;
            fault->network.kind = kind;
        }
    }
}
