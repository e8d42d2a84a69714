/* VOTE_REQUEST: a candidate's request, and each receiver's decision (sections 5.2 and 5.4.1). */
#include "kernel/raft/parts.h"

void octo_raft_vote_requests_due(struct octo_raft *raft, struct octo_step *step)
{
    if (raft->role != OCTO_ROLE_CANDIDATE || !raft->requests_unsent)
        return;
    const octo_node_id self = raft->config->node_id;
    const octo_term term = octo_raft_term(raft);

    raft->requests_unsent = false;
    octo_raft_election_reset(raft, step); /* the timeout starts when the requests are sent */
    if (raft->handed)
        octo_raft_requests_send(raft, step, OCTO_MESSAGE_TRANSFER_VOTE_REQUEST, term);
    octo_raft_requests_send(raft, step, OCTO_MESSAGE_VOTE_REQUEST, term);
    if (octo_raft_tally(raft, step, self, term, true))
        octo_raft_lead(raft, step); /* the only voter */
}

static void vote_refuse(struct octo_raft *raft, struct octo_step *step, octo_node_id candidate)
{
    struct octo_message response = {
        .type = OCTO_MESSAGE_VOTE_RESPONSE,
        .term = octo_raft_term(raft),
        .vote_response = {.granted = 0},
    };
    octo_raft_reply(raft, step, &response, candidate);
}

/* Returns true if our vote in this term is unused, or was already given to this candidate. */
static bool vote_free(const struct octo_raft *raft, octo_node_id candidate)
{
    const octo_node_id vote = octo_wal_vote(raft->wal);

    if (vote == candidate)
        return true;
    return vote == 0 && raft->leader == 0; /* a term with a leader needs no second one */
}

void octo_raft_vote_request(struct octo_raft *raft, struct octo_step *step,
                            const struct octo_message *message)
{
    const struct octo_vote_request *request = &message->vote_request;
    const octo_term term = octo_raft_term(raft);

    if (message->term < term) {
        vote_refuse(raft, step, message->from);
        return;
    }
    if (!vote_free(raft, message->from)) {
        octo_step_probe(step, OCTO_MARK_ELECTION_CONTESTED);
        vote_refuse(raft, step, message->from);
        return;
    }
    if (!octo_raft_candidate_current(raft, request->last_term, request->last_index)) {
        octo_step_probe(step, OCTO_MARK_VOTE_REFUSED_LOG);
        octo_raft_blocks(raft, false);
        vote_refuse(raft, step, message->from);
        return;
    }
    if (octo_wal_vote(raft->wal) == 0)
        octo_raft_vote_set(raft, step, term, message->from);
    raft->grant_to = message->from; /* sent once the vote is durable (K3) */
    octo_raft_election_reset(raft, step);
}

void octo_raft_transfer_vote_request(struct octo_raft *raft, struct octo_step *step,
                                     const struct octo_message *message)
{
    struct octo_message plain = *message;

    plain.type = OCTO_MESSAGE_VOTE_REQUEST;
    plain.vote_request.last_index = message->transfer_vote_request.last_index;
    plain.vote_request.last_term = message->transfer_vote_request.last_term;
    octo_raft_vote_request(raft, step, &plain);
}
