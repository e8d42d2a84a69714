/* CHUNK_RESPONSE: a follower's progress with a snapshot whose chunks arrive in any order, and the
 * leader's handling of it. */
#include "kernel/raft/parts.h"

/* An installed snapshot is no longer in reception, and is acknowledged only once the log's new base
 * is durable. If the follower reported nothing meanwhile, the leader would send the file again, and
 * take it for damaged. */
static struct octo_snapshot_progress progress_of(const struct octo_raft *raft, octo_time_ns now)
{
    const struct octo_snapshot_file *const newest = octo_snapshots_newest(raft->snapshots);

    if (newest->position.index != raft->receiving.index ||
        newest->content != raft->receiving_content || raft->receiving.index > raft->commit)
        return octo_snapshots_progress(raft->snapshots, now, raft->receiving.index,
                                       raft->receiving_content);
    return (struct octo_snapshot_progress){.index = newest->position.index,
                                           .content = newest->content,
                                           .offset = newest->bytes,
                                           .ahead = newest->bytes};
}

void octo_raft_chunk_answer(struct octo_raft *raft, struct octo_step *step)
{
    const struct octo_snapshot_progress progress = progress_of(raft, step->now);
    const uint64_t space_end = progress.offset + progress.space; /* rises as chunks are written */
    struct octo_message response = {
        .type = OCTO_MESSAGE_CHUNK_RESPONSE,
        .term = octo_raft_term(raft),
        .chunk_response = {.index = progress.index,
                           .content = progress.content,
                           .offset = progress.offset,
                           .ahead = progress.ahead,
                           .room = progress.space,
                           .round = raft->round},
    };

    if (!raft->snapshot_ack_due && space_end == raft->snapshot_acked)
        return;
    octo_raft_reply(raft, step, &response, raft->leader);
    raft->snapshot_ack_due = false;
    raft->snapshot_acked = space_end;
}

/* Detects lost chunks. A chunk is lost if later bytes have arrived, or if the response to a later
 * heartbeat round does not cover it. */
static void losses_look(const struct octo_raft *raft, struct octo_step *step,
                        struct octo_peer_snapshot *snapshot, uint64_t ahead)
{
    const bool later = snapshot->told_round > snapshot->sent_round;

    snapshot->again = octo_max_u64(snapshot->again, snapshot->offset);
    if (ahead > snapshot->offset) {
        if (snapshot->offset < snapshot->again_end && snapshot->told_round <= snapshot->again_round)
            return; /* it has already been resent */
        snapshot->again = snapshot->offset;
        snapshot->again_end = ahead;
        snapshot->again_round = raft->round;
    } else if (later && snapshot->next > snapshot->offset) {
        snapshot->next = snapshot->offset;
    } else {
        return;
    }
    octo_step_probe(step, OCTO_MARK_CHUNK_RESENT);
}

/* Returns true if a later response of this peer has arrived already. Within a round, the one with
 * the lower offset counts as older: a follower that has started over says so again in the next. */
static bool overtaken(const struct octo_peer_snapshot *snapshot, uint64_t round, uint64_t offset)
{
    return round < snapshot->told_round ||
           (round == snapshot->told_round && offset < snapshot->offset);
}

/* A follower that receives the whole file twice found it damaged the first time. The leader's own
 * file may be the damaged one, and would then be refused forever. */
static void had_note(struct octo_raft *raft, struct octo_step *step, struct octo_peer *peer,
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

enum octo_err octo_raft_chunk_response(struct octo_raft *raft, struct octo_step *step,
                                       const struct octo_message *message)
{
    const struct octo_chunk_response *response = &message->chunk_response;

    if (message->term < octo_raft_term(raft) || raft->role != OCTO_ROLE_LEADER)
        return OCTO_ERR_OK;
    if (response->index > octo_raft_log(raft)->last)
        return OCTO_ERR_RANGE; /* every leader's snapshot is committed, so our log has it */
    struct octo_peer *peer = octo_raft_peer(raft, message->from);
    struct octo_peer_snapshot *snapshot = &peer->snapshot;

    peer->heard = true;
    octo_raft_peer_heard(raft, step, message->from);
    if (peer->mode != OCTO_PEER_SNAPSHOT || snapshot->index == 0)
        return OCTO_ERR_OK;
    const bool here =
        octo_snapshots_find(raft->snapshots, response->index, response->content) != NULL;
    const bool present = here && response->index == snapshot->index;
    if (snapshot->told && overtaken(snapshot, response->round, present ? response->offset : 0))
        return OCTO_ERR_OK;
    if (here && !present) /* it has part of another snapshot, which this node also has */
        *snapshot = (struct octo_peer_snapshot){.index = response->index};
    const uint64_t offset = here ? response->offset : 0;
    had_note(raft, step, peer, offset);
    if (!snapshot->told && offset > 0)
        octo_step_probe(step, OCTO_MARK_SNAPSHOT_RESUMED);
    if (snapshot->told && offset < snapshot->offset && snapshot->setbacks < UINT8_MAX)
        snapshot->setbacks++;
    if (!snapshot->told || offset < snapshot->offset)
        *snapshot = (struct octo_peer_snapshot){.index = snapshot->index,
                                                .had = snapshot->had,
                                                .told = true,
                                                .setbacks = snapshot->setbacks};
    snapshot->refuses =
        offset == 0 && (snapshot->refuses || (response->room == 0 && snapshot->space_end != 0));
    snapshot->told_round = response->round;
    snapshot->offset = offset;
    snapshot->next = octo_max_u64(snapshot->next, offset);
    snapshot->space_end = octo_max_u64(snapshot->space_end, offset + response->room);
    losses_look(raft, step, snapshot, here ? response->ahead : 0);
    return OCTO_ERR_OK;
}
