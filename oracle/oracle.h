/* This is the public interface of the oracles. They observe a simulated cluster and report the
 * first property that is violated.
 *
 * The oracles use only externally visible information:
 * - each event that a node processed, and each effect that it produced;
 * - the declared view of the node (octo_node_look, octo_node_entry, octo_node_digest);
 * - the durable images of the disks;
 * - the requests of clients and the replies to them.
 *
 * They never access the kernel's internal structures. They decode the disk with an independent
 * reader that was written from docs/internals/formats.md. Unless stated otherwise, an
 * octo_oracles_* function that returns bool returns false once a property has been violated.
 */
#ifndef OCTO_ORACLE_ORACLE_H
#define OCTO_ORACLE_ORACLE_H

#include "kernel/kernel.h"

OCTO_C_BEGIN

/* clang-format off */
/* The table lists each property as (name, text, description). */
#define OCTO_PROPERTIES(P)                                                                         \
    P(ASSERT,                 "assert",                 "no internal invariant of the kernel breaks") \
    P(ELECTION_SAFETY,        "election-safety",        "at most one leader per term, elected by a majority") \
    P(VOTE_ONCE,              "vote-once",              "one vote per term per node, across crashes") \
    P(LEADER_APPEND_ONLY,     "leader-append-only",     "a leader never removes or replaces entries of its log") \
    P(LOG_MATCHING,           "log-matching",           "logs with the same term at an index are identical up to that index") \
    P(LEADER_COMPLETENESS,    "leader-completeness",    "a leader holds every entry committed in earlier terms") \
    P(STATE_MACHINE_SAFETY,   "state-machine-safety",   "no two nodes commit or apply different entries at one index") \
    P(COMMIT_MONOTONE,        "commit-monotone",        "the commit index never decreases or passes the verified prefix") \
    P(DURABLE_ACK,            "durable-ack",            "whatever a node has acknowledged is durable on its disk") \
    P(NO_LOST_WRITE,          "no-lost-write",          "every acknowledged command is committed, and its replay explains every state") \
    P(LINEARIZABLE,           "linearizable",           "clients see one register per key, in real time") \
    P(EXACTLY_ONCE,           "exactly-once",           "a session's command takes effect at most once") \
    P(SNAPSHOT_EQUALS_PREFIX, "snapshot-equals-prefix", "a snapshot is the applied prefix, byte for byte, on every node") \
    P(RECOVERY_IDEMPOTENT,    "recovery-idempotent",    "recovering twice, or crashing inside recovery, gives the same state") \
    P(CONVERGENCE,            "convergence",            "after healing, logs and states agree") \
    P(LIVENESS,               "liveness",               "once faults stop, a leader exists and every operation finishes") \
    P(BOUNDED,                "bounded",                "queues and memory stay within their limits") \
    P(NON_VACUOUS,            "non-vacuous",            "the run did what its configuration asks for") \
    P(LOG_TIME,               "log-time",               "log time never decreases, and follows the clocks of a majority") \
    P(LOCK,                   "lock",                   "a lock that expires is held by one client at a time") \
    P(AVAILABILITY,           "availability",           "a healthy majority answers in time, whatever the other nodes do") \
    P(REPLIES,                "replies",                "every reply, even a late one, matches the committed log") \
    P(STEADY_LEAD,            "steady-lead",            "a reachable leader is not replaced, and does not step down without cause") \
    P(MACHINE,                "machine",                "the state machine follows kernel/machine.h, and passes its own tests") \
    P(SHIPMENT,               "shipment",               "bulk data arrives as it was sent, once, and every shipment ends") \
    P(REQUESTS,               "requests",               "a request between nodes runs at most once, and completes once with its own reply") \
    P(CONFIG_SAFETY,          "config-safety",          "members change one at a time, and the old and new majorities overlap") \
    P(OUTCOME,                "outcome",                "a request takes effect as its client was told, and in the order of its connection") \
    P(ADMINISTRATION,         "administration",         "the answer to an administration command is true and comes in time") \
    P(BACKUP,                 "backup",                 "a backup holds all that was acknowledged, and a restore starts one cluster from it") \
    P(TRANSPORT,              "transport",              "only peers are accepted, and their messages arrive once, whole and in order") \
    P(ALWAYS,                 "always",                 "the assertions of an engine or a program hold") \
    P(AGREEMENT,              "agreement",              "all nodes of an engine decide the same values") \
    P(CRASH,                  "crash",                  "an engine or a program neither crashes nor loops") \
    P(HEAP,                   "heap",                   "an engine writes only to its live blocks, and frees each once") \
    P(CONSISTENCY,            "consistency",            "a history of stores, sets, transactions, banks, logs, queues or locks has no anomaly")
/* clang-format on */

enum octo_property {
    OCTO_PROPERTY_NONE = 0,
#define OCTO_PROPERTY_ENUM(name, text, what) OCTO_PROPERTY_##name,
    OCTO_PROPERTIES(OCTO_PROPERTY_ENUM)
#undef OCTO_PROPERTY_ENUM
        OCTO_PROPERTY_COUNT,
};

/* These functions return the text and the description of a property, as static strings. */
const char *octo_property_text(enum octo_property property);
const char *octo_property_what(enum octo_property property);

/* These properties, as bits (1u << property), may be disabled because no other check depends on
 * them. The oracles need the other properties to track the state of the cluster. */
#define OCTO_PROPERTIES_OPTIONAL                                                  \
    (1u << OCTO_PROPERTY_LINEARIZABLE | 1u << OCTO_PROPERTY_RECOVERY_IDEMPOTENT | \
     1u << OCTO_PROPERTY_CONVERGENCE | 1u << OCTO_PROPERTY_LIVENESS |             \
     1u << OCTO_PROPERTY_AVAILABILITY | 1u << OCTO_PROPERTY_STEADY_LEAD)

#define OCTO_WHY_BYTES 512u

/* A verdict records the first property that was violated. `why` is one readable line without a
 * newline. It names nodes, terms and indices, as in "n2 and n4 are both leaders of term 7 (since
 * events 812 and 901)". */
struct octo_verdict {
    enum octo_property property; /* This is NONE if all properties have held so far. */
    uint64_t event;              /* The violation occurred at the event with this number. */
    char why[OCTO_WHY_BYTES];
    bool undecided; /* A check exhausted its budget before it reached a result. */
    /* After a violation, this is cut short, and private data follows it. */
    char undecided_why[OCTO_WHY_BYTES];
};

struct octo_oracles;

struct octo_oracles_config {
    uint64_t cluster_id;
    uint32_t node_count;
    uint32_t sector_bytes;
    uint32_t log_entries_max; /* A node holds at most this many entries in memory. */
    /* This is the expected highest log index, which a log may exceed. 0 selects log_entries_max. */
    uint32_t index_max;
    uint32_t operations_max; /* This limits the client operations, not counting retries. */
    const struct octo_machine *machine;
    uint32_t machine_memory_bytes; /* This memory is for the oracles' own replay of the log. */
    uint32_t sessions_max;
    uint32_t result_bytes_max;
    /* The properties in this bit set are not checked. It must be a subset of
     * OCTO_PROPERTIES_OPTIONAL. */
    uint32_t unjudged;
    uint32_t reads_max; /* This is the same value as in octo_config. */
    /* This is the election timeout of octo_config. With 0, steady-lead is not checked. */
    octo_time_ns election_ns;
    /* If this is not NULL, the cluster begins with this older code of the state machine. */
    const struct octo_machine *previous;
};

/* The oracles read durable images through these callbacks. The struct is passed with each call and
 * is never stored. */
struct octo_images {
    void *context;
    /* sector returns the 512 bytes of a sector, or NULL for a hole or beyond the end of the
     * file. */
    const uint8_t *(*sector)(void *context, octo_node_id node, struct octo_file file,
                             uint64_t sector);
    /* size sets *size in bytes. It returns false if the file does not durably exist. */
    bool (*size)(void *context, octo_node_id node, struct octo_file file, uint64_t *size);
    /* files writes at most `count` numbers of durable files of `kind`, in ascending order, and
     * returns the total number of such files. */
    uint32_t (*files)(void *context, octo_node_id node, uint8_t kind, uint32_t *numbers,
                      uint32_t count);
    /* next returns the first sector at or after `sector` that is not a hole, or UINT64_MAX if there
     * is none. If it is NULL, the oracles examine holes one by one. */
    uint64_t (*next)(void *context, octo_node_id node, struct octo_file file, uint64_t sector);
    /* sectors stores the result of `sector` for `count` sectors, starting at `first`. If it is
     * NULL, the oracles request the sectors one by one. */
    void (*sectors)(void *context, octo_node_id node, struct octo_file file, uint64_t first,
                    uint32_t count, const uint8_t **bytes);
};

/* octo_oracles_create allocates the oracles from `arena`, and returns NULL if the arena is full.
 * Creation takes microseconds, because memory is cleared only when it is first used. As the run
 * grows, the oracles take more chunks from the same arena. The only pointer that they keep to
 * memory outside the arena is config->machine, which must stay valid while the program runs. */
struct octo_oracles *octo_oracles_create(struct octo_arena *arena,
                                         const struct octo_oracles_config *config) OCTO_MUST_USE;

/* octo_oracles_drift declares that node clocks run up to drift_ppm parts per million slower or
 * faster than the world's clock. Call it before the first step. The default is no drift. */
void octo_oracles_drift(struct octo_oracles *oracles, uint32_t drift_ppm);

/* octo_oracles_carry_time declares that the nodes have `versions` in their configuration, and so
 * pass log time on from one leader to the next. */
void octo_oracles_carry_time(struct octo_oracles *oracles);

/* octo_oracles_lease_drift declares lease_drift_ppm of octo_config, which is below a million. A
 * leader must shorten its leases for that drift. The default is 0. */
void octo_oracles_lease_drift(struct octo_oracles *oracles, uint32_t drift_ppm);

/* octo_oracles_limits declares the limits that apply before the first log entry. Call it before the
 * first step. The default is the limits of the configuration, which are the full capacity, with
 * sessions that never expire. */
void octo_oracles_limits(struct octo_oracles *oracles, const struct octo_limits *limits);

/* octo_oracles_members declares that only the nodes 1 .. node_count are voters before the first log
 * entry. Call it before the first step. By default, all nodes are voters. */
void octo_oracles_members(struct octo_oracles *oracles, uint32_t node_count);

/* The oracles identify nodes by the numbers 1 .. node_count, including in the effects of an
 * observation. By default, a node's number is also its ID. octo_oracles_id assigns another ID, so
 * that nodes that share a slot can run at the same time, or 0 to a node that has none yet. Call it
 * before the node's first step and before any log names it as a voter. */
void octo_oracles_id(struct octo_oracles *oracles, octo_node_id node, octo_node_id id);

/* octo_oracles_node returns the number of the node with this ID, or 0 if there is none. */
octo_node_id octo_oracles_node(const struct octo_oracles *oracles, octo_node_id id);

/* octo_oracles_number converts an ID of the form OCTO_NODES_MAX * number + slot to the number. */
static inline octo_node_id octo_oracles_number(octo_node_id id)
{
    return id <= OCTO_NODES_MAX ? id : (id - 1) / OCTO_NODES_MAX;
}

/* An observation describes one step of one node. */
struct octo_observation {
    uint64_t event;    /* The events of a world are numbered from 1. */
    octo_time_ns time; /* This is the virtual time of the world. */
    octo_node_id node_id;
    uint32_t incarnation; /* The incarnations of a node are numbered from 1. */
    const struct octo_event *input;
    const struct octo_effects *effects;
    /* This is the node after the step. Only its declared view is used. */
    const struct octo_node *node;
};

/* octo_oracles_step checks one step. Call it after every step, before executing the effects. It
 * returns false once a property has been violated; octo_oracles_verdict says which. Its cost is
 * proportional to what the step changed. */
bool octo_oracles_step(struct octo_oracles *oracles, const struct octo_observation *observation,
                       const struct octo_images *images);

/* octo_oracles_durable reports that whole sectors of a file have new durable content. When the
 * durable directory entry of a file appears or disappears, report the whole file. The image must
 * already show the change. */
void octo_oracles_durable(struct octo_oracles *oracles, octo_node_id node, struct octo_file file,
                          uint64_t offset, uint64_t length, const struct octo_images *images);

/* octo_oracles_crash reports that the node's process has ended. After a power loss, call it once
 * the disk has resolved the unsynced data. The oracles compare a full decode of the durable image
 * with their incremental one, and check that it contains everything that the node acknowledged.
 * After a power loss on a disk without silent corruption (`lies`; see octo_simdisk_lies), the image
 * also predicts the node's state after recovery. */
bool octo_oracles_crash(struct octo_oracles *oracles, octo_node_id node, uint64_t event,
                        bool power_loss, bool lies, const struct octo_images *images);

/* ---- Data loss ----
 *
 * The images show what was written to a disk, without silent corruption. An image therefore
 * contains everything that the node acknowledged, even if the node itself cannot read all of it.
 *
 * octo_oracles_impaired declares whether the fault budget allows the node to lose both copies of
 * acknowledged data. Such a node may become READY with an acknowledged high-water mark (floor) that
 * covers the loss. Any other node must not.
 */
void octo_oracles_impaired(struct octo_oracles *oracles, octo_node_id node, bool impaired);

/* octo_oracles_machine declares the code of the state machine with which a node starts from now on.
 * It must stay valid. The default is that of the configuration. */
void octo_oracles_machine(struct octo_oracles *oracles, octo_node_id node,
                          const struct octo_machine *machine);

/* octo_oracles_version returns the state machine's version in force after the committed entry at
 * `index`, or before the first entry if that is 0. octo_oracles_versioned returns the index of the
 * first VERSION entry if it was committed before any command, and otherwise 0. */
uint32_t octo_oracles_version(const struct octo_oracles *oracles, octo_index index);
octo_index octo_oracles_versioned(const struct octo_oracles *oracles);

/* octo_oracles_damaged reports silent corruption on the disk of a node that is down or starting.
 * The oracles then stop using the image to predict the node's state after recovery. */
void octo_oracles_damaged(struct octo_oracles *oracles, octo_node_id node);

/* octo_oracles_rotten reports a sector that is still corrupted when the node becomes READY: reads
 * of it differ from the image, as they did before the node started. The function returns false if
 * this violates a property, because recovery should have repaired the sector from the other log
 * copy. */
struct octo_rotten {
    struct octo_file file;
    uint64_t sector;      /* The sectors of a file have 512 bytes and are numbered from 0. */
    const uint8_t *bytes; /* Reads return these bytes, or nothing if this is NULL. */
};
bool octo_oracles_rotten(struct octo_oracles *oracles, octo_node_id node, uint64_t event,
                         const struct octo_rotten *rotten, const struct octo_images *images);

/* octo_oracles_wiped reports that a node that is down has received an empty disk. If the node had
 * ever voted or acknowledged anything, it must not become READY again. */
void octo_oracles_wiped(struct octo_oracles *oracles, octo_node_id id);
/* octo_oracles_log_erased reports that a node that is down loses all files of its log. The node is
 * impaired from then on. */
void octo_oracles_log_erased(struct octo_oracles *oracles, octo_node_id id);

/* octo_oracles_invoke reports the start of a client operation. Operations are numbered 0, 1, 2, ...
 * across the whole world. Times are those of the world, and the order of the calls defines the
 * real-time order. The oracles copy as much of the command as they need. */
bool octo_oracles_invoke(struct octo_oracles *oracles, uint32_t operation, uint64_t event,
                         octo_client_id client, uint64_t sequence, const uint8_t *command,
                         uint32_t size);
/* octo_oracles_returned reports that the client received OK with this result. */
bool octo_oracles_returned(struct octo_oracles *oracles, uint32_t operation, uint64_t event,
                           const uint8_t *result, uint32_t size);
/* octo_oracles_failed reports that the operation has not taken effect and never will, because it
 * was never sent or was definitively rejected. An operation that has neither returned nor failed at
 * the end of the run is indeterminate. */
bool octo_oracles_failed(struct octo_oracles *oracles, uint32_t operation, uint64_t event);

/* The following functions report reads that bypass the log. octo_oracles_asked corresponds to
 * octo_oracles_invoke, and octo_oracles_answered to octo_oracles_returned. `state` identifies the
 * state that produced the result. */
struct octo_read_state {
    octo_index index;
    octo_time_ns time; /* This is the log time that the state machine was given. */
};
bool octo_oracles_asked(struct octo_oracles *oracles, uint32_t operation, uint64_t event,
                        octo_client_id client, uint64_t sequence, const uint8_t *command,
                        uint32_t size);
bool octo_oracles_answered(struct octo_oracles *oracles, uint32_t operation, uint64_t event,
                           const struct octo_read_state *state, const uint8_t *result,
                           uint32_t size);

/* octo_oracles_overheard works like octo_oracles_answered for a reply from `node` that arrived
 * after the client had stopped waiting for it. */
bool octo_oracles_overheard(struct octo_oracles *oracles, uint32_t operation, uint64_t event,
                            octo_node_id node, const struct octo_read_state *state,
                            const uint8_t *result, uint32_t size);

/* ---- Availability ----
 *
 * A majority is healthy ("sound") if its nodes are up, are connected to each other and to the
 * clients, and have disks that make progress. While such a majority exists, every operation must be
 * answered within a bound, regardless of what the other nodes do. The time counts from the request
 * or from when the majority became healthy, whichever is later. The bound is the sum of these
 * terms:
 *
 *     boot        1000 * disk + 100 * (message + retry)
 *     step-down   4 * election
 *     elections   12 * (2 * election + disk + 4 * message)
 *     client      nodes * timeout
 *     reconnect   reconnect
 *
 * The boot term lets a node read its log or receive a snapshot. The step-down term lets a leader
 * that cannot serve give up leadership. The client term lets a client try every node.
 */
struct octo_service {
    uint32_t node_count;
    octo_time_ns election_ns; /* This is the shortest election timeout, on the slowest clock. */
    octo_time_ns message_ns;  /* This is the maximum latency of a message. */
    octo_time_ns disk_ns;     /* This is the maximum latency of a disk operation. */
    /* This is the delay after a failed disk operation, such as a read of an unreadable sector. */
    octo_time_ns retry_ns;
    octo_time_ns timeout_ns; /* A client tries another node after this time. */
    uint32_t clocks_away; /* This counts the nodes outside the majority that have runaway clocks. */
    /* Processes need this long to replace a connection that an earlier fault has broken. */
    octo_time_ns reconnect_ns;
};
/* octo_service_bound returns the bound in nanoseconds. */
octo_time_ns octo_service_bound(const struct octo_service *service);

/* octo_oracles_sound declares that a majority is healthy from the virtual time `since` on. That
 * limits the number of further leaders. */
void octo_oracles_sound(struct octo_oracles *oracles, const struct octo_service *service,
                        octo_time_ns since);

/* octo_oracles_quorums lists the sets of voters of every configuration that may be in force: the
 * committed one, and each later one that some log ends with. A set has bit n for node n. The list
 * ends with 0 unless it is full. The result is the set of the nodes that are members of all. */
#define OCTO_QUORUMS_MAX (2 * (OCTO_NODES_MAX + 1))
uint32_t octo_oracles_quorums(const struct octo_oracles *oracles,
                              uint16_t voters[OCTO_QUORUMS_MAX]);

/* octo_nodes_say writes a readable summary of each node to `text`: its term, the end of its log,
 * and the nodes that it is waiting for. nodes[0] is node 1, and a node that is down is NULL. The
 * text begins with "; ", so that it can be appended to a verdict. */
void octo_nodes_say(const struct octo_oracles *oracles, const struct octo_node *const *nodes,
                    char *text, size_t size);

/* octo_oracles_finish runs the final checks:
 * - linearizability;
 * - no-lost-write, by replaying the log through the state machine;
 * - exactly-once;
 * - convergence of `nodes`;
 * - a full decode of every durable image.
 *
 * nodes[0] is node 1. Each node must be running and caught up, or be NULL if it is excused. All
 * nodes are NULL if the cluster is not required to converge.
 *
 * The checks use the free end of the arena as scratch memory. They need machine_memory_bytes, the
 * size of the largest snapshot, and about 500 bytes per operation. With less, the verdict is
 * undecided. The function returns false if a property was violated.
 */
bool octo_oracles_finish(struct octo_oracles *oracles, uint64_t event,
                         const struct octo_node *const *nodes, const struct octo_images *images);

/* octo_oracles_break records a violation that the world itself detected (ASSERT, LIVENESS, BOUNDED
 * or NON_VACUOUS). The reason is formatted as by printf. Only the first violation is kept, and
 * violations of disabled properties are ignored. */
void octo_oracles_break(struct octo_oracles *oracles, enum octo_property property, uint64_t event,
                        const char *format, ...) __attribute__((format(printf, 4, 5)));

/* octo_oracles_undecided reports that the run exceeds what the world can track. The oracles stop
 * checking, and the verdict is undecided unless a property was already violated. */
void octo_oracles_undecided(struct octo_oracles *oracles, const char *why);

/* octo_oracles_committed returns the highest index that is known to be committed in the cluster. */
octo_index octo_oracles_committed(const struct octo_oracles *oracles);

/* octo_oracles_membership returns the membership as of the committed entry at `index`. */
void octo_oracles_membership(const struct octo_oracles *oracles, octo_index index,
                             struct octo_members *members);

/* octo_oracles_led returns the latest term that a node has led, or 0. */
octo_term octo_oracles_led(const struct octo_oracles *oracles, octo_node_id node);

/* octo_oracles_saved returns the index of a node's newest snapshot that is known to be durable. */
octo_index octo_oracles_saved(struct octo_oracles *oracles, octo_node_id id,
                              const struct octo_images *images);

/* octo_oracles_verdict returns the verdict so far. The oracles own the struct. */
const struct octo_verdict *octo_oracles_verdict(const struct octo_oracles *oracles);

OCTO_C_END

#endif
