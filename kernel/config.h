/* Every limit and every interval of a node, as one value.
 *
 * The size of a node's memory is a function of this struct (K2). Nothing in it changes while the
 * node lives.
 */
#ifndef OCTO_KERNEL_CONFIG_H
#define OCTO_KERNEL_CONFIG_H

#include "kernel/base.h"

OCTO_C_BEGIN

#define OCTO_READS_USUAL 64u

struct octo_config {
    uint64_t cluster_id;  /* names the cluster; not 0 */
    octo_node_id node_id; /* this node: 1 .. node_count, or the id that it was given to join */
    /* The voters that the cluster begins with are 1 .. node_count; at most OCTO_NODES_MAX. 0, with
     * members_max: this node joins a cluster, and learns from its log who belongs to it. */
    uint32_t node_count;
    uint32_t machine; /* index in the host's registry of machines */

    octo_time_ns election_timeout_ns; /* minimum; the jitter adds 0 .. 1 times this */
    octo_time_ns heartbeat_ns;        /* leader's interval; below a third of the above */
    octo_time_ns disk_retry_ns;       /* pause before a failed write or read is tried afresh */

    uint32_t command_bytes_max;  /* one client command */
    uint32_t message_bytes_max;  /* one encoded message; at least command_bytes_max + 512 */
    uint32_t append_entries_max; /* entries in one append message */
    uint32_t inflight_max;       /* append messages in flight to one follower; 1 .. 64 */
    uint32_t apply_max;          /* commands applied in one step */

    uint32_t log_entries_max; /* entries held in memory */
    uint32_t log_bytes_max;   /* payload bytes held in memory; should be 4 commands or more */
    uint32_t sector_bytes;    /* a batch begins on a multiple: 512 simulated, 4096 in production */
    uint32_t flush_bytes_max; /* one write to the log; a multiple of sector_bytes, at least
                                 command_bytes_max + 2 sectors */
    uint32_t read_bytes;      /* one read while recovering; a multiple of sector_bytes, at least
                                 flush_bytes_max */
    uint32_t batches_max;     /* batches on their way to the disk at a time; 1 .. 8 */
    uint32_t segment_bytes;   /* of a log segment; a multiple of sector_bytes, at least 4 of them. A
                                 batch that is longer gets a segment of its own size */
    /* Segments of one topic, spare ones included; 4 .. 65536. Together they should hold all that
     * memory does, two sectors an entry and twice its bytes: else entries that are not committed
     * can fill the disk, and none after them commits. Until a new leader's no-op is committed there
     * may be twice as many, and a few. */
    uint32_t segments_max;
    /* Acknowledge when the records are durable, the marker following later: one sync less, and a
     * torn tail makes the node recover from its peers. Off unless measured: docs/durability.md. */
    bool marker_lazy;

    uint32_t snapshot_entries; /* applied since the last one, until the next is taken; 0: never */
    /* Entries below a snapshot kept in memory for slow followers; a quarter of what memory holds at
     * most. */
    uint32_t log_keep_entries;
    /* Of one write, read or message; at most message_bytes_max - 512. */
    uint32_t snapshot_chunk_bytes;
    uint32_t snapshot_reserve_bytes; /* space held for the next snapshot, a multiple of 512 */

    /* What this node has room for. What the cluster decides by is replicated, and rises when every
     * node has room for more: kernel/limits.h. */
    uint32_t sessions_max;         /* clients remembered for exactly-once */
    uint32_t result_bytes_max;     /* longest result of a command that is kept for a retry */
    uint32_t machine_memory_bytes; /* for the machine's allocator; a multiple of 64 */

    bool pre_vote;     /* ask before disturbing (thesis 9.6); on unless a test says otherwise */
    bool check_quorum; /* a leader that hears no majority steps down (thesis 6.2) */

    /* A session that was opened (OCTO_EVENT_SESSION) and is not used for longer expires; 0: one
     * hour; at most OCTO_SESSION_IDLE_MAX. In whole milliseconds. */
    octo_time_ns session_idle_ns;

    uint32_t reads_max; /* reads that may wait at a time; 0: OCTO_READS_USUAL */

    /* Entries are sent and disk operations submitted by TIMER events only, for which the deadline
     * asks at once: all events that the host brings before share one message and one write. */
    bool gathers;

    /* Nodes may be formatted with different room: a new log begins without limits, and its first
     * leader has it say which ones hold before it takes a request (kernel/limits.h). Without, all
     * have to be formatted with the same room. All nodes alike. */
    bool limits_from_log;

    /* With limits_from_log: the memory that a machine is made in, until the log says how much there
     * is. 0: 16 KiB. All nodes alike. */
    uint32_t machine_memory_first;

    /* Blocks of a snapshot that this node takes go to the disk together while they fit into so
     * much; 0: one by one. No command is applied before the last is made, and each write is a round
     * trip. */
    uint32_t snapshot_write_bytes;

    /* Of nodes that can lead, those with the highest priority should: a leader hands over to one
     * with a higher priority than its own that has been up to date for ten election time-outs. */
    uint32_t priority;
    bool never_leads; /* votes and keeps the log, but never stands for election; not for the only
                         node of a cluster */

    /* A batch is begun while others are being written, up to batches_max. For hosts whose writes
     * take as long as a sync, since they return when they are durable. Else it waits until those
     * before it are written, and gathers more. */
    bool batches_overlap;

    /* Members may come to have the slots 1 .. members_max (kernel/members.h), at most
     * OCTO_NODES_MAX; this node has room for as many peers. 0: the voters never change. */
    uint32_t members_max;

    /* A leader answers reads without asking the others while they have promised to elect nobody
     * else. Safe where no clock gains or loses more than so many parts in a million of true time;
     * kernel/raft/lease.c says what is done about clocks that do. 0: no such promise is given or
     * relied upon; at most OCTO_LEASE_DRIFT_MAX. A node that gives it votes for nobody for an
     * election time-out after its boot. */
    uint32_t lease_drift_ppm;
    /* Of a snapshot that this node is sent: so many bytes may be on their way, or wait for those
     * before them or for the disk. 0: four chunks. What takes a tenth of a second to be answered
     * brings ten times as much a second. */
    uint32_t snapshot_window_bytes;
};

#define OCTO_LEASE_DRIFT_MAX  200000u
#define OCTO_SESSION_IDLE_MAX (30 * 24 * 3600 * OCTO_SECOND)

/* octo_config_slots: all that this node talks to have the slots 1 .. so many. */
static inline uint32_t octo_config_slots(const struct octo_config *config)
{
    return config->members_max != 0 ? config->members_max : config->node_count;
}

/* octo_config_check says whether config is consistent: OCTO_ERR_OK or OCTO_ERR_RANGE. */
enum octo_err octo_config_check(const struct octo_config *config) OCTO_MUST_USE;

/* octo_config_limits_ok says whether some configuration may have these. */
bool octo_config_limits_ok(uint32_t sessions_max, uint32_t result_bytes_max,
                           uint32_t machine_memory_bytes);

/* octo_config_small fills config with the limits that simulations and tests use: node node_id of
 * node_count in cluster cluster_id, memory for about operation_count commands of up to 2 KiB. */
void octo_config_small(struct octo_config *config, uint64_t cluster_id, octo_node_id node_id,
                       uint32_t node_count, uint32_t operation_count);

OCTO_C_END

#endif
