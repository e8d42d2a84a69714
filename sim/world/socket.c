/* Connections are byte streams, as TCP provides them: delayed, split or cut, but never reordered or
 * altered.
 *
 * Each direction is a queue of packets that arrive in order. A lost packet is retransmitted, and
 * delays those behind it. Packets wait while the link is partitioned or the receiving host has
 * no power. A host answers data for a closed socket with a reset. tcp.c adds the timers.
 */
#include "sim/world/stream.h"

#include "sim/faults/exempt.h"
#include "sim/world/network.h"

#define LOCAL_NS      20000u /* This is the latency within a host. */
#define RETRANSMIT_NS (40 * OCTO_MS)
#define TRICKLE_NS    (10 * OCTO_MS)
#define SPLIT_GAP_NS  (2 * OCTO_MS)
#define FORGETS_PPM   125000u
#define SPLITS_MOST   3u

static void arrive(struct octo_world *world, void *context);

static bool is_local(const struct socket *socket)
{
    return socket->stream->path == STREAM_LOCAL;
}

static const struct socket_kernel *kernel_of(const struct octo_world *world)
{
    return world->sockets->rules.kernel;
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

octo_time_ns socket_latency_ns(const struct octo_world *world, const struct socket *from)
{
    const struct octo_key key = socket_key(from, OCTO_DECIDE_MESSAGE_LATENCY);

    if (is_local(from))
        return kernel_of(world) != NULL ? 0 : LOCAL_NS;
    return network_latency_of(world, &key, 0);
}

/* Only the packets of kernels have a jitter when they have no data. */
void socket_signal(struct octo_world *world, struct socket *from, enum packet_kind kind)
{
    const struct octo_key key = socket_key(from, OCTO_DECIDE_MESSAGE_LATENCY);
    const octo_time_ns latency =
        kernel_of(world) != NULL && !is_local(from)
            ? network_latency_of(world, &key, kernel_of(world)->draw(world, from, &key))
            : socket_latency_ns(world, from);

    socket_packet_add(world, from->other, world->now + latency, kind, NULL, 0);
}

/* Returns by how much faults delay a write, and makes the key that of its latency. */
static octo_time_ns late_ns(struct octo_world *world, struct octo_key *key, uint32_t size,
                            octo_time_ns resend_ns, bool *lost)
{
    const octo_time_ns late = network_late(world, key, size);
    uint64_t bits;

    *lost =
        network_fault_occurs(world, key, OCTO_DECIDE_MESSAGE_LOST, network_loss(world, key), &bits);
    if (*lost)
        record_fault(world, OCTO_FAULT_MESSAGE_LOST, key->actor, key->target, size);
    key->purpose = OCTO_DECIDE_MESSAGE_LATENCY;
    return late + (*lost ? resend_ns : 0);
}

static octo_time_ns write_takes(struct octo_world *world, const struct socket *from, uint32_t size,
                                bool *lost)
{
    const struct socket_kernel *const kernel = kernel_of(world);
    const octo_time_ns least = socket_latency_ns(world, from);
    struct octo_key key = socket_key(from, OCTO_DECIDE_STREAM);

    if (is_local(from))
        return least;
    const octo_time_ns late = late_ns(
        world, &key, size, 2 * least + (kernel != NULL ? TCP_RETRANSMIT_NS : RETRANSMIT_NS), lost);
    return late + (kernel != NULL ? network_latency_of(world, &key, kernel->draw(world, from, &key))
                                  : network_latency(world, &key));
}

octo_time_ns socket_transit_ns(struct octo_world *world, struct octo_key key, uint32_t size,
                               octo_time_ns resend_ns)
{
    bool lost;
    const octo_time_ns late = late_ns(world, &key, size, resend_ns, &lost);

    return late + network_latency(world, &key);
}

uint8_t *socket_packet_send(struct octo_world *world, struct socket *from, octo_time_ns arrives,
                            const uint8_t *bytes, uint32_t size)
{
    socket_packet_add(world, from->other, arrives, PACKET_DATA, bytes, size);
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
        socket_packet_add(world, from->other, world->now + network_latency_of(world, &key, 0),
                          PACKET_DATA, bytes, prefix);
    if (kernel_of(world) != NULL)
        socket_tcp_broken(world, from->stream);
    socket_signal(world, from, PACKET_RESET);
    socket_signal(world, from->other, PACKET_RESET);
    from->shut = from->other->shut = true;
    return true;
}

octo_time_ns socket_break(struct octo_world *world, struct socket *socket, octo_time_ns delay_ns)
{
    const struct octo_key key = socket_key(socket, OCTO_DECIDE_MESSAGE_LATENCY);
    const octo_time_ns at = world->now + delay_ns + network_latency_of(world, &key, 0);

    record_fault(world, OCTO_FAULT_CONNECTION_RESET, key.actor, key.target, socket->stream->number);
    harms_link(world, socket->machine, socket->other->machine, at);
    socket_packet_add(world, socket, at, PACKET_RESET, NULL, 0);
    socket_packet_add(world, socket->other, at, PACKET_RESET, NULL, 0);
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
        socket_packet_add(world, from->other, arrives - rest, PACKET_DATA, bytes + sent,
                          (uint32_t)piece);
    }
    return sent;
}

static bool split_occurs(struct octo_world *world, const struct socket *from,
                         const struct octo_key *key, uint64_t *bits)
{
    const uint32_t ppm = world->sockets->rules.split_ppm;

    if (kernel_of(world) == NULL)
        return ppm > 0 && world_chance(world, key, ppm, false, bits);
    *bits = kernel_of(world)->draw(world, from, key);
    return !is_local(from) && octo_strikes(*bits, ppm);
}

void socket_write(struct octo_world *world, struct socket *socket, const void *data, uint32_t size)
{
    const uint8_t *bytes = data;
    uint64_t bits;

    octo_assert(socket->handler != NULL);
    if (size == 0 || socket->shut ||
        (kernel_of(world) != NULL && middlebox_takes(world, socket, bytes, size)) ||
        reset_occurs(world, socket, bytes, size))
        return;
    const struct octo_key key = socket_key(socket, OCTO_DECIDE_STREAM);
    bool lost = false;
    octo_time_ns arrives = world->now + write_takes(world, socket, size, &lost);
    const uint32_t sent = trickle(world, socket, bytes, size, arrives);
    bytes += sent;
    size -= sent;
    socket->writes++;
    if (split_occurs(world, socket, &key, &bits)) {
        for (uint64_t left = 1 + octo_range(octo_mix(~bits), SPLITS_MOST); left > 0 && size > 1;
             left--) {
            bits = octo_mix(bits);
            const uint32_t part = 1 + (uint32_t)octo_range(bits, size - 1);
            socket_packet_add(world, socket->other, arrives, PACKET_DATA, bytes, part);
            socket->other->last->resent = lost;
            arrives += octo_range(octo_mix(~bits), SPLIT_GAP_NS);
            bytes += part;
            size -= part;
        }
    }
    socket_packet_add(world, socket->other, arrives, PACKET_DATA, bytes, size);
    socket->other->last->resent = lost;
}

void socket_shutdown(struct octo_world *world, struct socket *socket)
{
    if (!socket->shut)
        socket_signal(world, socket, PACKET_FIN);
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

    socket_packets_drop(world, &stream->ends[0], NULL);
    socket_packets_drop(world, &stream->ends[1], NULL);
    stream->next_free = sockets->free;
    sockets->free = stream;
}

static octo_node_id machine_of(uint8_t actor)
{
    return actor < OCTO_ACTOR_CLIENT ? actor : 0;
}

struct socket *sockets_dial(struct octo_world *world, const struct octo_key *key,
                            enum stream_path path, const struct socket_handler *handler,
                            void *context)
{
    struct stream *const stream = stream_take(world);

    stream->path = path;
    stream->incarnation = key->incarnation;
    stream->number = key->attempt;
    stream->ends[0] = (struct socket){.handler = handler, .context = context, .actor = key->actor};
    stream->ends[1] = (struct socket){.actor = key->target};
    for (uint32_t side = 0; side < 2; side++) {
        struct socket *const end = &stream->ends[side];
        end->stream = stream;
        end->other = &stream->ends[1 - side];
        end->machine = machine_of(end->actor);
        timer_init(&end->timer, arrive, end, octo_key_hash(side, key));
    }
    if (kernel_of(world) != NULL)
        socket_tcp_open(world, &stream->ends[0]);
    socket_signal(world, &stream->ends[0], PACKET_SYN);
    return &stream->ends[0];
}

struct socket *sockets_connect(struct octo_world *world, uint8_t actor, octo_node_id machine,
                               enum stream_path path, const struct socket_handler *handler,
                               void *context)
{
    const octo_node_id from = machine_of(actor);
    struct octo_key key = {.purpose = OCTO_DECIDE_STREAM,
                           .actor = actor,
                           .target = (uint8_t)machine,
                           .incarnation = from != 0 ? world->hosts[from].incarnation : 0};

    key.attempt = world_attempt(world, &key);
    return sockets_dial(world, &key, path, handler, context);
}

void *sockets_owner(const struct octo_world *world)
{
    return world->sockets->rules.owner;
}

bool sockets_may_deliver(const struct octo_world *world, uint8_t actor, octo_time_ns since,
                         bool connects)
{
    for (const struct stream *stream = world->sockets->streams; stream != NULL;
         stream = stream->next) {
        for (const struct socket *from = stream->ends; from < stream->ends + 2; from++) {
            const struct socket *const to = from->other;
            if (from->actor != actor || is_local(from))
                continue;
            if (connects && from->handler != NULL && from->tcp.connecting)
                return true;
            if (to->queued_bytes > 0 && to->last->arrives >= since && to->handler != NULL &&
                to->tcp.orphaned_at == OCTO_NEVER)
                return true;
        }
    }
    return false;
}

size_t sockets_bytes(const struct octo_world *world)
{
    return SIZE_MAX - world->sockets->pool.left;
}

void socket_close(struct octo_world *world, struct socket *socket, enum socket_ending ending)
{
    const bool kernel = kernel_of(world) != NULL;
    const bool unread = socket->first != NULL && socket->first->kind == PACKET_DATA &&
                        socket->first->arrives < world->now && !socket->stalled;

    octo_assert(socket->handler != NULL);
    socket->handler = NULL;
    socket->writable = NULL;
    socket->paused = false;
    socket->vanished = ending == SOCKET_VANISH;
    if (kernel)
        socket_tcp_closed(world, socket);
    if (socket->other->handler == NULL) {
        stream_release(world, socket->stream);
        return;
    }
    if (!kernel && (ending == SOCKET_RESET || (ending == SOCKET_VANISH && socket->machine != 0)))
        socket_packets_drop(world, socket->other, NULL);
    if (socket->stream->severed) /* The other end has had its last packet. */
        return;
    if (ending == SOCKET_RESET || (ending == SOCKET_CLOSE && unread))
        socket_signal(world, socket, PACKET_RESET);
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

bool socket_is_unreachable(const struct octo_world *world, const struct socket *to)
{
    const uint8_t from = to->other->actor;

    if (to->stream->lost || world->hosts[to->machine].powerless)
        return true;
    return !is_local(to) &&
           (network_parts(world, from, to->actor) ||
            (world->sockets->rules.needs_acks && network_parts(world, to->actor, from)));
}

/* The stream is released before the handler learns of it. */
void socket_reset_arrives(struct octo_world *world, struct socket *socket)
{
    const struct socket_handler *const handler = socket->handler;
    void *const context = socket->context;

    socket->handler = NULL;
    socket->writable = NULL;
    socket_packets_drop(world, socket, NULL);
    if (kernel_of(world) != NULL)
        socket_tcp_closed(world, socket);
    if (socket->other->handler == NULL)
        stream_release(world, socket->stream);
    handler->closed(world, context);
}

static void syn_arrives(struct octo_world *world, struct socket *socket)
{
    /* The SYN is a repeated one, and an earlier boot's answer has arrived in the meantime. */
    const bool is_stale = kernel_of(world) != NULL && !socket->other->tcp.connecting;

    if (is_stale || !world->sockets->rules.listens(world, socket)) {
        socket_signal(world, socket, PACKET_RESET);
        return;
    }
    if (kernel_of(world) != NULL) { /* An earlier boot may have accepted it too. */
        socket->shut = socket->stream->broken;
        socket->vanished = false;
        socket_tcp_open(world, socket);
    }
    socket_signal(world, socket, PACKET_ACCEPT);
    world->sockets->rules.accept(world, socket);
}

static void packet_deliver(struct octo_world *world, struct socket *socket,
                           const struct packet *packet)
{
    const struct socket_handler *const handler = socket->handler;

    if (packet->kind == PACKET_SYN) {
        syn_arrives(world, socket);
    } else if (handler == NULL) {
        if (!socket->stream->severed &&
            (packet->kind == PACKET_DATA ||
             (kernel_of(world) != NULL && packet->kind != PACKET_RESET)))
            socket_signal(world, socket, PACKET_RESET);
    } else if (packet->kind == PACKET_RESET) {
        socket_reset_arrives(world, socket);
    } else if (packet->kind != PACKET_ACCEPT) {
        const bool counts = packet->kind == PACKET_DATA && !is_local(socket) &&
                            world->sockets->rules.counts_packets;
        world->deliveries += counts;
        world->streamed += counts;
        socket->ended = packet->kind == PACKET_FIN;
        socket->awaits = false;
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

    if (rules->kernel != NULL)
        return socket_tcp_holds_up(world, socket);
    socket->stalled = socket_is_unreachable(world, socket);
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
bool socket_arrive(struct octo_world *world, struct socket *socket)
{
    const struct socket *const sender = socket->other;

    if (socket->first == NULL || is_held_up(world, socket))
        return false;
    struct packet *const packet = socket_packet_pop(socket);
    socket->stream->active_at = world->now;
    if (socket->first != NULL)
        timer_set(world, &socket->timer, socket->first->arrives);
    socket_packet_trace(world, socket, true, packet);
    if (kernel_of(world) != NULL)
        socket_tcp_delivered(world, socket, packet->kind);
    if (sender->writable != NULL && (packet->size > 0 || kernel_of(world) != NULL))
        sender->writable(world, sender->context);
    packet_deliver(world, socket, packet);
    socket_packet_free(world, packet);
    return true;
}

static void arrive(struct octo_world *world, void *context)
{
    (void)socket_arrive(world, context);
}

static void retry(struct octo_world *world, void *context)
{
    const struct sockets *const sockets = context;

    for (struct stream *stream = sockets->streams; stream != NULL; stream = stream->next) {
        for (struct socket *end = stream->ends; end < stream->ends + 2; end++) {
            if (kernel_of(world) != NULL)
                socket_tcp_path_changed(world, end);
            else if (end->stalled && !socket_is_unreachable(world, end))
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
    timer_init(&sockets->retry, retry, sockets, rules.kernel != NULL);
    world->sockets = sockets;
    return true;
}
