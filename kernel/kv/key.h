/* Keys and their order. Private to kernel/kv*.c.
 *
 * Keys are in the order of a hash of 63 bits, those of equal hash by their bytes. So a place in the
 * order is a number, and means the same on every replica, whatever keys come and go: SCAN's cursor
 * is one, and a snapshot holds its entries in this order.
 *
 * The hash is SipHash-2-4 (Aumasson and Bernstein 2012) with a fixed key, shifted right by one so
 * that clients may read a cursor as a signed number. It may never change. What it has to withstand
 * is a client who makes many keys of one hash, for those SCAN must return together; that takes
 * trying, 2^32 keys for the first pair. How deep the trees are does not depend on it.
 */
#ifndef OCTO_KERNEL_KV_KEY_H
#define OCTO_KERNEL_KV_KEY_H

#include "kernel/kv/cells.h"

/* A key, and its place. */
struct kv_key {
    struct kv_bytes bytes;
    uint64_t hash;
};

/* The half of the hash that an entry knows of its key. */
#define KV_HASH_UPPER(hash) ((uint32_t)((hash) >> 31))

/* octo_kv_key finds out the place of a key of size bytes, which stay where they are. */
struct kv_key octo_kv_key(const uint8_t *bytes, uint32_t size);

/* octo_kv_key_of copies an entry's key to copy, which has OCTO_KV_CALL_KEY_MAX bytes, and finds out
 * its place. */
struct kv_key octo_kv_key_of(const struct octo_allocator *allocator, kv_at at, uint8_t *copy);

/* octo_kv_key_order says how an entry stands to a key: below 0 before it, 0 it has that key, above
 * 0 after it. */
int octo_kv_key_order(const struct octo_allocator *allocator, kv_at at, const struct kv_key *key);

#endif
