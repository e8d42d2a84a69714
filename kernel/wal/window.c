/* The scan's window: the same range of a segment from both log copies, in memory. */
#include "kernel/wal/scan.h"

static void window_read(struct octo_wal *wal)
{
    struct wal_scan *scan = &wal->scan;

    for (uint32_t log_copy = 0; log_copy < WAL_COPIES; log_copy++) {
        struct wal_reader *reader = &wal->readers[log_copy];
        if (scan->ends[log_copy] <= scan->base) {
            reader->have = 0;
            continue;
        }
        octo_wal_reader_start(reader, wal_copy_file(log_copy, wal_segment_now(wal)->number),
                              scan->base, scan->buffers[log_copy], wal->config.read_bytes);
        reader->again = scan->rereads > 0 || wal->end.refutations > 0;
        reader->unread = scan->unread;
        reader->mark = (uint8_t)(1u << log_copy);
    }
}

/* Starts a new window, with nothing processed or doubted yet. */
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

void octo_wal_window_next(struct octo_wal *wal)
{
    struct wal_scan *scan = &wal->scan;
    const uint64_t base = wal_sector_start(wal, scan->at);
    const uint64_t sector = wal_sector_of(wal, base - scan->base);

    /* Carry over the previous window's findings for this window's first sector. */
    const uint8_t lacking =
        sector < wal->config.read_bytes / wal->config.sector_bytes ? scan->lacking[sector] : 0;
    window_start(wal, base, scan->at, lacking);
}

void octo_wal_window_first(struct octo_wal *wal)
{
    struct wal_scan *scan = &wal->scan;
    const struct wal_segment *segment = wal_segment_now(wal);

    for (uint32_t log_copy = 0; log_copy < WAL_COPIES; log_copy++)
        scan->ends[log_copy] = (segment->log_copies & 1u << log_copy) != 0 ? OCTO_NEVER : 0;
    scan->at = 0;
    window_start(wal, 0, 0, 0);
}

/* An unreadable file does not reveal its end either. It is assumed to end where the other copy does
 * or, if that is also unreadable, at the segment size. */
static void unreadable_end(struct octo_wal *wal, uint32_t log_copy)
{
    struct wal_scan *scan = &wal->scan;
    const uint64_t end = scan->base + wal->config.read_bytes;
    const uint64_t other_copy = scan->ends[log_copy ^ 1u];

    if (scan->ends[log_copy] != OCTO_NEVER || !wal->readers[log_copy].behind)
        return;
    if (other_copy <= end)
        scan->ends[log_copy] = other_copy;
    else if (other_copy == OCTO_NEVER && wal->readers[log_copy ^ 1u].behind &&
             end >= wal->config.segment_bytes)
        scan->ends[log_copy] = end;
}

/* Notes what a reader found out about the end of its file. Returns how many bytes of the window it
 * read. */
static uint32_t copy_take(struct octo_wal *wal, uint32_t log_copy)
{
    struct wal_scan *scan = &wal->scan;
    const struct wal_reader *reader = &wal->readers[log_copy];

    if (scan->ends[log_copy] <= scan->base)
        return 0;
    if (reader->given > 0)
        wal_segment_now(wal)->blind = true;
    if (reader->missing) {
        scan->ends[log_copy] = 0;
        return 0;
    }
    if (reader->ended)
        scan->ends[log_copy] = octo_min_u64(scan->ends[log_copy], reader->offset + reader->have);
    return reader->have;
}

/* A segment's last window lies beyond the ends of both files, and is never examined. */
static void window_fill(struct octo_wal *wal)
{
    struct wal_scan *scan = &wal->scan;
    uint32_t have[WAL_COPIES];

    for (uint32_t log_copy = 0; log_copy < WAL_COPIES; log_copy++)
        have[log_copy] = copy_take(wal, log_copy);
    for (uint32_t log_copy = 0; log_copy < WAL_COPIES; log_copy++)
        unreadable_end(wal, log_copy);
    if (scan->base >= wal_copies_end(scan) && scan->window_at == scan->base)
        return;
    const uint64_t end = octo_min_u64(wal_copies_end(scan), scan->base + wal->config.read_bytes);
    const uint64_t used = octo_max_u64(octo_max_u64(have[WAL_MAIN], have[WAL_RECOVERY]),
                                       octo_max_u64(end, scan->base) - scan->base);
    const uint64_t unit = octo_max_u64(wal->grain, wal->config.sector_bytes);
    scan->filled = (uint32_t)octo_min_u64(octo_align_up(scan->base + used, unit) - scan->base,
                                          wal->config.read_bytes);
    for (uint32_t log_copy = 0; log_copy < WAL_COPIES; log_copy++)
        memset(scan->buffers[log_copy] + have[log_copy], 0, scan->filled - have[log_copy]);
    scan->copies = memcmp(scan->buffers[WAL_MAIN], scan->buffers[WAL_RECOVERY],
                          octo_max_u64(have[WAL_MAIN], have[WAL_RECOVERY])) == 0;
}

/* Hashes the sectors of the window in which the log copies differ. */
static uint64_t differences_hash(const struct octo_wal *wal)
{
    const uint32_t sector = wal->config.sector_bytes;
    uint64_t hash = 0;

    for (uint32_t in = 0; in < wal->scan.filled; in += sector) {
        const uint8_t *bytes = wal->scan.buffers[WAL_MAIN] + in;
        const uint8_t *other_copy = wal->scan.buffers[WAL_RECOVERY] + in;
        if (memcmp(bytes, other_copy, sector) != 0)
            hash = octo_mix(octo_mix(hash ^ in) ^ octo_hash(bytes, sector, 0)) ^
                   octo_hash(other_copy, sector, 0);
    }
    return hash;
}

/* After a reread, notes whether the log copies differ in the same way as before. */
static void differences_compare(struct octo_wal *wal)
{
    struct wal_scan *scan = &wal->scan;
    const uint64_t hash = differences_hash(wal);

    scan->confirmed = hash == scan->differences;
    scan->differences = hash;
}

void octo_wal_window_take(struct octo_wal *wal)
{
    window_fill(wal);
    if (wal->scan.rereads > 0)
        differences_compare(wal);
}

bool octo_wal_window_widen(struct octo_wal *wal)
{
    struct wal_scan *scan = &wal->scan;
    const uint32_t rest = wal->config.read_bytes - scan->filled;

    for (uint32_t log_copy = 0; log_copy < WAL_COPIES; log_copy++)
        memset(scan->buffers[log_copy] + scan->filled, 0, rest);
    scan->filled += rest;
    return rest > 0;
}

void octo_wal_window_again(struct octo_wal *wal)
{
    struct wal_scan *scan = &wal->scan;

    if (scan->rereads == 0)
        scan->differences = differences_hash(wal);
    scan->rereads++;
    for (uint32_t i = 0; i < wal->config.read_bytes / wal->config.sector_bytes; i++)
        scan->unread[i] = (uint8_t)((scan->unread[i] & WAL_BOTH) * WAL_UNREAD_BEFORE);
    window_read(wal);
}
