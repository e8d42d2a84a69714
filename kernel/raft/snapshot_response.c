/* SNAPSHOT_RESPONSE: a follower says whether it has installed a snapshot. */
#include "kernel/raft/parts.h"

/* A snapshot counts as installed once its index is committed and durable here, in a snapshot or in
 * the log (K3). */
static bool covered(const struct octo_raft *raft, octo_index index)
{
    return index <= raft->commit && index <= octo_wal_durable(raft->wal);
}

void octo_raft_snapshot_ack_due(struct octo_raft *raft, struct octo_step *step)
{
    const octo_index index = raft->receiving.index;

    if (raft->role != OCTO_ROLE_FOLLOWER || raft->leader == 0 || index == 0)
        return;
    const bool installed = covered(raft, index);
    if (!installed && raft->receiving_content != 0) {
        octo_raft_chunk_answer(raft, step);
        return;
    }
    if (!installed && !raft->snapshot_ack_due)
        return;
    struct octo_message response = {
        .type = OCTO_MESSAGE_SNAPSHOT_RESPONSE,
        .term = octo_raft_term(raft),
        .snapshot_response = {.index = index, .round = raft->round, .installed = installed},
    };
    octo_raft_reply(raft, step, &response, raft->leader);
    raft->snapshot_ack_due = false;
    raft->snapshot_acked = 0;
    if (!installed)
        return;
    /* Committed entries are in the leader's log too. */
    raft->receiving = (struct octo_position){.index = 0};
    raft->verified = octo_max_u64(raft->verified, index);
    raft->acked = octo_max_u64(raft->acked, index);
    raft->told = octo_max_u64(raft->told, index);
}

enum octo_err octo_raft_snapshot_response(struct octo_raft *raft, struct octo_step *step,
                                          const struct octo_message *message)
{
    const struct octo_snapshot_response *response = &message->snapshot_response;

    if (message->term < octo_raft_term(raft) || raft->role != OCTO_ROLE_LEADER)
        return OCTO_ERR_OK;
    if (response->index > octo_raft_log(raft)->last)
        return OCTO_ERR_RANGE; /* our requests never name such an index */
    struct octo_peer *peer = octo_raft_peer(raft, message->from);

    peer->heard = true;
    octo_raft_peer_heard(raft, step, message->from);
    if (response->installed == 0)
        return OCTO_ERR_OK;
    /* The answer to a delayed chunk of an earlier snapshot does not end this transfer. */
    if (peer->mode == OCTO_PEER_SNAPSHOT && response->index >= peer->snapshot.index) {
        octo_raft_peer_snapshot_end(raft, peer, OCTO_PEER_PROBE);
        peer->next = 0;
    }
    octo_raft_peer_matched(raft, peer, response->index);
    return OCTO_ERR_OK;
}
