/* The scan: both topics side by side, window by window, segment by segment.
 *
 * At each place a record is taken from whichever topic has it intact. If one was lacking somewhere,
 * and the marker that counts covers it, all is read once more, and a topic that lacks a record
 * which the marker covers gets it back (repair.c).
 *
 * Damage is believed only when it is read twice: a read that went astray would have recovery give
 * up a tail that comes up again later, or rewrite what is sound. So the records of a window are
 * taken up to the first place in doubt; then the window is read again, and they are taken from
 * there on. None is taken out of its order: what the log is may depend on that. What is no record
 * and is the same in both topics is taken for what an earlier life of the segment left, and is not
 * read again; and a window in which they differ the same way twice is believed as a whole, however
 * much of it a crash has torn.
 *
 * Both topics may yet be misread alike. Before the last record that shows as a loss; behind it
 * nothing would, but for end.c. */
#include "kernel/wal/scan.h"

#define REREADS_MAX 8u /* of one window: then its damage is believed at first sight */

/* ---- Records --------------------------------------------------------------------------------- */

/* Whether the window has to be read again before what was seen at scan->at is believed. One topic's
 * damage is harmless while the other has the record: a second look at the window is enough for all
 * of it. What both lack is looked at twice, each place for itself, unless the window was the same
 * both times. */
static bool in_doubt(struct wal_scan *scan, const struct wal_look *look)
{
    const bool one_lacks = look->topics != 0 && look->topics != WAL_BOTH;
    const bool both_lack = look->topics == 0 && look->damaged;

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

/* Notes of the record's sectors which topics lack it, or that they hold something which no marker
 * covers. */
static void record_note(struct octo_wal *wal, const struct octo_record *record, uint32_t topics)
{
    struct wal_scan *scan = &wal->scan;
    const bool covered = scan->repairing && record->sequence <= scan->repair_limit;
    const uint32_t lacking = covered ? WAL_BOTH & ~topics : WAL_SECTOR_NOT_COVERED;
    const uint64_t from = wal_sector_of(wal, scan->at - scan->base);
    const uint64_t to = wal_sector_of(wal, scan->at - scan->base + octo_record_length(record) - 1);

    for (uint64_t sector = from; sector <= to; sector++)
        scan->lacking[sector] |= (uint8_t)lacking;
    if (topics != WAL_BOTH)
        scan->lacked = octo_min_u64(scan->lacked, record->sequence);
}

/* Whether anything but zeros stands in the bytes, 8 at least: whether the first 8 do, or any differ
 * from those 8 before them. The library compares more at a time than a loop here would. */
static bool any_in(const uint8_t *bytes, uint64_t size)
{
    return octo_get_u64(bytes) != 0 || memcmp(bytes, bytes + 8, size - 8) != 0;
}

/* Whether anything but zeros stands in [from, to) of either topic's bytes. */
static bool bytes_in(const struct wal_scan *scan, uint64_t from, uint64_t to)
{
    return any_in(scan->buffers[WAL_MAIN] + from, to - from) ||
           (!scan->copies && any_in(scan->buffers[WAL_RECOVERY] + from, to - from));
}

/* Whether what lies at scan->at is damage that one topic alone has suffered, in a sector of which
 * it lacks records: in the other one there is nothing but padding. */
static bool damage_in_one(const struct octo_wal *wal)
{
    const struct wal_scan *scan = &wal->scan;
    const uint64_t in = scan->at - scan->base;
    const uint8_t lacks = scan->lacking[wal_sector_of(wal, in)];

    if (lacks != 1u << WAL_MAIN && lacks != 1u << WAL_RECOVERY)
        return false;
    const uint8_t *whole = scan->buffers[lacks == 1u << WAL_MAIN ? WAL_RECOVERY : WAL_MAIN];
    const uint64_t end = wal_grain_end(wal, scan->at) - scan->base;
    for (uint64_t i = in; i < end; i++)
        if (whole[i] != 0)
            return false;
    return true;
}

/* Records stand up to `end` of the segment: the log goes on behind them. */
static void used_note(struct wal_scan *scan, uint64_t end)
{
    const bool same = scan->used && scan->used_segment == scan->segment;

    scan->used = true;
    scan->used_end = same ? octo_max_u64(scan->used_end, end) : end;
    scan->used_segment = scan->segment;
}

/* A record at scan->at, and on to the next one. */
static void record_take(struct octo_wal *wal, const struct octo_record *record, uint32_t topics)
{
    struct wal_scan *scan = &wal->scan;
    const uint64_t place = octo_segment_place(wal_segment_now(wal)->number, scan->at);

    if (topics != WAL_BOTH || scan->repairing)
        record_note(wal, record, topics);
    const bool fresh = scan->at >= scan->taken;
    scan->at += octo_record_length(record);
    if (!fresh)
        return;
    octo_wal_recovery_record(wal, record, place, topics);
    scan->taken = scan->at;
    scan->edge = octo_segment_place(wal_segment_now(wal)->number,
                                    octo_align_up(scan->at, wal->config.sector_bytes));
    used_note(scan, scan->at);
}

/* On to the next sector, or to where records have not been taken yet. */
static void sector_leave(struct octo_wal *wal)
{
    struct wal_scan *scan = &wal->scan;
    const uint64_t next = wal_grain_end(wal, scan->at);

    scan->at = scan->at < scan->taken ? octo_min_u64(next, scan->taken) : next;
}

/* No record at scan->at. */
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

/* Whether nothing stands from scan->at to the end of its sector. */
static bool sector_empty(const struct octo_wal *wal)
{
    const struct wal_scan *scan = &wal->scan;
    const uint64_t in = scan->at - scan->base;
    const uint64_t end = wal_grain_end(wal, scan->at) - scan->base;

    return !bytes_in(scan, in, end);
}

/* Whether nothing stands in the whole window, as in all that was prepared and not written yet. */
static bool window_empty(const struct octo_wal *wal)
{
    const struct wal_scan *scan = &wal->scan;

    return scan->at == scan->base && scan->taken == scan->base &&
           wal->readers[WAL_MAIN].given == 0 && wal->readers[WAL_RECOVERY].given == 0 &&
           !bytes_in(scan, 0, scan->filled);
}

/* Whether neither topic gives the sector of scan->at; then it is behind. Where a marker may have
 * stood there, and in a sector before it what that marker covered, nothing else is left to say that
 * anything was acknowledged: such sectors are counted, as far as they go on from the records. */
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

/* Takes the records in the window, until its end or until one that goes beyond it. False if the
 * window has to be read again. Not inlined: deep within the boot gcc 12 takes much of it for rare.
 */
__attribute__((noinline)) static bool window_scan(struct octo_wal *wal)
{
    struct wal_scan *scan = &wal->scan;
    const uint64_t end = octo_min_u64(scan->base + wal->config.read_bytes, wal_topics_end(scan));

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
        if (look.topics != 0)
            record_take(wal, &record, look.topics);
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
    if (wal->segments.count > 0)
        octo_wal_window_first(wal);
}

/* The segment has been seen to its end; true if there is none left. */
static bool segment_next(struct octo_wal *wal)
{
    struct wal_scan *scan = &wal->scan;
    struct wal_segment *segment = wal_segment_now(wal);

    segment->bytes =
        (uint32_t)octo_min_u64(octo_min_u64(scan->ends[WAL_MAIN], scan->ends[WAL_RECOVERY]),
                               UINT32_MAX - wal->config.sector_bytes);
    segment->bytes -= segment->bytes % wal->config.sector_bytes;
    segment->sequence = scan->accepted;
    scan->segment++;
    if (scan->segment == wal->segments.count)
        return true;
    octo_wal_window_first(wal);
    return false;
}

/* Where the log goes on: after the last record that was found, in its segment if that is whole. */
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
        const bool durable = scan->used || !wal->boot.in_use;
        whole = durable && segment->topics == WAL_BOTH && end <= segment->bytes && !segment->blind;
        wal->flush.append_offset = (uint32_t)end;
    }
    octo_wal_segments_begin(wal, last, whole);
    octo_wal_recovery_end(wal, step);
}

/* Every segment has been seen. True if that was the last time. */
static bool pass_end(struct octo_wal *wal, struct octo_step *step)
{
    struct wal_scan *scan = &wal->scan;
    const octo_sequence limit = scan->marked ? scan->marker.sequence : 0;

    if (octo_wal_end_advance(wal))
        return false;
    if (octo_wal_end_refuted(wal)) {
        octo_step_probe(step, OCTO_MARK_DAMAGE_REREAD);
        scan->repairing = false;
    } else if (scan->rescan) { /* once for all the cuts that this pass has found */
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
        if (scan->rescan && scan->repairing) { /* nothing is repaired by what may be void */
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
    const bool over = scan->at >= wal_topics_end(scan);
    if (octo_wal_repair_goes_on(wal, over))
        return false;
    scan->window_over = false;
    if (!over) {
        octo_wal_window_next(wal);
        return false;
    }
    octo_step_directory_give(step, OCTO_DIRECTORY_LOG); /* also when the repair was given up */
    return segment_next(wal) && pass_end(wal, step);
}
