/* Noise_XX_25519_ChaChaPoly_BLAKE2b, revision 34 of the specification (noiseprotocol.org), on
 * libsodium. Names follow the specification. Private to server/transport/.
 *
 *     -> e                       message 1
 *     <- e, ee, s, es            message 2
 *     -> s, se                   message 3
 *
 * The sides alternate between writing and reading, and the initiator writes first. After the third
 * message, both sides have the two ciphers of the transport phase. This code has no framing, I/O,
 * heap or randomness of its own. */
#ifndef OCTO_SERVER_TRANSPORT_NOISE_H
#define OCTO_SERVER_TRANSPORT_NOISE_H

#include "kernel/kernel.h"

#define NOISE_KEY_BYTES     32u
#define NOISE_HASH_BYTES    64u
#define NOISE_TAG_BYTES     16u
#define NOISE_MESSAGE_BYTES 65535u     /* the longest message */
#define NOISE_NONCE_MAX     UINT64_MAX /* reserved: never used for a message */

/* The overhead that messages 1 to 3 add to their payloads. */
#define NOISE_FIRST_BYTES  (NOISE_KEY_BYTES)
#define NOISE_SECOND_BYTES (2 * NOISE_KEY_BYTES + 2 * NOISE_TAG_BYTES)
#define NOISE_THIRD_BYTES  (NOISE_KEY_BYTES + 2 * NOISE_TAG_BYTES)

/* These are the cryptographic functions on which the protocol is built (section 4). */
struct noise_suite {
    void (*public_key)(const uint8_t secret[NOISE_KEY_BYTES], uint8_t key[NOISE_KEY_BYTES]);
    /* dh returns false for a key of low order. */
    bool (*dh)(const uint8_t secret[NOISE_KEY_BYTES], const uint8_t key[NOISE_KEY_BYTES],
               uint8_t shared[NOISE_KEY_BYTES]);
    /* hash hashes `a` followed by `b`. */
    void (*hash)(const uint8_t *a, size_t a_size, const uint8_t *b, size_t b_size,
                 uint8_t out[NOISE_HASH_BYTES]);
    void (*hkdf)(const uint8_t chaining_key[NOISE_HASH_BYTES], const uint8_t *input, size_t size,
                 uint8_t first[NOISE_HASH_BYTES], uint8_t second[NOISE_HASH_BYTES]);
    /* encrypt appends a tag. decrypt removes it, and returns false if it does not match. */
    void (*encrypt)(const uint8_t key[NOISE_KEY_BYTES], uint64_t nonce, const uint8_t *ad,
                    size_t ad_size, const uint8_t *text, size_t size, uint8_t *out);
    bool (*decrypt)(const uint8_t key[NOISE_KEY_BYTES], uint64_t nonce, const uint8_t *ad,
                    size_t ad_size, const uint8_t *bytes, size_t size, uint8_t *out);
    uint32_t message_bytes_max; /* at most NOISE_MESSAGE_BYTES */
    uint32_t rekey_messages;    /* The key changes after this many messages, a power of two. */
};

/* This is 25519_ChaChaPoly_BLAKE2b, the only suite of real nodes. */
extern const struct noise_suite noise_suite_sodium;

/* ---- CipherState
 * -----------------------------------------------------------------------------
 */

struct noise_cipher {
    const struct noise_suite *suite;
    uint8_t key[NOISE_KEY_BYTES];
    uint64_t nonce; /* of the next message */
    bool has_key;
};

/* noise_encrypt writes size + NOISE_TAG_BYTES bytes to `out`, which may be `text` itself. It
 * returns FULL if the nonces are used up, and nothing may then be sent with this key again. Without
 * a key, it copies the text. */
enum octo_err noise_encrypt(struct noise_cipher *cipher, const uint8_t *ad, size_t ad_size,
                            const uint8_t *text, size_t size, uint8_t *out) OCTO_MUST_USE;

/* noise_decrypt reads `size` bytes, tag included, and writes size - NOISE_TAG_BYTES, in place if
 * `out` is `bytes`. It returns CHECKSUM, and leaves the cipher unchanged, if the bytes are not
 * authentic. FULL is as above. */
enum octo_err noise_decrypt(struct noise_cipher *cipher, const uint8_t *ad, size_t ad_size,
                            const uint8_t *bytes, size_t size, uint8_t *out) OCTO_MUST_USE;

/* noise_rekey derives a new key, from which the old one cannot be recovered. The nonce
 * continues. */
void noise_rekey(struct noise_cipher *cipher);

/* ---- HandshakeState
 * -------------------------------------------------------------------------- */

struct noise_handshake {
    struct noise_cipher cipher;
    uint8_t ck[NOISE_HASH_BYTES];
    uint8_t h[NOISE_HASH_BYTES]; /* at the end: the handshake hash, which identifies the session */
    uint8_t s[NOISE_KEY_BYTES];  /* private keys: static, ephemeral */
    uint8_t e[NOISE_KEY_BYTES];
    uint8_t rs[NOISE_KEY_BYTES]; /* the other side's public keys; rs once message
                                    2 or 3 was read */
    uint8_t re[NOISE_KEY_BYTES];
    uint8_t messages; /* written and read so far */
    bool initiator;
};

/* noise_begin starts a handshake with this side's private keys. `e` must be 32 unpredictable bytes
 * that are used only for this handshake. */
void noise_begin(struct noise_handshake *handshake, const struct noise_suite *suite, bool initiator,
                 const uint8_t *prologue, size_t prologue_size, const uint8_t s[NOISE_KEY_BYTES],
                 const uint8_t e[NOISE_KEY_BYTES]);

/* noise_write writes this side's next message with the payload. `out` must also have space for the
 * overhead. It returns the message's size, or 0 if the other side's key yields no shared secret. */
size_t noise_write(struct noise_handshake *handshake, const uint8_t *payload, size_t payload_size,
                   uint8_t *out) OCTO_MUST_USE;

/* noise_read takes the other side's next message. `payload` must have space for `size` bytes. It
 * returns TRUNCATED if the message is too short, and CHECKSUM if it is not authentic or its key
 * yields no shared secret. After an error, the handshake is over. */
enum octo_err noise_read(struct noise_handshake *handshake, const uint8_t *message, size_t size,
                         uint8_t *payload, size_t *payload_size) OCTO_MUST_USE;

/* noise_split ends a handshake after its three messages, and derives the ciphers of the transport
 * phase. It wipes every secret of the handshake, but keeps h and rs. */
void noise_split(struct noise_handshake *handshake, struct noise_cipher *sending,
                 struct noise_cipher *receiving);

#endif
