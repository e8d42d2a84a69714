/* Timers, and the election steps that votes and pre-votes share. */
#include "kernel/raft/parts.h"

/* splitmix64 (Steele et al. 2014): one addition and one finalizer per number. */
static uint64_t random_draw(struct octo_raft *raft)
{
    raft->random += 0x9e3779b97f4a7c15ull;
    return octo_mix(raft->random);
}

/* A node with a fast clock campaigns again before any peer can answer, and so keeps all others from
 * campaigning. After a few failed attempts, it therefore doubles its timeout each time. */
#define IN_VAIN_USUAL 3u
#define DOUBLINGS_MAX 6u

void octo_raft_election_reset(struct octo_raft *raft, const struct octo_step *step)
{
    const uint32_t in_vain = raft->in_vain < IN_VAIN_USUAL ? 0 : raft->in_vain - IN_VAIN_USUAL;
    const octo_time_ns timeout = raft->config->election_timeout_ns
                                 << octo_min_u64(in_vain, DOUBLINGS_MAX);

    /* Randomised anew each time, so that split votes do not repeat (section 5.2). */
    raft->election_at = step->now + timeout + random_draw(raft) % (timeout + 1);
    raft->election_at += octo_raft_lease_outlasts(raft, step->now, timeout);
    raft->awaited_by = raft->awaited_twice = 0;
}

/* This node may be the only one that can win, so its backoff ends when the rest of a majority has
 * asked twice. A whole timeout has then passed on a sound clock, even if a minority runs fast. */
void octo_raft_election_awaited(struct octo_raft *raft, const struct octo_step *step,
                                octo_node_id peer)
{
    const uint32_t bit = octo_raft_bit(octo_slot(peer));

    raft->awaited_twice |= raft->awaited_by & bit;
    if (raft->in_vain > IN_VAIN_USUAL && raft->awaited_twice != 0 &&
        octo_members_majority(&raft->members, raft->awaited_twice | octo_raft_bit(raft->slot)))
        raft->election_at =
            octo_min_u64(raft->election_at, step->now + raft->config->election_timeout_ns);
    raft->awaited_by |= bit;
}

bool octo_raft_able(const struct octo_raft *raft)
{
    const enum octo_disk_state disk = octo_wal_disk_state(raft->wal);
    struct octo_position watermark;

    return !raft->config->never_leads && octo_raft_votes(raft) &&
           !octo_wal_watermark(raft->wal, &watermark) && disk != OCTO_DISK_STATE_FULL &&
           disk != OCTO_DISK_STATE_FAILED;
}

static void stand(struct octo_raft *raft, struct octo_step *step)
{
    if (raft->config->pre_vote)
        octo_raft_pre_campaign(raft, step);
    else
        octo_raft_campaign(raft, step);
}

static void election_timeout(struct octo_raft *raft, struct octo_step *step)
{
    /* A candidate whose own vote is not durable yet has sent no requests. It waits, so that a slow
     * disk does not inflate the term. Other nodes campaign meanwhile. */
    if (raft->role == OCTO_ROLE_CANDIDATE && raft->requests_unsent) {
        octo_raft_election_reset(raft, step);
        return;
    }
    struct octo_position watermark;
    if (octo_wal_watermark(raft->wal,
                           &watermark)) { /* it cannot lead: it has lost acknowledged entries */
        octo_raft_follow(raft, step, 0);
        octo_raft_election_reset(raft, step);
        octo_raft_fetch_ask(raft, step);
        return;
    }
    if ((raft->config->never_leads && !octo_raft_must_lead(raft)) || !octo_raft_votes(raft)) {
        if (raft->sat_out < UINT8_MAX)
            raft->sat_out++;
        octo_raft_follow(raft, step, 0);
        octo_raft_election_reset(raft, step);
        return;
    }
    if (octo_raft_yields_election(raft)) {
        octo_raft_election_reset(raft, step);
        return;
    }
    if (raft->role == OCTO_ROLE_FOLLOWER)
        raft->cause = raft->leader != 0 ? OCTO_CAUSE_LEADER_SILENT : OCTO_CAUSE_NO_LEADER;
    else if (raft->role == OCTO_ROLE_CANDIDATE)
        raft->cause = OCTO_CAUSE_UNDECIDED;
    stand(raft, step);
}

enum octo_err octo_raft_stand(struct octo_raft *raft, struct octo_step *step)
{
    octo_assert(raft->role != OCTO_ROLE_LEADER);
    if (!octo_raft_able(raft))
        return OCTO_ERR_CANNOT_LEAD;
    if (step->now < raft->bound_until)
        return OCTO_ERR_NOT_LEADER;
    /* A recent leader also prevents it while other nodes elect the next one, which they may do
     * before a timeout has passed. */
    if (raft->leader_heard != 0 &&
        step->now < raft->leader_heard + raft->config->election_timeout_ns)
        return OCTO_ERR_NOT_LEADER;
    if (raft->role == OCTO_ROLE_CANDIDATE)
        return OCTO_ERR_OK; /* it is already campaigning */
    octo_step_probe(step, OCTO_MARK_CAMPAIGN_ASKED);
    raft->cause = OCTO_CAUSE_ASKED;
    stand(raft, step);
    return OCTO_ERR_OK;
}

/* A leader that hears no majority may have been replaced without knowing it. It steps down so that
 * its clients do not wait in vain (thesis 6.2). */
static void quorum_timeout(struct octo_raft *raft, struct octo_step *step)
{
    const uint32_t self = octo_raft_bit(raft->slot);

    if (!octo_members_majority(&raft->members, raft->active | self)) {
        octo_step_probe(step, OCTO_MARK_STEPPED_DOWN_QUORUM);
        raft->in_vain++;
        octo_raft_follow(raft, step, 0);
        return;
    }
    raft->active_before = raft->active;
    raft->active = 0;
    raft->quorum_at = step->now + raft->config->election_timeout_ns;
}

void octo_raft_timer(struct octo_raft *raft, struct octo_step *step)
{
    if (raft->role != OCTO_ROLE_LEADER) {
        if (step->now >= raft->election_at)
            election_timeout(raft, step);
        return;
    }
    if (step->now >= raft->quorum_at)
        quorum_timeout(raft, step);
    if (raft->role != OCTO_ROLE_LEADER || step->now < raft->heartbeat_at)
        return;
    octo_raft_yield_consider(raft, step);
    if (raft->role != OCTO_ROLE_LEADER)
        return;
    octo_raft_standings_age(raft);
    octo_raft_prefer(raft, step);
    octo_raft_heartbeat(raft, step);
    octo_raft_lease_ask(raft, step);
}

/* ---- Candidates ------------------------------------------------------------------------------ */

void octo_raft_campaign(struct octo_raft *raft, struct octo_step *step)
{
    const octo_node_id self = raft->config->node_id;

    octo_step_probe(step, OCTO_MARK_ELECTION_STARTED);
    raft->in_vain++;
    octo_raft_vote_set(raft, step, octo_raft_term(raft) + 1, self);
    octo_raft_role_set(raft, step, OCTO_ROLE_CANDIDATE, 0);
    raft->grants = 0;
    raft->requests_unsent = true; /* until the vote is durable (K3) */
    raft->handed = false;
    octo_raft_election_reset(raft, step);
}

void octo_raft_requests_send(struct octo_raft *raft, struct octo_step *step,
                             enum octo_message_type type, octo_term term)
{
    const struct octo_log *log = octo_raft_log(raft);
    struct octo_message message = {.type = type, .term = term};

    /* The request carries the term of the last entry, not the candidate's current term. */
    if (type == OCTO_MESSAGE_VOTE_REQUEST) {
        message.vote_request.last_index = log->last;
        message.vote_request.last_term = octo_log_term(log, log->last);
    } else if (type == OCTO_MESSAGE_TRANSFER_VOTE_REQUEST) {
        message.transfer_vote_request.last_index = log->last;
        message.transfer_vote_request.last_term = octo_log_term(log, log->last);
    } else {
        message.pre_vote_request.last_index = log->last;
        message.pre_vote_request.last_term = octo_log_term(log, log->last);
    }
    octo_raft_broadcast(raft, step, &message,
                        octo_members_voting(&raft->members) & ~octo_raft_bit(raft->slot));
}

bool octo_raft_candidate_current(const struct octo_raft *raft, octo_term last_term,
                                 octo_index last_index)
{
    const struct octo_position own = octo_wal_vote_position(raft->wal);
    const struct octo_position theirs = {.index = last_index, .term = last_term};

    /* Section 5.4.1: at least as up to date as ours. */
    return !octo_wal_ahead(&own, &theirs);
}

bool octo_raft_tally(struct octo_raft *raft, struct octo_step *step, octo_node_id voter,
                     octo_term term, bool granted)
{
    const uint32_t bit = octo_raft_bit(octo_slot(voter));

    if ((raft->grants & bit) != 0)
        return false; /* the network delivered a grant twice */
    octo_step_trace(step, OCTO_TRACE_VOTE_RECEIVED, voter, term, granted,
                    raft->role == OCTO_ROLE_PRE_CANDIDATE);
    if (!granted)
        return false;
    raft->grants |= bit;
    return octo_members_majority(&raft->members, raft->grants);
}

void octo_raft_timers_begin(struct octo_raft *raft, const struct octo_step *step)
{
    const bool alone = octo_raft_others(raft) == 0;

    raft->heartbeat_at = alone ? OCTO_NEVER : step->now + raft->config->heartbeat_ns;
    raft->quorum_at = alone || !raft->config->check_quorum
                          ? OCTO_NEVER
                          : step->now + raft->config->election_timeout_ns;
}

void octo_raft_lead(struct octo_raft *raft, struct octo_step *step)
{
    const struct octo_log *log = octo_raft_log(raft);

    octo_assert(raft->role == OCTO_ROLE_CANDIDATE);
    octo_step_probe(step, OCTO_MARK_ELECTION_WON);
    octo_raft_role_set(raft, step, OCTO_ROLE_LEADER, raft->config->node_id);
    octo_raft_peers_reset(raft, step);
    octo_raft_confirm_reset(raft);
    octo_raft_clock_reset(raft, step);
    octo_raft_yield_reset(raft, step);
    octo_raft_transfer_reset(raft, step);
    octo_raft_lease_reset(raft);
    octo_raft_rollback_lead(raft);
    octo_wal_behind(raft->wal, false);
    raft->led = octo_raft_term(raft);
    raft->asked_by = 0;
    raft->active_before = raft->grants; /* a node that voted counts as heard */
    raft->active = 0;
    raft->term_first = log->last + 1;
    raft->pile.held = 0;
    octo_raft_timers_begin(raft, step);
    if (!octo_raft_noop_append(raft, step))
        octo_step_probe(step, OCTO_MARK_LOG_FULL);
}
