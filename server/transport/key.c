/* Keys as text. */
#include "server/transport/noise.h"
#include "server/transport/transport.h"

#include <sodium.h>

#define CHECK_BYTES 4u

static const char *prefix(enum octo_key_kind kind)
{
    switch (kind) {
    case OCTO_KEY_PUBLIC:
        return "octo-public-";
    case OCTO_KEY_PRIVATE:
        return "octo-private-";
    }
    octo_assert(false);
}

/* A checksum that detects typing errors. It also covers the kind of key. */
static void check(enum octo_key_kind kind, const uint8_t key[OCTO_KEY_BYTES],
                  uint8_t out[CHECK_BYTES])
{
    uint8_t hash[crypto_generichash_BYTES_MIN];
    const char *const word = prefix(kind);
    crypto_generichash_state state;
    (void)crypto_generichash_init(&state, NULL, 0, sizeof hash);
    (void)crypto_generichash_update(&state, (const uint8_t *)word, strlen(word));
    (void)crypto_generichash_update(&state, key, OCTO_KEY_BYTES);
    (void)crypto_generichash_final(&state, hash, sizeof hash);
    memcpy(out, hash, CHECK_BYTES);
    sodium_memzero(hash, sizeof hash);
    sodium_memzero(&state, sizeof state);
}

void octo_key_make(const uint8_t random[32], uint8_t secret[OCTO_KEY_BYTES],
                   uint8_t key[OCTO_KEY_BYTES])
{
    memmove(secret, random, OCTO_KEY_BYTES); /* X25519 takes any 32 bytes */
    noise_suite_sodium.public_key(secret, key);
}

void octo_key_public(const uint8_t secret[OCTO_KEY_BYTES], uint8_t key[OCTO_KEY_BYTES])
{
    noise_suite_sodium.public_key(secret, key);
}

void octo_key_text(enum octo_key_kind kind, const uint8_t key[OCTO_KEY_BYTES],
                   char text[OCTO_KEY_TEXT_BYTES])
{
    uint8_t sum[CHECK_BYTES];
    const size_t begin = strlen(prefix(kind)), middle = begin + 2 * OCTO_KEY_BYTES;
    check(kind, key, sum);
    memcpy(text, prefix(kind), begin);
    (void)sodium_bin2hex(text + begin, 2 * OCTO_KEY_BYTES + 1, key, OCTO_KEY_BYTES);
    text[middle] = '-';
    (void)sodium_bin2hex(text + middle + 1, 2 * CHECK_BYTES + 1, sum, CHECK_BYTES);
}

static bool is_space(char character)
{
    return character == ' ' || character == '\t' || character == '\n' || character == '\r';
}

static bool begins(const char *text, size_t size, enum octo_key_kind kind)
{
    const char *const word = prefix(kind);
    return size >= strlen(word) && memcmp(text, word, strlen(word)) == 0;
}

static bool hex(const char *text, size_t digits, uint8_t *out)
{
    size_t size = 0;
    return sodium_hex2bin(out, digits / 2, text, digits, NULL, &size, NULL) == 0 &&
           size == digits / 2;
}

bool octo_key_parse(enum octo_key_kind kind, const char *text, size_t size,
                    uint8_t key[OCTO_KEY_BYTES], const char **error)
{
    const enum octo_key_kind other = kind == OCTO_KEY_PUBLIC ? OCTO_KEY_PRIVATE : OCTO_KEY_PUBLIC;
    uint8_t read[OCTO_KEY_BYTES], sum[CHECK_BYTES], wanted[CHECK_BYTES];
    while (size > 0 && is_space(text[0]))
        text++, size--;
    while (size > 0 && is_space(text[size - 1]))
        size--;
    *error = NULL;
    if (begins(text, size, other)) {
        *error = kind == OCTO_KEY_PUBLIC ? "a private key where a public one belongs"
                                         : "a public key where a private one belongs";
        return false;
    }
    const size_t start = strlen(prefix(kind)), digits = 2 * OCTO_KEY_BYTES;
    if (!begins(text, size, kind)) {
        *error = kind == OCTO_KEY_PUBLIC ? "no public key: it does not begin with octo-public-"
                                         : "no private key: it does not begin with octo-private-";
    } else if (size != start + digits + 1 + 2 * CHECK_BYTES) {
        *error = "a key of the wrong length: it was cut, or something was added";
    } else if (!hex(text + start, digits, read) || text[start + digits] != '-' ||
               !hex(text + start + digits + 1, 2 * CHECK_BYTES, sum)) {
        *error = "a key with characters that do not belong there";
    } else {
        check(kind, read, wanted);
        if (memcmp(sum, wanted, sizeof sum) != 0)
            *error = "a key whose checksum is wrong: a character was changed";
    }
    if (*error == NULL)
        memcpy(key, read, sizeof read);
    sodium_memzero(read, sizeof read);
    return *error == NULL;
}
