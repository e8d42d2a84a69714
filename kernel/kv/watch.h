/* Watches tell a transaction whether a key has changed since WATCH. Private to kernel/kv/.
 *
 * A watch is one cell that says: "the key with this hash has not been written since this revision".
 * WATCH creates it, all clients that watch the key share it, and a write removes it. Expiry and
 * FLUSHDB do not visit it. They make the key absent, and the watch records whether it was present.
 *
 * Losing a watch is always safe, because that only aborts a transaction. Watches therefore belong
 * to no session, and are evicted when there are too many or a write needs their memory.
 */
#ifndef OCTO_KERNEL_KV_WATCH_H
#define OCTO_KERNEL_KV_WATCH_H

#include "kernel/kv/frozen.h"

/* In a snapshot, a watch is its hash u64, and its revision times two u64, plus one if present. */
#define KV_WATCH_BYTES 16u

/* octo_kv_watch_end removes the watch of a key, if there is one. */
void octo_kv_watch_end(struct octo_allocator *allocator, struct kv_store *store, uint64_t hash);

/* octo_kv_watch_evict removes one watch, which the logical state selects. There must be one. */
void octo_kv_watch_evict(struct octo_allocator *allocator, struct kv_store *store);

/* octo_kv_watch_encode writes the watch at a position in the order of the hashes.
 * octo_kv_watch_restore appends one, and returns MALFORMED or FULL if it cannot. */
void octo_kv_watch_encode(const struct kv_view *view, uint32_t position,
                          uint8_t bytes[KV_WATCH_BYTES]);
enum octo_err octo_kv_watch_restore(struct octo_allocator *allocator, struct kv_store *store,
                                    const uint8_t bytes[KV_WATCH_BYTES]) OCTO_MUST_USE;

/* octo_kv_watches_check asserts the invariants of the watches, and returns their number. */
uint32_t octo_kv_watches_check(const struct octo_allocator *allocator,
                               const struct kv_store *store);

#endif
