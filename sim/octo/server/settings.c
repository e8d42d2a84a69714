/* The settings of the servers of a world. They are the production settings with smaller sizes, and
 * with the options that a user can set selected by the seed. */
#include "server/plain/plain.h"
#include "server/transport/transport.h"
#include "sim/machine/guard.h"
#include "sim/octo/server/host/curve.h"
#include "sim/octo/server/state.h"

#include <stdio.h>
#include <stdlib.h>

#define KIB 1024u

#define REQUEST_BYTES      PLAN_COMMAND_BYTES
#define COMMAND_EXTRA      512u /* The server adds at most this to a request. */
#define PASSWORD           "sesame"
#define ADDRESS_BYTES      24u
#define BATCHING_PPM       800000u
#define TURNS_PER_ELECTION 75u  /* An election timeout is this many times the longest turn. */
#define DISK_SEGMENTS_MAX  112u /* A simulated disk has 256 files. */
#define KEY_SALT           0x6b6579ull

/* These are details of DRAWING decisions, beside those of sim/octo/swarm.c. */
enum {
    ITEM_RESET = 96,
    ITEM_ALLOCATION,
    ITEM_LOOK_UP,
    ITEM_OPEN,
    ITEM_TERMINATE,
    ITEM_SPLIT,
    ITEM_PARTIAL,
    ITEM_WHOLE_WRITES,
    ITEM_PEER_BUFFER,
    ITEM_CLIENT_BUFFER,
    ITEM_REQUEST_TIMEOUT,
    ITEM_STOP_TIMEOUT,
    ITEM_SPARE_SESSION,
    ITEM_RESTART_PAUSE,
    ITEM_SNAPSHOT_WINDOW,
    ITEM_APPLY_BYTES = 112,
    ITEM_APPLY_KEYS,
};

/* These are details of SERVER decisions. Each selects something unusual, so that a plan names it
 * only if it matters. */
enum unusual {
    UNUSUAL_NOISE = 1,
    UNUSUAL_BATCHING,
    UNUSUAL_NAMES,
    UNUSUAL_PASSWORD,
    UNUSUAL_FOLLOWER_READS,
    UNUSUAL_PRIORITIES,
    UNUSUAL_IDLE_TIMEOUT,
    UNUSUAL_FEW_CLIENTS,
    UNUSUAL_FEW_FORWARDS,
    UNUSUAL_FEW_SESSIONS,
    UNUSUAL_LITTLE_MEMORY,
    UNUSUAL_SHORT_QUEUES,
    UNUSUAL_SHORT_PIPELINES,
    UNUSUAL_OBSOLETE_ADDRESSES,
    UNUSUAL_LANES,
    UNUSUAL_SHORT_SESSIONS,
    UNUSUAL_FULL_TOGETHER,
    UNUSUAL_SLOW_LINKS,
    UNUSUAL_SLOW_APPLY,
    UNUSUAL_GROWING_LOG,
    UNUSUAL_SMALL_RESERVE,
    UNUSUAL_SMALL_PIECES,
    UNUSUAL_SLOW_SNAPSHOTS,
    UNUSUAL_SMALL_SPARE,
    UNUSUAL_DUE_BY_SIZE,
    UNUSUAL_FULL_STORE,
    UNUSUAL_LISTENS = 27,
    UNUSUAL_NEVER_LEADS,
    UNUSUAL_RAISES = 30,
};

struct addresses {
    char peer[ADDRESS_BYTES], client[ADDRESS_BYTES];
    uint8_t key[OCTO_SHIM_KEY_BYTES];
};

static bool selected(struct octo_world *world, enum unusual what, uint32_t ppm, uint64_t *bits)
{
    const struct octo_key key = {.purpose = OCTO_DECIDE_SERVER, .detail = (uint8_t)what};

    if (!world_chance(world, &key, ppm, false, bits))
        return false;
    *bits = octo_mix(*bits);
    return true;
}

static bool unusual(struct octo_world *world, enum unusual what, uint32_t one_in, uint64_t *bits)
{
    return selected(world, what, 1000000 / one_in, bits);
}

/* Limits that refuse clients, and options that move the leader, are for the default mix only. A
 * scenario that counts answers or elections can then rely on their absence. */
static bool swarms(const struct octo_world *world)
{
    return world->options.faults == OCTO_SIM_FAULTS_SWARM && !feature_on(world, FEATURE_OVERLOAD);
}

static bool in_swarm(struct octo_world *world, enum unusual what, uint32_t one_in, uint64_t *bits)
{
    return swarms(world) && unusual(world, what, one_in, bits);
}

/* ---- Faults and connections ------------------------------------------------------------------ */

static uint32_t rate(struct octo_world *world, enum octo_fault fault, uint8_t item, uint32_t low,
                     uint32_t high)
{
    const uint32_t given = world->options.tuning.rates_ppm[fault];

    if (!world->swarm.on[fault])
        return 0;
    return given != 0 ? given : (uint32_t)swarm_scaled(world, item, low, high);
}

static void rates_draw(struct octo_world *world)
{
    struct octo_swarm *const swarm = &world->swarm;
    const uint32_t *const given = world->options.tuning.rates_ppm;

    swarm->reset_ppm = rate(world, OCTO_FAULT_CONNECTION_RESET, ITEM_RESET, 200, 10000);
    swarm->allocation_ppm = rate(world, OCTO_FAULT_ALLOCATION_FAILED, ITEM_ALLOCATION, 500, 30000);
    swarm->look_up_ppm = rate(world, OCTO_FAULT_LOOK_UP_FAILED, ITEM_LOOK_UP, 20000, 300000);
    swarm->open_ppm = rate(world, OCTO_FAULT_OPEN_FAILED, ITEM_OPEN, 30000, 300000);
    swarm->terminate_ppm = rate(world, OCTO_FAULT_TERMINATE, ITEM_TERMINATE, 100000, 600000);
    /* A leader with a full disk makes way, so clients are refused only if most disks are full. */
    uint64_t bits;
    swarm->fill_together =
        swarm->on[OCTO_FAULT_DISK_FULL] && in_swarm(world, UNUSUAL_FULL_TOGETHER, 2, &bits);
    /* A late segment holds up all that follow it, which a late datagram does not. */
    if (given[OCTO_FAULT_MESSAGE_DELAYED] == 0)
        swarm->delay_ppm /= 8;
    if (given[OCTO_FAULT_MESSAGE_LOST] == 0)
        swarm->loss_ppm /= 2;
}

static void connections_draw(struct octo_world *world)
{
    struct server_engine *const servers = servers_of(world);
    uint64_t bits;

    servers->half_sent = connections_half_send(world);
    servers->plain = servers->half_sent ? octo_transport_plain_tight() : octo_transport_plain();
    servers->transport = &servers->plain;
    if (world->options.transport || world->options.quic != OCTO_SIM_QUIC_OFF ||
        unusual(world, UNUSUAL_NOISE, 32, &bits))
        servers->transport = curve_create(world);
    if (selected(world, UNUSUAL_BATCHING, BATCHING_PPM, &bits))
        servers->turn_ns = 1 + octo_range(bits, replicas_of(world)->config.election_timeout_ns /
                                                    TURNS_PER_ELECTION);
    servers->names = world->swarm.look_up_ppm > 0 || unusual(world, UNUSUAL_NAMES, 8, &bits);
    servers->obsolete_addresses =
        servers->names && in_swarm(world, UNUSUAL_OBSOLETE_ADDRESSES, 6, &bits);
    if (!servers->redis && unusual(world, UNUSUAL_LANES, 4, &bits))
        servers->lanes = 1u << OCTO_LANE_RPC | 1u << OCTO_LANE_SHIP;
    if (!swarm_chance(world, ITEM_WHOLE_WRITES, 250000) &&
        !feature_on(world, FEATURE_LOW_LATENCY)) {
        servers->split_ppm = (uint32_t)swarm_scaled(world, ITEM_SPLIT, 2000, 200000);
        servers->partial_ppm = (uint32_t)swarm_scaled(world, ITEM_PARTIAL, 2000, 200000);
    }
    servers->peer_buffer_bytes =
        (uint32_t)swarm_scaled(world, ITEM_PEER_BUFFER, 8 * KIB, 256 * KIB);
    if (feature_on(world, FEATURE_BURST)) /* A full buffer would limit a long link. */
        servers->peer_buffer_bytes = 256 * KIB;
    else if (feature_on(world, FEATURE_OVERLOAD)) /* The shim's is as small for a link's rate. */
        servers->peer_buffer_bytes = 2 * KIB;
    servers->client_buffer_bytes = (uint32_t)swarm_scaled(world, ITEM_CLIENT_BUFFER, 512, 64 * KIB);
}

/* The largest request takes a link up to an election timeout. A command takes up to a sixteenth of
 * that to apply, so a burst of them outlasts it. */
static void slowness_draw(struct octo_world *world)
{
    struct octo_replicas *const replicas = replicas_of(world);
    const octo_time_ns election_ns = replicas->config.election_timeout_ns;
    uint64_t bits;

    if (world->swarm.bandwidth_bytes == 0 && in_swarm(world, UNUSUAL_SLOW_LINKS, 16, &bits))
        world->swarm.bandwidth_bytes = (REQUEST_BYTES * OCTO_SECOND / election_ns)
                                       << octo_range(bits, 5);
    if (replicas->apply_ns == 0 && in_swarm(world, UNUSUAL_SLOW_APPLY, 16, &bits))
        replicas->apply_ns = election_ns / 16 >> octo_range(bits, 4);
}

/* ---- Options and sizes ----------------------------------------------------------------------- */

static void options_draw(struct octo_world *world, struct octo_shim_options *options)
{
    const struct octo_replicas *const replicas = replicas_of(world);
    const struct octo_config *const config = &replicas->config;
    const uint32_t election_ms = (uint32_t)(config->election_timeout_ns / OCTO_MS);
    const uint32_t clients = world->swarm.client_count;
    uint64_t bits;

    octo_shim_defaults(options);
    options->directory = "/data";
    options->cluster_id = config->cluster_id;
    options->machine = world->machine;
    options->memory_bytes = config->machine_memory_bytes;
    options->sessions_max = config->sessions_max;
    options->clients_max = 4 * clients + 16;
    options->request_bytes_max = REQUEST_BYTES;
    options->output_bytes_max = 16 * REQUEST_BYTES;
    options->election_timeout_ms = election_ms;
    options->request_timeout_ms =
        (uint32_t)swarm_scaled(world, ITEM_REQUEST_TIMEOUT, 2 * election_ms, 20 * election_ms);
    options->session_timeout_ms = 3 * options->request_timeout_ms;
    if (feature_on(world, FEATURE_OVERLOAD)) {
        options->request_timeout_ms = (uint32_t)(overload_timeout_ns(world) / OCTO_MS);
        options->session_timeout_ms = 6 * options->request_timeout_ms; /* This is as by default. */
    }
    options->stop_timeout_ms =
        (uint32_t)swarm_scaled(world, ITEM_STOP_TIMEOUT, election_ms, 10 * election_ms);
    options->lease_drift_ppm = config->lease_drift_ppm;
    options->digest_check = digests_draw(world);
    options->follower_reads =
        replicas->near_reads_ppm > 0 || in_swarm(world, UNUSUAL_FOLLOWER_READS, 6, &bits);
    /* Every seed raises the version, but a plan does so only if it says so. */
    options->defer_upgrade = !unusual(world, UNUSUAL_RAISES, 1, &bits);
    if (unusual(world, UNUSUAL_PASSWORD, 4, &bits))
        options->password = PASSWORD;
    if (in_swarm(world, UNUSUAL_IDLE_TIMEOUT, 8, &bits))
        options->idle_timeout_ms = election_ms + (uint32_t)octo_range(bits, 10ull * election_ms);
    if (in_swarm(world, UNUSUAL_FEW_CLIENTS, 12, &bits))
        options->clients_max = 2 + (uint32_t)octo_range(bits, clients);
    /* Without wall clocks no session expires, so crashes would fill a small table for good. */
    if (!tuning_has(&world->options.tuning, OCTO_TUNE_SESSIONS) && swarms(world) &&
        selected(world, UNUSUAL_FEW_SESSIONS, world->swarm.clockless ? 0 : 1000000 / 8, &bits))
        options->sessions_max = 4 + (uint32_t)octo_range(bits, clients + 12);
}

/* A simulated state has a few KiB. With these sizes it behaves as gigabytes do in production. */
static void snapshots_draw(struct octo_world *world, struct octo_config *sizes)
{
    uint64_t bits;

    sizes->snapshot_write_bytes = sizes->snapshot_frozen_bytes = 32 * KIB;
    sizes->snapshot_sync_bytes = 128 * KIB;
    sizes->snapshot_log_bytes = 1024 * KIB;
    sizes->snapshot_pause_ns = sizes->heartbeat_ns / 16;
    sizes->release_bytes = 4 * KIB;
    sizes->log_growth = 1;
    if (feature_on(world, FEATURE_OVERLOAD)) /* Snapshots must not be what limits the cluster. */
        return;
    if (in_swarm(world, UNUSUAL_GROWING_LOG, 3, &bits))
        sizes->log_growth = 2 + (uint32_t)octo_range(bits, 2);
    if (unusual(world, UNUSUAL_SMALL_RESERVE, 3, &bits))
        sizes->snapshot_frozen_bytes = KIB + (uint32_t)octo_range(bits, 3 * KIB);
    if (unusual(world, UNUSUAL_SMALL_PIECES, 4, &bits)) {
        sizes->snapshot_write_bytes = 512u << octo_range(bits, 3);
        sizes->snapshot_sync_bytes = 512u << octo_range(octo_mix(bits), 4);
        sizes->release_bytes = 64u << octo_range(octo_mix(~bits), 4);
    }
    if (unusual(world, UNUSUAL_SLOW_SNAPSHOTS, 2, &bits))
        sizes->snapshot_pause_ns *= 2 + octo_range(bits, 30);
    /* A full disk is survived only if the whole snapshot was reserved before. */
    if (!world->swarm.on[OCTO_FAULT_DISK_FULL] && !world->permanent.drawn &&
        in_swarm(world, UNUSUAL_SMALL_SPARE, 8, &bits))
        sizes->snapshot_reserve_bytes = 4 * KIB;
    if (in_swarm(world, UNUSUAL_DUE_BY_SIZE, 6, &bits))
        sizes->snapshot_log_bytes = 32 * KIB << octo_range(bits, 3);
}

/* The sizes that follow from the options stay. The others are those of the swarm configuration. */
static struct octo_config kernel_sizes(struct octo_world *world, const struct octo_config *derived)
{
    struct octo_config sizes = replicas_of(world)->config;

    sizes.command_bytes_max = sizes.result_bytes_max = REQUEST_BYTES + COMMAND_EXTRA;
    sizes.sessions_max = derived->sessions_max;
    sizes.session_idle_ns = derived->session_idle_ns;
    sizes.machine_memory_first =
        derived->machine_memory_first != 0 || sizes.machine_memory_bytes < 16 * KIB
            ? sizes.machine_memory_bytes / 2
            : 0;
    sizes.apply_bytes_max = (uint32_t)swarm_scaled(world, ITEM_APPLY_BYTES, 256, 64 * KIB);
    sizes.apply_keys_max = (uint32_t)swarm_scaled(world, ITEM_APPLY_KEYS, 4, 1024);
    if (world->swarm.fill_together) /* The segments that exist must run out in time. */
        sizes.segment_bytes = (uint32_t)octo_min_u64(sizes.segment_bytes, 32 * KIB);
    /* With sectors this large, a boot would spend most of its time reading empty ones. */
    if (!tuning_has(&world->options.tuning, OCTO_TUNE_SEGMENT_BYTES) &&
        sizes.segment_bytes >= 32 * sizes.sector_bytes) {
        sizes.segment_bytes = (uint32_t)octo_align_up(sizes.segment_bytes / 4, sizes.sector_bytes);
        sizes.segments_max *= 4;
    }
    /* A very fast log uses all of its segments during the pauses of one snapshot. */
    if (feature_on(world, FEATURE_LOW_LATENCY))
        sizes.segments_max = (uint32_t)octo_min_u64(sizes.segments_max, DISK_SEGMENTS_MAX);
    snapshots_draw(world, &sizes);
    sizes.snapshot_window_bytes =
        (uint32_t)swarm_between(world, ITEM_SNAPSHOT_WINDOW, 2, 16) * sizes.snapshot_chunk_bytes;
    return sizes;
}

static void sizes_draw(struct octo_world *world, struct octo_shim_options *options,
                       struct octo_server_sizes *sizes)
{
    const octo_time_ns election_ns = replicas_of(world)->config.election_timeout_ns;
    uint64_t bits;

    *sizes = octo_server_sizes(options);
    sizes->kernel = kernel_sizes(world, &sizes->kernel);
    sizes->client_command_bytes = sizes->kernel.command_bytes_max;
    sizes->forwarded_max = 4 * world->swarm.client_count + 64;
    sizes->admin_timeout_least_ns = 0;
    sizes->client_memory_bytes = 64 * options->output_bytes_max;
    sizes->spare_session_ns = swarm_scaled(world, ITEM_SPARE_SESSION, 20 * OCTO_MS, OCTO_SECOND);
    sizes->restart_pause_ns = swarm_scaled(world, ITEM_RESTART_PAUSE, 20 * OCTO_MS, 200 * OCTO_MS);
    sizes->restart_pause_max_ns = 4 * sizes->restart_pause_ns;
    sizes->digest_interval_ns = 3 * election_ns;
    /* These have the same proportions as in production. */
    sizes->handshake_ns = sizes->authentication_ns = 10 * election_ns;
    sizes->silence_ns = 8 * election_ns;
    sizes->redial_ns = 2 * election_ns;
    sizes->unproven_max = 4 * world->options.node_count + 2;
    if (in_swarm(world, UNUSUAL_FEW_FORWARDS, 8, &bits)) {
        sizes->forwarded_max = 2 + (uint32_t)octo_range(bits, world->swarm.client_count);
        sizes->forwarded_bytes_max = 4ull * sizes->kernel.command_bytes_max;
    }
    if (in_swarm(world, UNUSUAL_LITTLE_MEMORY, 8, &bits)) {
        options->output_bytes_max = 2 * REQUEST_BYTES;
        sizes->client_memory_bytes = (4 + octo_range(bits, 28)) * options->output_bytes_max;
    }
    /* A session then expires while its request is retried, as it does when log time jumps. */
    if (in_swarm(world, UNUSUAL_SHORT_SESSIONS, 6, &bits))
        sizes->kernel.session_idle_ns =
            (options->election_timeout_ms + octo_range(bits, options->election_timeout_ms)) *
            OCTO_MS;
    if (unusual(world, UNUSUAL_SHORT_PIPELINES, 4, &bits)) {
        sizes->pipeline_max = 1 + (uint32_t)octo_range(bits, 6);
        sizes->client_input_bytes = 32u << octo_range(octo_mix(bits), 6);
    }
    if (in_swarm(world, UNUSUAL_SHORT_QUEUES, 8, &bits))
        sizes->queue_bytes = sizes->kernel.message_bytes_max + 64;
}

void settings_draw(struct octo_world *world)
{
    struct octo_replicas *const replicas = replicas_of(world);
    struct server_engine *const servers = replicas->server;
    struct octo_shim_options *const options = &servers->options;

    rates_draw(world);
    servers->redis = world->machine == &octo_machine_kv && !replicas_library_drawn(world);
    uint64_t bits;
    servers->listens = servers->redis || (world->machine != &octo_machine_kv &&
                                          in_swarm(world, UNUSUAL_LISTENS, 3, &bits));
    if (world->machine == &octo_machine_kv && octo_machine_tests() == NULL &&
        !tuning_has(&world->options.tuning, OCTO_TUNE_MACHINE_MEMORY) &&
        in_swarm(world, UNUSUAL_FULL_STORE, 8, &bits))
        replicas->config.machine_memory_bytes = 2 * KIB << octo_range(bits, 3);
    connections_draw(world);
    if (feature_on(world, FEATURE_LOW_LATENCY))
        servers->turn_ns = octo_min_u64(servers->turn_ns, LOW_LATENCY_NS);
    else
        slowness_draw(world);
    options_draw(world, options);
    sizes_draw(world, options, &servers->sizes);

    options->node_id = 1;
    options->node_count = world->options.node_count;
    octo_server_config(options, &servers->sizes, &replicas->config);
    replicas->limits = octo_limits_first(&replicas->config);
    world->swarm.heal_ns += 3ull * options->request_timeout_ms * OCTO_MS;
    if (world->swarm.look_up_ppm > 0) /* A node resolves its own name, and then its peers'. */
        world->swarm.heal_ns += 2 * look_up_failover_ns(world);
}

/* ---- Addresses and keys ---------------------------------------------------------------------- */

void settings_secret(const struct octo_world *world, uint8_t key_of,
                     uint8_t secret[OCTO_SHIM_KEY_BYTES])
{
    for (uint32_t at = 0; at < OCTO_SHIM_KEY_BYTES; at += 8)
        octo_put_u64(secret + at,
                     octo_mix(octo_mix(world->options.seed ^ KEY_SALT) + 256ull * key_of + at));
}

static const struct addresses *addresses_of(struct octo_world *world, uint8_t number)
{
    struct server_engine *const servers = servers_of(world);
    struct addresses *addresses = servers->addresses[number];
    uint8_t secret[OCTO_SHIM_KEY_BYTES];

    if (addresses != NULL)
        return addresses;
    addresses = servers->addresses[number] = pool_take(&servers->pool, sizeof *addresses);
    (void)snprintf(addresses->peer, ADDRESS_BYTES, servers->names ? "node.%u:%u" : "10.0.0.%u:%u",
                   number, PEER_PORT);
    (void)snprintf(addresses->client, ADDRESS_BYTES, "10.0.0.%u:%u", number, PEER_PORT + 1);
    settings_secret(world, number, secret);
    servers->transport->key_make(secret, secret, addresses->key);
    return addresses;
}

struct octo_shim_node cluster_node(struct octo_world *world, octo_node_id id, uint8_t address_of,
                                   uint8_t key_of)
{
    const struct addresses *const addresses = addresses_of(world, address_of);
    struct octo_shim_node node = {
        .id = id, .address = addresses->peer, .client_address = addresses->client};

    memcpy(node.public_key, addresses_of(world, key_of)->key, sizeof node.public_key);
    return node;
}

uint8_t address_number(const struct octo_address *address)
{
    const bool known =
        strncmp(address->host, "node.", 5) == 0 || strncmp(address->host, "10.0.0.", 7) == 0;

    if (!known || address->port != PEER_PORT)
        return 0;
    return (uint8_t)strtoul(strrchr(address->host, '.') + 1, NULL, 10);
}

void address_numeric(uint8_t number, bool obsolete, struct octo_address *address)
{
    (void)snprintf(address->host, sizeof address->host, "10.0.%d.%u", obsolete, number);
    address->port = PEER_PORT;
}

/* ---- Machines -------------------------------------------------------------------------------- */

/* Some nodes are preferred as leaders. */
static void priorities_draw(struct octo_world *world)
{
    const uint64_t levels = world->options.tuning.values[OCTO_TUNE_PRIORITIES];
    uint64_t bits = 0;

    if (levels == 0 && !in_swarm(world, UNUSUAL_PRIORITIES, 8, &bits))
        return;
    for (octo_node_id id = 1; id <= world->options.node_count; id++)
        cluster_settings(world, id)->options.priority =
            (uint32_t)(levels != 0 ? (id - 1) % levels : octo_range(octo_mix(bits + id), 3));
}

/* One founder is set never to lead, if two others remain that may. */
static void never_leads_draw(struct octo_world *world)
{
    const uint32_t founders = cluster_founders(world);
    uint64_t bits = 0;

    if (founders >= 3 && in_swarm(world, UNUSUAL_NEVER_LEADS, 8, &bits))
        cluster_settings(world, 1 + (octo_node_id)octo_range(bits, founders))->options.never_leads =
            true;
}

void settings_create(struct octo_world *world)
{
    const uint32_t founders = cluster_founders(world);

    servers_of(world)->options.machine = guard_machine(world);
    for (octo_node_id id = 1; id <= world->options.node_count; id++) {
        struct machine_settings *const settings = cluster_settings(world, id);
        settings->options = servers_of(world)->options;
        machine_of(world, id)->sizes = servers_of(world)->sizes;
        settings->options.node_id = id;
        settings->options.nodes = settings->nodes;
        settings->options.node_count = founders;
        settings->options.joins = id > founders;
        settings->address_of = settings->key_of = (uint8_t)id;
        settings->founders = id > founders ? 0 : founders;
        for (uint8_t other = 1; other <= (uint8_t)founders; other++)
            settings->nodes[other - 1] = cluster_node(world, other, other, other);
        world->hosts[id].held = id > founders;
    }
    priorities_draw(world);
    never_leads_draw(world);
}

struct machine_settings *cluster_settings(struct octo_world *world, octo_node_id machine)
{
    return &machine_of(world, machine)->settings;
}

uint32_t machines_may_lead(const struct octo_world *world)
{
    uint32_t machines = 0;

    for (octo_node_id id = 1; id <= world->options.node_count; id++) {
        if (replicas_of(world)->server == NULL ||
            !machine_of(world, id)->settings.options.never_leads)
            machines |= 1u << id;
    }
    return machines;
}

bool cluster_defers_upgrade(const struct octo_world *world, octo_node_id machine)
{
    return machine_of(world, machine)->settings.options.defer_upgrade;
}

uint32_t cluster_founders(const struct octo_world *world)
{
    return churn_voters(world);
}

bool cluster_speaks_redis(const struct octo_world *world)
{
    return servers_of(world)->redis;
}

bool cluster_listens(const struct octo_world *world)
{
    return servers_of(world)->listens;
}

const struct octo_server_sizes *cluster_sizes(const struct octo_world *world)
{
    return &servers_of(world)->sizes;
}
