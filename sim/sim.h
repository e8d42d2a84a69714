/* This is the public interface of the simulator. A world is a whole cluster that runs in one block
 * of memory, in virtual time, and is reproducible from one seed.
 *
 *     seed -> swarm configuration -> world -> events -> trace, oracles -> verdict
 *
 * The swarm configuration selects the kinds of fault and their rates. A world must stay at the same
 * address during a run. Neither that address nor the previous contents of the memory affect the
 * run.
 */
#ifndef OCTO_SIM_SIM_H
#define OCTO_SIM_SIM_H

#include "kernel/kernel.h"
#include "oracle/oracle.h"
#include "sim/files.h"
#include "sim/machine_tests.h"
#include "sim/rpc_tests.h"
#include "vfs/vfs.h"

OCTO_C_BEGIN

/* The table lists the kinds of fault that are counted and reported. Each injected fault is one
 * decision with a stable key. An "impaired" node is one that the fault budget allows to lose
 * data. */
#define OCTO_FAULTS(F)                                                                         \
    F(MESSAGE_LOST, "message-lost")                                                            \
    F(MESSAGE_DUPLICATED, "message-duplicated")                                                \
    F(MESSAGE_DELAYED, "message-delayed")     /* long enough to be reordered */                \
    F(MESSAGE_CORRUPTED, "message-corrupted") /* one or more bits are flipped */               \
    F(PARTITION_SYMMETRIC, "partition-symmetric")                                              \
    F(PARTITION_ONE_WAY, "partition-one-way")                                                  \
    F(PARTITION_LEADER, "partition-leader")                                                    \
    F(PARTITION_MINORITY, "partition-minority")                                                \
    F(PARTITION_BRIDGE, "partition-bridge")                                                    \
    F(PARTITION_FLAPPING, "partition-flapping")                                                \
    F(PARTITION_CLIENTS, "partition-clients")                                                  \
    F(POWER_LOSS, "power-loss")                                                                \
    F(KILL, "kill")                                                                            \
    F(CRASH_IN_RECOVERY, "crash-in-recovery")                                                  \
    F(CRASH_AT_IO, "crash-at-io") /* power is lost at a disk operation */                      \
    F(MAJORITY_CRASH, "majority-crash")                                                        \
    F(PAUSE, "pause")                                                                          \
    F(CLOCK_OFFSET, "clock-offset")                                                            \
    F(CLOCK_DRIFT, "clock-drift")                                                              \
    F(DISK_READ_ERROR, "disk-read-error")                                                      \
    F(DISK_WRITE_ERROR, "disk-write-error")                                                    \
    F(DISK_SYNC_ERROR, "disk-sync-error")                                                      \
    F(DISK_SECTOR_LOST, "disk-sector-lost")                                                    \
    F(DISK_SECTOR_TORN, "disk-sector-torn")                                                    \
    F(DISK_ENTRY_LOST, "disk-entry-lost")                                                      \
    F(DISK_STALL, "disk-stall")                                                                \
    F(DISK_SECTOR_GARBAGE, "disk-sector-garbage")                                              \
    F(DISK_SIZE_WRONG, "disk-size-wrong") /* size and data disagree after a power loss */      \
    F(DISK_SHORT_READ, "disk-short-read")                                                      \
    F(DISK_LOST_WRITE, "disk-lost-write")                                                      \
    F(DISK_MISDIRECTED_WRITE, "disk-misdirected-write")                                        \
    F(DISK_MISDIRECTED_READ, "disk-misdirected-read")                                          \
    F(DISK_FULL, "disk-full")             /* the disk has no free space for a period */        \
    F(DISK_NO_SPACE, "disk-no-space")     /* an operation failed for lack of space */          \
    F(DISK_SLOW, "disk-slow")             /* operations are many times slower for a period */  \
    F(DISK_ROT, "disk-rot")               /* one copy of a selected item is corrupted */       \
    F(DISK_ROT_DOUBLE, "disk-rot-double") /* both copies are corrupted (impaired node) */      \
    F(DISK_WIPE, "disk-wipe")             /* an impaired node restarts with an empty disk */   \
    F(DISK_SWAP, "disk-swap")             /* two impaired nodes exchange their disks */        \
    F(CLIENT_CRASH, "client-crash")                                                            \
    F(CLIENT_DUPLICATE, "client-duplicate") /* a request is sent twice */                      \
    /* This is like disk-rot, but reads of the sector fail permanently. On an impaired node it \
     * affects both copies. */                                                                 \
    F(DISK_UNREADABLE, "disk-unreadable")                                                      \
    /* The permanent-fault phase injects the following faults outside a healthy majority. */   \
    F(NODE_DEAF, "node-deaf")       /* the node can send but not receive */                    \
    F(NODE_MUTE, "node-mute")       /* the node can receive but not send */                    \
    F(NODE_ALONE, "node-alone")     /* only clients can reach the node */                      \
    F(NODE_CUT_OFF, "node-cut-off") /* neither nodes nor clients can reach the node */         \
    F(DISK_HUNG, "disk-hung")       /* no operation completes */                               \
    F(DISK_DEAD, "disk-dead")       /* every operation fails */                                \
    F(DISK_STAYS_FULL, "disk-stays-full")                                                      \
    F(DISK_CRAWLS, "disk-crawls")         /* operations take hundreds of milliseconds */       \
    F(NODE_LATE, "node-late")             /* outgoing messages are up to seconds late */       \
    F(PARTITION_STAYS, "partition-stays") /* only some links of the node work */               \
    F(CLOCK_RUNS_AWAY, "clock-runs-away") /* the clock is many times too fast or slow */       \
    /* The following exist only in worlds of whole servers. */                                 \
    F(CONNECTION_RESET, "connection-reset")                                                    \
    F(ALLOCATION_FAILED, "allocation-failed")                                                  \
    F(LOOK_UP_FAILED, "look-up-failed") /* it fails, is slow, or has an obsolete address */    \
    F(OPEN_FAILED, "open-failed")       /* the data directory cannot be opened */              \
    F(TERMINATE, "terminate")           /* a process gets SIGTERM, and is restarted */         \
    F(INTRUDER, "intruder") /* something that is not a peer connects to the port for peers */  \
    F(OPERATOR_GROW, "operator-grow")                                                          \
    F(OPERATOR_SHRINK, "operator-shrink")                                                      \
    F(OPERATOR_REPLACE, "operator-replace")                                                    \
    F(OPERATOR_TRANSFER, "operator-transfer")                                                  \
    F(OPERATOR_RESTART, "operator-restart")                                                    \
    F(OPERATOR_SNAPSHOT, "operator-snapshot")                                                  \
    F(OPERATOR_STATUS, "operator-status")                                                      \
    F(OPERATOR_BACKUP, "operator-backup")                                                      \
    F(OPERATOR_RESTORE, "operator-restore")                                                    \
    F(OPERATOR_RECOVER, "operator-recover")                                                    \
    F(OPERATOR_MISTAKE, "operator-mistake")                                                    \
    F(OPERATOR_ROLLBACK, "operator-rollback")                                                  \
    F(APPLY_CRASH, "apply-crash")         /* a process dies while it applies an entry */       \
    F(STATE_CORRUPTED, "state-corrupted") /* a node computes the digest of another state */

enum octo_fault {
#define OCTO_FAULT_ENUM(name, text) OCTO_FAULT_##name,
    OCTO_FAULTS(OCTO_FAULT_ENUM)
#undef OCTO_FAULT_ENUM
        OCTO_FAULT_COUNT,
};
/* octo_fault_text returns the text of a fault from the table, as a static string. */
const char *octo_fault_text(enum octo_fault fault);

#define OCTO_SIM_NODES_MAX 15u

/* ---- Tuning: scenario settings beyond the basic options ---- */

/* The table lists the numeric settings as (name, section and key in a scenario file, unit, minimum,
 * maximum). The bounds are in nanoseconds, parts per million, bytes or a plain count, according to
 * the unit. docs/scenarios.md describes each setting. */
#define OCTO_TUNES(T)                                                                        \
    T(WINDOW, "schedule", "window", NS, 10 * OCTO_MS, 60 * OCTO_SECOND)                      \
    T(FAULTS_FROM, "schedule", "from", NS, 0, 3600 * OCTO_SECOND)                            \
    T(FAULTS_TO, "schedule", "to", NS, OCTO_MS, 3600 * OCTO_SECOND)                          \
    T(CRASH_RATE, "schedule", "crash-rate", PPM, 0, 1000000)                                 \
    T(CRASH_COUNT, "schedule", "crash-count", COUNT, 1, OCTO_SIM_NODES_MAX)                  \
    T(CRASH_ELECTED_RATE, "schedule", "crash-elected-rate", PPM, 0, 1000000)                 \
    T(CRASH_TRUNCATING_RATE, "schedule", "crash-truncating-rate", PPM, 0, 1000000)           \
    T(PARTITION_RATE, "schedule", "partition-rate", PPM, 0, 1000000)                         \
    T(DAMAGE_RATE, "schedule", "damage-rate", PPM, 0, 1000000)                               \
    T(DOWN, "schedule", "down", NS, OCTO_MS, 60 * OCTO_SECOND)                               \
    T(CUT, "schedule", "cut", NS, OCTO_MS, 60 * OCTO_SECOND)                                 \
    T(PAUSE, "schedule", "pause", NS, OCTO_MS, 60 * OCTO_SECOND)                             \
    T(DAMAGE, "schedule", "damage", NS, OCTO_MS, 60 * OCTO_SECOND)                           \
    T(LATENCY, "network", "latency", NS, 1000, OCTO_SECOND)                                  \
    T(JITTER, "network", "jitter", NS, 0, OCTO_SECOND)                                       \
    T(DELAY, "network", "delay", NS, OCTO_MS, 60 * OCTO_SECOND)                              \
    T(BANDWIDTH, "network", "bandwidth", BYTES, 1000, 1000000000)                            \
    T(DISK_LATENCY, "disk", "latency", NS, 1000, OCTO_SECOND)                                \
    T(DISK_JITTER, "disk", "jitter", NS, 0, OCTO_SECOND)                                     \
    T(STALL, "disk", "stall", NS, OCTO_MS, 60 * OCTO_SECOND)                                 \
    T(CLOCK_OFFSET, "clock", "offset", NS, 1, 86400 * OCTO_SECOND)                           \
    T(CLIENTS, "clients", "count", COUNT, 1, 200)                                            \
    T(DURATION, "clients", "duration", NS, OCTO_SECOND, 600 * OCTO_SECOND)                   \
    T(BURST, "clients", "burst", COUNT, 0, 64)                                               \
    T(TIMEOUT, "clients", "timeout", NS, 10 * OCTO_MS, 60 * OCTO_SECOND)                     \
    T(GIVE_UP, "clients", "give-up", NS, 10 * OCTO_MS, 600 * OCTO_SECOND)                    \
    T(READS, "workload", "reads", PPM, 0, 1000000)                                           \
    T(REDIS, "workload", "redis", PPM, 0, 1000000)                                           \
    T(KEYS, "workload", "keys", COUNT, 1, 16)                                                \
    T(VALUE_BYTES, "workload", "value-bytes", BYTES, 1, 3072)                                \
    T(SNAPSHOT_ENTRIES, "storage", "snapshot-entries", COUNT, 10, 400)                       \
    T(KEEP_ENTRIES, "storage", "keep-entries", COUNT, 0, 64)                                 \
    T(SEGMENT_BYTES, "storage", "segment-bytes", BYTES, 2048, 131072)                        \
    T(SECTOR_BYTES, "storage", "sector-bytes", BYTES, 512, 4096)                             \
    T(READ_INDEX, "workload", "read-index", PPM, 0, 1000000)                                 \
    T(STAGE_OPERATIONS, "schedule", "stage-operations", PPM, 10000, 1000000)                 \
    T(SNAPSHOT_ASKS, "storage", "snapshot-asks", PPM, 0, 1000000)                            \
    T(ELECTION_TIMEOUT, "consensus", "election-timeout", NS, 10 * OCTO_MS, 60 * OCTO_SECOND) \
    T(HEARTBEAT, "consensus", "heartbeat", NS, OCTO_MS, 10 * OCTO_SECOND)                    \
    T(ROOM_APART, "storage", "room-apart", PPM, 10000, 500000)                               \
    T(ANSWERED_WITHIN, "require", "answered-within", NS, OCTO_MS, 600 * OCTO_SECOND)         \
    T(MACHINE_MEMORY, "storage", "machine-memory", BYTES, 65536, 268435456)                  \
    T(SHIPMENTS, "workload", "shipments", COUNT, 0, 200)                                     \
    T(NODE_REQUESTS, "workload", "node-requests", COUNT, 1, 100000)                          \
    T(LULL, "schedule", "lull", PPM, 10000, 990000)                                          \
    T(TRANSFER_EACH, "consensus", "transfer-each", NS, 10 * OCTO_MS, 60 * OCTO_SECOND)       \
    T(CAMPAIGN_EACH, "consensus", "campaign-each", NS, 10 * OCTO_MS, 60 * OCTO_SECOND)       \
    T(LEASE_DRIFT, "consensus", "lease-drift", PPM, 1, OCTO_LEASE_DRIFT_MAX)                 \
    T(FOLLOWER_READS, "clients", "follower-reads", PPM, 0, 1000000)                          \
    T(VOTERS, "consensus", "voters", COUNT, 1, OCTO_SIM_NODES_MAX)                           \
    T(CHUNK_BYTES, "storage", "chunk-bytes", BYTES, 512, 8192)                               \
    T(PRIORITIES, "consensus", "priorities", COUNT, 2, OCTO_SIM_NODES_MAX)                   \
    T(RELEASE, "consensus", "release", COUNT, 1, 1)                                          \
    T(SUCCESSORS, "consensus", "successors", PPM, 1, 1000000)                                \
    T(READ_BACK_ROT, "disk", "read-back-rot", PPM, 0, 1000000)                               \
    T(SESSIONS, "storage", "sessions", COUNT, 4, 1024)                                       \
    T(APPLY_TIME, "workload", "apply-time", NS, 1000, 10 * OCTO_SECOND)

enum octo_tune {
#define OCTO_TUNE_ENUM(name, section, key, unit, least, most) OCTO_TUNE_##name,
    OCTO_TUNES(OCTO_TUNE_ENUM)
#undef OCTO_TUNE_ENUM
        OCTO_TUNE_COUNT,
};

enum octo_sim_kind {
    OCTO_SIM_KIND_DRAWN = 0, /* The fault mix decides. */
    OCTO_SIM_KIND_ON = 1,    /* The fault must occur, or the run counts as vacuous. */
    OCTO_SIM_KIND_OFF = 2,
};

/* These values select the node that a scheduled crash, partition or disk fault affects. */
enum octo_sim_target {
    /* The target is random. Half of all crashes hit the leader, and the others hit any node. */
    OCTO_SIM_TARGET_DRAWN = 0,
    OCTO_SIM_TARGET_LEADER = 1,   /* No node is affected while there is no leader. */
    OCTO_SIM_TARGET_FOLLOWER = 2, /* The target is any node but the leader. */
    OCTO_SIM_TARGET_SAME = 3,     /* The seed selects one node for the whole run. */
    /* The nodes are affected in rotation. A crash waits until all other nodes are ready; other
     * faults move to the next node in each window. */
    OCTO_SIM_TARGET_TURN = 4,
};

/* These values select the data that disk corruption affects. */
enum octo_sim_rot {
    OCTO_SIM_ROT_DRAWN = 0, /* Any kind is chosen, most often an entry or a commit marker. */
    OCTO_SIM_ROT_ENTRY = 1,
    OCTO_SIM_ROT_MARKER = 2,
    OCTO_SIM_ROT_VOTE = 3,     /* This applies only to impaired nodes. */
    OCTO_SIM_ROT_SNAPSHOT = 4, /* This applies only to impaired nodes. */
};

#define OCTO_SIM_DRIFT_MAX_PPM 500000u /* This is the largest drift of a clock. */

/* A scenario step applies one of these actions to the given nodes at a given time. */
enum octo_sim_action {
    OCTO_SIM_STOP = 1,   /* The process is killed and stays down. */
    OCTO_SIM_POWER_LOSS, /* The node stays down, and unsynced data may be lost. */
    OCTO_SIM_START,      /* A stopped node is started. */
    OCTO_SIM_RESTART,    /* The process is killed and started shortly afterwards. */
    OCTO_SIM_PAUSE,
    OCTO_SIM_CUT,     /* The links between `whom` and `from` are partitioned. */
    OCTO_SIM_MUTE,    /* Only the traffic from `whom` to `from` is dropped. */
    OCTO_SIM_HEAL,    /* The links of `whom` that steps have partitioned are restored. */
    OCTO_SIM_FILL,    /* The disk has no free space. */
    OCTO_SIM_HANG,    /* Disk operations do not complete. */
    OCTO_SIM_FAIL,    /* Every disk operation fails. */
    OCTO_SIM_SLOW,    /* Disk operations take many times as long. */
    OCTO_SIM_CLOCK,   /* The wall clock jumps by `clock_ns`. */
    OCTO_SIM_UPGRADE, /* A program restarts with its next release. A kernel only restarts. */
    /* The node restarts without its log. At most a minority of the nodes may lose data. */
    OCTO_SIM_ERASE_LOG,
    /* These are only for unmodified programs (docs/programs/clusters.md). */
    OCTO_SIM_TERMINATE, /* The node is stopped in good order, and stays down. */
    OCTO_SIM_ROLL_BACK, /* The node restarts with the release that it had before its upgrade. */
    OCTO_SIM_RUN,       /* An action of the operator begins. */
    OCTO_SIM_DAMAGE,    /* Synced files are corrupted or truncated. */
    OCTO_SIM_NETWORK,   /* Connections are lost, cut or held, or a node gets another address. */
    OCTO_SIM_ACTION_COUNT,
};

/* OCTO_SIM_NODE is the bit of node n in a set of targets. For nodes 1 .. 9, it is bit n. */
#define OCTO_SIM_NODE(n) (1u << ((n) <= 9 ? (n) : (n) + 16))

/* A set of targets may also contain the following bits. */
enum octo_sim_who {
    OCTO_SIM_CLIENTS = 1u << 0,
    OCTO_SIM_LEADER = 1u << 10,   /* This selects the leader at the time of the step. */
    OCTO_SIM_FOLLOWER = 1u << 11, /* This selects one node that is not the leader. */
    OCTO_SIM_OTHERS = 1u << 12,   /* In `from`, this selects all nodes except `whom`. */
    OCTO_SIM_ALL = 1u << 13,
};

#define OCTO_SIM_ENGINE_VALUES 32u
#define OCTO_SIM_STEPS_MAX     64u
#define OCTO_SIM_STEP_MAX_NS   (600 * OCTO_SECOND)

struct octo_sim_step {
    /* These are virtual times. If `until` is 0, the step lasts until the healing phase. */
    octo_time_ns at, until;
    int64_t clock_ns;    /* CLOCK moves the clock forward by this much, or back if negative. */
    uint32_t whom, from; /* These are sets of targets; see enum octo_sim_who. */
    uint8_t action;      /* enum octo_sim_action */
};

#define OCTO_SIM_LENGTHS_MAX 16u

/* A tuning overrides parts of the swarm configuration. A zeroed tuning changes nothing. */
struct octo_sim_tuning {
    uint64_t set; /* Bit n is set if values[n] is given. The seed selects the other settings. */
    uint64_t values[OCTO_TUNE_COUNT];
    uint8_t kinds[OCTO_FAULT_COUNT]; /* Each is an enum octo_sim_kind. */
    /* These apply to the kinds that have a rate. With 0, the seed selects the rate. */
    uint32_t rates_ppm[OCTO_FAULT_COUNT];
    /* These are the minimum counts of faults and coverage probes. A run with fewer is vacuous. */
    uint32_t required_faults[OCTO_FAULT_COUNT];
    uint32_t required_marks[OCTO_MARK_COUNT];
    enum octo_sim_target crash_target;
    enum octo_sim_rot rot_target;
    /* The properties in this bit set are not checked. It must be a subset of
     * OCTO_PROPERTIES_OPTIONAL. */
    uint32_t unjudged;
    /* These are the maximum counts of faults and coverage probes, plus 1. 0 means no limit. */
    uint32_t most_faults[OCTO_FAULT_COUNT];
    uint32_t most_marks[OCTO_MARK_COUNT];
    /* links[a][b], with a < b, applies to both directions between two nodes. Index 0 stands for the
     * clients. */
    struct octo_sim_link {
        octo_time_ns latency_ns; /* This is added to the latency of every message. */
        uint32_t loss_ppm;       /* This is an additional rate of message loss. */
    } links[OCTO_SIM_NODES_MAX + 1][OCTO_SIM_NODES_MAX + 1];
    uint32_t step_count;
    struct octo_sim_step steps[OCTO_SIM_STEPS_MAX];
    enum octo_sim_target disk_target;      /* This selects the node for random disk faults. */
    enum octo_sim_target partition_target; /* This selects the node that a partition isolates. */
    /* Each is an enum octo_sim_kind that controls the node setting of the same name. */
    uint8_t pre_vote, check_quorum;
    /* If bit n is set, a seed may select a cluster of n nodes. With 0, node_count is used. */
    uint16_t node_counts;
    /* These are the bounds for the coverage probes of octo_machine_tests, encoded like
     * required_marks and most_marks. */
    uint32_t required_own[OCTO_OWN_MARKS_MAX];
    uint32_t most_own[OCTO_OWN_MARKS_MAX];
    /* This replaces the profile of an engine's files. It does not affect Octo's own nodes. */
    enum octo_fs_profile file_system;
    /* These hold the section `engine` of a scenario. Their encoding is private. */
    uint32_t engine_set;
    uint64_t engine_values[OCTO_SIM_ENGINE_VALUES];
    /* A seed selects its number of operations from those before the first 0, each with the same
     * chance. If there are none, `operations` of the options is used. */
    uint32_t operation_counts[OCTO_SIM_LENGTHS_MAX];
};

/* A fault mix selects the enabled kinds of fault. The table lists (name, value, text). */
#define OCTO_SIM_MIXES(M)                                                   \
    M(SWARM, 0, "swarm") /* each seed selects kinds; a fifth select none */ \
    M(NONE, 1, "none")                                                      \
    M(ALL, 2, "all")   /* all kinds, as in the reference run of bench/ */   \
    M(DISK, 3, "disk") /* all kinds of disk fault and crash */

enum octo_sim_faults {
#define OCTO_SIM_MIX_ENUM(name, number, text) OCTO_SIM_FAULTS_##name = (number),
    OCTO_SIM_MIXES(OCTO_SIM_MIX_ENUM)
#undef OCTO_SIM_MIX_ENUM
};

/* octo_sim_faults_text returns the name of a mix as a static string, or "unknown" for an invalid
 * value. */
const char *octo_sim_faults_text(enum octo_sim_faults faults);
/* octo_sim_faults_parse looks up a mix by name. If there is none, it returns false and leaves
 * *faults unchanged. */
bool octo_sim_faults_parse(const char *word, enum octo_sim_faults *faults) OCTO_MUST_USE;

/* The host is what runs on the nodes of a world. */
enum octo_sim_host {
    OCTO_SIM_HOST_KERNEL = 0, /* Each node is a bare kernel. */
    OCTO_SIM_HOST_SERVER = 1, /* Each node is a whole server, as in octod and libocto. */
    OCTO_SIM_HOST_DRAWN = 2,  /* The seed decides. A little over half of the seeds run servers. */
    /* Each node runs unmodified programs. Only a scenario can select this, and only in octo-sim,
     * octo-min and octo-farm. */
    OCTO_SIM_HOST_PROGRAMS = 3,
};

/* This selects the servers that use QUIC with their peers (docs/kernel/transport.md). */
enum octo_sim_quic {
    OCTO_SIM_QUIC_OFF = 0,
    OCTO_SIM_QUIC_ALL = 1,
    OCTO_SIM_QUIC_MIXED = 2, /* The seed selects TCP or QUIC at each start of a process. */
};

struct octo_sim_options {
    uint64_t seed;
    uint32_t node_count; /* The range is 1 .. OCTO_SIM_NODES_MAX. */
    uint32_t operations; /* The clients perform this many operations, 1 .. 100000. */
    enum octo_sim_faults faults;
    /* Reads, writes and syncs fail at this rate. With 0, the seed selects it. */
    uint32_t io_error_ppm;
    /* Every node crashes and restarts this often. With 0, the seed decides. */
    uint32_t crash_cycles;
    /* Disk damage ignores the fault budget. The oracles then check only that no node returns wrong
     * data or crashes. */
    bool unbounded;
    struct octo_sim_tuning tuning;
    /* This measures wall time into octo_sim_result.share_ns. It does not affect the run. */
    bool timing;
    /* Messages between nodes go through octo_sim_transport, over simulated byte streams. */
    bool transport;
    enum octo_sim_host host;
    /* Any value but OFF needs the host SERVER and octo_sim_quic_use. Such a world keeps its
     * connections on the process's heap until octo_world_destroy, and
     * it must not be saved or restored. Its trace depends on the versions of ngtcp2 and GnuTLS. */
    enum octo_sim_quic quic;
};

/* octo_sim_quic_use registers octo_quic_transport() of server/quic/quic.h, under the same rules as
 * octo_sim_transport_use. octo_sim_quic returns it, or NULL if there is none. */
struct octo_quic;
void octo_sim_quic_use(const struct octo_quic *quic);
const struct octo_quic *octo_sim_quic(void);

/* octo_sim_transport_use registers the transport for all worlds that set options.transport. Call it
 * before any other simulator function, for example with &octo_transport_noise. The transport must
 * stay valid and unchanged while the program runs. Without a transport, such worlds cannot be
 * created, and the scenarios that need one are not listed. */
void octo_sim_transport_use(const struct octo_transport *transport);
/* octo_sim_transport returns the registered transport, or NULL if there is none. */
const struct octo_transport *octo_sim_transport(void);

/* octo_sim_options_default returns seed 1, 5 nodes, 1000 operations and the swarm mix. An engine
 * (sim/engine.h) has its own numbers of nodes and operations. */
struct octo_sim_options octo_sim_options_default(void);

/* octo_sim_options_seed sets the seed. It also selects node_count and `operations` if the tuning
 * offers a choice, and replaces a DRAWN host by octo_sim_host_of. Call it on a copy of the options
 * for each seed, before creating a world. */
void octo_sim_options_seed(struct octo_sim_options *options, uint64_t seed);

/* octo_sim_host_of returns the host that a world with these options runs. It is never DRAWN. */
enum octo_sim_host octo_sim_host_of(const struct octo_sim_options *options);

struct octo_world;

/* octo_world_bytes returns the bytes of address space that a world with these options may need, or
 * 0 if the options are out of range. A world touches only the memory that it uses; see
 * octo_world_used. */
size_t octo_world_bytes(const struct octo_sim_options *options);

/* octo_world_create creates a world in `block`, which the caller owns. The block has `size` bytes,
 * must be aligned to 4096 bytes, and need not be initialized. The options are copied. The state
 * machine must stay valid and unchanged while the program runs. The function returns NULL if the
 * block is too small or the options are out of range. It takes well under 200 microseconds. */
struct octo_world *octo_world_create(void *block, size_t size,
                                     const struct octo_sim_options *options,
                                     const struct octo_machine *machine) OCTO_MUST_USE;

/* octo_world_step processes the next item of the event queue. It returns false when the run is
 * over, because it has finished or a property was violated. */
bool octo_world_step(struct octo_world *world);

/* octo_world_run steps until the run is over or event number `until` has been processed. Pass
 * UINT64_MAX to run to the end. */
void octo_world_run(struct octo_world *world, uint64_t until);

/* octo_world_over returns true if the run has finished or a property was violated. */
bool octo_world_over(const struct octo_world *world);

/* octo_world_destroy calls `destroy` (kernel/machine.h) for all states that still exist. Call it
 * before octo_world_result, which then reports a failure of those calls too. Afterwards the world
 * must not be stepped or dumped. A second call does nothing. The caller still owns the block. */
void octo_world_destroy(struct octo_world *world);

/* octo_world_used returns the high-water mark of the world: the number of bytes in use, counted
 * from the start of the block. */
size_t octo_world_used(const struct octo_world *world);

/* octo_world_save copies the world to `copy`, which must hold octo_world_used bytes. */
void octo_world_save(const struct octo_world *world, void *copy);
/* octo_world_restore restores a copy of `used` bytes. `world` must be the address from which the
 * copy was saved. The restored world continues exactly as the saved one would have, provided that
 * the state machine keeps its whole state in its allocator. */
void octo_world_restore(struct octo_world *world, const void *copy, size_t used);

/* An excuse is a condition that the liveness oracle tolerates. Excuses are counted and reported.
 * NODE_HALTED is an impaired node that halts and reports why: its disk was wiped, belongs to
 * another node, or holds an unreadable vote. Such a node cannot return without a membership
 * change. */
#define OCTO_EXCUSES(E) E(NODE_HALTED, "node-halted")
enum octo_excuse {
#define OCTO_EXCUSE_ENUM(name, text) OCTO_EXCUSE_##name,
    OCTO_EXCUSES(OCTO_EXCUSE_ENUM)
#undef OCTO_EXCUSE_ENUM
        OCTO_EXCUSE_COUNT,
};

enum octo_sim_share {
    OCTO_SHARE_KERNEL,
    OCTO_SHARE_NETWORK,
    OCTO_SHARE_DISK,
    OCTO_SHARE_ORACLES,
    OCTO_SHARE_OTHER,
    OCTO_SHARE_COUNT
};

/* These show how much of a run the property `availability` has judged. Times are virtual. */
struct octo_sim_availability {
    octo_time_ns sound_ns;    /* A sound majority existed for this long. */
    octo_time_ns degraded_ns; /* For this part of that time, another member had a fault. */
    uint64_t requests;        /* This many requests were answered during that time. */
    octo_time_ns longest_ns;  /* This is the longest wait beside a sound majority. */
    octo_time_ns bound_ns;    /* A longer wait than this is a violation. */
};

struct octo_sim_result {
    struct octo_verdict verdict;
    uint64_t hash;   /* The trace hash covers every event and every effect. */
    uint64_t events; /* This counts the calls of octo_node_step. */
    uint64_t deliveries;
    octo_time_ns virtual_ns;
    uint32_t acked, failed, unknown; /* These count client operations by outcome. */
    uint32_t elections, crashes, restarts;
    /* The fault budget allows this many nodes to lose both log copies or their disk. */
    uint32_t impaired;
    /* These count the sectors that were silently corrupted, and those of them that were
     * rewritten. */
    uint64_t lies_told, lies_ended;
    uint64_t faults[OCTO_FAULT_COUNT];
    uint64_t marks[OCTO_MARK_COUNT];
    /* This is wall time. It is measured only with options.timing. */
    uint64_t share_ns[OCTO_SHARE_COUNT];
    size_t used_bytes;
    /* These count the coverage probes of octo_machine_tests. */
    uint64_t own_marks[OCTO_OWN_MARKS_MAX];
    /* If the state machine failed at a command, this is a hash of the kind of that command and of
     * the way in which its result was wrong. Otherwise it is 0. Failures with equal signatures but
     * different symptoms are probably different bugs. */
    uint64_t symptom;
    /* In a replay with a symptom, this identifies the failing operation: by the random bits of its
     * command or, if the plan gives the command, by its bytes. Otherwise it is 0. */
    uint64_t culprit;
    struct octo_sim_availability availability;
    /* These are 0 except for an engine (sim/engine.h). engine_causes is the set of enum
     * octo_survives that occurred, with bit 24 + n for action n. engine_checks is a set of the
     * checks that were used, in a private encoding. */
    uint32_t engine_causes, engine_checks;
};

/* octo_world_result fills *result with the verdict and the statistics so far. */
void octo_world_result(const struct octo_world *world, struct octo_sim_result *result);

/* octo_sim_signature identifies a failure by its property, its check and its cause, as in
 * "durable-ack: # starts without entry #". It has no IDs, numbers, times, keys, values, commands or
 * results. The signature is empty if the verdict is not a failure. */
#define OCTO_SIGNATURE_BYTES 192u
void octo_sim_signature(const struct octo_verdict *verdict, char signature[OCTO_SIGNATURE_BYTES]);

/* A watcher receives every transition as one line of text with fixed columns (docs/traces.md). The
 * text is valid only during the call. A watcher is outside the world and does not affect the
 * run. */
struct octo_watch {
    void *context;
    void (*line)(void *context, uint64_t event, const char *text);
};

/* octo_world_watch sets the watcher, or removes it if `watch` is NULL. The struct is copied to
 * storage outside the block of the world. Only one world is watched at a time. */
void octo_world_watch(struct octo_world *world, const struct octo_watch *watch);

/* octo_sim_last_lines writes the final lines of a trace: the subject of a violation, the counts of
 * the summary, the command that reproduces the run, and the outcome. */
void octo_sim_last_lines(const struct octo_sim_result *result, const char *command,
                         const struct octo_watch *watch);

/* octo_world_hash returns the trace hash so far. Compare it after each event to find where two runs
 * diverge. */
uint64_t octo_world_hash(const struct octo_world *world);
/* octo_world_events returns the number of events processed so far. */
uint64_t octo_world_events(const struct octo_world *world);

/* octo_world_dump writes the state of one node (1 .. node_count) to `watch` as lines of text. */
void octo_world_dump(const struct octo_world *world, octo_node_id node,
                     const struct octo_watch *watch);

/* octo_sim_main runs the program octo-sim for your state machine. It parses argv, performs the
 * runs, prints a report and returns the exit status:
 * - 0: all properties held.
 * - 1: a property was violated.
 * - 2: the usage was incorrect.
 * - 3: the harness failed.
 * - 4: the result is undecided. */
int octo_sim_main(int argc, char **argv, const struct octo_machine *machine);

/* octo_min_main runs the minimizer octo-min for your state machine and returns its exit status. For
 * a user-defined state machine, octo_sim_main offers it as `PROGRAM min ...`. */
int octo_min_main(int argc, char **argv, const struct octo_machine *machine);

/* octo_sim_farm_use registers the function that implements `PROGRAM farm ...`. Programs normally
 * call octo_farm_use (sim/farm/farm.h), which calls this function. */
void octo_sim_farm_use(int (*farm)(int argc, char **argv, const struct octo_machine *machine));

OCTO_C_END

/* These headers complete the interface of the simulator. */
#include "sim/plan.h"
#include "sim/scenario.h"

#endif
