/* Multiplications on the curve take most of the time of a run with the encrypted transport. Half of
 * them repeat a result that the world already has: each handshake derives the public keys of both
 * nodes again, and both ends compute each shared secret, since DH(a, pub(b)) = DH(b, pub(a)).
 *
 * Two caches keep the recent results. They compare whole keys, so an endpoint that passes a wrong
 * key gets what libsodium gives for that key. */
#include "sim/octo/server/host/curve.h"

#include "server/plain/plain.h"
#include "server/transport/transport.h"
#include "sim/octo/server/state.h"
#include "sim/world/guard.h"

#define CACHE_ENTRIES 1024u

struct key_pair {
    bool known;
    uint8_t secret[NOISE_KEY_BYTES];
    uint8_t key[NOISE_KEY_BYTES];
};

/* The result of the end whose public key is `own`. */
struct exchange {
    bool known;
    uint8_t own[NOISE_KEY_BYTES];
    uint8_t other[NOISE_KEY_BYTES];
    uint8_t shared[NOISE_KEY_BYTES];
};

struct curve {
    struct octo_transport transport;
    struct noise_suite suite;
    struct key_pair pairs[CACHE_ENTRIES];
    struct exchange exchanges[CACHE_ENTRIES];
};

static struct curve *running(void)
{
    return servers_of(guard_place()->world)->curve;
}

static bool keys_equal(const uint8_t *a, const uint8_t *b)
{
    return memcmp(a, b, NOISE_KEY_BYTES) == 0;
}

static uint64_t key_hash(const uint8_t *key)
{
    return octo_hash(key, NOISE_KEY_BYTES, 0);
}

static void public_key(const uint8_t secret[NOISE_KEY_BYTES], uint8_t key[NOISE_KEY_BYTES])
{
    struct key_pair *const pair = &running()->pairs[key_hash(secret) % CACHE_ENTRIES];

    if (!pair->known || !keys_equal(pair->secret, secret)) {
        pair->known = true;
        memcpy(pair->secret, secret, NOISE_KEY_BYTES);
        noise_suite_sodium.public_key(secret, pair->key);
    }
    memcpy(key, pair->key, NOISE_KEY_BYTES);
}

static bool dh(const uint8_t secret[NOISE_KEY_BYTES], const uint8_t key[NOISE_KEY_BYTES],
               uint8_t shared[NOISE_KEY_BYTES])
{
    uint8_t own[NOISE_KEY_BYTES];

    public_key(secret, own);
    struct exchange *const exchange =
        &running()->exchanges[(key_hash(own) + key_hash(key)) % CACHE_ENTRIES];
    if (exchange->known && keys_equal(exchange->own, key) && keys_equal(exchange->other, own)) {
        memcpy(shared, exchange->shared, NOISE_KEY_BYTES);
        return true;
    }
    if (!noise_suite_sodium.dh(secret, key, shared))
        return false;
    exchange->known = true;
    memcpy(exchange->own, own, NOISE_KEY_BYTES);
    memcpy(exchange->other, key, NOISE_KEY_BYTES);
    memcpy(exchange->shared, shared, NOISE_KEY_BYTES);
    return true;
}

static enum octo_err init(void *block, size_t size, const struct octo_transport_config *config,
                          octo_time_ns now, struct octo_endpoint **endpoint)
{
    return plain_suite_init(&running()->suite, block, size, config, now, endpoint);
}

const struct octo_transport *curve_create(struct octo_world *world)
{
    struct curve *const curve = octo_arena_alloc(&world->arena, sizeof *curve);

    octo_assert(curve != NULL);
    memset(curve, 0, sizeof *curve);
    curve->transport = octo_transport_noise;
    curve->transport.init = init;
    curve->suite = noise_suite_sodium;
    curve->suite.public_key = public_key;
    curve->suite.dh = dh;
    servers_of(world)->curve = curve;
    return &curve->transport;
}
