/* The log in memory: entries base + 1 .. last, their payload bytes, and the physical sequence of
 * each.
 *
 * Private to kernel/. Two rings, one of slots and one of payload bytes: dropping entries at either
 * end moves nothing. A command is never split over the end of the bytes. Capacity is the
 * configuration's; nothing is cleared at init.
 *
 * Where an index, or an offset in the stream of payload, stands in its ring is a remainder. Every
 * step asks for several, and a division takes as long as dozens of other instructions: so there is
 * a power of two of slots, and the start of the round that the oldest command is in is kept: all
 * others are in that one or in the next.
 */
#ifndef OCTO_KERNEL_WAL_LOG_H
#define OCTO_KERNEL_WAL_LOG_H

#include "kernel/config.h"
#include "kernel/base/entry.h"
#include "kernel/memory.h"

/* A place in a log: its last index, the term there, and the chain, which stands for all before it.
 */
struct octo_position {
    octo_index index; /* 0: before the first entry; term and chain are 0 then */
    octo_term term;
    uint64_t chain;
    octo_time_ns time; /* log time there: a function of the others, and not compared */
};

static inline bool octo_position_equal(const struct octo_position *a, const struct octo_position *b)
{
    return a->index == b->index && a->term == b->term && a->chain == b->chain;
}

struct octo_log_slot {
    octo_term term;
    uint64_t chain;
    octo_sequence sequence; /* of the record that holds it on disk; 0: it has none yet */
    octo_client_id client;
    uint64_t client_sequence;
    uint64_t offset; /* of the command in the stream of bytes: bytes[offset % bytes_max] */
    uint32_t size;
    uint32_t kind;
    octo_time_ns time; /* log time: the entry's own, or that of the one before if it has none */
};
_Static_assert(sizeof(struct octo_log_slot) == 64, "one cache line");

struct octo_log {
    struct octo_position base; /* of what was dropped at the front */
    octo_index last;           /* equal to base.index: empty */
    octo_index members_last;   /* no MEMBERS entry stands after it */
    uint32_t entries_max;
    uint32_t overhang; /* bytes behind the ring; no command is longer */
    uint64_t bytes_max;
    uint64_t slot_mask;
    uint64_t bytes_round;        /* a multiple of bytes_max: the last one up to the first command */
    uint64_t bytes_end;          /* in the stream: where the next command goes */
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

/* octo_log_entries_limit: with so many entries the log takes no more commands. A slot in sixteen is
 * kept for the no-ops of leaders to come: without one they commit nothing. */
static inline uint32_t octo_log_entries_limit(const struct octo_log *log)
{
    return log->entries_max - log->entries_max / 16;
}

/* octo_log_has: whether term, chain and sequence of index are known: base .. last. */
static inline bool octo_log_has(const struct octo_log *log, octo_index index)
{
    return index >= log->base.index && index <= log->last;
}

/* octo_log_slot is that of an entry which the log has. */
static inline struct octo_log_slot *octo_log_slot(const struct octo_log *log, octo_index index)
{
    octo_assert(index > log->base.index);
    octo_assert(index <= log->last);
    return &log->slots[index & log->slot_mask];
}

/* octo_log_term, octo_log_chain, octo_log_sequence of an index that the log has (asserted). The
 * base has no sequence: 0. */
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

/* octo_log_time is the log time as of an index that the log has: never falling; 0: no entry up to
 * there carries one. */
static inline octo_time_ns octo_log_time(const struct octo_log *log, octo_index index)
{
    return index == log->base.index ? log->base.time : octo_log_slot(log, index)->time;
}

/* octo_log_span is how much of bytes_max the entries from + 1 .. to take (base <= from <= to <=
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

/* octo_log_position is the place at an index that the log has. */
struct octo_position octo_log_position(const struct octo_log *log, octo_index index);

/* Where in the ring of bytes an offset of the stream is, from the first command to the end. */
static inline uint64_t octo_log_bytes_at(const struct octo_log *log, uint64_t offset)
{
    const uint64_t at = offset - log->bytes_round;

    octo_assert(at < 2 * log->bytes_max);
    return at < log->bytes_max ? at : at - log->bytes_max;
}

/* octo_log_entry fills entry, or returns false: at or below the base, above the end. The command
 * points into the log until it is truncated or compacted. */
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
