/* Rollbacks: a node has started on an older copy of its directory, or on a new one.
 *
 * Raft assumes that a node keeps what it has acknowledged. A node that breaks this assumption may
 * also have forgotten a vote, so resending the entries does not repair it. Two checks detect it
 * where there is a witness, and neither can fire while the assumption holds:
 *
 * - The leader sees a follower reject entries that it has acknowledged in this term. The leader
 *   then ignores the follower for the rest of the term, and tells it to halt.
 * - A follower sees that the leader's log lacks a committed entry. Such a leader was elected with
 *   the vote of a rolled-back node. The follower halts, and so keeps the entry.
 */
#include "kernel/raft/parts.h"

/* ---- A follower has lost what it acknowledged ------------------------------------------------ */

/* A follower rejects a request of an earlier term in its own term, and echoes the request's round.
 * If the same node leads both terms, only the round shows that the rejection is out of date. */
void octo_raft_rollback_lead(struct octo_raft *raft)
{
    if (raft->config->detects_rollback)
        raft->round = octo_raft_term(raft) << 32;
}

/* A request of a later round was sent after the acknowledgement had arrived, so no reordering can
 * explain its rejection. A follower that knows of its loss says so, and keeps its promises. */
static bool proves_rollback(const struct octo_peer *peer,
                            const struct octo_append_response *refusal)
{
    return peer->match != 0 && refusal->lost == 0 && refusal->round > peer->match_round &&
           (refusal->index <= peer->match || refusal->hint_index < peer->match);
}

bool octo_raft_rollback_witness(struct octo_raft *raft, struct octo_step *step,
                                struct octo_peer *peer, const struct octo_append_response *refusal)
{
    if (!raft->config->detects_rollback || !proves_rollback(peer, refusal))
        return false;
    if (refusal->round >> 32 > raft->round >> 32) /* Rounds begin again at 0 in term 2^32. */
        return false;
    octo_step_trace(step, OCTO_TRACE_ROLLED_BACK, peer->id, peer->match, refusal->hint_index,
                    octo_raft_term(raft));
    *peer = (struct octo_peer){.id = peer->id,
                               .next = 1,
                               .mode = OCTO_PEER_PROBE,
                               .heartbeat_due = true,
                               .forgotten = peer->match};
    const uint32_t bit = octo_raft_bit(octo_slot(peer->id));
    raft->active &= ~bit;
    raft->active_before &= ~bit;
    return true;
}

bool octo_raft_rollback_ignores(const struct octo_raft *raft, octo_node_id from)
{
    const struct octo_peer *peer = &raft->peers[octo_slot(from) - 1];

    return raft->role == OCTO_ROLE_LEADER && peer->forgotten != 0 && peer->id == from;
}

void octo_raft_rollback_tell(struct octo_raft *raft, struct octo_step *step, struct octo_peer *peer)
{
    struct octo_message message = {
        .type = OCTO_MESSAGE_FETCH_REQUEST,
        .term = octo_raft_term(raft),
        .fetch_request = {.index = OCTO_FETCH_ROLLED_BACK, .chain = peer->forgotten}};

    if (peer->heartbeat_due)
        octo_raft_reply(raft, step, &message, peer->id);
    peer->heartbeat_due = false;
}

/* The message is true in any later term, too. */
void octo_raft_rolled_back(struct octo_raft *raft, struct octo_step *step,
                           const struct octo_message *message)
{
    if (!raft->config->detects_rollback)
        return;
    octo_step_trace(step, OCTO_TRACE_ROLLED_BACK, raft->config->node_id,
                    message->fetch_request.chain, octo_raft_log(raft)->last, message->term);
    raft->fatal = OCTO_ERR_ROLLED_BACK;
}

/* ---- A leader lacks what is committed -------------------------------------------------------- */

/* A crash may have lost the entry, or the term in which the node learned of the commit. The leader
 * of an earlier term may rightly lack the entry (section 5.4.2, figure 8). */
void octo_raft_commit_recall(struct octo_raft *raft, const struct octo_commit_record *record)
{
    const struct octo_log *log = octo_raft_log(raft);

    if (record->term <= octo_raft_term(raft) && octo_log_has(log, record->index) &&
        octo_log_position(log, record->index).chain == record->chain)
        raft->known_commit = record->index;
}

/* Returns true if a log with this term at this index cannot hold all committed entries. */
static bool term_conflicts(const struct octo_raft *raft, octo_index index, octo_term term)
{
    const struct octo_log *log = octo_raft_log(raft);

    if (index > raft->known_commit)
        return false;
    return index < log->base.index ? term > log->base.term : term != octo_log_term(log, index);
}

/* A forgotten vote can give one term two leaders, so equal terms do not prove equal entries. */
static bool entry_conflicts(const struct octo_raft *raft, const struct octo_entry *entry)
{
    const struct octo_log *log = octo_raft_log(raft);

    if (entry->index <= log->base.index)
        return term_conflicts(raft, entry->index, entry->term);
    return octo_entry_chain(octo_log_position(log, entry->index - 1).chain, entry) !=
           octo_log_position(log, entry->index).chain;
}

/* These two functions return an index at which the message conflicts, or 0. */
static octo_index append_conflict(const struct octo_raft *raft, const struct octo_message *message)
{
    const struct octo_append_request *request = &message->append_request;
    const octo_index last =
        octo_min_u64(request->prev_index + request->entry_count, raft->known_commit);
    uint32_t at = 0;

    if (term_conflicts(raft, request->prev_index, request->prev_term))
        return request->prev_index;
    for (octo_index index = request->prev_index + 1; index <= last; index++) {
        struct octo_entry entry;
        at += octo_entry_view(message->entries + at, &entry);
        entry.index = index;
        if (entry_conflicts(raft, &entry))
            return index;
    }
    return 0;
}

static octo_index snapshot_conflict(const struct octo_raft *raft, octo_index index, octo_term term,
                                    uint64_t chain)
{
    const struct octo_log *log = octo_raft_log(raft);

    if (index <= raft->known_commit && octo_log_has(log, index))
        return octo_log_position(log, index).chain != chain ? index : 0;
    return term_conflicts(raft, index, term) ? index : 0;
}

bool octo_raft_commit_conflicts(struct octo_raft *raft, struct octo_step *step,
                                const struct octo_message *message)
{
    const struct octo_snapshot_request *whole = &message->snapshot_request;
    const struct octo_chunk_request *chunk = &message->chunk_request;
    octo_index index = 0;

    if (message->term != octo_raft_term(raft))
        return false;
    if (message->type == OCTO_MESSAGE_APPEND_REQUEST)
        index = append_conflict(raft, message);
    else if (message->type == OCTO_MESSAGE_SNAPSHOT_REQUEST)
        index = snapshot_conflict(raft, whole->index, whole->snapshot_term, whole->chain);
    else if (message->type == OCTO_MESSAGE_CHUNK_REQUEST)
        index = snapshot_conflict(raft, chunk->index, chunk->snapshot_term, chunk->chain);
    if (index == 0)
        return false;
    octo_step_trace(step, OCTO_TRACE_COMMIT_CONFLICT, message->from, index, raft->known_commit,
                    message->term);
    raft->fatal = OCTO_ERR_COMMIT_CONFLICT;
    return true;
}
