/* The connections of each peer: when they are dialled, which of two is kept, and when they end.
 *
 * Both nodes dial the connection for consensus, so a node that restarts need not wait until its
 * peers notice. The node whose connection is kept then dials the one for bulk data.
 */
#include "server/quic/endpoint.h"

#define PAUSE_SHARE     16u  /* The first pause after a failure is this part of the longest. */
#define BULK_PATIENCE   4u   /* A bulk connection may be silent this many times as long. */
#define PING_SHARE      8u   /* An idle connection sends this many PINGs within its patience. */
#define SLEEP_SHARE     4u   /* A tick that is late by this part of silence_ns shows a pause. */
#define BARRED_SILENCES 150u /* The address of a duplicate is barred for this many timeouts. */

static struct quic_link *link_of(const struct quic_connection *connection)
{
    return &quic_peer_of(connection)->links[connection->kind];
}

static octo_time_ns patience(const struct quic_connection *connection)
{
    return connection->endpoint->config.silence_ns *
           (connection->kind == QUIC_BULK ? BULK_PATIENCE : 1);
}

/* ---- Ends ------------------------------------------------------------------------------------ */

static void back_off(const struct octo_quic_endpoint *endpoint, struct quic_link *link)
{
    const octo_time_ns longest = endpoint->config.redial_ns;

    octo_assert(link->pause <= longest);
    link->redial_at = endpoint->now + link->pause;
    link->pause = octo_min_u64(octo_max_u64(2 * link->pause, longest / PAUSE_SHARE), longest);
}

static void link_down(struct quic_connection *connection)
{
    struct octo_quic_endpoint *endpoint = connection->endpoint;
    struct quic_link *link = link_of(connection);

    octo_assert(link->up == connection);
    octo_assert(link->dialing == NULL);
    link->packets_lost += quic_lanes_lost(connection);
    quic_lanes_clear(connection);
    link->up = NULL;
    if (connection->kind == QUIC_CONSENSUS)
        quic_peer_of(connection)->foreign_at = endpoint->now + endpoint->config.redial_ns;
    if (endpoint->now - connection->since >= endpoint->config.redial_ns)
        link->pause = 0;
    back_off(endpoint, link);
}

static void release(struct quic_connection *connection, bool refused)
{
    struct octo_quic_endpoint *endpoint = connection->endpoint;

    if (connection->state == QUIC_UP) {
        link_down(connection);
    } else if (connection->dialed) {
        link_of(connection)->dialing = NULL;
        back_off(endpoint, link_of(connection));
    }
    if (connection->packets > 0)
        endpoint->ended[endpoint->ended_count++ % QUIC_ENDED_ROUTES] = connection->route;
    quic_connection_close(connection, refused);
    quic_connection_free(connection);
}

void quic_end(struct quic_connection *connection, enum octo_refusal refusal, uint64_t detail)
{
    const struct quic_link *bulk = &quic_peer_of(connection)->links[QUIC_BULK];

    /* A parting connection has been counted under the reason of its verdict. */
    if (refusal != OCTO_REFUSAL_NONE && connection->state != QUIC_PARTING)
        quic_notice(connection, refusal, detail);
    if (connection->state == QUIC_UP && connection->kind == QUIC_CONSENSUS) {
        if (bulk->up != NULL)
            release(bulk->up, false);
        if (bulk->dialing != NULL)
            release(bulk->dialing, false);
    }
    release(connection, refusal != OCTO_REFUSAL_NONE);
}

void quic_disconnect(struct octo_quic_endpoint *endpoint, octo_time_ns now, octo_node_id node)
{
    octo_assert(node <= OCTO_NODES_MAX);
    const struct quic_link *link = &endpoint->peers[node].links[QUIC_CONSENSUS];

    endpoint->now = now;
    endpoint->peers[node].wants_address = false;
    if (link->up != NULL)
        quic_end(link->up, OCTO_REFUSAL_NONE, 0);
    if (link->dialing != NULL)
        quic_end(link->dialing, OCTO_REFUSAL_NONE, 0);
}

/* ---- Two processes with one key -------------------------------------------------------------- */

static bool same_address(const struct octo_udp_address *a, const struct octo_udp_address *b)
{
    return a->port == b->port && memcmp(a->ip, b->ip, sizeof a->ip) == 0;
}

bool quic_foreign(const struct quic_connection *connection)
{
    return !connection->dialed &&
           !same_address(&connection->remote, &quic_peer_of(connection)->home);
}

static void bar(const struct quic_connection *connection)
{
    const struct octo_quic_endpoint *endpoint = connection->endpoint;
    struct quic_peer *peer = quic_peer_of(connection);

    peer->barred = connection->remote;
    peer->barred_until = endpoint->now + BARRED_SILENCES * endpoint->config.silence_ns;
}

void quic_dismiss(struct octo_quic_endpoint *endpoint, octo_time_ns now, octo_node_id node)
{
    octo_assert(node <= OCTO_NODES_MAX);
    const struct quic_connection *up = endpoint->peers[node].links[QUIC_CONSENSUS].up;

    endpoint->now = now;
    if (up != NULL && quic_foreign(up))
        bar(up);
    quic_disconnect(endpoint, now, node);
}

/* Returns true if the node has been at its address, and this foreign connection is from elsewhere.
 * A NAT may give a node another source port, but the node then still listens where it did. */
static bool from_elsewhere(const struct quic_connection *connection)
{
    const struct quic_peer *peer = quic_peer_of(connection);

    if (peer->reached.port == 0 || !same_address(&peer->reached, &peer->home))
        return false;
    return memcmp(connection->remote.ip, peer->home.ip, sizeof peer->home.ip) != 0 ||
           (connection->listener != 0 && peer->listener != 0 &&
            connection->listener != peer->listener);
}

/* The real node may have a second address. This node's own dial then reaches it before long. */
static enum transport_claim elsewhere_claim(const struct quic_connection *connection)
{
    const struct octo_transport_config *config = &connection->endpoint->config;
    const octo_time_ns now = connection->endpoint->now;
    const octo_time_ns since =
        transport_contest_note(&quic_peer_of(connection)->contest, now, config->silence_ns);

    return now - since > config->handshake_ns + config->redial_ns ? TRANSPORT_CLAIM_DUPLICATE
                                                                  : TRANSPORT_CLAIM_WAITS;
}

/* Both nodes send on a connection, so a duplicate that got one would vote and acknowledge in place
 * of the real node. It therefore stays barred while that restarts. A foreign address is no proof of
 * a duplicate, because a NAT causes one too, but this node's own dial goes first. */
enum transport_claim quic_claim(const struct quic_connection *connection)
{
    const struct octo_quic_endpoint *endpoint = connection->endpoint;
    const struct quic_peer *peer = quic_peer_of(connection);
    struct quic_connection *up = peer->links[QUIC_CONSENSUS].up;
    const octo_time_ns now = endpoint->now;

    if (up != NULL && same_address(&up->remote, &connection->remote))
        return TRANSPORT_CLAIM_WINS;
    if (connection->kind == QUIC_BULK)
        return TRANSPORT_CLAIM_WAITS;
    if (!quic_foreign(connection))
        return TRANSPORT_CLAIM_WINS;
    const bool barred =
        now < peer->barred_until && same_address(&connection->remote, &peer->barred);
    enum transport_claim claim = TRANSPORT_CLAIM_WINS;
    if (up != NULL)
        claim = transport_contest_decide(&up->contest, now, up->heard, endpoint->config.silence_ns);
    else if (peer->home.port != 0 && now < peer->foreign_at)
        claim = TRANSPORT_CLAIM_WAITS;
    if (barred || claim == TRANSPORT_CLAIM_DUPLICATE)
        bar(connection);
    if (claim == TRANSPORT_CLAIM_WINS && from_elsewhere(connection))
        return elsewhere_claim(connection);
    return barred && claim == TRANSPORT_CLAIM_WINS ? TRANSPORT_CLAIM_WAITS : claim;
}

/* ---- Beginnings ------------------------------------------------------------------------------ */

static void dial(struct octo_quic_endpoint *endpoint, octo_node_id node, enum quic_kind kind,
                 const struct octo_udp_address *address)
{
    struct quic_link *link = &endpoint->peers[node].links[kind];

    octo_assert(link->up == NULL);
    octo_assert(link->dialing == NULL);
    link->dialing = quic_connection_dial(endpoint, address, kind);
    if (link->dialing == NULL) {
        back_off(endpoint, link);
        return;
    }
    link->dialing->node = node;
}

void quic_dial(struct octo_quic_endpoint *endpoint, octo_time_ns now, octo_node_id node,
               const struct octo_udp_address *address)
{
    octo_assert(node <= OCTO_NODES_MAX);
    endpoint->now = now;
    if (node == endpoint->config.node_id)
        endpoint->listener =
            (uint8_t)(2 +
                      (octo_hash(address->ip, sizeof address->ip, 0) % 254 + address->port) % 254);
    if (!endpoint->peers[node].wants_address)
        return;
    endpoint->peers[node].wants_address = false;
    endpoint->peers[node].home = *address;
    dial(endpoint, node, QUIC_CONSENSUS, address);
}

/* A new connection usually means that the peer has lost the old one. If both nodes dial at once,
 * however, each would accept the other's connection and close its own. The node with the lower slot
 * therefore declines once its own HELLO has left. */
bool quic_wanted(const struct quic_connection *connection)
{
    const struct quic_link *link = &quic_peer_of(connection)->links[QUIC_CONSENSUS];

    if (connection->kind == QUIC_BULK)
        return link->up != NULL && !link->up->dialed;
    if (connection->endpoint->config.node_id > connection->node)
        return true;
    if (link->dialing != NULL && link->dialing->state == QUIC_WELCOME)
        return false;
    return link->up == NULL || !link->up->dialed || link->up->since < connection->since;
}

bool quic_adopt(struct quic_connection *connection)
{
    struct octo_quic_endpoint *endpoint = connection->endpoint;
    struct quic_peer *peer = quic_peer_of(connection);
    struct quic_link *link = link_of(connection);

    octo_assert(connection->state == (connection->dialed ? QUIC_WELCOME : QUIC_PARTING));
    /* Revoking a key ends the connections that were dialled to its node. */
    octo_assert(peer->known);
    if (!quic_lanes_reserve(connection)) {
        quic_end(connection, OCTO_REFUSAL_NONE, 0);
        return false;
    }
    if (link->up != NULL)
        quic_end(link->up, OCTO_REFUSAL_NONE, 0);
    if (link->dialing != NULL && link->dialing != connection)
        quic_end(link->dialing, OCTO_REFUSAL_NONE, 0);
    /* A connection for bulk data exists only while the one for consensus is up. */
    if (connection->kind == QUIC_CONSENSUS) {
        octo_assert(peer->links[QUIC_BULK].up == NULL);
        octo_assert(peer->links[QUIC_BULK].dialing == NULL);
        octo_assert(peer->told == 0);
        octo_assert(peer->readable == 0);
    } else {
        octo_assert(peer->links[QUIC_CONSENSUS].up != NULL);
    }
    link->dialing = NULL;
    link->up = connection;
    peer->wants_address = false;
    if (connection->kind == QUIC_CONSENSUS)
        peer->links[QUIC_BULK].redial_at = endpoint->now;
    if (connection->kind == QUIC_CONSENSUS && !quic_foreign(connection)) {
        peer->reached = connection->remote;
        peer->listener = connection->listener;
    }
    connection->state = QUIC_UP;
    connection->since = connection->heard = endpoint->now;
    octo_assert(connection->dialed || endpoint->counts.unproven > 0);
    endpoint->counts.unproven -= !connection->dialed;
    endpoint->counts.transport.handshakes++;
    endpoint->eventful |= 1u << connection->node;
    /* Until now, QUIC itself has kept the peer from opening the streams of the lanes. */
    ngtcp2_conn_extend_max_streams_uni(connection->conn, quic_lane_count(connection->kind));
    ngtcp2_conn_set_keep_alive_timeout(connection->conn, patience(connection) / PING_SHARE);
    return true;
}

/* ---- Timers ---------------------------------------------------------------------------------- */

/* A path whose MTU has shrunk still passes PINGs and acknowledgements. Only the lack of progress
 * shows it, and a new connection begins with small datagrams. */
static octo_time_ns gives_up_at(const struct quic_connection *connection)
{
    if (connection->state != QUIC_UP)
        return connection->since + connection->endpoint->config.handshake_ns;
    return octo_min_u64(connection->heard, quic_lanes_stalled_since(connection)) +
           patience(connection);
}

static octo_time_ns dials_at(const struct quic_peer *peer, enum quic_kind kind)
{
    const struct quic_link *link = &peer->links[kind];
    const struct quic_connection *first = peer->links[QUIC_CONSENSUS].up;

    if (!peer->known || link->up != NULL || link->dialing != NULL ||
        (kind == QUIC_BULK && (first == NULL || !first->dialed)))
        return OCTO_NEVER;
    return link->redial_at;
}

octo_time_ns quic_timers(const struct octo_quic_endpoint *endpoint)
{
    octo_time_ns due = OCTO_NEVER;

    for (const struct quic_connection *at = endpoint->connections; at != NULL; at = at->next)
        due = octo_min_u64(due, octo_min_u64(at->expiry, gives_up_at(at)));
    for (octo_node_id node = 1; node <= OCTO_NODES_MAX; node++) {
        due = octo_min_u64(due, dials_at(&endpoint->peers[node], QUIC_CONSENSUS));
        due = octo_min_u64(due, dials_at(&endpoint->peers[node], QUIC_BULK));
    }
    return due;
}

/* A process that was paused may run its timers before it reads what has arrived meanwhile. */
static void forgive(struct octo_quic_endpoint *endpoint, octo_time_ns slept)
{
    const octo_time_ns now = endpoint->now;

    for (struct quic_connection *at = endpoint->connections; at != NULL; at = at->next) {
        at->heard = octo_min_u64(at->heard + slept, now);
        if (at->state != QUIC_UP)
            at->since = octo_min_u64(at->since + slept, now);
    }
    for (octo_node_id node = 1; node <= OCTO_NODES_MAX; node++) {
        struct quic_outgoing *lanes = endpoint->peers[node].outgoing;
        for (uint32_t lane = 1; lane < OCTO_LANE_COUNT; lane++)
            lanes[lane].progress_at = octo_min_u64(lanes[lane].progress_at + slept, now);
    }
}

/* Returns false if the connection has ended. A peer that has not answered at all is not refused: it
 * is down, or uses TCP. */
static bool connection_tick(struct quic_connection *connection, octo_time_ns now)
{
    if (now >= gives_up_at(connection)) {
        const enum octo_refusal late = connection->packets > 0 ? OCTO_REFUSAL_SLOW : 0;
        quic_end(connection, connection->state == QUIC_UP ? OCTO_REFUSAL_SILENT : late, 0);
        return false;
    }
    if (now < connection->expiry)
        return true;
    connection->expiry = OCTO_NEVER;
    connection->dirty = true;
    if (ngtcp2_conn_handle_expiry(connection->conn, now) == 0)
        return true;
    quic_end(connection, OCTO_REFUSAL_NONE, 0);
    return false;
}

void quic_tick(struct octo_quic_endpoint *endpoint, octo_time_ns now)
{
    const octo_time_ns due = quic_timers(endpoint);

    endpoint->now = now;
    if (now < due)
        return;
    if (now - due > endpoint->config.silence_ns / SLEEP_SHARE)
        forgive(endpoint, now - due);
    /* One connection may take others with it, so the walk starts again after each end. */
    for (struct quic_connection *at = endpoint->connections; at != NULL;)
        at = connection_tick(at, now) ? at->next : endpoint->connections;
    for (octo_node_id node = 1; node <= OCTO_NODES_MAX; node++) {
        struct quic_peer *peer = &endpoint->peers[node];
        if (now >= dials_at(peer, QUIC_BULK))
            dial(endpoint, node, QUIC_BULK, &peer->links[QUIC_CONSENSUS].up->remote);
        if (now < dials_at(peer, QUIC_CONSENSUS))
            continue;
        peer->connect = peer->wants_address = true;
        peer->links[QUIC_CONSENSUS].redial_at = now + endpoint->config.redial_ns;
        endpoint->eventful |= 1u << node;
    }
}
