/* CHUNK_REQUEST: sends a snapshot in chunks, which may arrive in any order.
 *
 * The leader first asks how much the follower has, because another leader may have begun the
 * transfer. It then sends the first chunk, which describes the file. Once that has arrived, it
 * fills the follower's receive window:
 *
 *     0          offset       again       next       space_end
 *     │ received   │   resent   │ in flight │ may be sent │
 *
 * A gap before received bytes means that a chunk is lost or late. It is resent at once, and then
 * once per heartbeat round. */
#include "kernel/raft/parts.h"

/* ---- The leader ------------------------------------------------------------------------------ */

/* Sends a chunk. If `chunk` is NULL, it sends a heartbeat, which asks for the follower's
 * progress. */
static void request_send(struct octo_raft *raft, struct octo_step *step, struct octo_peer *peer,
                         const struct octo_snapshot_chunk *chunk)
{
    const struct octo_config *config = raft->config;
    const struct octo_snapshot_file *file =
        octo_snapshots_of(raft->snapshots, peer->snapshot.index);
    const uint32_t capacity = chunk == NULL ? OCTO_RAFT_SMALL_BYTES : config->message_bytes_max;
    uint8_t *out = octo_step_bytes(step, capacity);
    struct octo_message message = {
        .type = OCTO_MESSAGE_CHUNK_REQUEST,
        .from = config->node_id,
        .to = peer->id,
        .term = octo_raft_term(raft),
        .chunk_request = {.index = file->position.index,
                          .snapshot_term = file->position.term,
                          .chain = file->position.chain,
                          .content = file->content,
                          .file_bytes = file->bytes,
                          .round = raft->round},
    };

    if (chunk != NULL) {
        octo_assert(chunk->position.index == file->position.index);
        message.chunk_request.offset = chunk->offset;
        message.bytes = chunk->bytes;
        message.bytes_size = chunk->size;
        if (chunk->last)
            octo_step_probe(step, OCTO_MARK_SNAPSHOT_SENT);
    }
    const uint32_t size = octo_message_encode(&message, config->cluster_id, out, capacity);
    octo_assert(size > 0); /* octo_config_check: a chunk fits into a message */
    octo_step_send(step, message.to, out, size);
    peer->sent_at = step->now;
}

/* Returns true if the chunk that was read is due to be sent, and then records it as sent. */
static bool chunk_counts(const struct octo_raft *raft, struct octo_peer_snapshot *snapshot,
                         const struct octo_snapshot_chunk *chunk)
{
    if (snapshot->again < snapshot->again_end && chunk->offset == snapshot->again)
        snapshot->again += chunk->size;
    else if (chunk->offset == snapshot->next)
        snapshot->next += chunk->size;
    else
        return false;
    snapshot->sent_round = raft->round;
    return true;
}

/* Returns the maximum number of bytes to read next for a peer, from *offset on, or 0 to wait. */
static uint64_t chunk_next(const struct octo_raft *raft, const struct octo_peer_snapshot *snapshot,
                           uint64_t file_bytes, uint64_t *offset)
{
    const uint64_t end = octo_min_u64(snapshot->space_end, file_bytes);

    *offset = snapshot->again;
    if (snapshot->again < snapshot->again_end)
        return snapshot->again_end - snapshot->again;
    *offset = snapshot->next;
    if (!snapshot->told || snapshot->next >= end)
        return 0;
    if (snapshot->next == snapshot->offset) /* nothing else is in flight */
        return end - snapshot->next;
    const uint64_t whole =
        octo_min_u64(raft->config->snapshot_chunk_bytes, file_bytes - snapshot->next);
    return snapshot->offset == 0 || end - snapshot->next < whole ? 0 : whole;
}

void octo_raft_chunks_send(struct octo_raft *raft, struct octo_step *step, struct octo_peer *peer)
{
    struct octo_peer_snapshot *snapshot = &peer->snapshot;
    const struct octo_snapshot_chunk *chunk = octo_snapshots_chunk(raft->snapshots);
    uint64_t offset;

    if (chunk != NULL && chunk->peer == octo_raft_slot(raft, peer) &&
        chunk->position.index == snapshot->index && chunk_counts(raft, snapshot, chunk))
        request_send(raft, step, peer, chunk);
    else if (peer->heartbeat_due || !peer->probe_sent)
        request_send(raft, step, peer, NULL);
    peer->probe_sent = true;
    const struct octo_snapshot_file *file = octo_snapshots_of(raft->snapshots, snapshot->index);
    if (file->versioned && peer->told.formats < OCTO_FORMATS_VERSIONS) {
        /* It cannot read this file. A confirm round tells when it has been upgraded. */
        if (peer->heartbeat_due)
            (void)octo_raft_confirm(raft);
        return;
    }
    const uint64_t most = chunk_next(raft, snapshot, file->bytes, &offset);
    if (most == 0)
        return;
    octo_snapshots_fetch(raft->snapshots, step, octo_raft_slot(raft, peer), snapshot->index, offset,
                         most);
    octo_wal_past_touch(raft->wal, step->now);
}

/* ---- The follower ---------------------------------------------------------------------------- */

enum octo_err octo_raft_chunk_request(struct octo_raft *raft, struct octo_step *step,
                                      const struct octo_message *message)
{
    const struct octo_chunk_request *request = &message->chunk_request;

    if (message->term < octo_raft_term(raft)) {
        octo_raft_snapshot_refuse(raft, step, message, request->index);
        return OCTO_ERR_OK;
    }
    const enum octo_err err = octo_raft_leader_hear(raft, step, message->from, request->round);
    if (err != OCTO_ERR_OK)
        return err;
    const struct octo_snapshot_chunk chunk = {
        .peer = message->from,
        .position = {.index = request->index,
                     .term = request->snapshot_term,
                     .chain = request->chain},
        .offset = request->offset,
        .bytes = message->bytes,
        .size = message->bytes_size,
        .content = request->content,
        .file_bytes = request->file_bytes,
    };
    raft->receiving = chunk.position;
    raft->receiving_content = chunk.content;
    if (octo_snapshots_frozen(raft->snapshots))
        octo_step_probe(step, OCTO_MARK_FROZEN_OFFERED);
    if (request->index <= raft->commit || chunk.size == 0) {
        raft->snapshot_ack_due = true;
        return OCTO_ERR_OK;
    }
    /* A chunk at the expected offset is acknowledged once it is written. Any other chunk is
     * reported to the leader at once. */
    const struct octo_snapshot_progress before =
        octo_snapshots_progress(raft->snapshots, step->now, chunk.position.index, chunk.content);
    raft->snapshot_ack_due = raft->snapshot_ack_due || chunk.offset != before.offset;
    return octo_snapshots_receive(raft->snapshots, step, &chunk);
}
