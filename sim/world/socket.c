/* Connections are byte streams, as TCP provides them: delayed, split or cut, but never reordered or
 * altered.
 *
 * Each direction is a queue of packets that arrive in order. A lost packet is retransmitted, and
 * delays those behind it. Packets wait while the link is partitioned or the receiving host has
 * no power. A host answers data for a closed socket with a reset.
 */
#include "sim/world/socket.h"

#include "sim/faults/exempt.h"
#include "sim/world/network.h"
#include "vfs/pool/pool.h"

#define LOCAL_NS      20000u /* This is the latency within a host. */
#define RETRANSMIT_NS (40 * OCTO_MS)
#define TRICKLE_NS    (10 * OCTO_MS)
#define SPLIT_GAP_NS  (2 * OCTO_MS)
#define FORGETS_PPM   125000u
#define SPLITS_MOST   3u

enum packet_kind { PACKET_DATA, PACKET_SYN, PACKET_ACCEPT, PACKET_FIN, PACKET_RESET };

struct packet {
    struct packet *next;
    octo_time_ns arrives;
    enum packet_kind kind;
    uint32_t size;
    uint8_t bytes[];
};

struct sockets {
    struct socket_rules rules;
    struct block_pool pool;
    struct stream *streams, *free;
    struct timer retry;
};

static void arrive(struct octo_world *world, void *context);

static bool is_local(const struct socket *socket)
{
    return socket->stream->path == STREAM_LOCAL;
}

/* ---- Packets --------------------------------------------------------------------------------- */

static void packet_add(struct octo_world *world, struct socket *to, octo_time_ns arrives,
                       enum packet_kind kind, const uint8_t *bytes, uint32_t size)
{
    struct packet *const packet = pool_take(&world->sockets->pool, sizeof *packet + size);

    *packet = (struct packet){.arrives = arrives, .kind = kind, .size = size};
    if (size > 0)
        memcpy(packet->bytes, bytes, size);
    to->queued_count++;
    to->queued_bytes += size;
    if (to->first != NULL) {
        packet->arrives = octo_max_u64(arrives, to->last->arrives);
        to->last->next = packet;
    } else {
        to->first = packet;
        timer_set(world, &to->timer, arrives);
    }
    to->last = packet;
}

static struct packet *packet_pop(struct socket *socket)
{
    struct packet *const packet = socket->first;

    socket->first = packet->next;
    socket->queued_count--;
    socket->queued_bytes -= packet->size;
    return packet;
}

static void packet_free(struct octo_world *world, struct packet *packet)
{
    pool_give(&world->sockets->pool, packet, sizeof *packet + packet->size);
}

static void packets_drop(struct octo_world *world, struct socket *socket)
{
    while (socket->first != NULL)
        packet_free(world, packet_pop(socket));
    socket->stalled = false;
    timer_set(world, &socket->timer, OCTO_NEVER);
}

/* ---- Sending --------------------------------------------------------------------------------- */

struct octo_key socket_key(const struct socket *socket, enum octo_decision purpose)
{
    const struct stream *const stream = socket->stream;

    return (struct octo_key){
        .purpose = (uint8_t)purpose,
        .detail = socket == &stream->ends[0] ? OCTO_STREAM_DIALED : OCTO_STREAM_ACCEPTED,
        .actor = socket->actor,
        .target = socket->other->actor,
        .incarnation = stream->incarnation,
        .identity = {stream->number, socket->writes},
    };
}

/* A packet without data takes the base latency. */
static void signal_send(struct octo_world *world, struct socket *from, enum packet_kind kind)
{
    const struct octo_key key = socket_key(from, OCTO_DECIDE_MESSAGE_LATENCY);
    const octo_time_ns latency = is_local(from) ? LOCAL_NS : network_latency_of(world, &key, 0);

    packet_add(world, from->other, world->now + latency, kind, NULL, 0);
}

octo_time_ns socket_transit_ns(struct octo_world *world, struct octo_key key, uint32_t size,
                               octo_time_ns resend_ns)
{
    octo_time_ns late = network_late(world, &key, size);
    uint64_t bits;

    if (network_fault_occurs(world, &key, OCTO_DECIDE_MESSAGE_LOST, network_loss(world, &key),
                             &bits)) {
        record_fault(world, OCTO_FAULT_MESSAGE_LOST, key.actor, key.target, size);
        late += resend_ns;
    }
    key.purpose = OCTO_DECIDE_MESSAGE_LATENCY;
    return late + network_latency(world, &key);
}

uint8_t *socket_packet_send(struct octo_world *world, struct socket *from, octo_time_ns arrives,
                            const uint8_t *bytes, uint32_t size)
{
    packet_add(world, from->other, arrives, PACKET_DATA, bytes, size);
    return from->other->last->bytes;
}

/* Decides whether the network resets both ends, in which case a prefix of the bytes may still
 * arrive. Between peers it may instead silently drop the connection, as a firewall does. */
static bool reset_occurs(struct octo_world *world, struct socket *from, const uint8_t *bytes,
                         uint32_t size)
{
    struct octo_key key = socket_key(from, OCTO_DECIDE_CONNECTION_RESET);
    const uint32_t ppm = is_local(from) ? 0 : world->swarm.reset_ppm;
    uint64_t bits;

    if (!network_fault_occurs(world, &key, OCTO_DECIDE_CONNECTION_RESET, ppm, &bits))
        return false;
    record_fault(world, OCTO_FAULT_CONNECTION_RESET, key.actor, key.target, from->stream->number);
    if (from->stream->path == STREAM_PEER && octo_strikes(octo_mix(~bits), FORGETS_PPM)) {
        from->stream->lost = true;
        return false;
    }
    const uint32_t prefix = (uint32_t)octo_min_u64(octo_range(octo_mix(bits), 2ull * size), size);
    if (prefix > 0)
        packet_add(world, from->other, world->now + network_latency_of(world, &key, 0), PACKET_DATA,
                   bytes, prefix);
    signal_send(world, from, PACKET_RESET);
    signal_send(world, from->other, PACKET_RESET);
    from->shut = from->other->shut = true;
    return true;
}

octo_time_ns socket_break(struct octo_world *world, struct socket *socket, octo_time_ns delay_ns)
{
    const struct octo_key key = socket_key(socket, OCTO_DECIDE_MESSAGE_LATENCY);
    const octo_time_ns at = world->now + delay_ns + network_latency_of(world, &key, 0);

    record_fault(world, OCTO_FAULT_CONNECTION_RESET, key.actor, key.target, socket->stream->number);
    harms_link(world, socket->machine, socket->other->machine, at);
    packet_add(world, socket, at, PACKET_RESET, NULL, 0);
    packet_add(world, socket->other, at, PACKET_RESET, NULL, 0);
    socket->shut = socket->other->shut = true;
    return at;
}

/* On a slow link the bytes of a write arrive in pieces, the last one at `arrives`. This sends all
 * but the last piece, and returns the number of bytes sent. */
static uint32_t trickle(struct octo_world *world, struct socket *from, const uint8_t *bytes,
                        uint32_t size, octo_time_ns arrives)
{
    const uint64_t bandwidth = world->swarm.bandwidth_bytes;
    const uint64_t piece = bandwidth * TRICKLE_NS / OCTO_SECOND;
    uint32_t sent = 0;

    if (piece == 0 || from->stream->path != STREAM_PEER || world_faults_off(world))
        return 0;
    for (; size - sent > piece; sent += (uint32_t)piece) {
        const octo_time_ns rest = (size - sent - piece) * OCTO_SECOND / bandwidth;
        packet_add(world, from->other, arrives - rest, PACKET_DATA, bytes + sent, (uint32_t)piece);
    }
    return sent;
}

void socket_write(struct octo_world *world, struct socket *socket, const void *data, uint32_t size)
{
    const uint8_t *bytes = data;
    uint64_t bits;

    octo_assert(socket->handler != NULL);
    if (size == 0 || socket->shut || reset_occurs(world, socket, bytes, size))
        return;
    const struct octo_key key = socket_key(socket, OCTO_DECIDE_STREAM);
    const octo_time_ns resend_ns = 2 * network_latency_of(world, &key, 0) + RETRANSMIT_NS;
    octo_time_ns arrives =
        world->now + (is_local(socket) ? LOCAL_NS : socket_transit_ns(world, key, size, resend_ns));
    const uint32_t ppm = world->sockets->rules.split_ppm;
    const uint32_t sent = trickle(world, socket, bytes, size, arrives);
    bytes += sent;
    size -= sent;
    socket->writes++;
    if (ppm > 0 && world_chance(world, &key, ppm, false, &bits)) {
        for (uint64_t left = 1 + octo_range(octo_mix(~bits), SPLITS_MOST); left > 0 && size > 1;
             left--) {
            bits = octo_mix(bits);
            const uint32_t part = 1 + (uint32_t)octo_range(bits, size - 1);
            packet_add(world, socket->other, arrives, PACKET_DATA, bytes, part);
            arrives += octo_range(octo_mix(~bits), SPLIT_GAP_NS);
            bytes += part;
            size -= part;
        }
    }
    packet_add(world, socket->other, arrives, PACKET_DATA, bytes, size);
}

void socket_shutdown(struct octo_world *world, struct socket *socket)
{
    if (!socket->shut)
        signal_send(world, socket, PACKET_FIN);
    socket->shut = true;
}

/* ---- Opening and closing --------------------------------------------------------------------- */

static struct stream *stream_take(struct octo_world *world)
{
    struct sockets *const sockets = world->sockets;
    struct stream *stream = sockets->free;

    if (stream != NULL) {
        sockets->free = stream->next_free;
        *stream = (struct stream){.next = stream->next, .kept = stream->kept};
        return stream;
    }
    stream = pool_take(&sockets->pool, sizeof *stream);
    *stream = (struct stream){.next = sockets->streams};
    sockets->streams = stream;
    return stream;
}

static void stream_release(struct octo_world *world, struct stream *stream)
{
    struct sockets *const sockets = world->sockets;

    packets_drop(world, &stream->ends[0]);
    packets_drop(world, &stream->ends[1]);
    stream->next_free = sockets->free;
    sockets->free = stream;
}

struct socket *sockets_connect(struct octo_world *world, uint8_t actor, octo_node_id machine,
                               enum stream_path path, const struct socket_handler *handler,
                               void *context)
{
    struct stream *const stream = stream_take(world);
    const octo_node_id from = actor < OCTO_ACTOR_CLIENT ? actor : 0;
    struct octo_key key = {.purpose = OCTO_DECIDE_STREAM,
                           .actor = actor,
                           .target = (uint8_t)machine,
                           .incarnation = from != 0 ? world->hosts[from].incarnation : 0};

    stream->path = path;
    stream->incarnation = key.incarnation;
    stream->number = key.attempt = world_attempt(world, &key);
    stream->ends[0] =
        (struct socket){.handler = handler, .context = context, .actor = actor, .machine = from};
    stream->ends[1] = (struct socket){.actor = (uint8_t)machine, .machine = machine};
    for (uint32_t side = 0; side < 2; side++) {
        struct socket *const end = &stream->ends[side];
        end->stream = stream;
        end->other = &stream->ends[1 - side];
        timer_init(&end->timer, arrive, end, octo_key_hash(side, &key));
    }
    signal_send(world, &stream->ends[0], PACKET_SYN);
    return &stream->ends[0];
}

void socket_close(struct octo_world *world, struct socket *socket, enum socket_ending ending)
{
    const bool unread = socket->first != NULL && socket->first->kind == PACKET_DATA &&
                        socket->first->arrives < world->now && !socket->stalled;

    octo_assert(socket->handler != NULL);
    socket->handler = NULL;
    socket->writable = NULL;
    socket->paused = false;
    socket->vanished = ending == SOCKET_VANISH;
    if (socket->other->handler == NULL) {
        stream_release(world, socket->stream);
        return;
    }
    if (ending == SOCKET_RESET || (ending == SOCKET_VANISH && socket->machine != 0))
        packets_drop(world, socket->other);
    if (ending == SOCKET_RESET || (ending == SOCKET_CLOSE && unread))
        signal_send(world, socket, PACKET_RESET);
    else if (ending == SOCKET_CLOSE)
        socket_shutdown(world, socket);
    if (socket->first != NULL)
        timer_set(world, &socket->timer, socket->first->arrives);
}

/* ---- Arrival --------------------------------------------------------------------------------- */

void socket_pause(struct octo_world *world, struct socket *socket, bool paused)
{
    socket->paused = paused;
    if (!paused && socket->first != NULL)
        timer_set(world, &socket->timer, socket->first->arrives);
}

octo_time_ns socket_idle_since(const struct socket *socket)
{
    const struct socket *const other = socket->other;

    if (socket->first != NULL || (other->first != NULL && (!other->paused || other->stalled)))
        return OCTO_NEVER;
    return octo_max_u64(socket->stream->active_at, other->first != NULL ? other->last->arrives : 0);
}

static bool is_unreachable(const struct octo_world *world, const struct socket *to)
{
    const octo_node_id from = to->other->machine;

    if (to->stream->lost || world->hosts[to->machine].powerless)
        return true;
    return !is_local(to) &&
           (network_is_cut(world, from, to->machine) ||
            (world->sockets->rules.needs_acks && network_is_cut(world, to->machine, from)));
}

/* The stream is released before the handler learns of it. */
static void reset_arrives(struct octo_world *world, struct socket *socket)
{
    const struct socket_handler *const handler = socket->handler;
    void *const context = socket->context;

    socket->handler = NULL;
    socket->writable = NULL;
    packets_drop(world, socket);
    if (socket->other->handler == NULL)
        stream_release(world, socket->stream);
    handler->closed(world, context);
}

static void syn_arrives(struct octo_world *world, struct socket *socket)
{
    if (!world->sockets->rules.listens(world, socket)) {
        signal_send(world, socket, PACKET_RESET);
        return;
    }
    signal_send(world, socket, PACKET_ACCEPT);
    world->sockets->rules.accept(world, socket);
}

static void packet_deliver(struct octo_world *world, struct socket *socket,
                           const struct packet *packet)
{
    const struct socket_handler *const handler = socket->handler;

    if (packet->kind == PACKET_SYN) {
        syn_arrives(world, socket);
    } else if (handler == NULL) {
        if (packet->kind == PACKET_DATA)
            signal_send(world, socket, PACKET_RESET);
    } else if (packet->kind == PACKET_RESET) {
        reset_arrives(world, socket);
    } else if (packet->kind != PACKET_ACCEPT) {
        const bool counts = packet->kind == PACKET_DATA && !is_local(socket) &&
                            world->sockets->rules.counts_packets;
        world->deliveries += counts;
        world->streamed += counts;
        socket->ended = packet->kind == PACKET_FIN;
        handler->received(world, socket->context, packet->bytes, packet->size);
    } else if (handler->connected != NULL) {
        handler->connected(world, socket->context);
    }
}

/* Whether the first packet has to wait. Whatever ends the wait sets the timer again. */
static bool is_held_up(struct octo_world *world, struct socket *socket)
{
    const struct socket_rules *const rules = &world->sockets->rules;
    const enum packet_kind kind = socket->first->kind;

    socket->stalled = is_unreachable(world, socket);
    if (socket->stalled)
        return true;
    if (socket->machine != 0 && host_is_paused(world, socket->machine)) {
        timer_set(world, &socket->timer, world->hosts[socket->machine].paused_until);
        return true;
    }
    if (kind == PACKET_DATA && !socket->paused && rules->holds_up != NULL &&
        rules->holds_up(world, socket))
        return true;
    return socket->paused && (kind == PACKET_DATA || kind == PACKET_FIN);
}

/* One packet arrives at a time, and the handler runs last, because it may close either end. */
static void arrive(struct octo_world *world, void *context)
{
    struct socket *const socket = context;
    const struct socket *const sender = socket->other;

    if (socket->first == NULL || is_held_up(world, socket))
        return;
    struct packet *const packet = packet_pop(socket);
    socket->stream->active_at = world->now;
    if (socket->first != NULL)
        timer_set(world, &socket->timer, socket->first->arrives);
    if (sender->writable != NULL && packet->size > 0)
        sender->writable(world, sender->context);
    packet_deliver(world, socket, packet);
    packet_free(world, packet);
}

static void retry(struct octo_world *world, void *context)
{
    const struct sockets *const sockets = context;

    for (struct stream *stream = sockets->streams; stream != NULL; stream = stream->next) {
        for (struct socket *end = stream->ends; end < stream->ends + 2; end++) {
            if (end->stalled && !is_unreachable(world, end))
                timer_set(world, &end->timer, world->now);
        }
    }
}

void sockets_retry(struct octo_world *world)
{
    if (world->sockets == NULL)
        return;
    struct timer *const timer = &world->sockets->retry;
    timer_set(world, timer, octo_min_u64(timer->due, world->now + world->swarm.latency_base_ns));
}

bool sockets_create(struct octo_world *world, struct socket_rules rules)
{
    struct sockets *const sockets = octo_arena_alloc(&world->arena, sizeof *sockets);

    if (sockets == NULL)
        return false;
    *sockets = (struct sockets){.rules = rules, .pool = pool_unlimited(&world->arena)};
    timer_init(&sockets->retry, retry, sockets, 0);
    world->sockets = sockets;
    return true;
}
