/* TIMEOUT_NOW: leadership transfer (thesis 3.10).
 *
 * 1. The target catches up to where the log ended when the transfer was requested.
 * 2. The leader stops appending, and waits until the target has the whole log.
 * 3. The leader sends TIMEOUT_NOW, and the target campaigns at once, without a pre-vote.
 * 4. The target's higher term deposes the leader.
 *
 * Clients therefore wait only for a round trip and an uncontested election, however far behind the
 * target was. A transfer that takes longer than an election timeout is abandoned, and the leader
 * continues. A TIMEOUT_NOW may still be in flight then, but it costs only a change of leader. */
#include "kernel/raft/parts.h"

void octo_raft_transfer_reset(struct octo_raft *raft, const struct octo_step *step)
{
    raft->transfer = (struct octo_transfer){.to = 0};
    raft->preferred = (struct octo_preferred){.since = step->now};
}

/* Returns true if the peer was heard since the last quorum check, or in the interval before it. */
static bool connected(const struct octo_raft *raft, uint32_t slot)
{
    return ((raft->active | raft->active_before) & octo_raft_bit(slot)) != 0;
}

static bool able(const struct octo_peer *peer)
{
    return !peer->unable && !octo_raft_disk_bad(peer);
}

static bool better(const struct octo_peer *a, const struct octo_peer *b)
{
    return a->priority != b->priority ? a->priority > b->priority : a->match > b->match;
}

/* Returns the best peer that can take over and has the log up to `match`, or 0. */
static octo_node_id best(const struct octo_raft *raft, octo_index match)
{
    const uint32_t voters = octo_members_voting(&raft->members);
    const struct octo_peer *found = NULL;

    for (uint32_t slot = 1; slot <= octo_config_slots(raft->config); slot++) {
        const struct octo_peer *peer = &raft->peers[slot - 1];
        if (slot == raft->slot || (voters & octo_raft_bit(slot)) == 0 || !connected(raft, slot) ||
            !able(peer) || peer->match < match)
            continue;
        if (found == NULL || better(peer, found))
            found = peer;
    }
    return found == NULL ? 0 : found->id;
}

static enum octo_err refusal(const struct octo_raft *raft, octo_node_id to)
{
    const uint32_t slot = octo_slot(to);

    if (to != 0 && octo_members_find(&raft->members, to) == 0)
        return OCTO_ERR_NOT_FOUND;
    if (to == raft->config->node_id)
        return OCTO_ERR_RANGE;
    if (raft->transfer.to != 0)
        return OCTO_ERR_FULL;
    if (to == 0)
        return best(raft, 0) == 0 ? OCTO_ERR_CANNOT_LEAD : OCTO_ERR_OK;
    if ((octo_members_voting(&raft->members) & octo_raft_bit(slot)) == 0)
        return OCTO_ERR_CANNOT_LEAD;
    if (!connected(raft, slot))
        return OCTO_ERR_NOT_CONNECTED;
    return able(&raft->peers[slot - 1]) ? OCTO_ERR_OK : OCTO_ERR_CANNOT_LEAD;
}

enum octo_err octo_raft_transfer(struct octo_raft *raft, struct octo_step *step, octo_node_id to)
{
    octo_assert(raft->role == OCTO_ROLE_LEADER);
    const enum octo_err err = refusal(raft, to);

    if (err != OCTO_ERR_OK) {
        octo_step_probe(step, OCTO_MARK_TRANSFER_REFUSED);
        (void)octo_raft_confirm(raft); /* the peers' disk reports may be stale */
        return err;
    }
    raft->transfer = (struct octo_transfer){
        .to = to != 0 ? to : best(raft, 0),
        .until = step->now + raft->config->election_timeout_ns,
        .watermark = octo_raft_log(raft)->last,
    };
    octo_step_probe(step, OCTO_MARK_TRANSFER_BEGUN);
    return OCTO_ERR_OK;
}

bool octo_raft_transfer_holds(const struct octo_raft *raft)
{
    const struct octo_transfer *transfer = &raft->transfer;

    return transfer->to != 0 &&
           raft->peers[octo_slot(transfer->to) - 1].match >= transfer->watermark;
}

static void give_up(struct octo_raft *raft, struct octo_step *step, enum octo_err why)
{
    octo_step_probe(step, OCTO_MARK_TRANSFER_FAILED);
    raft->transfer = (struct octo_transfer){.failed = why};
}

/* TIMEOUT_NOW is sent once the peer has the whole log, and then at every heartbeat interval. */
octo_time_ns octo_raft_transfer_deadline(const struct octo_raft *raft)
{
    const struct octo_transfer *transfer = &raft->transfer;

    if (raft->peers[octo_slot(transfer->to) - 1].match < octo_raft_log(raft)->last)
        return transfer->until;
    return transfer->sent_at == 0
               ? 0
               : octo_min_u64(transfer->until, transfer->sent_at + raft->config->heartbeat_ns);
}

void octo_raft_transfer_follow(struct octo_raft *raft, struct octo_step *step)
{
    struct octo_transfer *transfer = &raft->transfer;

    if (raft->role != OCTO_ROLE_LEADER || transfer->to == 0)
        return;
    const struct octo_peer *peer = octo_raft_peer(raft, transfer->to);
    if (peer->id != transfer->to || !able(peer)) {
        give_up(raft, step, OCTO_ERR_CANNOT_LEAD);
        return;
    }
    if (step->now >= transfer->until) {
        give_up(raft, step, OCTO_ERR_TIMED_OUT);
        return;
    }
    if (step->now < octo_raft_transfer_deadline(raft))
        return;
    struct octo_message message = {
        .type = OCTO_MESSAGE_TIMEOUT_NOW,
        .term = octo_raft_term(raft),
        .timeout_now = {.last_index = peer->match},
    };
    octo_raft_lease_end(raft);
    octo_raft_reply(raft, step, &message, transfer->to);
    transfer->sent_at = step->now; /* resent after a heartbeat interval, in case it is lost */
}

/* A node whose clock runs fast wins a transfer, and steps down before any peer can answer. Leaders
 * that must hand over to it, because it runs older code, would do so forever. After a few such
 * transfers it therefore declines, for four times as long each time. Its clock may be repaired
 * meanwhile, so the leaders' heartbeats limit that time. */
#define HANDED_IN_VAIN_USUAL 3u
#define DECLINE_DOUBLINGS    8u  /* That is enough for a clock that runs 64 times too fast. */
#define DECLINE_TIMEOUTS     32u /* It declines for at most this many timeouts of the leaders. */

static void handed_count(struct octo_raft *raft, const struct octo_step *step)
{
    if (++raft->handed_in_vain <= HANDED_IN_VAIN_USUAL)
        return;
    const uint64_t doublings =
        octo_min_u64(2ull * (raft->handed_in_vain - HANDED_IN_VAIN_USUAL), DECLINE_DOUBLINGS);
    raft->declines_to = step->now + (raft->config->election_timeout_ns << doublings);
    raft->declines_for =
        DECLINE_TIMEOUTS * raft->config->election_timeout_ns / raft->config->heartbeat_ns;
}

bool octo_raft_takes_over(const struct octo_raft *raft, const struct octo_step *step)
{
    return octo_raft_able(raft) && (step->now >= raft->declines_to || raft->declines_for == 0);
}

enum octo_err octo_raft_timeout_now(struct octo_raft *raft, struct octo_step *step,
                                    const struct octo_message *message)
{
    if (message->term < octo_raft_term(raft))
        return OCTO_ERR_OK; /* this node or another has already campaigned */
    if (raft->leader != 0 && raft->leader != message->from)
        return OCTO_ERR_MALFORMED; /* a second leader in this term breaks the protocol */
    if (message->timeout_now.last_index > octo_raft_log(raft)->last)
        return OCTO_ERR_OK; /* it has since lost its tail, so another node may have to lead */
    if (!octo_raft_takes_over(raft, step)) {
        octo_raft_follow(raft, step, message->from);
        raft->told_unable = true; /* report that to the leader at once */
        raft->standing_at = 0;
        return OCTO_ERR_OK;
    }
    octo_raft_campaign(raft, step);
    handed_count(raft, step);
    raft->handed = true;
    raft->cause = OCTO_CAUSE_TRANSFER;
    return OCTO_ERR_OK;
}

/* ---- Priorities ------------------------------------------------------------------------------ */

/* A node must be the better leader for this many consecutive election timeouts before it gets the
 * leadership. Otherwise a flapping node would take it each time that it returns. */
#define PREFERRED_FOR 10u

void octo_raft_prefer(struct octo_raft *raft, struct octo_step *step)
{
    struct octo_preferred *preferred = &raft->preferred;
    const bool interim = raft->config->never_leads;
    /* An interim leader waits only after a failure, because each attempt holds up the writes. */
    const bool at_once = interim && raft->transfer.to == 0 && raft->transfer.failed == OCTO_ERR_OK;
    const octo_time_ns wait = at_once ? 0 : PREFERRED_FOR * raft->config->election_timeout_ns;
    octo_node_id id = best(raft, preferred->commit);

    if (id != 0 && !interim && octo_raft_peer(raft, id)->priority <= raft->config->priority)
        id = 0;
    if (id != preferred->id)
        preferred->since = step->now;
    preferred->id = id;
    preferred->commit = raft->commit;
    if (id == 0 || step->now - preferred->since < wait)
        return;
    preferred->since = step->now;
    if (octo_raft_transfer(raft, step, id) == OCTO_ERR_OK)
        octo_step_probe(step, OCTO_MARK_TRANSFER_PREFERRED);
}
