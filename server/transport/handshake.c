/* The handshake: the greeting with message 1, message 2, message 3 with HELLO, and the reply
 * WELCOME. docs/kernel/transport.md has the tables.
 *
 * The dialer knows which node it called, and reveals nothing about itself until that node has
 * proved the right key. The acceptor identifies itself by name only to a key in its allow-list.
 * Others learn nothing. */
#include "server/transport/endpoint.h"

#include <sodium.h>

#define GREETING_BYTES 8u
#define FIRST_BYTES    (GREETING_BYTES + NOISE_FIRST_BYTES)
#define HELLO_BYTES    24u /* cluster u64, from u32, to u32, kind u8, tag u8, process u8 x 6 */
#define WELCOME_BYTES  24u /* verdict u32, longest message u32, cluster u64, node u32, more u32 */
#define VERSION        1u
#define VERSION_AT     7u

/* The greeting is also the Noise prologue, so the handshake fails unless both sides have the
 * same. */
static const uint8_t greeting[GREETING_BYTES] = {'o', 'c', 't', 'o', 'n', 'e', 't', VERSION};

static_assert(RECORD_HEADER_BYTES + FIRST_BYTES <= HAND_BYTES, "message 1 fits");
static_assert(RECORD_HEADER_BYTES + NOISE_SECOND_BYTES <= HAND_BYTES, "message 2 fits");
static_assert(RECORD_HEADER_BYTES + NOISE_THIRD_BYTES + HELLO_BYTES <= HAND_BYTES, "3 fits");
static_assert(RECORD_EXTRA + WELCOME_BYTES <= HAND_BYTES, "WELCOME fits");
static_assert(RECORD_HEADER_BYTES + NOISE_SECOND_BYTES + HAND_BYTES <= HAND_OUT_BYTES, "both fit");

/* Verdicts of WELCOME. */
enum {
    VERDICT_WELCOME = 1,
    VERDICT_CLUSTER = 2,
    VERDICT_IDENTITY = 3,
};

/* The last field of WELCOME qualifies the verdict IDENTITY. */
enum {
    RIVAL_NONE = 0,
    RIVAL_UNTESTED = 1, /* Another process has the connection, and may be dead. */
    RIVAL_ALIVE = 2,    /* Any higher value means the same. */
};

/* Generates an ephemeral key. The random state that it came from is overwritten at once, so the key
 * cannot be recovered from this memory later. */
static void draw(struct octo_endpoint *endpoint, uint8_t out[NOISE_KEY_BYTES])
{
    static const uint8_t nonce[crypto_stream_chacha20_NONCEBYTES];
    uint8_t fresh[sizeof endpoint->random + NOISE_KEY_BYTES];
    (void)crypto_stream_chacha20(fresh, sizeof fresh, nonce, endpoint->random);
    memcpy(endpoint->random, fresh, sizeof endpoint->random);
    memcpy(out, fresh + sizeof endpoint->random, NOISE_KEY_BYTES);
    sodium_memzero(fresh, sizeof fresh);
}

/* Appends a handshake record to the output. Returns false if the other side's key yields no shared
 * secret. */
static bool put(struct octo_endpoint *endpoint, struct link *link, const uint8_t *before,
                uint32_t before_size, const uint8_t *payload, uint32_t payload_size)
{
    uint8_t *const record = link->out + link->out_used;
    uint8_t *const body = record + RECORD_HEADER_BYTES;
    if (before_size > 0)
        memcpy(body, before, before_size);
    const size_t size = noise_write(&link->handshake, payload, payload_size, body + before_size);
    if (size == 0)
        return false;
    record_header(record, before_size + (uint32_t)size);
    link->out_used += RECORD_HEADER_BYTES + before_size + (uint32_t)size;
    octo_assert(link->out_used <= link->out_capacity);
    link_write(endpoint, link);
    return true;
}

void handshake_begin(struct octo_endpoint *endpoint, struct link *link)
{
    uint8_t ephemeral[NOISE_KEY_BYTES];
    octo_assert(link->state == (link->dialed ? LINK_CONNECTING : LINK_FREE));
    octo_assert(link->out_used == 0);
    octo_assert(link->in.used == 0);
    draw(endpoint, ephemeral);
    noise_begin(&link->handshake, endpoint->suite, link->dialed, greeting, sizeof greeting,
                endpoint->secret, ephemeral);
    sodium_memzero(ephemeral, sizeof ephemeral);
    link->state = link->dialed ? LINK_SECOND : LINK_FIRST;
    if (link->dialed) {
        const bool sent = put(endpoint, link, greeting, sizeof greeting, NULL, 0);
        octo_assert(sent); /* message 1 needs no other key */
    }
}

/* ---- Accepted
 * --------------------------------------------------------------------------------
 */

static void first(struct octo_endpoint *endpoint, struct link *link, octo_time_ns now,
                  const struct record *record)
{
    uint8_t payload[HAND_BYTES];
    size_t size;
    if (record->size < FIRST_BYTES || memcmp(record->body, greeting, VERSION_AT) != 0) {
        link_refuse(endpoint, link, now, OCTO_REFUSAL_GREETING, 0);
    } else if (record->body[VERSION_AT] != VERSION) {
        link_refuse(endpoint, link, now, OCTO_REFUSAL_VERSION, record->body[VERSION_AT]);
    } else if (noise_read(&link->handshake, record->body + GREETING_BYTES,
                          record->size - GREETING_BYTES, payload, &size) != OCTO_ERR_OK ||
               size != 0) {
        link_refuse(endpoint, link, now, OCTO_REFUSAL_MALFORMED, 0);
    } else if (!put(endpoint, link, NULL, 0, NULL, 0)) {
        link_refuse(endpoint, link, now, OCTO_REFUSAL_MALFORMED, 0);
    } else {
        link->state = LINK_THIRD;
    }
}

static octo_node_id key_node(const struct octo_endpoint *endpoint, const uint8_t *key)
{
    for (uint32_t i = 0; i < endpoint->key_count; i++) {
        if (memcmp(endpoint->keys[i].key, key, NOISE_KEY_BYTES) == 0)
            return endpoint->keys[i].node_id;
    }
    return 0;
}

/* Sends this side's verdict to the other side. */
static bool welcome(struct octo_endpoint *endpoint, struct link *link, uint32_t verdict,
                    uint32_t more)
{
    uint8_t *const text = lanes_text(link);
    octo_put_u32(text, verdict);
    octo_put_u32(text + 4, endpoint->message_bytes_max);
    octo_put_u64(text + 8, endpoint->cluster_id);
    octo_put_u32(text + 16, endpoint->node_id);
    octo_put_u32(text + 20, more);
    const bool sealed = lanes_seal(link, RECORD_WELCOME, WELCOME_BYTES);
    link_write(endpoint, link);
    return sealed;
}

/* Refuses an authenticated node. The link closes once the reason has been sent. */
static void part(struct octo_endpoint *endpoint, struct link *link, octo_time_ns now,
                 uint32_t verdict, uint32_t rival, enum octo_refusal refusal, uint64_t detail)
{
    link->refusal = refusal;
    link->detail = detail;
    if (welcome(endpoint, link, verdict, rival))
        link->state = LINK_PARTING;
    else
        link_refuse(endpoint, link, now, refusal, detail);
}

/* The dialler is the node that it says it is, but another process may be that node too. */
static void admit(struct octo_endpoint *endpoint, struct link *link, octo_time_ns now)
{
    const uint32_t more =
        (endpoint->lanes & LANES_WANTED) | TRANSPORT_CURRENT | endpoint->process.incarnation << 8;

    switch (duplicates_claim(endpoint, link, now)) {
    case TRANSPORT_CLAIM_WINS:
        if (welcome(endpoint, link, VERDICT_WELCOME, more))
            link_up(endpoint, link, now);
        return;
    case TRANSPORT_CLAIM_WAITS:
        part(endpoint, link, now, VERDICT_IDENTITY, RIVAL_UNTESTED, OCTO_REFUSAL_NONE, 0);
        return;
    case TRANSPORT_CLAIM_DUPLICATE:
        part(endpoint, link, now, VERDICT_IDENTITY, RIVAL_ALIVE, OCTO_REFUSAL_IDENTITY,
             TRANSPORT_PEER_IS_DUPLICATE | link->process.port);
        return;
    }
}

static void third(struct octo_endpoint *endpoint, struct link *link, octo_time_ns now,
                  const struct record *record)
{
    uint8_t hello[HAND_BYTES];
    size_t size;
    const enum octo_err err =
        noise_read(&link->handshake, record->body, record->size, hello, &size);
    if (err != OCTO_ERR_OK) {
        link_refuse(endpoint, link, now, OCTO_REFUSAL_ALTERED, 0);
        return;
    }
    const octo_node_id node = key_node(endpoint, link->handshake.rs);
    if (node == 0 || node == endpoint->node_id) {
        link_refuse(endpoint, link, now, OCTO_REFUSAL_STRANGER, 0);
        return;
    }
    link->node = node;
    if (size != HELLO_BYTES || hello[16] >= LINK_KINDS ||
        !lanes_have(endpoint->lanes, (enum link_kind)hello[16])) {
        link_refuse(endpoint, link, now, OCTO_REFUSAL_MALFORMED, 0);
        return;
    }
    link->kind = (enum link_kind)hello[16];
    link->tag = hello[17];
    link->process = (struct process_name){.port = (uint16_t)(hello[18] | hello[19] << 8),
                                          .host = hello[20],
                                          .incarnation = octo_get_u32(hello + 20) >> 8};
    noise_split(&link->handshake, &link->sending, &link->receiving);

    const uint64_t cluster = octo_get_u64(hello);
    const octo_node_id from = octo_get_u32(hello + 8), to = octo_get_u32(hello + 12);
    if (cluster != endpoint->cluster_id)
        part(endpoint, link, now, VERDICT_CLUSTER, RIVAL_NONE, OCTO_REFUSAL_CLUSTER, cluster);
    else if (from != node || to != endpoint->node_id)
        part(endpoint, link, now, VERDICT_IDENTITY, RIVAL_NONE, OCTO_REFUSAL_IDENTITY, from);
    else if (link->process.incarnation == 0)
        link_refuse(endpoint, link, now, OCTO_REFUSAL_VERSION, TRANSPORT_PEER_MAY_BE_OLD);
    else
        admit(endpoint, link, now);
}

/* ---- Dialed
 * ----------------------------------------------------------------------------------
 */

static void second(struct octo_endpoint *endpoint, struct link *link, octo_time_ns now,
                   const struct record *record)
{
    uint8_t payload[HAND_BYTES], hello[HELLO_BYTES] = {0};
    size_t size;
    if (noise_read(&link->handshake, record->body, record->size, payload, &size) != OCTO_ERR_OK ||
        size != 0) {
        link_refuse(endpoint, link, now, OCTO_REFUSAL_ALTERED, 0);
        return;
    }
    if (key_node(endpoint, link->handshake.rs) != link->node) {
        link_refuse(endpoint, link, now, OCTO_REFUSAL_WRONG_KEY, 0);
        return;
    }
    octo_put_u64(hello, endpoint->cluster_id);
    octo_put_u32(hello + 8, endpoint->node_id);
    octo_put_u32(hello + 12, link->node);
    hello[16] = (uint8_t)link->kind;
    hello[17] = endpoint->tag;
    hello[18] = (uint8_t)endpoint->process.port;
    hello[19] = (uint8_t)(endpoint->process.port >> 8);
    octo_put_u32(hello + 20, endpoint->process.host | endpoint->process.incarnation << 8);
    if (!put(endpoint, link, NULL, 0, hello, sizeof hello)) {
        link_refuse(endpoint, link, now, OCTO_REFUSAL_ALTERED, 0);
        return;
    }
    noise_split(&link->handshake, &link->sending, &link->receiving);
    link->state = LINK_WELCOME;
}

static void turned_away(struct octo_endpoint *endpoint, struct link *link, octo_time_ns now,
                        octo_node_id responder, uint32_t rival)
{
    if (rival == RIVAL_UNTESTED)
        link_refuse(endpoint, link, now, OCTO_REFUSAL_NONE, 0);
    else
        link_refuse(endpoint, link, now, OCTO_REFUSAL_IDENTITY,
                    rival == RIVAL_NONE ? responder : TRANSPORT_SELF_IS_DUPLICATE);
}

static void answer(struct octo_endpoint *endpoint, struct link *link, octo_time_ns now,
                   const struct record *record)
{
    uint32_t size;
    const uint8_t *const text = endpoint->plain + RECORD_KIND_BYTES;
    if (lanes_open(endpoint, link, record, &size) != OCTO_ERR_OK) {
        link_refuse(endpoint, link, now, OCTO_REFUSAL_ALTERED, 0);
        return;
    }
    const bool known =
        size == RECORD_KIND_BYTES + WELCOME_BYTES && endpoint->plain[0] == RECORD_WELCOME;
    switch (known ? octo_get_u32(text) : 0) {
    case VERDICT_WELCOME:
        endpoint->peers[link->node].message_bytes_max[link->kind] = octo_get_u32(text + 4);
        link->process.incarnation = octo_get_u32(text + 20) >> 8;
        if (link->process.incarnation == 0) {
            link_refuse(endpoint, link, now, OCTO_REFUSAL_VERSION, TRANSPORT_PEER_MAY_BE_OLD);
            return;
        }
        endpoint->peers[link->node].current = (text[20] & TRANSPORT_CURRENT) != 0;
        if (link->kind == LINK_MESSAGES)
            pool_takes(endpoint, link->node, now, octo_get_u32(text + 20));
        link_up(endpoint, link, now);
        return;
    case VERDICT_CLUSTER:
        link_refuse(endpoint, link, now, OCTO_REFUSAL_CLUSTER, octo_get_u64(text + 8));
        return;
    case VERDICT_IDENTITY:
        turned_away(endpoint, link, now, octo_get_u32(text + 16), octo_get_u32(text + 20));
        return;
    default:
        link_refuse(endpoint, link, now, OCTO_REFUSAL_MALFORMED, 0);
        return;
    }
}

void handshake_record(struct octo_endpoint *endpoint, struct link *link, octo_time_ns now,
                      const struct record *record)
{
    octo_assert(link->dialed == (link->state == LINK_SECOND || link->state == LINK_WELCOME));
    /* The reader accepts no longer record before the link is up. */
    octo_assert(record->size <= HAND_BYTES);
    switch (link->state) {
    case LINK_FIRST:
        first(endpoint, link, now, record);
        return;
    case LINK_SECOND:
        second(endpoint, link, now, record);
        return;
    case LINK_THIRD:
        third(endpoint, link, now, record);
        return;
    case LINK_WELCOME:
        answer(endpoint, link, now, record);
        return;
    case LINK_FREE:
    case LINK_CONNECTING:
    case LINK_UP:
    case LINK_PARTING:
    case LINK_OVER:
        octo_assert(false);
    }
}
