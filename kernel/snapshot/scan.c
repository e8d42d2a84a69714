/* Reads a snapshot file from its beginning, verifies every block, and optionally restores it. */
#include "kernel/snapshot/state.h"

enum octo_err octo_snapshot_scan_begin(struct octo_snapshots *snapshots, struct octo_step *step,
                                       uint32_t number, bool restores)
{
    snapshots->scan = (struct octo_snapshot_scan){.number = number, .restores = restores};
    octo_snapshot_stream_begin(snapshots);
    return restores ? octo_snapshot_state_clear(snapshots, step) : OCTO_ERR_OK;
}

/* The end of the sector that the next byte lies in. */
static uint64_t sector_end(const struct octo_snapshots *snapshots)
{
    const struct octo_snapshot_scan *scan = &snapshots->scan;

    return octo_align_up(scan->offset + scan->have + 1, snapshots->config->sector_bytes);
}

static uint32_t read_length(const struct octo_snapshots *snapshots, octo_time_ns now)
{
    const struct octo_config *config = snapshots->config;
    const struct octo_snapshot_scan *scan = &snapshots->scan;
    const uint32_t wanted =
        scan->enough != 0 ? scan->enough : octo_snapshot_step_bytes(snapshots, now);
    const uint32_t space = octo_snapshot_buffer_bytes(config) - scan->have;

    if (wanted == UINT32_MAX)
        return config->snapshot_chunk_bytes;
    return (uint32_t)octo_min_u64(octo_min_u64(wanted, space), config->read_bytes);
}

/* After a failure the scan requests less, down to a sector: the data before an unreadable sector is
 * intact, and may be all that is needed. A file that is only verified was just written, or is being
 * compared with others, so those reads bypass caches. */
void octo_snapshot_scan_drive(struct octo_snapshots *snapshots, struct octo_step *step)
{
    struct octo_snapshot_scan *scan = &snapshots->scan;
    const uint32_t capacity = octo_snapshot_buffer_bytes(snapshots->config) - scan->have;
    struct octo_disk_op op = {
        .kind = OCTO_DISK_READ,
        .file = octo_snapshot_name(scan->number),
        .offset = scan->offset + scan->have,
        .length = read_length(snapshots, step->now),
        .again = scan->reread || !scan->restores,
    };

    octo_assert(capacity >= snapshots->config->snapshot_chunk_bytes);
    if (scan->failures > 0) {
        const uint64_t part = op.length >> octo_min_u64(scan->failures, 31);
        const uint64_t end = octo_max_u64(op.offset + part, sector_end(snapshots));
        op.length = (uint32_t)octo_min_u64(op.length, end - op.offset);
    }
    scan->asked = op.length;
    if (scan->probing)
        op = octo_probe_op(snapshots->config, &op, scan->probes.number);
    octo_snapshot_submit(snapshots, step, op);
    if (scan->waiting)
        octo_step_deadline(step, step->now);
}

/* The data at scan->offset appears damaged. A read may return wrong bytes, so the damage is
 * accepted only when a second read confirms it. */
static enum octo_scan_verdict damage(struct octo_snapshots *snapshots)
{
    struct octo_snapshot_scan *scan = &snapshots->scan;

    if (scan->reread)
        return OCTO_SCAN_DAMAGED;
    scan->reread = true;
    scan->have = 0;
    return OCTO_SCAN_GOES_ON;
}

static void verified(struct octo_snapshot_scan *scan, struct octo_step *step, uint32_t bytes)
{
    if (scan->reread)
        octo_step_probe(step, OCTO_MARK_DAMAGE_REREAD);
    scan->reread = false;
    scan->offset += bytes;
    scan->have -= bytes;
}

static uint8_t *buffer_of(const struct octo_snapshots *snapshots)
{
    return snapshots->scan.preloads ? snapshots->incoming : snapshots->stored;
}

static enum octo_scan_verdict header_read(struct octo_snapshots *snapshots, struct octo_step *step,
                                          enum octo_err *err)
{
    struct octo_snapshot_scan *scan = &snapshots->scan;

    *err = octo_snapshot_header_decode(buffer_of(snapshots), snapshots->config->cluster_id,
                                       &scan->header);
    if (*err == OCTO_ERR_OK)
        *err = octo_snapshot_version_judge(snapshots, step, &scan->header);
    if (*err == OCTO_ERR_VERSION || *err == OCTO_ERR_OLD_MACHINE)
        return OCTO_SCAN_REFUSED;
    if (*err != OCTO_ERR_OK)
        return damage(snapshots);
    scan->seed = scan->content = octo_snapshot_seed(buffer_of(snapshots));
    scan->headed = true;
    verified(scan, step, OCTO_SNAPSHOT_HEADER_BYTES);
    return OCTO_SCAN_GOES_ON;
}

/* Hashes an intact block, and restores it if the scan restores. */
static enum octo_scan_verdict block_take(struct octo_snapshots *snapshots, struct octo_step *step,
                                         const struct octo_block *block, enum octo_err *err)
{
    struct octo_snapshot_scan *scan = &snapshots->scan;
    const bool last = block->raw == 0;

    octo_hash_add(&snapshots->hash, snapshots->raw, block->raw);
    scan->raw_bytes += block->raw;
    scan->content = octo_max_u64(octo_mix(scan->content ^ block->checksum), 1);
    if (last &&
        (block->raw_bytes != scan->raw_bytes || block->raw_hash != octo_hash_end(&snapshots->hash)))
        return OCTO_SCAN_DAMAGED; /* no block is damaged, so it was written wrongly */
    verified(scan, step, block->bytes);
    scan->block++;
    if (scan->restores)
        *err = octo_snapshot_stream_write(snapshots, step, snapshots->raw, block->raw, last);
    if (*err != OCTO_ERR_OK)
        return OCTO_SCAN_REFUSED;
    return last ? OCTO_SCAN_WHOLE : OCTO_SCAN_GOES_ON;
}

/* A few compressed bytes can expand to very many. Once the step has done twice its budget, the rest
 * is dropped and reread in a smaller piece; a preload keeps it for the next step. */
enum octo_scan_verdict octo_snapshot_scan_blocks(struct octo_snapshots *snapshots,
                                                 struct octo_step *step, enum octo_err *err)
{
    struct octo_snapshot_scan *scan = &snapshots->scan;
    enum octo_scan_verdict verdict = OCTO_SCAN_GOES_ON;
    uint8_t *const buffer = buffer_of(snapshots);
    const uint8_t *at = buffer;
    const uint64_t raw_end =
        scan->raw_bytes + 2 * (uint64_t)octo_snapshot_step_bytes(snapshots, step->now);

    scan->enough = 0;
    *err = OCTO_ERR_OK;
    if (!scan->headed && scan->have >= OCTO_SNAPSHOT_HEADER_BYTES) {
        verdict = header_read(snapshots, step, err);
        at += scan->headed ? OCTO_SNAPSHOT_HEADER_BYTES : 0;
    }
    while (scan->headed && verdict == OCTO_SCAN_GOES_ON) {
        struct octo_block block;
        *err = octo_block_decode(at, scan->have, scan->block, scan->seed, snapshots->raw, &block);
        if (*err == OCTO_ERR_TRUNCATED)
            break;
        if (*err == OCTO_ERR_VERSION)
            return OCTO_SCAN_REFUSED;
        if (*err != OCTO_ERR_OK) {
            *err = OCTO_ERR_OK;
            return damage(snapshots);
        }
        verdict = block_take(snapshots, step, &block, err);
        at += block.bytes;
        if (scan->raw_bytes >= raw_end) {
            scan->enough = (uint32_t)(at - buffer) + block.bytes;
            scan->have = scan->preloads ? scan->have : 0;
            break;
        }
    }
    if (verdict == OCTO_SCAN_GOES_ON && scan->have > 0)
        memmove(buffer, at, scan->have);
    return verdict;
}

void octo_snapshot_scan_overlap(struct octo_snapshots *snapshots, struct octo_step *step)
{
    struct octo_snapshot_scan *scan = &snapshots->scan;
    const uint64_t next = scan->offset + scan->have;

    if (!scan->waiting)
        return;
    scan->waiting = false;
    const enum octo_scan_verdict verdict = octo_snapshot_scan_blocks(snapshots, step, &scan->err);
    if (verdict != OCTO_SCAN_GOES_ON || scan->offset + scan->have != next)
        scan->verdict = verdict;
}

/* Returns true if the disk should fetch the next bytes while these are taken. That pays only for a
 * file that needs several reads. */
static bool overlaps(const struct octo_snapshots *snapshots)
{
    const struct octo_config *config = snapshots->config;
    const struct octo_snapshot_scan *scan = &snapshots->scan;

    return config->snapshot_sync_bytes != 0 && scan->headed && !scan->reread && scan->enough == 0 &&
           scan->have + config->snapshot_chunk_bytes <= octo_snapshot_buffer_bytes(config);
}

/* A failed read is retried. A sector that keeps failing while the disk responds elsewhere counts as
 * damaged. */
static void read_failed(struct octo_snapshots *snapshots, struct octo_step *step, enum octo_err err)
{
    struct octo_snapshot_scan *scan = &snapshots->scan;
    const bool single = scan->offset + scan->have + scan->asked <= sector_end(snapshots);

    octo_step_probe(step, OCTO_MARK_READ_FAILED);
    octo_snapshot_refused(step, err, OCTO_DISK_READ);
    (void)octo_snapshot_retry(snapshots, step);
    scan->failures++;
    scan->probing = single && scan->failures >= OCTO_READ_FAILURES_MAX;
}

/* Handles a probe's result. If the probe failed, the sector is retried, and so on. */
static enum octo_scan_verdict probed(struct octo_snapshots *snapshots, struct octo_step *step,
                                     const struct octo_event *event)
{
    struct octo_snapshot_scan *scan = &snapshots->scan;

    scan->probing = false;
    if (!octo_probe_condemns(&scan->probes, event)) {
        (void)octo_snapshot_retry(snapshots, step);
        return OCTO_SCAN_GOES_ON;
    }
    octo_step_probe(step, OCTO_MARK_SECTOR_UNREADABLE);
    return OCTO_SCAN_DAMAGED;
}

enum octo_scan_verdict octo_snapshot_scan_completion(struct octo_snapshots *snapshots,
                                                     struct octo_step *step,
                                                     const struct octo_event *event,
                                                     enum octo_err *err)
{
    struct octo_snapshot_scan *scan = &snapshots->scan;

    octo_snapshot_scan_overlap(snapshots, step);
    const enum octo_scan_verdict verdict = scan->verdict;
    if (verdict != 0) {
        scan->verdict = 0;
        *err = scan->err;
        return verdict;
    }
    *err = OCTO_ERR_OK;
    if (scan->probing)
        return probed(snapshots, step, event);
    if (event->disk.result == OCTO_ERR_NOT_FOUND)
        return OCTO_SCAN_DAMAGED;
    if (event->disk.result != OCTO_ERR_OK) {
        read_failed(snapshots, step, event->disk.result);
        return OCTO_SCAN_GOES_ON;
    }
    snapshots->failures = 0;
    scan->failures = 0;
    scan->probes.answered = false;
    const uint32_t length = (uint32_t)octo_min_u64(event->disk.length, scan->asked);
    if (length == 0) /* only an empty read proves the end of the file */
        return damage(snapshots);
    memcpy(snapshots->stored + scan->have, event->disk.data, length);
    scan->have += length;
    scan->waiting = overlaps(snapshots);
    return scan->waiting ? OCTO_SCAN_GOES_ON : octo_snapshot_scan_blocks(snapshots, step, err);
}
