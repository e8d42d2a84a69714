/* Events are the inputs of a node, and effects are its outputs.
 *
 * Both are plain data. A host passes one event to octo_node_step and executes the resulting effects
 * in order. It makes no decisions of its own. The simulator and the real node are two hosts for the
 * same kernel.
 */
#ifndef OCTO_KERNEL_EVENT_H
#define OCTO_KERNEL_EVENT_H

#include "kernel/base.h"
#include "kernel/trace.h"

OCTO_C_BEGIN

/* ---- Files and disk operations ------------------------------------------------------------- */

/* The table lists the kinds of file that a node uses. The kernel names a file by (kind, number),
 * and the host maps that to a path. */
#define OCTO_FILES(F)                                                             \
    F(IDENTITY, 1, "identity") /* the cluster and node that own the directory */  \
    F(VOTE, 2, "vote")         /* term and vote: two copies of two generations */ \
    F(MAIN, 3, "main")         /* the main copy of the log */                     \
    F(RECOVERY, 4, "recovery") /* the recovery copy of the log */                 \
    F(SNAPSHOT, 5, "snapshot")                                                    \
    F(COMMIT, 6, "commit") /* the commit index, which the host keeps for the kernel */

enum octo_file_kind {
    OCTO_FILE_NONE = 0,
#define OCTO_FILE_ENUM(name, value, text) OCTO_FILE_##name = (value),
    OCTO_FILES(OCTO_FILE_ENUM)
#undef OCTO_FILE_ENUM
};

struct octo_file {
    uint8_t kind;    /* enum octo_file_kind */
    uint32_t number; /* This numbers segments and snapshots. It is 0 for other kinds. */
};

/* The table lists the disk operations. vfs/vfs.h states the contract that a disk must follow. */
#define OCTO_DISK_OPS(D)                                                                         \
    /* READ reads `length` bytes at `offset`, or fewer at the end of the file. */                \
    D(READ, 1, "read")                                                                           \
    /* WRITE writes `length` bytes at `offset` and extends the file if necessary. */             \
    D(WRITE, 2, "write")                                                                         \
    /* SYNC (fdatasync) persists the writes that completed before it was submitted. */           \
    D(SYNC, 3, "sync")                                                                           \
    /* CREATE creates an empty file. It leaves an existing file unchanged. */                    \
    D(CREATE, 4, "create")                                                                       \
    /* DIR_SYNC persists the creates, renames and unlinks that completed before it. */           \
    D(DIR_SYNC, 5, "dirsync")                                                                    \
    D(UNLINK, 6, "unlink")                                                                       \
    /* RENAME renames `file` to `target`, which it replaces. */                                  \
    D(RENAME, 7, "rename")                                                                       \
    /* ALLOCATE reserves space for `length` bytes at `offset` and extends the file if necessary. \
     * Unwritten bytes read as zeros. It fails with NO_SPACE if the disk is full. */             \
    D(ALLOCATE, 8, "allocate")                                                                   \
    /* LIST returns the numbers of the files of file.kind, in ascending order from `offset` on.  \
     * Each is a u32. At most `length` bytes are returned, in the same way as for a READ. */     \
    D(LIST, 9, "list")

enum octo_disk_kind {
    OCTO_DISK_NONE = 0,
#define OCTO_DISK_ENUM(name, value, text) OCTO_DISK_##name = (value),
    OCTO_DISK_OPS(OCTO_DISK_ENUM)
#undef OCTO_DISK_ENUM
};

struct octo_disk_op {
    uint64_t id;  /* IDs are never reused within an incarnation (invariant K3). */
    uint8_t kind; /* enum octo_disk_kind */
    struct octo_file file;
    struct octo_file target; /* Only RENAME uses this. */
    uint64_t offset;         /* This is a byte offset, or the lowest file number for LIST. */
    uint32_t length;         /* The length is in bytes. */
    /* The data of a WRITE is in the node's block and stays unchanged until the completion. */
    const uint8_t *data;
    /* For a READ, this means that an earlier read of the range looked damaged. The bytes must come
     * from the device and not from the page cache. A host that cannot bypass the cache performs a
     * normal read. */
    bool again;
    /* For a READ, this is the address in the node's block to which the node will copy the bytes, or
     * NULL. It is an optional way to save that copy. A host that fetches the bytes only when it
     * delivers the completion may store them here and pass this address as the event's data,
     * provided that no other step happens in between. The node ends up in the same state either
     * way. */
    uint8_t *into;
};

/* ---- Events -------------------------------------------------------------------------------- */

struct octo_members_change;

/* With config.detects_rollback, a host may keep this record from one incarnation to the next. It
 * may only name an entry that is durable. A node whose log lacks that entry has lost data. */
struct octo_commit_record {
    octo_index index;   /* The entries up to this index are committed. */
    uint64_t chain;     /* This is the chain of that entry. */
    octo_term term;     /* The node knew that by this term. */
    enum octo_err halt; /* If this is not OK, the node halts at once with this reason. */
    /* The node ignores these two. With DIVERGED, the host found the difference at this index, with
     * this version of the state machine's code. */
    octo_index halt_index;
    uint32_t halt_version;
};

/* A host may give the node this record, in memory that outlives the process, such as a mapped file.
 * The node notes in it which entry it is applying. If the process dies meanwhile, the next
 * incarnation traces APPLY_CRASHED, and takes a snapshot before it applies the entry again. The
 * record is advisory: it may be lost or out of date. A new record is all zeros. */
struct octo_apply_record {
    uint64_t owner; /* This is octo_apply_owner. The node clears a record with another value. */
    struct {
        octo_index index; /* This is 0 for no entry. */
        uint64_t chain;
        octo_term term; /* The node was in this term. */
    } applying, crashed;
    uint64_t crashes; /* This many processes in a row died in the entry `crashed`. */
};

static inline uint64_t octo_apply_owner(uint64_t cluster_id, octo_node_id node_id)
{
    return octo_mix(cluster_id ^ octo_mix(node_id));
}

/* octo_apply_record_index returns the entry in which a process died, or 0. No node may be using the
 * record. */
static inline octo_index octo_apply_record_index(const struct octo_apply_record *record)
{
    return record->applying.index != 0 ? record->applying.index : record->crashed.index;
}

enum octo_event_kind {
    OCTO_EVENT_BOOT = 1,  /* This must be the first event of an incarnation, and only the first. */
    OCTO_EVENT_TIMER = 2, /* The deadline has passed. An early TIMER is harmless. */
    OCTO_EVENT_MESSAGE = 3, /* Untrusted bytes have arrived from the network. */
    OCTO_EVENT_DISK = 4,    /* A disk operation has completed. */
    OCTO_EVENT_REQUEST = 5, /* A client submits an untrusted command. */
    OCTO_EVENT_READ = 6,    /* A client requests a read. A READ effect answers. */
    OCTO_EVENT_SESSION = 7, /* A session is to be opened or closed. */
    /* An operator requests a snapshot of everything applied so far. The field `snapshot` of the
     * view shows when it exists. It is delayed if the disk fails or a snapshot is being sent to a
     * peer. */
    OCTO_EVENT_SNAPSHOT = 8,
    /* An operator requests another leader. A LEAD effect answers each of these two events. */
    OCTO_EVENT_TRANSFER = 9,  /* This node, the leader, is to transfer leadership. */
    OCTO_EVENT_CAMPAIGN = 10, /* This node is to start an election immediately. */
    OCTO_EVENT_MEMBERS = 11,  /* The membership is to change. A MEMBERS effect answers. */
    /* Bytes of a peer keep arriving, but its messages are incomplete or queued behind others. A
     * host on whose links a message can take longer than a heartbeat interval should report this
     * at about that interval. Otherwise large entries cause elections. */
    OCTO_EVENT_RECEIVING = 12,
    /* An operator asks the leader to raise the state machine's version, even if that is deferred.
     * octo_node_versions shows the outcome. */
    OCTO_EVENT_UPGRADE = 13,
    OCTO_EVENT_DIVERGED = 14, /* The host has found the state to be wrong. The node halts. */
};

struct octo_event {
    enum octo_event_kind kind;
    octo_time_ns now; /* This is the node's clock. It never decreases within an incarnation. */
    union {
        struct {
            uint64_t seed; /* This seeds the election jitter (invariant K6). */
            /* This formats the directory for this node. Set it only for a new directory. */
            bool format;
            const struct octo_commit_record *commit; /* This may be NULL. */
            /* This may be NULL. Otherwise it must stay valid as long as the node. */
            struct octo_apply_record *applying;
        } boot;
        struct {
            const uint8_t *bytes; /* The bytes must be valid during the step. */
            uint32_t size;
        } message;
        struct {
            uint64_t id;
            enum octo_err result; /* This is OK, IO, NO_SPACE or NOT_FOUND. */
            const uint8_t *data;  /* The data of a READ must be valid during the step. */
            uint32_t length;      /* This is the number of bytes read or written. */
        } disk;
        struct {
            octo_client_id client;
            /* A session numbers its commands 1, 2, 3, ... A retry uses the same number. */
            uint64_t sequence;
            const uint8_t *command;
            uint32_t size;
            /* Set this if `client` was opened with OCTO_EVENT_SESSION. The command is then rejected
             * with SESSION_GONE if the session has ended. If this is not set, the first command
             * opens a session that never expires. */
            bool opened;
            /* The command only frees space, so it may use the reserve when the disk is full. */
            bool frees;
            /* The command names a time of the wall clock. It is rejected with CLOCK_SKEW while log
             * time is more than 2 s from the wall clocks of a majority. */
            bool absolute;
        } request;
        struct {
            /* The host chooses this nonzero ID, and the effect returns it. It need not be
             * unique. */
            uint64_t id;
            /* This allows a follower read: the follower asks the leader for the read index. */
            bool anywhere;
        } read;
        struct {
            /* To open a session, the host chooses a nonzero token, which the answer returns.
             * Repeating a token that has not been answered is a retry. */
            uint64_t token;
            octo_client_id close; /* To close a session, set this to its ID and `token` to 0. */
            /* The session is for a command that only frees space, so it may use the reserve. */
            bool frees;
        } session;
        struct {
            uint64_t id;     /* The host chooses this nonzero ID, and the effect returns it. */
            octo_node_id to; /* This is the target of a TRANSFER. 0 selects the best candidate. */
        } lead;
        struct {
            uint64_t token; /* The host chooses this nonzero token, and the effect returns it. */
            /* The change (kernel/members.h) must be valid during the step. */
            const struct octo_members_change *change;
        } members;
        struct {
            octo_node_id from;
        } receiving;
    };
    /* This is the host's wall clock in ns since 1970, or 0 if it has none. It may be wrong and may
     * jump. */
    octo_time_ns wall;
};

/* ---- Effects ------------------------------------------------------------------------------- */

enum octo_effect_kind {
    OCTO_EFFECT_SEND = 1,  /* Send bytes to another node. They may be lost. */
    OCTO_EFFECT_DISK = 2,  /* Submit a disk operation. */
    OCTO_EFFECT_REPLY = 3, /* Reply to a client, if it is still connected. */
    OCTO_EFFECT_TRACE = 4, /* This is a trace record for users and oracles. */
    OCTO_EFFECT_HALT = 5,  /* The node cannot continue safely. Stop it, and restart it later. */
    OCTO_EFFECT_READ = 6,  /* This answers a READ event. */
    /* This node has lost leadership and will not answer the requests that it has accepted. Their
     * outcome is indeterminate. Retry each one on any node, with the same client and sequence
     * number. */
    OCTO_EFFECT_ABANDONED = 7,
    OCTO_EFFECT_SESSION = 8,  /* This answers a SESSION event. */
    OCTO_EFFECT_LEAD = 9,     /* This answers a TRANSFER or CAMPAIGN event. */
    OCTO_EFFECT_MEMBERS = 10, /* This answers a MEMBERS event. */
};

struct octo_effect {
    enum octo_effect_kind kind;
    union {
        struct {
            octo_node_id to;
            const uint8_t *bytes; /* This points into effects->bytes. */
            uint32_t size;
        } send;
        struct octo_disk_op disk;
        struct {
            octo_client_id client;
            uint64_t sequence;
            /* OK means that the command was applied. So does STALE, but its result is no longer
             * stored. After SUPERSEDED, it has been applied once or never will be. Any other status
             * means that this node rejected it and did not apply it. */
            enum octo_err status;
            octo_node_id leader; /* With NOT_LEADER, this is a hint, or 0 if unknown. */
            /* This points into effects->bytes or the node's block. It is valid until the node's
             * next step. */
            const uint8_t *result;
            uint32_t size;
        } reply;
        struct octo_trace trace;
        struct {
            enum octo_err reason;
        } halt;
        struct {
            uint64_t id;
            /* The status is one of the following:
             * - OK: the state contains everything that was committed when the event arrived. Until
             *   the node's next step, octo_node_query gives a linearizable result.
             * - NOT_LEADER, NOT_READY, FULL: this node cannot serve the read. It is safe to retry
             *   on any node, because a read has no effect.
             * - RANGE: the ID is 0. */
            enum octo_err status;
            octo_node_id leader; /* With NOT_LEADER, this is a hint, or 0 if unknown. */
            octo_index index;    /* With OK, this is the applied index of the state. */
            /* With OK, this is the log time that octo_node_query passes to the state machine. */
            octo_time_ns time;
        } read;
        struct {
            octo_term term; /* The node was the leader of this term. */
        } abandoned;
        struct {
            uint64_t token;
            /* The status is one of the following:
             * - OK: the session was opened or closed.
             * - NOT_LEADER, NOT_READY, FULL: retry on another node or later.
             * - SESSIONS_FULL: the session table is full.
             * - SESSION_GONE: the session was already closed or had expired.
             *
             * An open request that is never answered may leave a session behind, which expires.
             */
            enum octo_err status;
            octo_node_id leader;   /* With NOT_LEADER, this is a hint, or 0 if unknown. */
            octo_client_id client; /* This is the session, or 0 if none was opened. */
        } session;
        struct {
            uint64_t id;
            /* The status is one of the following:
             * - OK: after a TRANSFER, `leader` is the new leader. After a CAMPAIGN, this node is a
             *   candidate or the leader.
             * - NOT_LEADER: another node is the leader, and `leader` names it if it is known.
             * - RANGE: the ID is 0, or the leader was asked to transfer leadership to itself.
             * - NOT_FOUND: the cluster has no such node.
             * - NOT_CONNECTED, CANNOT_LEAD: the target cannot take over now.
             * - FULL: another transfer is in progress.
             * - NOT_READY: the node is starting.
             * - TIMED_OUT: no node took over within an election timeout. If this node is still the
             *   leader, it continues to lead. */
            enum octo_err status;
            octo_node_id leader;
        } lead;
        struct {
            uint64_t token;
            /* OK means that the change is complete and committed. After any of the following
             * errors, nothing has changed:
             * - NOT_LEADER, NOT_READY, FULL, NO_SPACE: retry on another node or later.
             * - CHANGING: another change is in progress.
             * - BEHIND: a learner that would become a voter has not caught up, or does not
             *   respond.
             * - NO_MAJORITY: too few of the resulting voters respond and can store entries.
             * - NO_CANDIDATE: none of the resulting voters that respond can lead.
             * - OLD_RELEASE: a member runs a release that could not read the entry.
             * - NOT_CONNECTED: a member has not said whether it can follow a MOVE.
             * - ID_USED, NOT_FOUND, LAST_VOTER, RANGE: see octo_members_change. RANGE also means
             *   that membership changes are disabled (config.members_max).
             *
             * If no answer arrives, the outcome is indeterminate; check octo_node_members.
             */
            enum octo_err status;
            octo_node_id leader; /* With NOT_LEADER, this is a hint, or 0 if unknown. */
            octo_index index; /* With OK, the entry at this index established the new membership. */
            /* With BEHIND, NO_MAJORITY, NO_CANDIDATE and after a MOVE, this is the set of the
             * members that are the cause (kernel/members.h). */
            uint32_t nodes;
        } members;
    };
};

/* These are the output buffers of a step. The host owns them and reuses them for every step.
 * octo_effects_limits gives the required capacities. The kernel resets `count`, `bytes_used` and
 * `deadline` at the start of each step. */
struct octo_effects {
    struct octo_effect *items;
    uint32_t capacity; /* This is the number of elements in `items`. */
    uint32_t count;
    uint8_t *bytes;
    uint32_t bytes_capacity;
    uint32_t bytes_used;
    /* The node needs a TIMER event at this time on its own clock. OCTO_NEVER means that it needs
     * none. */
    octo_time_ns deadline;
    /* The host sets this to the state machine that config.machine selects in its registry. */
    const struct octo_machine *machine;
    /* If config.apply_ns_max is not 0, the host sets this to a function that reads a monotonic
     * clock, which may be coarse. The node calls it before and after it applies an entry. The
     * readings decide only when a step stops applying, and which entries are traced as slow. */
    octo_time_ns (*stopwatch)(void *context);
    void *stopwatch_context;
    /* If the host sets this, a step that applies the entry at this index applies no later one. The
     * host can then look at the state as of that entry. */
    octo_index apply_pause;
    /* With config.release_bytes, a step may name a part of the node's block whose contents it no
     * longer needs. After executing the effects, and before the next step, the host may return
     * those pages to the system. The addresses must stay valid. */
    uint8_t *unused;
    size_t unused_bytes;
};

struct octo_config;

/* octo_effects_limits returns the largest number of effects (*items) and of bytes (*bytes) that one
 * step of a node with this configuration can produce. */
void octo_effects_limits(const struct octo_config *config, uint32_t *items, uint32_t *bytes);

OCTO_C_END

#endif
