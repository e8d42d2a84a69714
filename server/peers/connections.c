#include "server/base/text.h"
#include "server/process/state.h"

#include <sodium.h>
#include <stdio.h>

#define FRAME_EXTRA_BYTES 64u /* covers the header of a gateway frame */

#define LOG_PAUSE_NS (10 * OCTO_SECOND) /* A peer that cannot be reached is logged this often. */

enum peer_state {
    PEER_CLOSED = 0,
    PEER_RESOLVING, /* The connection waits for an address. The host does not know it yet. */
    PEER_CONNECTING,
    PEER_OPEN,
};

struct peer_connection {
    enum peer_state state;
    uint32_t generation; /* rises with each close, because the number is reused at once */
    octo_node_id node;   /* the dialled peer; 0 for an accepted connection */
    uint32_t sought;     /* hash of the peer's address in the table, when it was dialled */
    uint64_t host_hash;  /* hash of the dialled address; 0 if there was no name */
    bool for_messages;   /* It was dialled for the lane KERNEL. */
    bool writing;
    bool dirty; /* The connection is in the list, where it stays even if it closes. */
    struct peer_connection *next_dirty;
    char remote[OCTO_END_BYTES]; /* for log messages */
};

static octo_stream stream_of(const struct octo_server *server,
                             const struct peer_connection *connection)
{
    return (octo_stream)(connection - server->peers.connections);
}

static octo_connection number_of(const struct octo_server *server,
                                 const struct peer_connection *connection)
{
    return octo_connection_of(OCTO_PORT_PEER, SERVER_NAMES + stream_of(server, connection));
}

static const char *address_of(const struct octo_server *server, octo_node_id node)
{
    const char *address = octo_server_peer_address(server, node);

    return address != NULL ? address : "";
}

/* ---- Closing --------------------------------------------------------------------------------- */

static void connection_release(struct peer_connection *connection)
{
    connection->state = PEER_CLOSED;
    connection->writing = false;
    connection->generation++;
}

static void connection_close(struct octo_server *server, struct peer_connection *connection)
{
    if (connection->state == PEER_CONNECTING || connection->state == PEER_OPEN)
        server_command(server, OCTO_SERVER_CLOSE, number_of(server, connection));
    connection_release(connection);
}

/* Closes a connection that the transport still believes to be open. */
static void connection_fail(struct octo_server *server, struct peer_connection *connection)
{
    connection_close(server, connection);
    server->setup.transport->closed(server->peers.endpoint, server->now,
                                    stream_of(server, connection));
}

/* Ends the connections that were dialled to another address than a peer has now. Those that are
 * open end only for the peers in `slots`. */
static void strays_end(struct octo_server *server, uint32_t slots)
{
    for (uint32_t i = 0; i < server->peers.count; i++) {
        struct peer_connection *connection = &server->peers.connections[i];
        if (connection->state == PEER_CLOSED || connection->node == 0 ||
            (connection->state == PEER_OPEN &&
             (slots & octo_members_bit(octo_slot(connection->node))) == 0))
            continue;
        const char *address = address_of(server, connection->node);
        if (*address != '\0' && connection->sought != (uint32_t)server_host_hash(address))
            connection_fail(server, connection);
    }
}

void server_peers_leave(struct octo_server *server, uint32_t slots)
{
    if (server->peers.endpoint == NULL)
        return;
    strays_end(server, slots);
    server_quic_leave(server, slots);
}

/* ---- Dialling -------------------------------------------------------------------------------- */

/* Records a failed attempt if the connection ends before it was established. */
static void attempt_failed(struct octo_server *server, const struct peer_connection *connection,
                           const char *why)
{
    const bool resolving = connection->state == PEER_RESOLVING;

    if (!resolving && connection->state != PEER_CONNECTING)
        return;
    octo_assert(connection->node != 0); /* An accepted connection is open from the start. */
    const uint32_t slot = octo_slot(connection->node);
    server_founders_withdraw(server, connection->node);
    if (!resolving)
        server_name_failed(server, slot, connection->host_hash);
    const bool removed = address_of(server, connection->node)[0] == '\0';
    if (removed || server->now < server->peers.log_at[slot])
        return;
    server->peers.log_at[slot] = server->now + LOG_PAUSE_NS;
    if (resolving)
        why = "the name server has not answered yet";
    server_log(server, OCTO_SHIM_WARNING, "node-not-reached", "node=%u address=%s why=\"%s\"",
               connection->node,
               resolving ? address_of(server, connection->node) : connection->remote,
               why != NULL ? why : "refused");
}

static void dial(struct octo_server *server, struct peer_connection *connection,
                 const struct octo_address *address)
{
    octo_assert(connection->state == PEER_CLOSED || connection->state == PEER_RESOLVING);
    octo_assert(!connection->writing);
    connection->state = PEER_CONNECTING;
    server->membership.attempts[octo_slot(connection->node)] += connection->for_messages;
    (void)octo_address_text(address, connection->remote);
    server_emit(server, &(struct octo_server_effect){
                            .kind = OCTO_SERVER_CONNECT,
                            .connection = number_of(server, connection),
                            .dial = {.address = address, .node = connection->node}});
}

/* Returns false if the peer's name has no address yet. */
static bool dial_by_name(struct octo_server *server, struct peer_connection *connection)
{
    struct octo_address address;

    if (!server_name_address(server, octo_slot(connection->node), &address))
        return false;
    connection->host_hash = server_host_hash(address.host);
    dial(server, connection, &address);
    return true;
}

/* Each connection refreshes the name, because the peer may have moved. It waits for the result only
 * if no address is known. */
static void dial_begin(struct octo_server *server, struct peer_connection *connection,
                       octo_node_id node)
{
    struct octo_address address;

    octo_assert(connection->state == PEER_CLOSED);
    connection->node = node;
    connection->host_hash = 0;
    connection->sought = (uint32_t)server_host_hash(address_of(server, node));
    if (octo_address_parse(address_of(server, node), &address) != OCTO_ERR_OK) {
        connection_fail(server, connection);
    } else if (octo_address_numeric(&address)) {
        dial(server, connection, &address);
    } else {
        server_name_refresh(server, octo_slot(node), &address, node);
        if (!dial_by_name(server, connection))
            connection->state = PEER_RESOLVING;
    }
}

void server_peers_resolved(struct octo_server *server, const struct octo_server_event *event)
{
    const uint32_t slot = server_connection_index(event->connection);

    server_name_resolved(server, event, address_of(server, octo_server_peer(server, slot)));
    server->membership.attempts[slot] += event->looked_up.count == 0;
    if (server->peers.endpoint == NULL)
        return;
    server_quic_resolved(server, slot);
    server_peers_stream_events(server); /* They may close some of these connections. */
    for (uint32_t i = 0; i < server->peers.count; i++) {
        struct peer_connection *connection = &server->peers.connections[i];
        if (connection->node == 0 || octo_slot(connection->node) != slot)
            continue;
        /* An address that the name no longer resolves to may never answer. */
        if (connection->state == PEER_CONNECTING && connection->host_hash != 0 &&
            !server_name_has(server, slot, connection->host_hash)) {
            connection_close(server, connection);
            connection->state = PEER_RESOLVING;
        }
        if (connection->state == PEER_RESOLVING && !dial_by_name(server, connection))
            connection_fail(server, connection);
    }
}

/* ---- The transport's events ------------------------------------------------------------------ */

/* Returns the address of the process from which the node's messages in the event's lane come. */
static const char *holder_of(const struct octo_server *server,
                             const struct octo_transport_event *event, char text[OCTO_END_BYTES])
{
    uint16_t port;
    const octo_stream stream = transport_holder(
        server->peers.endpoint, event->node != 0 ? octo_slot(event->node) : 0, event->lane, &port);

    return stream != OCTO_STREAM_NONE
               ? server_listening_end(server->peers.connections[stream].remote, port, text)
               : "";
}

static void message_take(struct octo_server *server, const struct octo_transport_event *event)
{
    const uint32_t slot = octo_slot(event->node);
    char sender[OCTO_END_BYTES];

    if (server_quic_carries(&server->peers.quic, slot) &&
        server_quic_bypassed(server, slot, holder_of(server, event, sender)))
        connection_fail(server, &server->peers.connections[event->stream]);
    else
        server_peers_report(server, event);
}

static void refusal_log(struct octo_server *server, const struct octo_transport_event *event)
{
    octo_assert(event->stream < server->peers.count);
    const struct peer_connection *connection = &server->peers.connections[event->stream];
    const bool gone = connection->state == PEER_CLOSED && event->node != 0;
    char serving[OCTO_END_BYTES];

    server_peers_refused(server, event, gone ? address_of(server, event->node) : connection->remote,
                         holder_of(server, event, serving));
}

static void mark_dirty(struct server_peers *peers, struct peer_connection *connection)
{
    if (connection->dirty)
        return;
    connection->dirty = true;
    connection->next_dirty = peers->dirty;
    peers->dirty = connection;
}

void server_peers_stream_events(struct octo_server *server)
{
    struct server_peers *peers = &server->peers;
    struct octo_transport_event event;

    while (server->setup.transport->next(peers->endpoint, server->now, &event)) {
        octo_assert(event.node <= OCTO_NODES_MAX);
        event.node = peers->ids[event.node];
        switch (event.kind) {
        case OCTO_TRANSPORT_CONNECT:
            octo_assert(event.stream < peers->count);
            peers->connections[event.stream].for_messages = event.lane == OCTO_LANE_KERNEL;
            if (event.lane == OCTO_LANE_KERNEL)
                server_membership_dials(server, event.node);
            dial_begin(server, &peers->connections[event.stream], event.node);
            break;
        case OCTO_TRANSPORT_CLOSE:
            octo_assert(event.stream < peers->count);
            if (event.refusal != OCTO_REFUSAL_NONE &&
                peers->connections[event.stream].state != PEER_RESOLVING &&
                peers->connections[event.stream].state != PEER_CONNECTING)
                refusal_log(server, &event);
            attempt_failed(server, &peers->connections[event.stream], "no answer in time");
            connection_close(server, &peers->connections[event.stream]);
            break;
        case OCTO_TRANSPORT_WRITE:
            octo_assert(event.stream < peers->count);
            mark_dirty(peers, &peers->connections[event.stream]);
            break;
        case OCTO_TRANSPORT_REFUSED:
            refusal_log(server, &event);
            break;
        case OCTO_TRANSPORT_MESSAGE:
            message_take(server, &event);
            break;
        case OCTO_TRANSPORT_UP:
        case OCTO_TRANSPORT_DOWN:
        case OCTO_TRANSPORT_RECEIVING:
            server_peers_report(server, &event);
            break;
        }
    }
}

/* ---- The host's events ----------------------------------------------------------------------- */

static void connection_write(struct octo_server *server, struct peer_connection *connection)
{
    const uint8_t *bytes;

    if (connection->state != PEER_OPEN || connection->writing)
        return;
    const uint32_t size = server->setup.transport->output(server->peers.endpoint, server->now,
                                                          stream_of(server, connection), &bytes);
    if (size == 0)
        return;
    connection->writing = true;
    server_write(server, number_of(server, connection), bytes, size);
}

static void received(struct octo_server *server, struct peer_connection *connection,
                     const uint8_t *bytes, uint32_t size)
{
    const uint32_t generation = connection->generation;

    if (size == 0)
        connection_fail(server, connection);
    while (size > 0 && connection->generation == generation) {
        const uint32_t used = server->setup.transport->receive(
            server->peers.endpoint, server->now, stream_of(server, connection), bytes, size);
        octo_assert(used <= size);
        bytes += used;
        size -= used;
        server_peers_stream_events(server);
    }
}

static void accepted(struct octo_server *server, const char *remote)
{
    const char *port = strrchr(remote, ':');
    /* The transport limits the connections of each source address. */
    const uint64_t source =
        octo_hash(remote, port == NULL ? strlen(remote) : (size_t)(port - remote), 0) | 1;

    server_peers_stream_events(server); /* They may free a stream. */
    const octo_stream stream =
        server->setup.transport->accept(server->peers.endpoint, server->now, source);
    if (stream == OCTO_STREAM_NONE)
        return;
    octo_assert(stream < server->peers.count);
    struct peer_connection *connection = &server->peers.connections[stream];
    octo_assert(connection->state == PEER_CLOSED);
    octo_assert(!connection->writing);
    connection->state = PEER_OPEN;
    connection->node = 0;
    (void)snprintf(connection->remote, sizeof connection->remote, "%s", remote);
    server_command(server, OCTO_SERVER_ADOPT, number_of(server, connection));
}

static void connection_event(struct octo_server *server, const struct octo_server_event *event)
{
    const struct octo_transport *transport = server->setup.transport;
    const octo_stream stream = server_connection_index(event->connection) - SERVER_NAMES;

    octo_assert(stream < server->peers.count);
    struct peer_connection *connection = &server->peers.connections[stream];
    octo_assert(connection->state != PEER_CLOSED);
    if (event->kind == OCTO_SERVER_RECEIVED) {
        received(server, connection, event->received.bytes, event->received.size);
    } else if (event->kind == OCTO_SERVER_WRITTEN) {
        octo_assert(connection->writing);
        connection->writing = false;
        transport->sent(server->peers.endpoint, server->now, stream, event->written.size);
        connection_write(server, connection);
    } else if (event->kind == OCTO_SERVER_CONNECTED) {
        octo_assert(connection->state == PEER_CONNECTING);
        connection->state = PEER_OPEN;
        transport->connected(server->peers.endpoint, server->now, stream);
    } else {
        attempt_failed(server, connection, event->closed.why);
        connection_release(connection);
        transport->closed(server->peers.endpoint, server->now, stream);
    }
}

void server_peers_event(struct octo_server *server, const struct octo_server_event *event)
{
    if (server->peers.endpoint == NULL)
        return;
    if (event->kind == OCTO_SERVER_ACCEPTED)
        accepted(server, event->accepted.remote);
    else
        connection_event(server, event);
    server_peers_stream_events(server);
}

bool server_peers_iteration(struct octo_server *server)
{
    struct server_peers *peers = &server->peers;

    if (peers->endpoint == NULL)
        return false;
    peers->lane_changed = false;
    server_quic_iteration(server);
    server_peers_stream_events(server);
    while (peers->dirty != NULL) {
        while (peers->dirty != NULL) {
            struct peer_connection *connection = peers->dirty;
            octo_assert(connection->dirty);
            peers->dirty = connection->next_dirty;
            connection->dirty = false;
            connection_write(server, connection);
        }
        server_peers_stream_events(server);
    }
    return peers->lane_changed;
}

/* ---- The allow-list, and the transport's lifetime -------------------------------------------- */

/* Lists the peers. Without `newcomers`, it omits those that are new in their slot. */
static uint32_t allow_list(struct octo_server *server, bool newcomers,
                           struct octo_transport_peer allowed[OCTO_NODES_MAX])
{
    uint32_t count = 0;

    for (uint32_t slot = 1; slot <= OCTO_NODES_MAX; slot++) {
        const octo_node_id id = octo_server_peer(server, slot);
        if (id == 0 || (!newcomers && id != server->peers.ids[slot]))
            continue;
        server->peers.ids[slot] = id;
        allowed[count].node_id = slot;
        memcpy(allowed[count++].key, server->membership.table.nodes[slot - 1].public_key,
               OCTO_TRANSPORT_KEY_BYTES);
    }
    return count;
}

static void allow(struct octo_server *server, bool newcomers)
{
    struct octo_transport_peer allowed[OCTO_NODES_MAX];
    const uint32_t count = allow_list(server, newcomers, allowed);
    const enum octo_err err =
        server->setup.transport->allow(server->peers.endpoint, server->now, allowed, count);

    octo_assert(err == OCTO_ERR_OK); /* The peer table has no duplicate keys. */
    server_quic_allow(server, allowed, count);
}

/* Updating in two steps closes the connections of a slot's former node, even if its successor has
 * the same key. */
void server_peers_renew(struct octo_server *server)
{
    if (server->peers.endpoint == NULL)
        return;
    allow(server, false);
    allow(server, true);
}

static enum octo_err endpoint_create(struct octo_server *server,
                                     const struct octo_transport_config *config)
{
    const struct octo_heap *heap = &server->setup.allocator;
    const struct octo_transport *transport = server->setup.transport;
    struct server_peers *peers = &server->peers;
    struct octo_address own;

    octo_assert(peers->block == NULL);
    octo_assert(peers->endpoint == NULL);
    peers->block_bytes = transport->bytes(config);
    if (peers->block_bytes == 0)
        return OCTO_ERR_RANGE;
    peers->block = heap->reserve(heap->context, peers->block_bytes, false);
    if (peers->block == NULL)
        return OCTO_ERR_FULL;
    const enum octo_err err =
        transport->init(peers->block, peers->block_bytes, config, server->now, &peers->endpoint);
    if (err != OCTO_ERR_OK)
        return err;
    if (octo_address_listen(server->options.node_listen, &own) == OCTO_ERR_OK)
        transport_listens_at(peers->endpoint, own.host, own.port);
    peers->count = transport->streams(peers->endpoint);
    peers->connections = octo_allocate(heap, peers->count * sizeof *peers->connections);
    return peers->connections == NULL ? OCTO_ERR_FULL : OCTO_ERR_OK;
}

enum octo_err server_peers_create(struct octo_server *server,
                                  const uint8_t secret[OCTO_TRANSPORT_KEY_BYTES])
{
    const struct octo_config *kernel = &server->kernel.config;
    const uint64_t frame =
        FRAME_EXTRA_BYTES + octo_max_u64(kernel->command_bytes_max, kernel->result_bytes_max);
    struct octo_transport_peer allowed[OCTO_NODES_MAX] = {{0}};
    struct octo_transport_config config = {
        .cluster_id = server->options.cluster_id,
        .node_id = octo_slot(server->options.node_id),
        .peers = allowed,
        .peer_count = allow_list(server, true, allowed),
        .message_bytes_max = (uint32_t)octo_max_u64(frame, kernel->message_bytes_max),
        .queue_bytes = server->sizes.queue_bytes,
        .unproven_max = server->sizes.unproven_max,
        .handshake_ns = server->sizes.handshake_ns,
        .silence_ns = server->sizes.silence_ns,
        .redial_ns = server->sizes.redial_ns,
        .receiving_ns = kernel->heartbeat_ns,
        .lanes = server->setup.lanes,
        .tag = server_founders_tag(server),
        .later = (2u << OCTO_NODES_MAX) - 2};

    memcpy(config.secret, secret, sizeof config.secret);
    server_random(server, config.random, sizeof config.random);
    enum octo_err err = endpoint_create(server, &config);
    if (err == OCTO_ERR_OK)
        err = server_quic_create(server, &config);
    sodium_memzero(&config, sizeof config);
    if (err != OCTO_ERR_OK)
        server_peers_free(server);
    return err;
}

void server_peers_close(struct octo_server *server)
{
    struct server_peers *peers = &server->peers;

    if (peers->endpoint == NULL)
        return;
    server_quic_close(server);
    server_emit(server,
                &(struct octo_server_effect){.kind = OCTO_SERVER_UNLISTEN, .port = OCTO_PORT_PEER});
    for (uint32_t i = 0; i < peers->count; i++)
        connection_close(server, &peers->connections[i]);
    server_peers_free(server);
}

void server_peers_free(struct octo_server *server)
{
    struct server_peers *peers = &server->peers;

    server_quic_free(server);
    octo_release_block(&server->setup.allocator, peers->block, peers->block_bytes);
    octo_deallocate(&server->setup.allocator, peers->connections,
                    peers->count * sizeof *peers->connections);
    *peers = (struct server_peers){.endpoint = NULL};
}
