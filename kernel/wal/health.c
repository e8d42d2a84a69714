/* Tracks the progress of the log's disk: whether pending writes become durable, and whether there
 * is space for more.
 *
 * Time is summed from step to step, at most one heartbeat for each, because a process that was
 * paused sees its disk's completions late. */
#include "kernel/wal/wal_state.h"

#define LARGE_PART 8u /* A batch is large if it has 1/LARGE_PART of the maximum size. */

/* A sum of counters that a working disk advances sooner or later. */
static uint64_t progress_of(const struct octo_wal *wal)
{
    const struct wal_flush *flush = &wal->flush;

    return flush->due.sequence + flush->marked + wal->votes.newest_saved.generation +
           wal->segments.next_number;
}

/* Whether a command of the maximum size would be refused, either for lack of disk space or because
 * a stalled disk keeps the log in memory full. */
static bool refuses(const struct octo_wal *wal)
{
    const struct octo_log *log = &wal->log;

    return !octo_wal_space(wal, wal->config.command_bytes_max, false) ||
           log->last - log->base.index >= octo_log_entries_limit(log) ||
           octo_log_used(log) + wal->config.command_bytes_max > log->bytes_max;
}

void octo_wal_health_pass(struct octo_wal *wal, octo_time_ns now)
{
    struct wal_health *health = &wal->health;
    const octo_time_ns passed = octo_min_u64(now - health->looked, wal->config.heartbeat_ns);

    health->stalled_ns += passed;
    health->refusing_ns = health->refusing ? health->refusing_ns + passed : 0;
    health->looked = now;
}

void octo_wal_health_look(struct octo_wal *wal, octo_time_ns now)
{
    struct wal_health *health = &wal->health;
    const uint64_t progress = progress_of(wal);

    health->refusing = refuses(wal);
    octo_wal_health_pass(wal, now);
    if (progress != health->progress || (octo_wal_flush_settled(wal) && octo_wal_vote_saved(wal)))
        health->stalled_ns = 0;
    health->progress = progress;
}

/* A disk that is only saturated needs a while for a large batch, and another leader's would too. */
static bool stalls(const struct octo_wal *wal)
{
    const struct octo_log *log = &wal->log;
    const octo_time_ns patience = wal->config.election_timeout_ns;

    if (wal->health.stalled_ns < patience)
        return false;
    const octo_index durable = octo_max_u64(octo_wal_durable(wal), log->base.index);
    return wal->health.stalled_ns >= 2 * patience ||
           octo_log_span(log, durable, log->last) < wal->config.flush_bytes_max / LARGE_PART;
}

enum octo_disk_state octo_wal_disk_state(const struct octo_wal *wal)
{
    const octo_time_ns patience = wal->config.election_timeout_ns;

    if (wal->stage != OCTO_WAL_READY)
        return OCTO_DISK_STATE_UNKNOWN;
    /* A compaction may have made space since the last look. */
    if (wal->health.refusing_ns >= patience && refuses(wal))
        return OCTO_DISK_STATE_FULL;
    return stalls(wal) ? OCTO_DISK_STATE_FAILED : OCTO_DISK_STATE_GOOD;
}
