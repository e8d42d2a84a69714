/* Writes a snapshot, taken or received: prepares the spare, writes the blocks, and renames the
 * file. */
#include "kernel/snapshot/queries.h"

#define RECYCLE_TRIES 3u
#define PAUSES        8u /* delay after a failed attempt, in units of disk_retry_ns */

/* ---- Beginning ------------------------------------------------------------------------------- */

void octo_snapshot_prepare(struct octo_snapshots *snapshots)
{
    enum octo_snapshot_work work = OCTO_SNAPSHOT_REST;

    if (!snapshots->spare)
        work = OCTO_SNAPSHOT_CREATE;
    else if (!snapshots->spare_allocated)
        work = OCTO_SNAPSHOT_ALLOCATE;
    else if (snapshots->job.active)
        work = OCTO_SNAPSHOT_WRITE;
    octo_snapshot_work_set(snapshots, work);
}

void octo_snapshot_job_begin(struct octo_snapshots *snapshots, struct octo_step *step,
                             const struct octo_position *position, octo_node_id leader)
{
    octo_assert(!octo_snapshots_frozen(snapshots));
    snapshots->number_max++;
    snapshots->job = (struct octo_snapshot_job){
        .active = true,
        .leader = leader,
        .number = snapshots->number_max,
        .position = *position,
    };
    octo_step_trace(step, OCTO_TRACE_SNAPSHOT_BEGUN, position->index, position->term,
                    snapshots->job.number, 0);
    /* The spare may still be in preparation. */
    if (snapshots->work != OCTO_SNAPSHOT_CREATE && snapshots->work != OCTO_SNAPSHOT_ALLOCATE)
        octo_snapshot_prepare(snapshots);
}

bool octo_snapshots_idle(const struct octo_snapshots *snapshots, octo_time_ns now)
{
    if (snapshots->stage != OCTO_SNAPSHOTS_READY || now < snapshots->again_at)
        return false;
    return snapshots->work == OCTO_SNAPSHOT_REST || octo_snapshot_reception_stale(snapshots, now);
}

void octo_snapshots_take(struct octo_snapshots *snapshots, struct octo_step *step,
                         const struct octo_position *position)
{
    octo_assert(octo_snapshots_idle(snapshots, step->now));
    octo_assert(
        position->index > snapshots->newest.position.index ||
        (position->index == snapshots->newest.position.index && octo_snapshots_doubted(snapshots)));
    octo_assert(step->effects->machine->snapshot != NULL);
    octo_assert(step->effects->machine->restore != NULL);
    octo_snapshot_job_begin(snapshots, step, position, 0);
    octo_snapshot_stream_begin(snapshots);
}

/* ---- Blocks ---------------------------------------------------------------------------------- */

static void header_make(struct octo_snapshots *snapshots, const struct octo_step *step)
{
    struct octo_snapshot_job *job = &snapshots->job;
    const uint32_t in_force = snapshots->content.machine->version;
    const uint32_t written = octo_snapshot_version_written(snapshots, step);
    const struct octo_snapshot_header header = {
        .position = job->position,
        .machine_version = written,
        .in_force = in_force,
        .versioned = snapshots->content.version->recorded || written != in_force,
        .members = snapshots->content.members->index != 0,
    };

    octo_snapshot_header_encode(snapshots->stored, snapshots->config->cluster_id, &header);
    job->seed = octo_snapshot_seed(snapshots->stored);
    job->pending = OCTO_SNAPSHOT_HEADER_BYTES;
}

static void block_make(struct octo_snapshots *snapshots, const struct octo_step *step)
{
    struct octo_snapshot_job *job = &snapshots->job;
    uint8_t *const at = snapshots->stored;
    uint32_t size;

    job->complete = octo_snapshot_stream_read(
        snapshots, step, snapshots->raw,
        octo_block_raw_bytes(snapshots->config->snapshot_chunk_bytes), &size);
    if (size > 0)
        job->pending += octo_block_encode(at + job->pending, job->block++, snapshots->raw, size,
                                          job->seed, snapshots->work_memory);
    job->raw_bytes += size;
    if (!job->complete)
        return;
    octo_snapshot_thaw(snapshots, step->effects->machine);
    job->pending += octo_block_encode_last(at + job->pending, job->block, job->raw_bytes,
                                           octo_hash_end(&snapshots->hash), job->seed);
}

/* Encodes the blocks for the next write, with the file header before the first block and the end
 * block after the last. Freezing ends the write, so that waiting entries are applied first. */
static void blocks_make(struct octo_snapshots *snapshots, const struct octo_step *step)
{
    struct octo_snapshot_job *job = &snapshots->job;
    const uint32_t block_most = OCTO_BLOCK_HEADER_BYTES +
                                octo_block_raw_bytes(snapshots->config->snapshot_chunk_bytes) +
                                OCTO_BLOCK_LAST_BYTES;
    const uint64_t raw_end = job->raw_bytes + octo_snapshot_step_bytes(snapshots, step->now);
    const bool frozen = octo_snapshots_frozen(snapshots);

    octo_assert(job->pending == 0);
    if (job->offset == 0)
        header_make(snapshots, step);
    do {
        block_make(snapshots, step);
    } while (!job->complete && !octo_snapshot_machine_failed(snapshots) &&
             job->raw_bytes < raw_end && octo_snapshots_frozen(snapshots) == frozen &&
             job->pending + block_most <= snapshots->config->snapshot_write_bytes);
    octo_assert(job->pending <= octo_snapshot_buffer_bytes(snapshots->config));
}

/* Returns false if the next bytes have not arrived yet, or if the state machine has failed. The
 * node then halts in its next step, because the host has yet to answer the reads of this one. */
static bool write_due(struct octo_snapshots *snapshots, struct octo_step *step,
                      struct octo_disk_op *op)
{
    struct octo_snapshot_job *job = &snapshots->job;

    octo_assert(job->active);
    op->kind = OCTO_DISK_WRITE;
    op->offset = job->offset;
    if (job->leader != 0)
        return octo_snapshot_reception_next(snapshots, step, op);
    blocks_make(snapshots, step);
    if (octo_snapshot_machine_failed(snapshots)) {
        octo_step_trace(step, OCTO_TRACE_SNAPSHOT_FAILED, job->position.index,
                        (uint64_t) - (int64_t)snapshots->content.machine->failure, job->number, 0);
        octo_step_deadline(step, step->now);
        return false;
    }
    op->length = job->pending;
    op->data = snapshots->stored;
    return true;
}

/* ---- Operations ------------------------------------------------------------------------------ */

bool octo_snapshots_take_directory(struct octo_snapshots *snapshots, struct octo_step *step)
{
    if (snapshots->work != OCTO_SNAPSHOT_RENAME)
        return false;
    if (octo_step_directory_take(step, OCTO_DIRECTORY_SNAPSHOTS))
        return true;
    if (snapshots->awaited_turn == 0)
        snapshots->awaited_turn = step->directory->turns;
    octo_assert(snapshots->awaited_turn == step->directory->turns); /* The log did not overtake. */
    return false;
}

void octo_snapshot_write_drive(struct octo_snapshots *snapshots, struct octo_step *step)
{
    struct octo_disk_op op = {.file = octo_snapshot_name(OCTO_SNAPSHOT_SPARE)};

    switch (snapshots->work) {
    case OCTO_SNAPSHOT_CREATE:
        op.kind = OCTO_DISK_CREATE;
        break;
    case OCTO_SNAPSHOT_ALLOCATE:
        op.kind = OCTO_DISK_ALLOCATE;
        op.length = snapshots->config->snapshot_reserve_bytes;
        op.offset = snapshots->spare_allocated ? op.length + snapshots->spare_grown : 0;
        break;
    case OCTO_SNAPSHOT_WRITE:
        if (!write_due(snapshots, step, &op))
            return;
        break;
    case OCTO_SNAPSHOT_SYNC_PART:
    case OCTO_SNAPSHOT_SYNC:
        op.kind = OCTO_DISK_SYNC;
        break;
    case OCTO_SNAPSHOT_VERIFY:
    case OCTO_SNAPSHOT_RESTORE:
        octo_snapshot_scan_drive(snapshots, step);
        return;
    case OCTO_SNAPSHOT_RENAME:
        if (!octo_snapshots_take_directory(snapshots, step))
            return; /* this runs again when the log releases the directory */
        op.kind = OCTO_DISK_RENAME;
        op.target = octo_snapshot_name(snapshots->job.number);
        break;
    case OCTO_SNAPSHOT_RENAME_SYNC:
        op.kind = OCTO_DISK_DIR_SYNC;
        op.file = (struct octo_file){.kind = OCTO_FILE_NONE};
        break;
    case OCTO_SNAPSHOT_RECYCLE:
        if (octo_snapshot_being_read(snapshots, snapshots->old))
            return; /* this runs again when the read completes */
        op.kind = OCTO_DISK_RENAME;
        op.file = octo_snapshot_name(snapshots->old);
        op.target = octo_snapshot_name(OCTO_SNAPSHOT_SPARE);
        break;
    case OCTO_SNAPSHOT_DISCARD:
        op.kind = OCTO_DISK_UNLINK;
        op.file = octo_snapshot_name(snapshots->discard);
        break;
    case OCTO_SNAPSHOT_REST:
        break;
    }
    octo_assert(op.kind != OCTO_DISK_NONE);
    octo_snapshot_submit(snapshots, step, op);
}

/* ---- What follows ---------------------------------------------------------------------------- */

/* Ends the attempt. */
static void job_fail(struct octo_snapshots *snapshots, struct octo_step *step, enum octo_err err)
{
    octo_step_probe(step, OCTO_MARK_SNAPSHOT_FAILED);
    octo_step_trace(step, OCTO_TRACE_SNAPSHOT_FAILED, snapshots->job.position.index,
                    (uint64_t) - (int64_t)err, snapshots->job.number, 0);
    if (octo_snapshots_frozen(snapshots))
        octo_step_probe(step, OCTO_MARK_FROZEN_ABANDONED);
    octo_snapshot_thaw(snapshots, step->effects->machine);
    snapshots->job.active = false;
    snapshots->kept_over = snapshots->kept_over || err == OCTO_ERR_NO_SPACE;
    snapshots->again_at = step->now + PAUSES * snapshots->config->disk_retry_ns;
    octo_snapshot_work_set(snapshots, OCTO_SNAPSHOT_REST);
    octo_snapshots_preload_drop(snapshots, step);
}

/* Ends the attempt, and removes a file whose content or name can no longer be trusted (K8). */
static void job_fail_discard(struct octo_snapshots *snapshots, struct octo_step *step,
                             enum octo_err err, uint32_t number)
{
    job_fail(snapshots, step, err);
    if (number == OCTO_SNAPSHOT_SPARE)
        snapshots->spare = snapshots->spare_allocated = false;
    snapshots->discard = number;
    octo_snapshot_work_set(snapshots, OCTO_SNAPSHOT_DISCARD);
}

static void created(struct octo_snapshots *snapshots, struct octo_step *step, enum octo_err err)
{
    if (err == OCTO_ERR_OK) {
        snapshots->spare = true;
        octo_snapshot_prepare(snapshots);
        return;
    }
    octo_snapshot_refused(step, err, OCTO_DISK_CREATE);
    if (snapshots->job.active)
        job_fail(snapshots, step, err);
    else
        octo_snapshot_work_set(snapshots, OCTO_SNAPSHOT_REST); /* the next job retries */
}

bool octo_snapshot_spare_grows(struct octo_snapshots *snapshots, octo_time_ns now)
{
    const struct octo_config *config = snapshots->config;

    if (config->snapshot_log_bytes == 0 || snapshots->stage != OCTO_SNAPSHOTS_READY ||
        !snapshots->spare_allocated || now < snapshots->grow_at ||
        octo_snapshots_state_bytes(snapshots) <=
            config->snapshot_reserve_bytes + snapshots->spare_grown)
        return false;
    octo_snapshot_work_set(snapshots, OCTO_SNAPSHOT_ALLOCATE);
    return true;
}

/* A snapshot may fit even if no space could be reserved. */
static void allocated(struct octo_snapshots *snapshots, struct octo_step *step, enum octo_err err)
{
    if (err != OCTO_ERR_OK) {
        octo_snapshot_refused(step, err, OCTO_DISK_ALLOCATE);
        snapshots->grow_at = step->now + PAUSES * snapshots->config->election_timeout_ns;
    } else if (snapshots->spare_allocated) {
        octo_step_probe(step, OCTO_MARK_SPARE_GROWN);
        snapshots->spare_grown += snapshots->config->snapshot_reserve_bytes;
    } else {
        snapshots->spare_allocated = true;
        snapshots->spare_grown = 0;
    }
    octo_snapshot_work_set(snapshots,
                           snapshots->job.active ? OCTO_SNAPSHOT_WRITE : OCTO_SNAPSHOT_REST);
}

static void written(struct octo_snapshots *snapshots, struct octo_step *step,
                    const struct octo_event *event)
{
    struct octo_snapshot_job *job = &snapshots->job;
    enum octo_err err = event->disk.result;

    if (err == OCTO_ERR_OK && event->disk.length != job->pending)
        err = OCTO_ERR_IO;
    if (err != OCTO_ERR_OK) {
        octo_snapshot_refused(step, err, OCTO_DISK_WRITE);
        /* On a full disk the space is kept: the next attempt writes all of it again. */
        if (err == OCTO_ERR_NO_SPACE)
            job_fail(snapshots, step, err);
        else
            job_fail_discard(snapshots, step, err, OCTO_SNAPSHOT_SPARE);
        return;
    }
    job->offset += job->pending;
    job->pending = 0;
    if (job->complete && (job->leader == 0 || job->offset == job->reception.file_bytes))
        octo_snapshot_work_set(snapshots, OCTO_SNAPSHOT_SYNC);
    else if (octo_snapshot_sync_due(snapshots, step->now))
        octo_snapshot_work_set(snapshots, OCTO_SNAPSHOT_SYNC_PART);
    else
        octo_snapshot_pause(snapshots, step);
}

static void synced(struct octo_snapshots *snapshots, struct octo_step *step, enum octo_err err)
{
    if (err == OCTO_ERR_OK && snapshots->work == OCTO_SNAPSHOT_SYNC_PART) {
        octo_step_probe(step, OCTO_MARK_SNAPSHOT_PART_SYNCED);
        snapshots->job.synced = snapshots->job.offset;
        octo_snapshot_work_set(snapshots, OCTO_SNAPSHOT_WRITE);
        octo_snapshot_pause(snapshots, step);
        return;
    }
    if (err == OCTO_ERR_OK) {
        octo_snapshot_work_set(snapshots, OCTO_SNAPSHOT_VERIFY);
        err = octo_snapshot_scan_begin(snapshots, step, OCTO_SNAPSHOT_SPARE, false);
        octo_assert(err == OCTO_ERR_OK); /* only a restoring scan can fail */
        return;
    }
    octo_snapshot_refused(step, err, OCTO_DISK_SYNC);
    job_fail_discard(snapshots, step, err, OCTO_SNAPSHOT_SPARE);
}

/* Whether the file read back has the content that the leader announced, whichever leaders sent its
 * parts. */
static bool as_announced(const struct octo_snapshots *snapshots)
{
    const uint64_t content = snapshots->job.reception.content;

    return content == 0 || content == snapshots->scan.content;
}

static void verify_goes_on(struct octo_snapshots *snapshots, struct octo_step *step,
                           const struct octo_event *event)
{
    enum octo_err err;
    enum octo_scan_verdict verdict = octo_snapshot_scan_completion(snapshots, step, event, &err);

    if (verdict == OCTO_SCAN_GOES_ON) {
        octo_snapshot_pause(snapshots, step);
        return;
    }
    if (verdict == OCTO_SCAN_WHOLE &&
        octo_position_equal(&snapshots->scan.header.position, &snapshots->job.position) &&
        snapshots->scan.offset == snapshots->job.offset && as_announced(snapshots)) {
        snapshots->job.position = snapshots->scan.header.position; /* chunks carry no log time */
        octo_snapshot_work_set(snapshots, OCTO_SNAPSHOT_RENAME);
        return;
    }
    if (verdict != OCTO_SCAN_REFUSED)
        err = OCTO_ERR_CHECKSUM;
    job_fail_discard(snapshots, step, err, OCTO_SNAPSHOT_SPARE);
}

static void renamed(struct octo_snapshots *snapshots, struct octo_step *step, enum octo_err err)
{
    if (err == OCTO_ERR_OK) {
        snapshots->spare = snapshots->spare_allocated = false;
        octo_snapshot_work_set(snapshots, OCTO_SNAPSHOT_RENAME_SYNC);
        return;
    }
    octo_snapshot_refused(step, err, OCTO_DISK_RENAME);
    job_fail_discard(snapshots, step, err, OCTO_SNAPSHOT_SPARE);
}

static void recycle_next(struct octo_snapshots *snapshots)
{
    if (snapshots->old != 0)
        octo_snapshot_work_set(snapshots, OCTO_SNAPSHOT_RECYCLE);
    else
        octo_snapshot_prepare(snapshots);
}

/* Whether the snapshot that is being replaced must be kept for a peer. */
static bool keeps(const struct octo_snapshots *snapshots, octo_time_ns now)
{
    return snapshots->job.leader == 0 && snapshots->kept.number == 0 &&
           snapshots->newest.number != 0 && !octo_snapshots_doubted(snapshots) &&
           (octo_snapshots_sending(snapshots, now) || now < snapshots->needed_until);
}

/* The state is that of the newest snapshot, which a leader has sent. */
static void installed(struct octo_snapshots *snapshots, struct octo_step *step)
{
    const struct octo_snapshot_file *newest = &snapshots->newest;

    octo_step_probe(step, OCTO_MARK_SNAPSHOT_INSTALLED);
    octo_step_trace(step, OCTO_TRACE_SNAPSHOT_INSTALLED, newest->position.index,
                    newest->position.term, newest->number, newest->bytes);
    snapshots->job.active = false;
    snapshots->news = OCTO_SNAPSHOT_INSTALLED;
    recycle_next(snapshots);
}

/* Once its name is durable, the snapshot becomes current. */
static void name_synced(struct octo_snapshots *snapshots, struct octo_step *step, enum octo_err err)
{
    struct octo_snapshot_job *job = &snapshots->job;

    if (err != OCTO_ERR_OK) {
        /* The name may be durable or not: at the next boot it is a valid snapshot, or it is gone.
         * Another sync of it would prove nothing. */
        octo_snapshot_refused(step, err, OCTO_DISK_DIR_SYNC);
        job_fail_discard(snapshots, step, err, job->number);
        return;
    }
    snapshots->old = snapshots->newest.number;
    if (keeps(snapshots, step->now)) {
        octo_step_probe(step, OCTO_MARK_SNAPSHOT_KEPT);
        snapshots->kept = snapshots->newest;
        snapshots->kept_over = false;
        snapshots->old = 0;
    }
    snapshots->newest = (struct octo_snapshot_file){
        .number = job->number,
        .position = job->position,
        .bytes = job->offset,
        .content = snapshots->scan.content, /* it was just read back */
        .raw_bytes = snapshots->scan.raw_bytes,
        .versioned = snapshots->scan.header.versioned,
    };
    if (job->leader != 0 && job->position.index > *snapshots->content.applied) {
        octo_step_probe(step, OCTO_MARK_SNAPSHOT_LOADING);
        if (octo_snapshot_preload_end(snapshots, step)) {
            installed(snapshots, step);
            return;
        }
        octo_snapshot_work_set(snapshots, OCTO_SNAPSHOT_RESTORE);
        err = octo_snapshot_scan_begin(snapshots, step, job->number, true);
        if (err != OCTO_ERR_OK)
            octo_snapshot_fail(snapshots, err);
        return;
    }
    octo_step_probe(step, OCTO_MARK_SNAPSHOT_SAVED);
    octo_step_trace(step, OCTO_TRACE_SNAPSHOT_SAVED, job->position.index, job->position.term,
                    job->number, job->offset);
    job->active = false;
    snapshots->news = OCTO_SNAPSHOT_SAVED;
    recycle_next(snapshots);
}

static void restore_goes_on(struct octo_snapshots *snapshots, struct octo_step *step,
                            const struct octo_event *event)
{
    enum octo_err err;

    switch (octo_snapshot_scan_completion(snapshots, step, event, &err)) {
    case OCTO_SCAN_GOES_ON:
        break;
    case OCTO_SCAN_WHOLE:
        installed(snapshots, step);
        break;
    case OCTO_SCAN_DAMAGED: /* damaged since verification; the state is now half restored */
        octo_snapshot_fail(snapshots, OCTO_ERR_IO);
        break;
    case OCTO_SCAN_REFUSED:
        octo_snapshot_fail(snapshots, err);
        break;
    }
}

static void recycled(struct octo_snapshots *snapshots, struct octo_step *step, enum octo_err err)
{
    if (err != OCTO_ERR_OK) {
        octo_snapshot_refused(step, err, OCTO_DISK_RENAME);
        octo_snapshot_retry(snapshots, step);
        if (err != OCTO_ERR_NOT_FOUND && snapshots->failures < RECYCLE_TRIES)
            return;
    } else {
        snapshots->spare = snapshots->spare_allocated = true;
        snapshots->spare_grown = 0;
    }
    snapshots->old = 0; /* if it is still there, the next boot removes it */
    octo_snapshot_prepare(snapshots);
}

bool octo_snapshot_kept_goes(struct octo_snapshots *snapshots)
{
    if (snapshots->kept.number == 0 || !snapshots->kept_over ||
        octo_snapshot_being_read(snapshots, snapshots->kept.number))
        return false;
    snapshots->discard = snapshots->kept.number;
    snapshots->kept = (struct octo_snapshot_file){0};
    octo_snapshot_work_set(snapshots, OCTO_SNAPSHOT_DISCARD);
    return true;
}

static void discarded(struct octo_snapshots *snapshots, struct octo_step *step, enum octo_err err)
{
    if (err == OCTO_ERR_OK || err == OCTO_ERR_NOT_FOUND) {
        octo_snapshot_prepare(snapshots);
        return;
    }
    octo_snapshot_refused(step, err, OCTO_DISK_UNLINK);
    octo_snapshot_retry(snapshots, step); /* forever: that file must not be written again */
}

void octo_snapshot_write_completion(struct octo_snapshots *snapshots, struct octo_step *step,
                                    const struct octo_event *event)
{
    const enum octo_err err = event->disk.result;

    switch (snapshots->work) {
    case OCTO_SNAPSHOT_CREATE:
        created(snapshots, step, err);
        return;
    case OCTO_SNAPSHOT_ALLOCATE:
        allocated(snapshots, step, err);
        return;
    case OCTO_SNAPSHOT_WRITE:
        written(snapshots, step, event);
        return;
    case OCTO_SNAPSHOT_SYNC_PART:
    case OCTO_SNAPSHOT_SYNC:
        synced(snapshots, step, err);
        return;
    case OCTO_SNAPSHOT_VERIFY:
        verify_goes_on(snapshots, step, event);
        return;
    case OCTO_SNAPSHOT_RENAME:
        renamed(snapshots, step, err);
        if (err != OCTO_ERR_OK)
            octo_step_directory_give(step, OCTO_DIRECTORY_SNAPSHOTS);
        return;
    case OCTO_SNAPSHOT_RENAME_SYNC:
        octo_step_directory_give(step, OCTO_DIRECTORY_SNAPSHOTS);
        name_synced(snapshots, step, err);
        return;
    case OCTO_SNAPSHOT_RESTORE:
        restore_goes_on(snapshots, step, event);
        return;
    case OCTO_SNAPSHOT_RECYCLE:
        recycled(snapshots, step, err);
        return;
    case OCTO_SNAPSHOT_DISCARD:
        discarded(snapshots, step, err);
        return;
    case OCTO_SNAPSHOT_REST:
        octo_assert(snapshots->stage == OCTO_SNAPSHOTS_FAILED);
    }
}
