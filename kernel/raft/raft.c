/* Roles, terms, and message dispatch. */
#include "kernel/raft/parts.h"

size_t octo_raft_bytes(const struct octo_config *config)
{
    const size_t rings =
        (size_t)octo_config_slots(config) * config->inflight_max * sizeof(octo_index);

    return octo_align_up(rings, 64);
}

void octo_raft_init(struct octo_raft *raft, const struct octo_config *config, struct octo_wal *wal,
                    struct octo_snapshots *snapshots, struct octo_arena *arena)
{
    raft->config = config;
    raft->slot = octo_slot(config->node_id);
    raft->wal = wal;
    raft->snapshots = snapshots;
    raft->inflight = octo_arena_alloc(arena, octo_raft_bytes(config));
    octo_assert(raft->inflight != NULL);
    raft->role = OCTO_ROLE_STARTING;
}

void octo_raft_start(struct octo_raft *raft, struct octo_step *step, uint64_t seed,
                     const struct octo_members *members, const octo_index *applied)
{
    octo_assert(raft->role == OCTO_ROLE_STARTING);
    octo_assert(octo_wal_stage(raft->wal) == OCTO_WAL_READY);
    /* Nodes that are given the same seed must still draw different timeouts. */
    raft->random = octo_mix(seed ^ octo_mix(raft->config->node_id));
    raft->durable = octo_wal_durable(raft->wal);
    raft->stored = octo_wal_stored(raft->wal);
    raft->commit = octo_raft_log(raft)->base.index;
    /* Entries and the term are saved concurrently, so a crash may keep a term's entries but lose
     * the term. The node promised nothing in that term, but its log must never be ahead of its
     * term. */
    const struct octo_log *log = octo_raft_log(raft);
    const octo_term last_term = octo_log_term(log, log->last);
    if (last_term > octo_raft_term(raft))
        octo_raft_vote_set(raft, step, last_term, 0);
    raft->applied = applied;
    octo_raft_members_start(raft, members);
    if (raft->config->lease_drift_ppm != 0)
        raft->leader_heard = step->now; /* it may have granted a lease before the restart */
    raft->bound_until = step->now + octo_wal_promised(raft->wal);
    octo_raft_read_start(raft);
    raft->log_end_number = octo_mix(raft->random ^ step->now);
    octo_raft_follow(raft, step, 0);
}

void octo_raft_halt(struct octo_raft *raft, struct octo_step *step)
{
    octo_raft_role_set(raft, step, OCTO_ROLE_HALTED, 0);
}

octo_index octo_raft_log_term_search(const struct octo_raft *raft, octo_index index, octo_term term)
{
    const struct octo_log *log = octo_raft_log(raft);
    octo_index low = log->base.index; /* committed entries match those of any leader */
    octo_index high = index;

    octo_assert(index <= log->last);
    if (index < low)
        return index;
    while (low < high) {
        const octo_index middle = high - (high - low) / 2;
        if (octo_log_term(log, middle) <= term)
            low = middle;
        else
            high = middle - 1;
    }
    return low;
}

/* ---- Roles and terms ------------------------------------------------------------------------- */

void octo_raft_role_set(struct octo_raft *raft, struct octo_step *step, enum octo_role role,
                        octo_node_id leader)
{
    const enum octo_role from = raft->role;

    octo_assert(from != OCTO_ROLE_HALTED);
    if (leader != raft->leader) { /* this state refers to the previous leader */
        raft->verified = 0;
        raft->acked = 0;
        raft->told = 0;
        raft->round = 0;
        raft->ack_due = false;
        raft->receiving = (struct octo_position){.index = 0};
        raft->receiving_content = 0;
        raft->snapshot_ack_due = false;
        raft->confirm_asked = 0;
        raft->standing_at = 0;
        raft->asking.asked = 0;
    }
    if (leader != 0)
        raft->blocked = raft->sat_out = 0;
    raft->role = role;
    raft->leader = leader;
    if (from != role)
        octo_step_trace(step, OCTO_TRACE_ROLE, from, role, octo_raft_term(raft), leader);
}

void octo_raft_vote_set(struct octo_raft *raft, struct octo_step *step, octo_term term,
                        octo_node_id vote)
{
    const octo_term from = octo_raft_term(raft);

    octo_assert(term >= from);
    octo_wal_set_vote(raft->wal, term, vote);
    octo_step_trace(step, OCTO_TRACE_TERM, from, term, vote, 0);
    if (term > from) /* a promise of an older term is void */
        raft->grant_to = 0;
}

void octo_raft_term_raise(struct octo_raft *raft, struct octo_step *step, octo_term term)
{
    octo_assert(term > octo_raft_term(raft));
    if (raft->role == OCTO_ROLE_LEADER)
        octo_step_probe(step, OCTO_MARK_STEPPED_DOWN_TERM);
    octo_raft_vote_set(raft, step, term, 0);
    octo_raft_follow(raft, step, 0);
}

void octo_raft_follow(struct octo_raft *raft, struct octo_step *step, octo_node_id leader)
{
    const bool was_follower = raft->role == OCTO_ROLE_FOLLOWER;

    /* The vote stays: it holds for the whole term, in any role. */
    octo_raft_role_set(raft, step, OCTO_ROLE_FOLLOWER, leader);
    raft->grants = 0;
    raft->requests_unsent = false;
    /* A higher term alone does not reset a follower's election timer. Only a leader's message or a
     * granted vote does (section 5.2). Otherwise a candidate that cannot win would delay all
     * others. */
    if (!was_follower)
        octo_raft_election_reset(raft, step);
}

/* ---- Messages -------------------------------------------------------------------------------- */

void octo_raft_reply(struct octo_raft *raft, struct octo_step *step, struct octo_message *message,
                     octo_node_id to)
{
    uint8_t *out = octo_step_bytes(step, OCTO_RAFT_SMALL_BYTES);

    message->from = raft->config->node_id;
    message->to = to;
    const uint32_t size =
        octo_message_encode(message, raft->config->cluster_id, out, OCTO_RAFT_SMALL_BYTES);
    octo_assert(size > 0);
    octo_step_send(step, to, out, size);
}

void octo_raft_broadcast(struct octo_raft *raft, struct octo_step *step,
                         struct octo_message *message, uint32_t slots)
{
    for (uint32_t slot = 1; slots >> slot != 0; slot++) {
        if ((slots & octo_raft_bit(slot)) != 0)
            octo_raft_reply(raft, step, message, octo_raft_id(raft, slot));
    }
}

/* Term 0 (before any election) is valid only in a pre-vote refusal and in fetch messages. A term is
 * also invalid if it is too high to have been reached by elections, or leaves no higher terms. */
static bool term_ok(const struct octo_message *message)
{
    if (message->term == 0)
        return message->type == OCTO_MESSAGE_PRE_VOTE_RESPONSE ||
               message->type == OCTO_MESSAGE_FETCH_REQUEST ||
               message->type == OCTO_MESSAGE_FETCH_RESPONSE;
    return message->term <= OCTO_WIRE_NUMBER_MAX / 2;
}

enum octo_err octo_raft_message(struct octo_raft *raft, struct octo_step *step,
                                const struct octo_message *message)
{
    if (!term_ok(message))
        return OCTO_ERR_RANGE;
    if (octo_raft_disturbs(raft, message)) { /* its term is not adopted either */
        octo_step_probe(step, OCTO_MARK_NOT_A_MEMBER);
        return OCTO_ERR_OK;
    }

    const bool termless = message->type == OCTO_MESSAGE_PRE_VOTE_REQUEST ||
                          message->type == OCTO_MESSAGE_PRE_VOTE_RESPONSE ||
                          message->type == OCTO_MESSAGE_FETCH_REQUEST ||
                          message->type == OCTO_MESSAGE_FETCH_RESPONSE;
    if (message->type == OCTO_MESSAGE_VOTE_REQUEST && octo_raft_lease_binds(raft, step) &&
        !(message->term == octo_raft_term(raft) && octo_wal_vote(raft->wal) == message->from)) {
        octo_step_probe(step, OCTO_MARK_VOTE_REFUSED_LEASE);
        return OCTO_ERR_OK; /* adopting its term would depose the leader */
    }
    /* Pre-vote messages do not raise the term here, because their term is hypothetical. Fetch
     * messages do not raise it either. */
    if (!termless) {
        if (message->term > octo_raft_term(raft))
            octo_raft_term_raise(raft, step, message->term);
        if (message->term < octo_raft_term(raft))
            octo_step_probe(step, OCTO_MARK_STALE_MESSAGE);
    }
    if (raft->config->detects_rollback && (octo_raft_rollback_ignores(raft, message->from) ||
                                           octo_raft_commit_conflicts(raft, step, message)))
        return OCTO_ERR_OK;

    switch (message->type) {
    case OCTO_MESSAGE_PRE_VOTE_REQUEST:
        octo_raft_pre_vote_request(raft, step, message);
        return OCTO_ERR_OK;
    case OCTO_MESSAGE_PRE_VOTE_RESPONSE:
        octo_raft_pre_vote_response(raft, step, message);
        return OCTO_ERR_OK;
    case OCTO_MESSAGE_VOTE_REQUEST:
        octo_raft_vote_request(raft, step, message);
        return OCTO_ERR_OK;
    case OCTO_MESSAGE_VOTE_RESPONSE:
        octo_raft_vote_response(raft, step, message);
        return OCTO_ERR_OK;
    case OCTO_MESSAGE_APPEND_REQUEST:
        return octo_raft_append_request(raft, step, message);
    case OCTO_MESSAGE_APPEND_RESPONSE:
        return octo_raft_append_response(raft, step, message);
    case OCTO_MESSAGE_SNAPSHOT_REQUEST:
        return octo_raft_snapshot_request(raft, step, message);
    case OCTO_MESSAGE_SNAPSHOT_RESPONSE:
        return octo_raft_snapshot_response(raft, step, message);
    case OCTO_MESSAGE_FETCH_REQUEST:
        octo_raft_fetch_request(raft, step, message);
        return OCTO_ERR_OK;
    case OCTO_MESSAGE_FETCH_RESPONSE:
        return octo_raft_fetch_response(raft, step, message);
    case OCTO_MESSAGE_CONFIRM_REQUEST:
        return octo_raft_confirm_request(raft, step, message);
    case OCTO_MESSAGE_CONFIRM_RESPONSE:
        return octo_raft_confirm_response(raft, step, message);
    case OCTO_MESSAGE_TIMEOUT_NOW:
        return octo_raft_timeout_now(raft, step, message);
    case OCTO_MESSAGE_TRANSFER_VOTE_REQUEST:
        octo_raft_transfer_vote_request(raft, step, message);
        return OCTO_ERR_OK;
    case OCTO_MESSAGE_STANDING:
        octo_raft_standing(raft, message);
        return OCTO_ERR_OK;
    case OCTO_MESSAGE_LEASE_REQUEST:
        return octo_raft_lease_request(raft, step, message);
    case OCTO_MESSAGE_LEASE_RESPONSE:
        return octo_raft_lease_response(raft, step, message);
    case OCTO_MESSAGE_READ_INDEX_REQUEST:
        octo_raft_read_index_request(raft, step, message);
        return OCTO_ERR_OK;
    case OCTO_MESSAGE_READ_INDEX_RESPONSE:
        octo_raft_read_index_response(raft, message);
        return OCTO_ERR_OK;
    case OCTO_MESSAGE_CHUNK_REQUEST:
        return octo_raft_chunk_request(raft, step, message);
    case OCTO_MESSAGE_CHUNK_RESPONSE:
        return octo_raft_chunk_response(raft, step, message);
    case OCTO_MESSAGE_VERSION_REQUEST:
        octo_raft_version_request(raft, step, message);
        return OCTO_ERR_OK;
    case OCTO_MESSAGE_VERSION_RESPONSE:
        octo_raft_version_response(raft, message);
        return OCTO_ERR_OK;
    case OCTO_MESSAGE_LOG_TIME:
        octo_raft_log_time(raft, step, message);
        return OCTO_ERR_OK;
    case OCTO_MESSAGE_LOG_END:
        return octo_raft_log_end(raft, step, message);
    case OCTO_MESSAGE_NONE:
        break;
    }
    return OCTO_ERR_WRONG_TYPE;
}

/* ---- What follows every event ---------------------------------------------------------------- */

static void durable_look(struct octo_raft *raft, struct octo_step *step)
{
    const octo_index durable = octo_wal_durable(raft->wal);

    if (durable > raft->durable) {
        octo_step_trace(step, OCTO_TRACE_DURABLE, durable,
                        octo_log_sequence(octo_raft_log(raft), durable), 0, 0);
        raft->count_due = true;
    }
    raft->durable = durable; /* a truncation lowers it */
    const octo_index stored = octo_wal_stored(raft->wal);
    raft->count_due = raft->count_due || stored > raft->stored;
    raft->stored = stored;
}

void octo_raft_advance(struct octo_raft *raft, struct octo_step *step)
{
    octo_raft_members_follow(raft, step);
    octo_raft_learners_watch(raft, step);
    durable_look(raft, step);
    if (octo_wal_vote_saved(raft->wal)) { /* K3: promises are made only in a durable term */
        octo_raft_vote_requests_due(raft, step);
        octo_raft_vote_grant_due(raft, step);
        octo_raft_append_ack_due(raft, step);
        octo_raft_snapshot_ack_due(raft, step);
        octo_raft_confirm_answer_due(raft, step);
        octo_raft_standing_due(raft, step);
    }
    if (raft->role != OCTO_ROLE_LEADER) {
        octo_raft_read_follow(raft, step);
        if (octo_wal_has_lost(raft->wal))
            octo_raft_log_end_ask(raft, step);
        return;
    }
    if (raft->term_first > octo_raft_log(raft)->last && !octo_raft_noop_append(raft, step))
        octo_raft_noops_commit(raft, step);
    octo_raft_transfer_follow(raft, step);
    octo_raft_clock_tell(raft, step);
    octo_raft_confirm_begin(raft, step); /* A single voter has its answer at once. */
    octo_raft_read_answer_due(raft, step);
    octo_raft_commit_count(raft, step);
}

void octo_raft_send(struct octo_raft *raft, struct octo_step *step)
{
    if (raft->role != OCTO_ROLE_LEADER) {
        octo_step_deadline(step, raft->election_at);
        step->unfinished = raft->receiving.index != 0;
        return;
    }
    if (!raft->silent)
        octo_raft_peers_send(raft, step);
    if (raft->count_due || octo_raft_confirm_waits(raft))
        octo_step_deadline(step, step->now);
    octo_step_deadline(step, raft->heartbeat_at);
    octo_step_deadline(step, raft->quorum_at);
    if (raft->transfer.to != 0)
        octo_step_deadline(step, octo_max_u64(octo_raft_transfer_deadline(raft), step->now));
}

/* A follower must be able to hold all uncommitted entries, even if its log does not grow. */
static bool backlog_full(const struct octo_raft *raft, const struct octo_entry *command)
{
    const struct octo_config *config = raft->config;
    const struct octo_log *log = octo_raft_log(raft);

    return config->log_growth > 1 &&
           (log->last - raft->commit >= octo_log_entries_limit(log) / config->log_growth ||
            octo_log_span(log, raft->commit, log->last) + command->size > config->log_bytes_max);
}

enum octo_err octo_raft_propose(struct octo_raft *raft, struct octo_step *step,
                                const struct octo_entry *command, bool frees)
{
    const struct octo_log *log = octo_raft_log(raft);

    if (raft->role != OCTO_ROLE_LEADER)
        return OCTO_ERR_NOT_LEADER;
    if (octo_raft_transfer_holds(raft))
        return OCTO_ERR_NOT_READY; /* the next leader takes it */
    if (log->last - log->base.index >= octo_log_entries_limit(log) || backlog_full(raft, command))
        return OCTO_ERR_FULL;
    if (octo_raft_clock_waits(raft, step))
        return OCTO_ERR_NOT_READY;
    struct octo_entry entry = *command;
    octo_raft_clock_stamp(raft, step, &entry);
    if (!octo_wal_space(raft->wal, octo_entry_payload(entry.kind, entry.size), frees))
        return OCTO_ERR_NO_SPACE;
    entry.index = log->last + 1;
    entry.term = octo_raft_term(raft);
    const enum octo_err err = octo_wal_append(raft->wal, &entry);
    if (err != OCTO_ERR_OK)
        return err;
    octo_step_trace(step, OCTO_TRACE_APPEND, entry.index, entry.index, entry.term,
                    octo_log_sequence(log, entry.index));
    return OCTO_ERR_OK;
}

/* ---- Limits and invariants ------------------------------------------------------------------- */

void octo_raft_limits(const struct octo_config *config, uint64_t *items, uint64_t *bytes)
{
    const uint64_t peers = octo_config_slots(config) - 1;
    /* a heartbeat is sent only instead of these */
    const uint64_t sends = OCTO_RAFT_SENDS_MAX * peers;
    /* For each peer: two kinds of vote request or a lease request, a confirm request, and a read
     * index response. */
    const uint64_t requests = 4 * peers;
    /* A refusal, a vote, an append response, a snapshot response, a confirm response, a STANDING, a
     * TIMEOUT_NOW, a read index request and a request for the end of the log. */
    const uint64_t answers = 9;
    const uint64_t traces = 22; /* two each of TERM, ROLE, VOTE_RECEIVED, APPEND, CONFIRMED,
                                   MEMBERS; three of COMMIT; one each of TRUNCATE, DURABLE, READY;
                                   some to spare */
    const uint64_t polls = config->versions ? 2 * peers + 1 : 0; /* and a LOG_TIME for each */

    *items += sends + requests + answers + polls + traces;
    *bytes +=
        sends * config->message_bytes_max + (requests + answers + polls) * OCTO_RAFT_SMALL_BYTES;
}

static void follower_check(const struct octo_raft *raft)
{
    octo_assert(raft->leader != raft->config->node_id);
    octo_assert(raft->verified <= octo_raft_log(raft)->last);
    octo_assert(raft->acked <= raft->told);
    octo_assert(raft->told <= raft->verified);
}

/* Nothing of an earlier term may count for a read or a lease. */
static void leader_check(const struct octo_raft *raft, octo_time_ns now)
{
    const struct octo_log *log = octo_raft_log(raft);

    octo_assert(raft->led == octo_raft_term(raft));
    octo_assert(raft->term_first <= log->last + 1);
    octo_assert((raft->term_first <= log->last) == (octo_log_term(log, log->last) == raft->led));
    octo_assert(raft->confirmed <= raft->confirm_round);
    octo_assert(raft->confirm_at <= now);
    octo_assert(raft->transfer.to != raft->config->node_id);
    for (uint32_t set = octo_raft_others(raft); set != 0; set &= set - 1) {
        const uint32_t at = (uint32_t)__builtin_ctz(set) - 1;
        octo_assert(raft->peers[at].stored <= log->last);
        octo_assert(raft->peers[at].sent_commit <= raft->commit);
        octo_assert(raft->peers[at].told.round <= raft->confirm_round);
        octo_assert(raft->lease.peers[at].round <= raft->lease.round);
        if ((raft->asked_by & octo_raft_bit(at + 1)) == 0)
            continue;
        octo_assert(raft->asked[at].round <= raft->confirm_round + 1);
        octo_assert(raft->asked[at].index >= raft->term_first);
    }
}

void octo_raft_state_check(const struct octo_raft *raft, octo_time_ns now)
{
    octo_raft_check(raft);
    octo_assert(raft->asking.answered <= raft->asking.number);
    octo_assert(raft->asking.number <= raft->asking.answered + 1);
    octo_assert(raft->grant_to == 0 || raft->grant_to == octo_wal_vote(raft->wal));
    octo_assert(raft->led <= octo_raft_term(raft));
    if (raft->role == OCTO_ROLE_LEADER)
        leader_check(raft, now);
}

void octo_raft_check(const struct octo_raft *raft)
{
    const octo_node_id self = raft->config->node_id;
    const struct octo_log *log = octo_raft_log(raft);

    octo_assert(raft->commit <= log->last);
    octo_assert(octo_log_term(log, log->last) <= octo_raft_term(raft));
    switch (raft->role) {
    case OCTO_ROLE_FOLLOWER:
        follower_check(raft);
        break;
    case OCTO_ROLE_PRE_CANDIDATE:
        octo_assert(raft->leader == 0);
        break;
    case OCTO_ROLE_CANDIDATE:
        octo_assert(raft->leader == 0);
        octo_assert(octo_wal_vote(raft->wal) == self);
        break;
    case OCTO_ROLE_LEADER:
        octo_assert(raft->leader == self);
        octo_assert(octo_wal_vote(raft->wal) == self);
        octo_raft_peers_check(raft);
        break;
    case OCTO_ROLE_STARTING:
    case OCTO_ROLE_HALTED:
        break;
    }
}
