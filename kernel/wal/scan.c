/* The scan: both topics side by side, window by window, segment by segment.
 *
 * At each place a record is taken from whichever topic has it intact. If one was lacking somewhere,
 * and the marker that counts covers it, all is read once more, and a topic that lacks a record
 * which the marker covers gets it back (repair.c).
 *
 * Damage is believed only when it is read twice: a read that went astray would have recovery give
 * up a tail that comes up again later, or rewrite what is sound. So the records of a window are
 * taken up to the first place in doubt; then the window is read again, and they are taken from
 * there on. None is taken out of its order: what the log is may depend on that. Two reads do not go
 * astray to the same bytes. So what is no record and is the same in both topics was left by an
 * earlier life of the segment, and is not read again; and a window in which they differ the same
 * way twice is believed as a whole, however much of it a crash has torn. */
#include "kernel/wal/wal_state.h"

#define REREADS_MAX 8u /* of one window: then its damage is believed at first sight */

/* Which sector of the window a byte of it is in. Sectors are powers of two, and this is asked for
 * every record. */
static uint64_t sector_of(const struct octo_wal *wal, uint64_t in)
{
    return in >> __builtin_ctz(wal->config.sector_bytes);
}

/* ---- Windows --------------------------------------------------------------------------------- */

static void window_read(struct octo_wal *wal)
{
    struct wal_scan *scan = &wal->scan;

    for (uint32_t topic = 0; topic < WAL_TOPICS; topic++) {
        struct wal_reader *reader = &wal->readers[topic];
        if (scan->ends[topic] <= scan->base) {
            reader->have = 0;
            continue;
        }
        octo_wal_reader_start(reader, wal_topic_file(topic, wal_segment_now(wal)->number),
                              scan->base, scan->buffers[topic], wal->config.read_bytes);
        reader->again = scan->rereads > 0;
        reader->unread = scan->unread;
        reader->mark = (uint8_t)(1u << topic);
    }
}

/* Another window: nothing of it has been taken or doubted. */
static void window_start(struct octo_wal *wal, uint64_t base, uint64_t at, uint8_t lacking)
{
    struct wal_scan *scan = &wal->scan;

    scan->base = base;
    scan->window_at = at;
    scan->window_lacking = lacking;
    scan->taken = at;
    scan->doubted = OCTO_NEVER;
    scan->rereads = 0;
    scan->confirmed = false;
    memset(scan->unread, 0, wal->config.read_bytes / wal->config.sector_bytes);
    window_read(wal);
}

/* Reads on from the sector that scan->at lies in: a record that straddled the end of the window is
 * then inside, since no batch is longer than it. */
static void window_next(struct octo_wal *wal)
{
    struct wal_scan *scan = &wal->scan;
    const uint64_t base = wal_sector_start(wal, scan->at);
    const uint64_t sector = sector_of(wal, base - scan->base);

    /* What the window before found of this window's first sector. */
    const uint8_t lacking =
        sector < wal->config.read_bytes / wal->config.sector_bytes ? scan->lacking[sector] : 0;
    window_start(wal, base, scan->at, lacking);
}

static void segment_start(struct octo_wal *wal)
{
    struct wal_scan *scan = &wal->scan;
    const struct wal_segment *segment = wal_segment_now(wal);

    for (uint32_t topic = 0; topic < WAL_TOPICS; topic++)
        scan->ends[topic] = (segment->topics & 1u << topic) != 0 ? OCTO_NEVER : 0;
    scan->at = 0;
    scan->repair = (struct wal_repair){0};
    window_start(wal, 0, 0, 0);
}

void octo_wal_scan_start(struct octo_wal *wal)
{
    octo_wal_recovery_start(wal);
    wal->scan.lacked = OCTO_NEVER;
    wal->scan.segment = 0;
    if (wal->segments.count > 0)
        segment_start(wal);
}

/* A file of which nothing can be read does not say either where it ends: with its twin; or, if that
 * is no better, where a segment does. */
static void unreadable_end(struct octo_wal *wal, uint32_t topic)
{
    struct wal_scan *scan = &wal->scan;
    const uint64_t end = scan->base + wal->config.read_bytes;
    const uint64_t twin = scan->ends[topic ^ 1u];

    if (scan->ends[topic] != OCTO_NEVER || !wal->readers[topic].behind)
        return;
    if (twin <= end)
        scan->ends[topic] = twin;
    else if (twin == OCTO_NEVER && wal->readers[topic ^ 1u].behind &&
             end >= wal->config.segment_bytes)
        scan->ends[topic] = end;
}

/* Takes note of what a reader found out about its topic's end. Returns how many bytes of the window
 * it brought. */
static uint32_t topic_take(struct octo_wal *wal, uint32_t topic)
{
    struct wal_scan *scan = &wal->scan;
    const struct wal_reader *reader = &wal->readers[topic];

    if (scan->ends[topic] <= scan->base)
        return 0;
    if (reader->given > 0)
        scan->blind_segment = wal_segment_now(wal)->number;
    if (reader->missing) {
        scan->ends[topic] = 0;
        return 0;
    }
    if (reader->ended)
        scan->ends[topic] = octo_min_u64(scan->ends[topic], reader->offset + reader->have);
    return reader->have;
}

/* What the readers brought, made good to look at: beyond its end a file counts as zeros. Every
 * segment's last window lies behind both ends, and nobody looks there. */
static void window_take(struct octo_wal *wal)
{
    struct wal_scan *scan = &wal->scan;
    uint32_t have[WAL_TOPICS];

    for (uint32_t topic = 0; topic < WAL_TOPICS; topic++)
        have[topic] = topic_take(wal, topic);
    for (uint32_t topic = 0; topic < WAL_TOPICS; topic++)
        unreadable_end(wal, topic);
    if (scan->base >= wal_topics_end(scan) && scan->window_at == scan->base)
        return;
    for (uint32_t topic = 0; topic < WAL_TOPICS; topic++)
        memset(scan->buffers[topic] + have[topic], 0, wal->config.read_bytes - have[topic]);
    scan->twins = memcmp(scan->buffers[WAL_MAIN], scan->buffers[WAL_RECOVERY],
                         octo_max_u64(have[WAL_MAIN], have[WAL_RECOVERY])) == 0;
}

/* Stands for what the window holds where the topics differ. */
static uint64_t differences_hash(const struct octo_wal *wal)
{
    const uint32_t sector = wal->config.sector_bytes;
    uint64_t hash = 0;

    for (uint32_t in = 0; in < wal->config.read_bytes; in += sector) {
        const uint8_t *bytes = wal->scan.buffers[WAL_MAIN] + in;
        const uint8_t *twin = wal->scan.buffers[WAL_RECOVERY] + in;
        if (memcmp(bytes, twin, sector) != 0)
            hash = octo_hash(twin, sector, octo_hash(bytes, sector, hash ^ in));
    }
    return hash;
}

/* The window has been read again: whether the topics differ as they did before. */
static void differences_compare(struct octo_wal *wal)
{
    struct wal_scan *scan = &wal->scan;
    const uint64_t hash = differences_hash(wal);

    scan->confirmed = hash == scan->differences;
    scan->differences = hash;
}

/* The same window once more: what could not be read is remembered. */
static void window_again(struct octo_wal *wal)
{
    struct wal_scan *scan = &wal->scan;

    if (scan->rereads == 0)
        scan->differences = differences_hash(wal);
    scan->rereads++;
    for (uint32_t i = 0; i < wal->config.read_bytes / wal->config.sector_bytes; i++)
        scan->unread[i] = (uint8_t)((scan->unread[i] & WAL_BOTH) * WAL_UNREAD_BEFORE);
    window_read(wal);
}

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
    const uint64_t from = sector_of(wal, scan->at - scan->base);
    const uint64_t to = sector_of(wal, scan->at - scan->base + octo_record_length(record) - 1);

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
           (!scan->twins && any_in(scan->buffers[WAL_RECOVERY] + from, to - from));
}

/* Whether what lies at scan->at is damage that one topic alone has suffered, in a sector of which
 * it lacks records: in the other one there is nothing but padding. */
static bool damage_in_one(const struct octo_wal *wal)
{
    const struct wal_scan *scan = &wal->scan;
    const uint64_t in = scan->at - scan->base;
    const uint8_t lacks = scan->lacking[sector_of(wal, in)];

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
            scan->lacking[sector_of(wal, in)] |= WAL_SECTOR_NOT_COVERED;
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
           !bytes_in(scan, 0, wal->config.read_bytes);
}

/* Whether neither topic gives the sector of scan->at; then it is behind. Where a marker may have
 * stood there, and in a sector before it what that marker covered, nothing else is left to say that
 * anything was acknowledged: such sectors are counted, as far as they go on from the records. */
static bool sector_dark(struct octo_wal *wal)
{
    struct wal_scan *scan = &wal->scan;
    const uint64_t start = wal_sector_start(wal, scan->at);
    const uint64_t place = octo_segment_place(wal_segment_now(wal)->number, start);

    if ((scan->unread[sector_of(wal, start - scan->base)] & WAL_BOTH) != WAL_BOTH)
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
    while (scan->at < end && wal->stage != OCTO_WAL_FAILED && !scan->rescan) {
        if (unread && sector_dark(wal))
            continue;
        if (sector_empty(wal)) {
            sector_leave(wal);
            continue;
        }
        struct octo_record record;
        const struct wal_look look = octo_wal_look(wal, &record);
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
    segment_start(wal);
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
        whole = segment->topics == WAL_BOTH && end <= segment->bytes &&
                scan->blind_segment != segment->number;
        wal->flush.append_offset = (uint32_t)end;
    }
    octo_wal_segments_begin(wal, last, whole);
    octo_wal_recovery_end(wal, step);
}

bool octo_wal_scan_read(struct octo_wal *wal, struct octo_step *step)
{
    struct wal_scan *scan = &wal->scan;

    if (wal->segments.count == 0) {
        scan_end(wal, step);
        return true;
    }
    if (!scan->window_over) {
        window_take(wal);
        if (wal->stage == OCTO_WAL_FAILED)
            return false;
        if (scan->rereads > 0)
            differences_compare(wal);
        const bool believed = window_scan(wal);
        if (wal->stage == OCTO_WAL_FAILED)
            return false;
        if (scan->rescan) {
            octo_step_mark(step, OCTO_MARK_CUT_OBEYED);
            octo_wal_scan_start(wal);
            return false;
        }
        if (!believed) {
            window_again(wal);
            return false;
        }
        if (scan->rereads > 0 && !scan->suspicious)
            octo_step_mark(step, OCTO_MARK_DAMAGE_REREAD);
        scan->window_over = true;
        scan->repair.sector = 0;
    }
    const bool over = scan->at >= wal_topics_end(scan);
    if (octo_wal_repair_goes_on(wal, over))
        return false;
    scan->window_over = false;
    if (!over) {
        window_next(wal);
        return false;
    }
    octo_step_directory_give(step, OCTO_DIRECTORY_LOG); /* also when the repair was given up */
    if (!segment_next(wal))
        return false;
    const octo_sequence limit = scan->marked ? scan->marker.sequence : 0;
    if (scan->lacked <= limit && !scan->repairing) {
        scan->repairing = true;
        scan->repair_limit = limit;
        octo_wal_scan_start(wal);
        return false;
    }
    scan_end(wal, step);
    return true;
}
