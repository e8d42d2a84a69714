/* Authentication: Noise XX with the nodes' keys, on the first stream. The prologue contains a value
 * that is exported from TLS, so the handshake fails unless both nodes are ends of the same session.
 *
 * Message 3 carries HELLO, and WELCOME follows as the first message of Noise's transport phase.
 * Both have these fields, little-endian:
 *
 *     0    u64   the cluster
 *     8    u32   the sender's slot
 *     12   u32   the receiver's slot
 *     16   u8    the kind of connection in HELLO, and the verdict in WELCOME
 *     17   u8    the sender's tag
 *     18   u8    the sender's lanes, as bits, and TRANSPORT_CURRENT
 *     19   u8    1 in a WELCOME to a duplicate; otherwise the sender's *listener*: a hash in
 *                2 .. 255 of the address at which it listens, or 0 if that is unknown
 *     20   u32   the size of the largest message that the sender accepts
 */
#include "server/quic/endpoint.h"
#include "server/transport/config.h"

#include <sodium.h>

#define GREETING      "octoquic"
#define HELLO_BYTES   24u
#define THIRD_BYTES   (NOISE_THIRD_BYTES + HELLO_BYTES)
#define WELCOME_BYTES (HELLO_BYTES + NOISE_TAG_BYTES)

static_assert(NOISE_FIRST_BYTES + THIRD_BYTES <= QUIC_HANDSHAKE_BYTES, "the dialler's part fits");
static_assert(NOISE_SECOND_BYTES + WELCOME_BYTES <= QUIC_HANDSHAKE_BYTES, "the acceptor's fits");

enum verdict { VERDICT_WELCOME = 1, VERDICT_CLUSTER = 2, VERDICT_IDENTITY = 3 };

/* Each step returns true if the handshake continues on this connection. */
static bool fail(struct quic_connection *connection, enum octo_refusal refusal, uint64_t detail)
{
    quic_end(connection, refusal, detail);
    return false;
}

static void hello_encode(const struct quic_connection *connection, uint8_t what,
                         uint8_t hello[HELLO_BYTES])
{
    const struct octo_transport_config *config = &connection->endpoint->config;

    octo_put_u64(hello, config->cluster_id);
    octo_put_u32(hello + 8, config->node_id);
    octo_put_u32(hello + 12, connection->node);
    hello[16] = what;
    hello[17] = config->tag;
    hello[18] = (uint8_t)(config->lanes | TRANSPORT_CURRENT);
    hello[19] = connection->endpoint->listener;
    octo_put_u32(hello + 20, config->message_bytes_max);
}

static void hello_take(struct quic_connection *connection, const uint8_t hello[HELLO_BYTES])
{
    connection->tag = hello[17];
    connection->current = (hello[18] & TRANSPORT_CURRENT) != 0;
    connection->listener = hello[19];
    connection->lanes = (hello[18] | 1u << OCTO_LANE_KERNEL) & connection->endpoint->config.lanes;
    connection->message_bytes_max = octo_get_u32(hello + 20);
}

static bool put(struct quic_connection *connection, const uint8_t *payload, size_t payload_size,
                enum quic_state next)
{
    const size_t size = noise_write(&connection->noise, payload, payload_size,
                                    connection->out + connection->out_used);

    if (size == 0)
        return fail(connection, OCTO_REFUSAL_MALFORMED, 0);
    connection->out_used += (uint32_t)size;
    connection->state = next;
    return true;
}

static bool begin(struct quic_connection *connection)
{
    uint8_t prologue[sizeof GREETING - 1 + QUIC_BINDING_BYTES] = GREETING;
    uint8_t ephemeral[NOISE_KEY_BYTES];
    int64_t stream;

    if (!quic_tls_binding(connection, prologue + sizeof GREETING - 1) ||
        (connection->dialed && ngtcp2_conn_open_bidi_stream(connection->conn, &stream, NULL) != 0))
        return fail(connection, OCTO_REFUSAL_GREETING, 0);
    quic_random(connection->endpoint, ephemeral, sizeof ephemeral);
    noise_begin(&connection->noise, &noise_suite_sodium, connection->dialed, prologue,
                sizeof prologue, connection->endpoint->config.secret, ephemeral);
    sodium_memzero(ephemeral, sizeof ephemeral);
    connection->state = QUIC_FIRST;
    return !connection->dialed || put(connection, NULL, 0, QUIC_SECOND);
}

/* Ends Noise, and encrypts or decrypts WELCOME. TLS protects everything after that. */
static bool welcome_crypt(struct quic_connection *connection, const uint8_t *in, uint8_t *out)
{
    struct noise_cipher ciphers[2];

    noise_split(&connection->noise, &ciphers[0], &ciphers[1]);
    const enum octo_err err = connection->dialed
                                  ? noise_decrypt(&ciphers[1], NULL, 0, in, WELCOME_BYTES, out)
                                  : noise_encrypt(&ciphers[0], NULL, 0, in, HELLO_BYTES, out);
    sodium_memzero(ciphers, sizeof ciphers);
    return err == OCTO_ERR_OK;
}

/* ---- The acceptor ---------------------------------------------------------------------------- */

static bool third(struct quic_connection *connection, const uint8_t hello[HELLO_BYTES])
{
    const struct octo_transport_config *config = &connection->endpoint->config;
    const uint64_t cluster = octo_get_u64(hello);
    const octo_node_id from = octo_get_u32(hello + 8);
    enum verdict verdict = VERDICT_WELCOME;
    enum transport_claim claim = TRANSPORT_CLAIM_WINS;
    uint8_t welcome[HELLO_BYTES];

    connection->node = quic_key_node(connection->endpoint, connection->noise.rs);
    if (connection->node == 0)
        return fail(connection, OCTO_REFUSAL_STRANGER, 0);
    if (hello[16] >= QUIC_KINDS)
        return fail(connection, OCTO_REFUSAL_MALFORMED, 0);
    connection->kind = (enum quic_kind)hello[16];
    hello_take(connection, hello);
    if (cluster != config->cluster_id) {
        verdict = VERDICT_CLUSTER;
        quic_notice(connection, OCTO_REFUSAL_CLUSTER, cluster);
    } else if (from != connection->node || octo_get_u32(hello + 12) != config->node_id) {
        verdict = VERDICT_IDENTITY;
        quic_notice(connection, OCTO_REFUSAL_IDENTITY, from);
    } else {
        claim = quic_claim(connection);
    }
    if (claim == TRANSPORT_CLAIM_DUPLICATE) {
        verdict = VERDICT_IDENTITY;
        quic_notice(connection, OCTO_REFUSAL_IDENTITY, TRANSPORT_PEER_IS_DUPLICATE);
    } else if (verdict == VERDICT_WELCOME &&
               (claim == TRANSPORT_CLAIM_WAITS || !quic_wanted(connection))) {
        return fail(connection, OCTO_REFUSAL_NONE, 0);
    }
    hello_encode(connection, (uint8_t)verdict, welcome);
    if (claim == TRANSPORT_CLAIM_DUPLICATE)
        welcome[19] = 1;
    octo_assert(connection->out_used == NOISE_SECOND_BYTES);
    const bool sealed = welcome_crypt(connection, welcome, connection->out + connection->out_used);
    octo_assert(sealed); /* The key is new. */
    connection->out_used += WELCOME_BYTES;
    connection->state = QUIC_PARTING;
    return verdict == VERDICT_WELCOME && quic_adopt(connection);
}

/* ---- The dialler ----------------------------------------------------------------------------- */

/* The dialler reveals its own key only to the node that it has called. */
static bool second(struct quic_connection *connection)
{
    uint8_t hello[HELLO_BYTES];

    if (quic_key_node(connection->endpoint, connection->noise.rs) != connection->node)
        return fail(connection, OCTO_REFUSAL_WRONG_KEY, 0);
    octo_assert(connection->out_used == NOISE_FIRST_BYTES);
    hello_encode(connection, (uint8_t)connection->kind, hello);
    return put(connection, hello, sizeof hello, QUIC_WELCOME);
}

static bool answer(struct quic_connection *connection, const uint8_t *message)
{
    uint8_t welcome[HELLO_BYTES];

    if (!welcome_crypt(connection, message, welcome))
        return fail(connection, OCTO_REFUSAL_ALTERED, 0);
    if (welcome[16] == VERDICT_CLUSTER)
        return fail(connection, OCTO_REFUSAL_CLUSTER, octo_get_u64(welcome));
    /* The peer is at its address, and takes this node for a copy. If a NAT has changed the source
     * addresses of both, each would refuse the other for ever. So this node gives in. */
    if (welcome[16] == VERDICT_IDENTITY && welcome[19] == 1)
        quic_peer_of(connection)->reached.port = 0;
    if (welcome[16] == VERDICT_IDENTITY)
        return fail(connection, OCTO_REFUSAL_IDENTITY,
                    welcome[19] == 1 ? TRANSPORT_SELF_IS_DUPLICATE : octo_get_u32(welcome + 8));
    if (welcome[16] != VERDICT_WELCOME)
        return fail(connection, OCTO_REFUSAL_MALFORMED, 0);
    hello_take(connection, welcome);
    return quic_adopt(connection);
}

/* ---- Both ------------------------------------------------------------------------------------ */

static bool step(struct quic_connection *connection)
{
    static const uint32_t sizes[QUIC_UP + 1] = {[QUIC_FIRST] = NOISE_FIRST_BYTES,
                                                [QUIC_SECOND] = NOISE_SECOND_BYTES,
                                                [QUIC_THIRD] = THIRD_BYTES,
                                                [QUIC_WELCOME] = WELCOME_BYTES};
    const uint8_t *message = connection->in + connection->in_taken;
    const uint32_t size = sizes[connection->state];
    uint8_t payload[QUIC_HANDSHAKE_BYTES];
    size_t payload_size;

    octo_assert(connection->in_taken <= connection->in_used);
    octo_assert(connection->in_used <= sizeof connection->in);
    if (connection->state == QUIC_TLS)
        return ngtcp2_conn_get_handshake_completed(connection->conn) && begin(connection);
    if (size == 0 || connection->in_used - connection->in_taken < size)
        return false;
    octo_assert(connection->dialed ==
                (connection->state == QUIC_SECOND || connection->state == QUIC_WELCOME));
    connection->in_taken += size;
    if (connection->state == QUIC_WELCOME)
        return answer(connection, message);
    if (noise_read(&connection->noise, message, size, payload, &payload_size) != OCTO_ERR_OK)
        return fail(connection, OCTO_REFUSAL_ALTERED, 0);
    if (connection->state == QUIC_FIRST)
        return put(connection, NULL, 0, QUIC_THIRD);
    return connection->state == QUIC_SECOND ? second(connection) : third(connection, payload);
}

void quic_handshake(struct quic_connection *connection)
{
    while (step(connection))
        continue;
}
