/* VERSION_REQUEST and VERSION_RESPONSE: the leader polls the versions of the members' code.
 *
 *     confirm round ──> the member reports OCTO_FORMATS_VERSIONS ──> request ──> response
 *
 * A member may restart with other code at any time, so only answers to the current poll count. The
 * confirm round keeps the request from a release that does not know it. kernel/node/versions.c
 * decides when to poll, and what follows from the result. */
#include "kernel/raft/parts.h"

void octo_raft_poll_begin(struct octo_raft *raft)
{
    const octo_term term = octo_raft_term(raft);
    /* A new leader has just begun round 1 by itself. */
    const bool shares = raft->poll.term != term && raft->confirm_round == 1 && raft->confirmed == 0;

    raft->poll =
        (struct octo_version_poll){.term = term, .round = shares ? 1 : octo_raft_confirm(raft)};
}

/* Returns the formats level that a member has reported since the poll began, or 0. */
static uint32_t formats_of(const struct octo_raft *raft, uint32_t slot)
{
    const struct octo_confirm_response *told = &raft->peers[slot - 1].told;

    return told->round >= raft->poll.round ? told->formats : 0;
}

void octo_raft_poll_send(struct octo_raft *raft, struct octo_step *step)
{
    const uint32_t unasked = octo_raft_others(raft) & ~raft->poll.asked;
    uint32_t ready = 0;

    for (uint32_t slot = 1; unasked >> slot != 0; slot++) {
        if ((unasked & octo_raft_bit(slot)) != 0 && formats_of(raft, slot) >= OCTO_FORMATS_VERSIONS)
            ready |= octo_raft_bit(slot);
    }
    if (ready == 0)
        return;
    struct octo_message message = {
        .type = OCTO_MESSAGE_VERSION_REQUEST,
        .term = octo_raft_term(raft),
        .version_request = {.round = raft->poll.round, .version = step->effects->machine->version},
    };
    raft->poll.asked |= ready;
    octo_raft_broadcast(raft, step, &message, ready);
}

void octo_raft_version_request(struct octo_raft *raft, struct octo_step *step,
                               const struct octo_message *message)
{
    if (!raft->config->versions || message->term < octo_raft_term(raft) ||
        !octo_wal_vote_saved(raft->wal))
        return;
    struct octo_message response = {
        .type = OCTO_MESSAGE_VERSION_RESPONSE,
        .term = message->term,
        .version_response = {.round = message->version_request.round,
                             .version = step->effects->machine->version,
                             .defers = raft->config->defers_upgrade},
    };
    raft->leader_version_term = message->term;
    raft->leader_version = message->version_request.version;
    octo_raft_reply(raft, step, &response, message->from);
}

void octo_raft_version_response(struct octo_raft *raft, const struct octo_message *message)
{
    const struct octo_version_response *response = &message->version_response;
    struct octo_version_poll *poll = &raft->poll;
    const uint32_t slot = octo_slot(message->from);

    if (message->term != poll->term || response->round != poll->round)
        return;
    poll->answered |= octo_raft_bit(slot);
    poll->deferring |= response->defers != 0 ? octo_raft_bit(slot) : 0;
    poll->ids[slot - 1] = message->from;
    poll->versions[slot - 1] = response->version;
}

/* Returns the members that have answered. A new member may have taken over the slot of one. */
static uint32_t answered(const struct octo_raft *raft)
{
    uint32_t set = raft->poll.answered & octo_raft_others(raft);

    for (uint32_t slot = 1; set >> slot != 0; slot++) {
        if ((set & octo_raft_bit(slot)) != 0 &&
            raft->poll.ids[slot - 1] != octo_raft_id(raft, slot))
            set &= ~octo_raft_bit(slot);
    }
    return set;
}

struct octo_poll_result octo_raft_poll_result(const struct octo_raft *raft, uint32_t own_version)
{
    const uint32_t members = octo_raft_others(raft);
    const uint32_t known = answered(raft);
    struct octo_poll_result result = {
        .lowest = own_version,
        .highest = own_version,
        .deferred = raft->config->defers_upgrade || (raft->poll.deferring & known) != 0,
    };

    for (uint32_t slot = 1; members >> slot != 0; slot++) {
        const uint32_t bit = members & octo_raft_bit(slot);
        const uint32_t version = raft->poll.versions[slot - 1];
        const uint32_t formats = formats_of(raft, slot);
        if ((known & bit) != 0) {
            result.lowest = version < result.lowest ? version : result.lowest;
            result.highest = version > result.highest ? version : result.highest;
        } else if (formats != 0 && formats < OCTO_FORMATS_VERSIONS) {
            result.unversioned |= bit;
        } else {
            result.silent |= bit;
        }
    }
    return result;
}

uint32_t octo_raft_poll_below(const struct octo_raft *raft, uint32_t version)
{
    uint32_t set = answered(raft);

    for (uint32_t slot = 1; set >> slot != 0; slot++) {
        if (raft->poll.versions[slot - 1] >= version)
            set &= ~octo_raft_bit(slot);
    }
    return set;
}
