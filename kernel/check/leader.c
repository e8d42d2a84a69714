/* These are the rules of a leader. It begins its term with no knowledge, records each answer, and
 * neither sleeps on work nor does any before its time. */
#include "kernel/check/seen.h"

/* These are times in election timeouts. */
#define STANDING_TIMEOUTS 4u /* A report that is not repeated is forgotten. */
#define SILENT_FROM       2u /* A leader without progress may fall silent, */
#define SILENT_TO         6u /* and speaks again. */

static void elected_check(const struct seen *seen)
{
    const struct octo_raft *const raft = seen->raft;

    RULE(raft->asked_by == 0 && raft->active == 0 && raft->pile.held == 0);
    RULE(raft->active_before == raft->grants || TRACED(MEMBERS) || TRACED(COMMIT));
    RULE(!raft->silent && raft->progress == 0 && raft->serves_at == seen->now);
    RULE(raft->confirm_round == 1 && raft->lease.round == 0 && !raft->lease.ended);
    RULE(raft->transfer.failed == OCTO_ERR_OK && raft->preferred.since == seen->now);
    RULE(raft->clock.asked_at == seen->now && raft->clock.doubts == 0);
}

static void window_check(const struct seen *seen, const struct octo_peer *peer, uint32_t slot)
{
    const uint32_t most = seen->raft->config->inflight_max;
    const octo_index *const ring = seen->raft->inflight + (size_t)(slot - 1) * most;
    octo_index last = peer->match;

    for (uint32_t i = 0; i < peer->inflight_count; i++) {
        RULE(ring[(peer->inflight_first + i) % most] > last);
        last = ring[(peer->inflight_first + i) % most];
    }
    RULE(last < peer->next);
}

static void peer_check(const struct seen *seen, uint32_t slot)
{
    const struct octo_raft *const raft = seen->raft;
    const struct octo_log *const log = octo_raft_log(raft);
    const struct octo_peer *const peer = &raft->peers[slot - 1];

    window_check(seen, peer, slot);
    RULE(peer->id == octo_raft_id(raft, slot) && peer->snapshot.had < 2);
    RULE(peer->mode == OCTO_PEER_PROBE || peer->probe_last == 0);
    RULE(peer->mode == OCTO_PEER_SNAPSHOT || peer->snapshot.index == 0);
    RULE(peer->mode != OCTO_PEER_REPLICATE || (!peer->probe_sent && peer->probe_round == 0));
    RULE(peer->told.formats == 0 || peer->told_at != 0);
    RULE((!peer->unable && peer->priority == 0) ||
         peer->standing_age * seen->heartbeat < STANDING_TIMEOUTS * seen->timeout);
    if ((raft->active & octo_raft_bit(slot)) != 0 && raft->quorum_at != OCTO_NEVER)
        RULE(peer->heard_at == 0 || peer->heard_at + seen->timeout >= raft->quorum_at);
    if (!seen->sends || raft->silent)
        return;
    RULE(!peer->heartbeat_due);
    if (peer->forgotten != 0 || !octo_log_has(log, peer->next - 1))
        return;
    RULE(peer->mode == OCTO_PEER_REPLICATE || (peer->mode == OCTO_PEER_PROBE && peer->probe_sent));
    if (peer->mode == OCTO_PEER_REPLICATE && peer->inflight_count < raft->config->inflight_max)
        RULE(peer->next > log->last || seen->effects->deadline <= seen->now);
}

/* A learner's round ends when it has what the log held at the round's start, and no sooner. */
static void learner_check(const struct seen *seen, uint32_t slot)
{
    const struct octo_peer *const peer = &seen->raft->peers[slot - 1];
    const struct octo_peer *const was = &seen->was->peers[slot - 1];
    const bool quick = was->chased != 0 && seen->now - was->chased_at <= seen->timeout;

    if (peer->id != was->id || TRACED(ROLLED_BACK))
        return;
    if (peer->match >= was->chased)
        RULE(peer->chased_at == seen->now && peer->near == quick && peer->chased >= peer->match);
    else
        RULE(peer->chased == was->chased && peer->chased_at == was->chased_at &&
             peer->near == was->near);
}

static void answer_check(const struct seen *seen)
{
    const struct octo_message *const in = &seen->in;
    const uint32_t at = octo_slot(in->from) - 1;
    const struct octo_peer *const peer = &seen->raft->peers[at];
    const struct octo_peer *const was = &seen->was->peers[at];
    const bool granted = GOT(APPEND_RESPONSE) && in->append_response.granted != 0;
    const bool replicates = granted || GOT(SNAPSHOT_RESPONSE) || GOT(CHUNK_RESPONSE);

    if (peer->id != in->from || was->id != in->from)
        return;
    if (in->term != seen->term) {
        RULE(peer->heard_at == was->heard_at && peer->match == was->match);
        RULE(peer->told.round == was->told.round && peer->unable == was->unable);
        return;
    }
    if (replicates || GOT(CONFIRM_RESPONSE)) {
        RULE(peer->heard_at == seen->now && (peer->heard || !replicates));
        RULE(((seen->raft->active | seen->raft->active_before) & octo_raft_bit(at + 1)) != 0);
    }
    if (granted) {
        RULE(peer->match == octo_max_u64(was->match, in->append_response.index));
        RULE(peer->stored == octo_max_u64(was->stored, in->append_response.hint_term));
        RULE(peer->next > in->append_response.hint_index && peer->next >= was->next);
    }
    RULE(peer->match <= was->match || peer->match_round == seen->raft->round);
    if (GOT(SNAPSHOT_RESPONSE) && in->snapshot_response.installed != 0)
        RULE(peer->match >= in->snapshot_response.index);
    if (GOT(CONFIRM_RESPONSE))
        RULE(peer->told.round == octo_max_u64(was->told.round, in->confirm_response.round) &&
             peer->told_at == (peer->told.round > was->told.round ? seen->now : was->told_at));
    if (GOT(STANDING))
        RULE(peer->priority == in->standing.priority && peer->unable == (in->standing.able == 0) &&
             peer->standing_age == 0);
    if (GOT(CHUNK_RESPONSE) && was->snapshot.told && peer->snapshot.told &&
        peer->snapshot.index == was->snapshot.index && was->snapshot.setbacks < UINT8_MAX)
        RULE(peer->snapshot.setbacks - was->snapshot.setbacks ==
             (peer->snapshot.offset < was->snapshot.offset));
}

static void heartbeat_check(const struct seen *seen, uint32_t others)
{
    const struct octo_raft *const raft = seen->raft;
    const struct octo_raft *const was = seen->was;
    const bool leases = raft->config->lease_drift_ppm != 0 && !raft->silent;
    const bool serves = raft->serves_at != was->serves_at;

    RULE(raft->heartbeat_at == seen->now + seen->heartbeat || others == 0);
    RULE(leases || SENT(LEASE_REQUEST) == 0);
    RULE(!leases || was->lease.ended || TRACED(MEMBERS) || (others & ~SENT(LEASE_REQUEST)) == 0);
    RULE(seen->now - raft->serves_at < SILENT_TO * seen->timeout);
    if (seen->before.disk == OCTO_DISK_STATE_GOOD)
        RULE(was->commit != seen->before.last || (raft->serves_at == seen->now && !raft->silent));
    else if (was->commit >= raft->term_first)
        RULE(!serves || seen->now - was->serves_at >= SILENT_TO * seen->timeout);
    for (uint32_t set = others; set != 0; set &= set - 1) {
        const uint32_t at = (uint32_t)__builtin_ctz(set) - 1;
        RULE(!raft->peers[at].heard);
        RULE(raft->silent || raft->peers[at].forgotten != 0 ||
             seen->now - raft->peers[at].sent_at < seen->heartbeat);
    }
}

static void timers_check(const struct seen *seen, uint32_t others)
{
    const struct octo_raft *const raft = seen->raft;
    const struct octo_raft *const was = seen->was;
    const bool beats = EVENT(TIMER) && seen->now >= was->heartbeat_at;

    RULE(raft->round == was->round + beats);
    RULE(raft->lease.round == was->lease.round + (SENT(LEASE_REQUEST) != 0) || others == 0);
    if (beats)
        heartbeat_check(seen, others);
    if (EVENT(TIMER) && seen->now >= was->quorum_at)
        RULE(raft->active == 0 && raft->quorum_at >= seen->now + seen->timeout &&
             (raft->active_before == was->active || TRACED(MEMBERS) || TRACED(APPLY)));
    else
        RULE(raft->quorum_at == was->quorum_at || TRACED(MEMBERS));
    if (raft->confirm_round != was->confirm_round)
        RULE(raft->confirm_round == was->confirm_round + 1 && raft->confirm_at == seen->now &&
             (TRACED(MEMBERS) || (others & ~SENT(CONFIRM_REQUEST)) == 0));
    RULE(TRACED(CONFIRMED) == (raft->confirmed != was->confirmed));
    RULE(!was->clock.runs ||
         (raft->clock.runs && raft->clock.young_until == was->clock.young_until));
    if (SENT(TIMEOUT_NOW) != 0)
        RULE(raft->lease.ended && raft->transfer.sent_at == seen->now &&
             (was->transfer.sent_at == 0 || seen->now - was->transfer.sent_at >= seen->heartbeat));
}

static void lease_check(const struct seen *seen)
{
    const struct octo_raft *const raft = seen->raft;
    uint32_t bound = octo_raft_bit(raft->slot);

    for (uint32_t slot = 1; slot <= octo_config_slots(raft->config); slot++)
        bound |= raft->lease.peers[slot - 1].until > seen->now ? octo_raft_bit(slot) : 0;
    RULE(octo_raft_leased(raft, seen->now) ==
         (!raft->lease.ended && octo_members_majority(&raft->members, bound)));
}

void octo_leader_check(const struct seen *seen)
{
    const struct octo_raft *const raft = seen->raft;
    const uint32_t others = octo_members_all(&raft->members) & ~octo_raft_bit(raft->slot);
    const octo_time_ns deadline = seen->effects->deadline;

    for (uint32_t set = others; set != 0; set &= set - 1)
        peer_check(seen, (uint32_t)__builtin_ctz(set));
    for (uint32_t set = others & raft->members.learners; seen->led && !TRACED(MEMBERS) && set != 0;
         set &= set - 1)
        learner_check(seen, (uint32_t)__builtin_ctz(set));
    if (seen->led)
        timers_check(seen, others);
    else
        elected_check(seen);
    if (seen->led && !GOT(NONE))
        answer_check(seen);
    if (raft->config->lease_drift_ppm != 0)
        lease_check(seen);
    RULE(others == 0 || raft->heartbeat_at <= seen->now + seen->heartbeat);
    RULE(!raft->silent || seen->now - raft->serves_at >= SILENT_FROM * seen->timeout);
    RULE(raft->confirmed == 0 || !raft->confirm_lost);
    RULE(!raft->count_due || TRACED(MEMBERS));
    RULE(raft->commit < raft->term_first ||
         (raft->in_vain == 0 && raft->handed_in_vain == 0 && raft->declines_to == 0));
    if (raft->clock.runs)
        RULE(raft->clock.asked_at <= raft->clock.at && raft->clock.at <= seen->now);
    if (raft->transfer.to != 0)
        RULE(raft->transfer.until > seen->now && raft->transfer.until <= seen->now + seen->timeout);
    if (!seen->sends)
        return;
    RULE(deadline <= raft->heartbeat_at && deadline <= raft->quorum_at);
    RULE(raft->transfer.to == 0 || deadline <= raft->transfer.until);
    if (raft->count_due || (raft->confirm_due && raft->confirmed == raft->confirm_round))
        RULE(deadline <= seen->now);
}
