/* The entry point for datagrams. It routes them to connections, and limits what strangers can cost.
 *
 * A new connection must first return a Retry token (RFC 9000, section 8.1.2). A forged source
 * address therefore gets one small packet, and takes no memory. A token has these fields:
 *
 *     16 bytes     a MAC of the rest, the client's address and the ID that the Retry has given it
 *     8 bytes      the time of issue
 *     8 .. 20      the connection ID to which the client wrote first
 */
#include "server/quic/endpoint.h"

#include <sodium.h>

#define MAC_BYTES        16u
#define TOKEN_HEAD_BYTES (MAC_BYTES + 8u)
#define PACKET_BYTES_MIN 21u
#define LONG_HEADER      0x80u

/* The sources of a bucket may begin this many handshakes at once, and then one per interval. */
#define HANDSHAKE_BURST       64u
#define HANDSHAKE_INTERVAL_NS (50 * OCTO_MS)

static bool drop(struct octo_quic_endpoint *endpoint, enum octo_quic_drop why)
{
    endpoint->counts.drops[why]++;
    return false;
}

/* ---- Tokens ---------------------------------------------------------------------------------- */

static void token_mac(const struct octo_quic_endpoint *endpoint,
                      const struct octo_udp_address *remote, const uint8_t *id, ngtcp2_vec token,
                      uint8_t mac[MAC_BYTES])
{
    const uint8_t port[] = {(uint8_t)(remote->port >> 8), (uint8_t)remote->port};
    crypto_generichash_state state;

    octo_assert(token.len >= TOKEN_HEAD_BYTES);
    (void)crypto_generichash_init(&state, endpoint->token_key, sizeof endpoint->token_key,
                                  MAC_BYTES);
    (void)crypto_generichash_update(&state, remote->ip, sizeof remote->ip);
    (void)crypto_generichash_update(&state, port, sizeof port);
    (void)crypto_generichash_update(&state, id, QUIC_ID_BYTES);
    (void)crypto_generichash_update(&state, token.base + MAC_BYTES, token.len - MAC_BYTES);
    (void)crypto_generichash_final(&state, mac, MAC_BYTES);
}

static bool retry(struct octo_quic_endpoint *endpoint, const struct octo_udp_address *remote,
                  const ngtcp2_pkt_hd *header, struct octo_datagram *reply)
{
    uint8_t bytes[TOKEN_HEAD_BYTES + NGTCP2_MAX_CIDLEN];
    const ngtcp2_vec token = {bytes, TOKEN_HEAD_BYTES + header->dcid.datalen};
    ngtcp2_cid id = {.datalen = QUIC_ID_BYTES};

    quic_random(endpoint, id.data, QUIC_ROUTE_BYTES);
    octo_put_u64(bytes + MAC_BYTES, endpoint->now);
    memcpy(bytes + TOKEN_HEAD_BYTES, header->dcid.data, header->dcid.datalen);
    token_mac(endpoint, remote, id.data, token, bytes);
    const ngtcp2_ssize size =
        ngtcp2_crypto_write_retry(endpoint->datagram, sizeof endpoint->datagram, header->version,
                                  &header->scid, &id, &header->dcid, token.base, token.len);
    if (size <= 0)
        return false;
    *reply = (struct octo_datagram){*remote, endpoint->datagram, (uint32_t)size};
    endpoint->counts.transport.bytes_sent += reply->size;
    return true;
}

static bool token_valid(const struct octo_quic_endpoint *endpoint,
                        const struct octo_udp_address *remote, const ngtcp2_pkt_hd *header,
                        ngtcp2_cid *original)
{
    const ngtcp2_vec token = compat_token(header);
    uint8_t mac[MAC_BYTES];

    if (token.len < TOKEN_HEAD_BYTES || token.len > TOKEN_HEAD_BYTES + NGTCP2_MAX_CIDLEN ||
        header->dcid.datalen != QUIC_ID_BYTES)
        return false;
    token_mac(endpoint, remote, header->dcid.data, token, mac);
    ngtcp2_cid_init(original, token.base + TOKEN_HEAD_BYTES, token.len - TOKEN_HEAD_BYTES);
    return sodium_memcmp(mac, token.base, MAC_BYTES) == 0 &&
           endpoint->now - octo_get_u64(token.base + MAC_BYTES) <= endpoint->config.handshake_ns;
}

/* ---- Limits ---------------------------------------------------------------------------------- */

/* A TLS handshake takes about a millisecond of the event loop, so their rate is limited. */
static bool affordable(struct octo_quic_endpoint *endpoint, const struct octo_udp_address *remote)
{
    uint8_t hash[crypto_shorthash_BYTES];

    (void)crypto_shorthash(hash, remote->ip, sizeof remote->ip, endpoint->token_key);
    octo_time_ns *paid_until = &endpoint->paid_until[hash[0] % QUIC_SOURCE_BUCKETS];
    if (*paid_until >= endpoint->now + HANDSHAKE_BURST * HANDSHAKE_INTERVAL_NS)
        return false;
    *paid_until = octo_max_u64(*paid_until, endpoint->now) + HANDSHAKE_INTERVAL_NS;
    return true;
}

static bool unproven(const struct quic_connection *connection)
{
    return !connection->dialed && connection->state != QUIC_UP;
}

/* Closes the oldest unauthenticated connection of the host that has the most. */
static void evict(struct octo_quic_endpoint *endpoint)
{
    struct quic_connection *victim = NULL;
    uint32_t most = 1;

    for (struct quic_connection *at = endpoint->connections; at != NULL; at = at->next) {
        uint32_t newer = 0; /* The list begins with the newest. */
        for (const struct quic_connection *other = endpoint->connections; other != at->next;
             other = other->next)
            newer += unproven(other) &&
                     memcmp(other->remote.ip, at->remote.ip, sizeof at->remote.ip) == 0;
        if (unproven(at) && newer >= most) {
            victim = at;
            most = newer;
        }
    }
    octo_assert(victim != NULL);
    quic_end(victim, OCTO_REFUSAL_FLOOD, 0);
}

static bool has_ended(const struct octo_quic_endpoint *endpoint, uint64_t route)
{
    for (uint32_t i = 0; i < QUIC_ENDED_ROUTES && i < endpoint->ended_count; i++) {
        if (endpoint->ended[i] == route)
            return true;
    }
    return false;
}

/* ---- Routing --------------------------------------------------------------------------------- */

static bool begin(struct octo_quic_endpoint *endpoint, const struct octo_datagram *datagram,
                  struct octo_datagram *reply)
{
    ngtcp2_pkt_hd header;
    ngtcp2_cid original;

    if (ngtcp2_accept(&header, datagram->bytes, datagram->size) != 0)
        return drop(endpoint, OCTO_QUIC_DROP_UNKNOWN);
    if (compat_token(&header).len == 0)
        return retry(endpoint, &datagram->remote, &header, reply);
    if (!token_valid(endpoint, &datagram->remote, &header, &original))
        return drop(endpoint, OCTO_QUIC_DROP_TOKEN);
    if (has_ended(endpoint, octo_get_u64(header.dcid.data)))
        return drop(endpoint, OCTO_QUIC_DROP_REPLAY);
    if (!affordable(endpoint, &datagram->remote))
        return drop(endpoint, OCTO_QUIC_DROP_FLOOD);
    if (endpoint->counts.unproven == endpoint->config.unproven_max)
        evict(endpoint);
    struct quic_connection *connection =
        quic_connection_accept(endpoint, &datagram->remote, &header, &original);
    if (connection != NULL)
        quic_connection_read(connection, datagram->bytes, datagram->size);
    return false;
}

/* A connection takes its packets from any source, since a host with several addresses may answer
 * from another one. It always sends to the address with which it began. */
bool quic_receive(struct octo_quic_endpoint *endpoint, octo_time_ns now,
                  const struct octo_datagram *datagram, struct octo_datagram *reply)
{
    ngtcp2_version_cid header;

    endpoint->now = now;
    endpoint->counts.transport.bytes_received += datagram->size;
    if (datagram->size < PACKET_BYTES_MIN)
        return drop(endpoint, OCTO_QUIC_DROP_GARBAGE);
    const bool is_long = (datagram->bytes[0] & LONG_HEADER) != 0;
    if (is_long && memcmp(datagram->bytes + 1, "\0\0\0\1", 4) != 0)
        return drop(endpoint, OCTO_QUIC_DROP_VERSION);
    if (ngtcp2_pkt_decode_version_cid(&header, datagram->bytes, datagram->size, QUIC_ID_BYTES) != 0)
        return drop(endpoint, OCTO_QUIC_DROP_GARBAGE);
    for (struct quic_connection *at = endpoint->connections; at != NULL; at = at->next) {
        if (header.dcidlen == QUIC_ID_BYTES && at->route == octo_get_u64(header.dcid)) {
            quic_connection_read(at, datagram->bytes, datagram->size);
            return false;
        }
    }
    return is_long ? begin(endpoint, datagram, reply) : drop(endpoint, OCTO_QUIC_DROP_UNKNOWN);
}
