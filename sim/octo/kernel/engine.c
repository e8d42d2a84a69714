/* This is the engine of bare kernels: it starts and steps them, and executes their effects. */
#include "sim/octo/kernel/engine.h"

#include "sim/machine/states.h"

#include "sim/octo/kernel/rpc.h"
#include "sim/octo/kernel/shipping.h"
#include "sim/octo/kernel/streams.h"
#include "sim/octo/strict/strict.h"
#include "sim/world/network.h"
#include "sim/world/timer.h"

/* ---- Creation -------------------------------------------------------------------------------- */

static size_t engine_bytes(const struct octo_sim_options *options)
{
    struct octo_config config;

    replicas_config_largest(options, &config);
    return replicas_bytes(options) + streams_bytes(options, &config) + rpc_bytes(options);
}

static bool engine_survives(const struct octo_world *world, enum octo_fault fault)
{
    (void)world;
    return fault < OCTO_FAULT_CONNECTION_RESET; /* The later kinds concern servers. */
}

static bool block_create(struct octo_world *world, octo_node_id id)
{
    struct kernel_host *const host = &kernel_of(world)->hosts[id];
    struct octo_config config = replicas_of(world)->config;

    config.node_id = id;
    host->block_bytes = octo_node_bytes(&config);
    host->block = octo_arena_alloc(&world->arena, host->block_bytes);
    return host->block != NULL;
}

static bool engine_create(struct octo_world *world)
{
    struct octo_replicas *const replicas = replicas_of(world);
    struct kernel_engine *const kernel = octo_arena_alloc(&world->arena, sizeof *kernel);

    if (kernel == NULL)
        return false;
    memset(kernel, 0, sizeof *kernel);
    replicas->kernel = kernel;
    replicas->read_command = clients_read_command;
    packets_init(&kernel->packets);
    network_reserve(world, replicas->config.message_bytes_max);
    membership_begin(world);
    repair_begin(world);
    capacity_begin(world);
    leadership_begin(world);
    if (!streams_create(world) || !rpc_create(world) || !replicas_create(world) ||
        !shipping_create(world))
        return false;
    for (octo_node_id id = 1; id <= world->options.node_count; id++) {
        if (!block_create(world, id))
            return false;
    }
    clients_begin(world);
    return true;
}

/* ---- Steps ----------------------------------------------------------------------------------- */

static struct octo_key message_key(const struct octo_host_node *from, octo_node_id to,
                                   const uint8_t *bytes, uint32_t size)
{
    struct octo_message_name name = {0};
    const bool known = octo_message_peek(bytes, size, &name);
    octo_assert(known);
    return (struct octo_key){
        .detail = (uint8_t)name.type,
        .actor = (uint8_t)from->id,
        .target = (uint8_t)to,
        .incarnation = from->incarnation,
        .identity = {name.term, name.index},
    };
}

/* While a slow link has a backlog, its receiver is told so at each heartbeat interval. */
static void receiving_schedule(struct octo_world *world, octo_node_id from, octo_node_id to)
{
    const octo_time_ns due = world->now + replicas_of(world)->config.heartbeat_ns;
    uint32_t *const queued = &kernel_of(world)->hosts[to].receiving;

    if ((*queued >> from & 1) != 0 || network_busy_until(world, from, to) <= due)
        return;
    *queued |= 1u << from;
    world_at(world, due, OCTO_ITEM_RECEIVING, to, from);
}

static void receiving_item(struct octo_world *world, octo_node_id from, octo_node_id to)
{
    const struct octo_replicas *const replicas = replicas_of(world);
    struct octo_event event = {.kind = OCTO_EVENT_RECEIVING, .receiving = {replicas->ids[from]}};

    kernel_of(world)->hosts[to].receiving &= ~(1u << from);
    receiving_schedule(world, from, to);
    if (world->hosts[to].up && !host_is_paused(world, to) && !network_is_cut(world, from, to))
        kernel_step(world, to, &event);
}

__attribute__((noinline)) OCTO_FLAT static void message_send(const struct octo_host_node *from,
                                                             octo_node_id to, const uint8_t *bytes,
                                                             uint32_t size)
{
    struct octo_world *const world = from->world;
    if (to == 0 && replicas_of(world)->successors)
        return; /* The message is for a node that has been replaced. */
    octo_assert(to >= 1);
    octo_assert(to <= world->options.node_count);
    network_name_next(world);
    if (world->strict && strict_pile_drops(world, from->id, to, bytes, size)) {
        (void)network_name_take(world);
        return;
    }
    const enum octo_sim_share share = world_share(world, OCTO_SHARE_NETWORK);
    if (kernel_of(world)->streams != NULL) {
        streams_send(world, from->id, to, bytes, size);
    } else {
        network_carry(world, OCTO_LANE_KERNEL, message_key(from, to, bytes, size), bytes, size);
        if (world->swarm.bandwidth_bytes != 0)
            receiving_schedule(world, from->id, to);
    }
    world_share(world, share);
}

__attribute__((noinline)) static void effects_execute(struct octo_host_node *host,
                                                      const struct octo_effects *effects)
{
    struct octo_world *const world = host->world;
    const struct octo_effect *const end = effects->items + effects->count;
    const octo_node_id id = host->id;
    enum octo_err halt = OCTO_ERR_OK;
    for (const struct octo_effect *effect = effects->items; effect < end && !world->over;
         effect++) {
        switch (effect->kind) {
        case OCTO_EFFECT_SEND:
            message_send(host, effect->send.to, effect->send.bytes, effect->send.size);
            break;
        case OCTO_EFFECT_DISK:
            kernel_of(world)->hosts[id].disk_pending++;
            if (!replica_disk_submit(host, &effect->disk))
                return;
            break;
        case OCTO_EFFECT_REPLY:
            clients_reply(world, id, effect);
            break;
        case OCTO_EFFECT_TRACE:
            replica_traced(world, id, &effect->trace);
            break;
        case OCTO_EFFECT_HALT:
            halt = effect->halt.reason;
            replica_halted(world, id, halt);
            break;
        case OCTO_EFFECT_READ:
            clients_read(world, id, effect);
            break;
        case OCTO_EFFECT_ABANDONED:
            clients_abandoned(world, id);
            break;
        case OCTO_EFFECT_SESSION:
            clients_session(world, id, effect);
            break;
        case OCTO_EFFECT_LEAD:
        case OCTO_EFFECT_MEMBERS:
            break;
        }
    }
    if (halt != OCTO_ERR_OK && !world->over)
        halts_follow(world, id, halt);
}

/* A kernel gets its TIMER when it asks for it, or when the iteration of this event ends. */
static octo_time_ns timer_due(const struct octo_host_node *host, const struct octo_event *event)
{
    const struct octo_world *const world = host->world;
    const struct octo_replicas *const replicas = replicas_of(world);

    if (!replicas->config.gathers || event->kind == OCTO_EVENT_TIMER)
        return host_virtual_time(host, event->now, replicas->effects.deadline);
    octo_time_ns *const ends = &replicas->kernel->hosts[host->id].turn_ends;
    if (*ends <= world->now)
        *ends = world->now + replicas->turn_ns;
    return *ends;
}

static void step(struct octo_host_node *host, struct octo_event *event)
{
    struct octo_world *const world = host->world;

    octo_assert(host->up);
    event->now = host_clock(world, host->id);
    event->wall = host_wall(world, host, event->now);
    const struct octo_effects *effects = replica_step(host, event, &replicas_of(world)->effects);
    if (world->over)
        return;
    kernel_of(world)->hosts[host->id].deadline = effects->deadline;
    if (effects->count > 0)
        effects_execute(host, effects);
    if (host->up)
        host_timer_set(host, timer_due(host, event));
}

void kernel_step(struct octo_world *world, octo_node_id id, struct octo_event *event)
{
    step(&world->hosts[id], event);
}

/* ---- What the world delivers ----------------------------------------------------------------- */

static void engine_start(struct octo_world *world, octo_node_id id)
{
    struct kernel_host *const own = &kernel_of(world)->hosts[id];
    struct octo_host_node *const host = &world->hosts[id];
    const struct octo_config config = capacity_config(world, id);
    struct octo_node *node = NULL;

    own->disk_pending = 0;
    own->full_capacity = config.sessions_max == replicas_of(world)->config.sessions_max;
    const enum octo_err err = octo_node_init(own->block, own->block_bytes, &config, &node);
    octo_assert(err == OCTO_ERR_OK);
    replica_begin(world, id, node);
    replicas_of(world)->nodes[id].reduced = capacity_reduced(world, &config);
    rpc_start(world, id);
    streams_start(world, id);
    shipping_start(world, id);
    const struct octo_key key = {
        .purpose = OCTO_DECIDE_JITTER, .actor = (uint8_t)id, .incarnation = host->incarnation};
    struct octo_event event = {
        .kind = OCTO_EVENT_BOOT,
        .boot = {.seed = world_decide(world, &key), .format = !host->formatted},
    };
    step(host, &event);
}

static void engine_stop(struct octo_world *world, octo_node_id id, bool power_loss)
{
    const struct kernel_host *const own = &kernel_of(world)->hosts[id];

    replica_end(world, id);
    (void)states_discard(world, own->block, own->block_bytes);
    rpc_stop(world, id);
    streams_stop(world, id, power_loss);
    shipping_stop(world, id, power_loss);
    clients_forgotten(world, id);
}

static void engine_timer(struct octo_host_node *host)
{
    struct octo_event event = {.kind = OCTO_EVENT_TIMER};

    step(host, &event);
}

static void engine_disk_done(struct octo_host_node *host, struct octo_event *event)
{
    uint32_t *const pending = &kernel_of(host->world)->hosts[host->id].disk_pending;

    octo_assert(*pending > 0);
    --*pending;
    step(host, event);
}

/* Snapshots and periodic reports may wait for a heartbeat, and a busy disk wakes its node. */
static bool is_urgent(const struct octo_effect *effect, bool disk_busy)
{
    const uint64_t unhurried =
        1ull << OCTO_MESSAGE_CHUNK_REQUEST | 1ull << OCTO_MESSAGE_CHUNK_RESPONSE |
        1ull << OCTO_MESSAGE_SNAPSHOT_REQUEST | 1ull << OCTO_MESSAGE_SNAPSHOT_RESPONSE |
        1ull << OCTO_MESSAGE_STANDING | 1ull << OCTO_MESSAGE_FETCH_REQUEST;
    struct octo_message_name name;

    if (effect->kind == OCTO_EFFECT_SEND &&
        octo_message_peek(effect->send.bytes, effect->send.size, &name))
        return (unhurried >> name.type & 1) == 0;
    if (effect->kind == OCTO_EFFECT_DISK)
        return !disk_busy && effect->disk.kind == OCTO_DISK_WRITE &&
               effect->disk.file.kind != OCTO_FILE_SNAPSHOT;
    return effect->kind != OCTO_EFFECT_TRACE;
}

/* If a TIMER before the deadline finds work, that work would have waited for some other event. */
__attribute__((noinline)) static void early_timer(struct octo_host_node *host)
{
    struct octo_world *const world = host->world;
    const struct octo_effects *effects = &replicas_of(world)->effects;
    const bool disk_busy = kernel_of(world)->hosts[host->id].disk_pending != 0;

    if (host_clock(world, host->id) >= kernel_of(world)->hosts[host->id].deadline)
        return;
    engine_timer(host);
    for (uint32_t i = 0; i < effects->count && !world->over; i++) {
        const struct octo_effect *effect = &effects->items[i];
        /* A leader polls for log space for its own entries, and a flush may just have made some. */
        if (disk_busy && effect->kind == OCTO_EFFECT_TRACE &&
            effect->trace.kind == OCTO_TRACE_APPEND)
            return;
        if (!is_urgent(effect, disk_busy))
            continue;
        world_break(world, OCTO_PROPERTY_LIVENESS,
                    SAY_NODE " had work to do, but its deadline had not asked for a timer",
                    host->id);
        world->over = true;
    }
}

static void engine_receive(struct octo_host_node *host, octo_node_id from, uint8_t lane,
                           const uint8_t *bytes, uint32_t size)
{
    struct octo_event event = {.kind = OCTO_EVENT_MESSAGE,
                               .message = {.bytes = bytes, .size = size}};

    if (feature_on(host->world, FEATURE_EARLY_TIMERS) &&
        host->world->events % replicas_of(host->world)->early_timer_every == 0) {
        early_timer(host);
        if (!host->up || host->world->over)
            return;
    }
    if (lane == OCTO_LANE_RPC)
        rpc_received(host->world, host->id, from, bytes, size);
    else if (lane == OCTO_LANE_SHIP)
        shipping_received(host->world, host->id, from, bytes, size);
    else
        step(host, &event);
}

static void engine_item(struct octo_world *world, const struct octo_item *item)
{
    switch (item->kind) {
    case OCTO_ITEM_CLIENT:
        clients_item(world, item->subject, item->token);
        return;
    case OCTO_ITEM_REQUEST:
        clients_request_arrives(world, item->subject);
        return;
    case OCTO_ITEM_REPLY:
        clients_reply_arrives(world, item->subject);
        return;
    case OCTO_ITEM_MEMBERSHIP:
        membership_item(world, item->token);
        return;
    case OCTO_ITEM_RECEIVING:
        receiving_item(world, (octo_node_id)item->token, item->subject);
        return;
    case OCTO_ITEM_CAPACITY:
        capacity_item(world, item->subject);
        return;
    case OCTO_ITEM_STREAM:
        timer_item(world, item);
        return;
    case OCTO_ITEM_ENDPOINT:
        streams_timer(world, item);
        return;
    case OCTO_ITEM_SHIP_JOB:
    case OCTO_ITEM_SHIP_TIMER:
        shipping_item(world, item);
        return;
    case OCTO_ITEM_RPC:
        rpc_turn(world, item);
        return;
    case OCTO_ITEM_LEAD:
        leadership_item(world, item->subject, item->token);
        return;
    default:
        octo_assert(false); /* The item has an unknown kind. */
    }
}

/* The subject of a packet is only a slot, which depends on what else is in transit. */
static uint64_t engine_item_identity(const struct octo_world *world, const struct octo_item *item)
{
    if (item->kind == OCTO_ITEM_REQUEST || item->kind == OCTO_ITEM_REPLY)
        return octo_key_hash(0, clients_packet_key(world, item->subject));
    return item->kind == OCTO_ITEM_STREAM ? octo_mix(item->name) : queue_identity(item);
}

/* ---- The end of a run ------------------------------------------------------------------------ */

static bool engine_at_rest(const struct octo_world *world, char *why, size_t size)
{
    if (!world->quiet)
        return replicas_at_rest(world, why, size);
    return shipping_rests(world, why, size) && replicas_at_rest(world, why, size) &&
           rpc_at_rest(world, why, size);
}

static const char *engine_unmet(const struct octo_world *world)
{
    if (world->options.tuning.values[OCTO_TUNE_SHIPMENTS] > 0 && kernel_of(world)->shipping == NULL)
        return "the scenario wants shipments, and there is one node";
    return rpc_vacuous(world) ? "no node's request was ever answered by another node" : NULL;
}

const struct world_engine octo_engine_kernel = {
    REPLICAS_ENGINE_MEMBERS,
    .bytes = engine_bytes,
    .configure = replicas_configure,
    .create = engine_create,
    .survives = engine_survives,
    .start = engine_start,
    .stop = engine_stop,
    .timer = engine_timer,
    .disk_done = engine_disk_done,
    .receive = engine_receive,
    .item = engine_item,
    .timer_kind = OCTO_ITEM_STREAM,
    .item_identity = engine_item_identity,
    .clients_continue = clients_resume,
    .clients_waiting = clients_waiting,
    .at_rest = engine_at_rest,
    .unmet = engine_unmet,
};
