/* Examines one offset of the scan's window in both log copies, and finds a record, a damaged
 * record, or stray records that no earlier record leads to. */
#include "kernel/wal/scan.h"

/* Whether both log copies hold the same `size` bytes at offset `in` of the window. */
static bool copies_agree(const struct wal_scan *scan, uint64_t in, uint64_t size)
{
    return scan->copies ||
           memcmp(scan->buffers[WAL_MAIN] + in, scan->buffers[WAL_RECOVERY] + in, size) == 0;
}

static void record_look(const struct octo_wal *wal, struct octo_record *record,
                        struct wal_look *look)
{
    const struct wal_scan *scan = &wal->scan;
    const uint64_t place = octo_segment_place(wal_segment_now(wal)->number, scan->at);
    const uint64_t seed = wal_record_seed(wal, place);
    const uint64_t in = scan->at - scan->base;
    bool more = false;

    for (uint32_t log_copy = 0; log_copy < WAL_COPIES; log_copy++) {
        const uint8_t *bytes = scan->buffers[log_copy] + in;
        uint64_t needed;
        const enum octo_err err =
            octo_record_parse(bytes, scan->filled - in, seed, record, &needed);
        more = more || err == OCTO_ERR_TRUNCATED;
        look->unknown = look->unknown || err == OCTO_ERR_VERSION;
        /* The other copy is compared, which is cheaper than a second checksum. */
        if (err == OCTO_ERR_OK) {
            look->log_copies = copies_agree(scan, in, needed) ? WAL_BOTH : 1u << log_copy;
            return;
        }
        if (err == OCTO_ERR_CHECKSUM && copies_agree(scan, in, needed))
            break;
    }
    look->more = more;
}

/* Parses a possible stray record at offset `in` of one copy's window. Returns false if the other
 * copy may give a different result, because the record extends into sectors that differ. */
__attribute__((noinline)) OCTO_FLAT static bool stray_parse(const struct octo_wal *wal,
                                                            uint32_t log_copy, uint64_t in,
                                                            struct wal_look *look)
{
    const struct wal_scan *scan = &wal->scan;
    const uint64_t at = scan->base + in;
    const uint64_t place = octo_segment_place(wal_segment_now(wal)->number, at);
    struct octo_record record;
    uint64_t needed;

    const enum octo_err err = octo_record_parse(scan->buffers[log_copy] + in, scan->filled - in,
                                                wal_record_seed(wal, place), &record, &needed);
    look->more = look->more || err == OCTO_ERR_TRUNCATED;
    if (err == OCTO_ERR_OK)
        look->stray_end = octo_max_u64(look->stray_end, at + needed);
    if (err == OCTO_ERR_OK && record.type == OCTO_RECORD_ENTRY)
        look->stray = octo_max_u64(look->stray, record.sequence);
    return err == OCTO_ERR_OK || (err == OCTO_ERR_CHECKSUM && copies_agree(scan, in, needed));
}

/* Returns the first multiple of 8, from `in` on, that holds the record magic. Returns `end`, a
 * multiple of 64, if there is none before it. */
static uint64_t magic_find(const uint8_t *bytes, uint64_t in, uint64_t end)
{
    for (; in % 64 != 0; in += 8) {
        if (octo_get_u32(bytes + in) == OCTO_RECORD_MAGIC)
            return in;
    }
    for (; in < end; in += 64) {
#pragma GCC unroll 8
        for (uint64_t i = 0; i < 64; i += 8) {
            if (octo_get_u32(bytes + in + i) == OCTO_RECORD_MAGIC)
                return in + i;
        }
    }
    return end;
}

/* Looks for stray records that begin after scan->at in its sector. They remain when a power loss
 * destroyed the earlier sectors of their batch. They do not count, but must not be overwritten: the
 * new write may also be lost, wholly or at its end, and then a record of another batch would lead
 * to them. */
static void stray_look(const struct octo_wal *wal, uint32_t log_copy, struct wal_look *look)
{
    const struct wal_scan *scan = &wal->scan;
    const uint64_t end = wal_grain_end(wal, scan->at) - scan->base;
    const uint8_t *bytes = scan->buffers[log_copy];

    for (uint64_t in = magic_find(bytes, scan->at - scan->base + 8, end); in < end;
         in = magic_find(bytes, in + 8, end))
        (void)(stray_parse(wal, log_copy, in, look) || stray_parse(wal, log_copy ^ 1u, in, look));
}

/* Whether either copy has the record magic at scan->at. */
static bool begins(const struct wal_scan *scan)
{
    const uint64_t in = scan->at - scan->base;

    return octo_get_u32(scan->buffers[WAL_MAIN] + in) == OCTO_RECORD_MAGIC ||
           octo_get_u32(scan->buffers[WAL_RECOVERY] + in) == OCTO_RECORD_MAGIC;
}

OCTO_FLAT struct wal_look octo_wal_look(const struct octo_wal *wal, struct octo_record *record)
{
    const struct wal_scan *scan = &wal->scan;
    struct wal_look look = {0};

    if (begins(scan))
        record_look(wal, record, &look);

    if (look.log_copies == 0) {
        /* Leftovers from an earlier use of the segment are the same in both copies. */
        look.damaged =
            !copies_agree(scan, scan->at - scan->base, wal_grain_end(wal, scan->at) - scan->at);
        stray_look(wal, WAL_MAIN, &look);
        if (look.damaged)
            stray_look(wal, WAL_RECOVERY, &look);
    }
    return look;
}
