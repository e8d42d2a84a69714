/* A node's data structures. Private to node.c and the other files of kernel/node/. */
#ifndef OCTO_KERNEL_NODE_STATE_H
#define OCTO_KERNEL_NODE_STATE_H

#include "kernel/node.h"
#include "kernel/raft/raft.h"
#include "kernel/node/sessions.h"
#include "kernel/snapshot/snapshot.h"
#include "kernel/base/step.h"
#include "kernel/wal/wal.h"

struct octo_proposals;
struct octo_read;

/* A pending request for a leadership transfer. */
struct octo_handover {
    uint64_t id;     /* 0: none is pending */
    octo_node_id to; /* 0: any node */
    octo_term term;  /* the term in which this node led */
    octo_time_ns until;
};

/* A membership change waits here while the leader probes the members. */
struct octo_change_probe {
    uint64_t token; /* This is 0 if no change waits. */
    octo_term term;
    uint64_t round; /* The members must answer this confirm round or a later one. */
    octo_time_ns asked_at, until;
    uint32_t moved; /* This is the set with the member of a MOVE, and otherwise empty. */
    bool forced;
    struct octo_members next;
};

/* This is the work of applying since the host last had a chance to do something else. */
struct octo_apply_work {
    octo_time_ns began; /* This is the time of the step in which the count began. */
    uint64_t bytes, keys;
    octo_time_ns took_ns;
    bool spent; /* A limit is reached. */
};

/* This is a leader's progress towards a VERSION entry (versions.c). */
struct octo_upgrade {
    octo_time_ns poll_until;
    octo_time_ns wait_until; /* A new leader waits this long for its first poll; 0: it is over. */
    octo_index index;        /* This is the last VERSION entry that it appended in this term. */
    octo_term sought_in;     /* In this term, it had no recorded version, */
    octo_index first;        /* and found no VERSION entry before this index. */
    bool awaited;            /* It is waiting now. */
    bool yielded;            /* It has tried to hand over in this poll. */
    bool requested;          /* The rest is as in struct octo_node_versions. */
    enum octo_err outcome;
    uint32_t blocking;
};

/* This concerns the entry in which an earlier process died (apply_crash.c). */
struct octo_crash {
    volatile struct octo_apply_record *record; /* This is the host's, or NULL. */
    octo_index index;                          /* This is 0 if there is no such entry. */
    enum {
        OCTO_CRASH_STAGE_REPLAYING = 1,
        OCTO_CRASH_STAGE_SAVING,
        OCTO_CRASH_STAGE_WAITING, /* The node does not know yet that the entry is committed. */
        OCTO_CRASH_STAGE_RETRYING,
    } stage;
};

struct octo_node {
    struct octo_config config;
    struct octo_limits limits;   /* in force before the first entry; later: octo_sessions_limits */
    struct octo_limits wanted;   /* the limits that exceed this node's capacity, if `unfit` */
    bool unfit;                  /* the node halted for lack of capacity */
    struct octo_members members; /* as of `applied`; during a restore, the snapshot's */
    struct octo_raft raft;
    struct octo_wal *wal; /* these pointers stay within the block (K2) */
    struct octo_snapshots *snapshots;
    struct octo_sessions *sessions;
    uint8_t *machine_memory;
    struct octo_machine_context machine;
    octo_index applied;
    struct octo_apply_work work;
    struct octo_crash crash;
    uint64_t seed;
    struct octo_commit_record recalled; /* The BOOT event brought this. */
    octo_time_ns now;                   /* of the last event */
    octo_time_ns deadline; /* of the last full step; 0: the next step must be a full one */
    octo_time_ns time_at;  /* when machine.time last rose */
    uint64_t next_op;      /* id of the next disk operation */
    struct octo_directory directory;
    bool booted;
    uint32_t probes[OCTO_MARK_COUNT];
    struct octo_proposals *proposals; /* request.c */
    uint64_t limits_round;     /* confirm round that tells whether the limits may rise; 0: none */
    octo_index limits_index;   /* of the last LIMITS entry that this leader appended */
    octo_time_ns limits_after; /* when to ask again */
    octo_time_ns limits_asked; /* when that round was requested */
    uint64_t change_token;     /* token of the membership change in progress; 0: none */
    octo_term led;             /* the term that this node led when the last step ended; 0: none */
    struct octo_read *reads;   /* a ring of waiting reads, in arrival order */
    uint32_t reads_first;
    uint32_t reads_count;
    bool reads_follow;         /* this node is a follower, and they await the leader's read index */
    octo_index snapshot_asked; /* a snapshot up to at least this index is requested */
    octo_index snapshot_shared;        /* Every node takes a snapshot at this entry. */
    octo_time_ns snapshot_waits_until; /* This is 0 unless that waits for a transfer. */
    octo_index snapshot_next;          /* octo_node_snapshot_next as last computed */
    struct octo_handover handover;
    struct octo_change_probe probe;
    struct octo_version_state version;
    struct octo_upgrade upgrade;
    struct {
        uint64_t log_bytes, log_slots;
    } released; /* The host has been told of these streams up to here (release.c). */
};

/* log_time.c.
 * - octo_node_time_apply advances log time to that of the entry about to be applied, and calls the
 *   state machine if its timer is due.
 * - octo_node_time_set sets log time from a snapshot.
 * - octo_node_time_tick runs at the end of a full step. It proposes an entry if the timer is due
 *   and none is in flight, or sets a deadline.
 * - octo_node_time_ask returns the context for a query. */
void octo_node_time_apply(struct octo_node *node, struct octo_step *step,
                          const struct octo_entry *entry);
void octo_node_time_set(struct octo_node *node, const struct octo_step *step, octo_time_ns time);
void octo_node_time_tick(struct octo_node *node, struct octo_step *step);
struct octo_machine_context octo_node_time_ask(const struct octo_node *node);

/* The outcome of a command. */
struct octo_outcome {
    enum octo_err status;
    const uint8_t *result;
    uint32_t size;
};

/* octo_node_apply applies committed entries, a page at a time; only `applied` tracks its progress.
 * ROOM_SESSIONS, ROOM_RESULTS, ROOM_MEMORY: the limits rise above this node's capacity, and it must
 * halt. APPLY: the state machine has failed, with the same consequence. */
enum octo_err octo_node_apply(struct octo_node *node, struct octo_step *step) OCTO_MUST_USE;

/* octo_node_crash_boot takes the host's record, and octo_node_crash_start reads it once the log is
 * ready. octo_node_crash_follow runs after applying, while crash.index is set. */
void octo_node_crash_boot(struct octo_node *node, volatile struct octo_apply_record *record);
void octo_node_crash_start(struct octo_node *node, struct octo_step *step);
void octo_node_crash_follow(struct octo_node *node, struct octo_step *step);

/* octo_node_crash_holds returns true while the next entry must not be applied. */
static inline bool octo_node_crash_holds(const struct octo_node *node)
{
    return node->applied + 1 == node->crash.index && node->crash.stage != OCTO_CRASH_STAGE_RETRYING;
}

/* octo_node_apply_at returns the time at which the node wants to go on applying. */
static inline octo_time_ns octo_node_apply_at(const struct octo_node *node)
{
    return octo_node_crash_holds(node) ? OCTO_NEVER : node->now + node->work.spent;
}

/* octo_node_stopwatch reads the host's stopwatch, or returns 0 if the node has none. */
static inline octo_time_ns octo_node_stopwatch(const struct octo_node *node,
                                               const struct octo_step *step)
{
    const struct octo_effects *effects = step->effects;

    return node->config.apply_ns_max != 0 ? effects->stopwatch(effects->stopwatch_context) : 0;
}

/* octo_node_kept turns the verdict on a command that is not to be applied into its outcome. A kept
 * result is copied. */
struct octo_outcome octo_node_kept(struct octo_step *step, enum octo_session_verdict verdict,
                                   const uint8_t *result, uint32_t size);

/* These size and initialize the table of proposals that octo_node_request keeps. */
size_t octo_node_proposals_bytes(const struct octo_config *config);
void octo_node_proposals_init(struct octo_node *node, struct octo_arena *arena);

/* octo_node_request and octo_node_session handle those events. octo_node_refuse traces an invalid
 * event. */
void octo_node_request(struct octo_node *node, struct octo_step *step,
                       const struct octo_event *event);
void octo_node_session(struct octo_node *node, struct octo_step *step,
                       const struct octo_event *event);
void octo_node_refuse(struct octo_step *step, enum octo_err err, enum octo_event_kind event);

/* octo_node_limits_consider has a leader raise the limits when every node has the capacity. */
void octo_node_limits_consider(struct octo_node *node, struct octo_step *step);

/* octo_node_version_judge returns OLD_MACHINE if the code cannot apply a VERSION entry, and
 * octo_node_version_apply applies one. octo_node_upgrade takes an UPGRADE event.
 * octo_node_versions_consider runs after applying, if config.versions is set. */
enum octo_err octo_node_version_judge(struct octo_node *node, const struct octo_step *step,
                                      const struct octo_entry *entry) OCTO_MUST_USE;
void octo_node_version_apply(struct octo_node *node, struct octo_step *step,
                             const struct octo_entry *entry);
void octo_node_upgrade(struct octo_node *node, const struct octo_step *step);
void octo_node_versions_consider(struct octo_node *node, struct octo_step *step);

/* octo_node_change handles a MEMBERS event, and octo_node_members_apply a MEMBERS entry.
 * octo_node_members_consider runs after applying, and continues a change on the leader: it finishes
 * a joint configuration, answers the request, and steps down if it is no longer a voter. */
void octo_node_change(struct octo_node *node, struct octo_step *step,
                      const struct octo_event *event);
void octo_node_members_apply(struct octo_node *node, struct octo_step *step,
                             const struct octo_entry *entry);
void octo_node_members_consider(struct octo_node *node, struct octo_step *step);

/* octo_node_snapshot_boot finds the snapshot that the log continues from, and passes it to the
 * waiting log. octo_node_snapshot_follow handles a new current snapshot: the log before it may be
 * compacted, except for entries that slow followers may need or that are not applied yet.
 * octo_node_snapshot_next returns the index of the next scheduled snapshot; a step applies no
 * further. octo_node_snapshot_consider takes a snapshot if one is due. It sets machine.failure if
 * `compact` fails, and the node must then halt at once. */
void octo_node_snapshot_boot(struct octo_node *node, struct octo_step *step);
void octo_node_snapshot_follow(struct octo_node *node, struct octo_step *step);
octo_index octo_node_snapshot_next(struct octo_node *node, const struct octo_step *step);
void octo_node_snapshot_consider(struct octo_node *node, struct octo_step *step);

/* octo_node_release names a piece of unused memory in the effects, if there is one. */
void octo_node_release(struct octo_node *node, struct octo_step *step);

/* octo_node_transfer and octo_node_campaign handle those events. octo_node_lead_follow answers a
 * transfer request when the transfer ends. */
void octo_node_transfer(struct octo_node *node, struct octo_step *step,
                        const struct octo_event *event);
void octo_node_campaign(struct octo_node *node, struct octo_step *step,
                        const struct octo_event *event);
void octo_node_lead_follow(struct octo_node *node, struct octo_step *step);

/* octo_node_read handles a READ event. octo_node_reads_follow answers the reads that this step has
 * unblocked, and reports a loss of leadership. It runs after everything that may change the
 * role. */
size_t octo_node_reads_bytes(const struct octo_config *config);
void octo_node_reads_limits(const struct octo_config *config, uint64_t *items);
void octo_node_reads_init(struct octo_node *node, struct octo_arena *arena);
void octo_node_read(struct octo_node *node, struct octo_step *step, const struct octo_event *event);
void octo_node_reads_follow(struct octo_node *node, struct octo_step *step);
void octo_node_reads_check(const struct octo_node *node);

#endif
