/* A leader's no-op, and the way out if the no-ops of earlier leaders leave no space for it.
 *
 * A majority commits entries of earlier terms only together with one of the leader's own, because a
 * node with other entries of a later term could still be elected (section 5.4.2, figure 8). Leaders
 * that commit nothing therefore leave a *pile* of no-ops, which fills any log in the end.
 *
 * A leader that is stuck behind a pile commits what *all* members have acknowledged in its term, as
 * that section also allows. A snapshot then makes space. No node that lacks those entries can lead:
 *
 * - Every member has them. Learners count, because another log may have promoted them.
 * - A member that loses them does not campaign, even if that uncovers entries of a later term, or
 *   if it had lost such entries before and a peer still has them (kernel/wal/recovery.c).
 * - A node that the log has removed gets no vote from a member, which either has applied the
 *   removal or holds the pile after it (members.c).
 *
 * Releases before 0.3.0 lack the last two rules, so the leader must know that no member runs one.
 * A member can be downgraded at any restart. The leader therefore asks once all of them hold the
 * pile, and accepts the answers for one election timeout.
 */
#include "kernel/raft/parts.h"

/* This many consecutive no-ops are a pile. Ordinary elections leave far fewer. The number does not
 * depend on the size of the log, unless the log reserves fewer slots. */
#define PILE_ENTRIES 16u

bool octo_raft_noop_append(struct octo_raft *raft, struct octo_step *step)
{
    const struct octo_entry noop = {
        .index = raft->term_first, .term = octo_raft_term(raft), .kind = OCTO_ENTRY_NOOP};

    octo_assert(noop.index == octo_raft_log(raft)->last + 1);
    if (octo_wal_append(raft->wal, &noop) != OCTO_ERR_OK)
        return false;
    octo_step_trace(step, OCTO_TRACE_APPEND, noop.index, noop.index, noop.term,
                    octo_log_sequence(octo_raft_log(raft), noop.index));
    return true;
}

/* Returns true if a pile ends at `end` and lies above `after`. */
static bool pile_ends(const struct octo_log *log, octo_index after, octo_index end)
{
    const uint64_t reserve = log->entries_max - octo_log_entries_limit(log);
    const uint64_t count = octo_min_u64(PILE_ENTRIES, octo_max_u64(reserve, 1));

    if (end < octo_max_u64(after, log->base.index) + count)
        return false;
    for (octo_index index = end; index > end - count; index--) {
        if (octo_log_slot(log, index)->kind != OCTO_ENTRY_NOOP)
            return false;
    }
    return true;
}

bool octo_raft_noops_piled(const struct octo_raft *raft)
{
    const struct octo_log *log = octo_raft_log(raft);

    for (octo_index end = log->last; end > *raft->applied; end--) {
        if (pile_ends(log, *raft->applied, end))
            return true;
    }
    return false;
}

/* Returns true if every member has lately reported a release with the rules above, while it held
 * the log up to `held`. Otherwise it asks them, unless a recent question is still open. */
static bool rules_reported(struct octo_raft *raft, const struct octo_step *step, octo_index held)
{
    struct octo_pile_poll *poll = &raft->pile;

    if (poll->held != held || step->now - poll->at > raft->config->election_timeout_ns)
        *poll = (struct octo_pile_poll){held, octo_raft_confirm(raft), step->now};
    return octo_raft_all_report(raft, OCTO_FORMATS_PILES, poll->round);
}

void octo_raft_noops_commit(struct octo_raft *raft, struct octo_step *step)
{
    const uint32_t others = octo_members_all(&raft->members) & ~octo_raft_bit(raft->slot);
    octo_index held = octo_wal_durable(raft->wal);

    octo_assert(raft->role == OCTO_ROLE_LEADER);
    for (uint32_t set = others; set != 0; set &= set - 1)
        held = octo_min_u64(held, raft->peers[__builtin_ctz(set) - 1].match);
    if (!pile_ends(octo_raft_log(raft), octo_max_u64(raft->commit, raft->members.index), held))
        return;
    if (others == 0 || raft->config->all_upgraded || rules_reported(raft, step, held))
        octo_raft_commit_raise(raft, step, held);
}
