/* LEASE_REQUEST and LEASE_RESPONSE: a majority promises not to elect another node for a while.
 * During that time the leader answers reads without a confirm round (thesis 6.4.1).
 *
 *     leader, at its time s            ──LEASE_REQUEST──>   follower: no vote for `promise`
 *     reads until s + promise - drift  <──LEASE_RESPONSE──
 *
 * The promise starts at the response and the lease at the request, so only the rates of the two
 * clocks matter. lease_drift_ppm bounds those rates, and the leader checks that bound, because each
 * response carries the follower's clock:
 *
 * - The lease is shortened by the most that this clock can have gained on ours since an older
 *   response.
 * - A follower does not count if its clock has gained or lost more than the bound allows.
 * - A follower does not count until its responses span the length of a promise.
 *
 * A node that has promised (octo_raft_lease_binds) refuses real vote requests, and does not adopt
 * their term. A node that boots does not know when it last promised, so it assumes that it just
 * has. Its settings may have changed, so the length comes from its vote file. Earlier releases
 * recorded none, which leaves the present timeout.
 *
 * An election for a leadership transfer goes ahead. The leader first ends its lease for the rest of
 * the term, because TIMEOUT_NOW may arrive at any later time. */
#include "kernel/raft/parts.h"

#define PPM 1000000u

/* Clock rates are measured over WINDOW to 2 * WINDOW promise lengths. */
#define WINDOW 4u

static bool leases(const struct octo_raft *raft)
{
    return raft->config->lease_drift_ppm != 0;
}

/* Returns `ppm` millionths of `time`, rounded up. */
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
    if (raft->role != OCTO_ROLE_LEADER && step->now < raft->bound_until)
        return true;
    if (!leases(raft))
        return false;
    if (raft->role == OCTO_ROLE_LEADER)
        return octo_raft_leased(raft, step->now);
    return step->now < raft->leader_heard + raft->config->election_timeout_ns;
}

octo_time_ns octo_raft_lease_outlasts(struct octo_raft *raft, octo_time_ns now,
                                      octo_time_ns timeout)
{
    if (raft->bound_until != 0 && now >= raft->bound_until) {
        raft->bound_until = 0;
        octo_wal_promise_kept(raft->wal);
    }
    return raft->bound_until - octo_min_u64(raft->bound_until, now + timeout);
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

/* Returns true if the drift bound allows the peer's clock to advance by `shown` while ours advances
 * by between `least` and `most`. */
static bool plausible(const struct octo_raft *raft, octo_time_ns shown, octo_time_ns least,
                      octo_time_ns most)
{
    const uint32_t drift = raft->config->lease_drift_ppm;

    return shown <= most + parts(most + shown, drift) &&
           least <= shown + parts(least + shown, drift);
}

/* Returns the length of the lease that a promise gives, counted from the request, or 0. */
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
        return OCTO_ERR_OK; /* the promise was to an earlier leader */
    if (response->round > lease->round)
        return OCTO_ERR_RANGE; /* this round has not begun */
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
    /* A node responds only if it is bound to keep the promise. */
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
