/* The storage of the built-in key-value machine: keys and values in fixed-size cells, a tree of the
 * keys, and a tree of the expiry times. Private to kernel/kv/.
 *
 * Because all cells have the same size, whether something fits depends only on the stored data, and
 * not on the order in which it arrived. A replica that was restored from a snapshot therefore
 * refuses exactly the writes that the others refuse. For the same reason, there is nothing to
 * compact.
 *
 * An expired entry is absent for all functions that find, count or change entries. Its cells are
 * freed a few at a time (octo_kv_store_sweep), or when a write needs them. */
#ifndef OCTO_KERNEL_KV_STORE_H
#define OCTO_KERNEL_KV_STORE_H

#include "kernel/kv/key.h"
#include "kernel/kv/tree.h"

struct kv_store {
    kv_at root;   /* the tree of entries */
    kv_at alarms; /* the tree of expiry times; each weighs 1 */
    struct kv_pool pool;
    uint32_t count : 31; /* entries, expired ones included */
    bool saving : 1;
    uint64_t digest;       /* sum of the entries' digests */
    uint64_t now;          /* ms since 1970; entries that expire by then are absent */
    uint64_t due;          /* the next expiry time, 0 if there is none */
    kv_at kept;            /* the old versions of the entries changed since octo_kv_store_save */
    kv_at watches;         /* the tree of kernel/kv/watch.h */
    uint64_t revision;     /* number of watches ever created */
    uint32_t watch_digest; /* sum of the watches' digests */
    uint32_t image_bytes;  /* size of the entries in a snapshot, modulo 2^32 */
};

/* octo_kv_store_init creates an empty store that may use all of the allocator's remaining
 * memory. */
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

/* octo_kv_store_write sets the key's value to the first `keep` bytes of its current value, followed
 * by `bytes`. It sets the expiry to `when`, which must be later than now, or 0 for never. It
 * creates the entry if there is none, and `keep` must then be 0. If the value does not fit, it
 * changes nothing and returns false. */
bool octo_kv_store_write(struct octo_allocator *allocator, struct kv_store *store,
                         const struct kv_key *key, uint32_t keep, struct kv_bytes bytes,
                         uint64_t when);

/* octo_kv_store_remove removes an existing entry. It never fails, and needs no free cells. */
void octo_kv_store_remove(struct octo_allocator *allocator, struct kv_store *store,
                          const struct kv_key *key);

/* octo_kv_store_reserve frees expired entries, and then evicts watches, until this many cells are
 * free. It returns false if that is impossible. */
bool octo_kv_store_reserve(struct octo_allocator *allocator, struct kv_store *store,
                           uint32_t cells);

/* octo_kv_store_sweep frees some expired entries, the earliest first. */
void octo_kv_store_sweep(struct octo_allocator *allocator, struct kv_store *store);

/* Transactions. After octo_kv_store_save, the old version of every changed entry is kept, and takes
 * up cells. To end the transaction, call octo_kv_store_settle for every key that was written (other
 * keys do no harm), and then octo_kv_store_saved. With `undo` false in both, the changes stay. With
 * `undo` true, they are rolled back. Transactions do not nest. */
void octo_kv_store_save(struct kv_store *store);
void octo_kv_store_settle(struct octo_allocator *allocator, struct kv_store *store,
                          const struct kv_key *key, bool undo);
void octo_kv_store_saved(struct octo_allocator *allocator, struct kv_store *store, bool undo);

/* These access an entry's value. octo_kv_value_read copies `size` bytes of it from `offset` on. */
uint32_t octo_kv_value_size(const struct octo_allocator *allocator, kv_at at);
void octo_kv_value_read(const struct octo_allocator *allocator, kv_at at, uint32_t offset,
                        uint8_t *out, uint32_t size);
bool octo_kv_value_equals(const struct octo_allocator *allocator, kv_at at, struct kv_bytes value);

/* An entry in a snapshot consists of: key size u16; value size u32; if the highest bit of that is
 * set, the expiry time u64 in ms since 1970; key; value. */
#define KV_ENTRY_HEADER_BYTES 6u
#define KV_ENTRY_ALARM_BYTES  8u
#define KV_ENTRY_EXPIRES      (1u << 31)

/* These rebuild the store from a snapshot. octo_kv_draft_new creates an entry outside the tree,
 * with space for a key and a value of these sizes, or returns 0 if it does not fit.
 * octo_kv_draft_write fills in the key and value. octo_kv_draft_enter inserts the entry, or returns
 * false if its key exists already. */
kv_at octo_kv_draft_new(struct octo_allocator *allocator, struct kv_store *store, uint32_t key_size,
                        uint32_t value_size, uint64_t when);
void octo_kv_draft_write(struct octo_allocator *allocator, kv_at at, uint32_t offset,
                         const uint8_t *bytes, uint32_t size);
bool octo_kv_draft_enter(struct octo_allocator *allocator, struct kv_store *store, kv_at at,
                         const struct kv_key *key);

/* octo_kv_draft_append inserts a draft whose key follows all others, in constant time on average.
 * `path` leads from the root along the right edge of the tree, and still does afterwards. */
void octo_kv_draft_append(struct octo_allocator *allocator, struct kv_store *store, kv_at at,
                          const struct kv_key *key, struct kv_path *path);

/* octo_kv_store_check walks the whole store and asserts its invariants; octo_kv_check does so for a
 * context of octo_machine_kv, unless a restore is under way. */
void octo_kv_store_check(const struct octo_allocator *allocator, const struct kv_store *store);
void octo_kv_check(const struct octo_machine_context *context);

/* octo_kv_store_rewind moves the store's time and all expiry times back by `ms`. Afterwards the
 * store may only be written to a snapshot, because its alarms are not reordered. */
void octo_kv_store_rewind(const struct octo_allocator *allocator, struct kv_store *store,
                          uint64_t ms);

#endif
