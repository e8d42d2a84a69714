/* The end of the log is read twice.
 *
 * Reads of both log copies may be misdirected in the same way, for example to zeros. The scan then
 * misses the last records, and nothing shows that they existed. So the locations where the log
 * would continue are read again, bypassing the page cache: after the last record, and at the start
 * of every later segment. These reads run concurrently with the scan, which must read those
 * segments to their end. They use the batch buffers, which are still unused. */
#include "kernel/wal/scan.h"

#define REFUTATIONS_MAX 8u /* after this many restarts the scan is trusted */

/* Whether there is a record at end->from, or at a later offset where a batch may begin. */
static bool record_brought(const struct octo_wal *wal, const struct wal_reader *reader)
{
    const uint64_t end = reader->offset + reader->have;

    for (uint64_t at = wal->end.from; at + 8 <= end; at = wal_grain_end(wal, at)) {
        const uint8_t *bytes = reader->buffer + (at - reader->offset);
        if (octo_get_u32(bytes) != OCTO_RECORD_MAGIC)
            continue;
        const uint64_t seed = wal_record_seed(wal, octo_segment_place(reader->file.number, at));
        struct octo_record record;
        uint64_t needed;
        const enum octo_err err = octo_record_parse(bytes, end - at, seed, &record, &needed);
        if (err == OCTO_ERR_OK || err == OCTO_ERR_VERSION)
            return true;
    }
    return false;
}

static void place_read(struct octo_wal *wal)
{
    struct wal_end *end = &wal->end;
    const struct wal_segment *segment = &wal->segments.items[end->segment];
    const uint64_t base = wal_sector_start(wal, end->from);
    uint32_t bytes = wal->config.flush_bytes_max;

    if (segment->bytes > base) /* known once the scan has left it; avoids an empty read */
        bytes = (uint32_t)octo_min_u64(bytes, segment->bytes - base);
    for (uint32_t log_copy = 0; log_copy < WAL_COPIES; log_copy++) {
        octo_wal_reader_start(&end->readers[log_copy], wal_copy_file(log_copy, segment->number),
                              base, wal->flush.batches[log_copy].buffer, bytes);
        end->readers[log_copy].again = true;
    }
    end->reading = true;
}

static void place_take(struct octo_wal *wal)
{
    struct wal_end *end = &wal->end;

    for (uint32_t log_copy = 0; log_copy < WAL_COPIES; log_copy++)
        end->found = end->found || record_brought(wal, &end->readers[log_copy]);
    end->reading = false;
    end->segment++;
    end->from = 0;
}

bool octo_wal_end_advance(struct octo_wal *wal)
{
    const struct wal_scan *scan = &wal->scan;
    struct wal_end *end = &wal->end;

    if (end->readers[WAL_MAIN].active || end->readers[WAL_RECOVERY].active)
        return true;
    if (end->reading)
        place_take(wal);
    /* `passed` counts the segments whose start the scan has seen. Rereading begins when one of them
     * has no record there, or when the scan is over. */
    const bool over = scan->segment == wal->segments.count;
    const uint32_t passed = scan->segment + (!over && scan->base > 0);
    const uint32_t last = scan->used ? scan->used_segment : 0;
    const uint32_t from = scan->used ? (uint32_t)scan->used_end : 0;
    if (passed == 0 || (!over && last + 1 >= passed) || (!scan->used && !wal->boot.in_use) ||
        end->found || end->refutations == REFUTATIONS_MAX)
        return false;
    const uint64_t behind = octo_segment_place(wal->segments.items[last].number, from);
    if (end->behind != behind) {
        end->behind = behind;
        end->segment = last;
        end->from = from;
    }
    if (end->segment < passed)
        place_read(wal);
    return end->reading;
}

bool octo_wal_end_refuted(struct octo_wal *wal)
{
    struct wal_end *end = &wal->end;

    if (!end->found)
        return false;
    *end = (struct wal_end){.refutations = end->refutations + 1};
    return true;
}
