/* This header declares the encrypted transport between nodes, which runs
 * Noise_XX_25519_ChaChaPoly_BLAKE2b over byte streams, and the functions for its keys.
 *
 * octo_transport_noise implements the interface in kernel/transport.h, which explains how a host
 * drives it. docs/kernel/transport.md describes the handshake, the framing, the limits and the key
 * files.
 */
#ifndef OCTO_SERVER_TRANSPORT_TRANSPORT_H
#define OCTO_SERVER_TRANSPORT_TRANSPORT_H

#include "kernel/kernel.h"

OCTO_C_BEGIN

extern const struct octo_transport octo_transport_noise;

/* ---- Keys ----
 *
 * The text form of a key is one word: "octo-public-" or "octo-private-", 64 hexadecimal digits,
 * "-", and a checksum of 8 more digits. A key file contains that word and a newline.
 */

#define OCTO_KEY_BYTES      OCTO_TRANSPORT_KEY_BYTES
#define OCTO_KEY_TEXT_BYTES 96u /* This holds the longest text form and its NUL. */

enum octo_key_kind {
    OCTO_KEY_PUBLIC = 1,
    OCTO_KEY_PRIVATE = 2, /* Never print or log a private key. */
};

/* octo_key_make derives a key pair from 32 random bytes. */
void octo_key_make(const uint8_t random[32], uint8_t secret[OCTO_KEY_BYTES],
                   uint8_t key[OCTO_KEY_BYTES]);
/* octo_key_public derives the public key from a private key. */
void octo_key_public(const uint8_t secret[OCTO_KEY_BYTES], uint8_t key[OCTO_KEY_BYTES]);

/* octo_key_text writes the text form of a key, with a terminating NUL. */
void octo_key_text(enum octo_key_kind kind, const uint8_t key[OCTO_KEY_BYTES],
                   char text[OCTO_KEY_TEXT_BYTES]);

/* octo_key_parse parses the text form of a key from `size` bytes, ignoring surrounding spaces and
 * newlines. On failure it returns false and sets *error to a static message that does not quote the
 * input, such as "a private key where a public one is wanted". */
bool octo_key_parse(enum octo_key_kind kind, const char *text, size_t size,
                    uint8_t key[OCTO_KEY_BYTES], const char **error) OCTO_MUST_USE;

OCTO_C_END

#endif
