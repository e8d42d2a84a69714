/* LEASE_REQUEST and LEASE_RESPONSE: a majority promises to elect nobody else for a while, and the
 * leader answers reads meanwhile without asking it (thesis 6.4.1).
 *
 *     leader, at its clock's s   ──LEASE_REQUEST──>   follower: no vote for `promise` from now on
 *     reads until s + promise - what clocks may gain  <──LEASE_RESPONSE──
 *
 * The promise runs from the answer, the lease from the question, so only the rates of the two
 * clocks matter. lease_drift_ppm bounds them, and is not believed blindly: each answer shows the
 * follower's clock. What that clock has gained on ours since an older answer, at most, is taken off
 * the lease; if it has gained or lost more than two clocks within the bound can, this follower does
 * not count. Whoever has not answered for the length of a promise does not count yet.
 *
 * The promise binds whoever gives it (octo_raft_lease_binds): real vote requests are refused and
 * their term is not taken over; a node that boots does not know what it has promised, and is bound
 * by it all the same. An election that the leader itself has asked for goes ahead: the lease ends
 * before, for this term, since nobody knows when that request arrives.
 */
#include "kernel/raft/parts.h"

#define PPM 1000000u

/* Rates are measured over as many promises, and up to twice as many. */
#define WINDOW 4u

static bool leases(const struct octo_raft *raft)
{
    return raft->config->lease_drift_ppm != 0;
}

/* What one part in a million of `time` is, so many times: rounded up. */
static octo_time_ns parts(octo_time_ns time, uint64_t ppm)
{
    return time / PPM * ppm + (time % PPM * ppm + PPM - 1) / PPM;
}

void octo_raft_lease_reset(struct octo_raft *raft)
{
    raft->lease = (struct octo_lease){.round = 0};
}

void octo_raft_lease_end(struct octo_raft *raft)
{
    raft->lease.ended = true;
}

bool octo_raft_leased(const struct octo_raft *raft, octo_time_ns now)
{
    if (!leases(raft) || raft->role != OCTO_ROLE_LEADER || raft->lease.ended)
        return false;
    octo_time_ns until[OCTO_NODES_MAX] = {0};
    for (uint32_t i = 0; i < octo_config_slots(raft->config); i++)
        until[i] = i + 1 == raft->slot ? OCTO_NEVER : raft->lease.peers[i].until;
    return now < octo_members_reach(&raft->members, until);
}

bool octo_raft_lease_binds(const struct octo_raft *raft, const struct octo_step *step)
{
    if (!leases(raft))
        return false;
    if (raft->role == OCTO_ROLE_LEADER)
        return octo_raft_leased(raft, step->now);
    return step->now < raft->leader_heard + raft->config->election_timeout_ns;
}

/* ---- The leader ------------------------------------------------------------------------------ */

void octo_raft_lease_ask(struct octo_raft *raft, struct octo_step *step)
{
    struct octo_lease *lease = &raft->lease;

    if (!leases(raft) || lease->ended || raft->silent)
        return;
    lease->round++;
    lease->asked_at[lease->round % OCTO_LEASE_ROUNDS] = step->now;
    struct octo_message message = {
        .type = OCTO_MESSAGE_LEASE_REQUEST,
        .term = octo_raft_term(raft),
        .lease_request = {.round = lease->round},
    };
    octo_raft_broadcast(raft, step, &message, octo_raft_others(raft));
}

/* Whether two clocks within the bound can show so much while ours, which has shown between `least`
 * and `most`, is one of them. */
static bool plausible(const struct octo_raft *raft, octo_time_ns shown, octo_time_ns least,
                      octo_time_ns most)
{
    const uint32_t drift = raft->config->lease_drift_ppm;

    return shown <= most + parts(most + shown, drift) &&
           least <= shown + parts(least + shown, drift);
}

/* How long the lease lasts that a promise gives, from the question on; 0: it gives none. */
static octo_time_ns worth(const struct octo_raft *raft, octo_time_ns promise, octo_time_ns shown,
                          octo_time_ns least)
{
    const octo_time_ns gained = shown > least ? shown - least : 0;
    const octo_time_ns off = parts(promise, 2 * (uint64_t)raft->config->lease_drift_ppm) +
                             gained / octo_max_u64(shown / promise, 1) + 1;

    return shown < promise || off >= promise ? 0 : promise - off;
}

enum octo_err octo_raft_lease_response(struct octo_raft *raft, struct octo_step *step,
                                       const struct octo_message *message)
{
    const struct octo_lease_response *response = &message->lease_response;
    struct octo_lease *lease = &raft->lease;

    if (message->term < octo_raft_term(raft) || raft->role != OCTO_ROLE_LEADER)
        return OCTO_ERR_OK; /* it promised that to somebody before us */
    if (response->round > lease->round)
        return OCTO_ERR_RANGE; /* an answer to a question that was not asked */
    struct octo_lease_peer *peer = &lease->peers[octo_slot(message->from) - 1];
    if (response->round + OCTO_LEASE_ROUNDS <= lease->round || response->round <= peer->round)
        return OCTO_ERR_OK; /* too old, or delivered twice */
    const struct octo_lease_sample sample = {
        .clock = response->clock,
        .asked = lease->asked_at[response->round % OCTO_LEASE_ROUNDS],
        .heard = step->now,
    };
    peer->round = response->round;
    if (peer->older.heard == 0)
        peer->older = peer->newer = sample;
    const octo_time_ns shown = octo_max_u64(sample.clock, peer->older.clock) - peer->older.clock;
    const octo_time_ns least = octo_max_u64(sample.asked, peer->older.heard) - peer->older.heard;
    if (!plausible(raft, shown, least, sample.heard - peer->older.asked)) {
        octo_step_probe(step, OCTO_MARK_LEASE_DOUBTED);
        peer->older = peer->newer = sample;
        peer->until = 0;
        return OCTO_ERR_OK;
    }
    const octo_time_ns lasts = worth(raft, response->promise, shown, least);
    if (lasts > 0)
        peer->until = octo_max_u64(peer->until, sample.asked + lasts);
    if (sample.clock >= peer->newer.clock + WINDOW * response->promise) {
        peer->older = peer->newer;
        peer->newer = sample;
    }
    return OCTO_ERR_OK;
}

/* ---- A follower ------------------------------------------------------------------------------ */

enum octo_err octo_raft_lease_request(struct octo_raft *raft, struct octo_step *step,
                                      const struct octo_message *message)
{
    /* It is answered by no node that has not to keep what it would promise. */
    if (!leases(raft) || message->term < octo_raft_term(raft) || !octo_wal_vote_saved(raft->wal))
        return OCTO_ERR_OK;
    const enum octo_err err = octo_raft_leader_hear(raft, step, message->from, 0);
    if (err != OCTO_ERR_OK)
        return err;
    struct octo_message response = {
        .type = OCTO_MESSAGE_LEASE_RESPONSE,
        .term = octo_raft_term(raft),
        .lease_response = {.round = message->lease_request.round,
                           .clock = step->now,
                           .promise = raft->config->election_timeout_ns},
    };
    octo_raft_reply(raft, step, &response, message->from);
    return OCTO_ERR_OK;
}
