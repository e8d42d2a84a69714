/* The core of Noise by itself: what its specification says, and vectors that an independent
 * implementation made (noise_vectors.h says how). */
#include "noise_vectors.h"

#include "draw.h"
#include "server/transport/noise.h"

#include <criterion/criterion.h>
#include <stdio.h>

static void unhex(const char *text, uint8_t *out, size_t *size)
{
    *size = 0;
    for (; text[0] != '\0'; text += 2) {
        unsigned byte;
        cr_assert_eq(sscanf(text, "%2x", &byte), 1);
        out[(*size)++] = (uint8_t)byte;
    }
}

static void same(const char *what, uint32_t vector, const char *wanted, const uint8_t *bytes,
                 size_t size)
{
    uint8_t expected[1024];
    size_t expected_size;
    unhex(wanted, expected, &expected_size);
    cr_assert_eq(size, expected_size, "vector %u, %s: %zu bytes", vector, what, size);
    cr_assert_eq(memcmp(bytes, expected, size), 0, "vector %u, %s", vector, what);
}

/* Both sides write exactly the messages of the vector, and read each other's. */
Test(noise, vectors_of_an_independent_implementation)
{
    for (uint32_t i = 0; i < sizeof noise_vectors / sizeof *noise_vectors; i++) {
        const struct noise_vector *const vector = &noise_vectors[i];
        struct noise_handshake sides[2];
        struct noise_cipher sending[2], receiving[2];
        uint8_t prologue[1024], s[64], e[64], text[1024], message[1200], read[1200];
        size_t size, text_size, read_size, ignored;
        unhex(vector->prologue, prologue, &size);
        for (int side = 0; side < 2; side++) {
            unhex(vector->s[side], s, &ignored);
            unhex(vector->e[side], e, &ignored);
            noise_begin(&sides[side], &noise_suite_sodium, side == 0, prologue, size, s, e);
        }
        for (uint32_t j = 0; j < NOISE_VECTOR_MESSAGES; j++) {
            const int from = (int)(j % 2);
            unhex(vector->payloads[j], text, &text_size);
            if (j == 3) {
                noise_split(&sides[0], &sending[0], &receiving[0]);
                noise_split(&sides[1], &sending[1], &receiving[1]);
                cr_assert_eq(memcmp(sides[0].h, sides[1].h, NOISE_HASH_BYTES), 0);
                same("handshake hash", i, vector->hash, sides[0].h, NOISE_HASH_BYTES);
            }
            if (j < 3) {
                size = noise_write(&sides[from], text, text_size, message);
                same("message", i, vector->messages[j], message, size);
                cr_assert_eq(noise_read(&sides[1 - from], message, size, read, &read_size),
                             OCTO_ERR_OK);
            } else {
                cr_assert_eq(noise_encrypt(&sending[from], NULL, 0, text, text_size, message),
                             OCTO_ERR_OK);
                size = text_size + NOISE_TAG_BYTES;
                same("message", i, vector->messages[j], message, size);
                cr_assert_eq(noise_decrypt(&receiving[1 - from], NULL, 0, message, size, read),
                             OCTO_ERR_OK);
                read_size = size - NOISE_TAG_BYTES;
            }
            cr_assert_eq(read_size, text_size);
            cr_assert_eq(memcmp(read, text, text_size), 0);
        }
        for (int side = 0; side < 2;
             side++) { /* the key after the next one, and the nonce goes on */
            noise_rekey(&sending[side]);
            same("key after a rekey", i, vector->rekeyed[side], sending[side].key, NOISE_KEY_BYTES);
            cr_assert_eq(sending[side].nonce, side == 0 ? 2 : 3);
        }
    }
}

/* Section 5.1: nonce 2^64 - 1 is reserved, and nothing is sent after the one before. */
Test(noise, nonces_end)
{
    struct noise_cipher sending = {
        .suite = &noise_suite_sodium, .has_key = true, .nonce = NOISE_NONCE_MAX - 1};
    struct noise_cipher receiving = sending;
    uint8_t message[4 + NOISE_TAG_BYTES], text[4] = "abc";
    cr_assert_eq(noise_encrypt(&sending, NULL, 0, text, 4, message), OCTO_ERR_OK);
    cr_assert_eq(noise_decrypt(&receiving, NULL, 0, message, sizeof message, text), OCTO_ERR_OK);
    cr_assert_eq(noise_encrypt(&sending, NULL, 0, text, 4, message), OCTO_ERR_FULL);
    cr_assert_eq(noise_decrypt(&receiving, NULL, 0, message, sizeof message, text), OCTO_ERR_FULL);
}

/* A message that is not authentic changes nothing: the right one still comes through (5.1). */
Test(noise, a_forged_message_uses_no_nonce)
{
    struct noise_cipher sending = {.suite = &noise_suite_sodium, .has_key = true},
                        receiving = sending;
    uint8_t message[4 + NOISE_TAG_BYTES], text[4] = "abc";
    cr_assert_eq(noise_encrypt(&sending, NULL, 0, text, 4, message), OCTO_ERR_OK);
    for (uint32_t i = 0; i < sizeof message; i++) {
        message[i] ^= 1;
        cr_assert_eq(noise_decrypt(&receiving, NULL, 0, message, sizeof message, text),
                     OCTO_ERR_CHECKSUM);
        message[i] ^= 1;
    }
    for (size_t size = 0; size < sizeof message; size++)
        cr_assert_eq(noise_decrypt(&receiving, NULL, 0, message, size, text), OCTO_ERR_CHECKSUM);
    cr_assert_eq(noise_decrypt(&receiving, NULL, 0, message, sizeof message, text), OCTO_ERR_OK);
    cr_assert_eq(memcmp(text, "abc", 4), 0);
}

/* Keys of low order give the same secret with every other key. */
Test(noise, keys_of_low_order_are_refused)
{
    static const char *const keys[] = {
        "0000000000000000000000000000000000000000000000000000000000000000",
        "0100000000000000000000000000000000000000000000000000000000000000",
        "e0eb7a7c3b41b8ae1656e3faf19fc46ada098deb9c32b1fd866205165f49b800",
        "5f9c95bca3508c24b1d0b1559c83ef5b04445cc4581c8e86d8224eddd09f1157",
        "ecffffffffffffffffffffffffffffffffffffffffffffffffffffffffffff7f",
        "edffffffffffffffffffffffffffffffffffffffffffffffffffffffffffff7f",
        "eeffffffffffffffffffffffffffffffffffffffffffffffffffffffffffff7f",
    };
    const uint8_t s[NOISE_KEY_BYTES] = {1}, e[NOISE_KEY_BYTES] = {2};
    for (uint32_t i = 0; i < sizeof keys / sizeof *keys; i++) {
        struct noise_handshake responder;
        uint8_t message[256], payload[256];
        size_t size;
        unhex(keys[i], message, &size);
        noise_begin(&responder, &noise_suite_sodium, false, NULL, 0, s, e);
        cr_assert_eq(noise_read(&responder, message, size, payload, &size), OCTO_ERR_OK);
        cr_assert_eq(noise_write(&responder, NULL, 0, message), 0, "key %u", i);
    }
}
