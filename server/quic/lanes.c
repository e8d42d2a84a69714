/* Messages on streams. Each lane has one unidirectional stream in each direction, on which a
 * message is its size, as a little-endian u32, followed by its bytes. */
#include "server/quic/endpoint.h"

#include "server/transport/config.h"

#include <stdlib.h>

#define WINDOW_BYTES_MIN (16u * 1024u)

/* Credit is returned for whole messages, and ngtcp2 announces it once half of the window is free.
 * With less than two messages, the sender could wait forever in the middle of one. */
uint32_t quic_window_bytes(const struct octo_quic_endpoint *endpoint)
{
    return (uint32_t)octo_max_u64(2ull * (endpoint->config.message_bytes_max + QUIC_HEADER_BYTES),
                                  WINDOW_BYTES_MIN);
}

/* The system provides the pages only when they are first used. */
bool quic_lanes_reserve(struct quic_connection *connection)
{
    const struct octo_transport_config *config = &connection->endpoint->config;
    const size_t each = (size_t)config->queue_bytes + quic_window_bytes(connection->endpoint);
    struct quic_peer *peer = quic_peer_of(connection);

    if (peer->memory != NULL)
        return true;
    uint8_t *at = peer->memory = malloc(each * (size_t)__builtin_popcount(config->lanes));
    for (uint32_t lane = 1; at != NULL && lane < OCTO_LANE_COUNT; lane++) {
        if ((config->lanes >> lane & 1) == 0)
            continue;
        peer->outgoing[lane].ring = at;
        peer->incoming[lane].bytes = at + config->queue_bytes;
        at += each;
    }
    return at != NULL;
}

void quic_lanes_clear(struct quic_connection *connection)
{
    struct quic_peer *peer = quic_peer_of(connection);

    for (uint32_t i = 0; i < quic_lane_count(connection->kind); i++) {
        const enum octo_lane lane = quic_lane_at(connection->kind, i);
        connection->endpoint->counts.transport.messages_dropped += peer->outgoing[lane].waiting;
        peer->outgoing[lane] = (struct quic_outgoing){.ring = peer->outgoing[lane].ring};
        peer->incoming[lane] = (struct quic_incoming){.bytes = peer->incoming[lane].bytes};
        peer->readable &= ~(1u << lane);
        peer->lost |= peer->told & 1u << lane;
        peer->told &= ~(1u << lane);
    }
    connection->endpoint->eventful |= 1u << connection->node;
}

/* The low two bits of a stream ID give its direction and its opener (RFC 9000, section 2.1). */
static int64_t stream_of(const struct quic_connection *connection, enum octo_lane lane, bool own)
{
    const int64_t position = (int64_t)lane - quic_lane_at(connection->kind, 0);

    return 4 * position + (connection->dialed == own ? 2 : 3);
}

int64_t quic_lane_stream(const struct quic_connection *connection, enum octo_lane lane)
{
    return stream_of(connection, lane, true);
}

uint64_t quic_lanes_lost(const struct quic_connection *connection)
{
    uint64_t lost = 0;

    for (uint32_t i = 0; i < connection->streams; i++)
        lost += ngtcp2_conn_get_stream_loss_count(
            connection->conn, quic_lane_stream(connection, quic_lane_at(connection->kind, i)));
    return lost;
}

static bool lane_exists(const struct octo_quic_endpoint *endpoint, octo_node_id node,
                        enum octo_lane lane)
{
    return node <= OCTO_NODES_MAX && endpoint->peers[node].known &&
           (uint32_t)lane < OCTO_LANE_COUNT && (endpoint->config.lanes >> lane & 1) != 0;
}

bool quic_up(const struct octo_quic_endpoint *endpoint, octo_node_id node, enum octo_lane lane)
{
    if (!lane_exists(endpoint, node, lane))
        return false;
    const struct quic_connection *connection = endpoint->peers[node].links[quic_kind_of(lane)].up;
    return connection != NULL && (connection->lanes >> lane & 1) != 0;
}

/* ---- Sending --------------------------------------------------------------------------------- */

static void ring_append(struct quic_outgoing *out, uint32_t capacity, const uint8_t *bytes,
                        uint32_t size)
{
    const uint64_t at = (out->queued - out->origin) % capacity;
    const uint64_t straight = octo_min_u64(size, capacity - at);

    octo_assert(out->queued - out->acked + size <= capacity);
    memcpy(out->ring + at, bytes, straight);
    memcpy(out->ring, bytes + straight, size - straight);
    out->queued += size;
}

enum octo_err quic_send(struct octo_quic_endpoint *endpoint, octo_time_ns now, octo_node_id to,
                        enum octo_lane lane, const uint8_t *bytes, uint32_t size)
{
    const uint32_t capacity = endpoint->config.queue_bytes;
    uint8_t header[QUIC_HEADER_BYTES];

    if (!lane_exists(endpoint, to, lane) || size == 0 || size > endpoint->config.message_bytes_max)
        return OCTO_ERR_RANGE;
    struct quic_connection *connection = endpoint->peers[to].links[quic_kind_of(lane)].up;
    struct quic_outgoing *out = &endpoint->peers[to].outgoing[lane];
    const bool up = quic_up(endpoint, to, lane);
    /* ngtcp2 reports the acknowledged bytes in order, and each of them once. */
    octo_assert(out->acked <= out->sent);
    octo_assert(up || out->queued == 0);
    if (up && size > connection->message_bytes_max)
        return OCTO_ERR_RANGE;
    if (!up || out->queued - out->acked + sizeof header + size > capacity) {
        endpoint->counts.transport.messages_dropped++;
        return up ? OCTO_ERR_FULL : OCTO_ERR_NOT_READY;
    }
    if (out->acked == out->queued) {
        octo_assert(out->waiting == 0);
        out->origin = out->queued; /* The start of the ring is likely to be in the cache. */
        out->progress_at = now;
    }
    octo_put_u32(header, size);
    ring_append(out, capacity, header, sizeof header);
    ring_append(out, capacity, bytes, size);
    out->waiting++;
    connection->dirty = true;
    return OCTO_ERR_OK;
}

enum octo_lane quic_lanes_pending(const struct quic_connection *connection, uint32_t blocked,
                                  ngtcp2_vec *bytes)
{
    const uint32_t capacity = connection->endpoint->config.queue_bytes;

    for (uint32_t i = 0; i < connection->streams; i++) {
        const enum octo_lane lane =
            quic_lane_at(connection->kind, (connection->turn + i) % connection->streams);
        const struct quic_outgoing *out = &quic_peer_of(connection)->outgoing[lane];
        if (out->sent == out->queued || (blocked >> lane & 1) != 0)
            continue;
        octo_assert(out->origin <= out->sent);
        octo_assert(out->sent < out->queued);
        const uint64_t at = (out->sent - out->origin) % capacity;
        *bytes = (ngtcp2_vec){out->ring + at, octo_min_u64(out->queued - out->sent, capacity - at)};
        return lane;
    }
    return 0;
}

/* The lanes of a bulk connection take turns. On the other one, KERNEL always comes first. */
void quic_lane_sent(struct quic_connection *connection, enum octo_lane lane, uint64_t size)
{
    struct octo_quic_endpoint *endpoint = connection->endpoint;
    struct quic_outgoing *out = &quic_peer_of(connection)->outgoing[lane];

    octo_assert(quic_kind_of(lane) == connection->kind);
    octo_assert(out->sent <= out->boundary);
    if (connection->kind == QUIC_BULK)
        connection->turn = (uint32_t)lane - OCTO_LANE_BULK + 1;
    out->sent += size;
    while (out->boundary < out->sent) {
        uint8_t header[QUIC_HEADER_BYTES];
        for (uint32_t i = 0; i < sizeof header; i++)
            header[i] = out->ring[(out->boundary + i - out->origin) % endpoint->config.queue_bytes];
        out->boundary += sizeof header + octo_get_u32(header);
        octo_assert(out->boundary <= out->queued);
        octo_assert(out->waiting > 0);
        out->waiting--;
        endpoint->counts.transport.messages_sent++;
    }
}

/* A lane that only waits for its turn is not stalled, so it shares the progress of the others. */
void quic_lane_acked(struct quic_connection *connection, int64_t stream, uint64_t size)
{
    struct quic_outgoing *lanes = quic_peer_of(connection)->outgoing;

    lanes[quic_lane_at(connection->kind, (uint32_t)(stream / 4))].acked += size;
    for (uint32_t i = 0; i < connection->streams; i++) {
        const enum octo_lane lane = quic_lane_at(connection->kind, i);
        if (lanes[lane].acked == lanes[lane].sent || quic_lane_stream(connection, lane) == stream)
            lanes[lane].progress_at = connection->endpoint->now;
    }
}

octo_time_ns quic_lanes_stalled_since(const struct quic_connection *connection)
{
    octo_time_ns since = OCTO_NEVER;

    for (uint32_t i = 0; i < quic_lane_count(connection->kind); i++) {
        const struct quic_outgoing *out =
            &quic_peer_of(connection)->outgoing[quic_lane_at(connection->kind, i)];
        if (out->acked < out->queued)
            since = octo_min_u64(since, out->progress_at);
    }
    return since;
}

/* ---- Receiving ------------------------------------------------------------------------------- */

bool quic_lane_received(struct quic_connection *connection, int64_t stream, const uint8_t *bytes,
                        size_t size)
{
    if (connection->state != QUIC_UP || stream / 4 >= quic_lane_count(connection->kind))
        return false;
    const enum octo_lane lane = quic_lane_at(connection->kind, (uint32_t)(stream / 4));
    struct quic_peer *peer = quic_peer_of(connection);
    struct quic_incoming *in = &peer->incoming[lane];
    if ((connection->lanes >> lane & 1) == 0)
        return false;
    octo_assert(in->first <= in->end);
    octo_assert(in->end <= quic_window_bytes(connection->endpoint));
    if (in->first > 0)
        memmove(in->bytes, in->bytes + in->first, in->end - in->first);
    in->end -= in->first;
    in->first = 0;
    if (size > quic_window_bytes(connection->endpoint) - in->end)
        return false;
    memcpy(in->bytes + in->end, bytes, size);
    in->end += (uint32_t)size;
    peer->readable |= 1u << lane;
    connection->endpoint->eventful |= 1u << connection->node;
    return true;
}

/* On a slow link, heartbeats wait behind large entries. The bytes of those stand in for them. */
static void progress_report(const struct quic_connection *connection, enum octo_lane lane,
                            struct quic_incoming *in)
{
    const struct octo_quic_endpoint *endpoint = connection->endpoint;

    if (in->first == in->end || endpoint->config.receiving_ns == 0 || lane > OCTO_LANE_BULK) {
        in->receiving_at = 0;
    } else if (endpoint->now >= in->receiving_at) {
        if (in->receiving_at != 0)
            quic_peer_of(connection)->receiving = true;
        in->receiving_at = endpoint->now + endpoint->config.receiving_ns;
    }
}

bool quic_lane_message(struct quic_connection *connection, enum octo_lane lane,
                       struct octo_quic_event *event)
{
    struct octo_quic_endpoint *endpoint = connection->endpoint;
    struct quic_incoming *in = &quic_peer_of(connection)->incoming[lane];
    const uint32_t held = in->end - in->first;
    const uint32_t size = held >= QUIC_HEADER_BYTES ? octo_get_u32(in->bytes + in->first) : 1;

    octo_assert(connection->state == QUIC_UP);
    octo_assert(in->first <= in->end);
    if (size == 0 || size > endpoint->config.message_bytes_max) {
        quic_end(connection, size == 0 ? OCTO_REFUSAL_MALFORMED : OCTO_REFUSAL_OVERSIZED, 0);
        return false;
    }
    if (held < QUIC_HEADER_BYTES + size) {
        progress_report(connection, lane, in);
        return false;
    }
    if (ngtcp2_conn_extend_max_stream_offset(connection->conn, stream_of(connection, lane, false),
                                             QUIC_HEADER_BYTES + size) != 0) {
        quic_end(connection, OCTO_REFUSAL_NONE, 0);
        return false;
    }
    connection->dirty = true;
    event->remote = connection->remote;
    event->transport = (struct octo_transport_event){
        .node = connection->node,
        .lane = lane,
        .bytes = in->bytes + in->first + QUIC_HEADER_BYTES,
        .size = size,
        .tag = connection->tag,
    };
    in->first += QUIC_HEADER_BYTES + size;
    transport_message_admit(endpoint->config.node_id, &event->transport,
                            &endpoint->counts.transport);
    return true;
}
