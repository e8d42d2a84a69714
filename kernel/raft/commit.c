/* The commit index. The leader computes it and sends it to the followers. It never falls. */
#include "kernel/raft/parts.h"

void octo_raft_commit_raise(struct octo_raft *raft, struct octo_step *step, octo_index commit)
{
    if (commit <= raft->commit)
        return;
    octo_assert(commit <= octo_raft_log(raft)->last);
    octo_step_trace(step, OCTO_TRACE_COMMIT, raft->commit, commit, octo_raft_term(raft), 0);
    raft->commit = commit;
    raft->in_vain = 0;
    raft->outranked = 0;
    if (raft->role == OCTO_ROLE_LEADER)
        raft->declines_to = raft->handed_in_vain = 0;
    raft->known_commit = octo_max_u64(raft->known_commit, commit);
    octo_wal_committed(raft->wal, commit);
}

/* Returns true if there is only one voter, in either half of a joint configuration. */
static bool single(const struct octo_members *members)
{
    return (members->voters & (members->voters - 1)) == 0 ||
           (members->outgoing != 0 && (members->outgoing & (members->outgoing - 1)) == 0);
}

/* Returns the highest index that a majority has made durable, or that every voter has stored. The
 * leader counts only the entries on its own disk.
 *
 * A disk fault can silently lose entries that are stored but not yet covered by a commit marker.
 * Only a minority may suffer that. All other nodes have the entry, and vote for no candidate that
 * lacks it. The second rule therefore saves a sync. It does not apply to a single voter, because no
 * other node would have the entry. */
static octo_index safe_match(const struct octo_raft *raft)
{
    const uint32_t voting = octo_members_voting(&raft->members);
    octo_index matches[OCTO_NODES_MAX] = {0};
    octo_index all = single(&raft->members) ? 0 : octo_wal_stored(raft->wal);

    for (uint32_t i = 0; i < octo_config_slots(raft->config); i++) {
        const struct octo_peer *peer = &raft->peers[i];
        const bool self = i + 1 == raft->slot;
        matches[i] = self ? octo_wal_durable(raft->wal) : peer->match;
        if (!self && (voting & octo_raft_bit(i + 1)) != 0)
            all = octo_min_u64(all, octo_max_u64(peer->match, peer->stored));
    }
    return octo_max_u64(all, octo_members_reach(&raft->members, matches));
}

void octo_raft_commit_count(struct octo_raft *raft, struct octo_step *step)
{
    if (raft->role != OCTO_ROLE_LEADER || !raft->count_due)
        return;
    raft->count_due = false;
    const octo_index match = safe_match(raft);

    if (match <= raft->commit)
        return;
    /* A leader commits only entries of its own term by counting replicas. Earlier entries commit
     * with them (section 5.4.2, figure 8). */
    if (octo_log_term(octo_raft_log(raft), match) != octo_raft_term(raft)) {
        octo_step_probe(step, OCTO_MARK_COMMIT_WAITED_TERM);
        return;
    }
    octo_raft_commit_raise(raft, step, match);
}
