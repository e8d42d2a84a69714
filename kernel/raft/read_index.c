/* READ_INDEX_REQUEST and READ_INDEX_RESPONSE: a follower answers reads from its own state (thesis
 * 6.4).
 *
 * 1. The follower sends a numbered request.
 * 2. The leader confirms its leadership, and returns the number and a read index.
 * 3. The follower applies up to that index, and answers all reads that arrived before the request.
 *
 * If the follower and the leader are a majority, as in a cluster of three, the request itself is
 * the confirmation: both were in this term after the reads arrived, so no later leader existed.
 *
 * One request is pending at a time, and is resent with the same number until it is answered. Reads
 * that arrive meanwhile share the next one. Numbers start at a random value after each boot, so
 * that a response to an earlier incarnation confirms no read of this one. */
#include "kernel/raft/parts.h"

/* A leader that does not answer within an election timeout may run a release without this request.
 * The follower then sends none for this many timeouts. */
#define DEAF_FOR 10u

void octo_raft_read_start(struct octo_raft *raft)
{
    const uint64_t first = octo_mix(~raft->random) / 4;

    raft->asking = (struct octo_asking){.number = first, .answered = first};
}

static bool under_way(const struct octo_asking *asking)
{
    return asking->number > asking->answered;
}

/* ---- A follower ------------------------------------------------------------------------------ */

bool octo_raft_read_can(const struct octo_raft *raft, const struct octo_step *step)
{
    return raft->role == OCTO_ROLE_FOLLOWER && raft->leader != 0 &&
           step->now >= raft->asking.deaf_until;
}

uint64_t octo_raft_read_ask(struct octo_raft *raft)
{
    raft->asking.due = true;
    return raft->asking.number + 1;
}

bool octo_raft_read_lost(struct octo_raft *raft, const struct octo_step *step)
{
    struct octo_asking *asking = &raft->asking;

    if (raft->role != OCTO_ROLE_FOLLOWER || raft->leader == 0)
        return true;
    if (!under_way(asking) || step->now - asking->begun < raft->config->election_timeout_ns)
        return false;
    asking->deaf_until = step->now + DEAF_FOR * raft->config->election_timeout_ns;
    asking->answered = asking->number;
    asking->due = false;
    return true;
}

void octo_raft_read_follow(struct octo_raft *raft, struct octo_step *step)
{
    struct octo_asking *asking = &raft->asking;

    if (raft->role != OCTO_ROLE_FOLLOWER || raft->leader == 0)
        return;
    if (!under_way(asking) && asking->due) {
        asking->number++;
        asking->due = false;
        asking->begun = step->now;
        asking->asked = 0;
    }
    if (!under_way(asking))
        return;
    if (asking->asked == 0 || step->now - asking->asked >= raft->config->heartbeat_ns) {
        struct octo_message message = {
            .type = OCTO_MESSAGE_READ_INDEX_REQUEST,
            .term = octo_raft_term(raft),
            .read_index_request = {.number = asking->number},
        };
        octo_raft_reply(raft, step, &message, raft->leader);
        asking->asked = step->now;
    }
    octo_step_deadline(step, asking->asked + raft->config->heartbeat_ns);
    if (step->now < asking->begun + raft->config->election_timeout_ns)
        octo_step_deadline(step, asking->begun + raft->config->election_timeout_ns);
}

void octo_raft_read_index_response(struct octo_raft *raft, const struct octo_message *message)
{
    const struct octo_read_index_response *response = &message->read_index_response;
    struct octo_asking *asking = &raft->asking;

    if (message->term < octo_raft_term(raft) || raft->leader != message->from ||
        !under_way(asking) || response->number != asking->number)
        return; /* late, duplicated, or for an earlier incarnation */
    asking->answered = asking->number;
    asking->index = response->index;
}

/* ---- The leader ------------------------------------------------------------------------------ */

/* The first round is always needed, because it also sets the leader's clock. */
static bool vouches(const struct octo_raft *raft, octo_node_id asker)
{
    const uint32_t both = octo_members_find(&raft->members, asker) | octo_raft_bit(raft->slot);

    return raft->confirmed != 0 && octo_members_majority(&raft->members, both);
}

void octo_raft_read_index_request(struct octo_raft *raft, struct octo_step *step,
                                  const struct octo_message *message)
{
    if (message->term < octo_raft_term(raft) || raft->role != OCTO_ROLE_LEADER ||
        raft->term_first > octo_raft_log(raft)->last)
        return; /* the follower retries with the leader at that time */
    const uint64_t number = message->read_index_request.number;
    const uint32_t slot = octo_slot(message->from);
    struct octo_asked *asked = &raft->asked[slot - 1];

    /* A repeated request keeps waiting for its original round. Otherwise it would never be answered
     * when a round takes longer than a heartbeat interval. */
    if ((raft->asked_by & octo_raft_bit(slot)) != 0 && asked->number == number)
        return;
    raft->asked_by |= octo_raft_bit(slot);
    const bool vouched = vouches(raft, message->from);
    if (vouched)
        octo_step_probe(step, OCTO_MARK_READ_VOUCHED);
    *asked = (struct octo_asked){
        .number = number,
        .round = vouched ? raft->confirmed : octo_raft_read_round(raft, step->now),
        .index = octo_raft_read_index(raft),
    };
}

void octo_raft_read_answer_due(struct octo_raft *raft, struct octo_step *step)
{
    if (raft->role != OCTO_ROLE_LEADER || raft->asked_by == 0)
        return;
    for (uint32_t slot = 1; slot <= octo_config_slots(raft->config); slot++) {
        const struct octo_asked *asked = &raft->asked[slot - 1];
        if ((raft->asked_by & octo_raft_bit(slot)) == 0 ||
            !octo_raft_read_confirmed(raft, asked->round, step->now))
            continue;
        struct octo_message message = {
            .type = OCTO_MESSAGE_READ_INDEX_RESPONSE,
            .term = octo_raft_term(raft),
            .read_index_response = {.number = asked->number, .index = asked->index},
        };
        struct octo_peer *peer = &raft->peers[slot - 1];
        octo_raft_reply(raft, step, &message, peer->id);
        /* Its reads wait until it learns that this index is committed. */
        if (peer->sent_commit < asked->index)
            peer->heartbeat_due = true;
        raft->asked_by &= ~octo_raft_bit(slot);
    }
}

octo_index octo_raft_read_index(const struct octo_raft *raft)
{
    /* A new leader's log holds all entries that earlier terms committed, but it learns how far they
     * reach only when an entry of its own term commits (section 8). */
    return octo_max_u64(raft->commit, raft->term_first);
}

uint64_t octo_raft_read_round(struct octo_raft *raft, octo_time_ns now)
{
    return octo_raft_leased(raft, now) ? raft->confirm_round + 1 : octo_raft_confirm(raft);
}

bool octo_raft_read_confirmed(struct octo_raft *raft, uint64_t round, octo_time_ns now)
{
    if (round <= raft->confirmed || octo_raft_leased(raft, now))
        return true;
    if (round > raft->confirm_round) /* the lease has ended meanwhile */
        (void)octo_raft_confirm(raft);
    return false;
}
