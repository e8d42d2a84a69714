#include "server/transport/noise.h"

#include <sodium.h>

static const uint8_t protocol_name[] = "Noise_XX_25519_ChaChaPoly_BLAKE2b";
static_assert(sizeof protocol_name - 1 <= NOISE_HASH_BYTES, "the name is not hashed");

/* ---- CipherState (5.1) ----------------------------------------------------------------------- */

static void cipher_key(struct noise_cipher *cipher, const uint8_t key[NOISE_KEY_BYTES])
{
    memcpy(cipher->key, key, NOISE_KEY_BYTES);
    cipher->nonce = 0;
    cipher->has_key = true;
}

enum octo_err noise_encrypt(struct noise_cipher *cipher, const uint8_t *ad, size_t ad_size,
                            const uint8_t *text, size_t size, uint8_t *out)
{
    if (!cipher->has_key) {
        if (size > 0)
            memmove(out, text, size);
        return OCTO_ERR_OK;
    }
    if (cipher->nonce == NOISE_NONCE_MAX)
        return OCTO_ERR_FULL;
    cipher->suite->encrypt(cipher->key, cipher->nonce, ad, ad_size, text, size, out);
    cipher->nonce++;
    return OCTO_ERR_OK;
}

enum octo_err noise_decrypt(struct noise_cipher *cipher, const uint8_t *ad, size_t ad_size,
                            const uint8_t *bytes, size_t size, uint8_t *out)
{
    if (!cipher->has_key) {
        if (size > 0)
            memmove(out, bytes, size);
        return OCTO_ERR_OK;
    }
    if (cipher->nonce == NOISE_NONCE_MAX)
        return OCTO_ERR_FULL;
    if (size < NOISE_TAG_BYTES)
        return OCTO_ERR_CHECKSUM;
    if (!cipher->suite->decrypt(cipher->key, cipher->nonce, ad, ad_size, bytes, size, out))
        return OCTO_ERR_CHECKSUM;
    cipher->nonce++;
    return OCTO_ERR_OK;
}

/* REKEY(k): the first 32 bytes of ENCRYPT(k, maxnonce, zerolen, zeros) (4.2). */
void noise_rekey(struct noise_cipher *cipher)
{
    static const uint8_t zeros[NOISE_KEY_BYTES];
    uint8_t out[NOISE_KEY_BYTES + NOISE_TAG_BYTES];
    octo_assert(cipher->has_key);
    cipher->suite->encrypt(cipher->key, NOISE_NONCE_MAX, NULL, 0, zeros, sizeof zeros, out);
    memcpy(cipher->key, out, NOISE_KEY_BYTES);
    sodium_memzero(out, sizeof out);
}

/* ---- SymmetricState (5.2) -------------------------------------------------------------------- */

static void mix_hash(struct noise_handshake *handshake, const uint8_t *data, size_t size)
{
    handshake->cipher.suite->hash(handshake->h, NOISE_HASH_BYTES, data, size, handshake->h);
}

/* MixKey(DH(secret, key)). False for keys of low order, which give zeros whatever the secret is. */
static bool mix_key(struct noise_handshake *handshake, const uint8_t secret[NOISE_KEY_BYTES],
                    const uint8_t key[NOISE_KEY_BYTES])
{
    uint8_t shared[NOISE_KEY_BYTES], temp[NOISE_HASH_BYTES];
    const bool good = handshake->cipher.suite->dh(secret, key, shared);
    if (good) {
        handshake->cipher.suite->hkdf(handshake->ck, shared, sizeof shared, handshake->ck, temp);
        cipher_key(&handshake->cipher, temp);
    }
    sodium_memzero(shared, sizeof shared);
    sodium_memzero(temp, sizeof temp);
    return good;
}

static size_t encrypt_and_hash(struct noise_handshake *handshake, const uint8_t *text, size_t size,
                               uint8_t *out)
{
    const enum octo_err err =
        noise_encrypt(&handshake->cipher, handshake->h, NOISE_HASH_BYTES, text, size, out);
    octo_assert(err == OCTO_ERR_OK); /* a handshake encrypts only four times */
    const size_t out_size = size + (handshake->cipher.has_key ? NOISE_TAG_BYTES : 0);
    mix_hash(handshake, out, out_size);
    return out_size;
}

static enum octo_err decrypt_and_hash(struct noise_handshake *handshake, const uint8_t *bytes,
                                      size_t size, uint8_t *out)
{
    uint8_t h[NOISE_HASH_BYTES];
    handshake->cipher.suite->hash(handshake->h, NOISE_HASH_BYTES, bytes, size,
                                  h); /* before `out` overwrites the bytes */
    const enum octo_err err =
        noise_decrypt(&handshake->cipher, handshake->h, NOISE_HASH_BYTES, bytes, size, out);
    memcpy(handshake->h, h, NOISE_HASH_BYTES);
    return err;
}

/* ---- HandshakeState (5.3, 7.5) --------------------------------------------------------------- */

void noise_begin(struct noise_handshake *handshake, const struct noise_suite *suite, bool initiator,
                 const uint8_t *prologue, size_t prologue_size, const uint8_t s[NOISE_KEY_BYTES],
                 const uint8_t e[NOISE_KEY_BYTES])
{
    memset(handshake, 0, sizeof *handshake);
    handshake->cipher.suite = suite;
    memcpy(handshake->h, protocol_name, sizeof protocol_name - 1);
    memcpy(handshake->ck, handshake->h, NOISE_HASH_BYTES);
    mix_hash(handshake, prologue, prologue_size);
    memcpy(handshake->s, s, NOISE_KEY_BYTES);
    memcpy(handshake->e, e, NOISE_KEY_BYTES);
    handshake->initiator = initiator;
}

static size_t write_ephemeral(struct noise_handshake *handshake, uint8_t *out)
{
    handshake->cipher.suite->public_key(handshake->e, out);
    mix_hash(handshake, out, NOISE_KEY_BYTES);
    return NOISE_KEY_BYTES;
}

static size_t write_static(struct noise_handshake *handshake, uint8_t *out)
{
    uint8_t key[NOISE_KEY_BYTES];
    octo_assert(handshake->cipher.has_key); /* Without a key, it would be sent in the clear. */
    handshake->cipher.suite->public_key(handshake->s, key);
    return encrypt_and_hash(handshake, key, sizeof key, out);
}

size_t noise_write(struct noise_handshake *handshake, const uint8_t *payload, size_t payload_size,
                   uint8_t *out)
{
    size_t size = 0;
    octo_assert(handshake->messages < 3);
    octo_assert(handshake->initiator == (handshake->messages % 2 == 0));
    switch (handshake->messages++) {
    case 0: /* -> e */
        size += write_ephemeral(handshake, out);
        break;
    case 1: /* <- e, ee, s, es */
        size += write_ephemeral(handshake, out);
        if (!mix_key(handshake, handshake->e, handshake->re))
            return 0;
        size += write_static(handshake, out + size);
        if (!mix_key(handshake, handshake->s, handshake->re))
            return 0;
        break;
    default: /* -> s, se */
        size += write_static(handshake, out);
        if (!mix_key(handshake, handshake->s, handshake->re))
            return 0;
        break;
    }
    return size + encrypt_and_hash(handshake, payload, payload_size, out + size);
}

static void read_ephemeral(struct noise_handshake *handshake, const uint8_t *message)
{
    memcpy(handshake->re, message, NOISE_KEY_BYTES);
    mix_hash(handshake, message, NOISE_KEY_BYTES);
}

static enum octo_err read_static(struct noise_handshake *handshake, const uint8_t *message)
{
    octo_assert(handshake->cipher.has_key); /* Without a key, the tag would be copied to rs too. */
    return decrypt_and_hash(handshake, message, NOISE_KEY_BYTES + NOISE_TAG_BYTES, handshake->rs);
}

enum octo_err noise_read(struct noise_handshake *handshake, const uint8_t *message, size_t size,
                         uint8_t *payload, size_t *payload_size)
{
    static const size_t least[] = {NOISE_FIRST_BYTES, NOISE_SECOND_BYTES, NOISE_THIRD_BYTES};
    size_t at = 0;
    octo_assert(handshake->messages < 3);
    octo_assert(handshake->initiator == (handshake->messages % 2 == 1));
    *payload_size = 0;
    if (size < least[handshake->messages])
        return OCTO_ERR_TRUNCATED;
    *payload_size = size - least[handshake->messages];
    switch (handshake->messages++) {
    case 0: /* -> e */
        read_ephemeral(handshake, message);
        at = NOISE_KEY_BYTES;
        break;
    case 1: /* <- e, ee, s, es */
        read_ephemeral(handshake, message);
        at = NOISE_KEY_BYTES;
        if (!mix_key(handshake, handshake->e, handshake->re) ||
            read_static(handshake, message + at) != OCTO_ERR_OK ||
            !mix_key(handshake, handshake->e, handshake->rs))
            return OCTO_ERR_CHECKSUM;
        at += NOISE_KEY_BYTES + NOISE_TAG_BYTES;
        break;
    default: /* -> s, se */
        if (read_static(handshake, message) != OCTO_ERR_OK ||
            !mix_key(handshake, handshake->e, handshake->rs))
            return OCTO_ERR_CHECKSUM;
        at = NOISE_KEY_BYTES + NOISE_TAG_BYTES;
        break;
    }
    return decrypt_and_hash(handshake, message + at, size - at, payload);
}

void noise_split(struct noise_handshake *handshake, struct noise_cipher *sending,
                 struct noise_cipher *receiving)
{
    uint8_t first[NOISE_HASH_BYTES], second[NOISE_HASH_BYTES];
    octo_assert(handshake->messages == 3);
    octo_assert(handshake->cipher.has_key); /* A handshake is split only once. */
    handshake->cipher.suite->hkdf(handshake->ck, NULL, 0, first, second);
    sending->suite = receiving->suite = handshake->cipher.suite;
    cipher_key(sending, handshake->initiator ? first : second);
    cipher_key(receiving, handshake->initiator ? second : first);
    sodium_memzero(first, sizeof first);
    sodium_memzero(second, sizeof second);
    sodium_memzero(&handshake->cipher, sizeof handshake->cipher);
    sodium_memzero(handshake->ck, sizeof handshake->ck);
    sodium_memzero(handshake->s, sizeof handshake->s);
    sodium_memzero(handshake->e, sizeof handshake->e);
}
