/* Tables in the oracles' arena, and their hashes. Private to oracle/: memory.c, hash.c, chains.c.
 */
#ifndef OCTO_ORACLE_TABLE_H
#define OCTO_ORACLE_TABLE_H

#include "oracle/oracle.h"

#define ORACLE_CHUNK_ITEMS 256u

/* A growing array whose items never move. New items are not initialized. */
struct oracle_table {
    uint64_t first; /* The items before this one do not exist. */
    void **chunks;
    uint32_t chunk_count;
    uint32_t chunks_max;
    uint32_t item_bytes;
};

static inline void *oracle_table_at(const struct oracle_table *table, uint64_t item)
{
    item -= table->first;
    return (uint8_t *)table->chunks[item / ORACLE_CHUNK_ITEMS] +
           (item % ORACLE_CHUNK_ITEMS) * table->item_bytes;
}

/* oracle_table_init creates an empty table that is expected to hold items_max items, but may grow
 * beyond that. It returns false if the arena is full. oracle_table_reserve allocates the items [0,
 * count). If memory runs out, it returns false and the oracles stop as undecided. oracle_table_grow
 * is its slow path. */
bool oracle_table_init(struct octo_oracles *oracles, struct oracle_table *table,
                       uint32_t item_bytes, uint64_t items_max) OCTO_MUST_USE;
bool oracle_table_grow(struct octo_oracles *oracles, struct oracle_table *table,
                       uint64_t count) OCTO_MUST_USE;
OCTO_MUST_USE static inline bool oracle_table_reserve(struct octo_oracles *oracles,
                                                      struct oracle_table *table, uint64_t count)
{
    return table->first + (uint64_t)table->chunk_count * ORACLE_CHUNK_ITEMS >= count ||
           oracle_table_grow(oracles, table, count);
}

/* oracle_keep copies bytes to permanent memory. If memory runs out, it returns NULL and the oracles
 * stop as undecided. */
const uint8_t *oracle_keep(struct octo_oracles *oracles, const uint8_t *bytes,
                           uint32_t size) OCTO_MUST_USE;

/* oracle_space grows the array at *items to at least `want` items, and preserves its contents. If
 * memory runs out, it returns false and the oracles stop as undecided. */
bool oracle_space(struct octo_oracles *oracles, void *items, uint32_t *capacity, uint64_t want,
                  uint32_t item_bytes) OCTO_MUST_USE;

/* oracle_memory_full stops the oracles with the verdict undecided. */
void oracle_memory_full(struct octo_oracles *oracles);

uint64_t oracle_hash(const void *bytes, size_t size, uint64_t seed);

/* oracle_chain computes the chain hash of docs/internals/formats.md, which covers an entry and its
 * whole prefix. */
uint64_t oracle_chain(uint64_t previous, const struct octo_entry *entry);

/* oracle_chain_kept is oracle_chain with a cache, because the same entry appears in every node's
 * memory and on its disk. An entry that is identical to one of the newest is not hashed again.
 * oracle_chains_create returns NULL if the arena is full. */
struct oracle_chains *oracle_chains_create(struct octo_arena *arena) OCTO_MUST_USE;
uint64_t oracle_chain_kept(struct oracle_chains *chains, uint64_t previous,
                           const struct octo_entry *entry);

#endif
