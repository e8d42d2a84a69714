/* CONFIRM_RESPONSE: confirms the leader of this term, and reports this node's state to it. */
#include "kernel/raft/parts.h"

static uint32_t own_formats(const struct octo_config *config)
{
    if (config->members_max == 0)
        return OCTO_FORMATS_CHUNKS;
    return config->versions ? OCTO_FORMATS_SAFEGUARDS : OCTO_FORMATS_MEMBERS;
}

/* An older leader takes the field for bytes, and so sees at least the 1 GiB that it can use. */
static uint32_t memory_encode(uint64_t bytes)
{
    const uint64_t narrow = octo_min_u64(bytes, OCTO_LIMITS_MEMORY_NARROW);

    return (uint32_t)(narrow + (bytes - narrow) / 64);
}

uint64_t octo_raft_told_memory(const struct octo_confirm_response *told)
{
    const uint64_t narrow = octo_min_u64(told->machine_memory_bytes, OCTO_LIMITS_MEMORY_NARROW);

    return narrow + (told->machine_memory_bytes - narrow) * 64;
}

void octo_raft_tell(const struct octo_raft *raft, const struct octo_step *step,
                    struct octo_confirm_response *told)
{
    const struct octo_config *config = raft->config;

    told->wall = octo_raft_clock_report(raft, step);
    told->formats = own_formats(config);
    told->sessions_max = config->sessions_max;
    told->result_bytes_max = config->result_bytes_max;
    told->machine_memory_bytes = memory_encode(octo_config_memory(config));
    told->disk = (uint8_t)octo_wal_disk_state(raft->wal);
    told->session_idle_ms = (uint32_t)(octo_limits_of(config).session_idle_ns / OCTO_MS);
}

void octo_raft_confirm_answer(struct octo_raft *raft, struct octo_step *step, octo_node_id to,
                              uint64_t round)
{
    struct octo_message response = {
        .type = OCTO_MESSAGE_CONFIRM_RESPONSE,
        .term = octo_raft_term(raft),
        .confirm_response = {.round = round},
    };

    octo_raft_tell(raft, step, &response.confirm_response);
    octo_raft_reply(raft, step, &response, to);
}

void octo_raft_confirm_answer_due(struct octo_raft *raft, struct octo_step *step)
{
    if (raft->confirm_asked == 0)
        return;
    octo_assert(raft->role == OCTO_ROLE_FOLLOWER);
    octo_raft_confirm_answer(raft, step, raft->leader, raft->confirm_asked);
    raft->confirm_asked = 0;
}

bool octo_raft_all_report(const struct octo_raft *raft, uint32_t formats, uint64_t round)
{
    const uint32_t others = octo_raft_others(raft);

    if (raft->role != OCTO_ROLE_LEADER || own_formats(raft->config) < formats)
        return false;
    for (uint32_t slot = 1; others >> slot != 0; slot++) {
        const struct octo_confirm_response *told = &raft->peers[slot - 1].told;
        if ((others & octo_raft_bit(slot)) != 0 && (told->round < round || told->formats < formats))
            return false;
    }
    return true;
}

void octo_raft_confirm_count(struct octo_raft *raft, struct octo_step *step)
{
    uint64_t rounds[OCTO_NODES_MAX] = {0};

    for (uint32_t i = 0; i < octo_config_slots(raft->config); i++) {
        const bool self = i + 1 == raft->slot;
        rounds[i] = self ? raft->confirm_round : raft->peers[i].told.round;
    }
    const uint64_t confirmed = octo_members_reach(&raft->members, rounds);
    if (confirmed <= raft->confirmed)
        return;
    if (raft->confirmed == 0 && octo_raft_clock_doubts(raft, step, confirmed))
        return;
    octo_step_probe(step, OCTO_MARK_LEAD_CONFIRMED);
    octo_step_trace(step, OCTO_TRACE_CONFIRMED, confirmed, octo_raft_term(raft), 0, 0);
    raft->confirmed = confirmed;
    octo_raft_clock_learn(raft, step);
}

enum octo_err octo_raft_confirm_response(struct octo_raft *raft, struct octo_step *step,
                                         const struct octo_message *message)
{
    const struct octo_confirm_response *response = &message->confirm_response;

    if (message->term < octo_raft_term(raft) || raft->role != OCTO_ROLE_LEADER)
        return OCTO_ERR_OK; /* the response is for an earlier leader */
    if (response->round > raft->confirm_round)
        return OCTO_ERR_RANGE; /* this round has not begun */
    struct octo_peer *peer = octo_raft_peer(raft, message->from);

    octo_raft_peer_heard(raft, step, message->from);
    raft->in_transit += response->round == 0;
    if (response->round <= peer->told.round)
        return OCTO_ERR_OK; /* late, duplicated, or for a request of an older term */
    const uint64_t round_before = peer->told.round;
    peer->told = *response;
    peer->told_at = step->now;
    octo_raft_confirm_count(raft, step);
    octo_raft_clock_heard(raft, step, octo_slot(message->from), round_before);
    return OCTO_ERR_OK;
}
