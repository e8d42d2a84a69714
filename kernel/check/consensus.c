/* These rules hold in every role. A message has a cause and tells the truth, a request is answered
 * as soon as that is allowed, and nothing is left of an earlier role or leader. */
#include "kernel/check/seen.h"

#define IN_VAIN_USUAL 3u /* An election timeout doubles only after more failures. */

static void candidacy_check(const struct seen *seen, octo_index last_index, octo_term last_term)
{
    const struct octo_log *const log = octo_raft_log(seen->raft);

    RULE(last_index == log->last && last_term == octo_log_term(log, log->last));
    RULE(seen->raft->election_at >= seen->now + seen->timeout);
}

/* The hint of a refusal is the last entry that may match. */
static void refusal_check(const struct seen *seen, const struct octo_append_response *refusal)
{
    const struct octo_log *const log = octo_raft_log(seen->raft);
    const struct octo_append_request *const request = &seen->in.append_request;
    const octo_index hint = refusal->hint_index;
    const octo_index end = octo_min_u64(request->prev_index, log->last);

    RULE(refusal->index == request->prev_index && refusal->round == request->round && hint <= end);
    if (hint <= log->base.index || hint > end)
        return;
    RULE(refusal->hint_term == octo_log_term(log, hint) &&
         refusal->hint_term <= request->prev_term);
    RULE(hint == end || octo_log_term(log, hint + 1) > request->prev_term);
}

static void grant_check(const struct seen *seen, const struct octo_append_response *grant)
{
    const struct octo_raft *const raft = seen->raft;

    /* A request that is refused for a long entry is answered for the entries before that. */
    RULE(GOT(APPEND_REQUEST) || TRACED(REFUSE) || seen->was->ack_due ||
         raft->acked != seen->was->acked || raft->told != seen->was->told);
    RULE(grant->round == raft->round && grant->hint_index <= raft->verified);
    RULE(grant->hint_term >= octo_min_u64(grant->hint_index, raft->stored));
}

void octo_sent_check(const struct seen *seen, const struct octo_message *message)
{
    const struct octo_raft *const raft = seen->raft;
    const struct octo_raft *const was = seen->was;
    const struct octo_peer *const peer = &raft->peers[octo_slot(message->to) - 1];
    const bool same_leader = raft->leader == was->leader && seen->term == seen->before.term;

    if (message->type == OCTO_MESSAGE_PRE_VOTE_REQUEST) {
        RULE(EVENT(CAMPAIGN) || (EVENT(TIMER) && seen->now >= was->election_at));
        RULE(message->term == seen->term + 1 && !raft->too_soon);
        candidacy_check(seen, message->pre_vote_request.last_index,
                        message->pre_vote_request.last_term);
    } else if (message->type == OCTO_MESSAGE_VOTE_REQUEST) {
        candidacy_check(seen, message->vote_request.last_index, message->vote_request.last_term);
    } else if (message->type == OCTO_MESSAGE_TRANSFER_VOTE_REQUEST) {
        candidacy_check(seen, message->transfer_vote_request.last_index,
                        message->transfer_vote_request.last_term);
    } else if (message->type == OCTO_MESSAGE_APPEND_REQUEST) {
        RULE(!raft->silent && peer->sent_at == seen->now && peer->sent_commit == raft->commit);
        RULE(message->append_request.commit == raft->commit &&
             message->append_request.round == raft->round);
        RULE(message->append_request.entry_count <= raft->config->append_entries_max);
    } else if (message->type == OCTO_MESSAGE_APPEND_RESPONSE) {
        if (message->append_response.granted != 0)
            grant_check(seen, &message->append_response);
        else if (GOT(APPEND_REQUEST))
            refusal_check(seen, &message->append_response);
    } else if (message->type == OCTO_MESSAGE_CHUNK_REQUEST) {
        RULE(peer->sent_at == seen->now && message->chunk_request.round == raft->round);
        RULE(message->bytes_size == 0 || peer->snapshot.sent_round == raft->round);
    } else if (message->type == OCTO_MESSAGE_CHUNK_RESPONSE) {
        RULE(GOT(CHUNK_REQUEST) || was->snapshot_ack_due ||
             raft->snapshot_acked != was->snapshot_acked);
        RULE(raft->snapshot_acked == message->chunk_response.offset + message->chunk_response.room);
    } else if (message->type == OCTO_MESSAGE_STANDING) {
        RULE(seen->now >= was->standing_at || !same_leader || GOT(TIMEOUT_NOW));
        RULE(raft->standing_at == seen->now + seen->timeout);
        RULE(raft->told_unable == (message->standing.able == 0));
    } else if (message->type == OCTO_MESSAGE_READ_INDEX_REQUEST) {
        if (raft->asking.number != was->asking.number)
            RULE((EVENT(READ) || was->asking.due) && raft->asking.begun == seen->now &&
                 !raft->asking.due);
        else
            RULE(!same_leader || was->asking.asked == 0 ||
                 seen->now - was->asking.asked >= seen->heartbeat);
    } else if (message->type == OCTO_MESSAGE_VERSION_REQUEST) {
        RULE(!seen->node->version.recorded || seen->before.upgrade || EVENT(UPGRADE) ||
             seen->node->machine.version < seen->effects->machine->version);
    }
}

/* The sender of an outdated request learns the term, and has no other effect. */
static void stale_check(const struct seen *seen, uint32_t from)
{
    RULE(seen->raft->leader_heard == seen->was->leader_heard);
    RULE(!GOT(APPEND_REQUEST) || (SENT(APPEND_RESPONSE) & from) != 0);
    RULE(!GOT(VOTE_REQUEST) || (SENT(VOTE_RESPONSE) & from) != 0);
    RULE(!(GOT(SNAPSHOT_REQUEST) || GOT(CHUNK_REQUEST)) || (SENT(SNAPSHOT_RESPONSE) & from) != 0);
    RULE((SENT(LEASE_RESPONSE) | SENT(VERSION_RESPONSE)) == 0);
}

static void leader_heard_check(const struct seen *seen)
{
    const struct octo_raft *const raft = seen->raft;
    const octo_time_ns least = octo_max_u64(seen->now + seen->timeout, raft->bound_until);

    RULE(raft->role == OCTO_ROLE_FOLLOWER && raft->leader == seen->in.from);
    RULE(raft->leader_heard == seen->now && raft->yields == 0 && raft->awaited_by == 0);
    RULE(raft->election_at >= least && (raft->bound_until == 0 || raft->bound_until > seen->now));
    RULE(raft->election_at <= least + seen->timeout || seen->was->in_vain > IN_VAIN_USUAL);
}

static void received_check(const struct seen *seen)
{
    const struct octo_raft *const raft = seen->raft;
    const struct octo_message *const in = &seen->in;
    const uint32_t from = octo_raft_bit(octo_slot(in->from));
    const bool saved = octo_wal_vote_saved(raft->wal);
    const bool snapshot = GOT(SNAPSHOT_REQUEST) || GOT(CHUNK_REQUEST);
    const bool lease = GOT(LEASE_REQUEST) && saved && raft->config->lease_drift_ppm != 0;

    RULE(!GOT(PRE_VOTE_REQUEST) || SENT(PRE_VOTE_RESPONSE) == from);
    RULE(!GOT(CONFIRM_REQUEST) || !saved || (SENT(CONFIRM_RESPONSE) & from) != 0);
    if (in->term < seen->before.term) {
        stale_check(seen, from);
        return;
    }
    if (GOT(APPEND_REQUEST) || snapshot || lease)
        leader_heard_check(seen);
    if (GOT(VOTE_REQUEST) || GOT(TRANSFER_VOTE_REQUEST))
        RULE((SENT(VOTE_RESPONSE) & from) != 0 || raft->grant_to == in->from);
    if (GOT(APPEND_REQUEST)) {
        RULE(raft->round >= in->append_request.round);
        RULE(!saved || in->append_request.entry_count != 0 || SENT(APPEND_RESPONSE) == from);
    }
    if (snapshot && saved && in->bytes_size == 0)
        RULE((SENT(SNAPSHOT_RESPONSE) | SENT(CHUNK_RESPONSE)) == from);
    if (GOT(TIMEOUT_NOW) && in->timeout_now.last_index <= seen->before.last)
        RULE(seen->term > in->term ? raft->handed : !saved || SENT(STANDING) == from);
    RULE((SENT(LEASE_RESPONSE) == from) == lease);
    RULE((SENT(VERSION_RESPONSE) == from) ==
         (GOT(VERSION_REQUEST) && saved && raft->config->versions));
}

static void follower_check(const struct seen *seen)
{
    const struct octo_raft *const raft = seen->raft;
    const struct octo_asking *const asking = &raft->asking;

    if (asking->number > asking->answered) {
        RULE(seen->now - asking->asked < seen->heartbeat);
        RULE(seen->effects->deadline <= asking->asked + seen->heartbeat);
        RULE(asking->number == seen->was->asking.number || SENT(READ_INDEX_REQUEST) != 0);
    } else {
        RULE(!asking->due);
    }
    RULE(raft->standing_at <= seen->was->standing_at || SENT(STANDING) != 0);
    if (!octo_wal_vote_saved(raft->wal))
        return;
    RULE(!raft->ack_due && !raft->snapshot_ack_due && raft->confirm_asked == 0);
    RULE(raft->acked >= octo_min_u64(raft->verified, raft->durable));
    RULE(raft->told >= octo_min_u64(raft->verified, raft->stored));
    if (raft->config->priority != 0 || raft->config->never_leads || raft->told_unable)
        RULE(raft->standing_at > seen->now);
}

void octo_consensus_check(const struct seen *seen)
{
    const struct octo_raft *const raft = seen->raft;
    const uint32_t rivals = octo_members_voting(&raft->members) & ~octo_raft_bit(raft->slot);

    if (!GOT(NONE))
        received_check(seen);
    if (raft->leader == 0) {
        RULE((raft->verified | raft->acked | raft->told | raft->round | raft->confirm_asked) == 0);
        RULE(!raft->ack_due && !raft->snapshot_ack_due && raft->receiving.index == 0);
        RULE((raft->receiving_content | raft->standing_at | raft->asking.asked) == 0);
    } else if (!seen->leads) {
        follower_check(seen);
    }
    RULE(raft->leader == 0 || raft->sat_out == 0);
    RULE(!TRACED(COMMIT) ||
         (raft->in_vain == 0 && raft->outranked == 0 && raft->known_commit >= raft->commit));
    RULE(raft->role != OCTO_ROLE_FOLLOWER || raft->grants == 0);
    RULE(!raft->requests_unsent || (raft->role == OCTO_ROLE_CANDIDATE && raft->grants == 0));
    RULE(!octo_wal_vote_saved(raft->wal) || (raft->grant_to == 0 && !raft->requests_unsent));
    RULE((raft->awaited_twice & ~raft->awaited_by) == 0);
    if (raft->role == OCTO_ROLE_CANDIDATE) {
        RULE(raft->handed == (raft->cause == OCTO_CAUSE_TRANSFER));
        RULE(seen->term == seen->before.term || raft->in_vain > seen->was->in_vain ||
             TRACED(COMMIT));
        RULE(SENT(VOTE_REQUEST) ==
             (seen->was->requests_unsent && !raft->requests_unsent ? rivals : 0));
        RULE(SENT(TRANSFER_VOTE_REQUEST) == (raft->handed ? SENT(VOTE_REQUEST) : 0));
    }
    if (SENT(PRE_VOTE_REQUEST) != 0)
        RULE(SENT(PRE_VOTE_REQUEST) == rivals && raft->grants == octo_raft_bit(raft->slot));
    if (!seen->leads) {
        RULE(!EVENT(TIMER) || raft->election_at > seen->now);
        RULE(!seen->sends || seen->effects->deadline <= raft->election_at);
    }
}
