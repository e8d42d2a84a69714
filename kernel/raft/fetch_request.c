/* FETCH_REQUEST: a node that has lost acknowledged entries asks all peers for them, not only the
 * leader (Protocol-Aware Recovery, FAST '18). A peer that lacks them does not respond, because
 * their absence there proves nothing. */
#include "kernel/raft/parts.h"

void octo_raft_fetch_ask(struct octo_raft *raft, struct octo_step *step)
{
    const struct octo_log *log = octo_raft_log(raft);
    struct octo_message message = {.type = OCTO_MESSAGE_FETCH_REQUEST,
                                   .term = octo_raft_term(raft)};

    octo_wal_fetched_drop(raft->wal); /* start over: another peer may answer this time */
    message.fetch_request.index = log->last + 1;
    message.fetch_request.chain = octo_log_chain(log, log->last);
    octo_raft_broadcast(raft, step, &message, octo_raft_others(raft));
}

void octo_raft_fetch_request(struct octo_raft *raft, struct octo_step *step,
                             const struct octo_message *message)
{
    const struct octo_config *config = raft->config;
    const struct octo_log *log = octo_raft_log(raft);
    const octo_index prev = message->fetch_request.index - 1;
    const octo_index last = octo_wal_last(raft->wal);

    if (message->fetch_request.index == OCTO_WATERMARK_UNKNOWN) {
        octo_raft_log_end_answer(raft, step, message);
        return;
    }
    if (message->fetch_request.index == OCTO_FETCH_ROLLED_BACK) {
        octo_raft_rolled_back(raft, step, message);
        return;
    }
    if (prev < log->base.index || prev >= last ||
        octo_log_chain(log, prev) != message->fetch_request.chain)
        return;
    const uint32_t offset = octo_message_entries_offset(OCTO_MESSAGE_FETCH_RESPONSE);
    uint8_t *out = octo_step_bytes(step, config->message_bytes_max);
    struct octo_message response = {
        .type = OCTO_MESSAGE_FETCH_RESPONSE,
        .from = config->node_id,
        .to = message->from,
        .term = octo_raft_term(raft),
        .fetch_response = {.prev_index = prev, .prev_term = octo_log_term(log, prev)},
        .entries = out + offset,
    };
    const uint32_t most = (uint32_t)octo_min_u64(config->append_entries_max, last - prev);
    response.fetch_response.entry_count =
        octo_raft_entries_encode(raft, prev + 1, most, out + offset,
                                 config->message_bytes_max - offset, &response.entries_bytes);
    if (response.fetch_response.entry_count == 0)
        return; /* The log is from a configuration that allowed longer commands. */
    const uint32_t size =
        octo_message_encode(&response, config->cluster_id, out, config->message_bytes_max);
    octo_assert(size > 0);
    octo_step_send(step, response.to, out, size);
}
