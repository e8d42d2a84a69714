/* Whose votes count: the members of the newest MEMBERS entry in the log, committed or not (section
 * 6); if there is none above what is applied, those of the state.
 *
 * Nothing is remembered of entries that are gone. After every event the log is looked at: where it
 * has grown, the new entries are; where it was truncated or replaced by a snapshot, all that are
 * not applied.
 */
#include "kernel/raft/parts.h"

/* ---- Of the log ---------------------------------------------------------------------------- */

void octo_raft_members_start(struct octo_raft *raft, const struct octo_members *members)
{
    raft->settled = *members;
    raft->members_seen = (struct octo_position){.index = OCTO_NEVER};
}

void octo_raft_members_settle(struct octo_raft *raft, const struct octo_members *members)
{
    raft->settled = *members;
}

bool octo_raft_members_entry(const struct octo_entry *entry, struct octo_members *members)
{
    if (entry->kind != OCTO_ENTRY_MEMBERS ||
        octo_members_decode(entry->command, entry->size, members) != OCTO_ERR_OK)
        return false;
    members->index = entry->index;
    return true;
}

bool octo_raft_members_fit(const struct octo_raft *raft, const struct octo_entry *entry)
{
    struct octo_members members;

    return entry->kind != OCTO_ENTRY_MEMBERS ||
           (octo_raft_members_entry(entry, &members) &&
            members.used >> octo_config_slots(raft->config) <= 1);
}

/* Takes up what the entries after `from` bring, up to `last`. */
static void members_take(struct octo_raft *raft, octo_index from, octo_index last)
{
    const struct octo_log *log = octo_raft_log(raft);

    for (octo_index index = from + 1; index <= last; index++) {
        struct octo_members members;
        struct octo_entry entry;
        if (octo_log_slot(log, index)->kind != OCTO_ENTRY_MEMBERS ||
            !octo_log_entry(log, index, &entry) || !octo_raft_members_entry(&entry, &members))
            continue;
        raft->members = members;
        raft->stands |= octo_members_voting(&members);
    }
}

/* A leader goes on under other rules: what has been reached by them counts at once (B27), and who
 * is new has all the time that there is to be heard. */
static void lead_adjust(struct octo_raft *raft, struct octo_step *step)
{
    raft->active_before |= raft->active;
    raft->active = 0;
    octo_raft_timers_begin(raft, step);
    raft->count_due = true;
    octo_raft_confirm_count(raft, step);
}

void octo_raft_members_follow(struct octo_raft *raft, struct octo_step *step)
{
    const struct octo_log *log = octo_raft_log(raft);
    const octo_index last = octo_wal_last(raft->wal);
    const octo_index seen = raft->members_seen.index;
    const bool grown =
        octo_log_has(log, seen) && octo_log_chain(log, seen) == raft->members_seen.chain;
    const octo_index before = raft->members.index;

    if (grown && last == seen)
        return;
    raft->members_seen = octo_log_position(log, last);
    if (!grown) {
        raft->members = raft->settled;
        raft->stands = octo_members_voting(&raft->settled);
    }
    members_take(raft, grown ? seen : octo_max_u64(log->base.index, *raft->applied), last);
    if (raft->members.index == before)
        return;
    octo_step_mark(step, OCTO_MARK_MEMBERS_CHANGED);
    octo_step_trace(step, OCTO_TRACE_MEMBERS, raft->members.index, raft->members.voters,
                    raft->members.outgoing, raft->members.learners);
    if (raft->role == OCTO_ROLE_LEADER)
        lead_adjust(raft, step);
}

/* ---- Who is who ---------------------------------------------------------------------------- */

uint32_t octo_raft_others(const struct octo_raft *raft)
{
    return (octo_members_all(&raft->members) | octo_members_all(&raft->settled)) &
           ~octo_raft_bit(raft->config->node_id);
}

/* Whom the newest entry removes may be the only one to have it: nobody with a shorter log gets its
 * vote, so it has to stand itself as long as it does not know that the entry is committed (thesis
 * 4.2.2). */
bool octo_raft_votes(const struct octo_raft *raft)
{
    const bool settled = raft->members.index == raft->settled.index;
    const uint32_t voters = settled ? octo_members_voting(&raft->members) : raft->stands;

    return (voters & octo_raft_bit(raft->config->node_id)) != 0;
}

bool octo_raft_disturbs(const struct octo_raft *raft, const struct octo_message *message)
{
    const uint32_t members = octo_members_all(&raft->settled) | octo_members_all(&raft->members);
    const bool asks = message->type == OCTO_MESSAGE_PRE_VOTE_REQUEST ||
                      message->type == OCTO_MESSAGE_VOTE_REQUEST ||
                      message->type == OCTO_MESSAGE_TRANSFER_VOTE_REQUEST;

    return asks && (raft->settled.used & ~members & octo_raft_bit(message->from)) != 0;
}

void octo_raft_members_leave(struct octo_raft *raft, struct octo_step *step)
{
    octo_assert(raft->role == OCTO_ROLE_LEADER);
    if (raft->transfer.to != 0)
        return;
    if (raft->transfer.failed == OCTO_ERR_OK && octo_raft_transfer(raft, step, 0) == OCTO_ERR_OK)
        return;
    octo_step_mark(step, OCTO_MARK_STEPPED_DOWN_MEMBER);
    octo_raft_follow(raft, step, 0);
}

/* ---- Learners ------------------------------------------------------------------------------ */

void octo_raft_learners_watch(struct octo_raft *raft, const struct octo_step *step)
{
    const octo_index last = octo_raft_log(raft)->last;

    if (raft->role != OCTO_ROLE_LEADER || raft->members.learners == 0)
        return;
    for (uint32_t i = 0; i < octo_config_slots(raft->config); i++) {
        struct octo_peer *peer = &raft->peers[i];
        if ((raft->members.learners & octo_raft_bit(i + 1)) == 0 || peer->match < peer->chased)
            continue;
        peer->near =
            peer->chased != 0 && step->now - peer->chased_at <= raft->config->election_timeout_ns;
        peer->chased = last;
        peer->chased_at = step->now;
    }
}

bool octo_raft_caught_up(const struct octo_raft *raft, octo_node_id id, octo_time_ns now)
{
    const struct octo_peer *peer = &raft->peers[id - 1];

    return peer->near && now - peer->chased_at <= raft->config->election_timeout_ns;
}
