/* Nodes may begin with little capacity (sim/octo/limits.c). They are then restarted with more, one
 * after the other, until the limits in force rise. */
#include "sim/octo/kernel/engine.h"

#define RESTART_NS (50 * OCTO_MS)  /* A node is down for this long. */
#define EACH_NS    (400 * OCTO_MS) /* This is the time from one node to the next. */

void capacity_begin(struct octo_world *world)
{
    const octo_time_ns from = replicas_of(world)->space_from_ns;

    for (octo_node_id id = 1; from != 0 && id <= world->options.node_count; id++)
        world_at(world, from + id * EACH_NS, OCTO_ITEM_CAPACITY, id, 0);
}

/* Reduces the capacity by a fraction that differs from node to node. */
static void config_apart(const struct octo_world *world, struct octo_config *config)
{
    const uint64_t most = world->options.tuning.values[OCTO_TUNE_ROOM_APART];
    const uint64_t bits = octo_mix(replicas_of(world)->room_apart + config->node_id);
    const uint64_t part = 1000000 - octo_range(bits, most + 1);

    config->sessions_max = (uint32_t)(config->sessions_max * part / 1000000);
    config->result_bytes_max = (uint32_t)(config->result_bytes_max * part / 1000000);
    config->machine_memory_bytes =
        (uint32_t)(config->machine_memory_bytes * part / 1000000 / 64 * 64);
}

struct octo_config capacity_config(const struct octo_world *world, octo_node_id id)
{
    struct octo_config config = replicas_of(world)->config;

    config.node_id = replicas_of(world)->ids[id];
    /* A node that is not a founder joins. */
    config.node_count = config.node_id <= churn_voters(world) ? churn_voters(world) : 0;
    if (tuning_has(&world->options.tuning, OCTO_TUNE_PRIORITIES))
        config.priority = (id - 1) % (uint32_t)world->options.tuning.values[OCTO_TUNE_PRIORITIES];
    const bool begins =
        world->now < replicas_of(world)->space_from_ns || !world->hosts[id].formatted;
    if (begins && config.limits_from_log) {
        config_apart(world, &config);
    } else if (begins) { /* all are formatted with the same limits, however late */
        config.sessions_max = replicas_of(world)->limits.sessions_max;
        config.result_bytes_max = replicas_of(world)->limits.result_bytes_max;
        config.machine_memory_bytes = replicas_of(world)->limits.machine_memory_bytes;
    }
    return config;
}

bool capacity_reduced(const struct octo_world *world, const struct octo_config *config)
{
    const struct octo_config *const full = &replicas_of(world)->config;

    return config->sessions_max != full->sessions_max ||
           config->result_bytes_max != full->result_bytes_max ||
           config->machine_memory_bytes != full->machine_memory_bytes;
}

/* This lasts until the last node has restarted and a leader has logged the new limits. */
bool capacity_rises(const struct octo_world *world)
{
    const octo_time_ns from = replicas_of(world)->space_from_ns;

    return from != 0 && !world_healed(world) &&
           world->now < from + (world->options.node_count + 2) * EACH_NS;
}

bool capacity_raise(struct octo_world *world, octo_node_id id)
{
    if (kernel_of(world)->hosts[id].full_capacity || world->now < replicas_of(world)->space_from_ns)
        return false;
    host_end(world, id, false);
    world_at(world, world->now + RESTART_NS, OCTO_ITEM_START, id, world->hosts[id].incarnation);
    return true;
}

void capacity_item(struct octo_world *world, octo_node_id id)
{
    const struct octo_host_node *host = &world->hosts[id];

    if (world->fault_free.on)
        world_at(world, world->now + EACH_NS, OCTO_ITEM_CAPACITY, id, 0);
    else if (host->up && host->formatted && !world_healed(world))
        (void)capacity_raise(world, id);
}
