/* One node: the only way in, and what may be looked at from outside.
 *
 *     struct octo_node *node;
 *     octo_node_init(block, octo_node_bytes(&config), &config, &node);
 *     for (;;) { octo_node_step(node, &event, &effects);  ...execute effects in order... }
 *
 * A node restarts by octo_node_init on the same block and a BOOT event: what survives is what its
 * disk holds, nothing else.
 */
#ifndef OCTO_KERNEL_NODE_H
#define OCTO_KERNEL_NODE_H

#include "kernel/config.h"
#include "kernel/event.h"
#include "kernel/limits.h"
#include "kernel/machine.h"
#include "kernel/members.h"

OCTO_C_BEGIN

struct octo_node;

/* octo_node_bytes is the size of a node's block: a multiple of 64. config must pass
 * octo_config_check. */
size_t octo_node_bytes(const struct octo_config *config);

/* octo_node_init makes a node in block, which the host owns, 64-byte aligned, of octo_node_bytes
 * bytes. It clears only what it needs to (the block may hold anything). OCTO_ERR_RANGE if the
 * configuration is inconsistent, OCTO_ERR_FULL if size is too small. */
enum octo_err octo_node_init(void *block, size_t size, const struct octo_config *config,
                             struct octo_node **node) OCTO_MUST_USE;

/* octo_node_step is the way of every event into a node (K1): same state and same event give the
 * same state and the same effects. It never allocates. After a HALT effect the node ignores all
 * events and must be stopped. Asserts that effects has the capacity that octo_effects_limits asked
 * for. */
void octo_node_step(struct octo_node *node, const struct octo_event *event,
                    struct octo_effects *effects);

enum octo_role {
    OCTO_ROLE_STARTING = 1, /* reading its disk; answers nothing */
    OCTO_ROLE_FOLLOWER = 2,
    OCTO_ROLE_PRE_CANDIDATE = 3,
    OCTO_ROLE_CANDIDATE = 4,
    OCTO_ROLE_LEADER = 5,
    OCTO_ROLE_HALTED = 6,
};

/* octo_role_text: "starting", "follower", "pre-candidate", "candidate", "leader", "halted". */
const char *octo_role_text(enum octo_role role);

/* The declared view: what oracles and tools may know of a node. */
struct octo_node_view {
    enum octo_role role;
    octo_term term;
    octo_node_id vote;   /* in this term, 0 if none */
    octo_node_id leader; /* as this node believes, 0 if unknown */
    octo_index base;     /* the log in memory holds base + 1 .. last */
    octo_term base_term;
    uint64_t base_chain;
    octo_index last;
    octo_index durable; /* the part of it that this node may acknowledge */
    octo_index commit;
    octo_index applied;
    octo_index snapshot; /* of the newest one that is durable and verified, 0 if there is none */
    /* The position that the node votes by while it is recovering: it acknowledged entries up to
     * there and has lost some. 0, 0 when it is whole. */
    octo_term floor_term;
    octo_index floor_index;
    octo_time_ns time;  /* log time as of `applied` */
    octo_time_ns due;   /* when the machine wants to be called, 0: never */
    octo_time_ns clock; /* of a leader: log time by now, 0 if it does not run */
};

/* octo_node_look fills view. Cheap; may be called after any step. */
void octo_node_look(const struct octo_node *node, struct octo_node_view *view);

/* Entries. A NOOP opens a leader's term; a COMMAND carries a client's command. The kinds from TIMED
 * on carry their *log time* as well: leaders write them whose hosts have a wall clock. */
#define OCTO_ENTRIES(E)                                                                          \
    E(NOOP, 1, "no-op")                                                                          \
    E(COMMAND, 2, "command")                                                                     \
    E(TIMED, 3, "timed")     /* a command; its session opens itself, as a COMMAND's */           \
    E(CALL, 4, "call")       /* a command of a session that was opened */                        \
    E(OPEN, 5, "open")       /* opens a session: its id is OCTO_CLIENT_OPENED + the index */     \
    E(CLOSE, 6, "close")     /* ends one */                                                      \
    E(LIMITS, 7, "limits")   /* what apply decides by from here on: docs/formats.md, "Limits" */ \
    E(TICK, 8, "tick")       /* nothing but its time: something fell due */                      \
    E(MEMBERS, 9, "members") /* who belongs to the cluster from here on: kernel/members.h */

enum octo_entry_kind {
#define OCTO_ENTRY_ENUM(name, value, text) OCTO_ENTRY_##name = (value),
    OCTO_ENTRIES(OCTO_ENTRY_ENUM)
#undef OCTO_ENTRY_ENUM
};

#define OCTO_CLIENT_OPENED (1ull << 63) /* ids of sessions that an OPEN entry has opened */

/* octo_entry_dated: whether entries of this kind carry a log time. */
static inline bool octo_entry_dated(enum octo_entry_kind kind)
{
    return kind >= OCTO_ENTRY_TIMED;
}

/* octo_entry_kind_text gives the texts above. */
const char *octo_entry_kind_text(enum octo_entry_kind kind);

struct octo_entry {
    octo_index index;
    octo_term term;
    uint64_t chain; /* octo_entry_chain of this entry and all before it */
    enum octo_entry_kind kind;
    octo_client_id client;  /* of a command, CLOSE: the session; OPEN: the host's token; else 0 */
    uint64_t sequence;      /* of a command: within the session; else 0 */
    const uint8_t *command; /* of a command, LIMITS; in the node's block */
    uint32_t size;          /* bytes of the command */
    octo_time_ns time;      /* log time: ns since 1970; 0 if the kind carries none */
};

/* octo_node_entry gives the entry at index, or false if the log in memory has none (at or below its
 * base, above its end). The pointer in
 * it is valid until the node's next step. */
bool octo_node_entry(const struct octo_node *node, octo_index index, struct octo_entry *entry);

/* octo_entry_chain is the checksum that ties an entry to its whole prefix: a hash of the
 * predecessor's chain (0 before index 1), term, kind, client, sequence, time if it carries one, and
 * command. */
uint64_t octo_entry_chain(uint64_t previous, const struct octo_entry *entry);

/* octo_node_digest is the machine's digest of the applied state; 0 while STARTING or HALTED,
 * and while a leader's snapshot is being restored: applied then says what the state was before. */
uint64_t octo_node_digest(const struct octo_node *node, const struct octo_machine *machine);

/* octo_node_readable: there is a state to ask. Not while the node is STARTING or HALTED, or
 * restores a leader's snapshot. */
bool octo_node_readable(const struct octo_node *node);

/* octo_node_query has the machine answer a command that only reads, from the present state. After a
 * READ effect with OK and before the node's next step the answer is linearizable; else it is what
 * this node knew some time ago. Asserts that the machine has a `query` and that the node is
 * readable. result is the caller's; its capacity should be result_bytes_max. */
void octo_node_query(const struct octo_node *node, const struct octo_machine *machine,
                     const uint8_t *command, uint32_t size, struct octo_buffer *result);

/* Why a node stands for election. */
#define OCTO_CAUSES(C)                                                                         \
    C(NO_LEADER, "no-leader") /* it has known none since its start, or since the term began */ \
    C(LEADER_SILENT, "leader-silent") /* for an election time-out */                           \
    C(UNDECIDED, "undecided")         /* its last election was neither won nor lost */         \
    C(ASKED, "asked")                 /* by a CAMPAIGN event */                                \
    C(TRANSFER, "transfer")           /* the leader hands over to it */

enum octo_cause {
#define OCTO_CAUSE_ENUM(name, text) OCTO_CAUSE_##name,
    OCTO_CAUSES(OCTO_CAUSE_ENUM)
#undef OCTO_CAUSE_ENUM
        OCTO_CAUSE_COUNT,
};

/* octo_node_cause: why the node stood when it last did. octo_cause_text gives the texts above. */
enum octo_cause octo_node_cause(const struct octo_node *node);
const char *octo_cause_text(enum octo_cause cause);

/* For people who look after a node: what its machine holds (see octo_machine.usage), how disks do,
 * and how far the others' logs agree with this one. A leader knows of the others; else all about
 * them is 0. */
struct octo_node_report {
    uint64_t things;
    uint64_t things_bytes;
    uint32_t sessions;
    uint8_t disk; /* enum octo_disk_state */
    struct {
        octo_index match;
        uint8_t disk;
        bool caught_up;      /* a learner that may be promoted */
        uint32_t inflight;   /* messages with entries that it has not acknowledged */
    } nodes[OCTO_NODES_MAX]; /* [octo_slot(id) - 1] */
};

/* octo_node_tell fills report. */
void octo_node_tell(const struct octo_node *node, const struct octo_machine *machine,
                    struct octo_node_report *report);

/* octo_node_limits gives the limits in force. Of a node that has halted with ROOM_SESSIONS,
 * ROOM_RESULTS or ROOM_MEMORY: those that its configuration has no room for. */
void octo_node_limits(const struct octo_node *node, struct octo_limits *limits);

/* octo_node_members gives the members by which this node counts now: those of the newest MEMBERS
 * entry in its log, committed or not. Nobody while it is STARTING, or has joined and not heard yet.
 */
void octo_node_members(const struct octo_node *node, struct octo_members *members);

/* octo_node_removed: whether this node has applied that `id` is no member, and never will be. */
bool octo_node_removed(const struct octo_node *node, octo_node_id id);

/* octo_node_marks points at OCTO_MARK_COUNT counters in the node's block, counted since init. */
const uint32_t *octo_node_marks(const struct octo_node *node);

/* octo_node_check walks the whole node and asserts its invariants: for tests and every Nth event.
 */
void octo_node_check(const struct octo_node *node);

OCTO_C_END

#endif
