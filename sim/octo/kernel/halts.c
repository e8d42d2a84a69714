/* A bare kernel stands for a server, and is restarted as a server would be
 * (docs/kernel/troubleshooting.md, "When a node halts"). After a halt that may be transient, the
 * server tries again. After any other it exits, and stays down until the operator has applied the
 * remedy. */
#include "sim/octo/kernel/engine.h"

/* This is the longest pause that a simulated server begins with. */
#define HALT_PAUSE_NS (200 * OCTO_MS)

/* The operator raises the setting and starts the node. capacity_config models that. */
static bool lacks_capacity(enum octo_err reason)
{
    return reason == OCTO_ERR_ROOM_SESSIONS || reason == OCTO_ERR_ROOM_RESULTS ||
           reason == OCTO_ERR_ROOM_MEMORY;
}

/* Returns false if the run requires this node to return, which only a replacement could achieve. */
static bool may_stay_down(const struct octo_world *world, octo_node_id id)
{
    return host_excused(world, id) || world->options.unbounded ||
           (world->options.tuning.unjudged >> OCTO_PROPERTY_LIVENESS & 1) != 0;
}

void halts_follow(struct octo_world *world, octo_node_id id, enum octo_err reason)
{
    struct octo_host_node *const host = &world->hosts[id];
    const bool final = !halt_may_pass(reason) && !lacks_capacity(reason);

    host->halted = true;
    if (final && !may_stay_down(world, id)) {
        world_break(world, OCTO_PROPERTY_LIVENESS,
                    ABOUT_DISK SAY_NODE " halts for good, although no fault has lost its data: %s",
                    id, octo_err_text(reason));
        world->over = true;
        return;
    }
    host_end(world, id, false);
    /* Without the strict phase, the node is not replaced. Its operator starts it again and again,
     * which the lines of plans and the steps of scenarios may rely on. */
    if (final && feature_on(world, FEATURE_STRICT))
        host->held = true;
    else
        world_at(world, world->now + HALT_PAUSE_NS, OCTO_ITEM_START, id, host->incarnation);
}
