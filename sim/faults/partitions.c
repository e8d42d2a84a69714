/* The shapes of partitions: which directed links each one cuts. Endpoint 0 represents all clients.
 * They can reach every side unless the shape says otherwise. */
#include "sim/world/world.h"

#define COMPANY_PPM     400000u
#define WHOLE_ROLE_PPM  300000u /* One role is cut from another. */
#define OTHER_ROLES_PPM 600000u /* An isolated side also loses the other roles. */

/* Sets of endpoints: bit n is endpoint n. */
static uint16_t set_of_nodes(uint32_t nodes)
{
    return (uint16_t)(((1u << nodes) - 1) << 1);
}

static uint64_t part(uint64_t bits, uint32_t number)
{
    return octo_mix(bits + number * 0x9e3779b97f4a7c15ull);
}

/* Returns a uniformly random set of `count` nodes. */
static uint16_t some_nodes(uint32_t nodes, uint64_t bits, uint32_t count)
{
    uint32_t wanted = count;
    uint16_t chosen = 0;

    for (uint32_t id = 1; id <= nodes; id++) {
        if (octo_range(part(bits, id), nodes - id + 1) < wanted) {
            chosen = (uint16_t)(chosen | 1u << id);
            wanted--;
        }
    }
    octo_assert(wanted == 0);
    return chosen;
}

/* Returns one side of a partition: the node `alone` if that is not 0, or else `count` nodes. */
static uint16_t side_of(uint32_t nodes, uint64_t bits, uint32_t count, octo_node_id alone)
{
    return (uint16_t)(alone != 0 ? 1u << alone : some_nodes(nodes, bits, count));
}

/* Cuts every link from a node of `from` to one of `to`. */
static void cut_all(uint16_t from, uint16_t to, uint16_t *links)
{
    for (uint32_t id = 0; id <= OCTO_SIM_NODES_MAX; id++) {
        if (from & 1u << id)
            links[id] = (uint16_t)(links[id] | (to & ~(1u << id)));
    }
}

static void cut_both(uint16_t a, uint16_t b, uint16_t *links)
{
    cut_all(a, b, links);
    cut_all(b, a, links);
}

static uint16_t split_one_way(uint32_t nodes, uint64_t bits, octo_node_id alone, uint16_t *links)
{
    const uint16_t all = set_of_nodes(nodes);
    const uint16_t side =
        side_of(nodes, bits, 1 + (uint32_t)octo_range(part(bits, 20), nodes - 1), alone);
    const uint16_t other = (uint16_t)(all & ~side);

    /* In a quarter of the cases, cut only a single link. */
    if (octo_strikes(part(bits, 21), 250000))
        cut_all((uint16_t)(side & -side), (uint16_t)(other & -other), links);
    else
        cut_all(side, other, links);
    return side;
}

/* Isolates the leader, either alone or, if a majority still remains, with some followers, which
 * continue to follow it. The clients may or may not reach it. */
static uint16_t isolate(uint32_t nodes, uint64_t bits, octo_node_id leader, uint16_t *links)
{
    /* nodes that a majority can do without */
    const uint32_t spared = (nodes - 1) / 2;
    const uint16_t clients = octo_strikes(part(bits, 22), 300000) ? 1 : 0;
    uint16_t side = (uint16_t)(1u << leader);

    if (spared > 1 && octo_strikes(part(bits, 28), COMPANY_PPM))
        side |= some_nodes(nodes, part(bits, 29), spared - 1);
    cut_both(side, (uint16_t)((set_of_nodes(nodes) & ~side) | clients), links);
    return side;
}

/* Forms two halves that share one node. With five or more nodes it may form a ring instead, in
 * which each node reaches only its neighbours, and so sees a different majority. */
static void bridge(uint32_t nodes, uint64_t bits, uint16_t *links)
{
    const uint16_t all = set_of_nodes(nodes);
    const uint32_t middle = 1 + (uint32_t)octo_range(part(bits, 23), nodes);
    /* Neighbours on each side. With the node itself, they form a majority. */
    const uint32_t reach = (nodes / 2 + 1) / 2;

    if (nodes >= 5 && octo_strikes(part(bits, 24), 500000)) {
        for (uint32_t a = 0; a < nodes; a++) {
            for (uint32_t b = 0; b < nodes; b++) {
                const uint32_t forward = (b + nodes - a) % nodes;
                const uint32_t distance = forward < nodes - forward ? forward : nodes - forward;
                if (distance > reach)
                    cut_all((uint16_t)(2u << a), (uint16_t)(2u << b), links);
            }
        }
        return;
    }
    uint16_t left = 0;
    for (uint32_t i = 1; i <= nodes / 2; i++)
        left = (uint16_t)(left | 1u << (1 + (middle - 1 + i) % nodes));
    cut_both(left, (uint16_t)(all & ~left & ~(1u << middle)), links);
}

/* Cuts the clients off from some or all nodes: in both directions, only for replies, or only for
 * requests. */
static void cut_clients(uint32_t nodes, uint64_t bits, octo_node_id alone, uint16_t *links)
{
    const uint16_t side =
        side_of(nodes, bits, 1 + (uint32_t)octo_range(part(bits, 25), nodes), alone);
    const uint64_t way = octo_range(part(bits, 26), 4);

    if (way != 0)
        cut_all(side, 1, links);
    if (way != 1)
        cut_all(1, side, links);
}

/* Draws a shape among the nodes 1 .. `nodes`. Returns the side that it isolates, or 0. */
static uint16_t shape_draw(uint32_t nodes, enum octo_fault shape, uint64_t bits,
                           octo_node_id leader, octo_node_id alone, uint16_t *links)
{
    const uint16_t all = set_of_nodes(nodes);
    const octo_node_id drawn = 1 + (octo_node_id)octo_range(part(bits, 27), nodes);
    uint32_t most = nodes - 1;

    switch ((int)shape) { /* the other faults are not shapes */
    case OCTO_FAULT_PARTITION_ONE_WAY:
        return split_one_way(nodes, bits, alone, links);
    case OCTO_FAULT_PARTITION_LEADER:
        return isolate(nodes, bits, leader != 0 ? leader : drawn, links);
    case OCTO_FAULT_PARTITION_BRIDGE:
        bridge(nodes, bits, links);
        return 0;
    case OCTO_FAULT_PARTITION_CLIENTS:
        cut_clients(nodes, bits, alone, links);
        return 0;
    case OCTO_FAULT_PARTITION_MINORITY:
        most /= 2;
        break;
    default:
        octo_assert(shape == OCTO_FAULT_PARTITION_SYMMETRIC ||
                    shape == OCTO_FAULT_PARTITION_FLAPPING);
    }
    const uint16_t side =
        side_of(nodes, bits, 1 + (uint32_t)octo_range(part(bits, 20), most), alone);
    cut_both(side, (uint16_t)(all & ~side), links);
    return side;
}

void shape_links(const struct octo_world *world, enum octo_fault shape, uint64_t bits,
                 octo_node_id leader, octo_node_id alone, uint16_t links[OCTO_SIM_NODES_MAX + 1])
{
    memset(links, 0, (OCTO_SIM_NODES_MAX + 1) * sizeof links[0]);
    (void)shape_draw(world->options.node_count, shape, bits, leader, alone, links);
}

/* ---- By role --------------------------------------------------------------------------------- */

/* Returns the place of a node within a scope, from 1, or 0 if it is outside. */
static octo_node_id place_of(uint32_t scope, octo_node_id id)
{
    return (scope >> id & 1) != 0 ? host_count(scope & ((2u << id) - 1)) : 0;
}

/* Turns a set of places within a scope into one of nodes. The clients keep their bit. */
static uint16_t nodes_at(uint32_t scope, uint32_t places)
{
    uint32_t set = places & 1;

    for (uint32_t rest = places & ~1u; rest != 0; rest &= rest - 1)
        set |= 1u << nodes_nth(scope, (uint64_t)__builtin_ctz(rest) - 1);
    return (uint16_t)set;
}

static void cut_as(enum octo_fault shape, uint32_t side, uint32_t other, uint16_t *links)
{
    (shape == OCTO_FAULT_PARTITION_ONE_WAY ? cut_all : cut_both)((uint16_t)side, (uint16_t)other,
                                                                 links);
}

/* Cuts the scope from another role that is not spared. Returns false if there is none. */
static bool role_cut(const struct octo_world *world, enum octo_fault shape, uint32_t scope,
                     uint64_t bits, uint16_t *links)
{
    const uint32_t others = roles_in_service(world) & ~(uint32_t)world->roles.spared &
                            ~roles_peers(world, nodes_nth(scope, 0));

    if (others == 0 || (scope & others) != 0)
        return false;
    cut_as(shape, scope, others & roles_peers(world, nodes_pick(others, bits)), links);
    return true;
}

/* The shape is drawn within a scope. The nodes outside it are on the larger side, or on both. */
bool shape_links_by_role(const struct octo_world *world, enum octo_fault shape, uint64_t bits,
                         octo_node_id leader, octo_node_id alone,
                         uint16_t links[OCTO_SIM_NODES_MAX + 1])
{
    const uint32_t allowed = roles_allowed(world, TARGET_PARTITION);
    const bool bridges = shape == OCTO_FAULT_PARTITION_BRIDGE;
    const bool led = shape == OCTO_FAULT_PARTITION_LEADER;
    const octo_node_id centre = led && (allowed >> leader & 1) != 0 ? leader : alone;
    const uint32_t scope = centre != 0
                               ? allowed & roles_peers(world, centre)
                               : roles_scope(world, TARGET_PARTITION, bridges ? 3 : 1, bits);
    const uint32_t count = host_count(scope);
    uint16_t inner[OCTO_SIM_NODES_MAX + 1] = {0};

    memset(links, 0, sizeof inner);
    if (count == 0)
        return false;
    if (centre == 0 && !led && !bridges && shape != OCTO_FAULT_PARTITION_MINORITY &&
        shape != OCTO_FAULT_PARTITION_CLIENTS && octo_strikes(part(bits, 30), WHOLE_ROLE_PPM) &&
        role_cut(world, shape, scope, part(bits, 31), links))
        return true;
    const uint32_t side = nodes_at(
        scope, shape_draw(count, bridges && count < 3 ? OCTO_FAULT_PARTITION_SYMMETRIC : shape,
                          bits, place_of(scope, leader), place_of(scope, alone), inner));
    for (octo_node_id place = 0; place <= count; place++)
        links[place == 0 ? 0 : nodes_nth(scope, place - 1)] = nodes_at(scope, inner[place]);
    const bool all = count == 1 || octo_strikes(part(bits, 32), OTHER_ROLES_PPM);
    cut_as(shape, side,
           (all ? roles_in_service(world) : roles_peers(world, nodes_nth(side, 0))) & ~scope,
           links);
    uint32_t cut = 0;
    for (octo_node_id id = 0; id <= OCTO_SIM_NODES_MAX; id++)
        cut |= links[id];
    return cut != 0;
}
