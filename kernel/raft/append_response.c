/* APPEND_RESPONSE: the follower's acknowledgement or refusal, and the leader's handling of it. */
#include "kernel/raft/parts.h"

/* A follower acknowledges only entries that match the leader's log and are durable here (K3). It
 * reports entries that are only stored in a separate field. */
void octo_raft_append_ack_due(struct octo_raft *raft, struct octo_step *step)
{
    if (raft->role != OCTO_ROLE_FOLLOWER || raft->leader == 0)
        return;
    const octo_index index = octo_min_u64(raft->verified, octo_wal_durable(raft->wal));
    const octo_index stored = octo_min_u64(raft->verified, octo_wal_stored(raft->wal));

    if (!raft->ack_due && index <= raft->acked && stored <= raft->told)
        return;
    octo_assert(index >= raft->acked);
    struct octo_message response = {
        .type = OCTO_MESSAGE_APPEND_RESPONSE,
        .term = octo_raft_term(raft),
        .append_response = {.granted = 1,
                            .index = index,
                            .hint_index = raft->verified,
                            .hint_term = stored,
                            .round = raft->round},
    };
    octo_raft_reply(raft, step, &response, raft->leader);
    raft->acked = index;
    raft->told = stored;
    raft->ack_due = false;
}

/* A refusal promises nothing, so it is sent at once. The hint skips whole terms that cannot match
 * (end of section 5.3): every entry above it has a higher term than the leader's entry at
 * prev_index. */
void octo_raft_append_refuse(struct octo_raft *raft, struct octo_step *step,
                             const struct octo_message *request)
{
    const struct octo_log *log = octo_raft_log(raft);
    const octo_index from = octo_min_u64(request->append_request.prev_index, log->last);
    const octo_index hint =
        octo_raft_log_term_search(raft, from, request->append_request.prev_term);

    struct octo_position watermark;
    struct octo_message response = {
        .type = OCTO_MESSAGE_APPEND_RESPONSE,
        .term = octo_raft_term(raft),
        .append_response = {.granted = 0,
                            .index = request->append_request.prev_index,
                            .hint_index = hint,
                            .hint_term = hint < log->base.index ? 0 : octo_log_term(log, hint),
                            .lost = octo_wal_watermark(raft->wal, &watermark),
                            .round = request->append_request.round},
    };
    octo_raft_reply(raft, step, &response, request->from);
}

enum octo_err octo_raft_append_response(struct octo_raft *raft, struct octo_step *step,
                                        const struct octo_message *message)
{
    const struct octo_append_response *response = &message->append_response;
    const octo_index last = octo_raft_log(raft)->last;

    /* A response to the leader of an older term refers to another log. */
    if (message->term < octo_raft_term(raft) || raft->role != OCTO_ROLE_LEADER)
        return OCTO_ERR_OK;
    /* A refusal has the follower's term, so it may answer a request of our earlier leadership. */
    if (response->granted == 0 && response->index > last)
        return OCTO_ERR_OK;
    /* The response refers to a request of ours, and our log only grows while we lead. */
    if (response->index > last || response->hint_index > last ||
        (response->granted != 0 && response->hint_term > last))
        return OCTO_ERR_RANGE;
    struct octo_peer *peer = octo_raft_peer(raft, message->from);

    peer->heard = true;
    octo_raft_peer_heard(raft, step, message->from);
    if (response->granted != 0)
        octo_raft_peer_granted(raft, peer, response);
    else if (!octo_raft_rollback_witness(raft, step, peer, response))
        octo_raft_peer_refused(raft, step, peer, response);
    return OCTO_ERR_OK;
}
