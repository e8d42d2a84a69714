/* The oracles' state, and the functions that their files share. Private to oracle/.
 *
 *     oracles.c         the functions of oracle.h, and the order of the checks
 *     names.c           the properties' names and descriptions
 *     memory.c          tables in the arena
 *     hash.c            XXH3 and the chain hash of docs/internals/formats.md
 *     chains.c          a cache of the chain hashes of the newest entries
 *     raft/             Raft's safety properties, leases and steady-lead
 *     image/            the durable files, a node's promises, and the losses that it is allowed
 *     snapshots.c       the snapshots that nodes report
 *     reads.c           reads without a log entry, and the end of a leadership
 *     history/          the clients' requests and replies, and their linearizability
 *     replay.c          no-lost-write, exactly-once
 *     sessions.h, .c    the session rule, for the replay
 *     replies.c         every reply, whether or not a client still waits for it
 *     outcome/          the replies to the clients of whole servers
 *     convergence.c     the state at the end of a run
 *
 * A check that finds a violation calls oracle_break and returns. The dispatcher stops at the first
 * violation. Nothing here depends on addresses or on the order of a hash table. */
#ifndef OCTO_ORACLE_ORACLE_STATE_H
#define OCTO_ORACLE_ORACLE_STATE_H

#include "oracle/cluster/cluster.h"
#include "oracle/image/image.h"
#include "oracle/history/linearizable.h"
#include "oracle/raft/lease.h"
#include "oracle/sessions.h"
#include "oracle/verdict/verdict.h"

#include <inttypes.h>

/* The state that a node must recover after a power loss. */
struct oracle_prediction {
    bool valid;
    struct oracle_point last;
    struct oracle_ballot ballot;
};

/* The first snapshot seen at an index. Every other snapshot at that index must equal it. */
struct oracle_saved {
    struct oracle_snapshot snapshot;
    uint64_t event;
    octo_node_id node;
};

/* A read that waits at a node. */
struct oracle_asked {
    uint64_t id;
    octo_index committed; /* the cluster's commit index when the read arrived */
    uint64_t event;
};

/* ---- Nodes ----------------------------------------------------------------------------------- */

struct oracle_node {
    const struct octo_machine *machine; /* NULL: the configuration's state machine */
    octo_node_id id;                    /* its node number */
    octo_node_id name;                  /* the ID in its messages and files */
    bool stray;                         /* It wrongly believes that it is a founding member. */
    bool solicited;                     /* It was asked for its vote since it last had a leader. */
    bool ready;                         /* READY was seen in this incarnation */

    octo_time_ns election_ns; /* its own timeout; 0: that of the configuration */

    /* The state of this incarnation, as of the last step. */
    octo_term term;
    octo_node_id voted; /* its reported vote in this term */
    octo_index commit;
    octo_index applied;
    struct oracle_log log;
    enum octo_role role;
    octo_time_ns heard; /* when it last heard from its leader, by its own clock; 0: never */
    octo_time_ns answered[OCTO_NODES_MAX + 1]; /* when each node last answered this leader */
    uint32_t yields; /* how often it has stepped down because of its disk, as it reports */
    bool leading;
    octo_term led;           /* the newest term that it led, 0 if none */
    octo_term verified_term; /* the term whose leader established `verified` */
    octo_index verified;     /* messages have shown that the log equals that leader's up to here */
    struct oracle_asked *asked;
    uint32_t asked_count;

    struct oracle_leaving {
        octo_term term;     /* It leads this term although it is not a voter. */
        octo_index members; /* the entry that removed its vote */
        uint32_t yields;    /* how many transfers to older code it has begun */
        octo_time_ns since; /* on its own clock */
    } leaving;

    /* Promises, which outlive incarnations. */
    octo_index acked; /* it has reported its log durable up to here */
    octo_term acked_term;
    uint64_t acked_chain;
    uint64_t acked_event;
    octo_index saved;   /* index of the newest snapshot that it has reported durable */
    octo_term promised; /* the highest term of any promise */
    uint64_t promised_event;
    octo_term vote_term; /* term of the newest vote that it sent, 0 if none */
    octo_node_id vote;
    uint64_t vote_event;

    /* Lost data (watermark.c). */
    bool impaired; /* it is allowed to lose acknowledged data */
    bool lied;  /* its disk has corrupted data: it repairs one log copy from the other, in place */
    bool wiped; /* its disk was replaced */
    bool log_erased;      /* Its log was deleted, and it has not been ready since. */
    bool started;         /* it has been READY at least once */
    octo_term floor_term; /* the acknowledged high-water mark that this incarnation reports */
    octo_index floor_index;
    octo_term owed_term; /* the log position that it acknowledged and lost; 0, 0: none */
    octo_index owed_index;
    struct oracle_prediction predicted; /* the state expected at the next READY */
    /* covered by a commit marker in both log copies when its process ended */
    octo_sequence covered;
    bool unable; /* a disk operation has failed since the boot, so repairs may be incomplete */

    /* Its wall clock (log_time.c), which outlives incarnations. */
    octo_time_ns wall;    /* the last reading; 0: none yet */
    octo_time_ns wall_at; /* virtual time of that reading */
    octo_time_ns wall_high;
    octo_time_ns wall_low;
    octo_time_ns wall_peak; /* like wall_high, but only since the newest leader was elected */
    bool carries_time;      /* This incarnation has led or been told the log time. */

    struct oracle_log_clock {
        octo_term term;             /* the term in which it has advanced log time as leader */
        octo_time_ns lead;          /* log time minus its own clock, modulo 2^64 */
        octo_time_ns began, gained; /* when log time began and was last seen, on its own clock */
    } log_clock;

    struct oracle_promise lease_promise;
    struct oracle_lease lease;
    struct oracle_image image;
};

/* ---- Terms (election.c) ---------------------------------------------------------------------- */

struct oracle_term {
    octo_term term;
    octo_node_id leader; /* 0: none was seen */
    uint32_t successors; /* The leader has sent TIMEOUT_NOW to these nodes. */
    uint64_t leader_event;
    uint8_t votes[OCTO_NODES_MAX + 1]; /* the vote of each node, 0 if it has sent none */
    uint64_t vote_events[OCTO_NODES_MAX + 1];
};

struct oracle_terms {
    struct oracle_term *items; /* in ascending order */
    uint32_t count;
    uint32_t capacity;
};

/* ---- Entries --------------------------------------------------------------------------------- */

/* The log prefix that (index, term) identifies. There is one list per index, which nearly always
 * has one item. */
struct oracle_position {
    octo_term term;
    uint64_t chain;
    uint64_t event; /* the event at which it was first seen */
    octo_node_id node;
    struct oracle_position *more;
};

struct oracle_committed {
    octo_term term;
    uint64_t chain;
    octo_term commit_term; /* term of the node that was first seen committing it */
    uint64_t event;
    octo_node_id node;
    uint32_t kind; /* enum octo_entry_kind */
    octo_client_id client;
    uint64_t sequence;
    const uint8_t *command;
    uint32_t size;
    octo_time_ns time;                  /* log time; 0 if its kind carries none */
    const struct oracle_reply *replies; /* from nodes that had applied up to here; newest first */
    uint32_t version; /* This version of the state machine is in force after the entry. */
    bool restored;    /* A backup up to this entry was restored, which has ended all sessions. */
};

/* oracle_entry_commands returns true if entries of this kind hold a client's command. */
static inline bool oracle_entry_commands(uint32_t kind)
{
    return kind == OCTO_ENTRY_COMMAND || kind == OCTO_ENTRY_TIMED || kind == OCTO_ENTRY_CALL;
}

/* The newest committed command of each client, in a hash table with open addressing. Client 0 marks
 * a free slot. */
struct oracle_client {
    octo_client_id client;
    uint64_t sequence;
};

struct oracle_clients {
    struct oracle_client *items;
    uint32_t capacity; /* a power of two */
    uint32_t count;
};

/* ---- Operations (history/clients.c) ---------------------------------------------------------- */

enum oracle_outcome {
    ORACLE_PENDING = 1, /* at the end of a run: the outcome is unknown */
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
    uint32_t outcome;                  /* enum oracle_outcome */
    uint32_t read_size;                /* bytes of `read` */
    const uint8_t *read;               /* the command of a read without a log entry; else NULL */
    struct octo_read_state read_state; /* the state that answered it */
    uint32_t read_capacity;            /* size of the buffer for its answer; 0: the maximum */
    bool stale;                        /* it need not have seen the latest state */
    bool checkable;                    /* `history` describes an operation on a register */
    uint8_t call; /* enum octo_kv_call for a Redis command, whose result is RESP */
    struct octo_history_operation history; /* its times are valid even if it is not checkable */
};

/* ---- Members (members.c) --------------------------------------------------------------------- */

/* A membership. Sets of nodes are bit masks, 1 << id. A node that was replaced has the bit
 * ORACLE_RETIRED + id. */
#define ORACLE_RETIRED (OCTO_NODES_MAX + 1u)
struct oracle_members {
    octo_index index; /* of the entry that set it; 0: the initial membership */
    octo_term term;
    uint32_t voters, outgoing, learners; /* bit n is the node with the number n */
};

struct oracle_changes {
    struct oracle_members first;
    struct octo_members founders; /* the full form of `first`, if first.index is not 0 */
    struct oracle_members *items; /* one for each MEMBERS entry seen in any log */
    uint32_t count;
    uint32_t judged;
    uint32_t capacity;
};

/* ---- The whole ------------------------------------------------------------------------------- */

#define ORACLE_UNJUDGED_MAX 64u

struct octo_oracles {
    bool leases;  /* Some node has asked for a lease. */
    bool renamed; /* The ID of some node differs from its number. */
    struct octo_arena *arena;
    struct octo_oracles_config config;
    struct octo_limits limits; /* in force before the first entry */
    struct octo_limits limits_committed;
    struct octo_past past;
    struct octo_verdict verdict;
    bool asking;        /* oracle_machine_steady is running, so replays report no violations */
    size_t replay_used; /* A running replay uses the arena up to here; 0 if none is running. */
    bool stopped;       /* after a violation or out of memory: nothing more is checked */
    uint64_t event;     /* the event being checked */
    octo_term led;      /* the highest term that had a leader */
    octo_term stood;    /* the highest term that had a candidate */
    uint32_t drift_ppm; /* maximum clock drift */
    uint32_t lease_drift_ppm;
    struct octo_lease_cases lease_cases;
    octo_time_ns time; /* log time as of the committed entries */
    /* the log time that was furthest ahead, and its virtual time */
    octo_time_ns stamped, stamped_at;
    octo_time_ns shown, shown_at; /* likewise for the leaders' clocks, with or without an entry */
    bool carry_time;              /* See octo_oracles_carry_time. */
    bool time_inherited;          /* The leader of `led` may have heard of an earlier log time. */
    bool time_begun;              /* the leader of `led` has appended an entry with a log time */
    /* for availability.c, in virtual time; 0: not checked */
    octo_time_ns sound_since;
    uint32_t sound_leaders;     /* leaders elected since sound_since */
    uint32_t sound_leaders_max; /* 0: no majority has been declared sound */
    struct oracle_terms terms;
    struct oracle_changes members;
    struct oracle_table positions; /* struct oracle_position by index - 1 */
    octo_index position_count;
    struct oracle_table committed; /* struct oracle_committed by index - 1 */
    octo_index committed_count;
    octo_index inherited;               /* The entries up to here precede the run or a restore. */
    octo_index committed_before;        /* committed_count at the start of the current step */
    const struct oracle_reply *replies; /* from nodes that had applied nothing */
    struct oracle_clients clients;
    struct oracle_table operations;
    uint32_t operation_count;
    uint64_t order; /* sequence number of invocations and returns */
    /* keys that are not checked as registers; on overflow, no key is checked */
    uint64_t unjudged[ORACLE_UNJUDGED_MAX];
    uint32_t unjudged_count;
    uint8_t *keep; /* next free byte for oracle_keep */
    uint32_t keep_space;
    struct oracle_saved *saved; /* in ascending order of index */
    uint32_t saved_count;
    uint32_t saved_capacity;
    struct oracle_chains *chains;
    struct oracle_outcomes *outcomes;    /* NULL: the clients talk to bare kernels */
    uint64_t cases[OCTO_PROPERTY_COUNT]; /* that have been judged */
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

/* Offsets of fields in an encoded message (kernel/wire/messages.h). The oracles read sent and
 * received messages in place. They ignore the checksum, which protects against the network and
 * which the receiver has verified. */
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

static inline octo_time_ns oracle_election_ns(const struct octo_oracles *oracles,
                                              const struct oracle_node *node)
{
    return node->election_ns != 0 ? node->election_ns : oracles->config.election_ns;
}

/* oracle_version_at returns the state machine's version in force after a committed entry, or before
 * the first entry if `index` is 0. */
static inline uint32_t oracle_version_at(const struct octo_oracles *oracles, octo_index index)
{
    const struct octo_oracles_config *config = &oracles->config;

    if (index > oracles->past.index)
        return oracle_committed_at(oracles, index)->version;
    return octo_machine_oldest(config->previous != NULL ? config->previous : config->machine);
}

/* oracle_version_set notes the version and the limits after an entry that has just been added as
 * committed. */
static inline void oracle_version_set(struct octo_oracles *oracles, octo_index index)
{
    struct oracle_committed *entry = oracle_committed_at(oracles, index);

    entry->version = entry->kind == OCTO_ENTRY_VERSION ? octo_get_u32(entry->command)
                                                       : oracle_version_at(oracles, index - 1);
    if (entry->kind == OCTO_ENTRY_LIMITS)
        oracles->limits_committed =
            (struct octo_limits){.sessions_max = octo_get_u32(entry->command),
                                 .result_bytes_max = octo_get_u32(entry->command + 4),
                                 .machine_memory_bytes = octo_get_u32(entry->command + 8),
                                 .session_idle_ns = octo_get_u64(entry->command + 16)};
}

/* oracle_committed_is returns true if a log with this chain hash at `index` equals the committed
 * sequence up to there. */
static inline bool oracle_committed_is(const struct octo_oracles *oracles, octo_index index,
                                       uint64_t chain)
{
    if (index == 0)
        return chain == 0;
    return index >= oracles->past.index && index <= oracles->committed_count &&
           oracle_committed_at(oracles, index)->chain == chain;
}

/* Returns true if the entries that the node acknowledged can never be committed, because a later
 * term has committed a log without them. */
static inline bool oracle_promise_overtaken(const struct octo_oracles *oracles,
                                            const struct oracle_node *node)
{
    const octo_index last = oracles->committed_count;

    return last > 0 && oracle_committed_at(oracles, last)->term > node->acked_term &&
           !oracle_committed_is(oracles, node->acked, node->acked_chain);
}

/* Returns true if the node may have lost durable data, or may hold other data in its place. Its
 * uncorrupted image then does not tell which state it boots with. */
static inline bool oracle_may_lose(const struct oracle_node *node)
{
    return node->impaired && node->lied;
}

static inline bool oracle_judges(const struct octo_oracles *oracles, enum octo_property property)
{
    return (oracles->config.unjudged >> property & 1) == 0;
}

/* oracle_break is octo_oracles_break at the current event. oracle_undecided records that a check
 * could not finish. */
void oracle_break(struct octo_oracles *oracles, enum octo_property property, const char *format,
                  ...) __attribute__((cold, format(printf, 3, 4)));
void oracle_undecided(struct octo_oracles *oracles, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

/* oracle_disagreement records that two checks of the same thing have different results. That is an
 * internal error, unless a later check finds a violation. The format has no tags. */
void oracle_disagreement(struct octo_oracles *oracles, const char *format, ...)
    __attribute__((cold, format(printf, 2, 3)));

/* oracle_thorough returns true if node `id` is read in full at the end of the run. Under a
 * sanitizer, as in CI, all nodes are. Otherwise only one is, which varies with the seed, because
 * the same data has already been read step by step. */
bool oracle_thorough(const struct octo_oracles *oracles, octo_node_id id);

/* ---- election.c ------------------------------------------------------------------------------ */

/* oracle_term_of returns the item of a term, which it adds if necessary, or NULL if memory is full.
 * The item is valid until the next call. */
struct oracle_term *oracle_term_of(struct octo_oracles *oracles, octo_term term);

/* oracle_voted records that `voter` has sent its vote for `candidate` in `term`. */
void oracle_voted(struct octo_oracles *oracles, octo_node_id voter, octo_node_id candidate,
                  octo_term term);

/* oracle_members_of returns the membership by which a node with this log must count majorities. It
 * is valid until another entry is read. oracle_members_at returns the membership as of an index.
 * oracle_majority returns true if the nodes in `set` form a majority. oracle_members_read records a
 * MEMBERS entry of a log. oracle_members_followed runs after every step. */
const struct oracle_members *oracle_members_of(const struct octo_oracles *oracles,
                                               const struct oracle_log *log);
const struct oracle_members *oracle_members_at(const struct octo_oracles *oracles,
                                               const struct oracle_log *log, octo_index index);
bool oracle_majority(const struct oracle_members *members, uint32_t set);
uint32_t oracle_voters(const struct oracle_members *members);
uint32_t oracle_count(uint32_t set); /* number of nodes in the set */
/* oracle_change_available judges a change of voters that a leader has just appended. */
void oracle_change_available(struct octo_oracles *oracles, const struct oracle_step *step,
                             const struct oracle_members *members);
void oracle_members_read(struct octo_oracles *oracles, const struct octo_entry *entry);
void oracle_members_followed(struct octo_oracles *oracles, const struct oracle_step *step);

/* oracle_elected checks a node that has just become the leader of its term. */
void oracle_elected(struct octo_oracles *oracles, const struct oracle_step *step);

/* ---- log_matching.c -------------------------------------------------------------------------- */

/* oracle_log_base tracks the base of the node's log. If `ready`, the whole log is new. Entries may
 * be dropped from the front only if a durable snapshot of committed entries covers them. Returns
 * the index from which the log must be read again as a result, or 0. */
octo_index oracle_log_base(struct octo_oracles *oracles, const struct oracle_step *step,
                           bool ready);

/* oracle_log_read copies the node's log from entry `from` (base + 1 .. last + 1) on. */
void oracle_log_read(struct octo_oracles *oracles, const struct oracle_step *step, octo_index from);

/* ---- log_time.c ------------------------------------------------------------------------------ */

/* oracle_time_runs checks log time after a step of a leader, and oracle_time_told follows what
 * another node is told of it. */
void oracle_time_told(struct octo_oracles *oracles, const struct oracle_step *step);
void oracle_time_runs(struct octo_oracles *oracles, const struct oracle_step *step);

/* These are called when:
 * - oracle_time_seen: a node reports its wall clock
 * - oracle_time_elected: the highest term gets a leader
 * - oracle_time_stamped: a leader has appended an entry with a log time
 * - oracle_time_committed: the next entry is known to be committed */
void oracle_time_seen(const struct octo_oracles *oracles, const struct oracle_step *step);
void oracle_time_elected(struct octo_oracles *oracles);
void oracle_time_stamped(struct octo_oracles *oracles, const struct oracle_step *step,
                         const struct octo_entry *entry);
void oracle_time_committed(struct octo_oracles *oracles, octo_index index,
                           const struct octo_entry *entry);

/* ---- raft/stable_leader.c -------------------------------------------------------------------- */

/* These are called when:
 * - oracle_lead_message: the node has received a message
 * - oracle_lead_follow: a step has ended, before the oracles record the node's new state
 * - oracle_lead_helped: the node says that it would vote for `candidate`
 * - oracle_lead_begins: a term gets a leader */
void oracle_lead_receiving(const struct octo_oracles *oracles, const struct oracle_step *step);
void oracle_lead_message(const struct octo_oracles *oracles, const struct oracle_step *step,
                         const uint8_t *bytes);
void oracle_lead_follow(struct octo_oracles *oracles, const struct oracle_step *step);
void oracle_lead_helped(struct octo_oracles *oracles, const struct oracle_step *step,
                        octo_node_id candidate);
void oracle_lead_begins(struct octo_oracles *oracles, const struct oracle_step *step);

/* ---- leader.c -------------------------------------------------------------------------------- */

/* oracle_log_changes checks that the node may change its log from index `from` on, given the term
 * that it has led. */
void oracle_log_changes(struct octo_oracles *oracles, const struct oracle_step *step,
                        octo_index from);

/* oracle_leader_complete checks a new leader's log. oracle_leaders_complete checks the logs of the
 * leaders of terms above `term`, in which `index` was committed. */
void oracle_leader_complete(struct octo_oracles *oracles, const struct oracle_step *step);
void oracle_leaders_complete(struct octo_oracles *oracles, octo_term term, octo_index index);

/* The election rules on which leader completeness depends (section 5.4.1). oracle_candidate_says
 * checks that an outgoing VOTE_REQUEST states the true end of the log. oracle_voter_decides checks
 * that a node which votes for the sender of a VOTE_REQUEST does not have a more recent log than the
 * sender. */
void oracle_candidate_says(struct octo_oracles *oracles, const struct oracle_step *step,
                           const uint8_t *request);
void oracle_voter_decides(struct octo_oracles *oracles, const struct oracle_step *step,
                          const uint8_t *request);

/* ---- commit.c -------------------------------------------------------------------------------- */

/* oracle_commit tracks view.commit. `ready` is true if the node became READY in this step. */
void oracle_commit(struct octo_oracles *oracles, const struct oracle_step *step, bool ready);

/* oracle_verify records how far a received APPEND_REQUEST has verified the node's log. */
void oracle_verify(const struct oracle_step *step);

/* oracle_verified records that the node's log matches that of the leader of `term` up to
 * `index`. */
void oracle_verified(struct oracle_node *node, octo_term term, octo_index index);

void oracle_apply(struct octo_oracles *oracles, const struct oracle_step *step,
                  const struct octo_trace *trace);

/* oracle_applied checks at the end of a step that the APPLY traces account for view.applied. */
void oracle_applied(struct octo_oracles *oracles, const struct oracle_step *step);

/* oracle_reply checks a reply which tells a client that its command took effect. */
void oracle_reply(struct octo_oracles *oracles, const struct oracle_step *step,
                  octo_client_id client, uint64_t sequence);

/* oracle_committed_common returns the last index up to which `log` equals the committed sequence.
 * Its base is known to match. */
octo_index oracle_committed_common(const struct octo_oracles *oracles,
                                   const struct oracle_log *log);

/* ---- reads.c --------------------------------------------------------------------------------- */

bool oracle_reads_init(struct octo_oracles *oracles, struct oracle_node *node);

/* oracle_reads checks a READ event and READ effects. oracle_lead_ends checks that a node reports
 * the end of its leadership. `abandoned` is the term that it reported in this step, or 0. */
void oracle_reads(struct octo_oracles *oracles, const struct oracle_step *step);
void oracle_lead_ends(struct octo_oracles *oracles, const struct oracle_step *step,
                      octo_term abandoned);

/* oracle_read_answer fills `answer`, which has space for config.result_bytes_max bytes, with the
 * state machine's answer to a read. The answer is not part of any state, so a host offers that much
 * space whatever limits are in force. Returns the capacity that the state machine was given. */
uint32_t oracle_read_answer(const struct octo_oracles *oracles,
                            const struct octo_machine_context *machine,
                            const struct oracle_operation *operation, octo_time_ns time,
                            struct octo_buffer *answer);
/* oracle_read_early returns true if a query at `time` sees the state's timer expire (T2). */
bool oracle_read_early(const struct octo_machine_context *machine, octo_time_ns time);
void oracle_early_broken(struct octo_oracles *oracles, const struct oracle_operation *read);

/* ---- durable_ack.c --------------------------------------------------------------------------- */

/* oracle_send judges a promise: VOTE_REQUEST, VOTE_RESPONSE, APPEND_RESPONSE or
 * SNAPSHOT_RESPONSE. */
void oracle_send(struct octo_oracles *oracles, const struct oracle_step *step,
                 const struct octo_effect *effect);

/* oracle_durable checks a node's report that it may acknowledge `index`. */
void oracle_durable(struct octo_oracles *oracles, const struct oracle_step *step, octo_index index);

/* oracle_promises_kept checks that the durable image of a stopped node holds what the node
 * promised. oracle_promises_remembered checks the same for the memory of a node that is READY
 * again. */
void oracle_promises_kept(struct octo_oracles *oracles, struct oracle_node *node,
                          const struct octo_images *images);
void oracle_promises_remembered(struct octo_oracles *oracles, const struct oracle_step *step,
                                const struct octo_trace *ready);

/* oracle_promise_move sets the end of the acknowledged log to `index`, which the log must
 * contain. */
void oracle_promise_move(struct octo_oracles *oracles, struct oracle_node *node, octo_index index);

/* oracle_vote_own returns true if the durable image shows that the node voted for itself in this
 * term. */
bool oracle_vote_own(struct octo_oracles *oracles, const struct oracle_step *step);

/* ---- watermark.c ----------------------------------------------------------------------------- */

/* oracle_watermark_ready checks a node that is READY without all the entries that it acknowledged.
 * The loss must be allowed, and the node's acknowledged high-water mark must cover the missing
 * entries. oracle_watermark_follow checks that the node keeps that mark until its log has reached
 * it. */
void oracle_watermark_ready(struct octo_oracles *oracles, const struct oracle_step *step);
void oracle_watermark_follow(struct octo_oracles *oracles, const struct oracle_step *step);

/* oracle_watermark_position returns the log position by which the node votes, whether it is up or
 * down: the end of `log`, or the end of the entries that it lost. oracle_watermark_ahead returns
 * true if that position is not the end of its log. */
struct oracle_point oracle_watermark_position(const struct oracle_node *node,
                                              const struct oracle_log *log);
bool oracle_watermark_ahead(const struct oracle_node *node, const struct oracle_log *log);
/* oracle_watermark_durable returns the position by which the node would vote after a power loss. */
struct oracle_point oracle_watermark_durable(const struct oracle_node *node);

/* oracle_predict is called when the node's process has ended, and predicts the state of its next
 * boot. oracle_predicted checks the next READY against that prediction. */
void oracle_predict(struct octo_oracles *oracles, struct oracle_node *node, bool power_loss,
                    const struct octo_images *images);
void oracle_predicted(struct octo_oracles *oracles, const struct oracle_step *step,
                      const struct octo_trace *ready);

/* ---- repair.c -------------------------------------------------------------------------------- */

/* oracle_repair_expect is called when the node's process has ended with its current image.
 * oracle_repair_failed is called when one of its disk operations has failed. */
void oracle_repair_expect(struct oracle_node *node);
void oracle_repair_failed(struct oracle_node *node, const struct octo_trace *trace);

/* ---- snapshots.c ----------------------------------------------------------------------------- */

/* These are called when the node:
 * - oracle_snapshot_saved: reports that its snapshot is durable
 * - oracle_snapshot_installed: reports that a durable snapshot from the leader of its term is now
 *   its state
 * - oracle_snapshot_failed: reports that a snapshot has failed
 * - oracle_snapshot_restored: is READY with the state of a snapshot */
void oracle_snapshot_saved(struct octo_oracles *oracles, const struct oracle_step *step,
                           const struct octo_trace *trace);
void oracle_snapshot_installed(struct octo_oracles *oracles, const struct oracle_step *step,
                               const struct octo_trace *trace);
void oracle_snapshot_failed(struct octo_oracles *oracles, const struct oracle_step *step,
                            const struct octo_trace *trace);
void oracle_snapshot_restored(struct octo_oracles *oracles, const struct oracle_step *step);

/* oracle_snapshot_replayed compares the replay's state machine, which has applied all entries up to
 * `index`, with the snapshots taken at that index. *next must start as 0. */
void oracle_snapshot_replayed(struct octo_oracles *oracles,
                              const struct octo_machine_context *context, octo_index index,
                              uint32_t *next, struct octo_arena scratch);

/* ---- replay.c -------------------------------------------------------------------------------- */

/* oracle_replay applies the committed sequence to a fresh state machine, each command once, and
 * checks exactly-once, linearizability and no-lost-write. *digest receives the final digest. It
 * returns false if memory runs out, and the verdict is then undecided. `scratch` is the free end of
 * the arena. */
bool oracle_replay(struct octo_oracles *oracles, struct octo_arena scratch, uint64_t *digest);

/* oracle_replay_again returns the index of a repeated command if `digest` is the result of applying
 * repeated commands again. Otherwise it returns 0. */
octo_index oracle_replay_again(struct octo_oracles *oracles, struct octo_arena scratch,
                               uint64_t digest);

/* oracle_machine_steady returns true if two replays of the same commands give the same results and
 * state. If they do not, the state machine is at fault, and no kernel could make up for that. */
bool oracle_machine_steady(struct octo_oracles *oracles);

/* ---- replies.c ------------------------------------------------------------------------------- */

/* oracle_reply_says returns true if a reply with this status makes a claim about the committed
 * sequence. oracle_replied records such a REPLY effect. */
bool oracle_reply_says(enum octo_err status);
void oracle_replied(struct octo_oracles *oracles, const struct oracle_step *step,
                    const struct octo_effect *effect);

/* A wrong reply, and the reason. `why` is NULL if no reply is wrong. */
struct oracle_wrong {
    const struct oracle_reply *reply;
    octo_index index;
    const char *why;
};

/* oracle_replies_judge checks the replies given after entry `index`, which the replay's state
 * machine and sessions have just applied. `answer` is a scratch buffer. oracle_reply_broken reports
 * the wrong reply that it found. */
void oracle_replies_judge(const struct octo_oracles *oracles,
                          const struct octo_machine_context *machine,
                          struct oracle_sessions *sessions, octo_index index,
                          struct octo_buffer *answer, struct oracle_wrong *wrong);
void oracle_reply_broken(struct octo_oracles *oracles, const struct oracle_wrong *wrong);

/* ---- history/clients.c ----------------------------------------------------------------------- */

static inline struct oracle_operation *oracle_operation_at(const struct octo_oracles *oracles,
                                                           uint32_t operation)
{
    return oracle_table_at(&oracles->operations, operation);
}

/* oracle_history_check checks that the clients' history is linearizable, if the state machine has a
 * register per key. `witness` means that the commit order already explains the history, so it does
 * not matter if the search cannot finish. */
void oracle_history_check(struct octo_oracles *oracles, struct octo_arena scratch, bool witness);

/* ---- history/redis_calls.c ------------------------------------------------------------------- */

/* oracle_calls_history converts a Redis command to an operation on a register. If that is possible,
 * it returns true and sets *call. Otherwise the keys that the command may write are left out of the
 * history (oracle_key_unjudged). oracle_calls_result fills in the outcome from the result, and
 * returns false if the command had no effect. */
bool oracle_calls_history(struct octo_oracles *oracles, struct octo_history_operation *history,
                          const uint8_t *command, uint32_t size, uint8_t *call);
bool oracle_calls_result(struct octo_history_operation *history, uint8_t call,
                         const uint8_t *result, uint32_t size);
bool oracle_key_unjudged(const struct octo_oracles *oracles, uint64_t key);

/* ---- convergence.c --------------------------------------------------------------------------- */

/* oracle_convergence compares the nodes (NULL: exempt) with the committed sequence and, unless
 * `digest` is NULL, with the digest of its replay. */
void oracle_convergence(struct octo_oracles *oracles, const struct octo_node *const *nodes,
                        const uint64_t *digest);

#endif
