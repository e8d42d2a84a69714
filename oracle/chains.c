/* A cache of the chain hashes of the newest entries, together with all their inputs. */
#include "oracle/oracle_state.h"

#define KEPT_COUNT         256u
#define KEPT_COMMAND_BYTES 456u /* longer commands are rare, and are not cached */

struct kept_entry {
    uint64_t chain;
    uint64_t previous;
    octo_term term;
    octo_client_id client;
    uint64_t sequence;
    octo_time_ns time;
    uint32_t kind;
    uint32_t size; /* 0: the slot is free */
    uint8_t command[KEPT_COMMAND_BYTES];
};

struct oracle_chains {
    struct kept_entry entries[KEPT_COUNT]; /* by index */
};

struct oracle_chains *oracle_chains_create(struct octo_arena *arena)
{
    struct oracle_chains *chains = octo_arena_alloc(arena, sizeof *chains);

    for (uint32_t i = 0; chains != NULL && i < KEPT_COUNT; i++)
        memset(&chains->entries[i], 0, offsetof(struct kept_entry, command));
    return chains;
}

__attribute__((noinline)) static uint64_t chain_keep(struct kept_entry *kept, uint64_t previous,
                                                     const struct octo_entry *entry)
{
    const uint64_t chain = oracle_chain(previous, entry);

    if (entry->size == 0 || entry->size > KEPT_COMMAND_BYTES)
        return chain;
    kept->chain = chain;
    kept->previous = previous;
    kept->term = entry->term;
    kept->client = entry->client;
    kept->sequence = entry->sequence;
    kept->time = entry->time;
    kept->kind = entry->kind;
    kept->size = entry->size;
    memmove(kept->command, entry->command, entry->size); /* not memcpy, as in oracle_chain */
    return chain;
}

uint64_t oracle_chain_kept(struct oracle_chains *chains, uint64_t previous,
                           const struct octo_entry *entry)
{
    struct kept_entry *kept = &chains->entries[entry->index % KEPT_COUNT];

    if (kept->previous == previous && kept->term == entry->term && kept->client == entry->client &&
        kept->sequence == entry->sequence && kept->time == entry->time &&
        kept->kind == entry->kind && kept->size == entry->size && entry->size > 0 &&
        memcmp(kept->command, entry->command, entry->size) == 0)
        return kept->chain;
    return chain_keep(kept, previous, entry);
}
