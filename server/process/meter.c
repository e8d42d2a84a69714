#include "server/process/meter.h"

const octo_time_ns octo_meter_bounds[OCTO_METER_BOUNDS] = {
    100000,       250000,         500000,          OCTO_MS,         2500000,       5 * OCTO_MS,
    10 * OCTO_MS, 25 * OCTO_MS,   50 * OCTO_MS,    100 * OCTO_MS,   250 * OCTO_MS, 500 * OCTO_MS,
    OCTO_SECOND,  2500 * OCTO_MS, 5 * OCTO_SECOND, 10 * OCTO_SECOND};

static void observe(struct octo_histogram *histogram, octo_time_ns took)
{
    uint32_t at = 0;

    while (at < OCTO_METER_BOUNDS && took > octo_meter_bounds[at])
        at++;
    histogram->buckets[at]++;
    histogram->sum += took;
}

uint64_t octo_histogram_count(const struct octo_histogram *histogram)
{
    uint64_t count = 0;

    for (uint32_t i = 0; i <= OCTO_METER_BOUNDS; i++)
        count += histogram->buckets[i];
    return count;
}

octo_time_ns octo_histogram_reach(const struct octo_histogram *histogram, uint32_t percent)
{
    const uint64_t count = octo_histogram_count(histogram);
    uint64_t below = 0;

    for (uint32_t i = 0; count > 0 && i < OCTO_METER_BOUNDS; i++) {
        below += histogram->buckets[i];
        if (100 * below >= percent * count)
            return octo_meter_bounds[i];
    }
    return count > 0 ? OCTO_NEVER : 0;
}

const char *octo_fate_word(enum octo_fate fate)
{
    static const char *const words[OCTO_FATE_COUNT] = {[OCTO_FATE_NONE] = "none",
                                                       [OCTO_FATE_DONE] = "done",
                                                       [OCTO_FATE_FORGOTTEN] = "forgotten",
                                                       [OCTO_FATE_UNKNOWN] = "unknown",
                                                       [OCTO_FATE_NO_LEADER] = "no-leader",
                                                       [OCTO_FATE_BUSY] = "busy",
                                                       [OCTO_FATE_SESSIONS_FULL] = "sessions-full",
                                                       [OCTO_FATE_TOO_LARGE] = "too-large",
                                                       [OCTO_FATE_NO_SPACE] = "no-space",
                                                       [OCTO_FATE_NOT_READY] = "not-ready"};

    octo_assert((uint32_t)fate < OCTO_FATE_COUNT);
    return words[fate];
}

/* ---- The disk -------------------------------------------------------------------------------- */

/* Writes to the log and the vote complete when they are durable (log_synced, vfs/vfs.h). A snapshot
 * has a separate sync. */
static bool makes_durable(const struct octo_disk_op *op)
{
    const bool synced = op->file.kind == OCTO_FILE_MAIN || op->file.kind == OCTO_FILE_RECOVERY ||
                        op->file.kind == OCTO_FILE_VOTE;

    return op->kind == (synced ? OCTO_DISK_WRITE : OCTO_DISK_SYNC);
}

octo_time_ns octo_meter_oldest_sync(const struct octo_meter *meter)
{
    octo_time_ns oldest = OCTO_NEVER;

    for (uint32_t i = 0; i < OCTO_METER_SYNCS; i++) {
        if (meter->sync[i].id != 0)
            oldest = octo_min_u64(oldest, meter->sync[i].since);
    }
    return oldest;
}

void octo_meter_submitted(struct octo_meter *meter, octo_time_ns now, const struct octo_disk_op *op)
{
    if (!makes_durable(op))
        return;
    meter->sync[op->id % OCTO_METER_SYNCS].id = op->id;
    meter->sync[op->id % OCTO_METER_SYNCS].since = now;
}

void octo_meter_completed(struct octo_meter *meter, octo_time_ns now, uint64_t id,
                          enum octo_err result)
{
    const uint32_t at = (uint32_t)(id % OCTO_METER_SYNCS);

    meter->disk_errors += result == OCTO_ERR_IO;
    if (id == 0 || meter->sync[at].id != id)
        return;
    octo_assert(meter->sync[at].since <= now);
    meter->sync[at].id = 0;
    if (result == OCTO_ERR_OK)
        observe(&meter->syncs, now - meter->sync[at].since);
}

/* ---- Entries --------------------------------------------------------------------------------- */

static void appended(struct octo_meter *meter, octo_time_ns now, octo_index first, octo_index last)
{
    for (octo_index index = first; index <= last; index++) {
        meter->entry[index % OCTO_METER_ENTRIES].id = index;
        meter->entry[index % OCTO_METER_ENTRIES].since = now;
    }
}

/* Entries of earlier terms, and those whose timing slot has been reused, are not counted. */
static void committed(struct octo_meter *meter, octo_time_ns now, octo_index from, octo_index to)
{
    if (to - from > OCTO_METER_ENTRIES)
        from = to - OCTO_METER_ENTRIES;
    for (octo_index index = from + 1; index <= to; index++) {
        const uint32_t at = (uint32_t)(index % OCTO_METER_ENTRIES);
        if (meter->entry[at].id == index)
            observe(&meter->commits, now - meter->entry[at].since);
    }
}

void octo_meter_trace(struct octo_meter *meter, octo_time_ns now, const struct octo_trace *trace)
{
    const uint64_t *words = trace->words;

    if (trace->kind == OCTO_TRACE_ROLE) {
        meter->led = words[1] == OCTO_ROLE_LEADER ? words[2] : 0;
        if (meter->led != 0)
            memset(meter->entry, 0, sizeof meter->entry);
    } else if (meter->led != 0 && trace->kind == OCTO_TRACE_APPEND) {
        appended(meter, now, words[0], words[1]);
    } else if (meter->led != 0 && trace->kind == OCTO_TRACE_COMMIT) {
        committed(meter, now, words[0], words[1]);
    }
}

/* ---- Marks ----------------------------------------------------------------------------------- */

void octo_meter_ended(struct octo_meter *meter, const uint32_t *probes)
{
    for (uint32_t i = 0; i < OCTO_MARK_COUNT; i++)
        meter->probes[i] += probes[i];
}

uint64_t octo_meter_probe(const struct octo_meter *meter, const uint32_t *probes,
                          enum octo_mark probe)
{
    octo_assert((uint32_t)probe < OCTO_MARK_COUNT);
    return meter->probes[probe] + (probes == NULL ? 0 : probes[probe]);
}
