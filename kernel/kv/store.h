/* The storage of the built-in key-value machine: keys and values in equal cells, keys in order, and
 * what expires in the order of time.
 *
 * Private to kernel/kv*.c. Whether something fits depends on what is stored alone, not on the order
 * in which it came, because all cells are equal: a replica that was restored from a snapshot
 * refuses exactly what the others refuse. For the same reason there is nothing to compact.
 *
 * An entry that has expired is absent for all that find, count or change; its cells are freed a few
 * at a time (octo_kv_store_sweep), or when there is no room without them.
 */
#ifndef OCTO_KERNEL_KV_STORE_H
#define OCTO_KERNEL_KV_STORE_H

#include "kernel/kv/key.h"
#include "kernel/kv/tree.h"

struct kv_store {
    kv_at root;   /* of the entries */
    kv_at alarms; /* of those that expire; each weighs 1 */
    struct kv_pool pool;
    uint32_t count : 31; /* entries, expired ones included */
    bool saving : 1;
    uint64_t digest;       /* sum of the entries' digests */
    uint64_t now;          /* ms since 1970: what expires by then is absent */
    uint64_t due;          /* when the next one expires, 0 if none does */
    kv_at kept;            /* since octo_kv_store_save: what was changed, as it was */
    kv_at watches;         /* This is the tree of kernel/kv/watch.h. */
    uint64_t revision;     /* This counts the watches that were ever created. */
    uint32_t watch_digest; /* This is the sum of the digests of the watches. */
    uint32_t image_bytes;  /* The entries take this much in a snapshot, modulo 2^32. */
};

/* octo_kv_store_init makes an empty store that may use all that is left of the allocator. */
void octo_kv_store_init(struct kv_store *store, const struct octo_allocator *allocator);

/* octo_kv_store_find returns the entry with key, 0 if there is none; octo_kv_store_count counts the
 * entries. */
kv_at octo_kv_store_find(const struct octo_allocator *allocator, const struct kv_store *store,
                         const struct kv_key *key);
uint32_t octo_kv_store_count(const struct octo_allocator *allocator, const struct kv_store *store);

/* octo_kv_store_prefetch brings the entries of up to KV_PREFETCH_KEYS keys, and the paths to them,
 * into the CPU's caches. It changes nothing. The searches advance together, so that their cache
 * misses overlap. */
#define KV_PREFETCH_KEYS 32u
void octo_kv_store_prefetch(const struct octo_allocator *allocator, const struct kv_store *store,
                            const struct kv_key *keys, uint32_t count);

/* octo_kv_store_write makes the first `keep` bytes of the present value, then bytes, the value of
 * key, and `when` (later than now, or 0: never) its expiry. It creates the entry if there is none;
 * keep is then 0. False, and nothing changed, if there is no room. */
bool octo_kv_store_write(struct octo_allocator *allocator, struct kv_store *store,
                         const struct kv_key *key, uint32_t keep, struct kv_bytes bytes,
                         uint64_t when);

/* octo_kv_store_remove removes an existing entry. It never fails, and takes no room. */
void octo_kv_store_remove(struct octo_allocator *allocator, struct kv_store *store,
                          const struct kv_key *key);

/* octo_kv_store_reserve frees expired entries, and then evicts watches, until this many cells are
 * free. It returns false if that is impossible. */
bool octo_kv_store_reserve(struct octo_allocator *allocator, struct kv_store *store,
                           uint32_t cells);

/* octo_kv_store_sweep frees some of what has expired, the earliest first. */
void octo_kv_store_sweep(struct octo_allocator *allocator, struct kv_store *store);

/* Undoing. From octo_kv_store_save on, whatever is changed is kept as it was, and takes room. Then
 * either octo_kv_store_settle with undo false for every key that was written (others do no harm)
 * and octo_kv_store_saved: all stays as it is now; or both with undo true: all is as it was. Calls
 * do not nest. */
void octo_kv_store_save(struct kv_store *store);
void octo_kv_store_settle(struct octo_allocator *allocator, struct kv_store *store,
                          const struct kv_key *key, bool undo);
void octo_kv_store_saved(struct octo_allocator *allocator, struct kv_store *store, bool undo);

/* What an entry holds. octo_kv_value_read copies size bytes of the value from offset on. */
uint32_t octo_kv_value_size(const struct octo_allocator *allocator, kv_at at);
void octo_kv_value_read(const struct octo_allocator *allocator, kv_at at, uint32_t offset,
                        uint8_t *out, uint32_t size);
bool octo_kv_value_equals(const struct octo_allocator *allocator, kv_at at, struct kv_bytes value);

/* An entry in a snapshot: key size u16, value size u32; if that has its highest bit, when the entry
 * expires u64, ms since 1970; key, value. */
#define KV_ENTRY_HEADER_BYTES 6u
#define KV_ENTRY_ALARM_BYTES  8u
#define KV_ENTRY_EXPIRES      (1u << 31)

/* Rebuilding from an image. octo_kv_draft_new makes an entry outside of the order with room for a
 * key and a value of these sizes (0 if there is none); octo_kv_draft_write fills in key and value;
 * octo_kv_draft_enter enters it, unless its key is there already: then false. */
kv_at octo_kv_draft_new(struct octo_allocator *allocator, struct kv_store *store, uint32_t key_size,
                        uint32_t value_size, uint64_t when);
void octo_kv_draft_write(struct octo_allocator *allocator, kv_at at, uint32_t offset,
                         const uint8_t *bytes, uint32_t size);
bool octo_kv_draft_enter(struct octo_allocator *allocator, struct kv_store *store, kv_at at,
                         const struct kv_key *key);

/* octo_kv_draft_append enters a draft whose key follows all others, in constant time on average.
 * `path` leads from the root along the right edge of the tree, and still does afterwards. */
void octo_kv_draft_append(struct octo_allocator *allocator, struct kv_store *store, kv_at at,
                          const struct kv_key *key, struct kv_path *path);

/* octo_kv_store_check walks the whole store and asserts its invariants; octo_kv_check does so for a
 * context of octo_machine_kv, unless a restore is under way. */
void octo_kv_store_check(const struct octo_allocator *allocator, const struct kv_store *store);
void octo_kv_check(const struct octo_machine_context *context);

#endif
