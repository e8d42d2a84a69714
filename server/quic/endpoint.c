/* The functions of struct octo_quic, and the events of an endpoint. */
#include "server/quic/endpoint.h"

#include "server/transport/config.h"
#include "server/transport/transport.h"

#include <sodium.h>
#include <stdlib.h>

#define REPORTED_LANES (1u << OCTO_LANE_KERNEL | 1u << OCTO_LANE_RPC | 1u << OCTO_LANE_SHIP)

/* The state is replaced with each draw, so earlier values cannot be recovered from it. */
void quic_random(struct octo_quic_endpoint *endpoint, void *bytes, size_t size)
{
    const size_t state = sizeof endpoint->config.random;
    uint8_t fresh[sizeof endpoint->config.random + 64];

    octo_assert(size <= sizeof fresh - state);
    randombytes_buf_deterministic(fresh, state + size, endpoint->config.random);
    memcpy(endpoint->config.random, fresh, state);
    memcpy(bytes, fresh + state, size);
    sodium_memzero(fresh, sizeof fresh);
}

/* ---- The allow-list -------------------------------------------------------------------------- */

octo_node_id quic_key_node(const struct octo_quic_endpoint *endpoint, const uint8_t *key)
{
    for (uint32_t i = 0; i < endpoint->config.peer_count; i++) {
        const struct octo_transport_peer *peer = &endpoint->keys[i];
        if (memcmp(peer->key, key, sizeof peer->key) == 0)
            return peer->node_id == endpoint->config.node_id ? 0 : peer->node_id;
    }
    return 0;
}

/* Returns the nodes that have a key in `before` and not in the endpoint's list. */
static uint32_t revoked(const struct octo_quic_endpoint *endpoint,
                        const struct octo_transport_peer *before, uint32_t count)
{
    uint32_t nodes = 0;

    for (uint32_t i = 0; i < count; i++) {
        if (quic_key_node(endpoint, before[i].key) != before[i].node_id)
            nodes |= 1u << before[i].node_id;
    }
    return nodes;
}

static enum octo_err quic_allow(struct octo_quic_endpoint *endpoint, octo_time_ns now,
                                const struct octo_transport_peer *peers, uint32_t peer_count)
{
    struct octo_transport_peer before[OCTO_TRANSPORT_PEERS_MAX];
    const uint32_t before_count = endpoint->config.peer_count;
    const struct octo_transport_config list = {.peers = peers, .peer_count = peer_count};
    uint32_t listed = 0;

    if (!transport_peers_ok(&list))
        return OCTO_ERR_RANGE;
    memcpy(before, endpoint->keys, sizeof before);
    endpoint->config.peer_count = peer_count;
    for (uint32_t i = 0; i < peer_count; i++) {
        endpoint->keys[i] = peers[i];
        listed |= 1u << peers[i].node_id;
    }
    const uint32_t closed = revoked(endpoint, before, before_count);
    for (octo_node_id node = 1; node <= OCTO_NODES_MAX; node++) {
        struct quic_peer *peer = &endpoint->peers[node];
        const bool known = (listed >> node & 1) != 0 && node != endpoint->config.node_id;
        if ((closed >> node & 1) != 0)
            quic_disconnect(endpoint, now, node);
        if (known && !peer->known) {
            peer->links[QUIC_CONSENSUS].redial_at = now;
            peer->foreign_at = now + endpoint->config.redial_ns;
            peer->barred_until = 0;
            peer->reached.port = 0;
        }
        peer->known = known;
    }
    return OCTO_ERR_OK;
}

/* ---- Lifetime -------------------------------------------------------------------------------- */

static void quic_destroy(struct octo_quic_endpoint *endpoint)
{
    while (endpoint->connections != NULL)
        quic_connection_free(endpoint->connections);
    for (octo_node_id node = 1; node <= OCTO_NODES_MAX; node++)
        free(endpoint->peers[node].memory);
    quic_tls_destroy(endpoint);
    sodium_memzero(&endpoint->config, sizeof endpoint->config);
    sodium_memzero(endpoint->token_key, sizeof endpoint->token_key);
    free(endpoint);
}

static enum octo_err quic_create(const struct octo_transport_config *config, octo_time_ns now,
                                 struct octo_quic_endpoint **made)
{
    if (octo_transport_noise.bytes(config) == 0)
        return OCTO_ERR_RANGE;
    if (sodium_init() < 0)
        return OCTO_ERR_IO;
    struct octo_quic_endpoint *endpoint = calloc(1, sizeof *endpoint);
    if (endpoint == NULL)
        return OCTO_ERR_FULL;
    endpoint->config = transport_config_filled(config);
    endpoint->config.peers = endpoint->keys;
    endpoint->config.peer_count = 0;
    endpoint->now = now;
    quic_random(endpoint, endpoint->token_key, sizeof endpoint->token_key);
    const enum octo_err err = quic_tls_create(endpoint)
                                  ? quic_allow(endpoint, now, config->peers, config->peer_count)
                                  : OCTO_ERR_IO;
    if (err == OCTO_ERR_OK)
        *made = endpoint;
    else
        quic_destroy(endpoint);
    return err;
}

/* ---- Events ---------------------------------------------------------------------------------- */

void quic_notice(const struct quic_connection *connection, enum octo_refusal refusal,
                 uint64_t detail)
{
    struct octo_quic_endpoint *endpoint = connection->endpoint;

    octo_assert(refusal != OCTO_REFUSAL_NONE);
    octo_assert(refusal < OCTO_REFUSAL_COUNT);
    octo_assert(endpoint->notice_count <= QUIC_NOTICES);
    endpoint->counts.transport.refusals[refusal]++;
    if (endpoint->notice_count == QUIC_NOTICES)
        return;
    struct octo_quic_event *event =
        &endpoint->notices[(endpoint->notice_first + endpoint->notice_count++) % QUIC_NOTICES];
    *event = (struct octo_quic_event){.transport = {.kind = OCTO_TRANSPORT_REFUSED,
                                                    .node = connection->node,
                                                    .refusal = refusal,
                                                    .detail = detail},
                                      .remote = connection->remote};
    memcpy(event->transport.key, connection->noise.rs, sizeof event->transport.key);
}

/* DOWN precedes UP, because a peer with a new connection was lost in between. */
static bool next_change(struct octo_quic_endpoint *endpoint, octo_node_id node,
                        struct octo_transport_event *event)
{
    struct quic_peer *peer = &endpoint->peers[node];

    octo_assert((peer->lost & peer->told) == 0);
    if (peer->lost != 0) {
        event->kind = OCTO_TRANSPORT_DOWN;
        event->lane = (enum octo_lane)__builtin_ctz(peer->lost);
        peer->lost &= peer->lost - 1;
        return true;
    }
    for (uint32_t lanes = REPORTED_LANES & ~peer->told; lanes != 0; lanes &= lanes - 1) {
        const enum octo_lane lane = (enum octo_lane)__builtin_ctz(lanes);
        if (!quic_up(endpoint, node, lane))
            continue;
        event->kind = OCTO_TRANSPORT_UP;
        event->lane = lane;
        peer->told |= 1u << lane;
        return true;
    }
    return false;
}

static bool next_of_peer(struct octo_quic_endpoint *endpoint, octo_node_id node,
                         struct octo_quic_event *event)
{
    struct quic_peer *peer = &endpoint->peers[node];

    *event = (struct octo_quic_event){.transport = {.node = node}};
    while (!next_change(endpoint, node, &event->transport)) {
        if (peer->readable != 0) {
            const enum octo_lane lane = (enum octo_lane)__builtin_ctz(peer->readable);
            octo_assert(peer->links[quic_kind_of(lane)].up != NULL);
            if (quic_lane_message(peer->links[quic_kind_of(lane)].up, lane, event))
                return true;
            peer->readable &= ~(1u << lane);
        } else if (peer->receiving) {
            peer->receiving = false;
            event->transport.kind = OCTO_TRANSPORT_RECEIVING;
            return true;
        } else {
            const bool connect = peer->connect && peer->wants_address;
            peer->connect = false;
            event->transport.kind = OCTO_TRANSPORT_CONNECT;
            return connect;
        }
    }
    if (event->transport.kind == OCTO_TRANSPORT_UP) {
        event->remote = peer->links[QUIC_CONSENSUS].up->remote;
        event->transport.detail = quic_foreign(peer->links[QUIC_CONSENSUS].up);
        if (!peer->links[QUIC_CONSENSUS].up->current)
            event->transport.detail |= TRANSPORT_PEER_MAY_BE_OLD;
    }
    return true;
}

static bool quic_next(struct octo_quic_endpoint *endpoint, octo_time_ns now,
                      struct octo_quic_event *event)
{
    endpoint->now = now;
    while (endpoint->eventful != 0) {
        const octo_node_id node = (octo_node_id)__builtin_ctz(endpoint->eventful);
        if (next_of_peer(endpoint, node, event))
            return true;
        endpoint->eventful &= ~(1u << node);
    }
    if (endpoint->notice_count == 0)
        return false;
    octo_assert(endpoint->notice_first < QUIC_NOTICES);
    octo_assert(endpoint->notices[endpoint->notice_first].transport.kind == OCTO_TRANSPORT_REFUSED);
    *event = endpoint->notices[endpoint->notice_first];
    endpoint->notice_first = (endpoint->notice_first + 1) % QUIC_NOTICES;
    endpoint->notice_count--;
    return true;
}

/* ---- Output ---------------------------------------------------------------------------------- */

/* Returns a connection that may have something to send. Those for consensus come first. */
static struct quic_connection *dirty_connection(const struct octo_quic_endpoint *endpoint)
{
    struct quic_connection *found = NULL;

    for (struct quic_connection *at = endpoint->connections; at != NULL; at = at->next) {
        if (at->dirty && at->kind == QUIC_CONSENSUS && at->state == QUIC_UP)
            return at;
        if (at->dirty && found == NULL)
            found = at;
    }
    return found;
}

static bool quic_output(struct octo_quic_endpoint *endpoint, octo_time_ns now,
                        struct octo_datagram *datagram)
{
    struct quic_connection *connection;

    endpoint->now = now;
    datagram->size = 0;
    while (datagram->size == 0 && (connection = dirty_connection(endpoint)) != NULL) {
        datagram->remote = connection->remote;
        datagram->bytes = endpoint->datagram;
        datagram->size = quic_connection_write(connection);
    }
    if (datagram->size == 0 && endpoint->farewell_count > 0) {
        const struct quic_farewell *farewell = &endpoint->farewells[--endpoint->farewell_count];
        octo_assert(farewell->size > 0);
        *datagram = (struct octo_datagram){farewell->remote, farewell->bytes, farewell->size};
    }
    endpoint->counts.transport.bytes_sent += datagram->size;
    return datagram->size > 0;
}

static octo_time_ns quic_deadline(const struct octo_quic_endpoint *endpoint)
{
    if (endpoint->eventful != 0 || endpoint->notice_count > 0 || endpoint->farewell_count > 0 ||
        dirty_connection(endpoint) != NULL)
        return 0;
    return quic_timers(endpoint);
}

/* ---- Queries --------------------------------------------------------------------------------- */

static bool quic_path(const struct octo_quic_endpoint *endpoint, octo_node_id node,
                      enum octo_lane lane, struct octo_quic_path *path)
{
    ngtcp2_conn_info info;

    if (!quic_up(endpoint, node, lane))
        return false;
    const struct quic_link *link = &endpoint->peers[node].links[quic_kind_of(lane)];
    ngtcp2_conn_get_conn_info(link->up->conn, &info);
    *path = (struct octo_quic_path){
        .id = link->up->id,
        .since = link->up->since,
        .rtt_ns = info.smoothed_rtt,
        .window_bytes = info.cwnd,
        .datagram_bytes = (uint32_t)ngtcp2_conn_get_path_max_tx_udp_payload_size(link->up->conn),
        .packets_sent = link->packets_sent,
        .packets_lost = link->packets_lost + quic_lanes_lost(link->up),
    };
    return true;
}

static const struct octo_quic_counts *quic_counts(const struct octo_quic_endpoint *endpoint)
{
    return &endpoint->counts;
}

const struct octo_quic *octo_quic_transport(void)
{
    static const struct octo_quic quic = {
        .create = quic_create,
        .destroy = quic_destroy,
        .dial = quic_dial,
        .disconnect = quic_dismiss,
        .receive = quic_receive,
        .tick = quic_tick,
        .next = quic_next,
        .output = quic_output,
        .deadline = quic_deadline,
        .send = quic_send,
        .up = quic_up,
        .allow = quic_allow,
        .path = quic_path,
        .counts = quic_counts,
    };

    return &quic;
}

uint32_t octo_quic_library_version(void)
{
    return (uint32_t)ngtcp2_version(0)->version_num;
}
