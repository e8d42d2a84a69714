#include "kernel/kv/key.h"

#include "kernel/kv_calls.h"

/* The hash's key is the fractional digits of pi, like the first constants of Blowfish. */
#define HASH_KEY_0 0x243f6a8885a308d3ull
#define HASH_KEY_1 0x13198a2e03707344ull

struct sip {
    uint64_t v0;
    uint64_t v1;
    uint64_t v2;
    uint64_t v3;
};

static inline uint64_t turn(uint64_t word, uint32_t bits)
{
    return word << bits | word >> (64 - bits);
}

static inline void sip_rounds(struct sip *sip, uint32_t rounds)
{
#pragma GCC unroll 4
    for (uint32_t i = 0; i < rounds; i++) {
        sip->v0 += sip->v1;
        sip->v2 += sip->v3;
        sip->v1 = turn(sip->v1, 13) ^ sip->v0;
        sip->v3 = turn(sip->v3, 16) ^ sip->v2;
        sip->v0 = turn(sip->v0, 32);
        sip->v2 += sip->v1;
        sip->v0 += sip->v3;
        sip->v1 = turn(sip->v1, 17) ^ sip->v2;
        sip->v3 = turn(sip->v3, 21) ^ sip->v0;
        sip->v2 = turn(sip->v2, 32);
    }
}

static inline void sip_word(struct sip *sip, uint64_t word)
{
    sip->v3 ^= word;
    sip_rounds(sip, 2);
    sip->v0 ^= word;
}

static uint64_t hash_of(const uint8_t *bytes, uint32_t size)
{
    struct sip sip = {
        HASH_KEY_0 ^ 0x736f6d6570736575ull,
        HASH_KEY_1 ^ 0x646f72616e646f6dull,
        HASH_KEY_0 ^ 0x6c7967656e657261ull,
        HASH_KEY_1 ^ 0x7465646279746573ull,
    };
    uint64_t last = (uint64_t)size << 56;

    for (; size >= 8; size -= 8, bytes += 8)
        sip_word(&sip, octo_get_u64(bytes));
    if (size >= 4) /* two halves, which may overlap */
        last |= octo_get_u32(bytes) | (uint64_t)octo_get_u32(bytes + size - 4) << (8 * (size - 4));
    for (uint32_t i = 0; i < size && size < 4; i++)
        last |= (uint64_t)bytes[i] << (8 * i);
    sip_word(&sip, last);
    sip.v2 ^= 0xff;
    sip_rounds(&sip, 4);
    return (sip.v0 ^ sip.v1 ^ sip.v2 ^ sip.v3) >> 1;
}

struct kv_key octo_kv_key(const uint8_t *bytes, uint32_t size)
{
    return (struct kv_key){{bytes, size}, hash_of(bytes, size)};
}

struct kv_key octo_kv_key_of(const struct octo_allocator *allocator, kv_at at, uint8_t *copy)
{
    const uint32_t size = octo_kv_entry_at(allocator, at)->key_size;
    octo_assert(size <= OCTO_KV_CALL_KEY_MAX);
    octo_kv_chain_read(allocator, at, 0, copy, size);
    return octo_kv_key(copy, size);
}

/* Compares two keys whose hashes have the same upper half. */
__attribute__((noinline)) static int order_in_full(const struct octo_allocator *allocator, kv_at at,
                                                   const struct kv_key *key)
{
    uint8_t copy[OCTO_KV_CALL_KEY_MAX];
    const struct kv_key own = octo_kv_key_of(allocator, at, copy);

    if (own.hash != key->hash)
        return own.hash < key->hash ? -1 : 1;
    const uint32_t common = (uint32_t)octo_min_u64(own.bytes.size, key->bytes.size);
    const int order = common == 0 ? 0 : memcmp(copy, key->bytes.at, common);
    if (order != 0)
        return order;
    return own.bytes.size < key->bytes.size ? -1 : 1;
}

int octo_kv_key_order(const struct octo_allocator *allocator, kv_at at, const struct kv_key *key)
{
    const struct kv_entry *entry = octo_kv_entry_at(allocator, at);
    const uint32_t upper = KV_HASH_UPPER(key->hash);

    if (entry->hash != upper)
        return entry->hash < upper ? -1 : 1;
    if (entry->key_size == key->bytes.size &&
        octo_kv_chain_compare(allocator, at, 0, key->bytes) == 0)
        return 0;
    return order_in_full(allocator, at, key);
}
