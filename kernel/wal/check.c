/* The invariants of the log that are too many to assert in every step. */
#include "kernel/wal/scan.h"

static void reader_check(const struct wal_reader *reader)
{
    octo_assert(reader->have <= reader->want);
    octo_assert(reader->active || (reader->op == 0 && !reader->probing));
    octo_assert(!reader->active || (reader->have < reader->want && !reader->ended));
    octo_assert(!reader->missing || reader->ended);
    octo_assert(!reader->behind || reader->given > 0);
    octo_assert(reader->failures > 0 || (!reader->probing && !reader->probes.answered));
}

/* ---- The scan -------------------------------------------------------------------------------- */

/* Each pass starts over, so all that it knows comes from the records that it has reached. */
static void findings_check(const struct octo_wal *wal)
{
    const struct wal_scan *scan = &wal->scan;

    octo_assert(scan->base_sequence <= scan->accepted && scan->accepted <= scan->seen);
    octo_assert(scan->unreached.sequence <= scan->stranded && scan->stranded <= scan->seen);
    octo_assert(scan->passed <= scan->seen && scan->marker.sequence <= scan->seen);
    octo_assert(scan->marked == (scan->marker_copies != 0));
    octo_assert(scan->marked || (scan->marker.sequence == 0 && scan->marker.at.index == 0));
    octo_assert(!scan->lost && (!scan->rescan || scan->cut_count > 0));
    octo_assert(octo_log_sequence(&wal->log, wal->log.last) <= scan->accepted);
    if (scan->used) {
        octo_assert(scan->used_segment <= scan->segment);
    } else {
        octo_assert(scan->seen == 0 && !scan->marked && !scan->rescan);
        octo_assert(scan->watermark.index == 0 && scan->other_last == 0);
        octo_assert(scan->lacked == OCTO_NEVER && (scan->edge == 0) == (scan->dark == 0));
    }
    if (scan->segment == 0 && scan->base == 0 && scan->rereads == 0 && wal->readers[0].active)
        octo_assert(!scan->used && !scan->torn && scan->dark == 0);
}

static void window_check(const struct octo_wal *wal)
{
    const struct wal_scan *scan = &wal->scan;
    const struct wal_repair *repair = &scan->repair;

    octo_assert(wal_sector_start(wal, scan->base) == scan->base);
    octo_assert(wal_sector_start(wal, scan->window_at) == scan->base);
    octo_assert(scan->window_at <= scan->taken && scan->window_at <= scan->at);
    octo_assert(scan->filled <= wal->config.read_bytes);
    octo_assert(scan->rereads > 0 || (!scan->confirmed && scan->doubted == OCTO_NEVER));
    octo_assert(repair->busy || repair->op == 0);
    octo_assert(!repair->busy || (scan->repairing && scan->window_over));
    octo_assert(wal->end.reading || !(wal->end.readers[0].active || wal->end.readers[1].active));
    if (scan->base == 0 && !scan->window_over)
        octo_assert(repair->touched == 0 && repair->copies_made == 0 && repair->failures == 0);
}

/* ---- Writing --------------------------------------------------------------------------------- */

/* A file is live, spare, old or being prepared, and only one of these. */
static void segments_check(const struct octo_wal *wal)
{
    const struct wal_segments *segments = &wal->segments;
    const struct wal_prepare *prepare = &segments->prepare;

    octo_assert(segments->live <= segments->count);
    for (uint32_t i = 0; i < segments->count; i++) {
        const struct wal_segment *segment = &segments->items[i];
        octo_assert(segment->number <
                    (i + 1 < segments->count ? segment[1].number : segments->next_number));
        octo_assert(wal_sector_start(wal, segment->bytes) == segment->bytes);
        octo_assert(i < segments->live || segment->bytes >= wal->config.segment_bytes);
        for (uint32_t old = 0; old < segments->old_count; old++)
            octo_assert(segments->old[old] != segment->number);
    }
    if (prepare->mode == WAL_PREPARE_NONE) {
        octo_assert(prepare->op == 0);
        return;
    }
    octo_assert(prepare->number < segments->next_number);
    octo_assert(prepare->mode == WAL_PREPARE_AGAIN ||
                (prepare->from != 0) == (prepare->mode == WAL_PREPARE_RECYCLE));
    for (uint32_t old = 0; old < segments->old_count; old++)
        octo_assert(segments->old[old] != prepare->number && segments->old[old] != prepare->from);
}

static void batches_check(const struct octo_wal *wal)
{
    const struct wal_flush *flush = &wal->flush;
    uint32_t unsynced[WAL_COPIES] = {0};
    uint64_t end = 0;

    for (uint32_t i = 0; i < flush->count; i++) {
        const uint32_t place = (flush->first + i) % flush->places;
        const struct wal_batch *batch = &flush->batches[place];
        octo_assert((batch->synced & ~batch->written) == 0);
        octo_assert(batch->stage == WAL_BATCH_WRITING ? batch->placed : batch->written == 0);
        octo_assert(batch->bytes == octo_align_up(batch->used, wal->config.sector_bytes));
        octo_assert(batch->last.sequence <= flush->submitted);
        octo_assert(!batch->has_marker || batch->marker <= flush->due.sequence); /* F1 */
        octo_assert(!batch->placed || batch->place >= end);                      /* F3 */
        end = batch->placed ? batch->place + batch->bytes : end;
        for (uint32_t log_copy = 0; log_copy < WAL_COPIES; log_copy++)
            unsynced[log_copy] |= ((uint32_t)(batch->written ^ batch->synced) >> log_copy & 1)
                                  << place;
    }
    octo_assert(memcmp(unsynced, flush->unsynced, sizeof unsynced) == 0);
    octo_assert(flush->count > 0 || !flush->failed);
    octo_assert(flush->replaced == 0 || flush->durable < flush->replaced);
    octo_assert(flush->base_awaited == 0 || flush->base_awaited > flush->due.sequence);
    octo_assert(wal->stage != OCTO_WAL_READY || !flush->cut_due);
}

/* ---- Reading back ---------------------------------------------------------------------------- */

static void past_check(const struct octo_wal *wal)
{
    const struct wal_past *past = &wal->past;

    if (!octo_wal_retains(wal))
        return;
    octo_assert(past->first > wal->segments.reclaimed);
    octo_assert(past->known == octo_max_u64(past->after.index, wal->log.base.index));
    octo_assert(past->run_count == 0 || past->runs[0].first == past->after.index + 1);
    for (uint32_t i = 1; i < past->run_count; i++)
        octo_assert(past->runs[i - 1].first < past->runs[i].first &&
                    past->runs[i - 1].term < past->runs[i].term);
    octo_assert(past->from.next <= past->later.next);
    octo_assert(past->waiter == 0 || past->waiter != past->reader);
    octo_assert(!past->rescued && !past->lost);
}

void octo_wal_deep_check(const struct octo_wal *wal)
{
    octo_wal_check(wal);
    if (wal->stage == OCTO_WAL_FAILED)
        return;
    for (uint32_t log_copy = 0; log_copy < WAL_COPIES; log_copy++) {
        reader_check(&wal->readers[log_copy]);
        reader_check(&wal->end.readers[log_copy]);
    }
    octo_assert(wal->boot.op == 0 || wal->boot.stage == WAL_BOOT_FORMAT);
    octo_assert(wal->votes.op == 0 || wal->votes.stage != WAL_VOTE_IDLE);
    if (wal->boot.stage == WAL_BOOT_SCAN && wal->segments.count > 0) {
        findings_check(wal);
        window_check(wal);
    } else if (wal->boot.stage >= WAL_BOOT_TAIL) {
        segments_check(wal);
        batches_check(wal);
        past_check(wal);
    }
}
