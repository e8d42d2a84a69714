/* Consensus of one node: who leads, what is committed. Raft (Ongaro & Ousterhout 2014; "thesis" is
 * Ongaro 2014), one file per message type.
 *
 * Private to kernel/. Term, vote and log live in the wal: this is what a restart forgets. What is
 * promised to others waits here until the wal says that it is durable (K3):
 *
 *     event ──> handler ──> wal (memory) ┄┄ disk ┄┄> durable ──> octo_raft_advance ──> promise
 */
#ifndef OCTO_KERNEL_RAFT_RAFT_H
#define OCTO_KERNEL_RAFT_RAFT_H

#include "kernel/snapshot/snapshot.h"
#include "kernel/base/step.h"
#include "kernel/wal/wal.h"
#include "kernel/wire/wire.h"

/* How the leader sends to one peer (thesis 10.2.1). */
enum octo_peer_mode {
    OCTO_PEER_PROBE = 1,     /* looking for the last common entry: one message at a time */
    OCTO_PEER_REPLICATE = 2, /* pipelining up to inflight_max messages from `next` on */
    OCTO_PEER_SNAPSHOT = 3,  /* the log no longer has what it needs */
};

/* The snapshot that a peer is sent. */
struct octo_peer_snapshot {
    octo_index index;    /* 0: none yet */
    uint64_t offset;     /* of the first byte that it lacks, as last told */
    uint64_t told_round; /* in which it said so last */
    uint32_t had;        /* so often it has had all of it */

    /* Of one that takes chunks in any order: chunk_request.c. */
    bool told;            /* it has said how far it is */
    bool refuses;         /* it has withdrawn its room, and has stored nothing since */
    uint8_t setbacks;     /* so often it has lost what it had stored; at most UINT8_MAX */
    uint64_t room_end;    /* it has room for what lies before */
    uint64_t next;        /* the first byte that was not sent yet */
    uint64_t sent_round;  /* in which the last chunk was sent */
    uint64_t again;       /* what is sent once more: from here to before again_end */
    uint64_t again_end;   /* all gaps before this one were seen */
    uint64_t again_round; /* and when */
};

struct octo_peer {
    /* 256 bytes in all: a peer is found by a shift. */
    alignas(64) octo_node_id id; /* who has the slot; 0: nobody has had it in this term */
    enum octo_peer_mode mode;
    octo_index match;  /* equal to ours and durable there, up to here */
    octo_index stored; /* equal to ours and stored there (octo_wal_stored), as last told */
    octo_index next;   /* first entry to send; above match, at most last + 1 */
    octo_time_ns sent_at;
    octo_index sent_commit;  /* The latest append request had this commit index. */
    octo_time_ns heard_at;   /* This is the time of its last response in this term, or 0. */
    uint32_t inflight_first; /* ring of the last indexes of messages under way */
    uint32_t inflight_count;
    struct octo_peer_snapshot snapshot; /* SNAPSHOT */
    uint64_t probe_round;               /* in which the probe, or the one chunk, was sent */
    octo_index probe_last;              /* PROBE: up to here it was sent entries */
    bool probe_sent;    /* PROBE, SNAPSHOT: wait for the answer or for the next heartbeat */
    bool heard;         /* since the last heartbeat round */
    bool heartbeat_due; /* in this step */
    bool near;          /* the last round of `chased` took no longer than an election time-out */
    struct octo_confirm_response told; /* its answer to the latest confirm round that it answered in
                                          this term; formats 0: none yet */
    octo_time_ns told_at;  /* when that came; before: since when it is heard and has been asked */
    bool unable;           /* it says that it cannot lead */
    uint16_t standing_age; /* heartbeat rounds that it has answered since it said so */
    uint32_t priority;     /* of its configuration, as it says */
    /* The log ended here when the peer no longer needed the snapshot that it was sent. */
    octo_index installed_last;
    /* Learners, in rounds (thesis 4.2.1): one is over when it has what the log held at its
     * beginning. */
    octo_index chased;
    octo_time_ns chased_at;
    uint64_t match_round; /* `match` last rose in this round. */
    octo_index forgotten; /* If this is not 0, the peer was rolled back from this `match`. */
};

/* Log time at a leader: `time` when its own clock showed `at`. */
struct octo_log_clock {
    bool runs;
    octo_time_ns since;
    octo_time_ns time;
    octo_time_ns at;
    /* Before it runs: no answer that counts is older than asked_at, or of a round up to doubted. */
    octo_time_ns asked_at;
    uint64_t doubted;
    uint32_t doubts;
};

/* A lead that is being handed over (transfer.c). */
struct octo_transfer {
    octo_node_id to;      /* 0: none is */
    octo_time_ns until;   /* then it is given up */
    octo_index floor;     /* what the target has to have before no more is appended */
    octo_time_ns sent_at; /* TIMEOUT_NOW; 0: not yet */
    enum octo_err failed; /* why the last one was given up */
};

/* When a leader may answer reads without asking (lease.c). Times are its own clock's, but `clock`.
 */
#define OCTO_LEASE_ROUNDS 8u /* answers to older questions count for nothing */

struct octo_lease_sample {
    octo_time_ns clock; /* what the peer's clock showed */
    octo_time_ns asked; /* somewhen between these two; heard 0: there is no sample */
    octo_time_ns heard;
};

struct octo_lease_peer {
    octo_time_ns until; /* it elects nobody else before */
    uint64_t round;     /* the latest that it has answered */
    struct octo_lease_sample older;
    struct octo_lease_sample newer;
};

struct octo_lease {
    uint64_t round; /* the latest that was asked in this term */
    octo_time_ns asked_at[OCTO_LEASE_ROUNDS];
    bool ended; /* for this term: somebody was told to take over */
    struct octo_lease_peer peers[OCTO_NODES_MAX]; /* [slot - 1] */
};

/* What a follower asks its leader for, to answer reads (read_index.c). */
struct octo_asking {
    uint64_t number;   /* of the latest question */
    uint64_t answered; /* the latest that was; it is the same if none is under way */
    octo_index index;  /* the answer */
    bool due;          /* another is wanted when none is under way */
    octo_time_ns begun;
    octo_time_ns asked; /* when it was sent last; 0: not yet, or to another leader */
    octo_time_ns deaf_until;
};

/* What a leader is asked for. */
struct octo_asked {
    uint64_t number;
    uint64_t round; /* of the confirm round that it waits for */
    octo_index index;
};

/* A leader polls the members for the versions of their state machines' code (version.c). The sets
 * have one bit for each slot, and belong to the current poll. */
struct octo_version_poll {
    octo_term term;
    uint64_t round; /* The poll began with this confirm round. */
    uint32_t asked, answered, deferring;
    octo_node_id ids[OCTO_NODES_MAX]; /* [slot - 1]: the member that answered */
    uint32_t versions[OCTO_NODES_MAX];
};

/* A leader asks for the members' releases before it commits a pile of no-ops (noop.c). */
struct octo_pile_poll {
    octo_index held; /* All members held the log up to here. It is 0 if nothing was asked. */
    uint64_t round;  /* This confirm round began after that, */
    octo_time_ns at; /* and not before this time. */
};

/* Whom a leader would hand over to for its priority. */
struct octo_preferred {
    octo_node_id id; /* 0: nobody */
    octo_time_ns since;
    octo_index commit; /* at the last heartbeat: who has as much is up to date */
};

struct octo_raft {
    const struct octo_config *config; /* the node's, in its block */
    struct octo_wal *wal;             /* likewise */
    struct octo_snapshots *snapshots; /* likewise */
    octo_index *inflight;             /* a ring of inflight_max for each peer */
    uint32_t slot;                    /* this node's */
    uint64_t random;                  /* state of the election jitter (K6) */

    const octo_index *applied;   /* the node's */
    struct octo_members members; /* by which everything is counted */
    struct octo_members settled; /* as of `applied` */
    bool stands;                 /* this node votes by these, or by an entry between them */
    uint8_t blocked; /* candidates that it has refused for their logs since it last had a leader */
    uint8_t outranked; /* the same, since its commit index last rose */
    uint8_t sat_out;   /* timeouts at which it has not stood since it last had a leader */
    struct octo_position members_seen; /* the log was looked through for them up to here */

    enum octo_role role;
    octo_node_id leader; /* of the present term, 0 if unknown */
    octo_index commit;
    /* Every leader of this or a later term holds the entries up to this index. It is 0, or an index
     * that the log has, and may be above `commit` after a boot. */
    octo_index known_commit;
    enum octo_err fatal; /* If this is not OK, the node halts in this step. */
    octo_index durable;  /* octo_wal_durable when last looked at */
    octo_index stored;   /* octo_wal_stored likewise */

    /* Anyone but a leader. */
    octo_time_ns election_at;  /* when to campaign */
    octo_time_ns leader_heard; /* when the leader's last message came */
    octo_node_id grant_to;     /* has our vote of this term and is told once it is saved; 0: none */
    uint32_t grants;           /* candidates: bit slot = a (pre-)vote of this round */
    uint32_t yields;           /* elections in a row that were left to nodes with better disks */
    uint32_t in_vain;          /* since a commit: campaigns, lost leads, pre-votes too soon */
    uint32_t handed_in_vain;   /* transfers to this node since it last committed as a leader */
    octo_time_ns declines_to;  /* It declines further transfers until this time, */
    uint64_t declines_for;     /* or until it has heard this many more heartbeats. */
    octo_term led;             /* the last term that it has led since its boot; 0: none */
    uint32_t awaited_by; /* These slots were refused a pre-vote during this election timeout. */
    uint32_t awaited_twice;
    bool too_soon;         /* PRE_CANDIDATE: this round was counted in in_vain */
    bool requests_unsent;  /* CANDIDATE: its vote for itself is not saved yet */
    bool handed;           /* CANDIDATE: the leader itself had it stand */
    enum octo_cause cause; /* why it stood last */

    /* Follower of `leader` in this term. */
    octo_index verified; /* our log equals the leader's up to here */
    octo_index acked;    /* the highest index that the leader was told to be durable */
    octo_index told;     /* and to be stored */
    uint64_t round;      /* follower: the latest seen; leader: the present heartbeat round */
    struct octo_position receiving; /* the snapshot that the leader sends; index 0: none */
    uint64_t receiving_content;     /* its content, if it comes as CHUNK_REQUESTs; else 0 */
    uint64_t snapshot_acked;        /* how far the leader was told it is */
    bool snapshot_ack_due;          /* it awaits an answer although that has not changed */
    bool ack_due;                   /* the leader awaits an answer although `acked` has not risen */
    bool crowded;             /* the last entry that it was to append found no room in memory */
    uint64_t confirm_asked;   /* the confirm round that the leader awaits an answer to; 0: none */
    octo_time_ns standing_at; /* when to tell the leader again what this node would be as one */
    struct octo_asking asking;
    bool told_unable;          /* the leader has heard, or is to hear, that this node cannot lead */
    uint64_t log_end_number;   /* This identifies the incarnation in requests for LOG_END. */
    octo_time_ns log_end_at;   /* The next such request is not sent before this time. */
    octo_time_ns receiving_at; /* The same holds for the next report of a message in transit. */
    octo_term leader_version_term; /* The leader of this term has told its version. */
    uint32_t leader_version;
    bool withholds; /* See struct octo_node_versions. A follower then asks not to be made leader. */

    /* Leader. */
    octo_time_ns heartbeat_at;
    octo_time_ns quorum_at;
    uint32_t active;         /* bit slot = heard from since the last quorum check */
    bool count_due;          /* a match or our durable index rose: commit may follow */
    octo_index term_first;   /* of the first entry of our own term, there or not */
    uint64_t confirm_round;  /* the latest confirm round that was begun in this term; 0: none */
    uint64_t confirmed;      /* a majority has answered this one, or a later one */
    octo_time_ns confirm_at; /* when the latest began */
    bool confirm_due;        /* another is wanted when none is under way */
    bool confirm_lost;       /* the one under way is to be followed by another at once */
    bool silent;             /* sends neither entries nor heartbeats: others may do better */
    octo_time_ns serves_at;  /* when it last got on with what waits to be committed */
    uint64_t progress;       /* how far it had come then */
    uint64_t in_transit;     /* This counts the signs of messages that arrive slowly. */
    struct octo_log_clock clock;
    uint32_t active_before; /* `active` of the interval before */
    struct octo_transfer transfer;
    struct octo_preferred preferred;
    struct octo_lease lease;
    struct octo_version_poll poll;
    struct octo_pile_poll pile;
    uint32_t asked_by;                       /* bit slot = that follower waits for a read index */
    struct octo_asked asked[OCTO_NODES_MAX]; /* [slot - 1] */
    struct octo_peer peers[OCTO_NODES_MAX];  /* [slot - 1] */
};

size_t octo_raft_bytes(const struct octo_config *config);

/* octo_raft_init, of a raft that is all zeros, takes octo_raft_bytes from arena; the node is
 * STARTING. The pointers are the node's and live as long. */
void octo_raft_init(struct octo_raft *raft, const struct octo_config *config, struct octo_wal *wal,
                    struct octo_snapshots *snapshots, struct octo_arena *arena);

/* octo_raft_start makes a follower of a STARTING node whose wal is READY. `members` are those of
 * the state, which is as of *applied; that pointer is the node's, too. */
void octo_raft_start(struct octo_raft *raft, struct octo_step *step, uint64_t seed,
                     const struct octo_members *members, const octo_index *applied);

/* octo_raft_commit_recall takes what an earlier incarnation knew, right after octo_raft_start. */
void octo_raft_commit_recall(struct octo_raft *raft, const struct octo_commit_record *record);
/* octo_raft_commit_raise takes note that the log is committed up to an index that it holds. */
void octo_raft_commit_raise(struct octo_raft *raft, struct octo_step *step, octo_index commit);

/* octo_raft_halt ends all activity for good. */
void octo_raft_halt(struct octo_raft *raft, struct octo_step *step);

/* octo_raft_timer acts on the deadlines that have passed. */
void octo_raft_timer(struct octo_raft *raft, struct octo_step *step);

/* octo_raft_message takes a decoded message from another node of the cluster. RANGE or MALFORMED if
 * no correct peer sends such a thing: it is then without effect. */
enum octo_err octo_raft_message(struct octo_raft *raft, struct octo_step *step,
                                const struct octo_message *message) OCTO_MUST_USE;

/* octo_raft_receiving takes a RECEIVING event. */
void octo_raft_receiving(struct octo_raft *raft, struct octo_step *step, octo_node_id from);

/* octo_raft_propose appends an entry: index, term and log time are filled in, and a COMMAND becomes
 * TIMED where there is a log time. One that `frees` space finds room on a disk that is full for
 * others. NOT_LEADER, FULL or NO_SPACE if it was not appended; NOT_READY: this leader does not know
 * yet what time it is, or hands over. */
enum octo_err octo_raft_propose(struct octo_raft *raft, struct octo_step *step,
                                const struct octo_entry *command, bool frees) OCTO_MUST_USE;

/* octo_raft_confirm wants a confirm round that begins from now on and returns its number: when
 * raft->confirmed reaches that while this node leads in the same term, it led when this was called,
 * and a majority has told of itself since (octo_peer.told). For leaders. */
uint64_t octo_raft_confirm(struct octo_raft *raft);

/* octo_raft_transfer begins to hand over to a node, 0: to the best one. While the target has not
 * what the log held then, the leader goes on; then it appends nothing until the other one leads, or
 * transfer.to is 0 again: given up. RANGE, NOT_FOUND, NOT_CONNECTED, CANNOT_LEAD, FULL as event.h
 * says. For leaders. */
enum octo_err octo_raft_transfer(struct octo_raft *raft, struct octo_step *step,
                                 octo_node_id to) OCTO_MUST_USE;

/* octo_raft_stand stands for election now, by pre-vote where that is on. NOT_LEADER: a leader was
 * heard of late; CANNOT_LEAD. Not for leaders. */
enum octo_err octo_raft_stand(struct octo_raft *raft, struct octo_step *step) OCTO_MUST_USE;

/* octo_raft_read_index: all that is committed by now is at or below it. octo_raft_read_round gives
 * the confirm round after which, and octo_raft_read_confirmed says whether, this node is known to
 * have led since it was asked: also without one, while it has a lease. For leaders. */
octo_index octo_raft_read_index(const struct octo_raft *raft);
uint64_t octo_raft_read_round(struct octo_raft *raft, octo_time_ns now);
bool octo_raft_read_confirmed(struct octo_raft *raft, uint64_t round, octo_time_ns now);

/* octo_raft_leased: no other node leads a later term, as long as clocks keep their bound. */
bool octo_raft_leased(const struct octo_raft *raft, octo_time_ns now);

/* octo_raft_read_can: whether this follower can ask its leader for a read index.
 * octo_raft_read_ask wants it to be asked from now on: when raft->asking.answered reaches the
 * number that it returns, raft->asking.index is what the state has to hold. octo_raft_read_lost:
 * that will not come about; ask elsewhere. */
bool octo_raft_read_can(const struct octo_raft *raft, const struct octo_step *step);
uint64_t octo_raft_read_ask(struct octo_raft *raft);
bool octo_raft_read_lost(struct octo_raft *raft, const struct octo_step *step);

/* octo_raft_confirm_waits: a confirm round is wanted, and none is under way: the next step begins
 * it. */
bool octo_raft_confirm_waits(const struct octo_raft *raft);

/* octo_raft_tell says what this node tells a leader of itself, but for the round: peers[i].told of
 * the leader's own place. */
void octo_raft_tell(const struct octo_raft *raft, const struct octo_step *step,
                    struct octo_confirm_response *told);

/* octo_raft_members_settle: the state, which is as of *applied now or before the next
 * octo_raft_advance, has these members. octo_raft_members_entry reads those that an entry brings;
 * false: it brings none. octo_raft_members_follow takes up what the log says: after every event,
 * and after an entry was appended that is to count at once. */
void octo_raft_members_settle(struct octo_raft *raft, struct octo_step *step,
                              const struct octo_members *members);
bool octo_raft_members_entry(const struct octo_entry *entry, struct octo_members *members);
void octo_raft_members_follow(struct octo_raft *raft, struct octo_step *step);

/* octo_raft_removed: by what is applied that id is no member, and never will be.
 * octo_raft_succeeded: by `members` a later node has the slot of this one. */
bool octo_raft_removed(const struct octo_raft *raft, octo_node_id id);
bool octo_raft_succeeded(const struct octo_raft *raft, const struct octo_members *members);

/* octo_raft_members_leave: a leader that votes no more hands over, or steps down if nobody takes
 * it. After every event until it leads no more. */
void octo_raft_members_leave(struct octo_raft *raft, struct octo_step *step);

/* octo_raft_caught_up: whether a learner is near enough to this leader to vote: its last round took
 * no longer than an election time-out, nor does the present one, and it still responds. */
bool octo_raft_caught_up(const struct octo_raft *raft, uint32_t slot, octo_time_ns now);

/* octo_raft_responsive returns the set of this leader and of the members that have responded within
 * an election timeout and have not reported a bad disk since then. If `round` is not 0, they must
 * also have answered that confirm round or a later one. octo_raft_eligible returns the members
 * that can lead, as far as this leader knows. */
uint32_t octo_raft_responsive(const struct octo_raft *raft, octo_time_ns now, uint64_t round);
uint32_t octo_raft_eligible(const struct octo_raft *raft);

/* octo_raft_outdated: the members, as bits, that may be of the first release for all that this
 * leader knows. They read no entries but NOOP and COMMAND. */
uint32_t octo_raft_outdated(const struct octo_raft *raft);

/* octo_raft_told_memory returns a peer's capacity for the state machine's memory, in bytes. */
uint64_t octo_raft_told_memory(const struct octo_confirm_response *told);

/* octo_raft_all_report returns true if this node leads, and it and every other member, including
 * learners, have reported at least this OCTO_FORMATS_* level in answer to confirm round `round` or
 * a later one. An earlier answer may come from code that has been replaced since. */
bool octo_raft_all_report(const struct octo_raft *raft, uint32_t formats, uint64_t round);

/* octo_raft_poll_begin starts a new poll of the members' versions, and octo_raft_poll_send asks
 * those that have become ready for the question. Both are for leaders. */
void octo_raft_poll_begin(struct octo_raft *raft);
void octo_raft_poll_send(struct octo_raft *raft, struct octo_step *step);

/* This is the state of the current poll. The sets contain only other members. */
struct octo_poll_result {
    uint32_t silent;          /* These have not answered yet. */
    uint32_t unversioned;     /* These run a release that reports no version. */
    uint32_t lowest, highest; /* This is the range of the versions, including the leader's. */
    bool deferred;
};

struct octo_poll_result octo_raft_poll_result(const struct octo_raft *raft, uint32_t own_version);

/* octo_raft_poll_below returns the other members that have reported a version below `version`. */
uint32_t octo_raft_poll_below(const struct octo_raft *raft, uint32_t version);

/* octo_raft_time is log time by now (`now` on the node's clock) at a leader whose log time runs;
 * else 0. */
octo_time_ns octo_raft_time(const struct octo_raft *raft, octo_time_ns now);

/* octo_raft_installed: the state is that of the snapshot at `position`, which a leader has sent and
 * which is durable here: the log goes on from there, and all up to there is committed. */
void octo_raft_installed(struct octo_raft *raft, struct octo_step *step,
                         const struct octo_position *position);

/* octo_raft_advance follows what has become durable: sends the promises that waited for it, elects,
 * commits. After every event. */
void octo_raft_advance(struct octo_raft *raft, struct octo_step *step);

/* octo_raft_send sends what the leader owes its followers and sets the step's deadline. After
 * octo_raft_advance, so that messages carry the newest commit index. */
void octo_raft_send(struct octo_raft *raft, struct octo_step *step);

/* octo_raft_limits adds what one step can emit at most. */
void octo_raft_limits(const struct octo_config *config, uint64_t *items, uint64_t *bytes);

/* octo_raft_check asserts the invariants of a started node. */
void octo_raft_check(const struct octo_raft *raft);
/* octo_raft_state_check adds the invariants that are too slow to check at every step. */
void octo_raft_state_check(const struct octo_raft *raft, octo_time_ns now);

#endif
