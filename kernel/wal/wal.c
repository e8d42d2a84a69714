/* The durable log's entry points. wal.h has their contracts, and wal_state.h lists the files. */
#include "kernel/wal/scan.h"

/* ---- Memory ---------------------------------------------------------------------------------- */

static size_t rounded(size_t bytes)
{
    return octo_align_up(bytes, 64);
}

static size_t lacking_bytes(const struct octo_config *config)
{
    return config->read_bytes / config->sector_bytes;
}

/* A boot reads into two batch buffers, even if batches_max is smaller (end.c). */
static uint32_t batch_buffers(const struct octo_config *config)
{
    return (uint32_t)octo_max_u64(config->batches_max, WAL_COPIES);
}

/* Includes padding to align the buffers to a sector within the node's block. A host whose block is
 * sector-aligned can then write them with direct I/O. */
static size_t batches_bytes(const struct octo_config *config)
{
    return (size_t)batch_buffers(config) * config->flush_bytes_max + config->sector_bytes;
}

size_t octo_wal_bytes(const struct octo_config *config)
{
    return rounded(sizeof(struct octo_wal)) + octo_log_bytes(config) +
           rounded(config->sector_bytes) +                               /* identity */
           rounded(OCTO_VOTE_SLOTS * config->sector_bytes) +             /* vote */
           batches_bytes(config) +                                       /* batches */
           rounded(wal_files_max(config) * sizeof(struct wal_segment)) + /* segments */
           rounded(wal_files_max(config) * sizeof(uint32_t)) +           /* old ones */
           2 * rounded(lacking_bytes(config)) +                          /* scan */
           WAL_COPIES * rounded(config->read_bytes);                     /* likewise */
}

static uint8_t *buffer_take(struct octo_arena *arena, size_t bytes)
{
    uint8_t *buffer = octo_arena_alloc(arena, rounded(bytes));

    octo_assert(buffer != NULL);
    return buffer;
}

struct octo_wal *octo_wal_init(const struct octo_config *config, struct octo_arena *arena)
{
    struct octo_wal *wal = octo_arena_alloc(arena, rounded(sizeof *wal));

    octo_assert(wal != NULL);
    memset(wal, 0, sizeof *wal);
    wal->config = *config;
    wal->grain = config->sector_bytes;
    octo_log_init(&wal->log, config, arena);
    wal->boot.identity = buffer_take(arena, config->sector_bytes);
    wal->votes.buffer = buffer_take(arena, OCTO_VOTE_SLOTS * config->sector_bytes);
    wal->flush.places = config->batches_max;
    const size_t gap = octo_align_up(arena->used, config->sector_bytes) - arena->used;
    uint8_t *const batches = buffer_take(arena, batches_bytes(config)) + gap;
    for (uint32_t i = 0; i < batch_buffers(config); i++)
        wal->flush.batches[i].buffer = batches + (size_t)i * config->flush_bytes_max;
    wal->segments.items =
        (void *)buffer_take(arena, wal_files_max(config) * sizeof(struct wal_segment));
    wal->segments.old = (void *)buffer_take(arena, wal_files_max(config) * sizeof(uint32_t));
    wal->scan.lacking = buffer_take(arena, lacking_bytes(config));
    wal->scan.unread = buffer_take(arena, lacking_bytes(config));
    for (uint32_t log_copy = 0; log_copy < WAL_COPIES; log_copy++)
        wal->scan.buffers[log_copy] = buffer_take(arena, config->read_bytes);
    return wal;
}

/* ---- Events ---------------------------------------------------------------------------------- */

void octo_wal_refused(struct octo_step *step, enum octo_err err, enum octo_disk_kind operation,
                      enum octo_file_kind file)
{
    octo_step_trace(step, OCTO_TRACE_DISK_ERROR, (uint64_t) - (int64_t)err, (uint64_t)operation,
                    (uint64_t)file, 0);
}

enum octo_err octo_wal_result(const struct octo_event *event, uint32_t length)
{
    if (event->disk.result == OCTO_ERR_OK && event->disk.length != length)
        return OCTO_ERR_IO;
    return event->disk.result;
}

void octo_wal_fail(struct octo_wal *wal, enum octo_err reason)
{
    octo_assert(reason != OCTO_ERR_OK);
    if (wal->stage == OCTO_WAL_FAILED)
        return;
    wal->stage = OCTO_WAL_FAILED;
    wal->reason = reason;
}

/* Passes the completion to the part that submitted the operation; false if there is none. */
static bool completion_route(struct octo_wal *wal, struct octo_step *step,
                             const struct octo_event *event)
{
    const uint64_t id = event->disk.id;

    if (id == 0)
        return false;
    if (octo_wal_flush_completion(wal, step, event))
        return true;
    for (uint32_t i = 0; i < WAL_COPIES; i++) {
        struct wal_reader *reader =
            id == wal->readers[i].op ? &wal->readers[i] : &wal->end.readers[i];
        if (id == reader->op) {
            octo_wal_reader_completion(step, reader, event);
            return true;
        }
    }
    if (id == wal->votes.op)
        octo_wal_votes_completion(wal, step, event);
    else if (id == wal->segments.prepare.op)
        octo_wal_segments_completion(wal, step, event);
    else if (id == wal->boot.op)
        octo_wal_boot_completion(wal, step, event);
    else if (id == wal->scan.repair.op)
        octo_wal_repair_completion(wal, step, event);
    else
        return false;
    return true;
}

static void compact_trace(const struct octo_wal *wal, struct octo_step *step, uint32_t segments)
{
    octo_step_trace(step, OCTO_TRACE_COMPACT, wal->log.base.index, wal->log.base.term, segments, 0);
}

/* Drops the entries up to `keep`; returns false if there are none. Entries that are not durable yet
 * must still be written from memory, and are dropped as soon as they are durable. That cannot wait
 * for the next snapshot: a log that filled up during a disk stall takes no entries, so none may
 * come. */
static bool log_drop(struct octo_wal *wal)
{
    const octo_index index = octo_min_u64(wal->keep, wal->flush.durable);

    if (index <= wal->log.base.index)
        return false;
    octo_wal_past_note(wal, index);
    octo_log_compact(&wal->log, index);
    return true;
}

bool octo_wal_completion(struct octo_wal *wal, struct octo_step *step,
                         const struct octo_event *event)
{
    octo_assert(event->kind == OCTO_EVENT_DISK);
    if (wal->stage == OCTO_WAL_FAILED || !completion_route(wal, step, event))
        return false;
    if (step->halfway && wal->stage == OCTO_WAL_READY)
        return true; /* only the state of a batch has changed */
    if (wal->stage == OCTO_WAL_OPENING || wal->stage == OCTO_WAL_RECOVERING)
        octo_wal_boot_advance(wal, step);
    if (wal->stage == OCTO_WAL_READY && log_drop(wal))
        compact_trace(wal, step, octo_wal_reclaim(wal));
    octo_wal_check(wal);
    return true;
}

void octo_wal_flush(struct octo_wal *wal, struct octo_step *step)
{
    if (wal->stage == OCTO_WAL_IDLE || wal->stage == OCTO_WAL_FAILED)
        return;
    if (wal->stage != OCTO_WAL_READY) {
        for (uint32_t i = 0; i < WAL_COPIES; i++)
            octo_wal_reader_drive(step, &wal->readers[i]);
        for (uint32_t i = 0; i < WAL_COPIES && wal->end.reading; i++)
            octo_wal_reader_drive(step, &wal->end.readers[i]);
        octo_wal_boot_drive(wal, step);
        octo_wal_repair_drive(wal, step);
    }
    octo_wal_votes_drive(wal, step);
    if (wal->boot.stage >= WAL_BOOT_TAIL) { /* before that the log in memory is incomplete */
        octo_wal_flush_drive(wal, step);
        octo_wal_segments_drive(wal, step);
    }
    if (wal->stage != OCTO_WAL_READY)
        return;
    octo_wal_health_look(wal, step->now);
    if (octo_wal_past_drive(wal, step))
        compact_trace(wal, step, octo_wal_reclaim(wal));
}

/* ---- The log --------------------------------------------------------------------------------- */

__attribute__((noinline)) static enum octo_err replace(struct octo_wal *wal,
                                                       const struct octo_entry *entry)
{
    if (!octo_log_fits(&wal->log, entry))
        return OCTO_ERR_FULL;
    octo_wal_flush_truncate(wal, entry->index);
    octo_log_truncate(&wal->log, entry->index);
    const enum octo_err err = octo_log_append(&wal->log, entry, 0);
    octo_assert(err == OCTO_ERR_OK);
    octo_wal_flush_check(wal);
    return OCTO_ERR_OK;
}

enum octo_err octo_wal_append(struct octo_wal *wal, const struct octo_entry *entry)
{
    struct octo_log *log = &wal->log;

    octo_assert(wal->stage == OCTO_WAL_READY);
    octo_wal_fetched_drop(wal); /* the leader's entries take precedence */
    octo_assert(entry->index > log->base.index);
    octo_assert(entry->index <= log->last + 1);
    if (entry->size > wal->config.command_bytes_max)
        return OCTO_ERR_FULL;
    return entry->index > log->last ? octo_log_append(log, entry, 0) : replace(wal, entry);
}

/* When no more segments are available, this space is reserved for commands that free space.
 * Deletions make the next snapshot smaller, and that snapshot releases segments. */
static uint64_t reserve_bytes(const struct octo_wal *wal, bool frees)
{
    return frees ? 0 : wal->config.segment_bytes / 4;
}

/* octo_wal_space for the case that no more segments are available. */
__attribute__((noinline)) static bool space_left(const struct octo_wal *wal, uint32_t size,
                                                 bool frees)
{
    uint64_t bytes = octo_record_bytes(size);
    struct octo_entry entry;
    for (octo_index i = wal->flush.submitted_index + 1; octo_log_entry(&wal->log, i, &entry); i++)
        bytes += octo_record_bytes(octo_entry_payload(entry.kind, entry.size));
    return bytes + wal->config.sector_bytes + reserve_bytes(wal, frees) <=
           octo_wal_segments_space(wal);
}

bool octo_wal_space(const struct octo_wal *wal, uint32_t size, bool frees)
{
    return (!wal->segments.no_space &&
            wal->segments.live + WAL_SPARES < wal->config.segments_max) ||
           space_left(wal, size, frees);
}

/* Returns the last sequence that the snapshot makes unnecessary. Segments are needed from the first
 * live entry above the snapshot on. Also, after a crash, the entries that the newest marker covers
 * must be either present or visibly replaced. */
static octo_sequence covered_by(const struct octo_wal *wal, octo_index snapshot)
{
    const struct octo_log *log = &wal->log;
    octo_sequence needed = wal->flush.submitted + 1;

    if (wal->flush.base_awaited != 0)
        return 0;
    if (snapshot < log->last && octo_log_sequence(log, snapshot + 1) != 0)
        needed = octo_log_sequence(log, snapshot + 1);
    if (wal->flush.replaced != 0)
        needed = octo_min_u64(needed, wal->flush.replaced_first);
    return needed - 1;
}

bool octo_wal_pressed(const struct octo_wal *wal, octo_index index)
{
    if (!wal->segments.no_space && 2 * wal->segments.live <= wal->config.segments_max)
        return false;
    return octo_wal_segments_covered(wal, covered_by(wal, index)) > 0;
}

bool octo_wal_frees(const struct octo_wal *wal, octo_index index, uint64_t bytes)
{
    const uint64_t each = wal->config.segment_bytes;

    return wal->segments.live * each >= bytes &&
           octo_wal_segments_covered(wal, covered_by(wal, index)) * each >=
               octo_wal_segments_covered(wal, covered_by(wal, wal->snapshot)) * each + bytes;
}

/* Until the base record is durable, only the installed snapshot holds these entries, and its loss
 * would go undetected. */
octo_index octo_wal_durable(const struct octo_wal *wal)
{
    return wal->flush.base_awaited != 0 ? 0 : wal->flush.durable;
}

octo_index octo_wal_stored(const struct octo_wal *wal)
{
    return wal->flush.base_awaited != 0 ? 0 : wal->flush.stored;
}

void octo_wal_committed(struct octo_wal *wal, octo_index index)
{
    wal->flush.unhurried = wal->flush.unhurried || index > wal->flush.durable;
    wal->flush.committed = index;
}

void octo_wal_behind(struct octo_wal *wal, bool behind)
{
    wal->flush.behind = behind;
}

/* ---- Snapshots ------------------------------------------------------------------------------- */

uint32_t octo_wal_reclaim(struct octo_wal *wal)
{
    octo_sequence sequence = covered_by(wal, wal->snapshot);

    if (wal->past.kept)
        sequence = octo_min_u64(sequence, wal->past.first - 1);
    return octo_wal_segments_reclaim(wal, sequence);
}

void octo_wal_compact(struct octo_wal *wal, struct octo_step *step, octo_index snapshot,
                      octo_index keep)
{
    octo_assert(wal->stage == OCTO_WAL_READY);
    octo_assert(octo_log_has(&wal->log, snapshot));
    octo_assert(keep <= snapshot);
    wal->snapshot = octo_max_u64(wal->snapshot, snapshot);
    wal->keep = octo_max_u64(wal->keep, keep);
    (void)log_drop(wal);
    compact_trace(wal, step, octo_wal_reclaim(wal));
}

void octo_wal_install(struct octo_wal *wal, struct octo_step *step,
                      const struct octo_position *snapshot)
{
    struct octo_log *log = &wal->log;
    struct wal_flush *flush = &wal->flush;

    octo_assert(wal->stage == OCTO_WAL_READY);
    octo_wal_fetched_drop(wal);
    octo_assert(snapshot->index >= log->base.index);
    if (octo_log_has(log, snapshot->index) &&
        octo_log_chain(log, snapshot->index) == snapshot->chain) {
        octo_wal_compact(wal, step, snapshot->index, snapshot->index);
        return;
    }
    wal->past.over = true;
    octo_log_reset(log, snapshot);
    flush->submitted_index = log->last;
    flush->stored = log->last;
    flush->durable = log->last;
    flush->replaced = 0;
    flush->base_due = true;
    flush->base_awaited = OCTO_NEVER;
    flush->base_at = *snapshot;
    wal->snapshot = snapshot->index;
    compact_trace(wal, step, octo_wal_reclaim(wal));
    octo_wal_flush_check(wal);
}

/* ---- Loss ------------------------------------------------------------------------------------ */

bool octo_wal_ahead(const struct octo_position *a, const struct octo_position *b)
{
    return a->term > b->term || (a->term == b->term && a->index > b->index);
}

bool octo_wal_watermark(const struct octo_wal *wal, struct octo_position *watermark)
{
    *watermark = wal->watermark;
    if (wal->watermark.index == 0)
        return false;
    const struct octo_position end = octo_log_position(&wal->log, octo_wal_last(wal));
    return octo_wal_ahead(&wal->watermark, &end);
}

void octo_wal_watermark_learn(struct octo_wal *wal, const struct octo_position *bound)
{
    octo_assert(wal->stage == OCTO_WAL_READY);
    octo_assert(wal->watermark.index == OCTO_WATERMARK_UNKNOWN);
    wal->watermark = *bound;
    wal->flush.marker_sent = false; /* Of two markers with one sequence, the later one counts. */
}

struct octo_position octo_wal_vote_position(const struct octo_wal *wal)
{
    struct octo_position watermark;

    return octo_wal_watermark(wal, &watermark) ? watermark
                                               : octo_log_position(&wal->log, octo_wal_last(wal));
}

void octo_wal_fetched_drop(struct octo_wal *wal)
{
    if (wal->unproven != 0)
        octo_log_truncate(&wal->log, wal->unproven);
    wal->unproven = 0;
}

enum octo_err octo_wal_fetched(struct octo_wal *wal, const struct octo_entry *entry)
{
    const struct octo_position *watermark = &wal->watermark;

    octo_assert(wal->stage == OCTO_WAL_READY);
    octo_assert(entry->index == wal->log.last + 1);
    if (entry->index > watermark->index || watermark->chain == 0)
        return OCTO_ERR_RANGE;
    if (entry->size > wal->config.command_bytes_max ||
        octo_log_append(&wal->log, entry, 0) != OCTO_ERR_OK)
        return OCTO_ERR_FULL;
    if (wal->unproven == 0)
        wal->unproven = entry->index;
    if (entry->index < watermark->index)
        return OCTO_ERR_OK;
    if (octo_log_chain(&wal->log, entry->index) != watermark->chain) {
        octo_wal_fetched_drop(wal);
        return OCTO_ERR_RANGE;
    }
    wal->unproven = 0;
    return OCTO_ERR_OK;
}

/* ---- Term and vote --------------------------------------------------------------------------- */

void octo_wal_set_vote(struct octo_wal *wal, octo_term term, octo_node_id vote)
{
    struct wal_votes *votes = &wal->votes;

    octo_assert(wal->stage == OCTO_WAL_READY);
    octo_assert(term >= votes->term);
    octo_assert(term > votes->term || votes->vote == 0 || votes->vote == vote);
    votes->term = term;
    votes->vote = vote;
}

/* ---- State ----------------------------------------------------------------------------------- */

enum octo_err octo_wal_reason(const struct octo_wal *wal)
{
    return wal->reason;
}

const struct octo_limits *octo_wal_limits(const struct octo_wal *wal)
{
    return &wal->boot.own.limits;
}

void octo_wal_check(const struct octo_wal *wal)
{
    octo_assert(wal->log.last - wal->log.base.index <= wal->log.entries_max);
    octo_assert((wal->stage == OCTO_WAL_FAILED) == (wal->reason != OCTO_ERR_OK));
    octo_assert(wal->stage != OCTO_WAL_READY || wal->boot.stage == WAL_BOOT_DONE);
    octo_wal_votes_check(wal);
    if (wal->stage != OCTO_WAL_FAILED && wal->boot.stage >= WAL_BOOT_TAIL)
        octo_wal_flush_check(wal);
}
