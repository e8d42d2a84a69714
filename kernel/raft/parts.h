/* Internal interface between the files of kernel/raft/. */
#ifndef OCTO_KERNEL_RAFT_PARTS_H
#define OCTO_KERNEL_RAFT_PARTS_H

#include "kernel/raft/raft.h"

/* A message without entries fits in this. */
#define OCTO_RAFT_SMALL_BYTES 128u

/* Maximum number of messages with entries to one peer in one step. With two, each response lets a
 * lagging pipeline double until the window is full. */
#define OCTO_RAFT_SENDS_MAX 2u

static inline octo_term octo_raft_term(const struct octo_raft *raft)
{
    return octo_wal_term(raft->wal);
}

static inline const struct octo_log *octo_raft_log(const struct octo_raft *raft)
{
    return octo_wal_log(raft->wal);
}

static inline uint32_t octo_raft_bit(uint32_t slot)
{
    return 1u << slot;
}

/* octo_raft_peer returns the leader's state for the slot of the node with this id. */
static inline struct octo_peer *octo_raft_peer(struct octo_raft *raft, octo_node_id id)
{
    return &raft->peers[octo_slot(id) - 1];
}

static inline uint32_t octo_raft_slot(const struct octo_raft *raft, const struct octo_peer *peer)
{
    return (uint32_t)(peer - raft->peers) + 1;
}

/* octo_raft_recent tells whether `time` is at most an election timeout ago. 0 means never. */
static inline bool octo_raft_recent(const struct octo_raft *raft, octo_time_ns time,
                                    octo_time_ns now)
{
    return time != 0 && now - time <= raft->config->election_timeout_ns;
}

/* octo_raft_disk_bad returns true if the peer's latest report is of a full or failed disk. */
static inline bool octo_raft_disk_bad(const struct octo_peer *peer)
{
    return peer->told.disk == OCTO_DISK_STATE_FULL || peer->told.disk == OCTO_DISK_STATE_FAILED;
}

/* octo_raft_clock_ask begins a confirm round, after which the peers are told the log time. */
void octo_raft_clock_ask(struct octo_raft *raft, const struct octo_step *step);

/* octo_raft_peer_heard records at a leader that a peer has responded. */
static inline void octo_raft_peer_heard(struct octo_raft *raft, const struct octo_step *step,
                                        octo_node_id id)
{
    const octo_time_ns before = octo_raft_peer(raft, id)->heard_at;

    /* A peer that has missed a heartbeat may have restarted, and lost the log time. */
    if (before != 0 && step->now - before > raft->config->heartbeat_ns * 3 / 2)
        octo_raft_clock_ask(raft, step);
    raft->active |= octo_raft_bit(octo_slot(id));
    octo_raft_peer(raft, id)->heard_at = step->now;
}

/* octo_raft_id returns the member in a slot, or its previous member while the removal is not yet
 * applied. It returns 0 for an empty slot. */
static inline octo_node_id octo_raft_id(const struct octo_raft *raft, uint32_t slot)
{
    const octo_node_id id = raft->members.items[slot - 1].id;

    return id != 0 ? id : raft->settled.items[slot - 1].id;
}

/* members.c:
 * - octo_raft_members_start sets the initial membership.
 * - octo_raft_others returns the slots of all other members. Removed members stay in the set until
 *   the change is applied, so that they learn of it.
 * - octo_raft_votes returns true if this node may stand for election.
 * - octo_raft_disturbs returns true for a vote request from a removed node, which may not know of
 *   its removal, and for a response whose sender does not own the slot that it would count for.
 * - octo_raft_learners_watch is called after every event. */
void octo_raft_members_start(struct octo_raft *raft, const struct octo_members *members);
uint32_t octo_raft_others(const struct octo_raft *raft);
/* octo_raft_members_fit returns false for a membership entry that this node cannot hold. */
bool octo_raft_members_fit(const struct octo_raft *raft, const struct octo_entry *entry);
bool octo_raft_votes(const struct octo_raft *raft);
/* octo_raft_blocks notes that this node has refused a candidate whose log is behind its own. */
void octo_raft_blocks(struct octo_raft *raft, bool leader_alive);
/* octo_raft_must_lead returns true if it seems that no other node can win an election. */
bool octo_raft_must_lead(const struct octo_raft *raft);
bool octo_raft_disturbs(const struct octo_raft *raft, const struct octo_message *message);
void octo_raft_learners_watch(struct octo_raft *raft, const struct octo_step *step);

/* octo_raft_log_term_search returns the last index at or below `index` whose term is at most
 * `term`, or 0. `index` must not exceed the log's last index. */
octo_index octo_raft_log_term_search(const struct octo_raft *raft, octo_index index,
                                     octo_term term);

/* raft.c: role and term changes. Each function traces its change. */
void octo_raft_role_set(struct octo_raft *raft, struct octo_step *step, enum octo_role role,
                        octo_node_id leader);
void octo_raft_vote_set(struct octo_raft *raft, struct octo_step *step, octo_term term,
                        octo_node_id vote);
/* octo_raft_term_raise enters a higher term as a follower without a leader. */
void octo_raft_term_raise(struct octo_raft *raft, struct octo_step *step, octo_term term);
/* octo_raft_follow makes this node a follower in the current term. `leader` is 0 if unknown. */
void octo_raft_follow(struct octo_raft *raft, struct octo_step *step, octo_node_id leader);

/* raft.c: octo_raft_reply sends a message without entries. The caller sets its type, term and
 * fields. */
void octo_raft_reply(struct octo_raft *raft, struct octo_step *step, struct octo_message *message,
                     octo_node_id to);

/* raft.c: octo_raft_broadcast sends such a message to the members in a set of slots. */
void octo_raft_broadcast(struct octo_raft *raft, struct octo_step *step,
                         struct octo_message *message, uint32_t slots);

/* election.c */
void octo_raft_election_reset(struct octo_raft *raft, const struct octo_step *step);
/* octo_raft_election_awaited notes that a peer without a leader was refused a pre-vote. */
void octo_raft_election_awaited(struct octo_raft *raft, const struct octo_step *step,
                                octo_node_id peer);
/* octo_raft_able returns true if this node is able and allowed to lead. */
bool octo_raft_able(const struct octo_raft *raft);
void octo_raft_campaign(struct octo_raft *raft, struct octo_step *step);
void octo_raft_lead(struct octo_raft *raft, struct octo_step *step);
/* octo_raft_timers_begin starts a leader's heartbeat and quorum timers, unless it has no peers. */
void octo_raft_timers_begin(struct octo_raft *raft, const struct octo_step *step);
void octo_raft_requests_send(struct octo_raft *raft, struct octo_step *step,
                             enum octo_message_type type, octo_term term);
bool octo_raft_candidate_current(const struct octo_raft *raft, octo_term last_term,
                                 octo_index last_index);
/* octo_raft_tally counts a response of this round, once per voter. It returns true if the candidate
 * now has a majority. */
bool octo_raft_tally(struct octo_raft *raft, struct octo_step *step, octo_node_id voter,
                     octo_term term, bool granted);

/* pre_vote.c */
void octo_raft_pre_campaign(struct octo_raft *raft, struct octo_step *step);
void octo_raft_pre_vote_request(struct octo_raft *raft, struct octo_step *step,
                                const struct octo_message *message);
void octo_raft_pre_vote_response(struct octo_raft *raft, struct octo_step *step,
                                 const struct octo_message *message);

/* octo_raft_leader_alive returns true if this node leads, or has heard a leader within the minimum
 * election timeout. */
bool octo_raft_leader_alive(const struct octo_raft *raft, const struct octo_step *step);

/* vote_request.c */
void octo_raft_vote_requests_due(struct octo_raft *raft, struct octo_step *step);
void octo_raft_vote_request(struct octo_raft *raft, struct octo_step *step,
                            const struct octo_message *message);
void octo_raft_transfer_vote_request(struct octo_raft *raft, struct octo_step *step,
                                     const struct octo_message *message);

/* transfer.c: A new leader calls _reset. _follow is called after every event, and octo_raft_prefer
 * at each heartbeat. _holds returns true while a transfer blocks appends. */
void octo_raft_transfer_reset(struct octo_raft *raft, const struct octo_step *step);
void octo_raft_transfer_follow(struct octo_raft *raft, struct octo_step *step);
/* octo_raft_transfer_deadline returns when _follow next has work for the transfer in progress. */
octo_time_ns octo_raft_transfer_deadline(const struct octo_raft *raft);
bool octo_raft_transfer_holds(const struct octo_raft *raft);
void octo_raft_prefer(struct octo_raft *raft, struct octo_step *step);
/* octo_raft_takes_over returns whether this node would accept a transfer now. */
bool octo_raft_takes_over(const struct octo_raft *raft, const struct octo_step *step);
enum octo_err octo_raft_timeout_now(struct octo_raft *raft, struct octo_step *step,
                                    const struct octo_message *message) OCTO_MUST_USE;

/* lease.c: A new leader calls _reset, and then _ask at each heartbeat. _end ends the lease for this
 * term. _binds returns true while this node has promised not to vote. */
void octo_raft_lease_reset(struct octo_raft *raft);
void octo_raft_lease_ask(struct octo_raft *raft, struct octo_step *step);
void octo_raft_lease_end(struct octo_raft *raft);
bool octo_raft_lease_binds(const struct octo_raft *raft, const struct octo_step *step);
/* octo_raft_lease_outlasts returns by how much an earlier incarnation's promise outlasts a timeout
 * that begins now. It forgets a promise that has ended. */
octo_time_ns octo_raft_lease_outlasts(struct octo_raft *raft, octo_time_ns now,
                                      octo_time_ns timeout);
enum octo_err octo_raft_lease_request(struct octo_raft *raft, struct octo_step *step,
                                      const struct octo_message *message) OCTO_MUST_USE;
enum octo_err octo_raft_lease_response(struct octo_raft *raft, struct octo_step *step,
                                       const struct octo_message *message) OCTO_MUST_USE;

/* read_index.c: _follow sends and resends a follower's request. _answer_due sends the leader's
 * responses. */
void octo_raft_read_start(struct octo_raft *raft);
void octo_raft_read_follow(struct octo_raft *raft, struct octo_step *step);
void octo_raft_read_answer_due(struct octo_raft *raft, struct octo_step *step);
void octo_raft_read_index_request(struct octo_raft *raft, struct octo_step *step,
                                  const struct octo_message *message);
void octo_raft_read_index_response(struct octo_raft *raft, const struct octo_message *message);

/* standing.c: octo_raft_standing_due sends a STANDING message to the leader if one is due. */
void octo_raft_standing_due(struct octo_raft *raft, struct octo_step *step);
/* A leader calls octo_raft_standings_age before each heartbeat. */
void octo_raft_standings_age(struct octo_raft *raft);
void octo_raft_standing(struct octo_raft *raft, const struct octo_message *message);

/* vote_response.c */
void octo_raft_vote_grant_due(struct octo_raft *raft, struct octo_step *step);
void octo_raft_vote_response(struct octo_raft *raft, struct octo_step *step,
                             const struct octo_message *message);

/* append_request.c */
enum octo_err octo_raft_append_request(struct octo_raft *raft, struct octo_step *step,
                                       const struct octo_message *message) OCTO_MUST_USE;

/* octo_raft_leader_hear records a message from the leader of this term. It returns MALFORMED if the
 * term already has another leader. */
enum octo_err octo_raft_leader_hear(struct octo_raft *raft, struct octo_step *step,
                                    octo_node_id from, uint64_t round) OCTO_MUST_USE;

/* append_response.c */
void octo_raft_append_ack_due(struct octo_raft *raft, struct octo_step *step);
void octo_raft_append_refuse(struct octo_raft *raft, struct octo_step *step,
                             const struct octo_message *request);
enum octo_err octo_raft_append_response(struct octo_raft *raft, struct octo_step *step,
                                        const struct octo_message *message) OCTO_MUST_USE;

/* snapshot_request.c:
 * - octo_raft_snapshot_send sends the leader's snapshot to a peer that needs entries which the log
 *   no longer has.
 * - octo_raft_snapshot_refuse sends our term to a leader of an older term. */
enum octo_err octo_raft_snapshot_request(struct octo_raft *raft, struct octo_step *step,
                                         const struct octo_message *message) OCTO_MUST_USE;
/* octo_raft_snapshot_retain is called once in each heartbeat round. It keeps the snapshot and the
 * log that followers need to catch up. */
void octo_raft_snapshot_retain(struct octo_raft *raft, const struct octo_step *step);
void octo_raft_snapshot_send(struct octo_raft *raft, struct octo_step *step,
                             struct octo_peer *peer);
void octo_raft_snapshot_refuse(struct octo_raft *raft, struct octo_step *step,
                               const struct octo_message *request, octo_index index);

/* snapshot_response.c */
void octo_raft_snapshot_ack_due(struct octo_raft *raft, struct octo_step *step);
enum octo_err octo_raft_snapshot_response(struct octo_raft *raft, struct octo_step *step,
                                          const struct octo_message *message) OCTO_MUST_USE;

/* chunk_request.c: octo_raft_chunks_send is octo_raft_snapshot_send for a peer that takes chunks in
 * any order. */
enum octo_err octo_raft_chunk_request(struct octo_raft *raft, struct octo_step *step,
                                      const struct octo_message *message) OCTO_MUST_USE;
void octo_raft_chunks_send(struct octo_raft *raft, struct octo_step *step, struct octo_peer *peer);

/* chunk_response.c: octo_raft_chunk_answer reports the progress of the incoming snapshot. */
void octo_raft_chunk_answer(struct octo_raft *raft, struct octo_step *step);
enum octo_err octo_raft_chunk_response(struct octo_raft *raft, struct octo_step *step,
                                       const struct octo_message *message) OCTO_MUST_USE;

/* fetch_request.c, fetch_response.c: octo_raft_fetch_ask asks all peers for the first lost
 * entries. */
void octo_raft_fetch_ask(struct octo_raft *raft, struct octo_step *step);
void octo_raft_fetch_request(struct octo_raft *raft, struct octo_step *step,
                             const struct octo_message *message);
enum octo_err octo_raft_fetch_response(struct octo_raft *raft, struct octo_step *step,
                                       const struct octo_message *message) OCTO_MUST_USE;

/* version.c */
void octo_raft_version_request(struct octo_raft *raft, struct octo_step *step,
                               const struct octo_message *message);
void octo_raft_version_response(struct octo_raft *raft, const struct octo_message *message);

/* log_end.c: the follower's request, the leader's response, and the handler of that response. */
void octo_raft_log_end_ask(struct octo_raft *raft, struct octo_step *step);
void octo_raft_log_end_answer(struct octo_raft *raft, struct octo_step *step,
                              const struct octo_message *request);
enum octo_err octo_raft_log_end(struct octo_raft *raft, struct octo_step *step,
                                const struct octo_message *message) OCTO_MUST_USE;

/* rollback.c: _lead prepares a new leader. _witness returns true if a refusal proves a rollback.
 * The leader then _ignores the peer, and only _tells it so. octo_raft_commit_conflicts returns true
 * if a leader's message contradicts a committed entry. */
void octo_raft_rollback_lead(struct octo_raft *raft);
bool octo_raft_rollback_witness(struct octo_raft *raft, struct octo_step *step,
                                struct octo_peer *peer, const struct octo_append_response *refusal);
bool octo_raft_rollback_ignores(const struct octo_raft *raft, octo_node_id from);
void octo_raft_rollback_tell(struct octo_raft *raft, struct octo_step *step,
                             struct octo_peer *peer);
void octo_raft_rolled_back(struct octo_raft *raft, struct octo_step *step,
                           const struct octo_message *message);
bool octo_raft_commit_conflicts(struct octo_raft *raft, struct octo_step *step,
                                const struct octo_message *message);

/* confirm_request.c: _begin starts a round if one is due. _heartbeat checks whether the round in
 * progress was lost. */
void octo_raft_confirm_reset(struct octo_raft *raft);
void octo_raft_confirm_begin(struct octo_raft *raft, struct octo_step *step);
void octo_raft_confirm_heartbeat(struct octo_raft *raft, const struct octo_step *step);
enum octo_err octo_raft_confirm_request(struct octo_raft *raft, struct octo_step *step,
                                        const struct octo_message *message) OCTO_MUST_USE;

/* confirm_response.c: a node responds only once its term is durable. */
void octo_raft_confirm_answer(struct octo_raft *raft, struct octo_step *step, octo_node_id to,
                              uint64_t round);
void octo_raft_confirm_answer_due(struct octo_raft *raft, struct octo_step *step);
void octo_raft_confirm_count(struct octo_raft *raft, struct octo_step *step);
enum octo_err octo_raft_confirm_response(struct octo_raft *raft, struct octo_step *step,
                                         const struct octo_message *message) OCTO_MUST_USE;

/* octo_raft_clock_doubts returns true if log time must not begin with the answers to `round`. */
bool octo_raft_clock_doubts(struct octo_raft *raft, const struct octo_step *step, uint64_t round);

/* clock.c:
 * - octo_raft_clock_learn is called when a majority confirms a round.
 * - octo_raft_clock_heard is called when a peer reports, whose last report was for `round_before`.
 * - octo_raft_clock_report returns the field `wall` of this node's reports.
 * - octo_raft_clock_tell sends the LOG_TIME messages that are owed, and octo_raft_log_time takes
 *   one.
 * - octo_raft_clock_waits returns true while client entries must wait for log time to start.
 * - octo_raft_clock_stamp sets the time of an entry that is being appended. */
void octo_raft_clock_reset(struct octo_raft *raft, const struct octo_step *step);
void octo_raft_clock_learn(struct octo_raft *raft, const struct octo_step *step);
void octo_raft_clock_heard(struct octo_raft *raft, const struct octo_step *step, uint32_t slot,
                           uint64_t round_before);
octo_time_ns octo_raft_clock_report(const struct octo_raft *raft, const struct octo_step *step);
void octo_raft_clock_tell(struct octo_raft *raft, struct octo_step *step);
void octo_raft_log_time(struct octo_raft *raft, const struct octo_step *step,
                        const struct octo_message *message);
bool octo_raft_clock_waits(const struct octo_raft *raft, const struct octo_step *step);
void octo_raft_clock_stamp(const struct octo_raft *raft, const struct octo_step *step,
                           struct octo_entry *entry);

/* yield.c: A new leader calls _reset, and then _consider at each heartbeat.
 * octo_raft_yields_election returns true if this node leaves the due election to other nodes. */
void octo_raft_yield_reset(struct octo_raft *raft, const struct octo_step *step);
void octo_raft_yield_consider(struct octo_raft *raft, struct octo_step *step);
bool octo_raft_yields_election(struct octo_raft *raft);

/* replicate.c */
uint32_t octo_raft_entries_encode(const struct octo_raft *raft, octo_index next, uint32_t count,
                                  uint8_t *out, uint32_t capacity, uint32_t *bytes);
void octo_raft_peer_mode_set(struct octo_peer *peer, enum octo_peer_mode mode);
/* octo_raft_peer_snapshot_end leaves SNAPSHOT mode, after any response that shows that the peer is
 * past the snapshot. The log is then retained until the peer reaches its current end. */
void octo_raft_peer_snapshot_end(const struct octo_raft *raft, struct octo_peer *peer,
                                 enum octo_peer_mode mode);
void octo_raft_peer_reset(struct octo_raft *raft, const struct octo_step *step, uint32_t slot);
void octo_raft_peers_reset(struct octo_raft *raft, const struct octo_step *step);
void octo_raft_heartbeat(struct octo_raft *raft, const struct octo_step *step);
void octo_raft_peers_send(struct octo_raft *raft, struct octo_step *step);
/* octo_raft_peer_matched records that the peer holds our log durably up to `index`. */
void octo_raft_peer_matched(struct octo_raft *raft, struct octo_peer *peer, octo_index index);
void octo_raft_peer_granted(struct octo_raft *raft, struct octo_peer *peer,
                            const struct octo_append_response *grant);
void octo_raft_peer_refused(struct octo_raft *raft, struct octo_step *step, struct octo_peer *peer,
                            const struct octo_append_response *refusal);
void octo_raft_peers_check(const struct octo_raft *raft);

/* noop.c. octo_raft_noop_append returns false if the leader's log has no space for its no-op.
 * octo_raft_noops_commit commits a pile of no-ops that all members hold. octo_raft_noops_piled
 * returns true if the entries that are not applied contain such a pile. */
bool octo_raft_noop_append(struct octo_raft *raft, struct octo_step *step);
void octo_raft_noops_commit(struct octo_raft *raft, struct octo_step *step);
bool octo_raft_noops_piled(const struct octo_raft *raft);

/* commit.c */
void octo_raft_commit_count(struct octo_raft *raft, struct octo_step *step);

#endif
