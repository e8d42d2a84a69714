/* Requests and replies in flight between clients and nodes, in the slots of a recycled pool.
 *
 * A request carries no bytes. Its command is regenerated from its two random words when it arrives.
 * If the pool is full, the packet is lost, as it may be on a network. */
#include "sim/world/network.h"
#include "sim/octo/kernel/engine.h"
#include "sim/machine/guard.h"

#define SLOT_NONE UINT32_MAX

/* a read's ID has its packet's slot + 1 in these bits, and the session above */
#define READ_SLOT_BITS 32u
#define TOLD_PPM       900000u /* the rest model clients of a host that ignores ABANDONED */

void packets_init(struct client_packets *packets)
{
    *packets = (struct client_packets){.free_slot = SLOT_NONE};
}

/* ---- The pool ----------------------------------------------------------------------------------
 */

static struct client_packet *packet_at(struct client_packets *packets, uint32_t slot)
{
    octo_assert(slot < packets->count);
    return &packets->chunks[slot / PACKETS_CHUNK][slot % PACKETS_CHUNK];
}

const struct octo_key *clients_packet_key(const struct octo_world *world, uint32_t slot)
{
    return &packet_at(&kernel_of(world)->packets, slot)->key;
}

static uint32_t packet_take(struct octo_world *world)
{
    struct client_packets *packets = &kernel_of(world)->packets;
    const uint32_t slot = packets->free_slot;

    if (slot != SLOT_NONE) {
        packets->free_slot = packet_at(packets, slot)->next_free;
        return slot;
    }
    const uint32_t chunk = packets->count / PACKETS_CHUNK;
    if (packets->count % PACKETS_CHUNK == 0) {
        if (chunk == PACKETS_CHUNKS)
            return SLOT_NONE;
        struct client_packet *fresh =
            octo_arena_alloc(&world->arena, PACKETS_CHUNK * sizeof *fresh);
        if (fresh == NULL)
            return SLOT_NONE;
        packets->chunks[chunk] = fresh;
    }
    return packets->count++;
}

static void large_give(struct client_packets *packets, uint8_t *buffer)
{
    memcpy(buffer, &packets->free_large, sizeof packets->free_large);
    packets->free_large = buffer;
}

static uint8_t *large_take(struct octo_world *world)
{
    struct client_packets *packets = &kernel_of(world)->packets;
    uint8_t *buffer = packets->free_large;

    if (buffer == NULL)
        return octo_arena_alloc(&world->arena,
                                octo_max_u64(replicas_of(world)->config.result_bytes_max, 64));
    memcpy(&packets->free_large, buffer, sizeof packets->free_large);
    return buffer;
}

static void packet_give(struct client_packets *packets, uint32_t slot)
{
    struct client_packet *packet = packet_at(packets, slot);
    if (packet->result != NULL && packet->result != packet->result_short)
        large_give(packets, packet->result);
    packet->result = NULL;
    packet->waits = false;
    packet->next_free = packets->free_slot;
    packets->free_slot = slot;
}

/* Copies a result into the packet. Returns false if memory runs out. */
static bool packet_fill(struct octo_world *world, struct client_packet *packet,
                        const uint8_t *result, uint32_t size)
{
    octo_assert(size <= replicas_of(world)->config.result_bytes_max);
    packet->size = size;
    packet->result = packet->result_short;
    if (size > sizeof packet->result_short)
        packet->result = large_take(world);
    if (packet->result == NULL)
        return false;
    if (size > 0)
        memcpy(packet->result, result, size);
    return true;
}

/* ---- On the way --------------------------------------------------------------------------------
 */

/* A packet's route, and the part of the key that all decisions about it share. */
struct way {
    struct octo_key *key;
    struct octo_key_stem stem;
    octo_node_id from, to;
};

static inline struct way way_of(const struct octo_world *world, struct octo_key *key,
                                octo_node_id from, octo_node_id to)
{
    return (struct way){key, octo_stem_of(world->options.seed, key), from, to};
}

static inline bool packet_lost(struct octo_world *world, const struct way *way)
{
    if (network_is_cut(world, way->from, way->to))
        return true;
    const uint32_t loss_ppm = network_loss(world, way->key);
    if (loss_ppm == 0 || world_faults_off(world))
        return false;
    uint64_t bits;
    way->key->purpose = OCTO_DECIDE_MESSAGE_LOST;
    if (!world_chance_stem(world, way->key, &way->stem, loss_ppm, &bits))
        return false;
    record_fault(world, OCTO_FAULT_MESSAGE_LOST, way->from, way->to, way->key->identity[0]);
    return true;
}

/* Returns the packet's travel time. */
__attribute__((always_inline)) static inline octo_time_ns packet_travel(struct octo_world *world,
                                                                        const struct way *way)
{
    const struct octo_swarm *swarm = &world->swarm;
    struct octo_key *key = way->key;
    octo_time_ns late = permanent_message_delay(world, way->from);
    uint64_t bits;

    if (swarm->delay_ppm != 0 && !world_faults_off(world)) {
        key->purpose = OCTO_DECIDE_MESSAGE_DELAYED;
        if (world_chance_stem(world, key, &way->stem, swarm->delay_ppm, &bits)) {
            const octo_time_ns delay =
                world_value(world, VALUE_DELAY, 1 + octo_range(octo_mix(bits), swarm->delay_ns));
            record_fault(world, OCTO_FAULT_MESSAGE_DELAYED, way->from, way->to, delay);
            late += delay;
        }
    }
    key->purpose = OCTO_DECIDE_MESSAGE_LATENCY;
    if (!world->seeded)
        return late + network_latency(world, key);
    bits = octo_stem_seeded(&way->stem, key->purpose, key->detail);
    return late + network_latency_of(world, key, bits);
}

/* Sends a request of client `number` to the key's target. Returns NULL if it is lost at once. */
static struct client_packet *request_send(struct octo_world *world, uint32_t number,
                                          struct octo_key *key, octo_time_ns late)
{
    struct octo_clients *clients = world->clients;
    const struct client *client = &clients->clients[number];
    const octo_node_id node = key->target;

    clients->packets_sent++;
    const struct way way = way_of(world, key, 0, node);
    if (packet_lost(world, &way))
        return NULL;
    const uint32_t slot = packet_take(world);
    if (slot == SLOT_NONE) {
        record_fault(world, OCTO_FAULT_MESSAGE_LOST, 0, node, client->sequence);
        return NULL;
    }
    const octo_time_ns when = world->now + late + packet_travel(world, &way);
    struct client_packet *packet = packet_at(&kernel_of(world)->packets, slot);
    packet->session = client->session;
    packet->opened = client->opened;
    packet->opens = client->opening;
    packet->closes = false;
    packet->sequence = client->sequence;
    packet->random = client->random;
    packet->choice = client->choice;
    packet->key = *key;
    packet->node = node;
    packet->operation = client->operation;
    packet->read = client->reads && !client->opening;
    packet->waits = false;
    packet->result = NULL;
    world_at(world, when, OCTO_ITEM_REQUEST, slot, 0);
    return packet;
}

void packets_request(struct octo_world *world, uint32_t number, bool copy, octo_time_ns late)
{
    const struct client *client = &world->clients->clients[number];
    struct octo_key key = {
        .detail = copy ? OCTO_PACKET_COPY : OCTO_PACKET_REQUEST,
        .actor = (uint8_t)(OCTO_ACTOR_CLIENT + number),
        .target = (uint8_t)client->target,
        .identity = {client->session, client->sequence},
        .attempt = client->attempt,
    };

    (void)request_send(world, number, &key, late);
}

void packets_aside(struct octo_world *world, uint32_t number, octo_node_id node)
{
    const struct client *client = &world->clients->clients[number];
    struct octo_key key = {
        .detail = OCTO_PACKET_REQUEST,
        .actor = (uint8_t)(OCTO_ACTOR_CLIENT + number),
        .target = (uint8_t)node,
        .identity = {client->session, client->sequence},
        .attempt = client->attempt,
    };

    octo_assert(client->reads);
    octo_assert(node != client->target);
    (void)request_send(world, number, &key, 0);
}

void packets_close(struct octo_world *world, uint32_t number)
{
    const struct client *client = &world->clients->clients[number];
    struct octo_key key = {
        .detail = OCTO_PACKET_REQUEST,
        .actor = (uint8_t)(OCTO_ACTOR_CLIENT + number),
        .target = (uint8_t)client->target,
        .identity = {client->session, UINT64_MAX},
    };

    octo_assert(client->opened != 0);
    struct client_packet *packet = request_send(world, number, &key, 0);
    if (packet != NULL)
        packet->closes = true;
}

/* Delivers a request to open or close a session. */
static void session_arrives(struct octo_world *world, uint32_t slot)
{
    struct client_packets *packets = &kernel_of(world)->packets;
    const struct client_packet *packet = packet_at(packets, slot);
    const octo_node_id node = packet->node;
    struct octo_event event = {.kind = OCTO_EVENT_SESSION};

    if (packet->closes)
        event.session.close = packet->opened;
    else
        event.session.token = packet->session;
    packet_give(packets, slot);
    kernel_step(world, node, &event);
}

/* The packet of a read stays with the node until that answers or stops. The event refers to its
 * slot. */
static void read_arrives(struct octo_world *world, uint32_t slot)
{
    struct client_packet *packet = packet_at(&kernel_of(world)->packets, slot);
    struct octo_event event = {
        .kind = OCTO_EVENT_READ,
        .read = {.id = packet->session << READ_SLOT_BITS | (slot + 1),
                 .anywhere = world->strict || transfers_awaited(world, packet->node) ||
                             leadership_follower_reads(world, client_number(packet->session))},
    };

    packet->waits = true;
    kernel_step(world, packet->node, &event);
}

/* Decides whether the node is asked for a snapshot when the packet arrives. */
static bool snapshot_decide(struct octo_world *world, const struct client_packet *packet)
{
    const struct octo_key key = {
        .purpose = OCTO_DECIDE_SNAPSHOT,
        .actor = (uint8_t)packet->node,
        .incarnation = world->hosts[packet->node].incarnation,
        .identity = {packet->session, packet->sequence},
    };
    uint64_t bits;

    return replicas_of(world)->snapshot_asks_ppm > 0 && !world->strict &&
           world_chance(world, &key, replicas_of(world)->snapshot_asks_ppm, false, &bits);
}

/* Delivers a request that has arrived to the node. */
static void request_step(struct octo_world *world, uint32_t slot)
{
    struct client_packets *packets = &kernel_of(world)->packets;
    const struct client_packet *packet = packet_at(packets, slot);
    const octo_node_id node = packet->node;

    if (packet->opens || packet->closes) {
        session_arrives(world, slot);
        return;
    }
    if (packet->read) {
        read_arrives(world, slot);
        return;
    }
    const struct octo_buffer command =
        clients_command(world, packet->operation, packet->random, packet->choice);
    world->clients->clients[client_number(packet->session)].taken[node] =
        (struct client_taken){packet->session, packet->sequence};
    struct octo_event event = {
        .kind = OCTO_EVENT_REQUEST,
        .request =
            {
                .client = packet->opened != 0 ? packet->opened : packet->session,
                .sequence = packet->sequence,
                .command = command.bytes,
                .size = command.size,
                .opened = packet->opened != 0,
            },
    };
    packet_give(packets, slot);
    kernel_step(world, node, &event);
}

void clients_request_arrives(struct octo_world *world, uint32_t slot)
{
    struct client_packets *packets = &kernel_of(world)->packets;
    const struct client_packet *packet = packet_at(packets, slot);
    const octo_node_id node = packet->node;
    struct octo_event snapshot = {.kind = OCTO_EVENT_SNAPSHOT};

    if (!world->hosts[node].up || network_is_cut(world, 0, node)) {
        packet_give(packets, slot);
        return;
    }
    if (host_is_paused(world, node)) {
        const struct octo_item item = {.kind = OCTO_ITEM_REQUEST, .subject = slot};
        world_put_off(world, world->hosts[node].paused_until, &item);
        return;
    }
    const bool asked = snapshot_decide(world, packet);
    request_step(world, slot);
    if (asked && world->hosts[node].up)
        kernel_step(world, node, &snapshot);
}

/* Sends a copy of `answer`, with the bytes of its result, to the client of its session. */
static void answer_send(struct octo_world *world, const struct client_packet *answer)
{
    struct octo_clients *clients = world->clients;
    const octo_node_id from = answer->node;
    const uint32_t number = client_number(answer->session);

    octo_assert(answer->session != 0);
    octo_assert(number < clients->count);
    struct octo_key key = {
        .detail = answer->abandoned ? OCTO_PACKET_ABANDONED : OCTO_PACKET_REPLY,
        .actor = (uint8_t)from,
        .target = (uint8_t)(OCTO_ACTOR_CLIENT + number),
        .incarnation = world->hosts[from].incarnation,
        .identity = {answer->session, answer->sequence},
    };
    key.attempt = world_attempt(world, &key);
    clients->packets_sent++;
    const struct way way = way_of(world, &key, from, 0);
    if (packet_lost(world, &way))
        return;
    const uint32_t slot = packet_take(world);
    if (slot == SLOT_NONE) {
        record_fault(world, OCTO_FAULT_MESSAGE_LOST, from, 0, answer->sequence);
        return;
    }
    struct client_packet *packet = packet_at(&kernel_of(world)->packets, slot);
    packet->session = answer->session;
    packet->opened = answer->opened;
    packet->opens = answer->opens;
    packet->closes = false;
    packet->sequence = answer->sequence;
    packet->key = key;
    packet->status = answer->status;
    packet->leader = answer->leader;
    packet->node = from;
    packet->index = answer->index;
    packet->time = answer->time;
    packet->operation = answer->operation;
    packet->read = answer->read;
    packet->waits = false;
    packet->abandoned = answer->abandoned;
    if (!packet_fill(world, packet, answer->result, answer->size)) {
        record_fault(world, OCTO_FAULT_MESSAGE_LOST, from, 0, answer->sequence);
        packet_give(&kernel_of(world)->packets, slot);
        return;
    }
    world_at(world, world->now + packet_travel(world, &way), OCTO_ITEM_REPLY, slot, 0);
}

/* Returns the client's own name for the session that nodes know as `id`, or 0 if no client uses it
 * any more. */
static octo_client_id session_name(const struct octo_world *world, octo_client_id id)
{
    const struct octo_clients *clients = world->clients;

    if (id < OCTO_CLIENT_OPENED)
        return id;
    for (uint32_t number = 0; number < clients->count; number++) {
        if (clients->clients[number].opened == id)
            return clients->clients[number].session;
    }
    return 0;
}

__attribute__((noinline)) void clients_session(struct octo_world *world, octo_node_id from,
                                               const struct octo_effect *effect)
{
    const struct client_packet answer = {
        .session = effect->session.token,
        .opened = effect->session.client,
        .opens = true,
        .status = effect->session.status,
        .node = from,
        .leader = effect->session.leader,
    };

    if (answer.session != 0) /* otherwise this answers a close, which no client waits for */
        answer_send(world, &answer);
}

__attribute__((noinline)) void clients_reply(struct octo_world *world, octo_node_id from,
                                             const struct octo_effect *effect)
{
    const octo_client_id session = session_name(world, effect->reply.client);
    const struct client_packet answer = {
        .session = session,
        .sequence = effect->reply.sequence,
        .status = effect->reply.status,
        .node = from,
        .leader = effect->reply.leader,
        .result = (uint8_t *)(uintptr_t)effect->reply.result, /* it is only read */
        .size = effect->reply.size,
    };

    octo_assert(effect->kind == OCTO_EFFECT_REPLY);
    if (session == 0)
        return;
    struct client_taken *taken = &world->clients->clients[client_number(session)].taken[from];
    if (taken->session == answer.session && taken->sequence == answer.sequence)
        taken->session = 0;
    answer_send(world, &answer);
}

struct octo_buffer clients_read_command(const struct octo_world *world, uint64_t id)
{
    const struct client_packet *packet = packet_at(&kernel_of(world)->packets, (uint32_t)id - 1);

    octo_assert(packet->read);
    return clients_command(world, packet->operation, packet->random, packet->choice);
}

__attribute__((noinline)) void clients_read(struct octo_world *world, octo_node_id from,
                                            const struct octo_effect *effect)
{
    struct octo_clients *clients = world->clients;
    const uint32_t slot = (uint32_t)effect->read.id - 1;
    struct client_packet answer = *packet_at(&kernel_of(world)->packets, slot);

    octo_assert(answer.waits);
    octo_assert(answer.node == from);
    packet_give(&kernel_of(world)->packets, slot);
    answer.status = effect->read.status;
    answer.leader = effect->read.leader;
    answer.index = effect->read.index;
    answer.time = effect->read.time;
    answer.abandoned = false;
    answer.size = 0;
    if (answer.status == OCTO_ERR_OK) {
        const struct octo_buffer command =
            clients_command(world, answer.operation, answer.random, answer.choice);
        octo_node_query(replicas_of(world)->nodes[from].node, guard_machine(world), command.bytes,
                        command.size, &clients->answer);
        const struct octo_read_state state = {answer.index, answer.time};
        text_answer(world, from, effect->read.id, &command, &clients->answer);
        guard_answered(world, from, &state, &command, &clients->answer);
        answer.result = clients->answer.bytes;
        answer.size = clients->answer.size;
        record_answer(world, answer.result, answer.size);
    }
    answer_send(world, &answer);
}

__attribute__((noinline)) void clients_abandoned(struct octo_world *world, octo_node_id from)
{
    struct octo_clients *clients = world->clients;

    for (uint32_t number = 0; number < clients->count; number++) {
        struct client_taken *taken = &clients->clients[number].taken[from];
        if (taken->session == 0)
            continue;
        const struct client_packet answer = {
            .session = taken->session,
            .sequence = taken->sequence,
            .node = from,
            .abandoned = true,
        };
        struct octo_key key = {
            .purpose = OCTO_DECIDE_CLIENT_TOLD,
            .actor = (uint8_t)(OCTO_ACTOR_CLIENT + number),
            .target = (uint8_t)from,
            .incarnation = world->hosts[from].incarnation,
            .identity = {taken->session, taken->sequence},
        };
        uint64_t bits;
        taken->session = 0;
        key.attempt = world_attempt(world, &key);
        if (world_chance(world, &key, TOLD_PPM, false, &bits))
            answer_send(world, &answer);
    }
}

void clients_forgotten(struct octo_world *world, octo_node_id node)
{
    struct octo_clients *clients = world->clients;

    for (uint32_t number = 0; number < clients->count; number++)
        clients->clients[number].taken[node].session = 0;
    for (uint32_t slot = 0; slot < kernel_of(world)->packets.count; slot++) {
        const struct client_packet *packet = packet_at(&kernel_of(world)->packets, slot);
        if (packet->waits && packet->node == node)
            packet_give(&kernel_of(world)->packets, slot);
    }
}

void clients_reply_arrives(struct octo_world *world, uint32_t slot)
{
    struct client_packets *packets = &kernel_of(world)->packets;
    const struct client_packet *packet = packet_at(packets, slot);

    if (!network_is_cut(world, packet->node, 0))
        client_hears(world, client_number(packet->session), packet);
    packet_give(packets, slot);
}
