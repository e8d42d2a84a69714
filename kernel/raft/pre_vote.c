/* PRE_VOTE_REQUEST and PRE_VOTE_RESPONSE: a node asks whether it would get votes (thesis 9.6).
 *
 * A request changes only its sender's role. It changes no term and no vote on either node. */
#include "kernel/raft/parts.h"

/* A node remembers for this many of its election timeouts that its clock was fast. */
static constexpr uint32_t FAST_TIMEOUTS = 4096;

void octo_raft_pre_campaign(struct octo_raft *raft, struct octo_step *step)
{
    const octo_term term = octo_raft_term(raft) + 1;

    octo_raft_role_set(raft, step, OCTO_ROLE_PRE_CANDIDATE, 0);
    raft->too_soon = false;
    raft->grants = 0;
    octo_raft_election_reset(raft, step);
    if (octo_raft_tally(raft, step, raft->config->node_id, term, true)) {
        octo_raft_campaign(raft, step); /* the only voter */
        return;
    }
    octo_raft_requests_send(raft, step, OCTO_MESSAGE_PRE_VOTE_REQUEST, term);
}

/* Leader stickiness (thesis 4.2.3): a node that has heard from a leader within the minimum election
 * timeout does not help to replace it. This applies only to pre-votes, unless the node has granted
 * a lease (lease.c). A real vote request follows a majority of pre-votes, so a majority has already
 * missed the leader. Refusing it would leave the candidate alone in its term, until the leader
 * learns of that term and steps down anyway. */
bool octo_raft_leader_alive(const struct octo_raft *raft, const struct octo_step *step)
{
    if (raft->role == OCTO_ROLE_LEADER)
        return true;
    if (octo_raft_lease_binds(raft, step))
        return true;
    return raft->leader != 0 && step->now < raft->leader_heard + raft->config->election_timeout_ns;
}

void octo_raft_pre_vote_request(struct octo_raft *raft, struct octo_step *step,
                                const struct octo_message *message)
{
    const struct octo_pre_vote_request *request = &message->pre_vote_request;
    const octo_term term = octo_raft_term(raft);
    const bool granted = message->term > term && !octo_raft_leader_alive(raft, step) &&
                         octo_raft_candidate_current(raft, request->last_term, request->last_index);

    if (!granted)
        octo_step_probe(step, OCTO_MARK_PRE_VOTE_REFUSED);
    if (!granted && !octo_raft_leader_alive(raft, step))
        octo_raft_election_awaited(raft, step, message->from);
    if (!octo_raft_candidate_current(raft, request->last_term, request->last_index))
        octo_raft_blocks(raft, octo_raft_leader_alive(raft, step));
    /* A refusal carries our own term. A sender with a lower term must learn it, or it can never
     * win. */
    struct octo_message response = {
        .type = OCTO_MESSAGE_PRE_VOTE_RESPONSE,
        .term = granted ? message->term : term,
        .pre_vote_response = {.granted = granted},
    };
    octo_raft_reply(raft, step, &response, message->from);
}

/* This term's former leader has the longest log, and is silent for a timeout before it asks for
 * pre-votes. A refusal means that this timeout has not passed for the peer, so our clock is fast.
 * Without a backoff, this node would keep asking, and always be first when the peers time out.
 *
 * The next leader's commits end the backoff. A node that was refused twice therefore also counts
 * the refusals after the terms of others. Otherwise two such nodes would take turns for ever. */
static void refusal_count(struct octo_raft *raft, const struct octo_step *step, octo_term term)
{
    if (raft->too_soon || term == 0 || term != octo_raft_term(raft) ||
        (term != raft->led && step->now >= raft->fast_until))
        return;
    raft->too_soon = true;
    raft->in_vain++;
    if (term != raft->led)
        return;
    if (raft->refused_in == term) /* One refusal may answer a delayed message. */
        raft->fast_until = step->now + FAST_TIMEOUTS * raft->config->election_timeout_ns;
    raft->refused_in = term;
}

void octo_raft_pre_vote_response(struct octo_raft *raft, struct octo_step *step,
                                 const struct octo_message *message)
{
    const octo_term term = octo_raft_term(raft);
    const bool granted = message->pre_vote_response.granted != 0;

    if (!granted && message->term > term) {
        octo_raft_term_raise(raft, step, message->term);
        return;
    }
    if (raft->role != OCTO_ROLE_PRE_CANDIDATE)
        return; /* the pre-vote is over, and this is not a real vote */
    if (granted && message->term != term + 1) {
        octo_step_probe(step, OCTO_MARK_STALE_MESSAGE);
        return;
    }
    if (!granted)
        refusal_count(raft, step, message->term);
    if (octo_raft_tally(raft, step, message->from, message->term, granted))
        octo_raft_campaign(raft, step);
}
