/* SNAPSHOT_RESPONSE: a follower's progress with an incoming snapshot, and the leader's handling of
 * it. */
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
    const uint64_t wanted =
        installed ? 0 : octo_snapshots_wanted(raft->snapshots, raft->leader, &raft->receiving);
    if (!installed && !raft->snapshot_ack_due && wanted == raft->snapshot_acked)
        return;
    struct octo_message response = {
        .type = OCTO_MESSAGE_SNAPSHOT_RESPONSE,
        .term = octo_raft_term(raft),
        .snapshot_response = {.index = index,
                              .offset = wanted,
                              .round = raft->round,
                              .installed = installed},
    };
    octo_raft_reply(raft, step, &response, raft->leader);
    raft->snapshot_ack_due = false;
    raft->snapshot_acked = wanted;
    if (!installed)
        return;
    /* Committed entries are in the leader's log too. */
    raft->receiving = (struct octo_position){.index = 0};
    raft->verified = octo_max_u64(raft->verified, index);
    raft->acked = octo_max_u64(raft->acked, index);
    raft->told = octo_max_u64(raft->told, index);
}

bool octo_raft_snapshot_overtaken(const struct octo_peer_snapshot *snapshot, uint64_t round,
                                  uint64_t offset)
{
    return round < snapshot->told_round ||
           (round == snapshot->told_round && offset < snapshot->offset);
}

/* A follower that receives the whole file twice found it damaged the first time. The leader's own
 * file may be the damaged one, and would then be refused forever. */
void octo_raft_snapshot_had(struct octo_raft *raft, struct octo_step *step, struct octo_peer *peer,
                            uint64_t offset)
{
    const struct octo_snapshot_file *file =
        octo_snapshots_of(raft->snapshots, peer->snapshot.index);

    if (offset < file->bytes || peer->snapshot.offset >= file->bytes)
        return;
    peer->snapshot.had++;
    if (peer->snapshot.had < 2)
        return;
    octo_snapshots_doubt(raft->snapshots, step, file->number);
    peer->snapshot.had = 0;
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
    if (response->installed != 0) {
        /* The answer to a delayed chunk of an earlier snapshot does not end this transfer. */
        if (peer->mode == OCTO_PEER_SNAPSHOT && response->index >= peer->snapshot.index) {
            octo_raft_peer_snapshot_end(raft, peer, OCTO_PEER_PROBE);
            peer->next = 0;
        }
        octo_raft_peer_matched(raft, peer, response->index);
        return OCTO_ERR_OK;
    }
    if (peer->mode != OCTO_PEER_SNAPSHOT || peer->told.formats >= OCTO_FORMATS_CHUNKS ||
        response->index != peer->snapshot.index ||
        octo_raft_snapshot_overtaken(&peer->snapshot, response->round, response->offset))
        return OCTO_ERR_OK;
    peer->snapshot.told_round = response->round;
    /* The same offset causes a resend only in the response to a heartbeat that followed the chunk,
     * because the follower may still be writing it. Nothing is resent to a silent follower. */
    if (response->offset != peer->snapshot.offset || response->round > peer->probe_round) {
        octo_raft_snapshot_had(raft, step, peer, response->offset);
        peer->snapshot.offset = response->offset;
        peer->probe_sent = false;
    }
    return OCTO_ERR_OK;
}
