/* VOTE_RESPONSE: a voter sends its grant once the vote is durable, and the candidate counts it. */
#include "kernel/raft/parts.h"

void octo_raft_vote_grant_due(struct octo_raft *raft, struct octo_step *step)
{
    if (raft->grant_to == 0)
        return;
    struct octo_message response = {
        .type = OCTO_MESSAGE_VOTE_RESPONSE,
        .term = octo_raft_term(raft),
        .vote_response = {.granted = 1},
    };
    octo_raft_reply(raft, step, &response, raft->grant_to);
    raft->grant_to = 0;
}

void octo_raft_vote_response(struct octo_raft *raft, struct octo_step *step,
                             const struct octo_message *message)
{
    const octo_term term = octo_raft_term(raft);

    if (message->term < term || raft->role != OCTO_ROLE_CANDIDATE)
        return;
    if (raft->requests_unsent)
        return; /* no request has been sent yet */
    if (octo_raft_tally(raft, step, message->from, term, message->vote_response.granted != 0))
        octo_raft_lead(raft, step);
}
