/* The log in memory: entries base + 1 .. last, their payload bytes, and each one's record sequence.
 *
 * Private to kernel/. There are two rings, one of slots and one of payload bytes, so dropping
 * entries at either end moves nothing. A command never wraps around the end of the byte ring. The
 * configuration sets the capacity; nothing is cleared at init.
 *
 * Every step maps several indexes and payload offsets to ring positions, and a division costs as
 * much as dozens of other instructions. So the number of slots is a power of two, and the log keeps
 * the offset at which the oldest command's lap of the byte ring starts. All other commands are in
 * that lap or the next. */
#ifndef OCTO_KERNEL_WAL_LOG_H
#define OCTO_KERNEL_WAL_LOG_H

#include "kernel/config.h"
#include "kernel/base/entry.h"
#include "kernel/memory.h"

/* A log position: an index, its term, and the chain hash of the log up to it. */
struct octo_position {
    octo_index index; /* 0: before the first entry; term and chain are 0 then */
    octo_term term;
    uint64_t chain;
    octo_time_ns time; /* log time at the index; follows from the other fields, so not compared */
};

static inline bool octo_position_equal(const struct octo_position *a, const struct octo_position *b)
{
    return a->index == b->index && a->term == b->term && a->chain == b->chain;
}

struct octo_log_slot {
    octo_term term;
    uint64_t chain;
    octo_sequence sequence; /* of the entry's record on disk; 0: not assigned yet */
    octo_client_id client;
    uint64_t client_sequence;
    uint64_t offset; /* of the command in the stream of bytes: bytes[offset % bytes_max] */
    uint32_t size;
    uint32_t kind;
    octo_time_ns time; /* log time; an entry without one has its predecessor's */
};
static_assert(sizeof(struct octo_log_slot) == 64, "one cache line");

struct octo_log {
    struct octo_position base; /* the last entry dropped from the front */
    octo_index last;           /* equal to base.index: empty */
    octo_index members_last;   /* there is no MEMBERS entry after this index */
    uint32_t entries_max;
    uint32_t overhang; /* extra bytes after the ring; no command is longer */
    uint64_t bytes_max;
    uint64_t slot_mask;
    uint64_t bytes_round; /* first command's offset, rounded down to a multiple of bytes_max */
    uint64_t bytes_end;   /* in the stream: where the next command goes */
    struct octo_log_slot *slots; /* slots[index & slot_mask] */
    uint8_t *bytes;
};

size_t octo_log_bytes(const struct octo_config *config);
void octo_log_init(struct octo_log *log, const struct octo_config *config,
                   struct octo_arena *arena);

/* octo_log_append adds an entry after the last one (entry->index is last + 1; entry->chain is
 * ignored and computed). Copies the command. OCTO_ERR_FULL leaves the log unchanged. */
enum octo_err octo_log_append(struct octo_log *log, const struct octo_entry *entry,
                              octo_sequence sequence) OCTO_MUST_USE;

/* octo_log_fits says whether octo_log_append would succeed after octo_log_truncate(entry->index).
 * entry->index is base + 1 .. last + 1. */
bool octo_log_fits(const struct octo_log *log, const struct octo_entry *entry);

/* octo_log_truncate removes the entries from `from` on (base + 1 .. last + 1). */
void octo_log_truncate(struct octo_log *log, octo_index from);

/* octo_log_compact removes the entries up to index (base .. last). */
void octo_log_compact(struct octo_log *log, octo_index index);

/* octo_log_reset empties the log: it goes on after base. */
void octo_log_reset(struct octo_log *log, const struct octo_position *base);

/* octo_log_entries_limit returns the number of entries at which the log refuses commands. One slot
 * in sixteen is reserved for the no-ops of future leaders, which commit nothing without one. */
static inline uint32_t octo_log_entries_limit(const struct octo_log *log)
{
    return log->entries_max - log->entries_max / 16;
}

/* octo_log_has returns true for base .. last, where term, chain and sequence are known. */
static inline bool octo_log_has(const struct octo_log *log, octo_index index)
{
    return index >= log->base.index && index <= log->last;
}

/* octo_log_slot returns the slot of an entry in the log. */
static inline struct octo_log_slot *octo_log_slot(const struct octo_log *log, octo_index index)
{
    octo_assert(index > log->base.index);
    octo_assert(index <= log->last);
    return &log->slots[index & log->slot_mask];
}

/* These return the term, chain and sequence at an index that the log has (asserted). The sequence
 * of the base is 0. */
static inline octo_term octo_log_term(const struct octo_log *log, octo_index index)
{
    return index == log->base.index ? log->base.term : octo_log_slot(log, index)->term;
}

static inline uint64_t octo_log_chain(const struct octo_log *log, octo_index index)
{
    return index == log->base.index ? log->base.chain : octo_log_slot(log, index)->chain;
}

static inline octo_sequence octo_log_sequence(const struct octo_log *log, octo_index index)
{
    return index == log->base.index ? 0 : octo_log_slot(log, index)->sequence;
}

/* octo_log_time returns the log time at an index that the log has. It never decreases, and is 0 if
 * no entry up to that index carries a time. */
static inline octo_time_ns octo_log_time(const struct octo_log *log, octo_index index)
{
    return index == log->base.index ? log->base.time : octo_log_slot(log, index)->time;
}

/* octo_log_span returns the payload bytes of entries from + 1 .. to (base <= from <= to <=
 * last). */
static inline uint64_t octo_log_span(const struct octo_log *log, octo_index from, octo_index to)
{
    if (from == to)
        return 0;
    const struct octo_log_slot *end = octo_log_slot(log, to);
    return end->offset + end->size - octo_log_slot(log, from + 1)->offset;
}

/* octo_log_used is the span of the whole log. */
static inline uint64_t octo_log_used(const struct octo_log *log)
{
    if (log->last == log->base.index)
        return 0;
    return log->bytes_end - log->slots[(log->base.index + 1) & log->slot_mask].offset;
}

/* octo_log_position returns the position at an index that the log has. */
struct octo_position octo_log_position(const struct octo_log *log, octo_index index);

/* Maps a stream offset, between the first command and the end, to a position in the byte ring. */
static inline uint64_t octo_log_bytes_at(const struct octo_log *log, uint64_t offset)
{
    const uint64_t at = offset - log->bytes_round;

    octo_assert(at < 2 * log->bytes_max);
    return at < log->bytes_max ? at : at - log->bytes_max;
}

/* octo_log_entry fills entry, or returns false if index is at or below the base or past the end.
 * The command points into the log, and is valid until the log is truncated or compacted. */
static inline bool octo_log_entry(const struct octo_log *log, octo_index index,
                                  struct octo_entry *entry)
{
    if (index <= log->base.index || index > log->last)
        return false;
    const struct octo_log_slot *slot = octo_log_slot(log, index);
    *entry = (struct octo_entry){
        .index = index,
        .term = slot->term,
        .chain = slot->chain,
        .kind = (enum octo_entry_kind)slot->kind,
        .client = slot->client,
        .sequence = slot->client_sequence,
        .command = log->bytes + octo_log_bytes_at(log, slot->offset),
        .size = slot->size,
        .time = octo_entry_dated((enum octo_entry_kind)slot->kind) ? slot->time : 0,
    };
    return true;
}

#endif
