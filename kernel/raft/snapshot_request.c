/* A leader sends its snapshot to a follower that needs entries which are no longer in the log
 * (section 7). The file goes in CHUNK_REQUESTs, once the follower has reported which formats it
 * reads. Until then, SNAPSHOT_REQUEST is its heartbeat. */
#include "kernel/raft/parts.h"

#define NEEDED_TIMEOUTS 4u /* A follower may be silent for this many election timeouts. */

/* ---- The leader ------------------------------------------------------------------------------ */

static void heartbeat_send(struct octo_raft *raft, struct octo_step *step, struct octo_peer *peer,
                           const struct octo_position *position)
{
    struct octo_message message = {
        .type = OCTO_MESSAGE_SNAPSHOT_REQUEST,
        .term = octo_raft_term(raft),
        .snapshot_request = {.index = position->index,
                             .snapshot_term = position->term,
                             .chain = position->chain,
                             .round = raft->round},
    };

    octo_raft_reply(raft, step, &message, peer->id);
    peer->sent_at = step->now;
}

void octo_raft_snapshot_send(struct octo_raft *raft, struct octo_step *step, struct octo_peer *peer)
{
    const struct octo_snapshot_file *file =
        octo_snapshots_of(raft->snapshots, peer->snapshot.index);

    octo_assert(file->number != 0); /* it covers the entries that the log has dropped */
    if (peer->snapshot.index != file->position.index) { /* a different snapshot: start over */
        peer->snapshot = (struct octo_peer_snapshot){.index = file->position.index};
        peer->probe_sent = false;
    }
    if (peer->told.formats != 0)
        octo_raft_chunks_send(raft, step, peer);
    else if (peer->heartbeat_due)
        heartbeat_send(raft, step, peer, &file->position);
    peer->heartbeat_due = false;
}

/* Nothing is read for a follower while it writes, verifies or loads a snapshot, or is slow to take
 * the entries after it. Each of these can take any time, so its responses count as progress. */
void octo_raft_snapshot_retain(struct octo_raft *raft, const struct octo_step *step)
{
    const octo_time_ns timeout = raft->config->election_timeout_ns;
    const octo_index kept = octo_snapshots_kept(raft->snapshots);
    bool needs_kept = false, needs_newest = false;

    for (uint32_t others = octo_raft_others(raft); others != 0; others &= others - 1) {
        const struct octo_peer *peer = &raft->peers[__builtin_ctz(others) - 1];
        const bool receives = peer->mode == OCTO_PEER_SNAPSHOT;
        needs_kept = needs_kept || (receives && peer->snapshot.index == kept);
        if (peer->heard_at == 0 || step->now - peer->heard_at >= timeout)
            continue;
        needs_newest = needs_newest || (receives && peer->snapshot.index != kept);
        /* One that has been sent nothing yet is better off with a newer snapshot. */
        const bool begun = receives ? peer->snapshot.offset + peer->snapshot.sent_round != 0
                                    : peer->match < peer->installed_last;
        if (begun)
            octo_snapshots_need(raft->snapshots, step->now + NEEDED_TIMEOUTS * timeout);
        if (begun || receives || octo_wal_past_has(raft->wal, peer->next))
            octo_wal_past_need(raft->wal, step->now);
    }
    if (needs_newest && !needs_kept) /* Only one can be kept. Its log stays. */
        octo_snapshots_release(raft->snapshots);
}

/* ---- The follower ---------------------------------------------------------------------------- */

/* The sender learns our term and steps down. */
void octo_raft_snapshot_refuse(struct octo_raft *raft, struct octo_step *step,
                               const struct octo_message *request, octo_index index)
{
    struct octo_message response = {
        .type = OCTO_MESSAGE_SNAPSHOT_RESPONSE,
        .term = octo_raft_term(raft),
        .snapshot_response = {.index = index},
    };
    octo_raft_reply(raft, step, &response, request->from);
}

enum octo_err octo_raft_snapshot_request(struct octo_raft *raft, struct octo_step *step,
                                         const struct octo_message *message)
{
    const struct octo_snapshot_request *request = &message->snapshot_request;
    const struct octo_position position = {
        .index = request->index,
        .term = request->snapshot_term,
        .chain = request->chain,
    };

    if (message->term < octo_raft_term(raft)) {
        octo_raft_snapshot_refuse(raft, step, message, request->index);
        return OCTO_ERR_OK;
    }
    const enum octo_err err = octo_raft_leader_hear(raft, step, message->from, request->round);
    if (err != OCTO_ERR_OK)
        return err;
    /* A leader of release 0.8.0 may attach bytes. It sends them again, as chunks, once it has this
     * node's report. */
    raft->receiving = position;
    raft->receiving_content = 0;
    raft->snapshot_ack_due = true;
    return OCTO_ERR_OK;
}

void octo_raft_installed(struct octo_raft *raft, struct octo_step *step,
                         const struct octo_position *position)
{
    if (octo_raft_log(raft)->last > position->index)
        octo_step_probe(step, OCTO_MARK_SNAPSHOT_OVER_LONGER);
    octo_wal_install(raft->wal, step, position);
    const octo_index last = octo_raft_log(raft)->last;
    raft->verified = octo_min_u64(raft->verified, last);
    /* Nothing is acknowledged until the log's new base is durable. Then it is all acknowledged
     * again. */
    raft->acked =
        octo_min_u64(octo_min_u64(raft->acked, raft->verified), octo_wal_durable(raft->wal));
    raft->told = octo_min_u64(octo_min_u64(raft->told, raft->verified), octo_wal_stored(raft->wal));
    octo_raft_commit_raise(raft, step, position->index);
}
