/* CONFIRM_REQUEST: does a majority still follow this leader? (thesis 6.4, read index)
 *
 *     round n begins ──> every peer, whatever else it is being sent ──> a majority has answered n
 * or a later one: confirmed
 *
 * Who is answered by a majority in its own term led when the round began: nobody can have been
 * elected in a higher term by then, so all that was committed until then is in its log. One round
 * is under way at a time; what is asked for meanwhile shares the next one. A round that is not
 * answered is followed by another at the heartbeat, with a number of its own, so that no late
 * answer speaks for a question that came after it (E2).
 */
#include "kernel/raft/parts.h"

uint64_t octo_raft_confirm(struct octo_raft *raft)
{
    raft->confirm_due = true;
    return raft->confirm_round + 1;
}

bool octo_raft_confirm_waits(const struct octo_raft *raft)
{
    return raft->role == OCTO_ROLE_LEADER && raft->confirm_due &&
           raft->confirm_round == raft->confirmed;
}

void octo_raft_confirm_reset(struct octo_raft *raft)
{
    raft->confirm_round = 0;
    raft->confirmed = 0;
    raft->confirm_lost = false;
    raft->confirm_due = true; /* a new leader asks at once: what it learns of its peers it needs */
}

static void round_begin(struct octo_raft *raft, struct octo_step *step)
{
    struct octo_message message = {.type = OCTO_MESSAGE_CONFIRM_REQUEST,
                                   .term = octo_raft_term(raft)};

    raft->confirm_round++;
    raft->confirm_at = step->now;
    raft->confirm_due = false;
    raft->confirm_lost = false;
    message.confirm_request.round = raft->confirm_round;
    octo_raft_broadcast(raft, step, &message, octo_raft_others(raft));
    octo_raft_confirm_count(raft, step); /* the only voter has its majority */
}

void octo_raft_confirm_begin(struct octo_raft *raft, struct octo_step *step)
{
    if (raft->role != OCTO_ROLE_LEADER)
        return;
    const bool under_way = raft->confirm_round > raft->confirmed;
    if (raft->confirm_lost || (raft->confirm_due && !under_way))
        round_begin(raft, step);
}

void octo_raft_confirm_heartbeat(struct octo_raft *raft, const struct octo_step *step)
{
    const bool under_way = raft->confirm_round > raft->confirmed;

    raft->confirm_lost =
        under_way && step->now - raft->confirm_at >= raft->config->heartbeat_ns / 2;
    /* A peer that is back has something to tell. */
    for (uint32_t i = 0; i < octo_config_slots(raft->config); i++) {
        struct octo_peer *peer = &raft->peers[i];
        if (!peer->heard || peer->told.formats != 0)
            continue;
        raft->confirm_due = true;
        if (peer->told_at == 0)
            peer->told_at = step->now;
    }
}

enum octo_err octo_raft_confirm_request(struct octo_raft *raft, struct octo_step *step,
                                        const struct octo_message *message)
{
    const uint64_t round = message->confirm_request.round;

    /* Its sender learns our term and steps down. Were the round named, too, who has been elected
     * anew meanwhile would take it for one of this term. */
    if (message->term < octo_raft_term(raft)) {
        if (octo_wal_vote_saved(raft->wal))
            octo_raft_confirm_answer(raft, step, message->from, 0);
        return OCTO_ERR_OK;
    }
    if (raft->leader != 0 && raft->leader != message->from)
        return OCTO_ERR_MALFORMED; /* a second leader in this term: no correct node is */
    /* What keeps a follower from standing for election, and from helping others to, are heartbeats:
     * a leader that sends none wants to be replaced. Who asks for votes already goes on with that.
     */
    if (raft->role == OCTO_ROLE_PRE_CANDIDATE) {
        if (octo_wal_vote_saved(raft->wal))
            octo_raft_confirm_answer(raft, step, message->from, round);
        return OCTO_ERR_OK;
    }
    octo_raft_follow(raft, step, message->from);
    raft->confirm_asked =
        octo_max_u64(raft->confirm_asked, round); /* answered once this term is saved */
    return OCTO_ERR_OK;
}
