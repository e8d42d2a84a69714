/* The key-value machine stores its bytes in chains of fixed-size cells. Private to kernel/kv/.
 *
 * An entry is a chain that holds one string: its key, then its value. Cells come from the machine's
 * allocator and all have the same size, so counting them is enough to know what fits. An entry that
 * expires has one more cell, its alarm, between the first cell and the others. */
#ifndef OCTO_KERNEL_KV_CELLS_H
#define OCTO_KERNEL_KV_CELLS_H

#include "kernel/machine.h"

#define KV_CELL_BYTES 64u

typedef uint32_t kv_at; /* a cell's offset from the allocator, in units; 0 is none */

/* A reference to bytes in memory. */
struct kv_bytes {
    const uint8_t *at;
    uint32_t size;
};

/* The cell counts. The cells own all of the allocator's memory from `first` on. */
struct kv_pool {
    uint32_t first;
    uint32_t used;
    uint32_t max;
    /* The cells of dropped entries do not count as used. New chains take them one at a time. */
    kv_at dropped_tree, dropped_chain;
};

/* The part of a cell that makes it a tree node (kernel/kv/tree.h), plus a few small fields of an
 * entry that fit here. */
struct kv_node {
    kv_at left;
    kv_at right;
    uint32_t total; /* weight of the subtree */
    uint32_t value_size : 24;
    uint32_t tilt : 2;    /* enum kv_tilt */
    uint32_t expires : 1; /* the entry has an alarm */
    uint32_t fresh : 1;   /* it was created since octo_kv_store_save */
};

/* The first cell of a chain: the entry's metadata, and the start of its string. */
struct kv_entry {
    kv_at next;          /* the next cell of the chain */
    struct kv_node node; /* in the tree of keys, with weight 0 */
    uint32_t hash;       /* the upper half of the key's hash */
    uint64_t digest;     /* of key, value and expiry */
    uint16_t key_size;
    uint8_t bytes[30];
};

/* The second cell of an entry that expires. */
struct kv_alarm {
    kv_at next;
    struct kv_node node; /* in the tree of alarms, with weight 1 */
    kv_at entry;
    uint64_t when;   /* ms since 1970, never 0; the entry is absent from then on */
    uint64_t string; /* the digest of key and value without the expiry */
    uint8_t spare[24];
};

/* Any other cell of a chain. */
struct kv_cell {
    kv_at next;
    uint8_t bytes[60];
};

/* octo_kv_bytes_copy is memcpy without a call, for at most one cell. Its two moves may overlap. */
static inline void octo_kv_bytes_copy(uint8_t *to, const uint8_t *from, uint32_t size)
{
#pragma GCC unroll 6
    for (uint32_t move = KV_CELL_BYTES / 2; move > 0; move /= 2) {
        if (size >= move) {
            memcpy(to, from, move);
            memcpy(to + size - move, from + size - move, move);
            return;
        }
    }
}

/* octo_kv_cell_at returns a cell for reading. */
static inline const void *octo_kv_cell_at(const struct octo_allocator *allocator, kv_at at)
{
    const size_t offset = (size_t)at * OCTO_ALLOCATOR_UNIT;

    octo_assert(at != 0);
    octo_assert(at < allocator->used_units || offset < octo_allocator_span(allocator));
    return (const void *)((uintptr_t)allocator + offset);
}

/* octo_kv_cells_prefetch starts to load a cell and its neighbours, which are usually the next cells
 * of its chain. `at` may be 0. */
static inline void octo_kv_cells_prefetch(const struct octo_allocator *allocator, kv_at at,
                                          uint32_t count)
{
    const uintptr_t cell = (uintptr_t)allocator + (size_t)at * OCTO_ALLOCATOR_UNIT;

    for (uint32_t i = 0; i < count; i++)
        __builtin_prefetch((const void *)(cell + i * KV_CELL_BYTES));
}

/* octo_kv_frozen_save copies a cell into the frozen version, unless that has it (frozen.c). */
void octo_kv_frozen_save(const struct octo_allocator *allocator, kv_at at);

/* octo_kv_cell_edit returns a cell for writing. Every change to a cell must go through it. The
 * allocator is only the base of the offsets, so its const does not cover the cells. */
static inline void *octo_kv_cell_edit(const struct octo_allocator *allocator, kv_at at)
{
    if (allocator->frozen != NULL)
        octo_kv_frozen_save(allocator, at);
    return (void *)(uintptr_t)octo_kv_cell_at(allocator, at);
}

static inline const struct kv_entry *octo_kv_entry_at(const struct octo_allocator *allocator,
                                                      kv_at at)
{
    return octo_kv_cell_at(allocator, at);
}

static inline const struct kv_alarm *octo_kv_alarm_at(const struct octo_allocator *allocator,
                                                      kv_at at)
{
    return octo_kv_cell_at(allocator, at);
}

/* octo_kv_when returns when an entry expires, or 0 if it does not. */
static inline uint64_t octo_kv_when(const struct octo_allocator *allocator,
                                    const struct kv_entry *entry)
{
    return entry->node.expires ? octo_kv_alarm_at(allocator, entry->next)->when : 0;
}

/* octo_kv_cells_for returns the number of cells, at least 1, that a string of `size` bytes needs,
 * not counting an alarm. */
uint32_t octo_kv_cells_for(uint32_t size);

/* octo_kv_pool_init creates a pool from all of the allocator's remaining memory.
 * octo_kv_pool_follow extends the pool after the allocator has grown. */
void octo_kv_pool_init(struct kv_pool *pool, const struct octo_allocator *allocator);
void octo_kv_pool_follow(struct kv_pool *pool, const struct octo_allocator *allocator);

/* octo_kv_pool_has returns true if a chain of `now` cells (0: a new one) can be resized to
 * `then`. */
bool octo_kv_pool_has(const struct kv_pool *pool, uint32_t now, uint32_t then);

/* octo_kv_pool_drop releases a tree of entries without visiting them. The caller subtracts their
 * cells from pool->used. */
void octo_kv_pool_drop(const struct octo_allocator *allocator, struct kv_pool *pool, kv_at root);

/* These functions require that the pool has enough free cells:
 * - octo_kv_chain_new creates a chain of `count` zeroed cells.
 * - octo_kv_chain_resize resizes the string's part of a chain to `count` cells, at least 1. New
 *   cells are zeroed.
 * - octo_kv_chain_alarm adds or removes the chain's alarm. An alarm that is removed must have left
 *   the tree of alarms.
 * - octo_kv_chain_free frees the whole chain. */
kv_at octo_kv_chain_new(struct octo_allocator *allocator, struct kv_pool *pool, uint32_t count);
void octo_kv_chain_resize(struct octo_allocator *allocator, struct kv_pool *pool, kv_at at,
                          uint32_t count);
void octo_kv_chain_alarm(struct octo_allocator *allocator, struct kv_pool *pool, kv_at at,
                         uint64_t when);
void octo_kv_chain_free(struct octo_allocator *allocator, struct kv_pool *pool, kv_at at);

/* octo_kv_chain_cells counts a chain's cells, its alarm included. */
uint32_t octo_kv_chain_cells(const struct octo_allocator *allocator, kv_at at);

/* These work on the string from `offset` on, and the range must end within the chain's cells.
 * octo_kv_chain_compare is memcmp of the string with `bytes`. octo_kv_chain_copy copies the first
 * `size` bytes of another chain. */
void octo_kv_chain_write(const struct octo_allocator *allocator, kv_at at, uint32_t offset,
                         struct kv_bytes bytes);
void octo_kv_chain_read(const struct octo_allocator *allocator, kv_at at, uint32_t offset,
                        uint8_t *out, uint32_t size);
int octo_kv_chain_compare(const struct octo_allocator *allocator, kv_at at, uint32_t offset,
                          struct kv_bytes bytes);
void octo_kv_chain_copy(const struct octo_allocator *allocator, kv_at to, kv_at from,
                        uint32_t size);

/* octo_kv_chain_digest hashes an entry's key and value. octo_kv_digest_until mixes the expiry time
 * into that hash. */
uint64_t octo_kv_chain_digest(const struct octo_allocator *allocator, kv_at at);
uint64_t octo_kv_digest_until(uint64_t string, uint64_t when);

#endif
