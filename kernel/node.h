/* This header declares the functions that create a node, deliver events to it, and inspect it.
 *
 *     struct octo_node *node;
 *     octo_node_init(block, octo_node_bytes(&config), &config, &node);
 *     for (;;) { octo_node_step(node, &event, &effects); ...execute effects in order... }
 *
 * To restart a node, call octo_node_init on the same block and deliver a BOOT event. Only the data
 * on its disk survives a restart.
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

/* octo_node_bytes returns the size of a node's block, which is a multiple of 64. The configuration
 * must pass octo_config_check. */
size_t octo_node_bytes(const struct octo_config *config);

/* octo_node_init creates a node in `block`. The host owns the block, which must be aligned to 64
 * bytes and hold octo_node_bytes bytes. It may have any contents, and only the necessary parts are
 * cleared. The function returns OCTO_ERR_RANGE if the configuration is invalid, and OCTO_ERR_FULL
 * if `size` is too small. */
enum octo_err octo_node_init(void *block, size_t size, const struct octo_config *config,
                             struct octo_node **node) OCTO_MUST_USE;

/* octo_node_destroy calls machine->destroy if the node has a state. Call it before the block is
 * freed or initialized again. Afterwards the node must not be stepped or queried. */
void octo_node_destroy(struct octo_node *node, const struct octo_machine *machine);

/* octo_node_step delivers one event and fills `effects`. It is the only way for input to reach a
 * node (invariant K1). The same state and event always give the same new state and effects. It
 * never allocates memory. After a HALT effect, the node ignores all events, and the host must stop
 * it. The function asserts that `effects` has the capacities that octo_effects_limits returned. */
void octo_node_step(struct octo_node *node, const struct octo_event *event,
                    struct octo_effects *effects);

enum octo_role {
    OCTO_ROLE_STARTING = 1, /* The node is recovering from its disk and serves no requests. */
    OCTO_ROLE_FOLLOWER = 2,
    OCTO_ROLE_PRE_CANDIDATE = 3,
    OCTO_ROLE_CANDIDATE = 4,
    OCTO_ROLE_LEADER = 5,
    OCTO_ROLE_HALTED = 6,
};

/* octo_role_text returns one of the static strings "starting", "follower", "pre-candidate",
 * "candidate", "leader" and "halted". */
const char *octo_role_text(enum octo_role role);

/* The declared view is the part of a node's state that oracles and tools may inspect. */
struct octo_node_view {
    enum octo_role role;
    octo_term term;
    octo_node_id vote;   /* This is the node's vote in the current term, or 0 for none. */
    octo_node_id leader; /* This is the leader as far as this node knows, or 0 if unknown. */
    octo_index base;     /* The in-memory log holds the entries base + 1 .. last. */
    octo_term base_term;
    uint64_t base_chain;
    octo_index last;
    octo_index durable; /* The node may acknowledge the entries up to this index. */
    octo_index commit;
    octo_index applied;
    /* This is the index of the newest durable and verified snapshot, or 0 if there is none. */
    octo_index snapshot;
    /* The floor is the acknowledged high-water mark of a node that has lost some acknowledged
     * entries. While it recovers them, the node votes as if its log ended there. Both fields are 0
     * if no entries are missing. */
    octo_term floor_term;
    octo_index floor_index;
    octo_time_ns time; /* This is the log time at `applied`. */
    octo_time_ns due;  /* This is the state machine's timer, or 0 if it is not set. */
    /* On a leader, this is the current log time, or 0 if log time is not running. */
    octo_time_ns clock;
};

/* octo_node_look fills `view`. It is cheap and may be called after any step. */
void octo_node_look(const struct octo_node *node, struct octo_node_view *view);

/* The table lists the kinds of log entry. A NOOP starts a leader's term, and a COMMAND carries a
 * client's command. The kinds from TIMED on also carry their log time. A leader writes them if its
 * host has a wall clock. */
#define OCTO_ENTRIES(E)                                                                           \
    E(NOOP, 1, "no-op")                                                                           \
    E(COMMAND, 2, "command")                                                                      \
    E(TIMED, 3, "timed")   /* a command that opens its session implicitly, like COMMAND */        \
    E(CALL, 4, "call")     /* a command in an explicitly opened session */                        \
    E(OPEN, 5, "open")     /* opens the session with the ID OCTO_CLIENT_OPENED + index */         \
    E(CLOSE, 6, "close")   /* closes a session */                                                 \
    E(LIMITS, 7, "limits") /* sets the replicated limits (docs/internals/formats.md, "Limits") */ \
    E(TICK, 8, "tick")     /* only advances log time, because a timer is due */                   \
    E(MEMBERS, 9, "members")  /* sets the membership (kernel/members.h) */                        \
    E(VERSION, 10, "version") /* sets the state machine's version in force */

enum octo_entry_kind {
#define OCTO_ENTRY_ENUM(name, value, text) OCTO_ENTRY_##name = (value),
    OCTO_ENTRIES(OCTO_ENTRY_ENUM)
#undef OCTO_ENTRY_ENUM
};

/* This bit is set in the ID of every session that an OPEN entry has opened. */
#define OCTO_CLIENT_OPENED (1ull << 63)

/* octo_entry_dated returns true if entries of this kind carry a log time. */
static inline bool octo_entry_dated(enum octo_entry_kind kind)
{
    return kind >= OCTO_ENTRY_TIMED;
}

/* octo_entry_kind_text returns the text of a kind from the table, as a static string. */
const char *octo_entry_kind_text(enum octo_entry_kind kind);

struct octo_entry {
    octo_index index;
    octo_term term;
    uint64_t chain; /* This hash covers the entry and all earlier ones (octo_entry_chain). */
    enum octo_entry_kind kind;
    /* This is the session for a command or CLOSE, the host's token for OPEN, and otherwise 0. */
    octo_client_id client;
    uint64_t sequence; /* This is a command's sequence number in its session, and otherwise 0. */
    const uint8_t *command; /* The payload of a command or LIMITS entry is in the node's block. */
    uint32_t size;          /* This is the size of `command` in bytes. */
    octo_time_ns time;      /* This is the log time in ns since 1970, or 0 if the kind has none. */
};

/* octo_node_entry fills *entry with the entry at `index`. It returns false if the in-memory log
 * does not hold that entry, because the index is at or below its base or beyond its end.
 * entry->command is valid until the node's next step. */
bool octo_node_entry(const struct octo_node *node, octo_index index, struct octo_entry *entry);

/* octo_entry_chain returns the checksum that links an entry to all entries before it. It hashes the
 * chain of the previous entry (0 before index 1), the term, kind, client and sequence number, the
 * log time if there is one, and the command. */
uint64_t octo_entry_chain(uint64_t previous, const struct octo_entry *entry);

/* octo_node_digest returns the state machine's digest of the applied state. It returns 0 while the
 * node is STARTING or HALTED, and while it restores a leader's snapshot. During such a restore,
 * `applied` still describes the previous state. */
uint64_t octo_node_digest(const struct octo_node *node, const struct octo_machine *machine);

/* octo_node_machine_version returns the state machine's version in force as of `applied`. It is
 * meaningful only while the node is readable. */
uint32_t octo_node_machine_version(const struct octo_node *node);

/* This describes the versions of the state machine (kernel/machine.h) as a node knows them. */
struct octo_node_versions {
    uint32_t in_force;
    /* After a halt with OLD_MACHINE, this is the version that the log or the snapshot needs. */
    uint32_t needed;
    /* The node's code cannot run as the version in force, and members with older code may exist.
     * The host should not answer clients from its state, not even stale reads. */
    bool withholds;
    /* An UPGRADE event is being executed. Afterwards, `outcome` is one of the following:
     * - OK: the version in force is that of the code of every member.
     * - OLD_RELEASE: the members in `blocking` run older code, or report no version.
     * - NOT_CONNECTED: the members in `blocking` did not answer within two election timeouts.
     * - NOT_LEADER: the node does not lead. If it did at first, the version may still rise.
     * - TIMED_OUT: the log did not take the entry within that time. */
    bool upgrading;
    enum octo_err outcome;
    uint32_t blocking; /* This is a set of members (kernel/members.h). */
};

/* octo_node_versions fills `versions`. It is cheap and may be called after any step. */
void octo_node_versions(const struct octo_node *node, struct octo_node_versions *versions);

/* octo_node_readable returns true if the state machine can be queried. It returns false while the
 * node is STARTING or HALTED, and while it restores a leader's snapshot. */
bool octo_node_readable(const struct octo_node *node);

/* octo_node_query runs a read-only command against the current state. The result is linearizable if
 * the call comes after a READ effect with status OK and before the node's next step. Otherwise it
 * may be stale. The caller owns `result`, whose capacity should be result_bytes_max. The function
 * asserts that the state machine has a `query` and that the node is readable. */
void octo_node_query(const struct octo_node *node, const struct octo_machine *machine,
                     const uint8_t *command, uint32_t size, struct octo_buffer *result);

/* The table lists the reasons for which a node starts an election. */
#define OCTO_CAUSES(C)                                                                        \
    C(NO_LEADER, "no-leader")         /* no leader is known since the boot or in this term */ \
    C(LEADER_SILENT, "leader-silent") /* the leader was silent for an election timeout */     \
    C(UNDECIDED, "undecided")         /* the previous election was neither won nor lost */    \
    C(ASKED, "asked")                 /* a CAMPAIGN event requested it */                     \
    C(TRANSFER, "transfer")           /* the leader is transferring leadership to this node */

enum octo_cause {
#define OCTO_CAUSE_ENUM(name, text) OCTO_CAUSE_##name,
    OCTO_CAUSES(OCTO_CAUSE_ENUM)
#undef OCTO_CAUSE_ENUM
        OCTO_CAUSE_COUNT,
};

/* octo_node_cause returns the reason for the most recent election that this node started. */
enum octo_cause octo_node_cause(const struct octo_node *node);
/* octo_cause_text returns the text of a reason from the table, or "unknown". The string is
 * static. */
const char *octo_cause_text(enum octo_cause cause);

/* This report is for operators. It shows the size of the state (see octo_machine.usage), the health
 * of the disks, and the replication progress of the other nodes. Only a leader knows about the
 * other nodes; elsewhere their fields are 0. */
struct octo_node_report {
    uint64_t things; /* This is the number of items in the state, such as keys. */
    uint64_t things_bytes;
    uint32_t sessions;
    uint8_t disk; /* enum octo_disk_state */
    struct {
        octo_index match;
        uint8_t disk;
        bool caught_up;      /* The node is a learner that may be promoted. */
        uint32_t inflight;   /* This counts the unacknowledged messages that carry entries. */
        bool rolled_back;    /* The node has lost what it acknowledged, and is ignored. */
    } nodes[OCTO_NODES_MAX]; /* The index is octo_slot(id) - 1. */
};

/* octo_node_tell fills `report`. */
void octo_node_tell(const struct octo_node *node, const struct octo_machine *machine,
                    struct octo_node_report *report);

/* octo_node_sessions_expired returns how many of the report's sessions have expired by `now`, on
 * the clock of the events. Only later entries remove them from the table. The time taken grows with
 * the result. */
uint32_t octo_node_sessions_expired(const struct octo_node *node, octo_time_ns now);

/* octo_node_limits returns the replicated limits in effect. If the node has halted with
 * ROOM_SESSIONS, ROOM_RESULTS or ROOM_MEMORY, it returns the limits that exceed the node's
 * configured capacity. */
void octo_node_limits(const struct octo_node *node, struct octo_limits *limits);

/* octo_node_members returns the membership that this node currently uses for quorums. That is the
 * one in the newest MEMBERS entry of its log, whether or not the entry is committed. The membership
 * is empty while the node is STARTING, or if it has joined a cluster and has not received the
 * membership yet. */
void octo_node_members(const struct octo_node *node, struct octo_members *members);

/* octo_node_removed returns true if the membership that this node has applied shows that `id` is
 * not a member and never will be. */
bool octo_node_removed(const struct octo_node *node, octo_node_id id);

/* octo_node_marks returns the OCTO_MARK_COUNT coverage probe counters. They are stored in the
 * node's block and count from octo_node_init. */
const uint32_t *octo_node_marks(const struct octo_node *node);

/* octo_node_check traverses the whole node and asserts its invariants. It is meant for tests and
 * for periodic checks, such as on every Nth event. */
void octo_node_check(const struct octo_node *node);

OCTO_C_END

#endif
