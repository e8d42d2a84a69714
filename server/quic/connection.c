/* One connection of ngtcp2: its settings, its callbacks, and reading and writing its packets. */
#include "server/quic/endpoint.h"

#include <sodium.h>
#include <stdlib.h>

#define LONG_HEADER          0x80u
#define UNPROVEN_PACKETS_MAX 256u /* This bounds the memory and time that a stranger can use. */
#define INITIAL_RTT_SHARE    100u /* The first estimate is this part of the handshake timeout. */
/* A peer waits this long for an acknowledgement, in addition to the round trip, before it sends a
 * packet again. Hosts have timers of one millisecond. */
#define ACK_DELAY_NS         (2 * OCTO_MS)

/* Connections do not migrate, so ngtcp2 sees the same path for all of them. */
static const struct sockaddr_in nowhere = {.sin_family = AF_INET};
static const ngtcp2_path path = {.local = {(ngtcp2_sockaddr *)&nowhere, sizeof nowhere},
                                 .remote = {(ngtcp2_sockaddr *)&nowhere, sizeof nowhere}};

/* The callback that decrypts has no context. This is set while a connection reads a datagram. */
static _Thread_local struct quic_connection *reading;

/* ---- Callbacks ------------------------------------------------------------------------------- */

static int refuse(struct quic_connection *connection, enum octo_refusal refusal)
{
    connection->refusal = refusal;
    return NGTCP2_ERR_CALLBACK_FAILURE;
}

/* A short header ends with the low bytes of the packet number (RFC 9000, appendix A.3). */
static uint64_t packet_number(uint64_t highest, const uint8_t *header, size_t size)
{
    const uint32_t length = (header[0] & 3u) + 1;
    const uint64_t span = 1ull << 8 * length;
    uint64_t low = 0;

    for (size_t i = size - length; i < size; i++)
        low = low << 8 | header[i];
    const uint64_t number = ((highest + 1) & ~(span - 1)) | low;
    if (number + span / 2 <= highest + 1)
        return number + span;
    return number > highest + 1 + span / 2 && number >= span ? number - span : number;
}

/* ngtcp2 discards replays without saying so. They must not pass for a sign of life. */
static void replay_check(struct quic_connection *connection, uint64_t number)
{
    if (number > connection->highest) {
        const uint64_t ahead = number - connection->highest;
        connection->window = ahead < 64 ? connection->window << ahead : 0;
        connection->highest = number;
    }
    const uint64_t age = connection->highest - number;
    connection->replayed = age >= 64 || (connection->window >> age & 1) != 0;
    if (connection->replayed)
        return;
    connection->window |= 1ull << age;
    connection->heard = connection->endpoint->now;
}

static int on_decrypt(uint8_t *text, const ngtcp2_crypto_aead *aead,
                      const ngtcp2_crypto_aead_ctx *key, const uint8_t *bytes, size_t size,
                      const uint8_t *nonce, size_t nonce_size, const uint8_t *header,
                      size_t header_size)
{
    struct quic_connection *connection = reading;
    const int error = ngtcp2_crypto_decrypt_cb(text, aead, key, bytes, size, nonce, nonce_size,
                                               header, header_size);

    if (error != 0)
        return error;
    connection->authentic = true;
    if ((header[0] & LONG_HEADER) == 0)
        replay_check(connection, packet_number(connection->highest, header, header_size));
    if (connection->state != QUIC_UP && ++connection->packets > UNPROVEN_PACKETS_MAX)
        return refuse(connection, OCTO_REFUSAL_FLOOD);
    if (!quic_frames_allowed(text, size - aead->max_overhead))
        return refuse(connection, OCTO_REFUSAL_MALFORMED);
    return 0;
}

static int on_stream_data(ngtcp2_conn *conn, uint32_t flags, int64_t stream, uint64_t offset,
                          const uint8_t *bytes, size_t size, void *context, void *stream_context)
{
    struct quic_connection *connection = context;

    (void)conn;
    (void)offset;
    (void)stream_context;
    if ((flags & NGTCP2_STREAM_DATA_FLAG_FIN) != 0)
        return refuse(connection, OCTO_REFUSAL_MALFORMED);
    if (size == 0)
        return 0;
    if (stream != 0)
        return quic_lane_received(connection, stream, bytes, size)
                   ? 0
                   : refuse(connection, OCTO_REFUSAL_MALFORMED);
    if (size > sizeof connection->in - connection->in_used)
        return refuse(connection, OCTO_REFUSAL_OVERSIZED);
    memcpy(connection->in + connection->in_used, bytes, size);
    connection->in_used += (uint32_t)size;
    return 0;
}

static int on_acked(ngtcp2_conn *conn, int64_t stream, uint64_t offset, uint64_t size,
                    void *context, void *stream_context)
{
    (void)conn;
    (void)offset;
    (void)stream_context;
    if (stream != 0)
        quic_lane_acked(context, stream, size);
    return 0;
}

static void on_random(uint8_t *bytes, size_t size, const ngtcp2_rand_ctx *context)
{
    for (size_t at = 0; at < size; at += 64)
        quic_random(context->native_handle, bytes + at, octo_min_u64(size - at, 64));
}

static ngtcp2_cid id_issue(struct quic_connection *connection)
{
    ngtcp2_cid id = {.datalen = QUIC_ID_BYTES};

    connection->ids_issued++;
    octo_put_u64(id.data, connection->route);
    id.data[QUIC_ROUTE_BYTES] = (uint8_t)(connection->ids_issued >> 8);
    id.data[QUIC_ROUTE_BYTES + 1] = (uint8_t)connection->ids_issued;
    return id;
}

static int on_new_id(ngtcp2_conn *conn, ngtcp2_cid *id, uint8_t *token, size_t size, void *context)
{
    struct quic_connection *connection = context;

    (void)conn;
    (void)size;
    *id = id_issue(connection);
    quic_random(connection->endpoint, token, NGTCP2_STATELESS_RESET_TOKENLEN);
    return 0;
}

static const ngtcp2_callbacks callbacks = {
    .client_initial = ngtcp2_crypto_client_initial_cb,
    .recv_client_initial = ngtcp2_crypto_recv_client_initial_cb,
    .recv_crypto_data = quic_tls_received,
    .encrypt = ngtcp2_crypto_encrypt_cb,
    .decrypt = on_decrypt,
    .hp_mask = ngtcp2_crypto_hp_mask_cb,
    .recv_stream_data = on_stream_data,
    .acked_stream_data_offset = on_acked,
    .recv_retry = ngtcp2_crypto_recv_retry_cb,
    .rand = on_random,
    .get_new_connection_id = on_new_id,
    .update_key = ngtcp2_crypto_update_key_cb,
    .delete_crypto_aead_ctx = ngtcp2_crypto_delete_crypto_aead_ctx_cb,
    .delete_crypto_cipher_ctx = ngtcp2_crypto_delete_crypto_cipher_ctx_cb,
    .get_path_challenge_data = ngtcp2_crypto_get_path_challenge_data_cb,
    .version_negotiation = ngtcp2_crypto_version_negotiation_cb,
};

/* ---- Lifetime -------------------------------------------------------------------------------- */

/* peers.c has the timeouts, because those of ngtcp2 would count a pause of this process.
 *
 * BBR keeps bulk data moving despite random loss, but it drains its window every few seconds, which
 * consensus must not wait for. An acceptor has to choose before HELLO says what the connection is
 * for, so the lowest bit of the first connection ID gives it a hint. */
static void configure(struct octo_quic_endpoint *endpoint, const ngtcp2_cid *first,
                      ngtcp2_settings *settings, ngtcp2_transport_params *params)
{
    ngtcp2_settings_default(settings);
    settings->cc_algo =
        (first->data[0] & 1) == QUIC_BULK ? NGTCP2_CC_ALGO_BBR : NGTCP2_CC_ALGO_CUBIC;
    settings->initial_ts = endpoint->now;
    settings->initial_rtt =
        octo_max_u64(endpoint->config.handshake_ns / INITIAL_RTT_SHARE, OCTO_MS);
    settings->handshake_timeout = UINT64_MAX;
    settings->max_tx_udp_payload_size = OCTO_DATAGRAM_BYTES_MAX;
    settings->rand_ctx.native_handle = endpoint;

    ngtcp2_transport_params_default(params);
    params->initial_max_stream_data_bidi_local = QUIC_HANDSHAKE_BYTES;
    params->initial_max_stream_data_bidi_remote = QUIC_HANDSHAKE_BYTES;
    params->initial_max_stream_data_uni = quic_window_bytes(endpoint);
    /* The windows of the streams bound the memory. A common limit would let one block another. */
    params->initial_max_data = 1ull << 60;
    params->max_ack_delay = ACK_DELAY_NS;
    params->disable_active_migration = 1;
}

static struct quic_connection *connection_create(struct octo_quic_endpoint *endpoint,
                                                 const struct octo_udp_address *remote, bool dialed)
{
    struct quic_connection *connection = calloc(1, sizeof *connection);

    if (connection == NULL)
        return NULL;
    connection->next = endpoint->connections;
    connection->endpoint = endpoint;
    connection->remote = *remote;
    connection->dialed = dialed;
    connection->dirty = true;
    connection->since = endpoint->now;
    connection->expiry = OCTO_NEVER;
    endpoint->connections = connection;
    endpoint->counts.unproven += !dialed;
    return connection;
}

static struct quic_connection *connection_start(struct quic_connection *connection, int error)
{
    if (error != 0)
        connection->conn = NULL; /* ngtcp2 has freed it. */
    else if (quic_tls_begin(connection))
        return connection;
    quic_connection_free(connection);
    return NULL;
}

struct quic_connection *quic_connection_dial(struct octo_quic_endpoint *endpoint,
                                             const struct octo_udp_address *remote,
                                             enum quic_kind kind)
{
    struct quic_connection *connection = connection_create(endpoint, remote, true);
    ngtcp2_cid theirs = {.datalen = QUIC_ID_BYTES};
    uint8_t route[QUIC_ROUTE_BYTES];
    ngtcp2_transport_params params;
    ngtcp2_settings settings;

    if (connection == NULL)
        return NULL;
    connection->kind = kind;
    quic_random(endpoint, theirs.data, theirs.datalen);
    theirs.data[0] = (uint8_t)((theirs.data[0] & ~1u) | kind);
    configure(endpoint, &theirs, &settings, &params);
    quic_random(endpoint, route, sizeof route);
    connection->route = octo_get_u64(route);
    connection->id = octo_get_u64(theirs.data);
    const ngtcp2_cid ours = id_issue(connection);
    return connection_start(connection,
                            ngtcp2_conn_client_new(&connection->conn, &theirs, &ours, &path,
                                                   NGTCP2_PROTO_VER_V1, &callbacks, &settings,
                                                   &params, NULL, connection));
}

struct quic_connection *quic_connection_accept(struct octo_quic_endpoint *endpoint,
                                               const struct octo_udp_address *remote,
                                               const ngtcp2_pkt_hd *header,
                                               const ngtcp2_cid *original)
{
    struct quic_connection *connection = connection_create(endpoint, remote, false);
    ngtcp2_transport_params params;
    ngtcp2_settings settings;

    if (connection == NULL)
        return NULL;
    octo_assert(endpoint->counts.unproven <= endpoint->config.unproven_max);
    configure(endpoint, original, &settings, &params);
    compat_validated(&settings, &params, compat_token(header));
    params.original_dcid = *original;
    params.retry_scid = header->dcid;
    params.retry_scid_present = 1;
    params.initial_max_streams_bidi = 1;
    connection->route = octo_get_u64(header->dcid.data);
    connection->id = octo_get_u64(original->data);
    const ngtcp2_cid ours = id_issue(connection);
    return connection_start(connection,
                            ngtcp2_conn_server_new(&connection->conn, &header->scid, &ours, &path,
                                                   header->version, &callbacks, &settings, &params,
                                                   NULL, connection));
}

void quic_connection_close(struct quic_connection *connection, bool refused)
{
    struct octo_quic_endpoint *endpoint = connection->endpoint;
    ngtcp2_ccerr error;

    if (endpoint->farewell_count == QUIC_FAREWELLS ||
        (!connection->dialed && ngtcp2_conn_get_remote_transport_params(connection->conn) == NULL))
        return;
    octo_assert(endpoint->farewell_count < QUIC_FAREWELLS);
    struct quic_farewell *farewell = &endpoint->farewells[endpoint->farewell_count];
    ngtcp2_ccerr_default(&error);
    error.error_code = refused ? NGTCP2_CONNECTION_REFUSED : NGTCP2_NO_ERROR;
    const ngtcp2_ssize size =
        ngtcp2_conn_write_connection_close(connection->conn, NULL, NULL, farewell->bytes,
                                           sizeof farewell->bytes, &error, endpoint->now);
    if (size <= 0)
        return;
    farewell->remote = connection->remote;
    farewell->size = (uint32_t)size;
    endpoint->farewell_count++;
}

void quic_connection_free(struct quic_connection *connection)
{
    struct quic_connection **link = &connection->endpoint->connections;

    while (*link != connection)
        link = &(*link)->next;
    *link = connection->next;
    if (!connection->dialed && connection->state != QUIC_UP)
        octo_assert(connection->endpoint->counts.unproven > 0);
    connection->endpoint->counts.unproven -= !connection->dialed && connection->state != QUIC_UP;
    ngtcp2_conn_del(connection->conn);
    if (connection->session != NULL)
        gnutls_deinit(connection->session);
    sodium_memzero(connection, sizeof *connection);
    free(connection);
}

/* ---- Reading --------------------------------------------------------------------------------- */

static enum octo_refusal refusal_of(const struct quic_connection *connection, int error)
{
    if (connection->refusal != OCTO_REFUSAL_NONE)
        return connection->refusal;
    if (error == NGTCP2_ERR_DRAINING)
        return connection->dialed && connection->state != QUIC_UP &&
                       compat_close_code(connection->conn) != NGTCP2_NO_ERROR
                   ? OCTO_REFUSAL_UNWELCOME
                   : OCTO_REFUSAL_NONE;
    if (error == NGTCP2_ERR_NOMEM || error == NGTCP2_ERR_DROP_CONN)
        return OCTO_REFUSAL_NONE;
    return connection->state == QUIC_TLS ? OCTO_REFUSAL_GREETING : OCTO_REFUSAL_MALFORMED;
}

void quic_connection_read(struct quic_connection *connection, const uint8_t *bytes, uint32_t size)
{
    struct octo_quic_endpoint *endpoint = connection->endpoint;

    connection->authentic = connection->replayed = false;
    reading = connection;
    const int error =
        ngtcp2_conn_read_pkt(connection->conn, &path, NULL, bytes, size, endpoint->now);
    reading = NULL;
    if (connection->replayed)
        endpoint->counts.drops[OCTO_QUIC_DROP_REPLAY]++;
    else if (!connection->authentic && connection->state != QUIC_TLS)
        endpoint->counts.drops[(bytes[0] & LONG_HEADER) != 0 ? OCTO_QUIC_DROP_REPLAY
                                                             : OCTO_QUIC_DROP_ALTERED]++;
    else if (!connection->authentic && error != 0)
        endpoint->counts.drops[OCTO_QUIC_DROP_ALTERED]++;
    if (error != 0) {
        quic_end(connection, refusal_of(connection, error), 0);
        return;
    }
    connection->dirty = true;
    if (connection->state != QUIC_UP)
        quic_handshake(connection);
}

/* ---- Writing --------------------------------------------------------------------------------- */

static void streams_open(struct quic_connection *connection)
{
    int64_t stream;

    while (connection->state == QUIC_UP &&
           connection->streams < quic_lane_count(connection->kind) &&
           ngtcp2_conn_open_uni_stream(connection->conn, &stream, NULL) == 0)
        connection->streams++;
}

/* Fills a packet from the streams in the order of their priority. Lane 0 stands for the handshake.
 */
static ngtcp2_ssize packet_write(struct quic_connection *connection)
{
    struct octo_quic_endpoint *endpoint = connection->endpoint;
    uint32_t blocked = 0;

    for (;;) {
        octo_assert(connection->out_sent <= connection->out_used);
        ngtcp2_vec bytes = {connection->out + connection->out_sent,
                            connection->out_used - connection->out_sent};
        const bool shakes = bytes.len > 0 && (blocked & 1) == 0;
        const enum octo_lane lane = shakes ? 0 : quic_lanes_pending(connection, blocked, &bytes);
        const int64_t stream = shakes ? 0 : lane != 0 ? quic_lane_stream(connection, lane) : -1;
        ngtcp2_ssize taken = -1;
        const ngtcp2_ssize size = ngtcp2_conn_writev_stream(
            connection->conn, NULL, NULL, endpoint->datagram, sizeof endpoint->datagram, &taken,
            NGTCP2_WRITE_STREAM_FLAG_MORE, stream, &bytes, stream < 0 ? 0 : 1, endpoint->now);
        if (taken > 0 && shakes)
            connection->out_sent += (uint32_t)taken;
        else if (taken > 0)
            quic_lane_sent(connection, lane, (uint64_t)taken);
        if (size == NGTCP2_ERR_STREAM_DATA_BLOCKED)
            blocked |= 1u << lane;
        else if (size != NGTCP2_ERR_WRITE_MORE)
            return size;
    }
}

/* Only bulk data is paced. A host's timers would delay each batch of consensus by a millisecond. */
static void pace(struct quic_connection *connection, uint32_t size)
{
    if (connection->kind != QUIC_BULK)
        return;
    connection->burst_bytes += size;
    if (size > 0 && connection->burst_bytes < ngtcp2_conn_get_send_quantum(connection->conn))
        return;
    connection->burst_bytes = 0;
    ngtcp2_conn_update_pkt_tx_time(connection->conn, connection->endpoint->now);
}

uint32_t quic_connection_write(struct quic_connection *connection)
{
    const octo_time_ns now = connection->endpoint->now;

    streams_open(connection);
    const ngtcp2_ssize size = packet_write(connection);
    if (size < 0) {
        quic_end(connection, OCTO_REFUSAL_NONE, 0);
        return 0;
    }
    if (connection->state == QUIC_UP) {
        octo_assert(quic_peer_of(connection)->links[connection->kind].up == connection);
        quic_peer_of(connection)->links[connection->kind].packets_sent += size > 0;
        pace(connection, (uint32_t)size);
    }
    if (size > 0)
        return (uint32_t)size;
    connection->dirty = false;
    connection->expiry = octo_max_u64(ngtcp2_conn_get_expiry(connection->conn), now + 1);
    return 0;
}
