/* The fault budget: which nodes may lose data. They are never a majority. */
#include "sim/plan/key_words.h"
#include "sim/world/world.h"

static uint64_t budget_bits(struct octo_world *world, uint64_t identity)
{
    const struct octo_key key = {
        .purpose = OCTO_DECIDE_DAMAGE, .detail = DAMAGE_BUDGET, .identity = {identity, 0}};
    return world_decide(world, &key);
}

/* Selects the nodes that may lose both copies of some data, or their whole disk. They are never a
 * majority. */
void budget_draw(struct octo_world *world)
{
    const bool *const on = world->swarm.on;
    const uint32_t nodes = world->options.node_count;
    const uint32_t most = (world->swarm.founders - 1) / 2;

    world->budget = (struct octo_fault_budget){0};
    if (world->options.unbounded) {
        world->budget.impaired = (2u << nodes) - 2;
        return;
    }
    if (most == 0 ||
        !(on[OCTO_FAULT_DISK_ROT_DOUBLE] || on[OCTO_FAULT_DISK_WIPE] || on[OCTO_FAULT_DISK_SWAP]))
        return;
    uint32_t left = most;
    if (!on[OCTO_FAULT_DISK_SWAP])
        left = 1 + (uint32_t)octo_range(budget_bits(world, 0), most);
    for (octo_node_id id = 1; id <= nodes && left > 0; id++) {
        if (octo_range(budget_bits(world, id), nodes - id + 1) >= left)
            continue;
        world->budget.impaired |= 1u << id;
        left--;
    }
}

bool budget_allows_loss(const struct octo_world *world, octo_node_id id)
{
    return (world->budget.impaired & 1u << id) != 0;
}
