/* The leader is asked to hand over to each node in turn, including itself, or to a node of its
 * choice. Nodes are also asked in turn to stand for election. */
#include "sim/octo/kernel/engine.h"

static void ask_later(struct octo_world *world, uint32_t number, uint64_t what)
{
    if (replicas_of(world)->lead_asked_ns[what] != 0)
        world_at(world, world->now + replicas_of(world)->lead_asked_ns[what], OCTO_ITEM_LEAD,
                 number, what);
}

void leadership_begin(struct octo_world *world)
{
    ask_later(world, 1, LEAD_TRANSFERS);
    ask_later(world, 1, LEAD_CAMPAIGNS);
}

void leadership_item(struct octo_world *world, uint32_t number, uint64_t what)
{
    const uint32_t nodes = world->options.node_count;
    const octo_node_id node = what == LEAD_TRANSFERS ? host_leader(world) : 1 + number % nodes;
    struct octo_event event = {
        .kind = what == LEAD_TRANSFERS ? OCTO_EVENT_TRANSFER : OCTO_EVENT_CAMPAIGN,
        .lead = {.id = number, .to = replicas_of(world)->ids[number % (nodes + 1)]}};

    if (world->quiet)
        return;
    if (!world->fault_free.on && node != 0 && world->hosts[node].up &&
        !host_is_paused(world, node)) {
        replicas_of(world)->elections_asked++;
        kernel_step(world, node, &event);
    }
    ask_later(world, number + 1, what);
}

bool leadership_follower_reads(const struct octo_world *world, uint32_t client)
{
    return client % 100 * 10000 < replicas_of(world)->near_reads_ppm;
}
