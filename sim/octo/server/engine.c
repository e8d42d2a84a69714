/* This is the engine of whole servers: each node is a process that runs server/server.h. */
#include "sim/octo/server/clients/clients.h"
#include "sim/octo/server/operator/operator.h"
#include "sim/octo/server/state.h"
#include "sim/workload/clients.h"

/* A process has this much address space for its transport, its gateway and its clients. */
#define PROCESS_BYTES (32u << 20)

static size_t engine_bytes(const struct octo_sim_options *options)
{
    struct octo_config config;

    replicas_config_largest(options, &config);
    return replicas_bytes(options) +
           options->node_count * (PROCESS_BYTES + octo_frozen_bytes(config.machine_memory_bytes));
}

/* A stream neither repeats nor alters bytes, and the server retries for its clients. */
static bool engine_survives(const struct octo_world *world, enum octo_fault fault)
{
    if (fault == OCTO_FAULT_MESSAGE_DUPLICATED || fault == OCTO_FAULT_MESSAGE_CORRUPTED)
        return world->options.quic != OCTO_SIM_QUIC_OFF;
    return fault != OCTO_FAULT_CLIENT_DUPLICATE;
}

/* The replication window may be as small as one entry. If requests then queue for longer than their
 * timeout, the cluster is overloaded without any fault, and no bound on availability holds. The
 * same is true if every session expires while its OPEN entry queues. */
static void window_fit(struct octo_world *world)
{
    struct server_engine *const servers = servers_of(world);
    struct octo_config *const config = &replicas_of(world)->config;
    const uint32_t needed = replicas_window(world);

    while (config->append_entries_max * config->inflight_max < needed)
        servers->sizes.kernel.append_entries_max = ++config->append_entries_max;
}

static bool engine_configure(struct octo_world *world)
{
    struct server_engine *const servers = octo_arena_alloc(&world->arena, sizeof *servers);

    if (world->options.quic != OCTO_SIM_QUIC_OFF && octo_sim_quic() == NULL)
        return false;
    if (servers == NULL || !replicas_configure(world))
        return false;
    memset(servers, 0, sizeof *servers);
    servers->pool = pool_unlimited(&world->arena);
    servers->heaps = heaps_store(world);
    memset(servers->idle_bytes, 0xff, sizeof servers->idle_bytes);
    replicas_of(world)->server = servers;
    if (feature_on(world, FEATURE_OVERLOAD))
        overload_configure(world);
    else
        operator_configure(world);
    settings_draw(world);
    window_fit(world);
    return true;
}

static bool engine_create(struct octo_world *world)
{
    const struct socket_rules rules = {.listens = machine_listens,
                                       .accept = connection_accept,
                                       .holds_up = crowds_hold_up,
                                       .split_ppm = servers_of(world)->split_ppm,
                                       .counts_packets = true};

    if (!replicas_create(world) || !sockets_create(world, rules))
        return false;
    monitor_create(world);
    datagrams_create(world);
    for (octo_node_id id = 1; id <= world->options.node_count; id++) {
        struct machine *const machine = machine_of(world, id);
        machine->world = world;
        machine->host = &world->hosts[id];
        machine->id = id;
        supervisor_create(machine);
        process_create(machine);
    }
    directory_create(world);
    settings_create(world);
    intruder_create(world);
    clone_create(world);
    return server_clients_create(world) && operator_create(world);
}

void cluster_observe(struct octo_world *world, const struct cluster_observer *observer)
{
    struct server_engine *const servers = servers_of(world);

    octo_assert(servers->observer_count < OBSERVERS_MAX);
    servers->observers[servers->observer_count++] = observer;
}

static uint64_t engine_item_identity(const struct octo_world *world, const struct octo_item *item)
{
    (void)world;
    return octo_mix(item->name);
}

static bool engine_at_rest(const struct octo_world *world, char *why, size_t size)
{
    if (!replicas_at_rest(world, why, size) || !operator_at_rest(world, why, size) ||
        !contract_at_rest(world, why, size) || !directories_at_rest(world, why, size))
        return false;
    heaps_check(world);
    return true;
}

const struct world_engine octo_engine_server = {
    REPLICAS_ENGINE_MEMBERS,
    .bytes = engine_bytes,
    .configure = engine_configure,
    .create = engine_create,
    .survives = engine_survives,
    .start = supervisor_start,
    .stop = supervisor_stop,
    .timer = process_timer,
    .disk_done = process_disk_done,
    .destroy = datagrams_destroy,
    .receive = datagrams_receive,
    .item = timer_item,
    .timer_kind = OCTO_ITEM_ENGINE,
    .item_identity = engine_item_identity,
    .clients_continue = clients_resume,
    .clients_waiting = clients_waiting,
    .at_rest = engine_at_rest,
    .link_changed = operator_link_changed,
    .unmet = operator_unmet,
};
