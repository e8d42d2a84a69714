/* Repair restores the records that one log copy lacks and that the newest marker covers.
 *
 * The sectors are copied from the other copy's window in memory; the bytes are equal by
 * construction. The tail is not repaired: halves from both copies could complete a record that
 * neither held, and that an earlier boot had abandoned. Only the damaged copy is written, and only
 * in sectors for which the other copy has every record, so a crash during repair harms nothing that
 * was intact. */
#include "kernel/wal/scan.h"

#define REPAIR_FAILURES_MAX 8u /* per segment; after that the other copy must suffice */

bool octo_wal_repair_waits(const struct octo_wal *wal)
{
    return wal->scan.repair.busy;
}

/* Returns how many sectors of the window are fully scanned. The last record may extend beyond
 * it. */
static uint32_t sectors_done(const struct octo_wal *wal)
{
    const struct wal_scan *scan = &wal->scan;
    const uint64_t end = scan->at >= wal_copies_end(scan)
                             ? octo_align_up(scan->at, wal->config.sector_bytes)
                             : wal_sector_start(wal, scan->at);
    const uint64_t most = wal->config.read_bytes / wal->config.sector_bytes;

    return (uint32_t)octo_min_u64((end - scan->base) / wal->config.sector_bytes, most);
}

/* Finds the next run of sectors that exactly one log copy lacks; false if there is none. */
static bool repair_find(struct octo_wal *wal)
{
    struct wal_scan *scan = &wal->scan;
    struct wal_repair *repair = &scan->repair;
    const uint32_t end = sectors_done(wal);

    for (; repair->sector < end; repair->sector++) {
        const uint8_t lacks = scan->lacking[repair->sector];
        if (lacks != 1u << WAL_MAIN && lacks != 1u << WAL_RECOVERY)
            continue;
        octo_assert(scan->repairing);
        repair->log_copy = lacks == 1u << WAL_MAIN ? WAL_MAIN : WAL_RECOVERY;
        repair->count = 1;
        while (repair->sector + repair->count < end &&
               scan->lacking[repair->sector + repair->count] == lacks)
            repair->count++;
        return true;
    }
    return false;
}

/* A log copy whose file is missing gets a new one first, with CREATE. */
static struct octo_disk_op repair_op(const struct octo_wal *wal)
{
    const struct wal_scan *scan = &wal->scan;
    const struct wal_repair *repair = &scan->repair;
    struct octo_disk_op op = {
        .kind = OCTO_DISK_WRITE,
        .file = wal_copy_file(repair->log_copy, wal_segment_now(wal)->number),
        .offset = scan->base + (uint64_t)repair->sector * wal->config.sector_bytes,
        .length = repair->count * wal->config.sector_bytes,
        .data = scan->buffers[repair->log_copy ^ 1u] +
                (size_t)repair->sector * wal->config.sector_bytes,
    };

    if ((wal_segment_now(wal)->log_copies & 1u << repair->log_copy) == 0) {
        op = (struct octo_disk_op){.kind = OCTO_DISK_CREATE, .file = op.file};
    } else if (repair->count == 0) {
        op = (struct octo_disk_op){
            .kind = repair->touched == 0 ? OCTO_DISK_DIR_SYNC : OCTO_DISK_SYNC, .file = op.file};
        if (op.kind == OCTO_DISK_DIR_SYNC)
            op.file = (struct octo_file){0};
    }
    return op;
}

void octo_wal_repair_drive(struct octo_wal *wal, struct octo_step *step)
{
    struct wal_repair *repair = &wal->scan.repair;

    if (!repair->busy || repair->op != 0)
        return;
    const struct octo_disk_op op = repair_op(wal);
    const bool directory = op.kind == OCTO_DISK_CREATE || op.kind == OCTO_DISK_DIR_SYNC;
    if (directory && !octo_step_directory_take(step, OCTO_DIRECTORY_LOG))
        return;
    repair->op = octo_step_disk(step, &op);
}

/* At a segment's end, each repaired copy is synced, and then the directory if a file was created.
 * Returns false if there is nothing more to do. */
static bool repair_close(struct wal_repair *repair)
{
    repair->count = 0;
    if (repair->touched != 0) {
        repair->log_copy = (repair->touched & 1u << WAL_MAIN) != 0 ? WAL_MAIN : WAL_RECOVERY;
        return true;
    }
    return repair->copies_made != 0;
}

/* A failed repair is skipped: the other copy has the data, and the next boot tries again. */
void octo_wal_repair_completion(struct octo_wal *wal, struct octo_step *step,
                                const struct octo_event *event)
{
    struct wal_scan *scan = &wal->scan;
    struct wal_repair *repair = &scan->repair;
    const struct octo_disk_op op = repair_op(wal);
    const enum octo_err err =
        op.kind == OCTO_DISK_WRITE ? octo_wal_result(event, op.length) : event->disk.result;

    repair->op = 0;
    if (err != OCTO_ERR_OK) {
        octo_wal_refused(step, err, (enum octo_disk_kind)op.kind,
                         (enum octo_file_kind)op.file.kind);
        repair->failures++;
    }
    switch ((enum octo_disk_kind)op.kind) {
    case OCTO_DISK_CREATE:
        if (err == OCTO_ERR_OK) {
            wal_segment_now(wal)->log_copies |= 1u << repair->log_copy;
            repair->copies_made |= 1u << repair->log_copy;
        }
        break;
    case OCTO_DISK_WRITE:
        if (err == OCTO_ERR_OK) {
            octo_step_probe(step, OCTO_MARK_RECORD_REWRITTEN);
            octo_step_probe(step, OCTO_MARK_TOPIC_REPAIRED);
            repair->touched |= 1u << repair->log_copy;
        }
        repair->sector += repair->count;
        break;
    case OCTO_DISK_SYNC:
        repair->touched &= ~(1u << repair->log_copy);
        break;
    case OCTO_DISK_DIR_SYNC:
        octo_step_directory_give(step, OCTO_DIRECTORY_LOG);
        repair->copies_made = 0;
        break;
    case OCTO_DISK_NONE:
    case OCTO_DISK_READ:
    case OCTO_DISK_UNLINK:
    case OCTO_DISK_RENAME:
    case OCTO_DISK_ALLOCATE:
    case OCTO_DISK_LIST:
        octo_assert(false);
        break;
    }
    repair->busy = false;
}

bool octo_wal_repair_goes_on(struct octo_wal *wal, bool segment_over)
{
    struct wal_repair *repair = &wal->scan.repair;

    if (repair->failures < REPAIR_FAILURES_MAX)
        repair->busy = repair_find(wal) || (segment_over && repair_close(repair));
    return repair->busy;
}
