/* CONFIRM_REQUEST: checks that a majority still follows this leader (thesis 6.4, read index).
 *
 * The leader sends round n to every peer, whatever its replication mode. The round is confirmed
 * when a majority has answered it or a later one.
 *
 * If a majority answers in the leader's term, no leader of a higher term existed when the round
 * began, so this leader's log holds all entries committed by then.
 *
 * One round is in progress at a time, and requests that arrive meanwhile share the next one. An
 * unanswered round is replaced at the next heartbeat. The new round has its own number, so a late
 * response never confirms a request that came after it. */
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
    raft->confirm_due = true; /* a new leader needs its peers' reports at once */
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
    octo_raft_confirm_count(raft, step); /* a single voter is its own majority */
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
    if (step->now - raft->clock.round_at >= raft->config->election_timeout_ns)
        octo_raft_clock_ask(raft, step);
    /* A peer that responds needs a confirm round if it has not reported in this term. So does one
     * that has reported a bad disk, because nothing else shows that the disk has recovered. */
    for (uint32_t i = 0; i < octo_config_slots(raft->config); i++) {
        struct octo_peer *peer = &raft->peers[i];
        const bool outdated =
            octo_raft_disk_bad(peer) && !octo_raft_recent(raft, peer->told_at, step->now);
        if (peer->heard && (peer->told.formats == 0 || outdated))
            raft->confirm_due = true;
    }
}

enum octo_err octo_raft_confirm_request(struct octo_raft *raft, struct octo_step *step,
                                        const struct octo_message *message)
{
    const uint64_t round = message->confirm_request.round;

    /* The sender learns our term and steps down. The response omits the round, because a sender
     * that has since been re-elected would take it for a round of this term. */
    if (message->term < octo_raft_term(raft)) {
        if (octo_wal_vote_saved(raft->wal))
            octo_raft_confirm_answer(raft, step, message->from, 0);
        return OCTO_ERR_OK;
    }
    if (raft->leader != 0 && raft->leader != message->from)
        return OCTO_ERR_MALFORMED; /* a second leader in this term breaks the protocol */
    /* Only heartbeats keep a follower from campaigning or from supporting other candidates: a
     * leader that sends none wants to be replaced. A pre-candidate therefore continues its
     * campaign. */
    if (raft->role == OCTO_ROLE_PRE_CANDIDATE) {
        if (octo_wal_vote_saved(raft->wal))
            octo_raft_confirm_answer(raft, step, message->from, round);
        return OCTO_ERR_OK;
    }
    octo_raft_follow(raft, step, message->from);
    raft->confirm_asked =
        octo_max_u64(raft->confirm_asked, round); /* answered once this term is durable */
    return OCTO_ERR_OK;
}
