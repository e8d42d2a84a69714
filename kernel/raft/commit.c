/* The commit index: counted by the leader, told to followers, never going back. */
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

/* Whether there is one voter alone, in either half of a joint state. */
static bool single(const struct octo_members *members)
{
    return (members->voters & (members->voters - 1)) == 0 ||
           (members->outgoing != 0 && (members->outgoing & (members->outgoing - 1)) == 0);
}

/* What can be committed: the highest index that a majority has made durable, or that every voter
 * has stored, this node with what its own disk has (B12).
 *
 * What is stored and not marked yet a node may lose without notice, if its disk loses it. As many
 * nodes as that may happen to are fewer than a majority; all others have the entry, and whoever
 * lacks it gets none of their votes. That takes a sync less. A single node has nobody to remember
 * for it. */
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
    /* By counting, only entries of its own term are committed; earlier ones with them (section
     * 5.4.2, figure 8, B1). */
    if (octo_log_term(octo_raft_log(raft), match) != octo_raft_term(raft)) {
        octo_step_probe(step, OCTO_MARK_COMMIT_WAITED_TERM);
        return;
    }
    octo_raft_commit_raise(raft, step, match);
}
