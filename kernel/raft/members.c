/* Membership. Quorums use the newest MEMBERS entry in the log, committed or not (section 6). If
 * there is none above the applied index, they use the applied membership.
 *
 * No state is kept for entries that are gone. The log is checked after every event. If it has
 * grown, the new entries are scanned. If it was truncated or replaced by a snapshot, all unapplied
 * entries are scanned again. */
#include "kernel/raft/parts.h"

/* ---- Of the log ------------------------------------------------------------------------------ */

void octo_raft_members_start(struct octo_raft *raft, const struct octo_members *members)
{
    raft->settled = *members;
    raft->members_seen = (struct octo_position){.index = OCTO_NEVER};
}

/* A node that takes over a slot inherits no progress, reports or promises from the previous one. */
static void newcomers_meet(struct octo_raft *raft, struct octo_step *step)
{
    for (uint32_t slot = 1; slot <= octo_config_slots(raft->config); slot++) {
        const octo_node_id id = octo_raft_id(raft, slot);
        if (id == 0 || id == raft->peers[slot - 1].id)
            continue;
        if (raft->peers[slot - 1].id != 0)
            octo_step_probe(step, OCTO_MARK_SLOT_TAKEN_OVER);
        octo_raft_peer_reset(raft, step, slot);
        raft->lease.peers[slot - 1] = (struct octo_lease_peer){.until = 0};
        raft->active_before &= ~octo_raft_bit(slot);
        raft->asked_by &= ~octo_raft_bit(slot);
    }
}

/* A new leader may apply a membership that is neither its previously applied one nor the latest in
 * its log. */
void octo_raft_members_settle(struct octo_raft *raft, struct octo_step *step,
                              const struct octo_members *members)
{
    raft->settled = *members;
    if (raft->role == OCTO_ROLE_LEADER)
        newcomers_meet(raft, step);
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

/* A joining node finds the previous owner of its slot in the log. It must not take that node's vote
 * for its own. */
static bool voter(const struct octo_raft *raft, const struct octo_members *members)
{
    return (octo_members_voting(members) & octo_members_find(members, raft->config->node_id)) != 0;
}

/* Adopts the memberships in the entries after `from`, up to `last`. */
static void members_take(struct octo_raft *raft, octo_index from, octo_index last)
{
    const struct octo_log *log = octo_raft_log(raft);

    for (octo_index index = from + 1; index <= octo_min_u64(last, log->members_last); index++) {
        struct octo_members members;
        struct octo_entry entry;
        if (octo_log_slot(log, index)->kind != OCTO_ENTRY_MEMBERS ||
            !octo_log_entry(log, index, &entry) || !octo_raft_members_entry(&entry, &members))
            continue;
        raft->members = members;
        raft->stands = raft->stands || voter(raft, &members);
    }
}

/* Adjusts a leader to a new membership. Quorums are recounted at once, and the timers restart so
 * that new members have a full timeout to respond. */
static void lead_adjust(struct octo_raft *raft, struct octo_step *step)
{
    raft->active_before |= raft->active;
    raft->active = 0;
    newcomers_meet(raft, step);
    octo_raft_timers_begin(raft, step);
    raft->count_due = true;
    octo_raft_confirm_count(raft, step);
}

/* Handles a change of the log: it has either `grown`, or lost entries that were already scanned. */
__attribute__((noinline)) static void members_follow(struct octo_raft *raft, struct octo_step *step,
                                                     bool grown)
{
    const struct octo_log *log = octo_raft_log(raft);
    const octo_index last = octo_wal_last(raft->wal);
    const octo_index seen = raft->members_seen.index;
    const octo_index before = raft->members.index;

    raft->members_seen = octo_log_position(log, last);
    if (!grown) {
        raft->members = raft->settled;
        raft->stands = voter(raft, &raft->settled);
    }
    members_take(raft, grown ? seen : octo_max_u64(log->base.index, *raft->applied), last);
    if (raft->members.index == before)
        return;
    octo_step_probe(step, OCTO_MARK_MEMBERS_CHANGED);
    octo_step_trace(step, OCTO_TRACE_MEMBERS, raft->members.index, raft->members.voters,
                    raft->members.outgoing, raft->members.learners);
    if (raft->role == OCTO_ROLE_LEADER)
        lead_adjust(raft, step);
}

void octo_raft_members_follow(struct octo_raft *raft, struct octo_step *step)
{
    const struct octo_log *log = octo_raft_log(raft);
    const octo_index seen = raft->members_seen.index;
    const bool grown =
        octo_log_has(log, seen) && octo_log_chain(log, seen) == raft->members_seen.chain;

    if (!grown || octo_wal_last(raft->wal) != seen)
        members_follow(raft, step, grown);
}

/* ---- Who is who ------------------------------------------------------------------------------ */

uint32_t octo_raft_others(const struct octo_raft *raft)
{
    return (octo_members_all(&raft->members) | octo_members_all(&raft->settled)) &
           ~octo_raft_bit(raft->slot);
}

bool octo_raft_removed(const struct octo_raft *raft, octo_node_id id)
{
    return id <= raft->settled.id_last && octo_members_find(&raft->settled, id) == 0;
}

bool octo_raft_succeeded(const struct octo_raft *raft, const struct octo_members *members)
{
    return members->items[raft->slot - 1].id > raft->config->node_id;
}

/* A candidate asks a learner only if its own log makes that a voter, perhaps by an entry that the
 * learner's log has replaced. That candidate cannot get the vote, and its own log keeps the other
 * voters from winning. After this many refusals the learner stands itself, and hands over. */
#define BLOCKED_MAX 4u

void octo_raft_blocks(struct octo_raft *raft, bool leader_alive)
{
    if (raft->blocked < BLOCKED_MAX && !leader_alive)
        raft->blocked++;
    if (raft->outranked < BLOCKED_MAX)
        raft->outranked++;
}

/* A node that is set never to lead can block every candidate in the same way. A stuck leader falls
 * silent only briefly, so that count goes on while a leader is heard, until something commits.
 * There may also be no candidate: the other voters have lost entries or missed their promotion, or
 * a restore or a forced removal has left none. */
#define SAT_OUT_MAX 12u /* This many timeouts are more than any ordinary election takes. */

bool octo_raft_must_lead(const struct octo_raft *raft)
{
    return raft->outranked == BLOCKED_MAX || raft->sat_out >= SAT_OUT_MAX ||
           octo_members_majority(&raft->members, octo_raft_bit(raft->slot));
}

/* A node that the newest entry removes may be the only one that has this entry, and it votes for no
 * shorter log. It must therefore campaign itself until it knows that the entry is committed (thesis
 * 4.2.2). */
bool octo_raft_votes(const struct octo_raft *raft)
{
    if (raft->blocked == BLOCKED_MAX &&
        (raft->members.learners & octo_members_find(&raft->members, raft->config->node_id)) != 0)
        return true;
    if (raft->members.index == raft->settled.index)
        return voter(raft, &raft->members);
    return raft->stands && !octo_raft_succeeded(raft, &raft->members);
}

#define TYPE(name) (1u << OCTO_MESSAGE_##name)
#define ASKS       (TYPE(PRE_VOTE_REQUEST) | TYPE(VOTE_REQUEST) | TYPE(TRANSFER_VOTE_REQUEST))
#define COUNTS                                                                 \
    (TYPE(PRE_VOTE_RESPONSE) | TYPE(VOTE_RESPONSE) | TYPE(APPEND_RESPONSE) |   \
     TYPE(SNAPSHOT_RESPONSE) | TYPE(CHUNK_RESPONSE) | TYPE(CONFIRM_RESPONSE) | \
     TYPE(LEASE_RESPONSE) | TYPE(STANDING) | TYPE(READ_INDEX_REQUEST))

/* A leader commits a pile of no-ops without asking the nodes that its log has removed (noop.c). */
static bool shut_out(const struct octo_raft *raft, octo_node_id id)
{
    return id <= raft->members.id_last && octo_members_find(&raft->members, id) == 0 &&
           octo_raft_noops_piled(raft);
}

/* All other messages are accepted from any node, because a lagging node may not know the current
 * leader as a member. */
bool octo_raft_disturbs(const struct octo_raft *raft, const struct octo_message *message)
{
    const uint32_t type = 1u << message->type;

    if ((type & COUNTS) != 0)
        return message->from != octo_raft_id(raft, octo_slot(message->from));
    return (type & ASKS) != 0 &&
           (octo_raft_removed(raft, message->from) || shut_out(raft, message->from));
}

void octo_raft_members_leave(struct octo_raft *raft, struct octo_step *step)
{
    octo_assert(raft->role == OCTO_ROLE_LEADER);
    if (raft->transfer.to != 0)
        return;
    if (raft->transfer.failed == OCTO_ERR_OK && octo_raft_transfer(raft, step, 0) == OCTO_ERR_OK)
        return;
    octo_step_probe(step, OCTO_MARK_STEPPED_DOWN_MEMBER);
    octo_raft_follow(raft, step, 0);
}

/* ---- Responsiveness -------------------------------------------------------------------------- */

static bool responds(const struct octo_raft *raft, const struct octo_peer *peer, octo_time_ns now,
                     uint64_t round)
{
    if (octo_raft_disk_bad(peer) && octo_raft_recent(raft, peer->told_at, now))
        return false;
    return octo_raft_recent(raft, peer->heard_at, now) && peer->told.round >= round;
}

uint32_t octo_raft_responsive(const struct octo_raft *raft, octo_time_ns now, uint64_t round)
{
    uint32_t set = octo_raft_bit(raft->slot);

    for (uint32_t slot = 1; slot <= octo_config_slots(raft->config); slot++)
        set |= responds(raft, &raft->peers[slot - 1], now, round) ? octo_raft_bit(slot) : 0;
    return set;
}

uint32_t octo_raft_eligible(const struct octo_raft *raft)
{
    uint32_t set = 0;

    for (uint32_t slot = 1; slot <= octo_config_slots(raft->config); slot++)
        set |= raft->peers[slot - 1].unable ? 0 : octo_raft_bit(slot);
    return raft->config->never_leads ? set & ~octo_raft_bit(raft->slot) : set;
}

/* ---- Learners -------------------------------------------------------------------------------- */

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

bool octo_raft_caught_up(const struct octo_raft *raft, uint32_t slot, octo_time_ns now)
{
    const struct octo_peer *peer = &raft->peers[slot - 1];

    /* In an idle cluster, a dead learner has the whole log and completes every round. */
    if (!octo_raft_recent(raft, peer->heard_at, now))
        return false;
    return peer->near && now - peer->chased_at <= raft->config->election_timeout_ns;
}
