/* Recovery builds the log in memory from the records of both log copies (docs/internals/formats.md,
 * "What the records mean"; docs/internals/log.md has the argument).
 *
 * The log begins after the current snapshot. Records arrive in disk order, each from whichever copy
 * has it intact. A record's chain decides whether it belongs to the log. The chain hashes the whole
 * prefix, so a record that connects is right, whatever is missing or superfluous before it. A
 * sequence only says which of two records is later.
 *
 * Let m be the sequence of the newest valid marker and p its position. Every record up to m was
 * once durable in both copies. So if the log does not reach p, and no later record truncated it,
 * acknowledged entries are lost. The log then ends before the first of them, and p becomes the
 * high-water mark (`watermark`).
 *
 * The tail, the live records above m, may be readable without being durable, after a killed process
 * or a failed sync. It is rewritten with its old sequences and then covered by a marker; only then
 * is the log READY. A crash meanwhile leaves the old records, the new ones or a mixture, which give
 * the same log or one with a shorter tail. */
#include "kernel/wal/scan.h"

void octo_wal_recovery_start(struct octo_wal *wal)
{
    struct wal_scan *scan = &wal->scan;

    octo_log_reset(&wal->log, &scan->snapshot);
    scan->accepted = 0;
    scan->seen = 0;
    scan->base_sequence = 0;
    scan->marked = false;
    scan->marker = (struct wal_position){0};
    scan->watermark = (struct octo_position){0};
    scan->marker_copies = 0;
    scan->used = false;
    scan->edge = 0;
    scan->dark = 0;
    scan->torn = false;
    scan->shortened = false;
    scan->lost = false;
    scan->stranded = 0;
    scan->unreached = (struct wal_position){0};
    scan->passed = 0;
    scan->other_last = 0;
    scan->rescan = false;
}

/* ---- Records --------------------------------------------------------------------------------- */

/* Whether a later truncation record has voided this record, which has reappeared since. */
static bool is_void(const struct wal_scan *scan, octo_sequence sequence, uint64_t place)
{
    for (uint32_t i = 0; i < scan->cut_count; i++) {
        if (place < scan->cuts[i].place && sequence > scan->cuts[i].sequence)
            return true;
    }
    return false;
}

static void log_empty(struct octo_wal *wal, octo_sequence sequence)
{
    octo_log_truncate(&wal->log, wal->log.base.index + 1);
    wal->scan.accepted = sequence;
    wal->scan.base_sequence = sequence;
}

/* A leader's snapshot may have replaced a log, and a crash may have come before the base record was
 * written. The scan tracks that other log beside the real one, from the snapshot's index on, where
 * its chain differs from the snapshot's. */
static void other_found(struct wal_scan *scan, const struct octo_record *record)
{
    struct octo_entry entry = octo_record_entry(record);
    const struct octo_position *snapshot = &scan->snapshot;
    octo_index *last = &scan->other_last;

    if (entry.index < snapshot->index)
        return;
    entry.chain = octo_entry_chain(record->chain, &entry);
    if (entry.index == snapshot->index && entry.chain != snapshot->chain) {
        *last = entry.index;
        scan->other[*last % WAL_OTHER_MAX] = entry.chain;
        return;
    }
    if (entry.index == snapshot->index + 1 && record->chain != snapshot->chain) {
        *last = snapshot->index;
        scan->other[*last % WAL_OTHER_MAX] = record->chain;
    }
    if (entry.index <= snapshot->index || entry.index > *last + 1 ||
        entry.index + WAL_OTHER_MAX <= *last + 2 ||
        scan->other[(entry.index - 1) % WAL_OTHER_MAX] != record->chain)
        return;
    *last = entry.index;
    scan->other[*last % WAL_OTHER_MAX] = entry.chain;
}

/* Whether the newest marker refers to that other log. Its chain identifies the whole log. */
static bool other_was_marked(const struct wal_scan *scan)
{
    const struct octo_position *at = &scan->marker.at;

    if (scan->snapshot.index != 0 && at->index == scan->snapshot.index)
        return at->chain != scan->snapshot.chain;
    return at->index > scan->snapshot.index && at->index <= scan->other_last &&
           at->index + WAL_OTHER_MAX > scan->other_last &&
           at->chain == scan->other[at->index % WAL_OTHER_MAX];
}

/* The log ended at `index` after the record `sequence`, which is not accepted. An entry record
 * extends the log by one at most, so n records have replaced nothing that lies n before that. */
static void records_pass(struct wal_scan *scan, octo_sequence sequence, octo_index index)
{
    if (scan->passed <= scan->accepted) {
        scan->passed = scan->accepted;
        scan->spared = index;
    }
    if (sequence <= scan->passed)
        return;
    scan->spared = octo_min_u64(scan->spared, index - octo_min_u64(index, sequence - scan->passed));
    scan->passed = sequence;
}

static void unreached_found(struct wal_scan *scan, const struct octo_record *record)
{
    const struct octo_entry entry = octo_record_entry(record);

    records_pass(scan, record->sequence, record->index);
    if (record->sequence > scan->unreached.sequence)
        scan->unreached = (struct wal_position){record->sequence,
                                                {.index = entry.index,
                                                 .term = entry.term,
                                                 .chain = octo_entry_chain(record->chain, &entry)}};
}

static void entry_found(struct octo_wal *wal, const struct octo_record *record)
{
    struct wal_scan *scan = &wal->scan;
    struct octo_log *log = &wal->log;

    if (record->sequence <= scan->accepted)
        return;
    if (record->index <= log->base.index) {
        other_found(scan, record);
        log_empty(wal, record->sequence);
        return;
    }
    if (record->index > log->last + 1 || record->chain != octo_log_chain(log, record->index - 1)) {
        other_found(scan, record);
        unreached_found(scan, record);
        scan->stranded = octo_max_u64(scan->stranded, record->sequence);
        scan->torn = true;
        return;
    }
    const struct octo_entry entry = octo_record_entry(record);
    octo_log_truncate(log, record->index);
    if (octo_log_append(log, &entry, record->sequence) != OCTO_ERR_OK) {
        octo_wal_fail(wal, OCTO_ERR_FULL); /* written with a larger configured log */
        return;
    }
    scan->accepted = record->sequence;
    scan->torn = false;
}

static void watermark_raise(struct octo_position *watermark, const struct octo_position *to)
{
    if (octo_wal_ahead(to, watermark))
        *watermark = *to;
}

/* A tail is kept because its marker may have been lost. After a gap it cannot be kept, so it raises
 * the high-water mark instead. */
static void marked_owed(const struct wal_scan *scan, struct octo_position *watermark)
{
    watermark_raise(watermark, &scan->marker.at);
    if (scan->unreached.sequence > octo_max_u64(scan->accepted, scan->marker.sequence))
        watermark_raise(watermark, &scan->unreached.at);
}

/* The log cannot continue from its base, so the high-water mark must cover all entries read so
 * far. */
static void log_owed(const struct octo_wal *wal, struct octo_position *watermark)
{
    const struct octo_position end = octo_log_position(&wal->log, wal->log.last);

    watermark_raise(watermark, &end);
    marked_owed(&wal->scan, watermark);
}

/* A base record above the log's base means that the log continued from a snapshot that is now
 * missing. One that the current snapshot covers means that it continues from there after all. A
 * boot that has lost a snapshot writes a lower base, and a crash may keep that record but lose the
 * marker with the high-water mark. */
static void base_found(struct octo_wal *wal, const struct octo_record *record)
{
    const struct octo_position base = {
        .index = record->index, .term = record->term, .chain = record->chain};
    const struct octo_position *snapshot = &wal->scan.snapshot;

    if (record->sequence <= wal->scan.accepted)
        return;
    if (base.index < wal->log.base.index)
        log_owed(wal, &wal->scan.watermark);
    if (base.index < snapshot->index ||
        (base.index == snapshot->index && base.chain == snapshot->chain))
        octo_log_reset(&wal->log, snapshot);
    else if (base.index > wal->log.base.index)
        octo_log_reset(&wal->log, &base);
    log_empty(wal, record->sequence);
}

static bool same_place(const struct octo_position *a, const struct octo_position *b)
{
    return a->index == b->index && a->term == b->term;
}

static void marker_found(struct octo_wal *wal, const struct octo_record *record,
                         uint32_t log_copies)
{
    struct wal_scan *scan = &wal->scan;

    struct octo_position watermark = {.index = record->client_sequence, .term = record->client};

    if (scan->marked && record->sequence < scan->marker.sequence)
        return;
    /* A marker has no field for the high-water mark's chain. An earlier marker at that position has
     * it. */
    if (same_place(&watermark, &scan->marker.at))
        watermark.chain = scan->marker.at.chain;
    else if (same_place(&watermark, &scan->watermark))
        watermark.chain = scan->watermark.chain;
    scan->marked = true;
    scan->dark = 0;
    scan->marker.sequence = record->sequence;
    scan->marker.at = (struct octo_position){
        .index = record->index, .term = record->term, .chain = record->chain};
    scan->watermark = watermark;
    scan->marker_copies = log_copies;
}

static void cut_found(struct octo_wal *wal, const struct octo_record *record, uint64_t place)
{
    struct wal_scan *scan = &wal->scan;

    if (scan->accepted <= record->sequence &&
        (!scan->marked || scan->marker.sequence <= record->sequence))
        return;
    /* This record subsumes earlier ones with the same or a higher sequence, so a batch that was
     * rewritten many times takes only one element of `cuts`. */
    uint32_t kept = 0;
    for (uint32_t i = 0; i < scan->cut_count; i++) {
        if (scan->cuts[i].place > place || scan->cuts[i].sequence < record->sequence)
            scan->cuts[kept++] = scan->cuts[i];
    }
    scan->cut_count = kept;
    if (scan->cut_count == WAL_CUTS_MAX) {
        octo_wal_fail(wal, OCTO_ERR_DAMAGED);
        return;
    }
    scan->cuts[scan->cut_count++] = (struct wal_cut){place, record->sequence};
    scan->rescan = true;
}

void octo_wal_recovery_record(struct octo_wal *wal, const struct octo_record *record,
                              uint64_t place, uint32_t log_copies)
{
    const bool counts = !is_void(&wal->scan, record->sequence, place);

    wal->scan.seen = octo_max_u64(wal->scan.seen, record->sequence);
    if (record->type == OCTO_RECORD_ENTRY && counts)
        entry_found(wal, record);
    else if (record->type == OCTO_RECORD_BASE && counts)
        base_found(wal, record);
    else if (record->type == OCTO_RECORD_MARKER && counts)
        marker_found(wal, record, log_copies);
    else if (record->type == OCTO_RECORD_CUT)
        cut_found(wal, record, place);
}

void octo_wal_recovery_stranded(struct octo_wal *wal, octo_sequence sequence, uint64_t place)
{
    wal->scan.seen = octo_max_u64(wal->scan.seen, sequence);
    if (!is_void(&wal->scan, sequence, place))
        wal->scan.stranded = octo_max_u64(wal->scan.stranded, sequence);
}

/* ---- The end --------------------------------------------------------------------------------- */

/* The first live entry above the marker; last + 1 if there is none. Sequences ascend with the
 * index. */
static octo_index tail_first(const struct octo_wal *wal)
{
    octo_index first = wal->log.last + 1;

    while (first > wal->log.base.index + 1 &&
           octo_log_sequence(&wal->log, first - 1) > wal->scan.marker.sequence)
        first--;
    return first;
}

/* Whether the entries that the marker covers are present, or were replaced by later records. */
static bool marked_is_there(const struct octo_wal *wal, octo_index tail)
{
    const struct octo_log *log = &wal->log;
    const struct wal_scan *scan = &wal->scan;
    const struct octo_position *at = &scan->marker.at;

    if (at->index < log->base.index || at->index >= tail)
        return tail <= log->last || at->index < log->base.index;
    return octo_log_chain(log, at->index) == at->chain;
}

/* A loss uncovers the entries that the lost records had replaced. They must not be acknowledged,
 * because those records may become readable again. Nor may they win an election, because what
 * replaced them may be committed without an entry of a still later term (raft/noop.c). An entry of
 * the marker's term is in the marker's log, and one of a later term is not. */
static void uncovered_drop(struct octo_wal *wal)
{
    const struct wal_position *marker = &wal->scan.marker;
    struct octo_log *log = &wal->log;

    if (wal->scan.accepted >= marker->sequence)
        return;
    records_pass(&wal->scan, marker->sequence, marker->at.index);
    octo_index last = octo_min_u64(log->last, marker->at.index);
    for (; last > log->base.index; last--) {
        const octo_term term = octo_log_term(log, last);
        if (term == marker->at.term || (term < marker->at.term && last <= wal->scan.spared))
            break;
    }
    octo_log_truncate(log, last + 1);
}

/* Returns true if a recovering node has lost data again, and its high-water mark cannot show that.
 * A later leader may have replaced the entries at the mark with those of an earlier term, and
 * committed these without one of its own (raft/noop.c). The node must not fetch the former. */
static bool watermark_hides_loss(const struct octo_wal *wal, const struct octo_position *watermark)
{
    const struct wal_scan *scan = &wal->scan;

    return scan->lost && scan->marker.at.term < scan->watermark.term &&
           watermark->term < wal->votes.term;
}

/* Returns true if the log lacks the entry that the host has recalled, and the high-water mark does
 * not reach it either. The markers that covered it are gone too, and with them the log's end. */
static bool recalled_is_lost(const struct octo_wal *wal, const struct octo_position *watermark)
{
    const struct wal_scan *scan = &wal->scan;
    const struct octo_log *log = &wal->log;
    const struct octo_position end = octo_log_position(log, log->last);
    const bool lacks = octo_log_has(log, scan->recalled)
                           ? octo_log_chain(log, scan->recalled) != scan->recalled_chain
                           : scan->recalled > log->last;

    return scan->recalled != 0 && wal->boot.in_use && lacks &&
           !(octo_wal_ahead(watermark, &end) && watermark->index >= scan->recalled);
}

/* Computes the high-water mark of the entries that were acknowledged and are lost. */
static void watermark_find(struct octo_wal *wal, octo_index tail)
{
    struct wal_scan *scan = &wal->scan;
    const bool replaced = scan->base_sequence > scan->marker.sequence || other_was_marked(scan);
    struct octo_position watermark = scan->watermark;

    if (!scan->marked && wal->boot.in_use)
        watermark =
            (struct octo_position){.index = OCTO_WATERMARK_UNKNOWN, .term = wal->votes.term};
    if (scan->unfounded) {
        log_owed(wal, &watermark);
        octo_log_reset(&wal->log, &scan->snapshot);
        scan->lost = true;
    } else if (scan->marked && !replaced && !marked_is_there(wal, tail)) {
        marked_owed(scan, &watermark);
        uncovered_drop(wal);
        scan->lost = true;
    }
    /* With marker_lazy, a torn tail may have been acknowledged. So may records in sectors that are
     * unreadable in both copies, if there was space for a marker after them. A single such sector
     * may have held the marker of surviving records. If the log does not reach those, they are
     * abandoned, and their extent is unknown. */
    const bool given_up = (scan->lost && !scan->unfounded) ||
                          scan->stranded > octo_max_u64(scan->accepted, scan->marker.sequence);
    if ((wal->config.marker_lazy && scan->torn) || scan->dark > (given_up ? 0 : 1) ||
        watermark_hides_loss(wal, &watermark) || scan->shortened ||
        recalled_is_lost(wal, &watermark))
        watermark =
            (struct octo_position){.index = OCTO_WATERMARK_UNKNOWN, .term = wal->votes.term};
    wal->watermark = watermark;
}

static void flush_begin(struct octo_wal *wal, octo_index tail)
{
    struct wal_scan *scan = &wal->scan;
    struct wal_flush *flush = &wal->flush;

    /* New sequences exceed every sequence seen, including those of void records: their segment may
     * reappear after the truncation record that voided them is gone. */
    flush->submitted = scan->seen;
    flush->cut_at = octo_max_u64(scan->accepted, scan->marker.sequence);
    flush->submitted_index = tail - 1;
    flush->stored = wal->log.base.index;
    flush->durable = wal->log.base.index;
    flush->due = scan->marker; /* true when written, but counts only once rewritten */
    flush->cut_due = true;
    if (scan->unfounded) {
        flush->base_due = true;
        flush->base_at = wal->log.base;
    } else if (scan->base_sequence > scan->marker.sequence &&
               scan->accepted == scan->base_sequence) { /* may not be durable */
        flush->base_due = true;
        flush->base_at = wal->log.base;
    } else if (wal->log.last == wal->log.base.index &&
               octo_wal_ahead(&wal->log.base, &scan->marker.at)) {
        /* The log does not record how far the snapshot goes. If the snapshot were lost, the promise
         * would be forgotten. */
        flush->base_due = true;
        flush->base_at = wal->log.base;
    }
}

static void probes(const struct octo_wal *wal, struct octo_step *step, octo_index tail)
{
    const struct wal_scan *scan = &wal->scan;
    const struct octo_log *log = &wal->log;
    struct octo_position watermark;

    if (tail <= log->last)
        octo_step_probe(step, OCTO_MARK_TAIL_KEPT);
    if (scan->torn)
        octo_step_probe(step, OCTO_MARK_TAIL_TORN);
    if (scan->marker.sequence > 0 && scan->marker_copies != WAL_BOTH)
        octo_step_probe(step, OCTO_MARK_MARKER_ONE_TOPIC);
    if (!octo_wal_watermark(wal, &watermark))
        return;
    octo_step_probe(step, OCTO_MARK_RECOVERING);
    octo_step_trace(step, OCTO_TRACE_RECOVERING, log->last + 1, watermark.term, watermark.index, 0);
}

void octo_wal_recovery_end(struct octo_wal *wal, struct octo_step *step)
{
    octo_index tail = tail_first(wal);

    wal->scan.unfounded = wal->log.base.index != wal->scan.snapshot.index;
    watermark_find(wal, tail);
    tail = (octo_index)octo_min_u64(tail, wal->log.last + 1);
    flush_begin(wal, tail);
    probes(wal, step, tail);
}
