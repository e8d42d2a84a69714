/* The log in memory: two rings, one of slots and one of payload bytes. Both ends move in O(1), so
 * nothing here depends on the length of the log.
 *
 * Payloads form a stream that only grows; a stream offset modulo bytes_max is the ring position. A
 * command that passes the end of the ring continues in an overhang, and leaves that many bytes
 * unused at the ring's start. So the capacity does not depend on the ring position, and a log that
 * fits on one node fits on all. */
#include "kernel/wal/log.h"

static uint32_t growth(const struct octo_config *config)
{
    return config->log_growth != 0 ? config->log_growth : 1;
}

/* A power of two. */
static uint64_t slot_count(const struct octo_config *config)
{
    uint64_t count = 1;

    while (count < (uint64_t)growth(config) * config->log_entries_max)
        count *= 2;
    return count;
}

static size_t slots_bytes(const struct octo_config *config)
{
    return slot_count(config) * sizeof(struct octo_log_slot);
}

static uint64_t ring_bytes(const struct octo_config *config)
{
    return octo_max_u64((uint64_t)growth(config) * config->log_bytes_max, OCTO_LIMITS_BYTES);
}

/* No record that a boot can read is longer than read_bytes. */
static uint32_t overhang_bytes(const struct octo_config *config)
{
    return (uint32_t)octo_min_u64(config->read_bytes, ring_bytes(config));
}

static size_t payload_bytes(const struct octo_config *config)
{
    return octo_align_up(ring_bytes(config) + overhang_bytes(config), 64);
}

size_t octo_log_bytes(const struct octo_config *config)
{
    return slots_bytes(config) + payload_bytes(config);
}

void octo_log_init(struct octo_log *log, const struct octo_config *config, struct octo_arena *arena)
{
    *log = (struct octo_log){
        .entries_max = growth(config) * config->log_entries_max,
        .bytes_max = ring_bytes(config),
        .overhang = overhang_bytes(config),
        .slot_mask = slot_count(config) - 1,
        .slots = octo_arena_alloc(arena, slots_bytes(config)),
        .bytes = octo_arena_alloc(arena, payload_bytes(config)),
    };
    octo_assert(log->slots != NULL);
    octo_assert(log->bytes != NULL);
}

/* Where the stream begins; everything before is free. */
static uint64_t stream_first(const struct octo_log *log)
{
    return log->last == log->base.index ? log->bytes_end
                                        : octo_log_slot(log, log->base.index + 1)->offset;
}

bool octo_log_fits(const struct octo_log *log, const struct octo_entry *entry)
{
    const bool cuts = entry->index <= log->last;
    const uint64_t end = cuts ? octo_log_slot(log, entry->index)->offset : log->bytes_end;

    octo_assert(entry->index > log->base.index);
    octo_assert(entry->index <= log->last + 1);
    if (entry->index - log->base.index > log->entries_max || entry->size > log->overhang)
        return false;
    return end + entry->size - stream_first(log) <= log->bytes_max;
}

OCTO_FLAT enum octo_err octo_log_append(struct octo_log *log, const struct octo_entry *entry,
                                        octo_sequence sequence)
{
    octo_assert(entry->index == log->last + 1);
    if (!octo_log_fits(log, entry))
        return OCTO_ERR_FULL;

    const uint64_t offset = log->bytes_end;
    const struct octo_position before = octo_log_position(log, log->last);
    uint8_t *command = log->bytes + octo_log_bytes_at(log, offset);
    struct octo_log_slot *slot = &log->slots[entry->index & log->slot_mask];
    log->bytes_end = offset + entry->size;
    log->last++;
    if (entry->kind == OCTO_ENTRY_MEMBERS)
        log->members_last = octo_max_u64(log->members_last, entry->index);
    *slot = (struct octo_log_slot){
        .term = entry->term,
        .sequence = sequence,
        .client = entry->client,
        .client_sequence = entry->sequence,
        .offset = offset,
        .size = entry->size,
        .kind = (uint32_t)entry->kind,
        .time = octo_entry_dated(entry->kind) ? entry->time : before.time,
    };
    slot->chain = octo_entry_chain(before.chain, entry);
    /* The command may be one that was just truncated out of this very log. */
    if (entry->size > 0)
        memmove(command, entry->command, entry->size);
    return OCTO_ERR_OK;
}

void octo_log_truncate(struct octo_log *log, octo_index from)
{
    octo_assert(from > log->base.index);
    octo_assert(from <= log->last + 1);
    if (from > log->last)
        return;
    log->bytes_end = octo_log_slot(log, from)->offset;
    log->last = from - 1;
}

void octo_log_compact(struct octo_log *log, octo_index index)
{
    log->base = octo_log_position(log, index);
    const uint64_t first = stream_first(log);
    log->bytes_round = first - first % log->bytes_max;
}

void octo_log_reset(struct octo_log *log, const struct octo_position *base)
{
    log->base = *base;
    log->last = base->index;
    log->bytes_round = log->bytes_end - log->bytes_end % log->bytes_max;
}

struct octo_position octo_log_position(const struct octo_log *log, octo_index index)
{
    return (struct octo_position){
        .index = index,
        .term = octo_log_term(log, index),
        .chain = octo_log_chain(log, index),
        .time = octo_log_time(log, index),
    };
}
