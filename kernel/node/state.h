/* What a node is made of. Private to node.c and its parts, node_*.c. */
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

/* Somebody waits to hear of another leader. */
struct octo_handover {
    uint64_t id;     /* 0: nobody does */
    octo_node_id to; /* 0: whoever leads then */
    octo_term term;  /* of this node's lead */
    octo_time_ns until;
};

/* A membership change waits here while the leader probes the members. */
struct octo_change_probe {
    uint64_t token; /* This is 0 if no change waits. */
    octo_term term;
    uint64_t round; /* The members must answer this confirm round or a later one. */
    octo_time_ns asked_at, until;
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
    struct octo_limits wanted;   /* what this node has no room for, if that is why it halted */
    bool unfit;                  /* it is */
    struct octo_members members; /* as of `applied`; while a snapshot is restored, its */
    bool newer; /* an entry was applied that the first release cannot read; likewise */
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
    octo_time_ns deadline; /* of the last whole step; 0: the next one has to be whole */
    octo_time_ns time_at;  /* when machine.time last rose */
    uint64_t next_op;      /* id of the next disk operation */
    struct octo_directory directory;
    bool booted;
    uint32_t probes[OCTO_MARK_COUNT];
    struct octo_proposals *proposals; /* request.c */
    uint64_t limits_round;     /* confirm round that tells whether the limits may rise; 0: none */
    octo_index limits_index;   /* of the last LIMITS entry that this leader appended */
    octo_time_ns limits_after; /* when to ask again */
    octo_time_ns limits_asked; /* when that round was asked for */
    uint64_t change_token;     /* of the change of members that is under way; 0: nobody waits */
    octo_term led;             /* the term that this node led when the last step ended; 0: none */
    struct octo_read *reads;   /* a ring: those that wait, in the order in which they came */
    uint32_t reads_first;
    uint32_t reads_count;
    bool reads_follow;         /* they wait for the leader's read index: this node follows */
    octo_index snapshot_asked; /* a snapshot of at least this is wanted */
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

/* log_time.c. octo_node_time_apply: log time is that of an entry which is about to be applied;
 * calls the machine if that is due. octo_node_time_set: it is that of a snapshot.
 * octo_node_time_tick, at the end of a whole step: has an entry committed if the machine is due and
 * none is on its way, or says when to come back. octo_node_time_ask: what a query is told. */
void octo_node_time_apply(struct octo_node *node, struct octo_step *step,
                          const struct octo_entry *entry);
void octo_node_time_set(struct octo_node *node, const struct octo_step *step, octo_time_ns time);
void octo_node_time_tick(struct octo_node *node, struct octo_step *step);
struct octo_machine_context octo_node_time_ask(const struct octo_node *node);

/* What became of a command. */
struct octo_outcome {
    enum octo_err status;
    const uint8_t *result;
    uint32_t size;
};

/* octo_node_apply applies what is committed, a page at a time: `applied` alone says how far that
 * came (B26). ROOM_SESSIONS, ROOM_RESULTS, ROOM_MEMORY: the limits rise above what this node has
 * room for; it must halt. */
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

/* octo_node_kept turns the verdict on a command that is not to be applied into its outcome. A kept
 * result is copied. */
struct octo_outcome octo_node_kept(struct octo_step *step, enum octo_session_verdict verdict,
                                   const uint8_t *result, uint32_t size);

/* What octo_node_request remembers: its size, and its making. */
size_t octo_node_proposals_bytes(const struct octo_config *config);
void octo_node_proposals_init(struct octo_node *node, struct octo_arena *arena);

/* octo_node_request and octo_node_session take these events. octo_node_refuse traces that an event
 * made no sense. */
void octo_node_request(struct octo_node *node, struct octo_step *step,
                       const struct octo_event *event);
void octo_node_session(struct octo_node *node, struct octo_step *step,
                       const struct octo_event *event);
void octo_node_refuse(struct octo_step *step, enum octo_err err, enum octo_event_kind event);

/* octo_node_limits_consider has a leader raise the limits when every node has room for more. */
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

/* octo_node_change takes a MEMBERS event. octo_node_members_apply: so does an entry. _consider,
 * after what is committed was applied, has a leader go on with a change: a joint state is finished,
 * who asked is answered, and a leader that is no voter any more steps down. */
void octo_node_change(struct octo_node *node, struct octo_step *step,
                      const struct octo_event *event);
void octo_node_members_apply(struct octo_node *node, struct octo_step *step,
                             const struct octo_entry *entry);
void octo_node_members_consider(struct octo_node *node, struct octo_step *step);

/* octo_node_snapshot_boot finds the snapshot that the waiting log goes on from, and tells it.
 * octo_node_snapshot_follow takes up one that counts from now on: the log before it may go, but for
 * what slow followers may still want and what is not applied yet. octo_node_snapshot_next: of the
 * next one, if nothing calls for it before: a step applies no further. octo_node_snapshot_consider
 * takes a new one where that is due. */
void octo_node_snapshot_boot(struct octo_node *node, struct octo_step *step);
void octo_node_snapshot_follow(struct octo_node *node, struct octo_step *step);
octo_index octo_node_snapshot_next(struct octo_node *node, const struct octo_step *step);
void octo_node_snapshot_consider(struct octo_node *node, struct octo_step *step);

/* octo_node_release names a piece of unused memory in the effects, if there is one. */
void octo_node_release(struct octo_node *node, struct octo_step *step);

/* octo_node_transfer and octo_node_campaign take these events; octo_node_lead_follow answers the
 * first when it is over. */
void octo_node_transfer(struct octo_node *node, struct octo_step *step,
                        const struct octo_event *event);
void octo_node_campaign(struct octo_node *node, struct octo_step *step,
                        const struct octo_event *event);
void octo_node_lead_follow(struct octo_node *node, struct octo_step *step);

/* octo_node_read takes a READ event. octo_node_reads_follow answers the reads that waited for what
 * this step brought, and says that the node no longer leads: after all that may change its role. */
size_t octo_node_reads_bytes(const struct octo_config *config);
void octo_node_reads_limits(const struct octo_config *config, uint64_t *items);
void octo_node_reads_init(struct octo_node *node, struct octo_arena *arena);
void octo_node_read(struct octo_node *node, struct octo_step *step, const struct octo_event *event);
void octo_node_reads_follow(struct octo_node *node, struct octo_step *step);
void octo_node_reads_check(const struct octo_node *node);

/* As octo_raft_outdated; without wall clocks only what was applied shows that all were heard. */
static inline uint32_t octo_node_outdated(const struct octo_node *node)
{
    return node->newer ? 0 : octo_raft_outdated(&node->raft);
}

#endif
