/* LOG_END: a follower that has lost an unknown part of its log learns how much it can have lost.
 *
 * Such a node assumes that it acknowledged every possible entry up to its term T, so it neither
 * campaigns nor votes for a log of that term. An entry of a later term ends this state. While the
 * leader of T stays, there is none, and the node would block the next election.
 *
 * The end of that leader's log, read after the node's boot, is a safe bound. Every entry that the
 * node acknowledged in T came from this log, which only grows. An entry that it acknowledged in an
 * earlier term is in this log too, unless that acknowledgement can never commit it (section 5.4).
 * The commit index is not a safe bound, because an acknowledgement from before the loss may still
 * be counted later.
 */
#include "kernel/raft/parts.h"

static bool needs_bound(const struct octo_raft *raft)
{
    struct octo_position watermark;

    return raft->role == OCTO_ROLE_FOLLOWER && raft->leader != 0 &&
           octo_wal_watermark(raft->wal, &watermark) && watermark.index == OCTO_WATERMARK_UNKNOWN &&
           watermark.term == octo_raft_term(raft);
}

void octo_raft_log_end_ask(struct octo_raft *raft, struct octo_step *step)
{
    if (!needs_bound(raft) || step->now < raft->log_end_at)
        return;
    struct octo_message message = {
        .type = OCTO_MESSAGE_FETCH_REQUEST,
        .term = octo_raft_term(raft),
        .fetch_request = {.index = OCTO_WATERMARK_UNKNOWN, .chain = raft->log_end_number},
    };
    octo_raft_reply(raft, step, &message, raft->leader);
    raft->log_end_at = step->now + raft->config->heartbeat_ns;
}

void octo_raft_log_end_answer(struct octo_raft *raft, struct octo_step *step,
                              const struct octo_message *request)
{
    const struct octo_log *log = octo_raft_log(raft);

    /* Only an entry of this term is ahead of every entry that the follower may have recovered. */
    if (raft->role != OCTO_ROLE_LEADER || log->last < raft->term_first)
        return;
    const struct octo_position end = octo_log_position(log, log->last);
    struct octo_message message = {
        .type = OCTO_MESSAGE_LOG_END,
        .term = octo_raft_term(raft),
        .log_end = {request->fetch_request.chain, end.index, end.term, end.chain},
    };
    octo_raft_reply(raft, step, &message, request->from);
}

enum octo_err octo_raft_log_end(struct octo_raft *raft, struct octo_step *step,
                                const struct octo_message *message)
{
    const struct octo_log_end *end = &message->log_end;

    if (end->last_term > message->term || end->last_index >= OCTO_WATERMARK_UNKNOWN)
        return OCTO_ERR_RANGE;
    /* A response to an earlier incarnation may predate that incarnation's acknowledgements. */
    if (!needs_bound(raft) || message->term != octo_raft_term(raft) ||
        message->from != raft->leader || end->number != raft->log_end_number)
        return OCTO_ERR_OK;
    const struct octo_position bound = {
        .index = end->last_index, .term = end->last_term, .chain = end->chain};
    octo_step_probe(step, OCTO_MARK_FLOOR_LEARNED);
    octo_wal_watermark_learn(raft->wal, &bound);
    return OCTO_ERR_OK;
}
