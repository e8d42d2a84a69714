/* A leader yields if it cannot serve: its disk fails, hangs or is full, or pending entries do not
 * commit for any reason.
 *
 * - If a majority without it has reported good disks, a leader with a bad disk steps down.
 * - If there may be such a majority, because some nodes have not reported, it falls silent for a
 *   while.
 * - If there is no such majority, it stays, because no other node would do better.
 *
 * A silent leader sends neither entries nor heartbeats, so that its followers campaign. If none of
 * them can win, nothing is lost: the leader still answers reads, and later resumes. */
#include "kernel/raft/parts.h"

#define YIELDS_MAX   4u /* consecutive elections that a node leaves to others */
/* A restart or a damaged file may set a healthy transfer back this many times. */
#define SETBACKS_MAX 2u

/* The silent period, in election timeouts since the leader last made progress. */
#define SILENT_FROM 2u
#define SILENT_TO   6u /* the slowest follower waits two timeouts, and must then be elected */

void octo_raft_yield_reset(struct octo_raft *raft, const struct octo_step *step)
{
    raft->silent = false;
    raft->serves_at = step->now;
    raft->progress = 0;
}

/* Returns a number that rises as the next commit comes nearer. A node that already has that entry
 * adds no progress. A new leader commits nothing before its no-op (section 5.4.2). */
static uint64_t progress_of(const struct octo_raft *raft)
{
    const octo_index next = octo_max_u64(raft->commit + 1, raft->term_first);
    uint64_t progress = octo_min_u64(octo_wal_durable(raft->wal), next);

    for (uint32_t i = 0; i < octo_config_slots(raft->config); i++)
        progress += octo_min_u64(raft->peers[i].match, next);
    return progress + raft->commit + raft->in_transit;
}

/* A snapshot transfer to a responsive peer may take any time, unless the peer cannot store the
 * file: on a full disk, the transfer restarts forever. */
static bool snapshot_under_way(const struct octo_raft *raft)
{
    for (uint32_t i = 0; i < octo_config_slots(raft->config); i++) {
        const struct octo_peer *peer = &raft->peers[i];
        if (peer->mode == OCTO_PEER_SNAPSHOT && peer->heard && !peer->snapshot.refuses &&
            peer->snapshot.setbacks <= SETBACKS_MAX)
            return true;
    }
    return false;
}

static bool gets_on(const struct octo_raft *raft)
{
    return raft->commit == octo_raft_log(raft)->last || progress_of(raft) != raft->progress ||
           snapshot_under_way(raft);
}

/* Returns the other nodes that have recently reported a good disk. With `perhaps`, it includes the
 * nodes that have no recent report. */
static uint32_t able(const struct octo_raft *raft, const struct octo_step *step, bool perhaps)
{
    uint32_t set = 0;

    for (uint32_t slot = 1; slot <= octo_config_slots(raft->config); slot++) {
        const struct octo_peer *peer = &raft->peers[slot - 1];
        const bool fresh = peer->told.formats != 0 &&
                           step->now - peer->told_at < raft->config->election_timeout_ns;
        if (slot != raft->slot && (fresh ? peer->told.disk == OCTO_DISK_STATE_GOOD : perhaps))
            set |= octo_raft_bit(slot);
    }
    return set;
}

void octo_raft_yield_consider(struct octo_raft *raft, struct octo_step *step)
{
    const octo_time_ns timeout = raft->config->election_timeout_ns;
    const enum octo_disk_state disk = octo_wal_disk_state(raft->wal);
    const bool good = disk == OCTO_DISK_STATE_GOOD;
    /* Until its no-op commits, this leader may be the only electable node. That commit may also be
     * all that its full log needs. */
    const bool needed = disk == OCTO_DISK_STATE_FULL && raft->commit < raft->term_first;
    const bool serves = (good || needed) && gets_on(raft);

    octo_assert(raft->role == OCTO_ROLE_LEADER);
    if (serves || step->now - raft->serves_at >= SILENT_TO * timeout) {
        raft->silent = false;
        raft->serves_at = step->now;
        raft->progress = progress_of(raft);
    }
    if (good && step->now - raft->serves_at < timeout)
        return;
    octo_raft_noops_commit(raft, step);
    if (!good && !needed && octo_members_majority(&raft->members, able(raft, step, false))) {
        octo_step_probe(step, OCTO_MARK_STEPPED_DOWN_DISK);
        octo_raft_follow(raft, step, 0);
        return;
    }
    (void)octo_raft_confirm(raft); /* the reports are stale or bad, so ask again */
    raft->silent = step->now - raft->serves_at >= SILENT_FROM * timeout &&
                   octo_members_majority(&raft->members, able(raft, step, true));
}

/* Nodes with working disks campaign first. But this node may be the only one with all committed
 * entries, or all disks may be full, so it eventually campaigns too. */
bool octo_raft_yields_election(struct octo_raft *raft)
{
    if (octo_wal_disk_state(raft->wal) == OCTO_DISK_STATE_GOOD || raft->yields == YIELDS_MAX) {
        raft->yields = 0;
        return false;
    }
    raft->yields++;
    return true;
}
