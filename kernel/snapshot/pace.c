/* How a snapshot and the clients share a node: the frozen version, and the pace of the work. */
#include "kernel/snapshot/queries.h"

/* A snapshot is behind unless it has written or verified this many bytes for each byte of the log.
 * The log then grows by about a quarter of the state during a snapshot. */
#define WORK_PER_LOGGED 8u

/* With clients waiting, syncs are this many times smaller, because the log's syncs queue behind
 * them. */
#define PACED_SYNC_PARTS 8u

/* ---- The frozen version ---------------------------------------------------------------------- */

bool octo_snapshots_concurrent(const struct octo_snapshots *snapshots, const struct octo_step *step)
{
    return snapshots->config->snapshot_frozen_bytes != 0 &&
           octo_machine_freezes(step->effects->machine);
}

bool octo_snapshot_freeze(struct octo_snapshots *snapshots, const struct octo_step *step)
{
    struct octo_machine_context *context = snapshots->content.machine;
    struct octo_snapshot_frozen *frozen = &snapshots->frozen;

    if (!octo_snapshots_concurrent(snapshots, step))
        return false;
    octo_assert(context->frozen == NULL);
    octo_assert(*snapshots->content.applied == snapshots->job.position.index);
    const uint32_t in_force = context->version;
    frozen->reserve_bytes = octo_max_u64(snapshots->config->snapshot_frozen_bytes,
                                         octo_snapshots_state_bytes(snapshots) / 2);
    context->frozen = &frozen->arena;
    context->version = octo_snapshot_version_written(snapshots, step);
    step->effects->machine->freeze(context);
    frozen->context = *context;
    context->version = in_force;
    return true;
}

void octo_snapshot_thaw(struct octo_snapshots *snapshots, const struct octo_machine *machine)
{
    struct octo_machine_context *context = snapshots->content.machine;
    struct octo_snapshot_frozen *frozen = &snapshots->frozen;

    if (context->frozen == NULL)
        return;
    if (machine->thaw != NULL)
        machine->thaw(context);
    context->frozen = NULL;
    frozen->stale.used = octo_max_u64(frozen->stale.used, frozen->arena.used);
    frozen->arena.used = 0;
}

struct octo_arena *octo_snapshots_stale(struct octo_snapshots *snapshots)
{
    return &snapshots->frozen.stale;
}

bool octo_snapshots_holds(const struct octo_snapshots *snapshots)
{
    const struct octo_snapshot_job *job = &snapshots->job;

    if (!job->active)
        return false;
    if (octo_snapshots_frozen(snapshots))
        return snapshots->frozen.arena.used > snapshots->frozen.reserve_bytes;
    return octo_snapshots_restoring(snapshots) || (job->leader == 0 && !job->complete);
}

/* ---- Pace ------------------------------------------------------------------------------------ */

void octo_snapshots_busy(struct octo_snapshots *snapshots, octo_time_ns now)
{
    snapshots->busy_until = now + snapshots->config->heartbeat_ns;
}

bool octo_snapshots_applied(struct octo_snapshots *snapshots, struct octo_step *step, uint32_t size)
{
    if (!snapshots->job.active)
        return true;
    octo_snapshots_busy(snapshots, step->now);
    snapshots->job.logged += size + sizeof(struct octo_log_slot);
    if (!octo_snapshots_frozen(snapshots))
        return true;
    const bool full = octo_snapshots_holds(snapshots);
    octo_step_probe(step, full ? OCTO_MARK_FROZEN_FULL : OCTO_MARK_FROZEN_APPLIED);
    if (full && snapshots->failures == 0) /* The clients gain nothing from a pause now. */
        snapshots->retry_at = 0;
    return !full;
}

/* Returns true if the snapshot can afford to let the clients go first. */
static bool paced(const struct octo_snapshots *snapshots, octo_time_ns now)
{
    const struct octo_snapshot_job *job = &snapshots->job;
    const uint64_t verified =
        snapshots->work == OCTO_SNAPSHOT_VERIFY ? snapshots->scan.raw_bytes : 0;
    const uint64_t grace = snapshots->config->snapshot_sync_bytes;

    return snapshots->config->snapshot_pause_ns != 0 && job->active && job->leader == 0 &&
           now < snapshots->busy_until && !octo_snapshots_holds(snapshots) &&
           snapshots->frozen.arena.used <= snapshots->frozen.reserve_bytes / 2 &&
           WORK_PER_LOGGED * job->logged <= job->raw_bytes + verified + grace;
}

uint32_t octo_snapshot_step_bytes(const struct octo_snapshots *snapshots, octo_time_ns now)
{
    const struct octo_config *config = snapshots->config;

    if (paced(snapshots, now))
        return config->snapshot_chunk_bytes;
    if (config->snapshot_sync_bytes == 0)
        return UINT32_MAX;
    return octo_snapshot_piece_bytes(config);
}

bool octo_snapshot_sync_due(const struct octo_snapshots *snapshots, octo_time_ns now)
{
    const uint32_t most = snapshots->config->snapshot_sync_bytes;

    if (most == 0)
        return false;
    return snapshots->job.offset - snapshots->job.synced >=
           (paced(snapshots, now) ? most / PACED_SYNC_PARTS : most);
}

void octo_snapshot_pause(struct octo_snapshots *snapshots, struct octo_step *step)
{
    if (!paced(snapshots, step->now))
        return;
    octo_step_probe(step, OCTO_MARK_SNAPSHOT_PACED);
    snapshots->retry_at =
        octo_max_u64(snapshots->retry_at, step->now + snapshots->config->snapshot_pause_ns);
}
