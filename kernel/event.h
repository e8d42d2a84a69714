/* What can happen to a node (events) and what a node can ask for (effects).
 *
 * Both are plain data. A host delivers one event to octo_node_step and executes the effects in
 * order; it decides nothing. The simulator and the real node are two hosts of the same kernel.
 */
#ifndef OCTO_KERNEL_EVENT_H
#define OCTO_KERNEL_EVENT_H

#include "kernel/base.h"
#include "kernel/trace.h"

OCTO_C_BEGIN

/* ---- Files and disk operations ------------------------------------------------------------- */

/* A node's files, by meaning. A file's name is (kind, number): the host maps it to a path. */
#define OCTO_FILES(F)                                                            \
    F(IDENTITY, 1, "identity") /* cluster and node that own the directory */     \
    F(VOTE, 2, "vote")         /* term and vote: two generations x two copies */ \
    F(MAIN, 3, "main")         /* the log's main topic */                        \
    F(RECOVERY, 4, "recovery") /* its twin */                                    \
    F(SNAPSHOT, 5, "snapshot")

enum octo_file_kind {
    OCTO_FILE_NONE = 0,
#define OCTO_FILE_ENUM(name, value, text) OCTO_FILE_##name = (value),
    OCTO_FILES(OCTO_FILE_ENUM)
#undef OCTO_FILE_ENUM
};

struct octo_file {
    uint8_t kind;    /* enum octo_file_kind */
    uint32_t number; /* segment or snapshot number; 0 where there is one file only */
};

#define OCTO_DISK_OPS(D)                                                                           \
    D(READ, 1, "read")        /* length bytes at offset; fewer at the end of the file */           \
    D(WRITE, 2, "write")      /* length bytes at offset; extends the file */                       \
    D(SYNC, 3, "sync")        /* fdatasync: what returned before this was submitted is durable */  \
    D(CREATE, 4, "create")    /* make an empty file, or leave the one that is there */             \
    D(DIR_SYNC, 5, "dirsync") /* creates, renames and unlinks that returned before are durable */  \
    D(UNLINK, 6, "unlink")                                                                         \
    D(RENAME, 7, "rename")     /* file becomes `target`, replacing it */                           \
    D(ALLOCATE, 8, "allocate") /* length bytes at offset get space and read as zeros where nothing \
                                  was written; extends the file; NO_SPACE if there is none */      \
    D(LIST, 9, "list") /* the numbers of the files of file.kind from number `offset` on, rising,   \
                          as u32 each: at most length bytes of them, as a READ gives its bytes */

enum octo_disk_kind {
    OCTO_DISK_NONE = 0,
#define OCTO_DISK_ENUM(name, value, text) OCTO_DISK_##name = (value),
    OCTO_DISK_OPS(OCTO_DISK_ENUM)
#undef OCTO_DISK_ENUM
};

struct octo_disk_op {
    uint64_t id;  /* never reused within an incarnation (K3) */
    uint8_t kind; /* enum octo_disk_kind */
    struct octo_file file;
    struct octo_file target; /* RENAME only */
    uint64_t offset;         /* bytes; LIST: the least number */
    uint32_t length;         /* bytes */
    const uint8_t *data;     /* WRITE: in the node's block, unchanged until the completion */
    /* READ: what was read before looked damaged. The bytes must come from the disk itself, not from
     * the memory of that read (a page cache). A host that cannot do so reads as ever. */
    bool again;
    /* READ: where in the node's block the bytes will be copied to; or NULL. A host that fetches
     * them only as it delivers the completion may put them there and name that as the event's data,
     * with no step in between: the node is then as after a copy. Others need not look at this. */
    uint8_t *into;
};

/* ---- Events -------------------------------------------------------------------------------- */

struct octo_members_change;

enum octo_event_kind {
    OCTO_EVENT_BOOT = 1,    /* first event of an incarnation, and only then */
    OCTO_EVENT_TIMER = 2,   /* the deadline has passed; harmless when it has not */
    OCTO_EVENT_MESSAGE = 3, /* bytes from the network, untrusted */
    OCTO_EVENT_DISK = 4,    /* a disk operation came back */
    OCTO_EVENT_REQUEST = 5, /* a client's command, untrusted */
    OCTO_EVENT_READ = 6,    /* a client wants to read: a READ effect answers */
    OCTO_EVENT_SESSION = 7, /* a session is to be opened, or closed */
    /* Whoever looks after the node wants a snapshot of all that is applied by now. The view's
     * `snapshot` says when there is one: later, if the disk fails or a peer is being sent one. */
    OCTO_EVENT_SNAPSHOT = 8,
    /* Whoever looks after the cluster wants another leader. A LEAD effect answers both. */
    OCTO_EVENT_TRANSFER = 9,  /* this node, which leads, is to hand over */
    OCTO_EVENT_CAMPAIGN = 10, /* this node is to stand for election without waiting any longer */
    OCTO_EVENT_MEMBERS = 11,  /* the members are to change: a MEMBERS effect answers */
};

struct octo_event {
    enum octo_event_kind kind;
    octo_time_ns now; /* the node's clock; never goes back within an incarnation */
    union {
        struct {
            uint64_t seed; /* for election jitter (K6) */
            bool format;   /* explicitly make this directory this node's; only ever for a new one */
        } boot;
        struct {
            const uint8_t *bytes; /* valid during the step */
            uint32_t size;
        } message;
        struct {
            uint64_t id;
            enum octo_err result; /* OK, IO, NO_SPACE, NOT_FOUND */
            const uint8_t *data;  /* READ: what was read, valid during the step */
            uint32_t length;      /* READ: bytes read; WRITE: bytes written */
        } disk;
        struct {
            octo_client_id client;
            uint64_t sequence; /* 1, 2, 3 … within the session; a retry repeats it */
            const uint8_t *command;
            uint32_t size;
            /* `client` was opened by an OCTO_EVENT_SESSION: where that session is gone the command
             * is refused with SESSION_GONE, and with OLD_RELEASE where that event would be. Else
             * the first command opens the session, for good. */
            bool opened;
            /* It only frees space: on a full disk there is some in reserve for it. */
            bool frees;
        } request;
        struct {
            uint64_t id; /* the host's, not 0; comes back in the effect, need not be unique */
            /* A follower answers, too: it asks the leader how far it has to be. */
            bool anywhere;
        } read;
        struct {
            uint64_t token;       /* opens one: not 0, the host's, comes back with the answer. The
                                     same one again while nothing has come of it is a retry */
            octo_client_id close; /* closes one: the session; the token is 0 then */
        } session;
        struct {
            uint64_t id;     /* the host's, not 0; comes back in the effect */
            octo_node_id to; /* TRANSFER: who is to lead; 0: whoever can do so best */
        } lead;
        struct {
            uint64_t token; /* not 0, the host's: comes back with the answer */
            const struct octo_members_change *change; /* kernel/members.h; valid during the step */
        } members;
    };
    octo_time_ns wall; /* the host's wall clock: ns since 1970; it may be wrong, and step. 0: the
                          host has none */
};

/* ---- Effects ------------------------------------------------------------------------------- */

enum octo_effect_kind {
    OCTO_EFFECT_SEND = 1,  /* bytes to another node; may be lost */
    OCTO_EFFECT_DISK = 2,  /* submit a disk operation */
    OCTO_EFFECT_REPLY = 3, /* answer a client, if it is still there */
    OCTO_EFFECT_TRACE = 4, /* what happened inside, for people and oracles */
    OCTO_EFFECT_HALT = 5,  /* the node can promise nothing more: stop it, start it anew later */
    OCTO_EFFECT_READ = 6,  /* answers a READ event */
    /* This node led and does no more: no request that it took and has not answered will be answered
     * by it. Each may still take effect, or not: repeat it, same client and sequence, at any node.
     */
    OCTO_EFFECT_ABANDONED = 7,
    OCTO_EFFECT_SESSION = 8,  /* answer to an OCTO_EVENT_SESSION */
    OCTO_EFFECT_LEAD = 9,     /* answers a TRANSFER or a CAMPAIGN event */
    OCTO_EFFECT_MEMBERS = 10, /* answer to an OCTO_EVENT_MEMBERS */
};

struct octo_effect {
    enum octo_effect_kind kind;
    union {
        struct {
            octo_node_id to;
            const uint8_t *bytes; /* in effects->bytes */
            uint32_t size;
        } send;
        struct octo_disk_op disk;
        struct {
            octo_client_id client;
            uint64_t sequence;
            enum octo_err status;  /* OK: applied; otherwise refused and not applied by this node */
            octo_node_id leader;   /* a hint with NOT_LEADER, 0 if unknown */
            const uint8_t *result; /* in effects->bytes or in the node's block; valid until the
                                      next step of this node */
            uint32_t size;
        } reply;
        struct octo_trace trace;
        struct {
            enum octo_err reason;
        } halt;
        struct {
            uint64_t id;
            /* OK: now, before the node's next step, its state holds all that was committed when the
             * event came: what octo_node_query answers is linearizable. NOT_LEADER, NOT_READY,
             * FULL: not here; ask again anywhere, a read has no effect. RANGE: the id is 0. */
            enum octo_err status;
            octo_node_id leader; /* a hint with NOT_LEADER, 0 if unknown */
            octo_index index;    /* OK: what the state holds */
            octo_time_ns time;   /* OK: log time, as octo_node_query tells it the machine */
        } read;
        struct {
            octo_term term; /* the one that it led */
        } abandoned;
        struct {
            uint64_t token;
            /* OK: opened, or closed. NOT_LEADER, NOT_READY, FULL: not here, or not now.
             * OLD_RELEASE: not before all members are known to be upgraded (docs/consensus.md).
             * SESSIONS_FULL: there is no room for another. SESSION_GONE: it was closed or had
             * expired before. Without an answer an OPEN may have left a session, which expires. */
            enum octo_err status;
            octo_node_id leader;   /* a hint with NOT_LEADER, 0 if unknown */
            octo_client_id client; /* the session; 0 if none was opened */
        } session;
        struct {
            uint64_t id;
            /* OK: TRANSFER: `leader` leads now; CAMPAIGN: this node stands for election, or leads.
             * NOT_LEADER: another one does, `leader` if it is known. RANGE: the id is 0, or a
             * leader is to hand over to itself. NOT_FOUND: the cluster has no such node.
             * NOT_CONNECTED, CANNOT_LEAD: that one cannot take over now. FULL: another transfer is
             * under way. NOT_READY: the node is starting. TIMED_OUT: nobody has taken over within
             * an election time-out; this node leads on if it still does. */
            enum octo_err status;
            octo_node_id leader;
        } lead;
        struct {
            uint64_t token;
            /* OK: it is done, and committed. NOT_LEADER, NOT_READY, FULL, NO_SPACE: not here, or
             * not now. CHANGING: another change is under way. BEHIND: a learner that would vote has
             * not caught up. OLD_RELEASE: a member could not read the entry. ID_USED, NOT_FOUND,
             * LAST_VOTER, RANGE: as octo_members_change; RANGE, too, where members never change
             * (config.members_max). Nothing has changed then. Without an answer it may or may not
             * be done: octo_node_members tells. */
            enum octo_err status;
            octo_node_id leader; /* a hint with NOT_LEADER, 0 if unknown */
            octo_index index;    /* OK: of the entry that brought the members in force */
        } members;
    };
};

/* The host's buffers for one step, reused for every step. octo_effects_limits says how large they
 * must be; the kernel clears `count`, `bytes_used` and `deadline` on entry. */
struct octo_effects {
    struct octo_effect *items;
    uint32_t capacity; /* items */
    uint32_t count;
    uint8_t *bytes;
    uint32_t bytes_capacity;
    uint32_t bytes_used;
    octo_time_ns deadline;              /* when the node wants a TIMER event, on its own clock;
                                           OCTO_NEVER if it wants none */
    const struct octo_machine *machine; /* set by the host: the registry entry config.machine */
};

struct octo_config;

/* octo_effects_limits gives the capacities that one step of a node with this configuration can
 * need. */
void octo_effects_limits(const struct octo_config *config, uint32_t *items, uint32_t *bytes);

OCTO_C_END

#endif
