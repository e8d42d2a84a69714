/* Messages between nodes, with their loss, delay, duplication and corruption, and cut links.
 *
 * A message in flight has a slot and a recycled buffer. Slots are allocated in chunks and buffers
 * in a few sizes, all from the world's arena, so a world holds no more than its peak demand. */
#include "sim/faults/exempt.h"
#include "sim/world/network.h"

#include "sim/world/socket.h"
#include "sim/world/trace_ends.h"
#include "sim/world/vacuous.h"

#define CHUNK_SLOTS 256u
#define CHUNKS_MAX  64u
#define SLOT_NONE   UINT32_MAX

#define SIZE_CLASSES 4u

struct network_slot {
    uint8_t *bytes;
    uint32_t size;
    uint32_t next_free;
    uint8_t size_class;
    uint8_t channel; /* defined by the engine */
    struct network_name name;
    struct octo_key key; /* key of its latency; actor = sender, target = receiver */
};

struct network_buffer {
    struct network_buffer *next;
};

struct octo_network {
    struct octo_arena *arena;
    uint32_t class_bytes[SIZE_CLASSES];
    struct network_buffer *free_buffers[SIZE_CLASSES];
    struct network_slot *chunks[CHUNKS_MAX];
    uint32_t slot_count; /* number of slots ever used */
    uint32_t free_slot;
    /* The time at which the link from a to b will have sent its backlog. Used only with a limited
     * bandwidth. */
    octo_time_ns busy_until[OCTO_SIM_NODES_MAX + 1][OCTO_SIM_NODES_MAX + 1];
    /* With swarm.ordered, the last datagram from a to b arrives at this time. */
    octo_time_ns last_arrival[OCTO_SIM_NODES_MAX + 1][OCTO_SIM_NODES_MAX + 1];
    uint16_t cuts[OCTO_SIM_NODES_MAX + 1]; /* bit b of cuts[a]: nothing passes from a to b */
    struct network_lag lag;
    /* These serve only the trace's text. */
    struct network_name latest, sending;
    struct trace_ends *ends;
};

struct octo_network *network_create(struct octo_arena *arena)
{
    struct octo_network *network = octo_arena_alloc(arena, sizeof *network);
    if (network == NULL)
        return NULL;
    *network = (struct octo_network){
        .arena = arena,
        .class_bytes = {128, 512, 2048, 4096},
        .free_slot = SLOT_NONE,
        .ends = trace_ends_create(arena),
    };
    return network->ends != NULL ? network : NULL;
}

void network_reserve(struct octo_world *world, uint32_t message_bytes_max)
{
    uint32_t *const largest = &world->network->class_bytes[SIZE_CLASSES - 1];

    octo_assert(world->network->slot_count == 0);
    *largest = (uint32_t)octo_max_u64(octo_align_up(message_bytes_max, 64), *largest);
}

/* ---- Cuts ------------------------------------------------------------------------------------ */

/* All clients map to endpoint 0. */
static octo_node_id endpoint(uint8_t actor)
{
    return actor >= OCTO_ACTOR_CLIENT ? 0 : actor;
}

bool network_is_cut(const struct octo_world *world, octo_node_id from, octo_node_id to)
{
    return (world->network->cuts[from] >> to & 1) != 0;
}

bool network_parts(const struct octo_world *world, uint8_t from, uint8_t to)
{
    const uint32_t sender = from - OCTO_ACTOR_CLIENT, receiver = to - OCTO_ACTOR_CLIENT;
    const struct octo_client_cuts *const cuts = &world->client_cuts;

    return network_is_cut(world, endpoint(from), endpoint(to)) ||
           (sender < NETWORK_CLIENTS_MAX && (cuts->to[sender] >> endpoint(to) & 1) != 0) ||
           (receiver < NETWORK_CLIENTS_MAX && (cuts->from[receiver] >> endpoint(from) & 1) != 0);
}

uint32_t network_cuts(const struct octo_world *world, octo_node_id from)
{
    return world->network->cuts[from];
}

void network_cut(struct octo_world *world, octo_node_id from, octo_node_id to, bool cut)
{
    octo_assert(from <= world->options.node_count);
    octo_assert(to <= world->options.node_count);
    if (network_is_cut(world, from, to) == cut)
        return;
    world->network->cuts[from] ^= (uint16_t)(1u << to);
    harms_link(world, from, to, world->now);
    if (!cut)
        sockets_retry(world);
    if (world->engine->link_changed != NULL)
        world->engine->link_changed(world, from, to, cut);
}

void network_heal(struct octo_world *world)
{
    for (octo_node_id from = 0; from <= world->options.node_count; from++) {
        for (octo_node_id to = 0; to <= world->options.node_count; to++)
            network_cut(world, from, to, false);
    }
}

/* ---- Names ----------------------------------------------------------------------------------- */

struct trace_ends *trace_ends_of(const struct octo_world *world)
{
    return world->network->ends;
}

struct network_name network_name(const struct octo_world *world)
{
    return world->network->sending;
}

struct network_name network_name_take(struct octo_world *world)
{
    const struct network_name name = world->network->sending;

    world->network->sending = (struct network_name){};
    return name;
}

void network_name_next(struct octo_world *world)
{
    struct network_name *const name = &world->network->latest;

    if (name->event != world->events)
        *name = (struct network_name){.event = world->events};
    name->number++;
    world->network->sending = *name;
}

/* ---- Slots ----------------------------------------------------------------------------------- */

static struct network_slot *slot_at(const struct octo_network *network, uint32_t slot)
{
    octo_assert(slot < network->slot_count);
    return &network->chunks[slot / CHUNK_SLOTS][slot % CHUNK_SLOTS];
}

const struct octo_key *network_key(const struct octo_world *world, uint32_t slot)
{
    return &slot_at(world->network, slot)->key;
}

static uint8_t *buffer_take(struct octo_network *network, uint32_t size_class)
{
    struct network_buffer *const buffer = network->free_buffers[size_class];
    if (buffer == NULL)
        return octo_arena_alloc(network->arena, network->class_bytes[size_class]);
    network->free_buffers[size_class] = buffer->next;
    return (uint8_t *)buffer;
}

static void buffer_give(struct octo_network *network, uint32_t size_class, uint8_t *bytes)
{
    struct network_buffer *const buffer = (struct network_buffer *)(void *)bytes;
    buffer->next = network->free_buffers[size_class];
    network->free_buffers[size_class] = buffer;
}

/* A slot that holds a copy of bytes, or SLOT_NONE. */
static uint32_t slot_take(struct octo_network *network, const uint8_t *bytes, uint32_t size)
{
    uint32_t size_class = 0;
    while (network->class_bytes[size_class] < size) {
        size_class++;
        octo_assert(size_class < SIZE_CLASSES);
    }
    uint32_t number = network->free_slot;
    if (number == SLOT_NONE) {
        const uint32_t chunk = network->slot_count / CHUNK_SLOTS;
        if (chunk == CHUNKS_MAX)
            return SLOT_NONE;
        if (network->slot_count % CHUNK_SLOTS == 0) {
            network->chunks[chunk] =
                octo_arena_alloc(network->arena, CHUNK_SLOTS * sizeof(struct network_slot));
            octo_assert(network->chunks[chunk] != NULL);
        }
        number = network->slot_count++;
    } else {
        network->free_slot = slot_at(network, number)->next_free;
    }
    struct network_slot *const slot = slot_at(network, number);
    slot->bytes = buffer_take(network, size_class);
    octo_assert(slot->bytes != NULL);
    memcpy(slot->bytes, bytes, size);
    slot->size = size;
    slot->size_class = (uint8_t)size_class;
    return number;
}

static void slot_give(struct octo_network *network, uint32_t number)
{
    struct network_slot *const slot = slot_at(network, number);
    buffer_give(network, slot->size_class, slot->bytes);
    slot->bytes = NULL;
    slot->next_free = network->free_slot;
    network->free_slot = number;
}

/* ---- Sending --------------------------------------------------------------------------------- */

const struct octo_sim_link *network_link(const struct octo_world *world, const struct octo_key *key)
{
    const octo_node_id from = endpoint(key->actor);
    const octo_node_id to = endpoint(key->target);

    return &world->options.tuning.links[from < to ? from : to][from < to ? to : from];
}

void network_lag_set(struct octo_world *world, struct network_lag lag)
{
    world->network->lag = lag;
}

octo_time_ns network_latency_of(const struct octo_world *world, const struct octo_key *key,
                                uint64_t bits)
{
    const struct octo_swarm *const swarm = &world->swarm;
    const struct network_lag *const lag = &world->network->lag;
    const bool lags = lag->from == key->actor && lag->to == key->target && !world_healed(world);

    return swarm->latency_base_ns + network_link(world, key)->latency_ns + (lags ? lag->ns : 0) +
           octo_range(bits, swarm->latency_jitter_ns + 1);
}

octo_time_ns network_latency(struct octo_world *world, const struct octo_key *key)
{
    return world_value(world, VALUE_TAKES,
                       network_latency_of(world, key, world_decide(world, key)));
}

bool network_fault_occurs(struct octo_world *world, struct octo_key *key,
                          enum octo_decision purpose, uint32_t ppm, uint64_t *bits)
{
    if (ppm == 0 || world_faults_off(world) ||
        (world->roles.spared != 0 &&
         (world->roles.spared & (1u << endpoint(key->actor) | 1u << endpoint(key->target))) != 0))
        return false;
    const enum octo_fault fault =
        purpose == OCTO_DECIDE_MESSAGE_LOST         ? OCTO_FAULT_MESSAGE_LOST
        : purpose == OCTO_DECIDE_MESSAGE_DELAYED    ? OCTO_FAULT_MESSAGE_DELAYED
        : purpose == OCTO_DECIDE_MESSAGE_DUPLICATED ? OCTO_FAULT_MESSAGE_DUPLICATED
        : purpose == OCTO_DECIDE_MESSAGE_CORRUPTED  ? OCTO_FAULT_MESSAGE_CORRUPTED
                                                    : OCTO_FAULT_CONNECTION_RESET;
    key->purpose = (uint8_t)purpose;
    return world_chance(world, key, ppm, vacuous_fault_due(world, fault, key->actor), bits);
}

uint32_t network_loss(const struct octo_world *world, const struct octo_key *key)
{
    const uint64_t ppm = (uint64_t)world->swarm.loss_ppm + network_link(world, key)->loss_ppm;
    return (uint32_t)octo_min_u64(ppm, 1000000);
}

void network_corrupt(struct octo_world *world, octo_node_id from, octo_node_id to, uint8_t *bytes,
                     uint32_t size, uint64_t bits)
{
    uint64_t random = octo_mix(bits);
    const uint32_t count = 1 + (uint32_t)octo_range(random, 3);
    for (uint32_t i = 0; i < count; i++) {
        random = octo_mix(random + i + 1);
        const uint64_t bit = octo_range(random, 8ull * size);
        bytes[bit / 8] ^= (uint8_t)(1u << (bit % 8));
    }
    record_fault(world, OCTO_FAULT_MESSAGE_CORRUPTED, from, to, random);
}

/* Returns how long a message waits for earlier messages on its link, and for its own transmission.
 * It counts as delayed if that exceeds the usual latency. */
static octo_time_ns bandwidth_wait(struct octo_world *world, const struct octo_key *key,
                                   uint32_t size)
{
    const struct octo_swarm *const swarm = &world->swarm;
    if (swarm->bandwidth_bytes == 0 || world_faults_off(world) || endpoint(key->actor) == 0 ||
        endpoint(key->target) == 0)
        return 0;
    octo_time_ns *const busy = &world->network->busy_until[key->actor][key->target];
    *busy = octo_max_u64(*busy, world->now) + size * OCTO_SECOND / swarm->bandwidth_bytes;
    const octo_time_ns wait = *busy - world->now;
    if (wait > swarm->latency_base_ns + swarm->latency_jitter_ns)
        record_fault(world, OCTO_FAULT_MESSAGE_DELAYED, key->actor, key->target, wait);
    return wait;
}

octo_time_ns network_busy_until(const struct octo_world *world, octo_node_id from, octo_node_id to)
{
    return world->network->busy_until[from][to];
}

octo_time_ns network_late(struct octo_world *world, struct octo_key *key, uint32_t size)
{
    uint64_t bits = 0;
    const struct octo_swarm *const swarm = &world->swarm;
    const octo_time_ns wait =
        bandwidth_wait(world, key, size) + permanent_message_delay(world, endpoint(key->actor));
    if (!network_fault_occurs(world, key, OCTO_DECIDE_MESSAGE_DELAYED, swarm->delay_ppm, &bits))
        return wait;
    const octo_time_ns delay =
        world_value(world, VALUE_DELAY, 1 + octo_range(octo_mix(bits), swarm->delay_ns + 1));
    record_fault(world, OCTO_FAULT_MESSAGE_DELAYED, key->actor, key->target, delay);
    return wait + delay;
}

/* Stores a copy of a message that is about to be sent. Returns its slot, or SLOT_NONE if it is
 * lost. */
static inline uint32_t stow(struct octo_world *world, uint8_t channel, const struct octo_key *key,
                            const uint8_t *bytes, uint32_t size)
{
    const uint32_t number = slot_take(world->network, bytes, size);
    if (number == SLOT_NONE) {
        record_fault(world, OCTO_FAULT_MESSAGE_LOST, key->actor, key->target, size);
        return SLOT_NONE;
    }
    struct network_slot *const slot = slot_at(world->network, number);
    slot->key = *key;
    slot->key.purpose = OCTO_DECIDE_MESSAGE_LATENCY;
    slot->channel = channel;
    slot->name = world->network->sending;
    return number;
}

static inline void arrival_queue(struct octo_world *world, const struct octo_key *key,
                                 octo_time_ns when, uint32_t slot)
{
    if (world->swarm.ordered) {
        octo_time_ns *const last = &world->network->last_arrival[key->actor][key->target];
        when = *last = octo_max_u64(when, *last + 1);
    }
    world_at(world, when, OCTO_ITEM_MESSAGE, slot, 0);
}

/* Sends one copy of a message. */
static void launch(struct octo_world *world, uint8_t channel, struct octo_key *key,
                   const uint8_t *bytes, uint32_t size)
{
    uint64_t bits = 0;
    const struct octo_swarm *const swarm = &world->swarm;
    const octo_time_ns late = network_late(world, key, size);
    const uint32_t number = stow(world, channel, key, bytes, size);
    if (number == SLOT_NONE)
        return;
    if (network_fault_occurs(world, key, OCTO_DECIDE_MESSAGE_CORRUPTED, swarm->corrupt_ppm, &bits))
        network_corrupt(world, key->actor, key->target, slot_at(world->network, number)->bytes,
                        size, bits);

    key->purpose = OCTO_DECIDE_MESSAGE_LATENCY;
    const octo_time_ns when = world->now + late + network_latency(world, key);
    arrival_queue(world, key, when, number);
}

static inline bool seed_injects(const struct octo_key_stem *stem, enum octo_decision purpose,
                                uint8_t detail, uint32_t ppm)
{
    return ppm != 0 && octo_strikes(octo_stem_seeded(stem, (uint8_t)purpose, detail), ppm);
}

/* The fast path: nearly always the seed decides and no fault occurs. Returns the latency that
 * launch would compute, from decisions that share most of their hash computation. Returns 0 if the
 * decisions have to be made one by one. */
static octo_time_ns usual_of(const struct octo_world *world, const struct octo_key *key)
{
    const struct octo_swarm *const swarm = &world->swarm;
    const struct octo_key_stem stem = octo_stem_of(world->options.seed, key);
    const uint8_t type = key->detail;

    if (!world->seeded || swarm->bandwidth_bytes != 0)
        return 0;
    if (!world_faults_off(world) &&
        (seed_injects(&stem, OCTO_DECIDE_MESSAGE_LOST, type, network_loss(world, key)) ||
         seed_injects(&stem, OCTO_DECIDE_MESSAGE_DELAYED, type, swarm->delay_ppm) ||
         seed_injects(&stem, OCTO_DECIDE_MESSAGE_DUPLICATED, type, swarm->duplicate_ppm) ||
         seed_injects(&stem, OCTO_DECIDE_MESSAGE_CORRUPTED, type, swarm->corrupt_ppm)))
        return 0;
    return permanent_message_delay(world, endpoint(key->actor)) +
           network_latency_of(world, key,
                              octo_stem_seeded(&stem, OCTO_DECIDE_MESSAGE_LATENCY, type));
}

/* The slow path, which makes the decisions one by one. */
__attribute__((noinline)) static void carry_asking(struct octo_world *world, uint8_t channel,
                                                   struct octo_key key, const uint8_t *bytes,
                                                   uint32_t size)
{
    uint64_t bits = 0;

    if (network_fault_occurs(world, &key, OCTO_DECIDE_MESSAGE_LOST, network_loss(world, &key),
                             &bits)) {
        record_fault(world, OCTO_FAULT_MESSAGE_LOST, key.actor, key.target, octo_key_hash(0, &key));
        return;
    }
    const bool twice = network_fault_occurs(world, &key, OCTO_DECIDE_MESSAGE_DUPLICATED,
                                            world->swarm.duplicate_ppm, &bits);
    launch(world, channel, &key, bytes, size);
    if (!twice)
        return;
    record_fault(world, OCTO_FAULT_MESSAGE_DUPLICATED, key.actor, key.target,
                 octo_key_hash(0, &key));
    key.detail |= OCTO_MESSAGE_COPY;
    launch(world, channel, &key, bytes, size);
}

static inline void carry(struct octo_world *world, uint8_t channel, struct octo_key key,
                         const uint8_t *bytes, uint32_t size)
{
    key.purpose = OCTO_DECIDE_MESSAGE_LATENCY;
    key.attempt = world_attempt(world, &key);
    if (network_is_cut(world, key.actor, key.target)) {
        trace_dropped(world, world->network->sending, DROP_CUT_OFF);
        return;
    }
    const octo_time_ns usual = usual_of(world, &key);
    if (usual == 0) {
        carry_asking(world, channel, key, bytes, size);
        return;
    }
    const uint32_t number = stow(world, channel, &key, bytes, size);
    if (number != SLOT_NONE)
        arrival_queue(world, &key, world->now + usual, number);
}

void network_carry(struct octo_world *world, uint8_t channel, struct octo_key key,
                   const uint8_t *bytes, uint32_t size)
{
    carry(world, channel, key, bytes, size);
    const struct network_name name = network_name_take(world);
    if (text_watched(world))
        trace_sent(world, name);
}

static void arrive(struct octo_world *world, const struct network_slot *slot)
{
    world->deliveries++;
    if (text_watched(world))
        trace_arrives(world, slot->name);
    world->engine->receive(&world->hosts[slot->key.target], slot->key.actor, slot->channel,
                           slot->bytes, slot->size);
}

void network_arrive(struct octo_world *world, const struct octo_item *item)
{
    const struct network_slot *const slot = slot_at(world->network, item->subject);
    const struct octo_host_node *const host = &world->hosts[slot->key.target];

    if (host->up && !network_is_cut(world, slot->key.actor, slot->key.target)) {
        if (host_defers(world, slot->key.target, item))
            return;
        arrive(world, slot);
    } else {
        trace_dropped(world, slot->name, host->up ? DROP_CUT_OFF : DROP_NODE_DOWN);
    }
    slot_give(world->network, item->subject);
}

octo_node_id network_sender(const struct octo_world *world, const struct octo_item *item)
{
    return slot_at(world->network, item->subject)->key.actor;
}
