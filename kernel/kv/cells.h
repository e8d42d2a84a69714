/* Chains of equal cells: how the key-value machine keeps its bytes. Private to kernel/kv*.c.
 *
 * An entry is a chain that holds one string: its key, then its value. Cells come from the machine's
 * allocator, all of one size, so that counting them is enough to know what fits. An entry that
 * expires has one cell more, its alarm, between the first cell and the others.
 */
#ifndef OCTO_KERNEL_KV_CELLS_H
#define OCTO_KERNEL_KV_CELLS_H

#include "kernel/machine.h"

#define KV_CELL_BYTES 64u

typedef uint32_t
    kv_at; /* where a cell stands: its offset from the allocator, in units; 0 is none */

/* Bytes where they stand in memory. */
struct kv_bytes {
    const uint8_t *at;
    uint32_t size;
};

/* How many cells there are. What there is of the allocator from `first` on is theirs. */
struct kv_pool {
    uint32_t first;
    uint32_t used;
    uint32_t max;
    /* The cells of dropped entries do not count as used. New chains take them one at a time. */
    kv_at dropped_tree, dropped_chain;
};

/* What makes a cell a node of a tree (kernel/kv/tree.h), and some small things of an entry that
 * have room here. */
struct kv_node {
    kv_at left;
    kv_at right;
    uint32_t total; /* weight of the subtree */
    uint32_t value_size : 24;
    uint32_t tilt : 2;    /* enum kv_tilt */
    uint32_t expires : 1; /* the entry has an alarm */
    uint32_t fresh : 1;   /* it was made since octo_kv_store_save */
};

/* The first cell of a chain: what is known of the entry, and the string's beginning. */
struct kv_entry {
    kv_at next;          /* cell of the chain */
    struct kv_node node; /* among the keys; it weighs nothing */
    uint32_t hash;       /* the upper half of the key's */
    uint64_t digest;     /* of key, value and expiry */
    uint16_t key_size;
    uint8_t bytes[30];
};

/* The second cell of an entry that expires. */
struct kv_alarm {
    kv_at next;
    struct kv_node node; /* among the alarms; each weighs 1 */
    kv_at entry;
    uint64_t when;   /* ms since 1970: from then on the entry is absent; not 0 */
    uint64_t string; /* the digest of key and value by themselves */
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

/* octo_kv_cells_for is the number of cells of a chain with a string of size bytes, without an
 * alarm; 1 or more. */
uint32_t octo_kv_cells_for(uint32_t size);

/* octo_kv_pool_init makes a pool of all that is left of the allocator; octo_kv_pool_follow sees
 * that the allocator has become larger. */
void octo_kv_pool_init(struct kv_pool *pool, const struct octo_allocator *allocator);
void octo_kv_pool_follow(struct kv_pool *pool, const struct octo_allocator *allocator);

/* octo_kv_pool_has says whether a chain of `now` cells (0: none yet) can become one of `then`. */
bool octo_kv_pool_has(const struct kv_pool *pool, uint32_t now, uint32_t then);

/* octo_kv_pool_drop gives up a tree of entries without visiting them. The caller subtracts their
 * cells from pool->used. */
void octo_kv_pool_drop(const struct octo_allocator *allocator, struct kv_pool *pool, kv_at root);

/* octo_kv_chain_new makes a chain of count zeroed cells; octo_kv_chain_resize makes the string's
 * part of a chain count cells long (1 or more), new ones zeroed; octo_kv_chain_alarm gives the
 * chain an alarm or takes it away (that must not be in the tree of alarms any more);
 * octo_kv_chain_free gives all of it back. There must be room. */
kv_at octo_kv_chain_new(struct octo_allocator *allocator, struct kv_pool *pool, uint32_t count);
void octo_kv_chain_resize(struct octo_allocator *allocator, struct kv_pool *pool, kv_at at,
                          uint32_t count);
void octo_kv_chain_alarm(struct octo_allocator *allocator, struct kv_pool *pool, kv_at at,
                         uint64_t when);
void octo_kv_chain_free(struct octo_allocator *allocator, struct kv_pool *pool, kv_at at);

/* octo_kv_chain_cells counts a chain's cells, its alarm included. */
uint32_t octo_kv_chain_cells(const struct octo_allocator *allocator, kv_at at);

/* These work on the string from offset on; it must end within the chain's cells. compare is memcmp
 * of the string with bytes; copy takes the first size bytes of another chain. */
void octo_kv_chain_write(const struct octo_allocator *allocator, kv_at at, uint32_t offset,
                         struct kv_bytes bytes);
void octo_kv_chain_read(const struct octo_allocator *allocator, kv_at at, uint32_t offset,
                        uint8_t *out, uint32_t size);
int octo_kv_chain_compare(const struct octo_allocator *allocator, kv_at at, uint32_t offset,
                          struct kv_bytes bytes);
void octo_kv_chain_copy(const struct octo_allocator *allocator, kv_at to, kv_at from,
                        uint32_t size);

/* octo_kv_chain_digest is a hash of an entry's key and value; octo_kv_digest_until makes it one of
 * its expiry as well. */
uint64_t octo_kv_chain_digest(const struct octo_allocator *allocator, kv_at at);
uint64_t octo_kv_digest_until(uint64_t string, uint64_t when);

#endif
