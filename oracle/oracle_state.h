/* The oracles' state, and what their files know of each other. Private to oracle/.
 *
 *     oracles.c         the calls of oracle.h and the order of the checks
 *     names.c           the properties' texts
 *     memory.c          tables in the arena
 *     hash.c            XXH3 and the chain of docs/formats.md
 *     chains.c          the chains of the newest entries, kept
 *     raft/             Raft's safety properties, leases and steady-lead
 *     image/            the durable files, what a node promised, and what it may lose
 *     snapshots.c       snapshots that nodes say they have
 *     reads.c           reads without a log entry, and the end of a lead
 *     history/          what clients asked and were told, and its linearizability
 *     replay.c          no-lost-write, exactly-once
 *     sessions.h, .c    the session rule, for the replay
 *     replies.c         every answer, whether anybody waits for it or not
 *     outcome/          what the clients of whole servers are told
 *     convergence.c     the end
 *
 * A file that finds a property broken says so by oracle_break and returns; the dispatcher stops at
 * the first one. Nothing here depends on addresses or on the order of a hash table.
 */
#ifndef OCTO_ORACLE_ORACLE_STATE_H
#define OCTO_ORACLE_ORACLE_STATE_H

#include "oracle/image/image.h"
#include "oracle/history/linearizable.h"
#include "oracle/raft/lease.h"
#include "oracle/sessions.h"
#include "oracle/verdict/verdict.h"

#include <inttypes.h>

/* What a start after a power loss must come to. */
struct oracle_prediction {
    bool valid;
    struct oracle_point last;
    struct oracle_ballot ballot;
};

/* A snapshot as it was first seen: what every other one of that index must equal. */
struct oracle_saved {
    struct oracle_snapshot snapshot;
    uint64_t event;
    octo_node_id node;
};

/* A read that waits at a node. */
struct oracle_asked {
    uint64_t id;
    octo_index committed; /* anywhere, when it was asked */
    uint64_t event;
};

/* ---- Nodes --------------------------------------------------------------------------------- */

struct oracle_node {
    const struct octo_release *release;
    const struct octo_machine *machine; /* NULL stands for that of the configuration. */
    octo_node_id id;                    /* its number */
    octo_node_id name;                  /* the id in its messages and files */
    bool stray;                         /* It takes itself for a founder by mistake. */
    bool solicited;                     /* It was asked for its vote since it last had a leader. */
    bool ready;                         /* READY was seen in this incarnation */

    /* Of this incarnation, as of the last step. */
    octo_term term;
    octo_node_id voted; /* in this term, as it says */
    octo_index commit;
    octo_index applied;
    struct oracle_log log;
    enum octo_role role;
    octo_time_ns heard;                        /* its leader, by its own clock; 0: never */
    octo_time_ns answered[OCTO_NODES_MAX + 1]; /* when each node last did, since it leads */
    uint32_t yields; /* how often it gave up its lead for its disk, as it says */
    bool leading;
    octo_term led;           /* the newest term that it led, 0 if none */
    octo_term verified_term; /* `verified` was, by the leader of this term */
    octo_index verified;     /* this log equals that leader's up to here, as messages said */
    struct oracle_asked *asked;
    uint32_t asked_count;

    struct oracle_leaving {
        octo_term term;     /* It leads this term although it is no voter. */
        octo_index members; /* This entry says so. */
        uint32_t yields;    /* It has begun so many transfers to older code. */
        octo_time_ns since; /* This is on its own clock. */
    } leaving;

    /* Promises: they outlive incarnations. */
    octo_index acked; /* the log up to here was said to be durable */
    octo_term acked_term;
    uint64_t acked_chain;
    uint64_t acked_event;
    octo_index saved;   /* of the newest snapshot that was said to be durable */
    octo_term promised; /* the highest term of any promise */
    uint64_t promised_event;
    octo_term vote_term; /* the newest vote that left, 0 if none */
    octo_node_id vote;
    uint64_t vote_event;

    /* Losses (floor.c). */
    bool impaired;        /* it may lose what it acknowledged */
    bool lied;            /* its disk has lied: it repairs one topic from the other, in place */
    bool wiped;           /* its disk was taken away */
    bool log_erased;      /* Its log was deleted, and it has not been ready since. */
    bool started;         /* it was READY once */
    octo_term floor_term; /* as it says, of this incarnation */
    octo_index floor_index;
    octo_term owed_term; /* the position that it acknowledged and lost; 0, 0: nothing */
    octo_index owed_index;
    struct oracle_prediction predicted; /* of the next READY */
    octo_sequence covered;              /* by a marker, in both topics, when its process ended */
    bool unable; /* its disk refused it something since it starts: repairs may be left */

    /* Its wall clock (log_time.c): outlives incarnations. */
    octo_time_ns wall;    /* as last shown, 0: never */
    octo_time_ns wall_at; /* virtual */
    octo_time_ns wall_high;
    octo_time_ns wall_low;

    struct oracle_log_clock {
        octo_term term;             /* It has run log time as the leader of this term. */
        octo_time_ns lead;          /* This is log time minus its own clock, modulo 2^64. */
        octo_time_ns began, gained; /* By its own clock, log time began and last gained then. */
    } log_clock;

    struct oracle_promise lease_promise;
    struct oracle_lease lease;
    struct oracle_image image;
};

/* ---- Terms (election.c) -------------------------------------------------------------------- */

struct oracle_term {
    octo_term term;
    octo_node_id leader; /* 0: none was seen */
    uint32_t successors; /* The leader has sent TIMEOUT_NOW to these nodes. */
    uint64_t leader_event;
    uint8_t votes[OCTO_NODES_MAX + 1]; /* of each voter, 0 if none left */
    uint64_t vote_events[OCTO_NODES_MAX + 1];
};

struct oracle_terms {
    struct oracle_term *items; /* in rising order */
    uint32_t count;
    uint32_t capacity;
};

/* ---- Entries ------------------------------------------------------------------------------- */

/* The prefix that (index, term) stands for; one list per index, nearly always of one item. */
struct oracle_position {
    octo_term term;
    uint64_t chain;
    uint64_t event; /* first seen at */
    octo_node_id node;
    struct oracle_position *more;
};

struct oracle_committed {
    octo_term term;
    uint64_t chain;
    octo_term commit_term; /* of the node that was first seen committing it */
    uint64_t event;
    octo_node_id node;
    uint32_t kind; /* enum octo_entry_kind */
    octo_client_id client;
    uint64_t sequence;
    const uint8_t *command;
    uint32_t size;
    octo_time_ns time;                  /* log time; 0 if its kind carries none */
    const struct oracle_reply *replies; /* by nodes that had applied up to here; the last first */
    uint32_t version; /* This version of the state machine is in force after the entry. */
    bool restored;    /* A backup up to this entry was restored, which has ended all sessions. */
};

/* oracle_entry_commands: whether entries of this kind hold a client's command. */
static inline bool oracle_entry_commands(uint32_t kind)
{
    return kind == OCTO_ENTRY_COMMAND || kind == OCTO_ENTRY_TIMED || kind == OCTO_ENTRY_CALL;
}

/* The newest committed command of each client: open addressing, client 0 is free. */
struct oracle_client {
    octo_client_id client;
    uint64_t sequence;
};

struct oracle_clients {
    struct oracle_client *items;
    uint32_t capacity; /* a power of two */
    uint32_t count;
};

/* ---- Operations (history/clients.c) --------------------------------------------------------- */

enum oracle_outcome {
    ORACLE_PENDING = 1, /* at the end: unknown */
    ORACLE_RETURNED = 2,
    ORACLE_FAILED = 3,
};

struct oracle_operation {
    octo_client_id client;
    uint64_t sequence;
    uint64_t invoked_event;
    uint64_t ended_event;
    uint64_t command_hash;
    uint64_t result_hash;
    uint32_t result_size;
    uint32_t outcome;                      /* enum oracle_outcome */
    uint32_t read_size;                    /* bytes of `read` */
    const uint8_t *read;                   /* the command, if it is no log entry; else NULL */
    struct octo_read_state read_state;     /* what answered it */
    uint32_t read_capacity;                /* of the buffer for its answer; 0: the largest */
    bool stale;                            /* it need not have seen the latest state */
    bool checkable;                        /* `history` says something about a register */
    uint8_t call;                          /* enum octo_kv_call, if it is one: its result is RESP */
    struct octo_history_operation history; /* its times are in any case those of the call */
};

/* ---- Members (members.c) ------------------------------------------------------------------- */

/* Sets of nodes as bits, 1 << id. A node that was replaced has the bit ORACLE_RETIRED + id. */
#define ORACLE_RETIRED (OCTO_NODES_MAX + 1u)
struct oracle_members {
    octo_index index; /* of the entry that brought them; 0: the cluster began so */
    octo_term term;
    uint32_t voters, outgoing, learners; /* bit n is the node with the number n */
};

struct oracle_changes {
    struct oracle_members first;
    struct octo_members founders; /* These are the same in full, if first.index is not 0. */
    struct oracle_members *items; /* of every such entry that any log has shown */
    uint32_t count;
    uint32_t judged;
    uint32_t capacity;
};

/* ---- The whole ----------------------------------------------------------------------------- */

#define ORACLE_UNJUDGED_MAX 64u

struct octo_oracles {
    bool mixed;   /* a node is or was of an earlier release */
    bool leases;  /* Some node has asked for a lease. */
    bool renamed; /* The ID of some node differs from its number. */
    struct octo_arena *arena;
    struct octo_oracles_config config;
    struct octo_limits limits; /* in force before the first entry */
    struct octo_verdict verdict;
    bool asking;        /* whether the machine is to blame: no replay breaks anything */
    size_t replay_used; /* A running replay has the arena up to here. It is 0 if none runs. */
    bool stopped;       /* broke, or out of memory: nothing is looked at any more */
    uint64_t event;     /* the one being judged */
    octo_term led;      /* the highest term that was led */
    octo_term stood;    /* the highest one in which anybody stood for election */
    uint32_t drift_ppm; /* of clocks, at most */
    uint32_t lease_drift_ppm;
    struct octo_lease_cases lease_cases;
    octo_time_ns time;                /* log time as of the committed entries */
    octo_time_ns stamped, stamped_at; /* the date that was furthest ahead, and when; virtual */
    bool time_begun;                  /* the leader of `led` has dated an entry */
    octo_time_ns sound_since, service_bound; /* availability.c; virtual, and 0: not judged */
    uint32_t sound_leaders;                  /* elected since */
    uint32_t sound_leaders_max;
    struct oracle_terms terms;
    struct oracle_changes members;
    struct oracle_table positions; /* struct oracle_position by index - 1 */
    octo_index position_count;
    struct oracle_table committed; /* struct oracle_committed by index - 1 */
    octo_index committed_count;
    octo_index inherited;        /* The entries up to here are of the clusters before a restore. */
    octo_index committed_before; /* as it was when the present step began */
    const struct oracle_reply *replies; /* by nodes that had applied nothing */
    struct oracle_clients clients;
    struct oracle_table operations;
    uint32_t operation_count;
    uint64_t order;                         /* of invocations and returns */
    uint64_t unjudged[ORACLE_UNJUDGED_MAX]; /* keys that are no registers; one more: none is */
    uint32_t unjudged_count;
    uint8_t *keep; /* where oracle_keep goes on */
    uint32_t keep_room;
    struct oracle_saved *saved; /* in rising order of their indexes */
    uint32_t saved_count;
    uint32_t saved_capacity;
    struct oracle_chains *chains;
    struct oracle_outcomes *outcomes; /* NULL: the clients talk to bare kernels */
    struct oracle_scratch scratch;
    struct oracle_node nodes[OCTO_NODES_MAX + 1]; /* [0] unused */
};

/* One step of one node, as the checks see it. */
struct oracle_step {
    const struct octo_observation *seen;
    const struct octo_images *images;
    struct octo_node_view view;
    struct oracle_node *node;
    uint64_t refused; /* the error in a REFUSE trace, 0 if there was none */
};

/* Where fields stand in an encoded message: kernel/wire/messages.h. What a node sends, or takes, is
 * read in place: the checksum is for the network, and was checked by whoever took it. */
enum {
    ORACLE_MESSAGE_TYPE = 5,
    ORACLE_MESSAGE_FROM = 16,
    ORACLE_MESSAGE_TERM = 24,
    ORACLE_MESSAGE_FIELDS = 40,
    ORACLE_RESPONSE_GRANTED = 40,   /* VOTE_RESPONSE, APPEND_RESPONSE */
    ORACLE_RESPONSE_INDEX = 41,     /* APPEND_RESPONSE */
    ORACLE_REQUEST_PREV_INDEX = 40, /* APPEND_REQUEST */
    ORACLE_REQUEST_PREV_TERM = 48,
    ORACLE_REQUEST_ENTRY_COUNT = 72,
    ORACLE_REQUEST_BYTES = 76,
    ORACLE_VOTE_LAST_INDEX = 40, /* VOTE_REQUEST */
    ORACLE_VOTE_LAST_TERM = 48,
    ORACLE_VOTE_BYTES = 56,
    ORACLE_SNAPSHOT_INDEX = 40, /* SNAPSHOT_RESPONSE */
    ORACLE_SNAPSHOT_INSTALLED = 64,
};

static inline struct oracle_committed *oracle_committed_at(const struct octo_oracles *oracles,
                                                           octo_index index)
{
    return oracle_table_at(&oracles->committed, index - 1);
}

/* oracle_version_at returns the state machine's version in force after a committed entry, or before
 * the first entry if `index` is 0. */
static inline uint32_t oracle_version_at(const struct octo_oracles *oracles, octo_index index)
{
    const struct octo_oracles_config *config = &oracles->config;

    if (index != 0)
        return oracle_committed_at(oracles, index)->version;
    return octo_machine_oldest(config->previous != NULL ? config->previous : config->machine);
}

/* oracle_version_set fills in the version of an entry that has just been added as committed. */
static inline void oracle_version_set(const struct octo_oracles *oracles, octo_index index)
{
    struct oracle_committed *entry = oracle_committed_at(oracles, index);

    entry->version = entry->kind == OCTO_ENTRY_VERSION ? octo_get_u32(entry->command)
                                                       : oracle_version_at(oracles, index - 1);
}

/* oracle_committed_is: the log with this chain at index is the committed one. */
static inline bool oracle_committed_is(const struct octo_oracles *oracles, octo_index index,
                                       uint64_t chain)
{
    if (index == 0)
        return chain == 0;
    return index <= oracles->committed_count && oracle_committed_at(oracles, index)->chain == chain;
}

/* Whether what the node promised can never be committed: a later term has, without it. */
static inline bool oracle_promise_overtaken(const struct octo_oracles *oracles,
                                            const struct oracle_node *node)
{
    const octo_index last = oracles->committed_count;

    return last > 0 && oracle_committed_at(oracles, last)->term > node->acked_term &&
           !oracle_committed_is(oracles, node->acked, node->acked_chain);
}

/* Whether the node may have lost what was durable, or hold something else in its place: its honest
 * image says nothing of what it starts with then. */
static inline bool oracle_may_lose(const struct oracle_node *node)
{
    return node->impaired && node->lied;
}

static inline bool oracle_judges(const struct octo_oracles *oracles, enum octo_property property)
{
    return (oracles->config.unjudged >> property & 1) == 0;
}

/* oracle_break is octo_oracles_break at the present event; oracle_undecided says that a check could
 * not be finished. */
void oracle_break(struct octo_oracles *oracles, enum octo_property property, const char *format,
                  ...) __attribute__((cold, format(printf, 3, 4)));
void oracle_undecided(struct octo_oracles *oracles, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

/* oracle_thorough: whether node `id` is read as a whole at the end. Under a sanitizer, which is how
 * CI runs, all of them are; else one, in turn over the seeds, since what is read as a whole was
 * read step by step before. */
bool oracle_thorough(const struct octo_oracles *oracles, octo_node_id id);

/* ---- election.c ---------------------------------------------------------------------------- */

/* oracle_term_of returns the item of a term, which it adds if necessary, or NULL if memory is full.
 * The item is valid until the next call. */
struct oracle_term *oracle_term_of(struct octo_oracles *oracles, octo_term term);

/* oracle_voted: a vote of voter for candidate in term has left. */
void oracle_voted(struct octo_oracles *oracles, octo_node_id voter, octo_node_id candidate,
                  octo_term term);

/* oracle_members_of: those by which a node with this log has to count; valid until another entry is
 * read. oracle_members_at: as of an index. oracle_majority: whether the nodes in set are one.
 * oracle_members_read: a log has such an entry. oracle_members_followed: after every step. */
const struct oracle_members *oracle_members_of(const struct octo_oracles *oracles,
                                               const struct oracle_log *log);
const struct oracle_members *oracle_members_at(const struct octo_oracles *oracles,
                                               const struct oracle_log *log, octo_index index);
bool oracle_majority(const struct oracle_members *members, uint32_t set);
uint32_t oracle_voters(const struct oracle_members *members);
uint32_t oracle_count(uint32_t set); /* how many nodes it holds */
/* oracle_change_available judges a change of voters that a leader has just appended. */
void oracle_change_available(struct octo_oracles *oracles, const struct oracle_step *step,
                             const struct oracle_members *members);
void oracle_members_read(struct octo_oracles *oracles, const struct octo_entry *entry);
void oracle_members_followed(struct octo_oracles *oracles, const struct oracle_step *step);

/* oracle_elected: the node leads its term, which it did not before. */
void oracle_elected(struct octo_oracles *oracles, const struct oracle_step *step);

/* ---- log_matching.c ------------------------------------------------------------------------ */

/* oracle_log_base follows the base of the node's log: all of it is new if `ready`. Entries may go
 * at the front only if a durable snapshot of what is committed covers them. Returns the index from
 * which the log is to be read on because of that, 0 if it is not. */
octo_index oracle_log_base(struct octo_oracles *oracles, const struct oracle_step *step,
                           bool ready);

/* oracle_log_read takes over the node's log from entry `from` (base + 1 .. last + 1) on. */
void oracle_log_read(struct octo_oracles *oracles, const struct oracle_step *step, octo_index from);

/* ---- log_time.c ---------------------------------------------------------------------------- */

/* oracle_time_runs checks the rate of log time after a step of a leader. */
void oracle_time_runs(struct octo_oracles *oracles, const struct oracle_step *step);

/* oracle_time_seen: a node shows its wall clock. oracle_time_elected: the highest term has a
 * leader. oracle_time_stamped: a leader has appended an entry with a log time;
 * oracle_time_committed: the next entry is known to be committed. */
void oracle_time_seen(const struct octo_oracles *oracles, const struct oracle_step *step);
void oracle_time_elected(struct octo_oracles *oracles);
void oracle_time_stamped(struct octo_oracles *oracles, const struct oracle_step *step,
                         const struct octo_entry *entry);
void oracle_time_committed(struct octo_oracles *oracles, octo_index index,
                           const struct octo_entry *entry);

/* ---- raft/stable_leader.c ------------------------------------------------------------------ */

/* oracle_lead_message: the node took a message. oracle_lead_follow: what it is now, before the
 * state takes it over. oracle_lead_helped: it says that it would vote for candidate.
 * oracle_lead_begins: a term has a leader. */
void oracle_lead_receiving(const struct octo_oracles *oracles, const struct oracle_step *step);
void oracle_lead_message(const struct octo_oracles *oracles, const struct oracle_step *step,
                         const uint8_t *bytes);
void oracle_lead_follow(struct octo_oracles *oracles, const struct oracle_step *step);
void oracle_lead_helped(struct octo_oracles *oracles, const struct oracle_step *step,
                        octo_node_id candidate);
void oracle_lead_begins(struct octo_oracles *oracles, const struct oracle_step *step);

/* ---- leader.c ------------------------------------------------------------------------------ */

/* oracle_log_changes judges that the log of a node which led term `led` changes from `from` on. */
void oracle_log_changes(struct octo_oracles *oracles, const struct oracle_step *step,
                        octo_index from);

/* oracle_leader_complete judges a new leader's log; oracle_leaders_complete that of the leaders of
 * terms above `term`, which `index` was committed in. */
void oracle_leader_complete(struct octo_oracles *oracles, const struct oracle_step *step);
void oracle_leaders_complete(struct octo_oracles *oracles, octo_term term, octo_index index);

/* What completeness rests on (section 5.4.1). oracle_candidate_says: a VOTE_REQUEST that leaves
 * tells where the log ends. oracle_voter_decides: a node gives its vote to the sender of the
 * VOTE_REQUEST that it has just taken, whose log is not behind its own. */
void oracle_candidate_says(struct octo_oracles *oracles, const struct oracle_step *step,
                           const uint8_t *request);
void oracle_voter_decides(struct octo_oracles *oracles, const struct oracle_step *step,
                          const uint8_t *request);

/* ---- commit.c ------------------------------------------------------------------------------ */

/* oracle_commit follows view.commit. `ready`: the node became READY in this step. */
void oracle_commit(struct octo_oracles *oracles, const struct oracle_step *step, bool ready);

/* oracle_verify notes what an APPEND_REQUEST that the node took verified. */
void oracle_verify(const struct oracle_step *step);

/* oracle_verified: the leader of term has its log up to index in common with the node's. */
void oracle_verified(struct oracle_node *node, octo_term term, octo_index index);

void oracle_apply(struct octo_oracles *oracles, const struct oracle_step *step,
                  const struct octo_trace *trace);

/* oracle_applied closes a step: view.applied is explained by the APPLY traces. */
void oracle_applied(struct octo_oracles *oracles, const struct oracle_step *step);

/* oracle_reply: a client is told that its command took effect. */
void oracle_reply(struct octo_oracles *oracles, const struct oracle_step *step,
                  octo_client_id client, uint64_t sequence);

/* oracle_committed_common: the last index up to which log equals the committed sequence; its base
 * does. */
octo_index oracle_committed_common(const struct octo_oracles *oracles,
                                   const struct oracle_log *log);

/* ---- reads.c ------------------------------------------------------------------------------- */

bool oracle_reads_init(struct octo_oracles *oracles, struct oracle_node *node);

/* oracle_reads judges a READ event and READ effects. oracle_lead_ends: the node said in this step
 * that it leads no more in term `abandoned` (0: it did not say so). */
void oracle_reads(struct octo_oracles *oracles, const struct oracle_step *step);
void oracle_lead_ends(struct octo_oracles *oracles, const struct oracle_step *step,
                      octo_term abandoned);

/* oracle_read_answer fills answer, which has room for config.result_bytes_max, with what the
 * machine answers to a read. It becomes part of no state: so a host has that room, whatever limits
 * are in force. It returns the capacity that the machine was given. */
uint32_t oracle_read_answer(const struct octo_oracles *oracles,
                            const struct octo_machine_context *machine,
                            const struct oracle_operation *operation, octo_time_ns time,
                            struct octo_buffer *answer);

/* ---- durable_ack.c ------------------------------------------------------------------------- */

/* oracle_send judges a promise: VOTE_REQUEST, VOTE_RESPONSE, APPEND_RESPONSE or
 * SNAPSHOT_RESPONSE. */
void oracle_send(struct octo_oracles *oracles, const struct oracle_step *step,
                 const struct octo_effect *effect);

/* oracle_durable: the node says that it may acknowledge index. */
void oracle_durable(struct octo_oracles *oracles, const struct oracle_step *step, octo_index index);

/* oracle_promises_kept: the durable image of a stopped node, in which a start would find `found`,
 * holds what it promised; oracle_promises_remembered: so does the memory of one that is READY
 * again.
 */
void oracle_promises_kept(struct octo_oracles *oracles, struct oracle_node *node,
                          const struct octo_images *images);
void oracle_promises_remembered(struct octo_oracles *oracles, const struct oracle_step *step,
                                const struct octo_trace *ready);

/* oracle_promise_move: what was promised of the log ends at index now, which the log has. */
void oracle_promise_move(struct octo_oracles *oracles, struct oracle_node *node, octo_index index);

/* oracle_vote_own: the durable image says that the node voted for itself in this term. */
bool oracle_vote_own(struct octo_oracles *oracles, const struct oracle_step *step);

/* ---- floor.c ------------------------------------------------------------------------------- */

/* oracle_floor_ready: the node is READY without all that it acknowledged: may it be? Its floor must
 * then cover the rest. oracle_floor_follow: it keeps that floor until its log has reached it. */
void oracle_floor_ready(struct octo_oracles *oracles, const struct oracle_step *step);
void oracle_floor_follow(struct octo_oracles *oracles, const struct oracle_step *step);

/* oracle_floor_position is the position that the node, up or down, votes by: the end of `log`, or
 * what it lost. oracle_floor_ahead: that is not the end of its log. */
struct oracle_point oracle_floor_position(const struct oracle_node *node,
                                          const struct oracle_log *log);
bool oracle_floor_ahead(const struct oracle_node *node, const struct oracle_log *log);
/* oracle_floor_durable is the position that it would vote by after a power loss. */
struct oracle_point oracle_floor_durable(const struct oracle_node *node);

/* oracle_predict: the node's process ended; `lies`: its disk does not hold what it was told.
 * oracle_predicted judges the next READY by it. */
void oracle_predict(struct octo_oracles *oracles, struct oracle_node *node, bool power_loss,
                    const struct octo_images *images);
void oracle_predicted(struct octo_oracles *oracles, const struct oracle_step *step,
                      const struct octo_trace *ready);

/* ---- repair.c ------------------------------------------------------------------------------ */

/* oracle_repair_expect: the node's process ended, with this image; oracle_repair_failed: its disk
 * refused something. */
void oracle_repair_expect(struct oracle_node *node);
void oracle_repair_failed(struct oracle_node *node, const struct octo_trace *trace);

/* ---- snapshots.c --------------------------------------------------------------------------- */

/* oracle_snapshot_saved: the node says that its snapshot is durable; oracle_snapshot_installed: and
 * that it is its state now, which a leader of its term has sent. oracle_snapshot_failed: it is none
 * after all. oracle_snapshot_restored: it is READY with the state of one. */
void oracle_snapshot_saved(struct octo_oracles *oracles, const struct oracle_step *step,
                           const struct octo_trace *trace);
void oracle_snapshot_installed(struct octo_oracles *oracles, const struct oracle_step *step,
                               const struct octo_trace *trace);
void oracle_snapshot_failed(struct octo_oracles *oracles, const struct oracle_step *step,
                            const struct octo_trace *trace);
void oracle_snapshot_restored(struct octo_oracles *oracles, const struct oracle_step *step);

/* oracle_snapshot_replayed holds the machine of the replay, which has applied all up to index,
 * against the snapshots that were taken there. *next begins as 0. */
void oracle_snapshot_replayed(struct octo_oracles *oracles,
                              const struct octo_machine_context *context, octo_index index,
                              uint32_t *next, struct octo_arena scratch);

/* ---- replay.c ------------------------------------------------------------------------------ */

/* oracle_replay applies the committed sequence to a fresh machine, each command once, and judges
 * exactly-once, linearizability and no-lost-write. *digest is the machine's in the end. False if
 * there was no memory for it (the verdict is then undecided). Scratch is the arena's free end. */
bool oracle_replay(struct octo_oracles *oracles, struct octo_arena scratch, uint64_t *digest);

/* oracle_replay_again: an index with a repeated command, if digest is the one that follows when
 * such commands take effect again; else 0. */
octo_index oracle_replay_again(struct octo_oracles *oracles, struct octo_arena scratch,
                               uint64_t digest);

/* oracle_machine_steady: two replays of the same commands end alike. If not, the machine is to
 * blame, and no kernel could do anything about it. */
bool oracle_machine_steady(struct octo_oracles *oracles);

/* ---- replies.c ----------------------------------------------------------------------------- */

/* oracle_reply_says: whether a reply with this status says something of the committed sequence.
 * oracle_replied notes such a REPLY effect. */
bool oracle_reply_says(enum octo_err status);
void oracle_replied(struct octo_oracles *oracles, const struct oracle_step *step,
                    const struct octo_effect *effect);

/* An answer that is wrong, and why; NULL: none is. */
struct oracle_wrong {
    const struct oracle_reply *reply;
    octo_index index;
    const char *why;
};

/* oracle_replies_judge looks at what was answered after entry `index`, which the replay's machine
 * and sessions have just taken; answer is scratch. oracle_reply_broken says what it found. */
void oracle_replies_judge(const struct octo_oracles *oracles,
                          const struct octo_machine_context *machine,
                          struct oracle_sessions *sessions, octo_index index,
                          struct octo_buffer *answer, struct oracle_wrong *wrong);
void oracle_reply_broken(struct octo_oracles *oracles, const struct oracle_wrong *wrong);

/* ---- history/clients.c --------------------------------------------------------------------- */

static inline struct oracle_operation *oracle_operation_at(const struct octo_oracles *oracles,
                                                           uint32_t operation)
{
    return oracle_table_at(&oracles->operations, operation);
}

/* oracle_history_check is the linearizability of what clients saw, where the machine is a register
 * per key. `witness`: the commit order explains it all, so that a check without end is no matter.
 */
void oracle_history_check(struct octo_oracles *oracles, struct octo_arena scratch, bool witness);

/* ---- history/redis_calls.c ----------------------------------------------------------------- */

/* oracle_calls_history makes of a command of Redis's calls an operation of a register, if it is
 * one: then true, and *call is what it calls. If not, the keys that it may write are left out of
 * the history: oracle_key_unjudged. oracle_calls_result fills in what the result says; false if
 * nothing happened. */
bool oracle_calls_history(struct octo_oracles *oracles, struct octo_history_operation *history,
                          const uint8_t *command, uint32_t size, uint8_t *call);
bool oracle_calls_result(struct octo_history_operation *history, uint8_t call,
                         const uint8_t *result, uint32_t size);
bool oracle_key_unjudged(const struct octo_oracles *oracles, uint64_t key);

/* ---- convergence.c ------------------------------------------------------------------------- */

/* oracle_convergence holds the nodes (NULL: excused) against the committed sequence and, unless it
 * is NULL, the digest of its replay. */
void oracle_convergence(struct octo_oracles *oracles, const struct octo_node *const *nodes,
                        const uint64_t *digest);

/* release.c: the entry is the last one of the node's log. */
void oracle_release_reads(struct octo_oracles *oracles, const struct oracle_node *node,
                          const struct octo_entry *entry);

#endif
