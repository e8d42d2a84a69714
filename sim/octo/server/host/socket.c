/* Connections are byte streams, as TCP provides them: delayed, split or cut, but never reordered or
 * altered.
 *
 * Each direction is a queue of segments that arrive in order. A lost segment is retransmitted, and
 * delays those behind it. Segments wait while the link is partitioned or the receiving machine has
 * no power. A machine answers data for a closed socket with a reset.
 */
#include "sim/octo/server/clients/state.h"
#include "sim/world/network.h"

#define LOCAL_NS      20000u /* This is the latency within a machine. */
#define RETRANSMIT_NS (40 * OCTO_MS)
#define TRICKLE_NS    (10 * OCTO_MS)
#define SPLIT_GAP_NS  (2 * OCTO_MS)
#define FORGETS_PPM   125000u
#define SPLITS_MOST   3u

enum segment_kind { SEGMENT_DATA, SEGMENT_SYN, SEGMENT_ACCEPT, SEGMENT_FIN, SEGMENT_RESET };

struct segment {
    struct segment *next;
    octo_time_ns arrives;
    enum segment_kind kind;
    uint32_t size;
    uint8_t bytes[];
};

static void arrive(struct octo_world *world, void *context);

static struct sockets *sockets_of(const struct octo_world *world)
{
    return &servers_of(world)->sockets;
}

static bool is_local(const struct socket *socket)
{
    return socket->stream->port == OCTO_PORT_ADMIN;
}

/* ---- Segments -------------------------------------------------------------------------------- */

static void segment_append(struct octo_world *world, struct socket *to, octo_time_ns arrives,
                           enum segment_kind kind, const uint8_t *bytes, uint32_t size)
{
    struct segment *const segment = pool_take(&sockets_of(world)->pool, sizeof *segment + size);

    *segment = (struct segment){.arrives = arrives, .kind = kind, .size = size};
    if (size > 0)
        memcpy(segment->bytes, bytes, size);
    to->queued_bytes += size;
    if (to->first != NULL) {
        segment->arrives = octo_max_u64(arrives, to->last->arrives);
        to->last->next = segment;
    } else {
        to->first = segment;
        timer_set(world, &to->timer, arrives);
    }
    to->last = segment;
}

static struct segment *segment_pop(struct socket *socket)
{
    struct segment *const segment = socket->first;

    socket->first = segment->next;
    socket->queued_bytes -= segment->size;
    return segment;
}

static void segment_free(struct octo_world *world, struct segment *segment)
{
    pool_give(&sockets_of(world)->pool, segment, sizeof *segment + segment->size);
}

static void segments_drop(struct octo_world *world, struct socket *socket)
{
    while (socket->first != NULL)
        segment_free(world, segment_pop(socket));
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

/* A segment without data takes the base latency. */
static void signal_send(struct octo_world *world, struct socket *from, enum segment_kind kind)
{
    const struct octo_key key = socket_key(from, OCTO_DECIDE_MESSAGE_LATENCY);
    const octo_time_ns latency = is_local(from) ? LOCAL_NS : network_latency_of(world, &key, 0);

    segment_append(world, from->other, world->now + latency, kind, NULL, 0);
}

static octo_time_ns transit_ns(struct octo_world *world, const struct socket *from, uint32_t size)
{
    struct octo_key key = socket_key(from, OCTO_DECIDE_MESSAGE_LATENCY);
    uint64_t bits;

    if (is_local(from))
        return LOCAL_NS;
    octo_time_ns late = network_late(world, &key, size);
    if (network_strikes(world, &key, OCTO_DECIDE_MESSAGE_LOST, network_loss(world, &key), &bits)) {
        record_fault(world, OCTO_FAULT_MESSAGE_LOST, key.actor, key.target, size);
        late += 2 * network_latency_of(world, &key, 0) + RETRANSMIT_NS;
    }
    key.purpose = OCTO_DECIDE_MESSAGE_LATENCY;
    return late + network_latency(world, &key);
}

/* Something on the path resets both ends, and a prefix of the bytes may still arrive. Between peers
 * it may instead forget the connection, as a firewall does. */
static bool reset_strikes(struct octo_world *world, struct socket *from, const uint8_t *bytes,
                          uint32_t size)
{
    struct octo_key key = socket_key(from, OCTO_DECIDE_CONNECTION_RESET);
    const uint32_t ppm = is_local(from) ? 0 : world->drawing.reset_ppm;
    uint64_t bits;

    if (!network_strikes(world, &key, OCTO_DECIDE_CONNECTION_RESET, ppm, &bits))
        return false;
    record_fault(world, OCTO_FAULT_CONNECTION_RESET, key.actor, key.target, from->stream->number);
    if (from->stream->port == OCTO_PORT_PEER && octo_strikes(octo_mix(~bits), FORGETS_PPM)) {
        from->stream->lost = true;
        return false;
    }
    const uint32_t prefix = (uint32_t)octo_min_u64(octo_range(octo_mix(bits), 2ull * size), size);
    if (prefix > 0)
        segment_append(world, from->other, world->now + network_latency_of(world, &key, 0),
                       SEGMENT_DATA, bytes, prefix);
    signal_send(world, from, SEGMENT_RESET);
    signal_send(world, from->other, SEGMENT_RESET);
    from->shut = from->other->shut = true;
    return true;
}

/* On a slow link the bytes of a write arrive little by little, and the last of them at `arrives`.
 * This sends all but the last piece, and returns how many bytes that were. */
static uint32_t trickle(struct octo_world *world, struct socket *from, const uint8_t *bytes,
                        uint32_t size, octo_time_ns arrives)
{
    const uint64_t bandwidth = world->drawing.bandwidth_bytes;
    const uint64_t piece = bandwidth * TRICKLE_NS / OCTO_SECOND;
    uint32_t sent = 0;

    if (piece == 0 || from->stream->port != OCTO_PORT_PEER || world_calm(world))
        return 0;
    for (; size - sent > piece; sent += (uint32_t)piece) {
        const octo_time_ns rest = (size - sent - piece) * OCTO_SECOND / bandwidth;
        segment_append(world, from->other, arrives - rest, SEGMENT_DATA, bytes + sent,
                       (uint32_t)piece);
    }
    return sent;
}

void socket_write(struct octo_world *world, struct socket *socket, const void *data, uint32_t size)
{
    const uint8_t *bytes = data;
    uint64_t bits;

    octo_assert(socket->handler != NULL);
    if (size == 0 || socket->shut || reset_strikes(world, socket, bytes, size))
        return;
    octo_time_ns arrives = world->now + transit_ns(world, socket, size);
    const struct octo_key key = socket_key(socket, OCTO_DECIDE_STREAM);
    const uint32_t ppm = servers_of(world)->split_ppm;
    const uint32_t sent = trickle(world, socket, bytes, size, arrives);
    bytes += sent;
    size -= sent;
    socket->writes++;
    if (ppm > 0 && world_chance(world, &key, ppm, false, &bits)) {
        for (uint64_t left = 1 + octo_range(octo_mix(~bits), SPLITS_MOST); left > 0 && size > 1;
             left--) {
            bits = octo_mix(bits);
            const uint32_t part = 1 + (uint32_t)octo_range(bits, size - 1);
            segment_append(world, socket->other, arrives, SEGMENT_DATA, bytes, part);
            arrives += octo_range(octo_mix(~bits), SPLIT_GAP_NS);
            bytes += part;
            size -= part;
        }
    }
    segment_append(world, socket->other, arrives, SEGMENT_DATA, bytes, size);
}

uint32_t socket_space(const struct octo_world *world, const struct socket *socket)
{
    const struct server_engine *const servers = servers_of(world);
    const uint32_t buffer = socket->stream->port == OCTO_PORT_PEER ? servers->peer_buffer_bytes
                                                                   : servers->client_buffer_bytes;

    return buffer - (uint32_t)octo_min_u64(socket->other->queued_bytes, buffer);
}

void socket_shutdown(struct octo_world *world, struct socket *socket)
{
    if (!socket->shut)
        signal_send(world, socket, SEGMENT_FIN);
    socket->shut = true;
}

/* ---- Opening and closing --------------------------------------------------------------------- */

static struct stream *stream_take(struct octo_world *world)
{
    struct sockets *const sockets = sockets_of(world);
    struct stream *stream = sockets->free;

    if (stream != NULL) {
        sockets->free = stream->next_free;
        *stream = (struct stream){.next = stream->next};
        return stream;
    }
    stream = pool_take(&sockets->pool, sizeof *stream);
    *stream = (struct stream){.next = sockets->streams};
    sockets->streams = stream;
    return stream;
}

static void stream_release(struct octo_world *world, struct stream *stream)
{
    struct sockets *const sockets = sockets_of(world);

    segments_drop(world, &stream->ends[0]);
    segments_drop(world, &stream->ends[1]);
    for (struct message_list *list = stream->sent; list < stream->sent + 2; list++) {
        while (list->first != NULL) {
            struct message_hash *const sent = list->first;
            list->first = sent->next;
            pool_give(&sockets->pool, sent, sizeof *sent);
        }
    }
    stream->port = 0;
    stream->next_free = sockets->free;
    sockets->free = stream;
}

static struct socket *stream_open(struct octo_world *world, uint8_t actor, octo_node_id machine,
                                  enum octo_port port)
{
    struct stream *const stream = stream_take(world);
    const octo_node_id from = actor < OCTO_ACTOR_CLIENT ? actor : 0;
    struct octo_key key = {.purpose = OCTO_DECIDE_STREAM,
                           .actor = actor,
                           .target = (uint8_t)machine,
                           .incarnation = from != 0 ? world->hosts[from].incarnation : 0};

    stream->port = port;
    stream->incarnation = key.incarnation;
    stream->number = key.attempt = world_attempt(world, &key);
    stream->ends[0] = (struct socket){.actor = actor, .machine = from};
    stream->ends[1] = (struct socket){.actor = (uint8_t)machine, .machine = machine};
    for (uint32_t side = 0; side < 2; side++) {
        struct socket *const end = &stream->ends[side];
        end->stream = stream;
        end->other = &stream->ends[1 - side];
        timer_init(&end->timer, arrive, end, octo_key_hash(side, &key));
    }
    signal_send(world, &stream->ends[0], SEGMENT_SYN);
    return &stream->ends[0];
}

struct socket *cluster_connect(struct octo_world *world, uint8_t actor, octo_node_id machine,
                               enum octo_port port, const struct socket_handler *handler,
                               void *context)
{
    struct socket *const socket = stream_open(world, actor, machine, port);

    socket->handler = handler;
    socket->context = context;
    return socket;
}

struct socket *socket_dial(struct octo_world *world, octo_node_id machine, uint8_t address,
                           const struct socket_handler *handler, void *context)
{
    /* If no machine has the address, the dialling machine itself refuses the connection. */
    const octo_node_id target = machine_at(world, address);
    struct socket *const socket = cluster_connect(
        world, (uint8_t)machine, target != 0 ? target : machine, OCTO_PORT_PEER, handler, context);

    socket->stream->address = address;
    return socket;
}

void socket_close(struct octo_world *world, struct socket *socket, enum socket_ending ending)
{
    const bool unread = socket->first != NULL && socket->first->kind == SEGMENT_DATA &&
                        socket->first->arrives < world->now && !socket->stalled;

    octo_assert(socket->handler != NULL);
    socket->handler = NULL;
    socket->writable = NULL;
    socket->paused = false;
    if (socket->other->handler == NULL) {
        stream_release(world, socket->stream);
        return;
    }
    if (ending == SOCKET_RESET || (ending == SOCKET_VANISH && socket->machine != 0))
        segments_drop(world, socket->other);
    if (ending == SOCKET_RESET || (ending == SOCKET_CLOSE && unread))
        signal_send(world, socket, SEGMENT_RESET);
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
    if (to->stream->lost || (to->machine != 0 && machine_of(world, to->machine)->powerless))
        return true;
    return !is_local(to) && network_is_cut(world, to->other->machine, to->machine);
}

/* The stream is released before the handler learns of it. */
static void reset_arrives(struct octo_world *world, struct socket *socket)
{
    const struct socket_handler *const handler = socket->handler;
    void *const context = socket->context;

    socket->handler = NULL;
    socket->writable = NULL;
    segments_drop(world, socket);
    if (socket->other->handler == NULL)
        stream_release(world, socket->stream);
    handler->closed(world, context);
}

static void syn_arrives(struct octo_world *world, struct socket *socket)
{
    if (!machine_listens(world, socket->machine, socket->stream->port, socket->stream->address)) {
        signal_send(world, socket, SEGMENT_RESET);
        return;
    }
    signal_send(world, socket, SEGMENT_ACCEPT);
    connection_accept(machine_of(world, socket->machine), socket);
}

static void segment_deliver(struct octo_world *world, struct socket *socket,
                            const struct segment *segment)
{
    const struct socket_handler *const handler = socket->handler;

    if (segment->kind == SEGMENT_SYN) {
        syn_arrives(world, socket);
    } else if (handler == NULL) {
        if (segment->kind == SEGMENT_DATA)
            signal_send(world, socket, SEGMENT_RESET);
    } else if (segment->kind == SEGMENT_RESET) {
        reset_arrives(world, socket);
    } else if (segment->kind != SEGMENT_ACCEPT) {
        const bool counts = segment->kind == SEGMENT_DATA && !is_local(socket);
        world->deliveries += counts;
        world->streamed += counts;
        socket->ended = segment->kind == SEGMENT_FIN;
        handler->received(world, socket->context, segment->bytes, segment->size);
    } else if (handler->connected != NULL) {
        handler->connected(world, socket->context);
    }
}

/* Whether the first segment has to wait. Whatever ends the wait sets the timer again. */
static bool is_held_up(struct octo_world *world, struct socket *socket)
{
    const enum segment_kind kind = socket->first->kind;

    socket->stalled = is_unreachable(world, socket);
    if (socket->stalled)
        return true;
    if (socket->machine != 0 && host_is_paused(world, socket->machine)) {
        timer_set(world, &socket->timer, world->hosts[socket->machine].paused_until);
        return true;
    }
    if (kind == SEGMENT_DATA && !socket->paused && crowds_hold_up(world, socket))
        return true;
    return socket->paused && (kind == SEGMENT_DATA || kind == SEGMENT_FIN);
}

/* One segment arrives at a time, and the handler runs last, because it may close either end. */
static void arrive(struct octo_world *world, void *context)
{
    struct socket *const socket = context;
    const struct socket *const sender = socket->other;

    if (socket->first == NULL || is_held_up(world, socket))
        return;
    struct segment *const segment = segment_pop(socket);
    socket->stream->active_at = world->now;
    if (socket->first != NULL)
        timer_set(world, &socket->timer, socket->first->arrives);
    if (sender->writable != NULL && segment->size > 0)
        sender->writable(world, sender->context);
    segment_deliver(world, socket, segment);
    segment_free(world, segment);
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
    struct timer *const timer = &sockets_of(world)->retry;

    timer_set(world, timer, octo_min_u64(timer->due, world->now + world->drawing.latency_base_ns));
}

void sockets_init(struct octo_world *world, struct sockets *sockets)
{
    *sockets = (struct sockets){.pool = pool_unlimited(&world->arena)};
    timer_init(&sockets->retry, retry, sockets, 0);
}
