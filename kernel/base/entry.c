/* The names of entry kinds, and the chain hash that ties an entry to its prefix. */
#include "kernel/base/entry.h"

#define XXH_INLINE_ALL
#include <xxhash.h>

/* docs/internals/formats.md, "Chain": term, kind, client, client sequence, and a log time if there
 * is one. */
#define CHAIN_HEADER_BYTES (32u + OCTO_LOG_TIME_BYTES)
#define CHAIN_ONCE_BYTES   512u /* hashed in one call up to this size: streaming starts slowly */

const char *octo_entry_kind_text(enum octo_entry_kind kind)
{
    switch (kind) {
#define KIND_TEXT(name, value, text) \
    case OCTO_ENTRY_##name:          \
        return text;
        OCTO_ENTRIES(KIND_TEXT)
#undef KIND_TEXT
    }
    return "unknown";
}

/* Returns the header's size. */
static uint32_t chain_header(uint8_t *at, const struct octo_entry *entry)
{
    octo_put_u64(at, entry->term);
    octo_put_u64(at + 8, (uint64_t)entry->kind);
    octo_put_u64(at + 16, entry->client);
    octo_put_u64(at + 24, entry->sequence);
    if (octo_entry_dated(entry->kind))
        octo_put_u64(at + 32, entry->time);
    return 32 + octo_entry_payload(entry->kind, 0);
}

/* Streaming gives the value of hashing header and command as one piece, without the copy. */
__attribute__((noinline)) static uint64_t chain_long(uint64_t previous,
                                                     const struct octo_entry *entry)
{
    uint8_t header[CHAIN_HEADER_BYTES];
    const uint32_t header_bytes = chain_header(header, entry);
    XXH3_state_t state;

    XXH3_INITSTATE(&state);
    XXH3_64bits_reset_withSeed(&state, previous);
    XXH3_64bits_update(&state, header, header_bytes);
    XXH3_64bits_update(&state, entry->command, entry->size);
    return XXH3_64bits_digest(&state);
}

uint64_t octo_entry_chain(uint64_t previous, const struct octo_entry *entry)
{
    uint8_t bytes[CHAIN_ONCE_BYTES];

    if (entry->size > CHAIN_ONCE_BYTES - CHAIN_HEADER_BYTES)
        return chain_long(previous, entry);
    const uint32_t header_bytes = chain_header(bytes, entry);
    if (entry->size > 0)
        memcpy(bytes + header_bytes, entry->command, entry->size);
    return XXH3_64bits_withSeed(bytes, header_bytes + entry->size, previous);
}
