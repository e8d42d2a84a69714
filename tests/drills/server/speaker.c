/* The drills' side of Noise_XX_25519_ChaChaPoly_BLAKE2b, and of the records. */
#include "tests/drills/server/bench.h"

#include <sodium.h>

#define GREETING "octonet\1"
#define TAG      16u

/* ---- Noise ----------------------------------------------------------------------------------- */

static void hash_of(uint8_t out[64], const uint8_t *a, size_t a_size, const uint8_t *b, size_t size)
{
    uint8_t both[RECORD_BYTES];

    memcpy(both, a, a_size);
    memcpy(both + a_size, b, size);
    (void)crypto_generichash_blake2b(out, 64, both, a_size + size, NULL, 0);
}

static void hmac(uint8_t out[64], const uint8_t key[64], const uint8_t *data, size_t size)
{
    uint8_t pad[128];

    for (uint32_t i = 0; i < sizeof pad; i++)
        pad[i] = (uint8_t)((i < 64 ? key[i] : 0) ^ 0x36);
    hash_of(out, pad, sizeof pad, data, size);
    for (uint32_t i = 0; i < sizeof pad; i++)
        pad[i] ^= 0x36 ^ 0x5c;
    hash_of(out, pad, sizeof pad, out, 64);
}

/* The first output of HKDF replaces the chaining key, and the second one becomes a cipher's key. */
static void derive(struct wire *wire, const uint8_t *input, size_t size, struct cipher *cipher)
{
    uint8_t key[64], chain[65] = {[64] = 2}, second[64];

    hmac(key, wire->ck, input, size);
    hmac(chain, key, (const uint8_t[]){1}, 1);
    hmac(second, key, chain, sizeof chain);
    memcpy(wire->ck, chain, 64);
    *cipher = (struct cipher){.keyed = true};
    memcpy(cipher->key, second, sizeof cipher->key);
}

/* Encrypts or decrypts a text of `size` bytes, and returns the size of its encrypted form. */
static uint32_t convert(struct cipher *cipher, bool seals, const uint8_t *h, const uint8_t *from,
                        uint32_t size, uint8_t *to)
{
    uint8_t nonce[12] = {0};
    const size_t h_size = h != NULL ? 64 : 0;

    if (!cipher->keyed)
        return 0; /* Only the empty payload of message 1 has no key. */
    octo_put_u64(nonce + 4, cipher->nonce++);
    const bool record_is_authentic =
        (seals ? crypto_aead_chacha20poly1305_ietf_encrypt(to, NULL, from, size, h, h_size, NULL,
                                                           nonce, cipher->key)
               : crypto_aead_chacha20poly1305_ietf_decrypt(to, NULL, NULL, from, size + TAG, h,
                                                           h_size, nonce, cipher->key)) == 0;
    octo_assert(record_is_authentic);
    return size + TAG;
}

/* Writes or reads a message, and returns its size. The tokens are e, s and p for the payload. A
 * digit is a key exchange, with 1 for this side's static key, plus 2 for the other side's. */
static uint32_t tokens_run(struct wire *wire, const char *tokens, bool writes, uint8_t *message,
                           uint8_t *payload, uint32_t payload_size)
{
    uint8_t *at = message;

    for (; *tokens != '\0'; tokens++) {
        uint8_t key[32];
        uint32_t size = sizeof key;
        if (*tokens <= '3') {
            const int which = *tokens - '0';
            const int failed = crypto_scalarmult(key, (which & 1) != 0 ? wire->s : wire->e,
                                                 (which & 2) != 0 ? wire->rs : wire->re);
            octo_assert(failed == 0);
            derive(wire, key, sizeof key, &wire->sending);
            continue;
        }
        if (writes && *tokens != 'p')
            (void)crypto_scalarmult_base(key, *tokens == 'e' ? wire->e : wire->s);
        uint8_t *const text = *tokens == 'p' ? payload : writes ? key : wire->rs;
        if (*tokens == 'e')
            memcpy(writes ? at : wire->re, writes ? key : at, size);
        else
            size = convert(&wire->sending, writes, wire->h, writes ? text : at,
                           *tokens == 'p' ? payload_size : size, writes ? at : text);
        hash_of(wire->h, wire->h, 64, at, size);
        at += size;
    }
    return (uint32_t)(at - message);
}

static void handshake_begin(struct bench *bench, struct wire *wire, const uint8_t *secret)
{
    static const uint8_t name[64] = "Noise_XX_25519_ChaChaPoly_BLAKE2b";

    memcpy(wire->ck, name, sizeof name);
    hash_of(wire->h, name, sizeof name, (const uint8_t *)GREETING, 8);
    memcpy(wire->s, secret, sizeof wire->s);
    drill_draw_bytes(bench->drill, wire->e, sizeof wire->e);
}

/* The server has proved its key by now, with an ephemeral one that it uses only once. */
static void handshake_end(const struct bench *bench, struct wire *wire)
{
    struct cipher *const first = wire->dialled != 0 ? &wire->receiving : &wire->sending;

    octo_assert(memcmp(wire->rs, bench->nodes[bench->self - 1].public_key, sizeof wire->rs) == 0);
    for (const struct wire *other = bench->wires; other != wire; other++)
        octo_assert(memcmp(other->re, wire->re, sizeof wire->re) != 0);
    derive(wire, wire->h, 0, wire->dialled != 0 ? &wire->sending : &wire->receiving);
    *first = (struct cipher){.keyed = true};
    memcpy(first->key, wire->ck, sizeof first->key);
}

/* ---- Records --------------------------------------------------------------------------------- */

void record_send(struct bench *bench, struct wire *wire, const uint8_t *body, uint32_t size)
{
    uint8_t record[2 + RECORD_BYTES] = {(uint8_t)(size >> 8), (uint8_t)size};

    memcpy(record + 2, body, size);
    wire_write(bench, wire, record, 2 + size);
}

static uint32_t record_take(struct wire *wire, uint8_t body[RECORD_BYTES])
{
    if (wire->in_size == 0)
        return 0;
    const uint32_t size = (uint32_t)wire->in[0] << 8 | wire->in[1];
    octo_assert(size <= RECORD_BYTES && 2 + size <= wire->in_size);
    memcpy(body, wire->in + 2, size);
    wire->in_size -= 2 + size;
    memmove(wire->in, wire->in + 2 + size, wire->in_size);
    return size;
}

uint32_t speak_first(struct bench *bench, struct wire *wire, const uint8_t *secret, uint8_t *out)
{
    handshake_begin(bench, wire, secret);
    memcpy(out, GREETING, sizeof GREETING);
    return 8 + tokens_run(wire, "ep", true, out + 8, out, 0);
}

uint32_t speak_second(struct bench *bench, struct wire *wire, const uint8_t *secret, uint8_t *out)
{
    octo_assert(wire != NULL);
    wire->connected = true;
    bench_deliver(bench, (struct octo_server_event){.kind = OCTO_SERVER_CONNECTED,
                                                    .connection = wire->number});
    const uint32_t size = record_take(wire, out);
    octo_assert(size == 40 && memcmp(out, GREETING, 8) == 0);
    handshake_begin(bench, wire, secret);
    (void)tokens_run(wire, "ep", false, out + 8, out, 0);
    return tokens_run(wire, "e0s1p", true, out, out, 0);
}

uint32_t speak_third(struct bench *bench, struct wire *wire, const struct hello *hello,
                     uint32_t hello_size, uint8_t *out)
{
    uint8_t text[HELLO_BYTES + 1] = {[16] = hello->connection, hello->tag};
    const uint32_t second_size = record_take(wire, out);

    octo_assert(second_size == 96);
    (void)tokens_run(wire, "e0s2p", false, out, text, 0);
    octo_put_u64(text, hello->cluster);
    octo_put_u32(text + 8, hello->from);
    octo_put_u32(text + 12, hello->to);
    octo_put_u16(text + 18, hello->port);
    octo_put_u32(text + 20, hello->host | hello->incarnation << 8);
    const uint32_t size = tokens_run(wire, "s1p", true, out, text, hello_size);
    handshake_end(bench, wire);
    return size;
}

uint32_t speak_sealed(struct wire *wire, uint8_t type, const uint8_t *text, uint32_t size,
                      uint8_t *out)
{
    out[0] = type;
    if (size > 0)
        memcpy(out + 1, text, size);
    return convert(&wire->sending, true, NULL, out, 1 + size, out);
}

void say(struct bench *bench, struct wire *wire, uint8_t type, const uint8_t *text, uint32_t size)
{
    uint8_t body[RECORD_BYTES];

    record_send(bench, wire, body, speak_sealed(wire, type, text, size, body));
}

uint32_t hear(struct wire *wire, uint8_t text[RECORD_BYTES])
{
    const uint32_t size = record_take(wire, text);

    octo_assert(size == 0 || size > TAG);
    return size == 0 ? 0 : convert(&wire->receiving, false, NULL, text, size - TAG, text) - TAG;
}

/* ---- Whole handshakes ------------------------------------------------------------------------ */

struct hello hello_of(const struct bench *bench, uint8_t connection, uint32_t incarnation)
{
    return (struct hello){.cluster = bench->options.cluster_id,
                          .from = bench->peer,
                          .to = bench->self,
                          .connection = connection,
                          .tag = BENCH_TAG,
                          .port = BENCH_PORT,
                          .host = 1,
                          .incarnation = incarnation};
}

struct wire *peer_dials(struct bench *bench, uint32_t host, const struct hello *hello)
{
    struct wire *const wire = wire_accept(bench, host);
    uint8_t body[RECORD_BYTES];

    record_send(bench, wire, body, speak_first(bench, wire, bench->secrets[bench->peer - 1], body));
    record_send(bench, wire, body, speak_third(bench, wire, hello, HELLO_BYTES, body));
    return wire;
}

uint32_t welcome_hear(const struct bench *bench, struct wire *wire, uint32_t verdict)
{
    uint8_t text[RECORD_BYTES];
    const uint32_t size = hear(wire, text);

    octo_assert(size == 1 + HELLO_BYTES && text[0] == TYPE_WELCOME);
    octo_assert(octo_get_u32(text + 1) == verdict && wire->open == (verdict == 1));
    octo_assert(octo_get_u32(text + 5) > bench->options.request_bytes_max);
    octo_assert(octo_get_u64(text + 9) == bench->options.cluster_id);
    octo_assert(octo_get_u32(text + 17) == bench->self);
    return octo_get_u32(text + 21);
}

struct wire *peer_answers(struct bench *bench, uint8_t connection)
{
    struct wire *const wire = wire_dialled(bench, bench->peer);
    uint8_t body[RECORD_BYTES], text[HELLO_BYTES];

    record_send(bench, wire, body,
                speak_second(bench, wire, bench->secrets[bench->peer - 1], body));
    const uint32_t size = record_take(wire, body);
    octo_assert(size == 64 + HELLO_BYTES);
    (void)tokens_run(wire, "s2p", false, body, text, HELLO_BYTES);
    handshake_end(bench, wire);
    octo_assert(octo_get_u64(text) == bench->options.cluster_id);
    octo_assert(octo_get_u32(text + 8) == bench->self && octo_get_u32(text + 12) == bench->peer);
    octo_assert(text[16] == connection && text[17] == BENCH_TAG);
    octo_assert(octo_get_u16(text + 18) == BENCH_PORT && octo_get_u32(text + 20) >> 8 != 0);
    return wire;
}

void welcome_say(struct bench *bench, struct wire *wire, uint32_t verdict, uint32_t last)
{
    uint8_t text[HELLO_BYTES];

    octo_put_u32(text, verdict);
    octo_put_u32(text + 4, PEER_MESSAGE_BYTES);
    octo_put_u64(text + 8, verdict == 2 ? 77 : bench->options.cluster_id);
    octo_put_u32(text + 16, bench->peer);
    octo_put_u32(text + 20, last);
    say(bench, wire, TYPE_WELCOME, text, sizeof text);
}

struct wire *peer_comes_up(struct bench *bench, uint32_t last)
{
    struct wire *const wire = peer_answers(bench, 0);

    welcome_say(bench, wire, 1, last | 1); /* The bit says that its release is current. */
    EXPECT(bench_saw(bench, "info node-up node=%u", bench->peer));
    /* The first frame names the server's directory, which has no number on the bench. */
    uint8_t text[RECORD_BYTES];
    EXPECT(hear(wire, text) == 14 && text[0] == OCTO_LANE_REQUEST && text[1] == 28);
    EXPECT(octo_get_u32(text + 2) == bench->self && octo_get_u64(text + 6) == 1);
    return wire;
}
