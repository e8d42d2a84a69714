/* A set of nodes has bit n for node n. Private to sim/. */
#ifndef OCTO_SIM_BASE_NODE_SETS_H
#define OCTO_SIM_BASE_NODE_SETS_H

#include "sim/sim.h"

/* host_count returns the size of a set of nodes. */
static inline uint32_t host_count(uint32_t nodes)
{
    uint32_t count = 0; /* __builtin_popcount is a call on plain x86-64, and the sets are small. */

    for (; nodes != 0; nodes &= nodes - 1)
        count++;
    return count;
}

/* nodes_nth returns the member of a set that has `index` members before it, modulo their number.
 * nodes_pick returns a random member, and nodes_next the first one after `id`, in a circle. All
 * return 0 for an empty set. */
octo_node_id nodes_nth(uint32_t set, uint64_t index);
octo_node_id nodes_pick(uint32_t set, uint64_t bits);
octo_node_id nodes_next(uint32_t set, octo_node_id id);

#endif
