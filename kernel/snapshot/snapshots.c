/* Snapshots: memory, shared helpers, and the dispatch of events to the current work. */
#include "kernel/snapshot/queries.h"

/* One operation and its refusal, BEGUN, SAVED or INSTALLED, FAILED, NO_SPACE, and one to spare. */
#define ITEMS 8u

static size_t struct_bytes(void)
{
    return octo_align_up(sizeof(struct octo_snapshots), 64);
}

static size_t frozen_bytes(const struct octo_config *config)
{
    return config->snapshot_frozen_bytes != 0 ? octo_frozen_bytes(octo_config_memory(config)) : 0;
}

size_t octo_snapshots_bytes(const struct octo_config *config)
{
    return struct_bytes() + octo_block_work_bytes() + OCTO_BLOCK_RAW_MAX +
           octo_align_up(octo_snapshot_buffer_bytes(config), 64) + config->sector_bytes +
           octo_snapshot_preload_bytes(config) + frozen_bytes(config);
}

static void *must_alloc(struct octo_arena *arena, size_t size)
{
    void *block = octo_arena_alloc(arena, size);

    octo_assert(block != NULL);
    return block;
}

struct octo_snapshots *octo_snapshots_init(const struct octo_config *config,
                                           const struct octo_snapshot_content *content,
                                           struct octo_arena *arena)
{
    struct octo_snapshots *snapshots = must_alloc(arena, sizeof *snapshots);

    memset(snapshots, 0, sizeof *snapshots);
    snapshots->config = config;
    snapshots->content = *content;
    snapshots->work_memory = must_alloc(arena, octo_block_work_bytes());
    snapshots->raw = must_alloc(arena, OCTO_BLOCK_RAW_MAX);
    /* It begins on a sector, so that a host can write received chunks past the page cache. */
    const size_t gap = octo_align_up(arena->used, config->sector_bytes) - arena->used;
    snapshots->stored =
        (uint8_t *)must_alloc(arena, octo_snapshot_buffer_bytes(config) + config->sector_bytes) +
        gap;
    snapshots->incoming = must_alloc(arena, octo_snapshot_preload_bytes(config));
    octo_arena_init(&snapshots->frozen.arena, must_alloc(arena, frozen_bytes(config)),
                    frozen_bytes(config));
    snapshots->frozen.stale = snapshots->frozen.arena;
    return snapshots;
}

void octo_snapshots_limits(const struct octo_config *config, uint64_t *items)
{
    *items += ITEMS + octo_config_slots(config); /* a read for each peer */
}

/* ---- What the parts share -------------------------------------------------------------------- */

void octo_snapshot_submit(struct octo_snapshots *snapshots, struct octo_step *step,
                          struct octo_disk_op op)
{
    octo_assert(snapshots->op == 0);
    snapshots->op = octo_step_disk(step, &op);
}

bool octo_snapshot_retry(struct octo_snapshots *snapshots, struct octo_step *step)
{
    snapshots->retry_at = step->now + snapshots->config->disk_retry_ns;
    snapshots->failures++;
    if (snapshots->failures < OCTO_SNAPSHOT_FAILURES)
        return true;
    snapshots->failures = 0;
    return false;
}

void octo_snapshot_refused(struct octo_step *step, enum octo_err err, enum octo_disk_kind kind)
{
    if (err == OCTO_ERR_NO_SPACE) {
        octo_step_probe(step, OCTO_MARK_NO_SPACE);
        octo_step_trace(step, OCTO_TRACE_NO_SPACE, OCTO_FILE_SNAPSHOT, 0, 0, 0);
        return;
    }
    octo_step_trace(step, OCTO_TRACE_DISK_ERROR, (uint64_t) - (int64_t)err, kind,
                    OCTO_FILE_SNAPSHOT, 0);
}

void octo_snapshot_fail(struct octo_snapshots *snapshots, enum octo_err reason)
{
    octo_assert(reason != OCTO_ERR_OK);
    snapshots->stage = OCTO_SNAPSHOTS_FAILED;
    snapshots->reason = reason;
    octo_snapshot_work_set(snapshots, OCTO_SNAPSHOT_REST);
}

void octo_snapshot_work_set(struct octo_snapshots *snapshots, enum octo_snapshot_work work)
{
    snapshots->work = work;
    snapshots->awaited_turn = 0;
    snapshots->retry_at = 0;
    snapshots->failures = 0;
}

void octo_snapshot_boot_set(struct octo_snapshots *snapshots, enum octo_snapshot_boot boot)
{
    snapshots->boot = boot;
    snapshots->retry_at = 0;
    snapshots->failures = 0;
}

/* ---- Events ---------------------------------------------------------------------------------- */

bool octo_snapshots_completion(struct octo_snapshots *snapshots, struct octo_step *step,
                               const struct octo_event *event)
{
    octo_assert(event->kind == OCTO_EVENT_DISK);
    if (octo_snapshot_send_completion(snapshots, step, event))
        return true;
    if (snapshots->op == 0 || event->disk.id != snapshots->op)
        return false;
    snapshots->op = 0;
    if (snapshots->stage == OCTO_SNAPSHOTS_BOOTING)
        octo_snapshot_boot_completion(snapshots, step, event);
    else
        octo_snapshot_write_completion(snapshots, step, event);
    return true;
}

void octo_snapshots_drive(struct octo_snapshots *snapshots, struct octo_step *step)
{
    const bool booting = snapshots->stage == OCTO_SNAPSHOTS_BOOTING;

    snapshots->chunk_read = false; /* its bytes belonged to the event */
    if (snapshots->work == OCTO_SNAPSHOT_REST && step->now < snapshots->again_at)
        octo_step_deadline(step, snapshots->again_at);
    if (octo_snapshot_preload_drive(snapshots, step))
        return;
    if (snapshots->op != 0) {
        octo_snapshot_scan_overlap(snapshots, step);
        return;
    }
    if (snapshots->work == OCTO_SNAPSHOT_REST && !booting && !octo_snapshot_kept_goes(snapshots) &&
        !octo_snapshot_spare_grows(snapshots, step->now))
        return;
    if (step->now < snapshots->retry_at) {
        octo_step_deadline(step, snapshots->retry_at);
        return;
    }
    if (booting)
        octo_snapshot_boot_drive(snapshots, step);
    else
        octo_snapshot_write_drive(snapshots, step);
}

/* ---- Questions ------------------------------------------------------------------------------- */

enum octo_err octo_snapshots_reason(const struct octo_snapshots *snapshots)
{
    return snapshots->reason;
}

static void scan_check(const struct octo_snapshots *snapshots)
{
    const struct octo_snapshot_scan *scan = &snapshots->scan;

    octo_assert(scan->headed ? scan->offset >= OCTO_SNAPSHOT_HEADER_BYTES : scan->offset == 0);
    octo_assert(scan->failures > 0 || (!scan->probing && !scan->probes.answered));
    octo_assert(scan->verdict == 0 || (snapshots->op != 0 && !scan->waiting));
}

static void reception_check(const struct octo_snapshots *snapshots)
{
    const struct octo_snapshot_job *job = &snapshots->job;
    const struct octo_snapshot_reception *reception = &job->reception;
    uint64_t end = reception->held;

    octo_assert(job->offset + job->pending <= reception->held);
    for (uint32_t i = 0; i < reception->piece_count; i++) {
        octo_assert(end < reception->pieces[i].begin);
        end = reception->pieces[i].end;
        octo_assert(reception->pieces[i].begin < end);
    }
    octo_assert(end <= job->offset + octo_snapshot_buffer_bytes(snapshots->config));
}

/* Work that has ended leaves nothing behind. */
static void work_check(const struct octo_snapshots *snapshots)
{
    const enum octo_snapshot_work work = snapshots->work;

    if (snapshots->stage != OCTO_SNAPSHOTS_READY)
        return;
    octo_assert(snapshots->file_count == 0);
    if (work >= OCTO_SNAPSHOT_WRITE && work <= OCTO_SNAPSHOT_RESTORE)
        octo_assert(snapshots->job.active);
    else if (work != OCTO_SNAPSHOT_CREATE && work != OCTO_SNAPSHOT_ALLOCATE)
        octo_assert(!snapshots->job.active);
    if (work >= OCTO_SNAPSHOT_ALLOCATE && work <= OCTO_SNAPSHOT_RENAME)
        octo_assert(snapshots->spare);
    else if (work != OCTO_SNAPSHOT_REST && work != OCTO_SNAPSHOT_DISCARD)
        octo_assert(!snapshots->spare);
    octo_assert(work != OCTO_SNAPSHOT_REST || (snapshots->retry_at == 0 && !snapshots->failures));
    octo_assert(work == OCTO_SNAPSHOT_RESTORE ||
                (snapshots->old != 0) == (work == OCTO_SNAPSHOT_RECYCLE));
    octo_assert(!snapshots->preload.waiting || snapshots->preload.stage == OCTO_PRELOAD_LOADING);
    octo_assert(octo_snapshots_frozen(snapshots) || snapshots->frozen.arena.used == 0);
    octo_assert((snapshots->kept.number == 0) == (snapshots->kept.position.index == 0));
    for (uint32_t i = 0; i < OCTO_NODES_MAX; i++)
        octo_assert(snapshots->sends[i].failures < OCTO_READ_FAILURES_MAX);
    if (snapshots->job.active && snapshots->job.leader != 0)
        reception_check(snapshots);
}

void octo_snapshots_check(const struct octo_snapshots *snapshots)
{
    const struct octo_snapshot_job *job = &snapshots->job;

    scan_check(snapshots);
    work_check(snapshots);
    octo_assert(snapshots->newest.number <= snapshots->number_max);
    octo_assert((snapshots->newest.number == 0) == (snapshots->newest.position.index == 0));
    octo_assert(snapshots->op == 0 || snapshots->work != OCTO_SNAPSHOT_REST ||
                snapshots->stage != OCTO_SNAPSHOTS_READY);
    octo_assert(job->pending <= octo_snapshot_buffer_bytes(snapshots->config));
    octo_assert(!job->active || job->number <= snapshots->number_max);
    octo_assert(!job->active || job->number > snapshots->newest.number ||
                snapshots->work == OCTO_SNAPSHOT_RESTORE);
    octo_assert(snapshots->content.machine->frozen == NULL ||
                (job->active && job->leader == 0 && !job->complete));
    octo_assert(snapshots->preload.stage == OCTO_PRELOAD_NONE ||
                (job->active && job->leader != 0 && *snapshots->content.applied == 0));
    octo_assert(snapshots->failures < OCTO_SNAPSHOT_FAILURES);
    octo_assert(snapshots->awaited_turn == 0 || snapshots->work == OCTO_SNAPSHOT_RENAME);
    if (octo_snapshots_frozen(snapshots) && octo_snapshots_holds(snapshots))
        octo_assert(snapshots->retry_at == 0 || snapshots->failures > 0);
    octo_assert(job->synced <= job->offset);
    octo_assert(!snapshots->spare_allocated || snapshots->spare);
    octo_assert(snapshots->kept.number == 0 || snapshots->kept.number < snapshots->newest.number);
}
