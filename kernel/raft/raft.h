/* One node's part in consensus: leader election and commitment. This is Raft (Ongaro & Ousterhout
 * 2014; "thesis" is Ongaro 2014), with one file per message type.
 *
 * This header is private to kernel/. The WAL holds the term, the vote and the log; the state here
 * is volatile. Votes and acknowledgements wait here until the WAL reports their data durable (K3):
 *
 *     event ──> handler ──> WAL (memory) ┄┄ disk ┄┄> durable ──> octo_raft_advance ──> message */
#ifndef OCTO_KERNEL_RAFT_RAFT_H
#define OCTO_KERNEL_RAFT_RAFT_H

#include "kernel/snapshot/queries.h"
#include "kernel/base/step.h"
#include "kernel/wal/wal.h"
#include "kernel/wire/wire.h"

/* How the leader sends to one peer (thesis 10.2.1). */
enum octo_peer_mode {
    OCTO_PEER_PROBE = 1,     /* looking for the last common entry: one message at a time */
    OCTO_PEER_REPLICATE = 2, /* pipelining up to inflight_max messages from `next` on */
    OCTO_PEER_SNAPSHOT = 3,  /* the log no longer has the entries that it needs */
};

/* The snapshot transfer to one peer. */
struct octo_peer_snapshot {
    octo_index index;     /* 0: none yet */
    uint64_t offset;      /* first byte that the peer lacks, as last reported */
    uint64_t told_round;  /* heartbeat round of that report */
    uint32_t had;         /* how often the peer has received the whole file */
    bool told;            /* it has reported its progress */
    bool refuses;         /* it closed its window and has stored nothing since */
    uint8_t setbacks;     /* how often it lost stored data; at most UINT8_MAX */
    uint64_t space_end;   /* end of its receive window */
    uint64_t next;        /* the first byte that was not sent yet */
    uint64_t sent_round;  /* round in which the last chunk was sent */
    uint64_t again;       /* start of the range to resend, [again, again_end) */
    uint64_t again_end;   /* all gaps before this offset have been detected */
    uint64_t again_round; /* round in which that range was set */
};

struct octo_peer {
    /* The struct has 256 bytes, so indexing needs only a shift. */
    alignas(64) octo_node_id id; /* the slot's member; 0 if it had none in this term */
    enum octo_peer_mode mode;
    octo_index match;  /* its log matches ours and is durable up to here */
    octo_index stored; /* likewise, but stored (octo_wal_stored), as last reported */
    octo_index next;   /* first entry to send; above match, at most last + 1 */
    octo_time_ns sent_at;
    octo_index sent_commit;  /* commit index in the latest append request */
    octo_time_ns heard_at;   /* time of its last response in this term, or 0 */
    uint32_t inflight_first; /* ring with the last index of each message in flight */
    uint32_t inflight_count;
    struct octo_peer_snapshot snapshot; /* SNAPSHOT */
    uint64_t probe_round;               /* round of the probe */
    octo_index probe_last;              /* PROBE: last index that the probe carried */
    bool probe_sent;    /* PROBE, SNAPSHOT: wait for the answer or for the next heartbeat */
    bool heard;         /* it has responded since the last heartbeat round */
    bool heartbeat_due; /* send it a heartbeat in this step */
    bool near;          /* its last catch-up round took at most an election timeout */
    /* Its response to the latest confirm round that it answered in this term. `formats` is 0 if
     * there is none yet. */
    struct octo_confirm_response told;
    octo_time_ns told_at;  /* when that response arrived */
    bool unable;           /* it says that it cannot lead */
    uint16_t standing_age; /* heartbeat rounds answered since its last STANDING */
    uint32_t priority;     /* its configured priority, as reported */
    /* The log ended here when the peer no longer needed the snapshot that it was sent. */
    octo_index installed_last;
    /* A learner catches up in rounds (thesis 4.2.1). A round ends when it reaches `chased`, which
     * was the log's last index when the round began. */
    octo_index chased;
    octo_time_ns chased_at;
    uint64_t match_round; /* round in which `match` last rose */
    octo_index forgotten; /* if not 0, the peer was rolled back from this `match` */
};

/* A leader's log time: it was `time` when the leader's monotonic clock showed `at`. */
struct octo_log_clock {
    bool runs;
    octo_time_ns time;
    octo_time_ns at;
    octo_time_ns behind;      /* It has this much to catch up from `at` on. */
    octo_time_ns young_until; /* It has started from the wall clocks, and may jump until then. */
    /* A peer that answers confirm round `round`, or a later one, is owed a LOG_TIME. */
    uint64_t round;
    octo_time_ns round_at;
    uint32_t owed;
    /* Unless it is 0, this round checks whether the wall clocks disagree with log time. */
    uint64_t dispute_round;
    octo_time_ns disputed_at;
    /* Until log time runs, only responses to rounds after `doubted` count. None of them is older
     * than asked_at. */
    octo_time_ns asked_at;
    uint64_t doubted;
    uint32_t doubts;
};

/* The log time that a node has learned in `term`, when its monotonic clock showed `at`. */
struct octo_carried_time {
    octo_term term; /* 0: it has learned none since it booted */
    octo_time_ns time;
    octo_time_ns at;
};

/* A leadership transfer (transfer.c). */
struct octo_transfer {
    octo_node_id to;      /* target; 0 if no transfer is in progress */
    octo_time_ns until;   /* deadline for the transfer */
    octo_index watermark; /* appends stop once the target has reached this index */
    octo_time_ns sent_at; /* when TIMEOUT_NOW was last sent; 0: not yet */
    enum octo_err failed; /* why the last transfer was abandoned */
};

/* A lease lets a leader answer reads without a confirm round (lease.c). All times except `clock`
 * are on the leader's clock. */
#define OCTO_LEASE_ROUNDS 8u /* responses to older rounds are ignored */

struct octo_lease_sample {
    octo_time_ns clock; /* what the peer's clock showed */
    octo_time_ns asked; /* it was read between `asked` and `heard`; heard 0: no sample */
    octo_time_ns heard;
};

struct octo_lease_peer {
    octo_time_ns until; /* the peer votes for no other node before this time */
    uint64_t round;     /* latest round that it has answered */
    struct octo_lease_sample older;
    struct octo_lease_sample newer;
};

struct octo_lease {
    uint64_t round; /* latest round requested in this term */
    octo_time_ns asked_at[OCTO_LEASE_ROUNDS];
    bool ended; /* ended for this term, because TIMEOUT_NOW was sent */
    struct octo_lease_peer peers[OCTO_NODES_MAX]; /* [slot - 1] */
};

/* A follower's read index request to its leader (read_index.c). */
struct octo_asking {
    uint64_t number;   /* number of the latest request */
    uint64_t answered; /* latest answered request; equals `number` if none is pending */
    octo_index index;  /* read index in that response */
    bool due;          /* send another request once none is pending */
    octo_time_ns begun;
    octo_time_ns asked; /* time of the last send; 0: not yet sent to this leader */
    octo_time_ns deaf_until;
};

/* A read index request that waits at the leader. */
struct octo_asked {
    uint64_t number;
    uint64_t round; /* confirm round that it waits for */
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

/* The node that a leader would transfer leadership to because of its priority. */
struct octo_preferred {
    octo_node_id id; /* 0: none */
    octo_time_ns since;
    octo_index commit; /* at the last heartbeat; a peer that has reached it is up to date */
};

struct octo_raft {
    const struct octo_config *config; /* owned by the node, in its block */
    struct octo_wal *wal;             /* likewise */
    struct octo_snapshots *snapshots; /* likewise */
    octo_index *inflight;             /* a ring of inflight_max for each peer */
    uint32_t slot;                    /* this node's */
    uint64_t random;                  /* state of the election jitter (K6) */

    const octo_index *applied;   /* the node's */
    struct octo_members members; /* latest membership, used for all quorums */
    struct octo_members settled; /* as of `applied` */
    bool stands;                 /* this node is a voter in either, or in an entry between them */
    uint8_t blocked;             /* candidates refused for a stale log since it last had a leader */
    uint8_t outranked;           /* the same, since its commit index last rose */
    uint8_t sat_out;             /* election timeouts skipped since it last had a leader */
    struct octo_position members_seen; /* the log was scanned for memberships up to here */

    enum octo_role role;
    octo_node_id leader; /* of the present term, 0 if unknown */
    octo_index commit;
    /* Every leader of this or a later term holds the entries up to this index. It is 0, or an index
     * that the log has, and may be above `commit` after a boot. */
    octo_index known_commit;
    enum octo_err fatal; /* If this is not OK, the node halts in this step. */
    octo_index durable;  /* octo_wal_durable at the last check */
    octo_index stored;   /* octo_wal_stored at the last check */

    /* Followers and candidates. */
    octo_time_ns election_at;  /* when to campaign */
    octo_time_ns bound_until;  /* end of an earlier incarnation's promise (lease.c); 0: over */
    octo_time_ns leader_heard; /* when the leader's last message came */
    octo_node_id grant_to;     /* gets our vote of this term once that is durable; 0: none */
    uint32_t grants;           /* candidates: slots that granted a (pre-)vote in this round */
    uint32_t yields;           /* elections in a row that were left to nodes with better disks */
    /* Campaigns, lost leaderships and premature pre-votes since the last commit. */
    uint32_t in_vain;
    uint32_t handed_in_vain;  /* transfers to this node since it last committed as a leader */
    octo_time_ns declines_to; /* It declines further transfers until this time, */
    uint64_t declines_for;    /* or until it has heard this many more heartbeats. */
    octo_term led;            /* the last term that it has led since its boot; 0: none */
    octo_term refused_in;     /* the last such term in which it was refused a pre-vote */
    octo_time_ns fast_until;  /* It takes its clock for fast until this time (pre_vote.c). */
    uint32_t awaited_by; /* These slots were refused a pre-vote during this election timeout. */
    uint32_t awaited_twice;
    bool too_soon;         /* PRE_CANDIDATE: this round was counted in in_vain */
    bool requests_unsent;  /* CANDIDATE: its vote for itself is not durable yet */
    bool handed;           /* CANDIDATE: it campaigns because of a transfer */
    enum octo_cause cause; /* reason for its last campaign */

    /* Follower of `leader` in this term. */
    octo_index verified; /* our log equals the leader's up to here */
    octo_index acked;    /* highest index reported to the leader as durable */
    octo_index told;     /* highest index reported to the leader as stored */
    uint64_t round;      /* follower: the latest seen; leader: the present heartbeat round */
    struct octo_position receiving; /* the snapshot that the leader sends; index 0: none */
    uint64_t receiving_content;     /* its content, if it comes as CHUNK_REQUESTs; else 0 */
    uint64_t snapshot_acked;        /* progress last reported to the leader */
    bool snapshot_ack_due;          /* the leader awaits a response even without progress */
    bool ack_due;                   /* the leader awaits an answer although `acked` has not risen */
    bool crowded;                   /* the last append failed for lack of space in memory */
    uint64_t confirm_asked;   /* the confirm round that the leader awaits an answer to; 0: none */
    octo_time_ns standing_at; /* when to send the next STANDING message */
    struct octo_asking asking;
    bool told_unable;              /* it has reported, or will report, that it cannot lead */
    uint64_t log_end_number;       /* This identifies the incarnation in requests for LOG_END. */
    octo_time_ns log_end_at;       /* The next such request is not sent before this time. */
    octo_time_ns receiving_at;     /* The same holds for the next report of a message in transit. */
    octo_term leader_version_term; /* The leader of this term has told its version. */
    uint32_t leader_version;
    bool withholds; /* See struct octo_node_versions. A follower then asks not to be made leader. */

    /* Leader. */
    octo_time_ns heartbeat_at;
    octo_time_ns quorum_at;
    uint32_t active;         /* slots heard from since the last quorum check */
    bool count_due;          /* a match or our durable index rose: commit may follow */
    octo_index term_first;   /* index of this term's first entry, even if not yet appended */
    uint64_t confirm_round;  /* the latest confirm round that was begun in this term; 0: none */
    uint64_t confirmed;      /* a majority has answered this one, or a later one */
    octo_time_ns confirm_at; /* when the latest confirm round began */
    bool confirm_due;        /* begin another round once none is in progress */
    bool confirm_lost;       /* replace the round in progress with a new one at once */
    /* It sends neither entries nor heartbeats, so that another node can take over (yield.c). */
    bool silent;
    octo_time_ns serves_at; /* when it last made progress toward a commit */
    uint64_t progress;      /* its measure of progress at that time */
    uint64_t in_transit;    /* This counts the signs of messages that arrive slowly. */
    struct octo_log_clock clock;
    struct octo_carried_time carried;
    uint32_t active_before; /* `active` of the interval before */
    struct octo_transfer transfer;
    struct octo_preferred preferred;
    struct octo_lease lease;
    struct octo_version_poll poll;
    struct octo_pile_poll pile;
    uint32_t asked_by;                       /* slots of followers that wait for a read index */
    struct octo_asked asked[OCTO_NODES_MAX]; /* [slot - 1] */
    struct octo_peer peers[OCTO_NODES_MAX];  /* [slot - 1] */
};

size_t octo_raft_bytes(const struct octo_config *config);

/* octo_raft_init initializes a zeroed struct in the role STARTING, and takes octo_raft_bytes from
 * the arena. The pointers belong to the node and stay valid for its lifetime. */
void octo_raft_init(struct octo_raft *raft, const struct octo_config *config, struct octo_wal *wal,
                    struct octo_snapshots *snapshots, struct octo_arena *arena);

/* octo_raft_start makes a STARTING node a follower once its WAL is READY. `members` is the
 * membership as of *applied. The `applied` pointer also belongs to the node. */
void octo_raft_start(struct octo_raft *raft, struct octo_step *step, uint64_t seed,
                     const struct octo_members *members, const octo_index *applied);

/* octo_raft_commit_recall restores the commit index that an earlier incarnation knew. Call it right
 * after octo_raft_start. */
void octo_raft_commit_recall(struct octo_raft *raft, const struct octo_commit_record *record);
/* octo_raft_commit_raise takes note that the log is committed up to an index that it holds. */
void octo_raft_commit_raise(struct octo_raft *raft, struct octo_step *step, octo_index commit);

/* octo_raft_halt stops all activity permanently. */
void octo_raft_halt(struct octo_raft *raft, struct octo_step *step);

/* octo_raft_timer acts on the deadlines that have passed. */
void octo_raft_timer(struct octo_raft *raft, struct octo_step *step);

/* octo_raft_message handles a decoded message from another node of the cluster. A message that no
 * correct peer would send has no effect, and gives RANGE or MALFORMED. */
enum octo_err octo_raft_message(struct octo_raft *raft, struct octo_step *step,
                                const struct octo_message *message) OCTO_MUST_USE;

/* octo_raft_receiving takes a RECEIVING event. */
void octo_raft_receiving(struct octo_raft *raft, struct octo_step *step, octo_node_id from);

/* octo_raft_propose appends an entry and fills in its index, term and log time. A COMMAND becomes
 * TIMED if log time runs. An entry that `frees` space is accepted on a disk that is full for other
 * entries. The errors are NOT_LEADER, FULL, NO_SPACE, and NOT_READY while the leader waits for log
 * time to start or transfers leadership. */
enum octo_err octo_raft_propose(struct octo_raft *raft, struct octo_step *step,
                                const struct octo_entry *command, bool frees) OCTO_MUST_USE;

/* octo_raft_confirm requests a confirm round that begins after this call, and returns its number.
 * If raft->confirmed reaches that number in the same term, this node was the leader at the time of
 * the call, and a majority has reported its state since (octo_peer.told). Only leaders call it. */
uint64_t octo_raft_confirm(struct octo_raft *raft);

/* octo_raft_transfer starts a leadership transfer to a node, or to the best candidate if `to` is 0.
 * The leader keeps appending until the target reaches the index at which the log ends now. It then
 * appends nothing until the target leads, or the transfer is abandoned and transfer.to is 0 again.
 * event.h describes the errors RANGE, NOT_FOUND, NOT_CONNECTED, CANNOT_LEAD and FULL. Only leaders
 * call it. */
enum octo_err octo_raft_transfer(struct octo_raft *raft, struct octo_step *step,
                                 octo_node_id to) OCTO_MUST_USE;

/* octo_raft_stand starts an election now, with a pre-vote if that is enabled. It returns NOT_LEADER
 * if a leader was heard recently, or CANNOT_LEAD. Leaders must not call it. */
enum octo_err octo_raft_stand(struct octo_raft *raft, struct octo_step *step) OCTO_MUST_USE;

/* These functions are for leaders:
 * - octo_raft_read_index returns an index at or above every committed entry.
 * - octo_raft_read_round returns the confirm round that a new read must wait for.
 * - octo_raft_read_confirmed returns true once that round, or a lease, proves that this node was
 *   still the leader after the read arrived. */
octo_index octo_raft_read_index(const struct octo_raft *raft);
uint64_t octo_raft_read_round(struct octo_raft *raft, octo_time_ns now);
bool octo_raft_read_confirmed(struct octo_raft *raft, uint64_t round, octo_time_ns now);

/* octo_raft_leased returns true if this node holds a lease: no other node leads a later term,
 * provided that clock drift stays within its bound. */
bool octo_raft_leased(const struct octo_raft *raft, octo_time_ns now);

/* These functions are for followers:
 * - octo_raft_read_can returns true if the node can ask its leader for a read index.
 * - octo_raft_read_ask schedules a new request and returns its number. When raft->asking.answered
 *   reaches that number, raft->asking.index is the index that must be applied before the read.
 * - octo_raft_read_lost returns true if no response will come, so the read must go elsewhere. */
bool octo_raft_read_can(const struct octo_raft *raft, const struct octo_step *step);
uint64_t octo_raft_read_ask(struct octo_raft *raft);
bool octo_raft_read_lost(struct octo_raft *raft, const struct octo_step *step);

/* octo_raft_confirm_waits returns true if a confirm round is due and none is in progress. The next
 * step then begins one. */
bool octo_raft_confirm_waits(const struct octo_raft *raft);

/* octo_raft_tell fills in this node's confirm response, except for the round. A leader uses it in
 * place of peers[i].told for its own slot. */
void octo_raft_tell(const struct octo_raft *raft, const struct octo_step *step,
                    struct octo_confirm_response *told);

/* Membership:
 * - octo_raft_members_settle sets the membership as of *applied. That index may also be updated
 *   later, but before the next octo_raft_advance.
 * - octo_raft_members_entry decodes the membership in an entry, and returns false if it has none.
 * - octo_raft_members_follow adopts the log's latest membership. Call it after every event, and
 *   after appending an entry that must take effect at once. */
void octo_raft_members_settle(struct octo_raft *raft, struct octo_step *step,
                              const struct octo_members *members);
bool octo_raft_members_entry(const struct octo_entry *entry, struct octo_members *members);
void octo_raft_members_follow(struct octo_raft *raft, struct octo_step *step);

/* octo_raft_removed returns true if the applied membership shows that this id is not a member and
 * never will be. octo_raft_succeeded returns true if `members` gives this node's slot to a newer
 * node. */
bool octo_raft_removed(const struct octo_raft *raft, octo_node_id id);
bool octo_raft_succeeded(const struct octo_raft *raft, const struct octo_members *members);

/* octo_raft_members_leave makes a leader that is no longer a voter transfer leadership, or step
 * down if the transfer fails. Call it after every event until the node is no longer the leader. */
void octo_raft_members_leave(struct octo_raft *raft, struct octo_step *step);

/* octo_raft_caught_up returns true if a learner is close enough to this leader to become a voter:
 * it still responds, and neither its last catch-up round nor the current one has exceeded an
 * election timeout. */
bool octo_raft_caught_up(const struct octo_raft *raft, uint32_t slot, octo_time_ns now);

/* octo_raft_responsive returns the set of this leader and of the members that have responded within
 * an election timeout and have not reported a bad disk since then. If `round` is not 0, they must
 * also have answered that confirm round or a later one. octo_raft_eligible returns the members
 * that can lead, as far as this leader knows. */
uint32_t octo_raft_responsive(const struct octo_raft *raft, octo_time_ns now, uint64_t round);
uint32_t octo_raft_eligible(const struct octo_raft *raft);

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

/* octo_raft_time returns the log time at `now`, which is a time on the node's clock. It returns 0
 * unless this node is a leader whose log time runs. */
octo_time_ns octo_raft_time(const struct octo_raft *raft, octo_time_ns now);

/* octo_raft_time_reached returns the first time on the node's clock at which octo_raft_time gives
 * at least `time`. Log time must run, and must not have passed `time`. */
octo_time_ns octo_raft_time_reached(const struct octo_raft *raft, octo_time_ns time);

/* octo_raft_clock_judge tells a leader whether it can honour an absolute time. It returns OK,
 * CLOCK_SKEW, or NOT_READY while it asks its peers for their clocks. */
enum octo_err octo_raft_clock_judge(struct octo_raft *raft,
                                    const struct octo_step *step) OCTO_MUST_USE;

/* octo_raft_installed is called when the leader's snapshot at `position` is loaded and durable
 * here. The log continues from that position, and all entries up to it are committed. */
void octo_raft_installed(struct octo_raft *raft, struct octo_step *step,
                         const struct octo_position *position);

/* octo_raft_advance acts on newly durable state: it sends the votes and acknowledgements that
 * waited for it, and advances elections and the commit index. Call it after every event. */
void octo_raft_advance(struct octo_raft *raft, struct octo_step *step);

/* octo_raft_send sends the leader's pending messages to its followers, and sets the step's
 * deadline. Call it after octo_raft_advance, so that messages carry the newest commit index. */
void octo_raft_send(struct octo_raft *raft, struct octo_step *step);

/* octo_raft_limits adds the maximum number of effects and bytes that one step can emit. */
void octo_raft_limits(const struct octo_config *config, uint64_t *items, uint64_t *bytes);

/* octo_raft_check asserts the invariants of a started node. */
void octo_raft_check(const struct octo_raft *raft);
/* octo_raft_state_check adds the invariants that are too slow to check at every step. */
void octo_raft_state_check(const struct octo_raft *raft, octo_time_ns now);

#endif
