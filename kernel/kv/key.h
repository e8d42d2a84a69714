/* Keys and their order. Private to kernel/kv/.
 *
 * Keys are ordered by a 63-bit hash, and those with equal hashes by their bytes. A position in the
 * order is therefore a number, which means the same on every replica, whichever keys are added or
 * removed. SCAN's cursor is such a position, and a snapshot holds its entries in this order.
 *
 * The hash is SipHash-2-4 (Aumasson and Bernstein 2012) with a fixed key, shifted right by one so
 * that clients may read a cursor as a signed number. It must never change. It has to resist a
 * client that creates many keys with the same hash, because SCAN must return those together. That
 * takes brute force: 2^32 keys for the first pair. The depth of the trees does not depend on the
 * hash. */
#ifndef OCTO_KERNEL_KV_KEY_H
#define OCTO_KERNEL_KV_KEY_H

#include "kernel/kv/cells.h"

/* A key and its hash. */
struct kv_key {
    struct kv_bytes bytes;
    uint64_t hash;
};

/* The half of the key's hash that an entry stores. */
#define KV_HASH_UPPER(hash) ((uint32_t)((hash) >> 31))

/* octo_kv_key hashes a key of `size` bytes. The result points to the bytes, and does not copy
 * them. */
struct kv_key octo_kv_key(const uint8_t *bytes, uint32_t size);

/* octo_kv_key_of copies an entry's key to `copy`, which has OCTO_KV_CALL_KEY_MAX bytes, and hashes
 * it. */
struct kv_key octo_kv_key_of(const struct octo_allocator *allocator, kv_at at, uint8_t *copy);

/* octo_kv_key_order compares an entry with a key. The result is negative if the entry comes first,
 * 0 if it has that key, and positive otherwise. */
int octo_kv_key_order(const struct octo_allocator *allocator, kv_at at, const struct kv_key *key);

#endif
