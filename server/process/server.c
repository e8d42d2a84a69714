/* Creates a server, connects its parts to the gateway, and dispatches its events. */
#include "server/process/options.h"
#include "server/process/state.h"
#include "server/transport/transport.h"

#include <sodium.h>

/* A request that has had no answer for this many election timeouts is sent again. */
#define ATTEMPT_TIMEOUTS 2u

/* Linearizable reads get this part of a heartbeat interval in each iteration of the event loop. */
#define QUERY_PARTS 4u

/* These limit the batching delay of commands (octo_gateway_backlog). A delay after every batch
 * would slow down a small number of clients. With a longer delay, a slow disk would be idle. */
#define GATHER_ENTRIES 8u
#define GATHER_NS      OCTO_MS

void server_random(struct octo_server *server, void *bytes, size_t size)
{
    uint8_t counter[8];
    uint8_t hash[crypto_generichash_BYTES_MAX];

    octo_assert(size <= sizeof hash);
    octo_put_u64(counter, ++server->random_draws);
    (void)crypto_generichash(hash, sizeof hash, counter, sizeof counter, server->setup.random,
                             sizeof server->setup.random);
    memcpy(bytes, hash, size);
    sodium_memzero(hash, sizeof hash);
}

/* ---- The gateway's callbacks ----------------------------------------------------------------- */

/* Returns the cluster's limit on commands and results, or this node's if it knows of none. */
static uint32_t bytes_limit(const struct octo_server *server)
{
    struct octo_limits limits;

    octo_node_limits(server->kernel.node, &limits);
    return octo_limits_none(&limits, &server->kernel.config)
               ? server->kernel.config.result_bytes_max
               : limits.result_bytes_max;
}

/* The transport also answers RANGE for a peer that it does not know. */
static bool on_too_long(void *context, uint32_t size)
{
    const struct octo_server *server = context;

    return server->frame_sent == OCTO_ERR_RANGE && server_kernel_runs(server) &&
           size > bytes_limit(server);
}

static bool on_send(void *context, octo_node_id to, const uint8_t *bytes, uint32_t size)
{
    struct octo_server *server = context;

    server->frame_sent = octo_server_send(server, server->now, to, OCTO_LANE_REQUEST, bytes, size);
    return server->frame_sent == OCTO_ERR_OK;
}

static void on_done(void *context, void *gateway_client, enum octo_fate fate, const uint8_t *result,
                    uint32_t size)
{
    struct octo_server *server = context;

    if (admin_snapshots_own(&server->admin.snapshots, gateway_client)) {
        admin_snapshot_located(gateway_client, fate, result, size);
        return;
    }
    octo_assert((uint32_t)fate < OCTO_FATE_COUNT);
    server->meter.fates[fate]++;
    if (!server_calls_own(server, gateway_client))
        server_redis_done(server, gateway_client, fate, result, size);
    else
        server_calls_done(server, gateway_client, fate, result, size);
}

static void on_attempted(void *context, void *gateway_client,
                         const struct octo_gateway_attempt *made)
{
    const struct octo_server *server = context;
    struct octo_server_attempt attempt = {.command = made->command,
                                          .size = made->size,
                                          .session = made->session,
                                          .sequence = made->sequence,
                                          .frees = made->frees,
                                          .to = made->to};

    if (admin_snapshots_own(&server->admin.snapshots, gateway_client))
        return;
    if (!server_calls_own(server, gateway_client))
        server_redis_identify(server, gateway_client, &attempt);
    else
        attempt.token = server_calls_token(gateway_client);
    server->setup.attempted(server->setup.kernel_context, &attempt);
}

static void on_query(void *context, const uint8_t *command, uint32_t size,
                     struct octo_buffer *result)
{
    const struct octo_server *server = context;
    const uint32_t prefix = server_read_prefix_bytes(server);

    if (admin_snapshot_query(command, size, server->kernel.view.applied, result))
        return;
    result->size = 0; /* This answers a node that runs another state machine. */
    if (size < prefix || server->machine->query == NULL)
        return;
    /* A peer cannot receive a longer reply until it has the setting too. */
    result->capacity = (uint32_t)octo_min_u64(result->capacity, bytes_limit(server));
    if (server->setup.kernel_query != NULL)
        server->setup.kernel_query(server->setup.kernel_context, server->kernel.node,
                                   command + prefix, size - prefix, result);
    else
        octo_node_query(server->kernel.node, server->machine, command + prefix, size - prefix,
                        result);
}

bool server_read_stale(struct octo_server *server, const uint8_t *command, uint32_t size,
                       struct octo_buffer *result)
{
    if (!server_kernel_runs(server) || !octo_node_readable(server->kernel.node) ||
        admin_versions(server).withholds)
        return false;
    if (server_state_outdated(&server->kernel))
        return false;
    *result = (struct octo_buffer){.bytes = server->stale_result,
                                   .capacity = server->kernel.config.result_bytes_max};
    on_query(server, command, size, result);
    return true;
}

/* ---- Creation -------------------------------------------------------------------------------- */

static bool gateway_create(struct octo_server *server)
{
    const struct octo_config *config = &server->kernel.config;
    struct octo_gateway_options options = {
        .node_id = config->node_id,
        .clients_max = server->setup.clients_max + server->setup.calls_max + ADMIN_SNAPSHOTS_MAX,
        .inbound_max = server->sizes.forwarded_max,
        .inbound_bytes_max = server->sizes.forwarded_bytes_max,
        .command_bytes_max = server->sizes.client_command_bytes,
        .result_bytes_max = config->result_bytes_max,
        .timeout_ns = server->options.request_timeout_ms * OCTO_MS,
        .attempt_ns = ATTEMPT_TIMEOUTS * config->election_timeout_ns,
        .session_idle_ns = server->sizes.spare_session_ns,
        .session_timeout_ns = config->session_idle_ns,
        .query_ns_max = config->heartbeat_ns / QUERY_PARTS,
        .gather_entries = GATHER_ENTRIES,
        .gather_ns = GATHER_NS,
        .reads_here = server->options.follower_reads,
    };
    const struct octo_gateway_host host = {
        .context = server,
        .heap = server->setup.allocator,
        .send = on_send,
        .too_long = on_too_long,
        .done = on_done,
        .query = on_query,
        .stopwatch = server->setup.stopwatch,
        .stopwatch_context = server->setup.stopwatch_context,
        .attempted = server->setup.attempted != NULL ? on_attempted : NULL,
    };
    uint8_t seed[8];

    server_random(server, seed, sizeof seed);
    options.seed = octo_get_u64(seed);
    server->gateway = octo_gateway_create(&options, &host);
    server->gateway_due = OCTO_NEVER;
    return server->gateway != NULL;
}

struct octo_server *octo_server_create(const struct octo_server_setup *setup)
{
    struct octo_server *server = octo_allocate(&setup->allocator, sizeof *server);

    if (server == NULL)
        return NULL;
    server->setup = *setup;
    if (setup->transport == NULL)
        server->setup.transport = &octo_transport_noise;
    server->options = octo_shim_filled(setup->options);
    server->sizes = setup->sizes != NULL ? *setup->sizes : octo_server_sizes(&server->options);
    server->setup.options = &server->options;
    server->setup.sizes = &server->sizes;
    server->machine = octo_shim_machine(&server->options);
    octo_server_config(&server->options, &server->sizes, &server->kernel.config);
    if (server->sizes.client_command_bytes == 0 ||
        server->sizes.client_command_bytes > server->kernel.config.command_bytes_max)
        server->sizes.client_command_bytes = server->kernel.config.command_bytes_max;
    if (setup->stopwatch != NULL)
        server->kernel.config.apply_ns_max = server->kernel.config.heartbeat_ns;
    server_membership_init(server);
    server->stale_result =
        octo_allocate_raw(&setup->allocator, server->kernel.config.result_bytes_max);
    if (server->stale_result == NULL || !gateway_create(server) ||
        (setup->redis && !server_redis_create(server)) ||
        (setup->calls_max > 0 && !server_calls_create(server))) {
        octo_server_free(server);
        return NULL;
    }
    server_admin_init(server);
    return server;
}

void octo_server_free(struct octo_server *server)
{
    if (server == NULL)
        return;
    const struct octo_heap heap = server->setup.allocator;

    server_admin_free(server);
    server_redis_free(server);
    server_calls_free(server);
    server_peers_free(server);
    server_kernel_release(server);
    octo_gateway_free(server->gateway);
    octo_deallocate(&heap, server->stale_result, server->kernel.config.result_bytes_max);
    sodium_memzero(server->setup.random, sizeof server->setup.random);
    octo_deallocate(&heap, server, sizeof *server);
}

/* ---- Events ---------------------------------------------------------------------------------- */

static void connection_event(struct octo_server *server, enum octo_port port,
                             const struct octo_server_event *event)
{
    switch (port) {
    case OCTO_PORT_CLIENT:
        server_redis_event(server, event);
        return;
    case OCTO_PORT_PEER:
        server_peers_event(server, event);
        return;
    case OCTO_PORT_ADMIN:
        server_admin_event(server, event);
        return;
    }
    octo_assert(false);
}

static void reload(struct octo_server *server, const struct octo_shim_options *options)
{
    server->options.log_level = octo_shim_filled(options).log_level;
    if (server->setup.redis)
        server_redis_passwords(server, options);
    server_membership_reload(server, options);
    server_log(server, OCTO_SHIM_INFO, "reloaded", "passwords=%u",
               (options->password != NULL ? 1u : 0u) +
                   (options->second_password != NULL ? 1u : 0u));
}

/* Returns true if a TURN has left work that is ready. */
static bool dispatch(struct octo_server *server, const struct octo_server_event *event)
{
    switch (event->kind) {
    case OCTO_SERVER_START:
        server_start(server);
        break;
    case OCTO_SERVER_ITERATION:
        return server_iteration(server, event->iteration.host_busy);
    case OCTO_SERVER_STOP:
        server_stop(server, event->stop.why);
        break;
    case OCTO_SERVER_OPENED:
        server_opened(server, event);
        break;
    case OCTO_SERVER_DISK_DONE:
        server_disk_done(server, event->disk);
        break;
    case OCTO_SERVER_DISPLACED:
        server_displaced(server, event);
        break;
    case OCTO_SERVER_LISTENING:
        server_port_listening(server, event);
        break;
    case OCTO_SERVER_ACCEPTED:
        connection_event(server, event->accepted.port, event);
        break;
    case OCTO_SERVER_LOOKED_UP:
        if (server_connection_index(event->connection) == SERVER_NAME_OWN)
            server_port_resolved(server, event);
        else
            server_peers_resolved(server, event);
        break;
    case OCTO_SERVER_CONNECTED:
    case OCTO_SERVER_RECEIVED:
    case OCTO_SERVER_WRITTEN:
    case OCTO_SERVER_CLOSED:
        connection_event(server, octo_connection_port(event->connection), event);
        break;
    case OCTO_SERVER_DATAGRAM:
        server_quic_received(server, event->datagram);
        break;
    case OCTO_SERVER_RELOAD:
        reload(server, event->reload);
        break;
    case OCTO_SERVER_CALL:
        server_calls_begin(server, event);
        break;
    }
    return false;
}

void octo_server_step(struct octo_server *server, const struct octo_server_event *event,
                      struct octo_server_effects *effects)
{
    octo_assert(server->effects == NULL); /* An effect must not step the server. */
    octo_assert(event->now >= server->now);
    effects->deadline = OCTO_NEVER;
    if (server->lifecycle.exited)
        return;
    const octo_time_ns before = server->now;
    server->now = event->now;
    server->wall = event->wall;
    server->effects = effects;
    server_stalls_notice(server, before);
    const bool again = dispatch(server, event);
    server->effects = NULL;
    /* Every other event needs a TURN anyway, which computes the real deadline. */
    if (!server->lifecycle.exited)
        effects->deadline =
            again || event->kind != OCTO_SERVER_ITERATION ? server->now : server_deadline(server);
}

/* ---- Queries --------------------------------------------------------------------------------- */

const struct octo_node *octo_server_kernel(const struct octo_server *server)
{
    return server->kernel.node;
}

octo_node_id octo_server_peer(const struct octo_server *server, uint32_t slot)
{
    return octo_peer_table_at(&server->membership.table, slot);
}

const char *octo_server_peer_address(const struct octo_server *server, octo_node_id node)
{
    const struct octo_peer_table *table = &server->membership.table;

    return octo_peer_table_has(table, node) ? table->nodes[octo_slot(node) - 1].address : NULL;
}

const char *octo_server_unhealthy(const struct octo_server *server)
{
    if (!server_kernel_runs(server))
        return "the node has halted";
    return NULL;
}

void octo_server_look(const struct octo_server *server, struct octo_server_view *view)
{
    uint32_t connected = 0;

    for (uint32_t set = server_peers_slots_up(&server->peers); set != 0; set &= set - 1) {
        const uint32_t slot = (uint32_t)__builtin_ctz(set);
        if (server_peers_know(&server->peers, octo_server_peer(server, slot)))
            connected |= octo_members_bit(slot);
    }
    *view = (struct octo_server_view){.kernel = server->kernel.view,
                                      .meter = &server->meter,
                                      .connected = connected,
                                      .calls = server->calls.pending,
                                      .waits = server->waits.count,
                                      .now = server->now,
                                      .disk_pending = server->kernel.disk_pending,
                                      .restarts = server->lifecycle.restarts};
}
