#include "sim/base/node_sets.h"

octo_node_id nodes_nth(uint32_t set, uint64_t index)
{
    if (set == 0)
        return 0;
    for (index %= host_count(set); index > 0; index--)
        set &= set - 1;
    return (octo_node_id)__builtin_ctz(set);
}

octo_node_id nodes_pick(uint32_t set, uint64_t bits)
{
    return set != 0 ? nodes_nth(set, octo_range(bits, host_count(set))) : 0;
}

octo_node_id nodes_next(uint32_t set, octo_node_id id)
{
    return nodes_nth(set, host_count(set & ((2u << id) - 1)));
}
