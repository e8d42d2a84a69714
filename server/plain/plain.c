/* The transport without encryption, which saves a simulation most of its time.
 *
 * The handshake and the format of the records are those of octo_transport_noise. Only the
 * cryptographic functions are replaced by cheap ones that keep no secret. A tag still depends on
 * the key, the nonce and the size, so a record that is lost, repeated or cut is rejected.
 */
#include "server/plain/plain.h"

#include "server/transport/endpoint.h"

static void public_key(const uint8_t secret[NOISE_KEY_BYTES], uint8_t key[NOISE_KEY_BYTES])
{
    for (uint32_t i = 0; i < NOISE_KEY_BYTES; i++)
        key[i] = (uint8_t)~secret[i];
}

static bool dh(const uint8_t secret[NOISE_KEY_BYTES], const uint8_t key[NOISE_KEY_BYTES],
               uint8_t shared[NOISE_KEY_BYTES])
{
    for (uint32_t i = 0; i < NOISE_KEY_BYTES; i++)
        shared[i] = secret[i] ^ key[i];
    return true;
}

static uint64_t digest(const uint8_t *a, size_t a_size, const uint8_t *b, size_t b_size)
{
    const uint64_t first = octo_hash(a, a_size, 0);

    return b_size == 0 ? first : octo_hash(b, b_size, first);
}

static void expand(uint64_t word, uint8_t out[NOISE_HASH_BYTES])
{
    for (uint32_t at = 0; at < NOISE_HASH_BYTES; at += 8)
        octo_put_u64(out + at, word + at);
}

static void hash(const uint8_t *a, size_t a_size, const uint8_t *b, size_t b_size,
                 uint8_t out[NOISE_HASH_BYTES])
{
    expand(digest(a, a_size, b, b_size), out);
}

static void hkdf(const uint8_t chaining_key[NOISE_HASH_BYTES], const uint8_t *input, size_t size,
                 uint8_t first[NOISE_HASH_BYTES], uint8_t second[NOISE_HASH_BYTES])
{
    const uint64_t word = digest(chaining_key, NOISE_HASH_BYTES, input, size);

    expand(word, first);
    expand(~word, second);
}

static void tag_write(const uint8_t key[NOISE_KEY_BYTES], uint64_t nonce, size_t size,
                      uint8_t tag[NOISE_TAG_BYTES])
{
    octo_put_u64(tag, octo_get_u64(key) + nonce);
    octo_put_u64(tag + 8, octo_get_u64(key + 8) + size);
}

static void seal(const uint8_t key[NOISE_KEY_BYTES], uint64_t nonce, const uint8_t *ad,
                 size_t ad_size, const uint8_t *text, size_t size, uint8_t *out)
{
    (void)ad;
    (void)ad_size;
    if (size > 0 && out != text)
        memmove(out, text, size);
    tag_write(key, nonce, size, out + size);
}

static bool unseal(const uint8_t key[NOISE_KEY_BYTES], uint64_t nonce, const uint8_t *ad,
                   size_t ad_size, const uint8_t *bytes, size_t size, uint8_t *out)
{
    const size_t text_size = size - NOISE_TAG_BYTES;
    uint8_t tag[NOISE_TAG_BYTES];

    (void)ad;
    (void)ad_size;
    octo_assert(size >= NOISE_TAG_BYTES); /* noise_decrypt rejects anything shorter. */
    tag_write(key, nonce, text_size, tag);
    if (memcmp(tag, bytes + text_size, sizeof tag) != 0)
        return false;
    if (text_size > 0)
        memmove(out, bytes, text_size);
    return true;
}

static const struct noise_suite suite = {
    .public_key = public_key,
    .dh = dh,
    .hash = hash,
    .hkdf = hkdf,
    .encrypt = seal,
    .decrypt = unseal,
    /* With these small values, even a short run splits messages and changes keys. */
    .message_bytes_max = 256,
    .rekey_messages = 64,
};

static void key_make(const uint8_t random[32], uint8_t secret[OCTO_TRANSPORT_KEY_BYTES],
                     uint8_t key[OCTO_TRANSPORT_KEY_BYTES])
{
    memmove(secret, random, OCTO_TRANSPORT_KEY_BYTES);
    public_key(secret, key);
}

enum octo_err plain_suite_init(const struct noise_suite *functions, void *block, size_t size,
                               const struct octo_transport_config *config, octo_time_ns now,
                               struct octo_endpoint **endpoint)
{
    return endpoint_init(functions, block, size, config, now, endpoint);
}

static enum octo_err init(void *block, size_t size, const struct octo_transport_config *config,
                          octo_time_ns now, struct octo_endpoint **endpoint)
{
    return endpoint_init(&suite, block, size, config, now, endpoint);
}

struct octo_transport octo_transport_plain(void)
{
    struct octo_transport transport = octo_transport_noise;

    transport.name = "plain";
    transport.key_make = key_make;
    transport.init = init;
    return transport;
}

static enum octo_err init_tight(void *block, size_t size,
                                const struct octo_transport_config *config, octo_time_ns now,
                                struct octo_endpoint **endpoint)
{
    const enum octo_err err = init(block, size, config, now, endpoint);

    for (octo_stream i = 0; err == OCTO_ERR_OK && i < (*endpoint)->dialed_count; i++) {
        struct link *const link = &(*endpoint)->links[i];
        link->out_capacity = (uint32_t)octo_min_u64(
            link->out_capacity, 2 * (RECORD_HEADER_BYTES + suite.message_bytes_max));
    }
    return err;
}

struct octo_transport octo_transport_plain_tight(void)
{
    struct octo_transport transport = octo_transport_plain();

    transport.init = init_tight;
    return transport;
}
