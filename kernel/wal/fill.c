/* The contents of a batch:
 *
 * [truncation] [base] [marker for `due`] [entry] [entry] ... zeros to the next sector
 *
 * `due` is the log position at the last record that is durable in both copies. It was noted when
 * that record was put into its batch, because the log in memory may have been truncated since. The
 * first batch after a boot has a truncation record. A base record follows the installation of a
 * snapshot that the log does not reach. */
#include "kernel/wal/wal_state.h"

static bool marker_due(const struct wal_flush *flush)
{
    return !flush->marker_sent || flush->due.sequence > flush->marker_last;
}

static bool heads_wait(const struct wal_flush *flush)
{
    return flush->cut_due || flush->base_due || marker_due(flush);
}

static bool entries_wait(const struct octo_wal *wal)
{
    return wal->flush.submitted_index < octo_wal_last(wal);
}

bool octo_wal_fill_waits(const struct octo_wal *wal)
{
    return heads_wait(&wal->flush) || entries_wait(wal);
}

bool octo_wal_fill_marker(const struct octo_wal *wal)
{
    const struct wal_flush *flush = &wal->flush;

    return marker_due(flush) && !flush->cut_due && !flush->base_due && !entries_wait(wal);
}

/* ---- Room ------------------------------------------------------------------------------------ */

/* Size of the smallest batch that holds the due records, with or without the next entry. */
static uint32_t batch_least(const struct octo_wal *wal, bool with_entry)
{
    const struct wal_flush *flush = &wal->flush;
    const uint32_t heads =
        (flush->cut_due ? 1u : 0u) + (flush->base_due ? 1u : 0u) + (marker_due(flush) ? 1u : 0u);
    uint64_t bytes = (uint64_t)heads * octo_record_bytes(0);
    struct octo_entry entry;

    if (with_entry) {
        const bool found = octo_log_entry(&wal->log, flush->submitted_index + 1, &entry);
        octo_assert(found);
        bytes += octo_record_bytes(octo_entry_payload(entry.kind, entry.size));
    }
    octo_assert(bytes <= wal->config.flush_bytes_max);
    return (uint32_t)octo_align_up(bytes, wal->config.sector_bytes);
}

static uint32_t segment_space(const struct octo_wal *wal)
{
    const struct wal_segments *segments = &wal->segments;

    if (segments->live == 0)
        return 0;
    return segments->items[segments->live - 1].bytes - wal->flush.append_offset;
}

/* Finds space for `bytes` at the end of the log; with `reserve`, not in a segment kept for markers.
 * The log rolls to another segment only when no batch is in flight, since a sync covers one
 * file. */
static bool space_find(struct octo_wal *wal, struct octo_step *step, uint32_t bytes, bool reserve)
{
    if (segment_space(wal) >= bytes && !(reserve && octo_wal_segments_kept(wal)))
        return true;
    return wal->flush.count == 0 && octo_wal_segments_roll(wal, step, bytes, reserve);
}

/* Returns the most bytes that a batch with entries may have, or 0 if the next entry has to wait.
 * The second half of a full disk's last segment is for markers, boots and no-ops. */
static uint32_t batch_most(struct octo_wal *wal)
{
    const struct wal_segments *segments = &wal->segments;
    const uint32_t most = (uint32_t)octo_min_u64(wal->config.flush_bytes_max, segment_space(wal));

    if (!segments->no_space || segments->count > segments->live || wal->stage != OCTO_WAL_READY)
        return most;
    const uint64_t half = wal_sector_start(wal, wal_segment_current(wal)->bytes / 2);
    const uint32_t least = batch_least(wal, true);
    if (wal->flush.append_offset + least <= half)
        return (uint32_t)octo_min_u64(most, half - wal->flush.append_offset);
    const uint32_t next = octo_log_slot(&wal->log, wal->flush.submitted_index + 1)->kind;
    return next == OCTO_ENTRY_NOOP ? least : 0;
}

/* ---- Records --------------------------------------------------------------------------------- */

static void put(struct octo_wal *wal, struct wal_batch *batch, const struct octo_record *record)
{
    octo_assert(octo_record_length(record) <= wal->config.flush_bytes_max - batch->used);
    batch->used += octo_record_encode(batch->buffer + batch->used, record,
                                      wal_record_seed(wal, batch->place + batch->used));
}

static void put_position(struct octo_wal *wal, struct wal_batch *batch, uint8_t type,
                         octo_sequence sequence, const struct octo_position *at,
                         const struct octo_position *watermark)
{
    put(wal, batch,
        &(struct octo_record){
            .type = type,
            .sequence = sequence,
            .index = at->index,
            .term = at->term,
            .chain = at->chain,
            .client = watermark->term,
            .client_sequence = watermark->index,
        });
}

static void put_heads(struct octo_wal *wal, struct wal_batch *batch)
{
    static const struct octo_position none = {0};
    struct wal_flush *flush = &wal->flush;

    if (flush->cut_due) {
        const struct octo_position end = octo_log_position(&wal->log, wal->log.last);
        put_position(wal, batch, OCTO_RECORD_CUT, flush->cut_at, &end, &none);
        flush->cut_due = false;
    }
    if (flush->base_due) {
        /* F2: the sequence is new even if a boot writes this in place of an unmarked record. That
         * may be an entry or an older base, and a later boot would skip this as its duplicate. */
        const octo_sequence sequence = ++flush->submitted;
        put_position(wal, batch, OCTO_RECORD_BASE, sequence, &flush->base_at, &none);
        batch->last = (struct wal_position){sequence, flush->base_at};
        flush->base_due = false;
        flush->base_awaited = sequence;
    }
    if (marker_due(flush)) {
        /* Entries that the marker found at boot covered may be lost, whatever position it names. So
         * when it is rewritten, it carries the high-water mark. */
        const bool of_boot = flush->due.sequence <= wal->scan.marker.sequence;
        const bool below = wal->watermark.index != 0 &&
                           (of_boot || octo_wal_ahead(&wal->watermark, &flush->due.at));
        batch->has_marker = true;
        batch->marker = flush->due.sequence;
        batch->watermark = below ? wal->watermark : none;
        put_position(wal, batch, OCTO_RECORD_MARKER, flush->due.sequence, &flush->due.at,
                     &batch->watermark);
        flush->marker_sent = true;
        flush->marker_last = flush->due.sequence;
    }
}

/* Adds as many waiting entries as fit in `limit` bytes. Entries that recovery found without a
 * marker keep their sequences: if the earlier record survives, a scan skips this one. */
OCTO_FLAT static uint32_t put_entries(struct octo_wal *wal, struct wal_batch *batch, uint32_t limit)
{
    struct wal_flush *flush = &wal->flush;
    const struct octo_log log = wal->log; /* a local copy, which the stores below cannot alias */
    const octo_index last = octo_wal_last(wal);
    octo_index index = flush->submitted_index;
    uint64_t chain = octo_log_chain(&log, index);
    struct octo_entry entry;

    while (index < last && octo_log_entry(&log, index + 1, &entry) &&
           octo_record_bytes(octo_entry_payload(entry.kind, entry.size)) <= limit - batch->used) {
        struct octo_log_slot *slot = octo_log_slot(&log, ++index);
        if (slot->sequence == 0)
            slot->sequence = ++flush->submitted;
        put(wal, batch,
            &(struct octo_record){
                .type = OCTO_RECORD_ENTRY,
                .sequence = slot->sequence,
                .index = index,
                .term = entry.term,
                .chain = chain,
                .kind = entry.kind,
                .client = entry.client,
                .client_sequence = entry.sequence,
                .command = entry.command,
                .size = entry.size,
                .time = entry.time,
            });
        chain = slot->chain;
    }
    const uint32_t count = (uint32_t)(index - flush->submitted_index);
    flush->submitted_index = index;
    if (count > 0)
        batch->last = (struct wal_position){octo_log_sequence(&wal->log, index),
                                            octo_log_position(&wal->log, index)};
    return count;
}

bool octo_wal_fill(struct octo_wal *wal, struct octo_step *step, struct wal_batch *batch)
{
    struct wal_flush *flush = &wal->flush;
    const bool heads = heads_wait(flush);
    bool entries = entries_wait(wal);

    /* A marker does not wait for room for entries. */
    if (entries)
        entries = space_find(wal, step, batch_least(wal, true), wal->stage == OCTO_WAL_READY);
    const uint32_t most = entries ? batch_most(wal) : 0;
    if (most == 0 && (!heads || !space_find(wal, step, batch_least(wal, false), false)))
        return false;

    batch->stage = WAL_BATCH_FILLED;
    batch->placed = true;
    batch->written = 0;
    batch->synced = 0;
    batch->used = 0;
    batch->has_marker = false;
    batch->last = (struct wal_position){0};
    batch->place = octo_segment_place(wal_segment_current(wal)->number, flush->append_offset);
    put_heads(wal, batch);
    if (most != 0 && put_entries(wal, batch, most) > 1)
        octo_step_probe(step, OCTO_MARK_GROUP_COMMIT);
    octo_assert(batch->used > 0);
    batch->bytes = (uint32_t)octo_align_up(batch->used, wal->config.sector_bytes);
    octo_assert(batch->bytes <= segment_space(wal));
    memset(batch->buffer + batch->used, 0, batch->bytes - batch->used);
    flush->append_offset += batch->bytes;
    return true;
}

bool octo_wal_fill_move(struct octo_wal *wal, struct octo_step *step, struct wal_batch *batch,
                        bool alone)
{
    struct wal_flush *flush = &wal->flush;

    if (segment_space(wal) < batch->bytes &&
        !(alone && octo_wal_segments_roll(wal, step, batch->bytes, false)))
        return false;
    batch->place = octo_segment_place(wal_segment_current(wal)->number, flush->append_offset);
    for (uint32_t at = 0; at < batch->used;) {
        struct octo_record record;
        octo_record_view(batch->buffer + at, &record);
        octo_record_stamp(batch->buffer + at, wal_record_seed(wal, batch->place + at));
        at += (uint32_t)octo_record_length(&record);
    }
    flush->append_offset += batch->bytes;
    batch->placed = true;
    return true;
}
