#include "shim/system/clock.h"
#include "shim/peers.h"
#include "shim/system/listen.h"
#include "shim/system/log.h"
#include "shim/system/pages.h"
#include "shim/transport/transport.h"

#include <stdio.h>
#include <stdlib.h>

#define READ_BYTES  (256u * 1024u)
#define WRITES_MOST 64u /* in a row to one socket, before the others have their turn */

/* One TCP connection. The transport's stream may be closed, and its number given anew, while the
 * socket is still being taken down. */
struct peer_socket {
    struct octo_peers *peers;
    octo_stream stream; /* OCTO_STREAM_NONE: closed for the transport */
    uv_tcp_t tcp;
    uv_connect_t connect;
    uv_getaddrinfo_t look_up;
    uv_write_t write;
    uint32_t writing; /* bytes that the system did not take at once */
    bool full;        /* the transport has bytes for it */
    bool looking_up;
    bool closed;
};

struct octo_peers {
    uv_loop_t *loop;
    const struct octo_shim_options *options;
    struct octo_peers_host host;
    const struct octo_transport *transport;
    struct octo_endpoint *endpoint;
    void *block;
    size_t block_bytes;
    struct peer_socket **sockets; /* by stream */
    uint32_t streams;
    octo_node_id ids[OCTO_NODES_MAX + 1]; /* by the slots that the transport knows: the last told */
    bool full;                            /* some socket is */
    uv_tcp_t listener;
    uint8_t bytes[READ_BYTES];
};

static void pump(struct octo_peers *peers);

/* ---- Sockets --------------------------------------------------------------------------------- */

static void socket_free(struct peer_socket *socket)
{
    if (socket->closed && !socket->looking_up)
        free(socket);
}

static void on_closed(uv_handle_t *handle)
{
    struct peer_socket *socket = handle->data;

    socket->closed = true;
    socket_free(socket);
}

static void socket_close(struct peer_socket *socket)
{
    if (socket->stream != OCTO_STREAM_NONE)
        socket->peers->sockets[socket->stream] = NULL;
    socket->stream = OCTO_STREAM_NONE;
    if (!uv_is_closing((uv_handle_t *)&socket->tcp))
        uv_close((uv_handle_t *)&socket->tcp, on_closed);
}

static struct peer_socket *socket_make(struct octo_peers *peers)
{
    struct peer_socket *socket = calloc(1, sizeof *socket);

    if (socket == NULL)
        return NULL;
    socket->peers = peers;
    socket->stream = OCTO_STREAM_NONE;
    const int error = uv_tcp_init(peers->loop, &socket->tcp);
    octo_assert(error == 0);
    socket->tcp.data = socket;
    return socket;
}

/* The system has ended the connection. */
static void socket_broken(struct peer_socket *socket)
{
    struct octo_peers *peers = socket->peers;
    const octo_stream stream = socket->stream;

    socket_close(socket);
    if (stream != OCTO_STREAM_NONE)
        peers->transport->closed(peers->endpoint, octo_clock(), stream);
}

/* ---- Bytes out ------------------------------------------------------------------------------- */

static void socket_write(struct peer_socket *socket);

static void on_written(uv_write_t *request, int status)
{
    struct peer_socket *socket = request->data;
    struct octo_peers *peers = socket->peers;
    const uint32_t size = socket->writing;

    socket->writing = 0;
    if (socket->stream == OCTO_STREAM_NONE)
        return;
    if (status != 0) {
        socket_broken(socket);
    } else {
        peers->transport->sent(peers->endpoint, octo_clock(), socket->stream, size);
        socket_write(socket);
    }
    pump(peers);
}

static void socket_write(struct peer_socket *socket)
{
    struct octo_peers *peers = socket->peers;
    const octo_time_ns now = octo_clock();

    for (uint32_t count = 0; socket->writing == 0; count++) {
        const uint8_t *bytes;
        const uint32_t size =
            peers->transport->output(peers->endpoint, now, socket->stream, &bytes);
        const uv_buf_t buffer = {.base = (char *)(uintptr_t)bytes, .len = size};
        if (size == 0)
            return;
        const int written =
            count < WRITES_MOST ? uv_try_write((uv_stream_t *)&socket->tcp, &buffer, 1) : UV_EAGAIN;
        if (written > 0) {
            peers->transport->sent(peers->endpoint, now, socket->stream, (uint32_t)written);
            continue;
        }
        socket->write.data = socket;
        if (written != UV_EAGAIN ||
            uv_write(&socket->write, (uv_stream_t *)&socket->tcp, &buffer, 1, on_written) != 0) {
            socket_broken(socket);
            return;
        }
        socket->writing = size;
    }
}

/* ---- Bytes in -------------------------------------------------------------------------------- */

static void on_room(uv_handle_t *handle, size_t suggested, uv_buf_t *buffer)
{
    struct peer_socket *socket = handle->data;

    (void)suggested;
    *buffer = uv_buf_init((char *)socket->peers->bytes, READ_BYTES);
}

static void on_read(uv_stream_t *stream, ssize_t size, const uv_buf_t *buffer)
{
    struct peer_socket *socket = stream->data;
    struct octo_peers *peers = socket->peers;
    const uint8_t *bytes = (const uint8_t *)buffer->base;
    uint32_t left = size > 0 ? (uint32_t)size : 0;

    if (size < 0) {
        socket_broken(socket);
        pump(peers);
        return;
    }
    while (left > 0 && socket->stream != OCTO_STREAM_NONE) {
        const uint32_t used =
            peers->transport->receive(peers->endpoint, octo_clock(), socket->stream, bytes, left);
        bytes += used;
        left -= used;
        pump(peers);
    }
}

static bool socket_begin(struct peer_socket *socket)
{
    (void)uv_tcp_nodelay(&socket->tcp, 1);
    return uv_read_start((uv_stream_t *)&socket->tcp, on_room, on_read) == 0;
}

/* ---- Connections ----------------------------------------------------------------------------- */

static void on_connected(uv_connect_t *request, int status)
{
    struct peer_socket *socket = request->data;
    struct octo_peers *peers = socket->peers;

    if (socket->stream == OCTO_STREAM_NONE)
        return;
    if (status != 0 || !socket_begin(socket))
        socket_broken(socket);
    else
        peers->transport->connected(peers->endpoint, octo_clock(), socket->stream);
    pump(peers);
}

static void socket_connect(struct peer_socket *socket, const struct sockaddr *address)
{
    socket->connect.data = socket;
    if (uv_tcp_connect(&socket->connect, &socket->tcp, address, on_connected) != 0)
        socket_broken(socket);
}

static void on_looked_up(uv_getaddrinfo_t *request, int status, struct addrinfo *found)
{
    struct peer_socket *socket = request->data;
    struct octo_peers *peers = socket->peers;

    socket->looking_up = false;
    if (socket->stream == OCTO_STREAM_NONE) {
        socket_free(socket);
    } else {
        if (status != 0)
            socket_broken(socket);
        else
            socket_connect(socket, found->ai_addr);
        pump(peers);
    }
    uv_freeaddrinfo(found);
}

/* Names are looked up anew for each connection: they may have moved. */
static void socket_look_up(struct peer_socket *socket, const struct octo_address *address)
{
    const struct addrinfo hints = {.ai_socktype = SOCK_STREAM};
    char port[8];

    (void)snprintf(port, sizeof port, "%u", address->port);
    socket->look_up.data = socket;
    socket->looking_up = uv_getaddrinfo(socket->peers->loop, &socket->look_up, on_looked_up,
                                        address->host, port, &hints) == 0;
    if (!socket->looking_up)
        socket_broken(socket);
}

static const char *address_of(const struct octo_peers *peers, octo_node_id node)
{
    const struct octo_roster *roster = peers->host.roster;

    return octo_roster_has(roster, node) ? roster->nodes[octo_slot(node) - 1].address : "";
}

static void call(struct octo_peers *peers, const struct octo_transport_event *event)
{
    struct peer_socket *socket = socket_make(peers);
    struct octo_address address;
    struct sockaddr_storage numeric = {0};

    if (socket == NULL) {
        peers->transport->closed(peers->endpoint, octo_clock(), event->stream);
        return;
    }
    socket->stream = event->stream;
    peers->sockets[event->stream] = socket;
    if (octo_address_parse(address_of(peers, event->node), &address) != OCTO_ERR_OK)
        socket_broken(socket);
    else if (octo_numeric(&address, &numeric))
        socket_connect(socket, (const struct sockaddr *)&numeric);
    else
        socket_look_up(socket, &address);
}

/* Who floods is told by the address it comes from. */
static uint64_t source_of(const uv_tcp_t *tcp)
{
    char text[OCTO_END_BYTES];

    octo_end_text(tcp, true, text);
    char *port = strrchr(text, ':');
    return octo_hash(text, port == NULL ? strlen(text) : (size_t)(port - text), 0) | 1;
}

static void on_connection(uv_stream_t *listener, int status)
{
    struct octo_peers *peers = listener->data;
    struct peer_socket *socket = status == 0 ? socket_make(peers) : NULL;

    if (socket == NULL) {
        octo_log(OCTO_SHIM_WARNING, "node-not-accepted", "why=\"%s\"",
                 status == 0 ? "no memory" : uv_strerror(status));
        return;
    }
    if (uv_accept(listener, (uv_stream_t *)&socket->tcp) != 0 || !socket_begin(socket)) {
        socket_close(socket);
        return;
    }
    socket->stream =
        peers->transport->accept(peers->endpoint, octo_clock(), source_of(&socket->tcp));
    if (socket->stream == OCTO_STREAM_NONE) {
        socket_close(socket);
        return;
    }
    octo_assert(peers->sockets[socket->stream] == NULL);
    peers->sockets[socket->stream] = socket;
    pump(peers);
}

/* ---- What the transport says ----------------------------------------------------------------- */

/* The other side's key, where that is why; or what it says of itself. */
static void refusal_detail(const struct octo_transport_event *event, char *out, size_t bytes)
{
    char key[OCTO_KEY_TEXT_BYTES];

    out[0] = '\0';
    if (event->refusal == OCTO_REFUSAL_STRANGER || event->refusal == OCTO_REFUSAL_WRONG_KEY) {
        octo_key_text(OCTO_KEY_PUBLIC, event->key, key);
        (void)snprintf(out, bytes, " key=%s", key);
    } else if (event->detail != 0) {
        (void)snprintf(out, bytes, " says=%llu", (unsigned long long)event->detail);
    }
}

static void log_refusal(const struct octo_peers *peers, const struct octo_transport_event *event)
{
    const struct peer_socket *socket = peers->sockets[event->stream];
    char end[OCTO_END_BYTES] = "?";
    char detail[OCTO_KEY_TEXT_BYTES + 8];

    if (socket != NULL)
        octo_end_text(&socket->tcp, true, end);
    /* Where it is closed already: what was called. */
    const char *address = socket != NULL || event->node == 0 ? end : address_of(peers, event->node);
    refusal_detail(event, detail, sizeof detail);
    octo_log(OCTO_SHIM_WARNING, "node-refused", "reason=%s address=%s node=%u%s why=\"%s\"",
             octo_refusal_word(event->refusal), address, event->node, detail,
             octo_refusal_text(event->refusal));
}

/* Of the kernel's connection: what people want to know. */
static void change(struct octo_peers *peers, const struct octo_transport_event *event)
{
    const bool up = event->kind == OCTO_TRANSPORT_UP;

    if (event->lane != OCTO_LANE_KERNEL) {
        peers->host.lane_up(peers->host.context, octo_clock(), event->lane, event->node, up);
        return;
    }
    octo_log(up ? OCTO_SHIM_INFO : OCTO_SHIM_WARNING, up ? "node-up" : "node-down", "node=%u",
             event->node);
    peers->host.up(peers->host.context, octo_clock(), event->node, up);
}

static void message(struct octo_peers *peers, const struct octo_transport_event *event)
{
    const struct octo_peers_host *host = &peers->host;
    const octo_time_ns now = octo_clock();

    if (event->lane == OCTO_LANE_REQUEST)
        host->request(host->context, now, event->node, event->bytes, event->size);
    else if (event->lane == OCTO_LANE_KERNEL || event->lane == OCTO_LANE_BULK)
        host->message(host->context, now, event->bytes, event->size);
    else
        host->lane_message(host->context, now, event->lane, event->node, event->bytes, event->size);
}

static void handle(struct octo_peers *peers, const struct octo_transport_event *event)
{
    switch (event->kind) {
    case OCTO_TRANSPORT_CONNECT:
        call(peers, event);
        break;
    case OCTO_TRANSPORT_CLOSE:
        if (event->refusal != OCTO_REFUSAL_NONE)
            log_refusal(peers, event);
        if (peers->sockets[event->stream] != NULL)
            socket_close(peers->sockets[event->stream]);
        break;
    case OCTO_TRANSPORT_WRITE:
        /* When the turn is over: all that was sent meanwhile goes with one call. */
        if (peers->sockets[event->stream] != NULL) {
            peers->sockets[event->stream]->full = true;
            peers->full = true;
        }
        break;
    case OCTO_TRANSPORT_UP:
    case OCTO_TRANSPORT_DOWN:
        change(peers, event);
        break;
    case OCTO_TRANSPORT_MESSAGE:
        message(peers, event);
        break;
    case OCTO_TRANSPORT_RECEIVING:
        break;
    case OCTO_TRANSPORT_REFUSED:
        log_refusal(peers, event);
        break;
    }
}

static void pump(struct octo_peers *peers)
{
    struct octo_transport_event event;

    while (peers->transport->next(peers->endpoint, octo_clock(), &event)) {
        event.node = peers->ids[event.node];
        handle(peers, &event);
    }
}

/* ---- For the node ---------------------------------------------------------------------------- */

void octo_peers_send(struct octo_peers *peers, octo_node_id to, const uint8_t *message,
                     uint32_t size)
{
    if (peers->ids[octo_slot(to)] == to)
        (void)octo_transport_send(peers->transport, peers->endpoint, octo_clock(), octo_slot(to),
                                  message, size);
}

enum octo_err octo_peers_try(struct octo_peers *peers, octo_node_id to, enum octo_lane lane,
                             const uint8_t *bytes, uint32_t size)
{
    if (peers->ids[octo_slot(to)] != to)
        return OCTO_ERR_RANGE;
    return peers->transport->send(peers->endpoint, octo_clock(), octo_slot(to), lane, bytes, size);
}

void octo_peers_turn(struct octo_peers *peers)
{
    pump(peers);
    while (peers->full) {
        peers->full = false;
        for (uint32_t i = 0; i < peers->streams; i++) {
            struct peer_socket *socket = peers->sockets[i];
            if (socket == NULL || !socket->full)
                continue;
            socket->full = false;
            socket_write(socket);
        }
        pump(peers);
    }
}

octo_time_ns octo_peers_deadline(const struct octo_peers *peers)
{
    return peers->transport->deadline(peers->endpoint);
}

bool octo_peers_up(const struct octo_peers *peers, octo_node_id node)
{
    return peers->ids[octo_slot(node)] == node &&
           peers->transport->up(peers->endpoint, octo_slot(node), OCTO_LANE_KERNEL);
}

const struct octo_transport_counts *octo_peers_counts(const struct octo_peers *peers)
{
    return peers->transport->counts(peers->endpoint);
}

/* ---- Life ------------------------------------------------------------------------------------ */

/* Who is present; without `newcomers`, who has been in that slot before. */
static uint32_t allowed_list(struct octo_peers *peers, bool newcomers,
                             struct octo_transport_peer allowed[OCTO_NODES_MAX])
{
    const struct octo_roster *roster = peers->host.roster;
    uint32_t count = 0;

    for (uint32_t slot = 1; slot <= OCTO_NODES_MAX; slot++) {
        const octo_node_id id = octo_roster_at(roster, slot);
        if (id == 0 || (!newcomers && id != peers->ids[slot]))
            continue;
        peers->ids[slot] = id;
        allowed[count].node_id = slot;
        memcpy(allowed[count++].key, roster->nodes[slot - 1].public_key, OCTO_TRANSPORT_KEY_BYTES);
    }
    return count;
}

static void allow(struct octo_peers *peers, bool newcomers)
{
    struct octo_transport_peer allowed[OCTO_NODES_MAX];
    const uint32_t count = allowed_list(peers, newcomers, allowed);
    const enum octo_err err =
        peers->transport->allow(peers->endpoint, octo_clock(), allowed, count);

    octo_assert(err == OCTO_ERR_OK); /* a roster has no key twice */
}

/* No connection passes from one node to the next in its slot, even if both have one key. */
void octo_peers_renew(struct octo_peers *peers)
{
    allow(peers, false);
    allow(peers, true);
}

static enum octo_err endpoint_make(struct octo_peers *peers,
                                   const uint8_t secret[OCTO_TRANSPORT_KEY_BYTES],
                                   uint32_t message_bytes_max)
{
    struct octo_transport_peer allowed[OCTO_NODES_MAX] = {{0}};
    struct octo_transport_config config = {.cluster_id = peers->options->cluster_id,
                                           .node_id = octo_slot(peers->options->node_id),
                                           .peers = allowed,
                                           .peer_count = allowed_list(peers, true, allowed),
                                           .message_bytes_max = message_bytes_max,
                                           .lanes = peers->host.lanes,
                                           .later = (2u << OCTO_NODES_MAX) - 2};

    memcpy(config.secret, secret, sizeof config.secret);
    octo_key_random(config.random, sizeof config.random);
    const size_t bytes = peers->transport->bytes(&config);
    peers->block_bytes = bytes + (bytes == 0);
    peers->block = octo_pages_take(peers->block_bytes, false);
    const enum octo_err err =
        peers->block == NULL
            ? OCTO_ERR_FULL
            : peers->transport->init(peers->block, bytes, &config, octo_clock(), &peers->endpoint);
    explicit_bzero(&config, sizeof config);
    if (err != OCTO_ERR_OK)
        return err;
    peers->streams = peers->transport->streams(peers->endpoint);
    peers->sockets = calloc(peers->streams, sizeof(struct peer_socket *));
    return peers->sockets == NULL ? OCTO_ERR_FULL : OCTO_ERR_OK;
}

static void on_not_listening(uv_handle_t *listener)
{
    octo_peers_free(listener->data);
}

struct octo_peers *octo_peers_open(uv_loop_t *loop, const struct octo_shim_options *options,
                                   const uint8_t secret[OCTO_TRANSPORT_KEY_BYTES],
                                   uint32_t message_bytes_max, const struct octo_peers_host *host,
                                   char *why, size_t why_bytes)
{
    struct octo_peers *peers = calloc(1, sizeof *peers);

    if (peers == NULL) {
        (void)snprintf(why, why_bytes, "no memory for the connections to other nodes");
        return NULL;
    }
    peers->loop = loop;
    peers->options = options;
    peers->host = *host;
    peers->transport = &octo_transport_noise;
    peers->listener.data = peers;
    const enum octo_err err = endpoint_make(peers, secret, message_bytes_max);
    if (err == OCTO_ERR_IDENTITY)
        (void)snprintf(why, why_bytes,
                       "the private key does not belong to the public key that the list of nodes "
                       "has for node %u",
                       options->node_id);
    else if (err != OCTO_ERR_OK)
        (void)snprintf(why, why_bytes, "the connections to other nodes: %s", octo_err_text(err));
    else if (octo_listen(loop, &peers->listener, options->node_listen, on_connection, why,
                         why_bytes))
        return peers;
    if (peers->listener.type == UV_TCP)
        uv_close((uv_handle_t *)&peers->listener, on_not_listening);
    else
        octo_peers_free(peers);
    return NULL;
}

void octo_peers_close(struct octo_peers *peers)
{
    if (peers->listener.type == UV_TCP && !uv_is_closing((uv_handle_t *)&peers->listener))
        uv_close((uv_handle_t *)&peers->listener, NULL);
    for (uint32_t i = 0; i < peers->streams; i++)
        if (peers->sockets[i] != NULL)
            socket_close(peers->sockets[i]);
}

void octo_peers_free(struct octo_peers *peers)
{
    if (peers == NULL)
        return;
    octo_pages_free(peers->block, peers->block_bytes);
    free(peers->sockets);
    free(peers);
}
