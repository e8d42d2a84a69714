/* Group commit: batches in flight, and how they are retried when the disk fails.
 *
 * A batch is written at the same offset in both log copies. Each copy has one sync in flight at a
 * time, which covers the batches whose writes had completed when it was submitted (K4). A batch is
 * done when it is durable in both copies and all earlier batches are done. Its entries are then
 * *due* a marker, and the marker that it carried is durable. Unless batches_overlap is set, a new
 * batch begins only when the writes of all batches in flight have completed. So one batch is being
 * written while earlier ones are being synced, and new entries accumulate for the next.
 *
 * - F1: A marker covers only records that are durable in both copies.
 * - F2: Records reach the disk in sequence order. An entry gets its sequence when it is put into a
 *   batch, and keeps it wherever that batch is written.
 * - F3: A batch begins on a sector that was never submitted before, in either copy.
 * - F4: All batches in flight lie in one segment.
 *
 * Failures (K8). When any operation fails, the others are awaited, because they still use the
 * buffers. Then every unfinished batch is rewritten whole, in order, at a later offset in both
 * copies. It has the same records and sequences, even for entries truncated meanwhile, with
 * checksums for the new location. The earlier write never counts; if it is readable later, it
 * equals the new one. A batch's marker covers only older records, so it is true in both
 * locations. */
#include "kernel/wal/wal_state.h"

/* The ring has WAL_BATCHES_MAX positions, of which the first batches_max are used. */
static uint32_t place_of(const struct wal_flush *flush, uint32_t number)
{
    const uint32_t place = flush->first + number;

    return place < flush->places ? place : place - flush->places;
}

static struct wal_batch *batch_at(struct wal_flush *flush, uint32_t number)
{
    return &flush->batches[place_of(flush, number)];
}

bool octo_wal_flush_settled(const struct octo_wal *wal)
{
    return wal->flush.count == 0 && !octo_wal_fill_waits(wal);
}

/* ---- Disk operations ------------------------------------------------------------------------- */

OCTO_FLAT static void batch_write(struct octo_wal *wal, struct octo_step *step,
                                  struct wal_batch *batch)
{
    for (uint32_t log_copy = 0; log_copy < WAL_COPIES; log_copy++) {
        const struct octo_disk_op op = {
            .kind = OCTO_DISK_WRITE,
            .file = wal_copy_file(log_copy, wal_segment_current(wal)->number),
            .offset = (uint32_t)batch->place,
            .length = batch->bytes,
            .data = batch->buffer,
        };
        batch->ops[log_copy] = octo_step_disk(step, &op);
    }
    batch->stage = WAL_BATCH_WRITING;
}

/* Writes the filled batches; returns false if one has to wait. */
static bool batches_write(struct octo_wal *wal, struct octo_step *step)
{
    struct wal_flush *flush = &wal->flush;

    for (uint32_t i = 0; i < flush->count; i++) {
        struct wal_batch *batch = batch_at(flush, i);
        if (batch->stage != WAL_BATCH_FILLED)
            continue;
        if (step->now < flush->not_before) {
            octo_step_deadline(step, flush->not_before);
            return false;
        }
        if (!batch->placed && !octo_wal_fill_move(wal, step, batch, i == 0))
            return false;
        batch_write(wal, step, batch);
    }
    return true;
}

OCTO_FLAT static void copies_sync(struct octo_wal *wal, struct octo_step *step)
{
    struct wal_flush *flush = &wal->flush;

    for (uint32_t log_copy = 0; log_copy < WAL_COPIES; log_copy++) {
        struct wal_sync *sync = &flush->syncs[log_copy];
        if (flush->unsynced[log_copy] == 0 || sync->op != 0)
            continue;
        sync->cover = flush->unsynced[log_copy];
        const struct octo_disk_op op = {
            .kind = OCTO_DISK_SYNC,
            .file = wal_copy_file(log_copy, wal_segment_current(wal)->number),
        };
        sync->op = octo_step_disk(step, &op);
    }
}

/* Whether another batch may begin alongside those in flight. A batch that awaits a rewrite must get
 * its location first, because the next batch goes after it. */
static bool may_begin(struct octo_wal *wal)
{
    struct wal_flush *flush = &wal->flush;

    if (flush->count == flush->places)
        return false;
    for (uint32_t i = 0; i < flush->count; i++) {
        const struct wal_batch *batch = batch_at(flush, i);
        if (wal->config.batches_overlap ? batch->stage == WAL_BATCH_FILLED
                                        : batch->written != WAL_BOTH)
            return false;
    }
    return true;
}

/* Returns true if only a marker is pending, and it can wait for the next entry. It waits a fraction
 * of a heartbeat at most. If its entries have not committed without it by then, it is needed for
 * commits, and later markers are written at once. They also are while the leader has more committed
 * entries to send. */
static bool marker_put_off(struct octo_wal *wal, struct octo_step *step)
{
    struct wal_flush *flush = &wal->flush;
    const octo_time_ns until = flush->due_at + wal->config.heartbeat_ns / 8;

    if (!flush->unhurried || flush->behind || wal->stage != OCTO_WAL_READY ||
        wal->watermark.index != 0 || !octo_wal_fill_marker(wal))
        return false;
    if (step->now < until) {
        octo_step_deadline(step, until);
        return true;
    }
    flush->unhurried = flush->committed >= flush->due.at.index;
    return false;
}

void octo_wal_flush_drive(struct octo_wal *wal, struct octo_step *step)
{
    struct wal_flush *flush = &wal->flush;

    if (flush->failed)
        return;
    if (octo_wal_fill_waits(wal) && may_begin(wal) && !marker_put_off(wal, step) &&
        octo_wal_fill(wal, step, batch_at(flush, flush->count))) {
        if (flush->count > 0)
            octo_step_probe(step, OCTO_MARK_PIPELINED);
        flush->count++;
    }
    if (flush->count == 0)
        return;
    /* if the last is not FILLED, none is */
    if (batch_at(flush, flush->count - 1)->stage == WAL_BATCH_FILLED)
        (void)batches_write(wal, step);
    copies_sync(wal, step);
}

bool octo_wal_flush_halfway(struct octo_wal *wal, struct octo_step *step)
{
    if (!step->halfway || (octo_wal_fill_waits(wal) && may_begin(wal)))
        return false;
    copies_sync(wal, step);
    octo_wal_health_pass(wal, step->now);
    return true;
}

/* ---- Completions ----------------------------------------------------------------------------- */

/* Returns the last index, from `index` on, whose record's sequence is at most `most`. Sequences
 * ascend with the index. An entry that replaced a batched one has a higher sequence or none yet, so
 * the search stops there. */
static octo_index reach(const struct octo_wal *wal, octo_index index, octo_sequence most)
{
    if (octo_log_sequence(&wal->log, wal->flush.submitted_index) <= most)
        return wal->flush.submitted_index;
    while (index < wal->flush.submitted_index && octo_log_sequence(&wal->log, index + 1) <= most)
        index++;
    return index;
}

/* Advances `stored` to the entries that are due a marker, and `durable` to those a marker
 * covers. */
static void durable_advance(struct octo_wal *wal)
{
    struct wal_flush *flush = &wal->flush;
    const octo_sequence most = wal->config.marker_lazy ? flush->due.sequence : flush->marked;

    flush->stored = reach(wal, flush->stored, flush->due.sequence);
    flush->durable = reach(wal, flush->durable, most);
    if (flush->durable >= flush->replaced)
        flush->replaced = 0;
}

__attribute__((noinline)) static void batch_done(struct octo_wal *wal, struct octo_step *step,
                                                 const struct wal_batch *batch)
{
    struct wal_flush *flush = &wal->flush;
    const struct wal_position *last = &batch->last;

    if (last->sequence > flush->due.sequence) {
        flush->due = *last;
        flush->due_at = step->now;
    }
    if (flush->due.sequence >= flush->base_awaited)
        flush->base_awaited = 0;
    if (last->sequence != 0 && wal->stage == OCTO_WAL_READY &&
        last->at.index > wal->log.base.index &&
        (!octo_log_has(&wal->log, last->at.index) ||
         octo_log_sequence(&wal->log, last->at.index) != last->sequence))
        octo_step_probe(step, OCTO_MARK_STALE_COMPLETION);
    if (batch->has_marker) {
        octo_assert(batch->marker >= flush->marked);
        flush->marked = batch->marker;
        if (flush->marked_in != (uint32_t)(batch->place >> 32)) {
            flush->marked_in = (uint32_t)(batch->place >> 32);
            if (wal->stage == OCTO_WAL_READY) /* segments may have waited for it */
                (void)octo_wal_reclaim(wal);
        }
        if (wal->watermark.index != 0 &&
            batch->watermark.index == 0) { /* the recovery is now durable */
            octo_step_probe(step, OCTO_MARK_RECOVERED);
            octo_step_trace(step, OCTO_TRACE_RECOVERED, wal->log.last,
                            octo_log_term(&wal->log, wal->log.last), 0, 0);
            wal->watermark = (struct octo_position){0};
        }
    }
    durable_advance(wal);
    /* earlier segments may be reclaimed now */
    if (batch->has_marker && wal->stage == OCTO_WAL_READY)
        (void)octo_wal_reclaim(wal);
}

static void done_take(struct octo_wal *wal, struct octo_step *step)
{
    struct wal_flush *flush = &wal->flush;

    while (flush->count > 0 && batch_at(flush, 0)->synced == WAL_BOTH) {
        const struct wal_batch *batch = batch_at(flush, 0);
        flush->first = place_of(flush, 1);
        flush->count--;
        batch_done(wal, step, batch);
    }
}

static bool idle(struct wal_flush *flush)
{
    for (uint32_t i = 0; i < flush->count; i++) {
        const struct wal_batch *batch = batch_at(flush, i);
        if (batch->ops[WAL_MAIN] != 0 || batch->ops[WAL_RECOVERY] != 0)
            return false;
    }
    return flush->syncs[WAL_MAIN].op == 0 && flush->syncs[WAL_RECOVERY].op == 0;
}

static void all_again(struct octo_wal *wal, struct octo_step *step)
{
    struct wal_flush *flush = &wal->flush;

    octo_step_probe(step, OCTO_MARK_FLUSH_FAILED);
    flush->failed = false;
    memset(flush->unsynced, 0, sizeof flush->unsynced);
    flush->not_before = step->now + wal->config.disk_retry_ns;
    for (uint32_t i = 0; i < flush->count; i++) {
        struct wal_batch *batch = batch_at(flush, i);
        batch->stage = WAL_BATCH_FILLED;
        batch->placed = false;
        batch->written = 0;
        batch->synced = 0;
    }
}

static inline void operation_over(struct octo_wal *wal, struct octo_step *step, enum octo_err err,
                                  enum octo_disk_kind operation, uint32_t log_copy)
{
    struct wal_flush *flush = &wal->flush;

    if (err != OCTO_ERR_OK) {
        flush->failed = true;
        octo_wal_refused(step, err, operation,
                         (enum octo_file_kind)wal_copy_file(log_copy, 0).kind);
    }
    if (!flush->failed) {
        const uint32_t before = flush->count;
        done_take(wal, step);
        step->halfway = flush->count == before;
    } else if (idle(flush)) {
        all_again(wal, step);
    }
}

static void write_over(struct octo_wal *wal, struct octo_step *step, struct wal_batch *batch,
                       uint32_t log_copy, const struct octo_event *event)
{
    const enum octo_err err = octo_wal_result(event, batch->bytes);

    batch->ops[log_copy] = 0;
    if (err == OCTO_ERR_OK) {
        batch->written |= (uint8_t)(1u << log_copy);
        wal->flush.unsynced[log_copy] |= 1u << (batch - wal->flush.batches);
    }
    operation_over(wal, step, err, OCTO_DISK_WRITE, log_copy);
}

static void sync_over(struct octo_wal *wal, struct octo_step *step, uint32_t log_copy,
                      const struct octo_event *event)
{
    struct wal_flush *flush = &wal->flush;
    struct wal_sync *sync = &flush->syncs[log_copy];

    sync->op = 0;
    for (uint32_t i = 0; sync->cover >> i != 0 && event->disk.result == OCTO_ERR_OK; i++) {
        if ((sync->cover & 1u << i) == 0)
            continue;
        flush->batches[i].synced |= (uint8_t)(1u << log_copy);
        flush->unsynced[log_copy] &= ~(1u << i);
    }
    operation_over(wal, step, event->disk.result, OCTO_DISK_SYNC, log_copy);
}

bool octo_wal_flush_completion(struct octo_wal *wal, struct octo_step *step,
                               const struct octo_event *event)
{
    struct wal_flush *flush = &wal->flush;
    const uint64_t id = event->disk.id;

    for (uint32_t log_copy = 0; log_copy < WAL_COPIES; log_copy++) {
        if (id == flush->syncs[log_copy].op) {
            sync_over(wal, step, log_copy, event);
            return true;
        }
    }
    for (uint32_t i = flush->count; i-- > 0;) { /* usually it is the newest */
        struct wal_batch *batch = batch_at(flush, i);
        for (uint32_t log_copy = 0; log_copy < WAL_COPIES; log_copy++) {
            if (id == batch->ops[log_copy]) {
                write_over(wal, step, batch, log_copy, event);
                return true;
            }
        }
    }
    return false;
}

/* ---- Truncation and invariants --------------------------------------------------------------- */

void octo_wal_flush_truncate(struct octo_wal *wal, octo_index from)
{
    struct wal_flush *flush = &wal->flush;

    octo_assert(from >= 1);
    if (from <= flush->submitted_index) {
        const octo_sequence first = octo_log_sequence(&wal->log, from);
        flush->replaced_first =
            flush->replaced != 0 ? octo_min_u64(flush->replaced_first, first) : first;
        flush->replaced = from;
    }
    flush->submitted_index = octo_min_u64(flush->submitted_index, from - 1);
    flush->stored = octo_min_u64(flush->stored, from - 1);
    flush->durable = octo_min_u64(flush->durable, from - 1);
}

void octo_wal_flush_check(const struct octo_wal *wal)
{
    const struct wal_flush *flush = &wal->flush;
    const struct octo_log *log = &wal->log;

    octo_assert(flush->count <= flush->places);
    octo_assert(log->base.index <= flush->durable);
    octo_assert(flush->durable <= flush->stored);
    octo_assert(flush->stored <= flush->submitted_index);
    octo_assert(flush->submitted_index <= log->last);
    octo_assert(octo_log_sequence(log, flush->submitted_index) <= flush->submitted);
    octo_assert(wal->config.marker_lazy || octo_log_sequence(log, flush->durable) <= flush->marked);
    octo_assert(flush->marked <= flush->due.sequence);
    octo_assert(flush->due.sequence <= flush->submitted); /* F1 */
    octo_assert(wal_sector_start(wal, flush->append_offset) == flush->append_offset);
}
