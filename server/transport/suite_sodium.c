/* The functions of 25519_ChaChaPoly_BLAKE2b, on libsodium. Section numbers refer to the Noise
 * specification. */
#include "server/transport/noise.h"

#include <sodium.h>

#define BLOCK_BYTES 128u /* BLOCKLEN of BLAKE2b */

static_assert(NOISE_KEY_BYTES == crypto_scalarmult_BYTES, "DHLEN");
static_assert(NOISE_KEY_BYTES == crypto_aead_chacha20poly1305_ietf_KEYBYTES, "keys are 32 bytes");
static_assert(NOISE_TAG_BYTES == crypto_aead_chacha20poly1305_ietf_ABYTES, "tags are 16 bytes");

/* ---- Hashes (sections 4.3, 12.8) ------------------------------------------------------------- */

/* HASH(a || b). */
static void hash(const uint8_t *a, size_t a_size, const uint8_t *b, size_t b_size,
                 uint8_t out[NOISE_HASH_BYTES])
{
    crypto_generichash_blake2b_state state;
    crypto_generichash_blake2b_init(&state, NULL, 0, NOISE_HASH_BYTES);
    crypto_generichash_blake2b_update(&state, a, a_size);
    if (b_size > 0)
        crypto_generichash_blake2b_update(&state, b, b_size);
    crypto_generichash_blake2b_final(&state, out, NOISE_HASH_BYTES);
}

/* HMAC-HASH (RFC 2104). The specification requires it in place of BLAKE2's own keyed mode. */
static void hmac(const uint8_t key[NOISE_HASH_BYTES], const uint8_t *data, size_t size,
                 uint8_t out[NOISE_HASH_BYTES])
{
    uint8_t inner[BLOCK_BYTES], outer[BLOCK_BYTES], middle[NOISE_HASH_BYTES];
    for (uint32_t i = 0; i < BLOCK_BYTES; i++) {
        const uint8_t byte = i < NOISE_HASH_BYTES ? key[i] : 0;
        inner[i] = byte ^ 0x36;
        outer[i] = byte ^ 0x5c;
    }
    hash(inner, sizeof inner, data, size, middle);
    hash(outer, sizeof outer, middle, sizeof middle, out);
    sodium_memzero(inner, sizeof inner);
    sodium_memzero(outer, sizeof outer);
    sodium_memzero(middle, sizeof middle);
}

/* HKDF(chaining_key, input, 2). first may be chaining_key. */
static void hkdf(const uint8_t chaining_key[NOISE_HASH_BYTES], const uint8_t *input, size_t size,
                 uint8_t first[NOISE_HASH_BYTES], uint8_t second[NOISE_HASH_BYTES])
{
    uint8_t temp[NOISE_HASH_BYTES], data[NOISE_HASH_BYTES + 1];
    hmac(chaining_key, input, size, temp);
    data[0] = 1;
    hmac(temp, data, 1, first);
    memcpy(data, first, NOISE_HASH_BYTES);
    data[NOISE_HASH_BYTES] = 2;
    hmac(temp, data, sizeof data, second);
    sodium_memzero(temp, sizeof temp);
    sodium_memzero(data, sizeof data);
}

/* ---- Cipher and key exchange (12.1, 12.3) ---------------------------------------------------- */

/* 32 zero bits, then n little-endian (12.3). */
static void nonce_encode(uint64_t nonce, uint8_t out[crypto_aead_chacha20poly1305_ietf_NPUBBYTES])
{
    octo_put_u32(out, 0);
    octo_put_u64(out + 4, nonce);
}

static void seal(const uint8_t key[NOISE_KEY_BYTES], uint64_t number, const uint8_t *ad,
                 size_t ad_size, const uint8_t *text, size_t size, uint8_t *out)
{
    uint8_t nonce[crypto_aead_chacha20poly1305_ietf_NPUBBYTES];
    nonce_encode(number, nonce);
    (void)crypto_aead_chacha20poly1305_ietf_encrypt(out, NULL, text, size, ad, ad_size, NULL, nonce,
                                                    key);
}

static bool unseal(const uint8_t key[NOISE_KEY_BYTES], uint64_t number, const uint8_t *ad,
                   size_t ad_size, const uint8_t *bytes, size_t size, uint8_t *out)
{
    uint8_t nonce[crypto_aead_chacha20poly1305_ietf_NPUBBYTES];
    nonce_encode(number, nonce);
    return crypto_aead_chacha20poly1305_ietf_decrypt(out, NULL, NULL, bytes, size, ad, ad_size,
                                                     nonce, key) == 0;
}

static void public_key(const uint8_t secret[NOISE_KEY_BYTES], uint8_t key[NOISE_KEY_BYTES])
{
    (void)crypto_scalarmult_base(key, secret);
}

static bool dh(const uint8_t secret[NOISE_KEY_BYTES], const uint8_t key[NOISE_KEY_BYTES],
               uint8_t shared[NOISE_KEY_BYTES])
{
    return crypto_scalarmult(shared, secret, key) == 0;
}

const struct noise_suite noise_suite_sodium = {
    .public_key = public_key,
    .dh = dh,
    .hash = hash,
    .hkdf = hkdf,
    .encrypt = seal,
    .decrypt = unseal,
    .message_bytes_max = NOISE_MESSAGE_BYTES,
    .rekey_messages = 65536,
};
