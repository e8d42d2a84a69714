/* The scan reads both log copies side by side, window by window, segment by segment.
 *
 * At each offset it takes the record from whichever copy has it intact. If one copy lacked a record
 * that the newest marker covers, a second pass restores all such records (repair.c).
 *
 * Damage is accepted only when it is read twice. Otherwise a misdirected read could make recovery
 * abandon a tail that reappears later, or rewrite intact data. So a window's records are processed
 * up to the first doubtful offset; then the window is reread, and processing resumes there. Records
 * are never processed out of order, because the resulting log may depend on it. Bytes that are not
 * a record and are equal in both copies count as leftovers from an earlier use of the segment, and
 * are not reread. A window whose copies differ in the same way twice is accepted as a whole,
 * however much of it a crash has torn.
 *
 * Both copies may still be misread in the same way. Before the last record this shows as a loss.
 * After it, only end.c detects it. */
#include "kernel/wal/scan.h"

#define REREADS_MAX 8u /* per window; after that its damage is accepted without a reread */

/* ---- Records --------------------------------------------------------------------------------- */

/* Whether the window must be reread before the result at scan->at is accepted. Damage in one copy
 * is harmless while the other has the record, so one reread of the window is enough for all of it.
 * Each offset that is damaged in both gets its own reread, unless two reads of the window were the
 * same. */
static bool in_doubt(struct wal_scan *scan, const struct wal_look *look)
{
    const bool one_lacks = look->log_copies != 0 && look->log_copies != WAL_BOTH;
    const bool both_lack = look->log_copies == 0 && look->damaged;

    if (!one_lacks && !both_lack)
        return false;
    scan->suspicious = true;
    if (scan->at < scan->taken || scan->rereads == REREADS_MAX)
        return false;
    if (one_lacks)
        return scan->rereads == 0;
    if (scan->confirmed)
        return false;
    const bool first = scan->at != scan->doubted;
    scan->doubted = scan->at;
    return first;
}

/* Notes, for each of the record's sectors, which copies lack the record, or that no marker covers
 * it. */
static void record_note(struct octo_wal *wal, const struct octo_record *record, uint32_t log_copies)
{
    struct wal_scan *scan = &wal->scan;
    const bool covered = scan->repairing && record->sequence <= scan->repair_limit;
    const uint32_t lacking = covered ? WAL_BOTH & ~log_copies : WAL_SECTOR_NOT_COVERED;
    const uint64_t from = wal_sector_of(wal, scan->at - scan->base);
    const uint64_t to = wal_sector_of(wal, scan->at - scan->base + octo_record_length(record) - 1);

    for (uint64_t sector = from; sector <= to; sector++)
        scan->lacking[sector] |= (uint8_t)lacking;
    if (log_copies != WAL_BOTH)
        scan->lacked = octo_min_u64(scan->lacked, record->sequence);
}

/* Whether any of `size` bytes (at least 8) is nonzero: either one of the first 8 is, or a byte
 * differs from the one 8 before it. memcmp is faster than a loop here would be. */
static bool any_in(const uint8_t *bytes, uint64_t size)
{
    return octo_get_u64(bytes) != 0 || memcmp(bytes, bytes + 8, size - 8) != 0;
}

/* Whether either copy has a nonzero byte in [from, to). */
static bool bytes_in(const struct wal_scan *scan, uint64_t from, uint64_t to)
{
    return any_in(scan->buffers[WAL_MAIN] + from, to - from) ||
           (!scan->copies && any_in(scan->buffers[WAL_RECOVERY] + from, to - from));
}

/* Whether the bytes at scan->at are damage to only one copy: that copy lacks records in this
 * sector, and no record begins here in the other. That copy need not have zeros: a torn write may
 * have left garbage in its padding, which a repair has then copied. */
static bool damage_in_one(const struct octo_wal *wal)
{
    const struct wal_scan *scan = &wal->scan;
    const uint64_t in = scan->at - scan->base;
    const uint8_t lacks = scan->lacking[wal_sector_of(wal, in)];

    if (lacks != 1u << WAL_MAIN && lacks != 1u << WAL_RECOVERY)
        return false;
    const uint8_t *whole = scan->buffers[lacks == 1u << WAL_MAIN ? WAL_RECOVERY : WAL_MAIN];
    const uint64_t end = wal_grain_end(wal, scan->at) - scan->base;
    for (uint64_t i = in; i < end; i += 8)
        if (octo_get_u32(whole + i) == OCTO_RECORD_MAGIC)
            return false;
    return true;
}

/* Notes that records extend to offset `end` of the segment; new writes go after them. */
static void used_note(struct wal_scan *scan, uint64_t end)
{
    const bool same = scan->used && scan->used_segment == scan->segment;

    scan->used = true;
    scan->used_end = same ? octo_max_u64(scan->used_end, end) : end;
    scan->used_segment = scan->segment;
}

/* Processes the record at scan->at, and advances past it. */
static void record_take(struct octo_wal *wal, const struct octo_record *record, uint32_t log_copies)
{
    struct wal_scan *scan = &wal->scan;
    const uint64_t place = octo_segment_place(wal_segment_now(wal)->number, scan->at);

    if (log_copies != WAL_BOTH || scan->repairing)
        record_note(wal, record, log_copies);
    const bool fresh = scan->at >= scan->taken;
    scan->at += octo_record_length(record);
    if (!fresh)
        return;
    octo_wal_recovery_record(wal, record, place, log_copies);
    scan->taken = scan->at;
    scan->edge = octo_segment_place(wal_segment_now(wal)->number,
                                    octo_align_up(scan->at, wal->config.sector_bytes));
    used_note(scan, scan->at);
}

/* Advances to the next sector, or to the first unprocessed offset if that is nearer. */
static void sector_leave(struct octo_wal *wal)
{
    struct wal_scan *scan = &wal->scan;
    const uint64_t next = wal_grain_end(wal, scan->at);

    scan->at = scan->at < scan->taken ? octo_min_u64(next, scan->taken) : next;
}

/* Handles an offset that has no record. */
static void record_missed(struct octo_wal *wal, const struct wal_look *look)
{
    struct wal_scan *scan = &wal->scan;
    const uint64_t in = scan->at - scan->base;

    if (look->stray_end != 0)
        used_note(scan, look->stray_end);
    if (look->stray != 0)
        octo_wal_recovery_stranded(wal, look->stray,
                                   octo_segment_place(wal_segment_now(wal)->number, scan->at));

    if (bytes_in(scan, in, in + 8)) { /* something other than padding or a hole */
        scan->torn = scan->torn || scan->at >= scan->taken;
        if (!damage_in_one(wal))
            scan->lacking[wal_sector_of(wal, in)] |= WAL_SECTOR_NOT_COVERED;
    }
    sector_leave(wal);
}

/* Whether the bytes from scan->at to the end of its sector are all zero. */
static bool sector_empty(const struct octo_wal *wal)
{
    const struct wal_scan *scan = &wal->scan;
    const uint64_t in = scan->at - scan->base;
    const uint64_t end = wal_grain_end(wal, scan->at) - scan->base;

    return !bytes_in(scan, in, end);
}

/* Whether the whole window is zero, as preallocated space is before it is written. */
static bool window_empty(const struct octo_wal *wal)
{
    const struct wal_scan *scan = &wal->scan;

    return scan->at == scan->base && scan->taken == scan->base &&
           wal->readers[WAL_MAIN].given == 0 && wal->readers[WAL_RECOVERY].given == 0 &&
           !bytes_in(scan, 0, scan->filled);
}

/* Returns true, and skips the sector at scan->at, if it is unreadable in both copies. If such
 * sectors held a marker and the records that it covered, no other evidence of the acknowledgement
 * remains. So they are counted, as long as they directly follow the records. */
static bool sector_dark(struct octo_wal *wal)
{
    struct wal_scan *scan = &wal->scan;
    const uint64_t start = wal_sector_start(wal, scan->at);
    const uint64_t place = octo_segment_place(wal_segment_now(wal)->number, start);

    if ((scan->unread[wal_sector_of(wal, start - scan->base)] & WAL_BOTH) != WAL_BOTH)
        return false;
    scan->at = start + wal->config.sector_bytes;
    if (place == scan->edge || (start == 0 && place > scan->edge)) {
        scan->dark++;
        scan->edge = place + wal->config.sector_bytes;
    }
    return true;
}

/* Processes the window's records, up to its end or to a record that extends beyond it. Returns
 * false if the window must be reread. Not inlined, because gcc 12 would treat much of it as
 * cold. */
__attribute__((noinline)) static bool window_scan(struct octo_wal *wal)
{
    struct wal_scan *scan = &wal->scan;
    const uint64_t end = octo_min_u64(scan->base + wal->config.read_bytes, wal_copies_end(scan));

    memset(scan->lacking, 0, wal->config.read_bytes / wal->config.sector_bytes);
    scan->lacking[0] = scan->window_lacking;
    scan->suspicious = false;
    scan->at = scan->window_at;
    const bool unread = wal->readers[WAL_MAIN].given > 0 && wal->readers[WAL_RECOVERY].given > 0;
    if (scan->at < end && window_empty(wal))
        scan->at = octo_align_up(end, wal->grain);
    while (scan->at < end && wal->stage != OCTO_WAL_FAILED) {
        if (unread && sector_dark(wal))
            continue;
        if (sector_empty(wal)) {
            sector_leave(wal);
            continue;
        }
        struct octo_record record;
        const struct wal_look look = octo_wal_look(wal, &record);
        if (look.unknown) {
            octo_wal_fail(wal, OCTO_ERR_VERSION);
            break;
        }
        if (look.more && octo_wal_window_widen(wal))
            continue;
        if (look.more && wal_sector_start(wal, scan->at) > scan->base)
            break;
        if (in_doubt(scan, &look))
            return false;
        if (look.log_copies != 0)
            record_take(wal, &record, look.log_copies);
        else
            record_missed(wal, &look);
    }
    return true;
}

/* ---- On and on ------------------------------------------------------------------------------- */

void octo_wal_scan_start(struct octo_wal *wal)
{
    octo_wal_recovery_start(wal);
    wal->scan.lacked = OCTO_NEVER;
    wal->scan.segment = 0;
    wal->scan.repair = (struct wal_repair){0};
    if (wal->segments.count > 0)
        octo_wal_window_first(wal);
}

/* Moves on from a fully scanned segment. Returns true if it was the last. */
static bool segment_next(struct octo_wal *wal)
{
    struct wal_scan *scan = &wal->scan;
    struct wal_segment *segment = wal_segment_now(wal);

    segment->bytes =
        (uint32_t)octo_min_u64(octo_min_u64(scan->ends[WAL_MAIN], scan->ends[WAL_RECOVERY]),
                               UINT32_MAX - wal->config.sector_bytes);
    segment->bytes -= segment->bytes % wal->config.sector_bytes;
    segment->sequence = scan->accepted;
    /* A segment has its full size before it is used, so any records may have followed a cut. A
     * directory with smaller sectors comes from another host, whose segments may be smaller too. */
    if (scan->used && scan->used_segment == scan->segment)
        scan->shortened = wal->config.detects_rollback && wal->boot.in_use &&
                          wal->grain == wal->config.sector_bytes &&
                          wal_copies_end(scan) < wal->config.segment_bytes;
    scan->repair = (struct wal_repair){0};
    scan->segment++;
    if (scan->segment == wal->segments.count)
        return true;
    octo_wal_window_first(wal);
    return false;
}

/* Decides where writing resumes: after the last record found, in its segment if that is intact. */
static void scan_end(struct octo_wal *wal, struct octo_step *step)
{
    struct wal_scan *scan = &wal->scan;
    const uint32_t last = scan->used ? scan->used_segment : 0;
    const uint64_t end = scan->used ? octo_align_up(scan->used_end, wal->config.sector_bytes) : 0;
    bool whole = false;

    if (wal->segments.count > 0) {
        const struct wal_segment *segment = &wal->segments.items[last];
        /* A record proves that the name of its segment is durable, and so does formatting. After
         * the loss of a whole log, an empty segment may be left from a boot that failed. */
        const bool durable = scan->used ? !scan->shortened : !wal->boot.in_use;
        whole =
            durable && segment->log_copies == WAL_BOTH && end <= segment->bytes && !segment->blind;
        wal->flush.append_offset = (uint32_t)end;
    }
    octo_wal_segments_begin(wal, last, whole);
    octo_wal_recovery_end(wal, step);
}

/* Ends a pass over all segments. Returns true if no further pass is needed. */
static bool pass_end(struct octo_wal *wal, struct octo_step *step)
{
    struct wal_scan *scan = &wal->scan;
    const octo_sequence limit = scan->marked ? scan->marker.sequence : 0;

    if (octo_wal_end_advance(wal))
        return false;
    if (octo_wal_end_refuted(wal)) {
        octo_step_probe(step, OCTO_MARK_DAMAGE_REREAD);
        scan->repairing = false;
    } else if (scan->rescan) { /* one rescan for all truncation records of this pass */
        octo_step_probe(step, OCTO_MARK_CUT_OBEYED);
    } else if (scan->lacked <= limit && !scan->repairing) {
        scan->repairing = true;
        scan->repair_limit = limit;
    } else {
        scan_end(wal, step);
        return true;
    }
    octo_wal_scan_start(wal);
    return false;
}

bool octo_wal_scan_read(struct octo_wal *wal, struct octo_step *step)
{
    struct wal_scan *scan = &wal->scan;

    if (scan->segment == wal->segments.count)
        return pass_end(wal, step);
    if (!scan->window_over) {
        octo_wal_window_take(wal);
        const bool believed = window_scan(wal);
        if (wal->stage == OCTO_WAL_FAILED)
            return false;
        /* records that may be void must not drive a repair */
        if (scan->rescan && scan->repairing) {
            octo_step_probe(step, OCTO_MARK_CUT_OBEYED);
            octo_wal_scan_start(wal);
            return false;
        }
        if (!believed) {
            octo_wal_window_again(wal);
            return false;
        }
        if (scan->rereads > 0 && !scan->suspicious)
            octo_step_probe(step, OCTO_MARK_DAMAGE_REREAD);
        scan->window_over = true;
        scan->repair.sector = 0;
    }
    const bool over = scan->at >= wal_copies_end(scan);
    if (octo_wal_repair_goes_on(wal, over))
        return false;
    scan->window_over = false;
    if (!over) {
        octo_wal_window_next(wal);
        return false;
    }
    octo_step_directory_give(step, OCTO_DIRECTORY_LOG); /* even if the repair was abandoned */
    return segment_next(wal) && pass_end(wal, step);
}
