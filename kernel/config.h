/* struct octo_config holds all limits and intervals of a node.
 *
 * The configuration determines the size of the node's memory (invariant K2). It does not change
 * while the node runs.
 */
#ifndef OCTO_KERNEL_CONFIG_H
#define OCTO_KERNEL_CONFIG_H

#include "kernel/base.h"

OCTO_C_BEGIN

#define OCTO_READS_USUAL 64u

struct octo_config {
    uint64_t cluster_id; /* This identifies the cluster and must not be 0. */
    /* This is the ID of this node: 1 .. node_count, or the ID that it was assigned to join a
     * cluster. */
    octo_node_id node_id;
    /* The initial voters are the nodes 1 .. node_count, and node_count is at most OCTO_NODES_MAX.
     * If it is 0 and members_max is set, the node joins an existing cluster and learns the
     * membership from the log. */
    uint32_t node_count;
    uint32_t machine; /* This is an index into the host's registry of state machines. */

    /* This is the minimum election timeout. Random jitter adds up to the same amount again. */
    octo_time_ns election_timeout_ns;
    /* The leader sends heartbeats at this interval, which must be less than a third of the election
     * timeout. */
    octo_time_ns heartbeat_ns;
    octo_time_ns disk_retry_ns; /* A failed write or read is retried after this delay. */

    uint32_t command_bytes_max; /* This limits the size of a client command. */
    /* This limits the size of an encoded message. It is at least command_bytes_max + 512. */
    uint32_t message_bytes_max;
    uint32_t append_entries_max; /* This limits the entries in an append message (1 .. 65536). */
    /* This limits the append messages in flight to one follower (1 .. 64). */
    uint32_t inflight_max;
    uint32_t apply_max; /* This limits the commands applied in one step. */

    uint32_t log_entries_max; /* This limits the log entries held in memory. */
    /* This limits the payload bytes held in memory. It should hold at least four of the largest
     * commands. */
    uint32_t log_bytes_max;
    /* Each batch starts at a multiple of this size, which is a power of two in 512 .. 65536. The
     * simulator normally uses 512, and real nodes use 4096. */
    uint32_t sector_bytes;
    /* This limits the size of one write to the log. It is a multiple of sector_bytes, and at least
     * command_bytes_max plus two sectors. */
    uint32_t flush_bytes_max;
    /* This is the size of one read during recovery. It is a multiple of sector_bytes, and at least
     * flush_bytes_max. */
    uint32_t read_bytes;
    uint32_t batches_max; /* This limits the batches in flight to the disk (1 .. 8). */
    /* This is the size of a log segment: a multiple of sector_bytes, and at least four sectors. A
     * larger batch gets a segment of its own size. */
    uint32_t segment_bytes;
    /* This limits the segments of one log copy, including spare segments (4 .. 65536). Together
     * they should hold the whole in-memory log, at two sectors per entry plus twice its bytes.
     * Otherwise uncommitted entries can fill the disk and prevent later entries from committing.
     * Until a new leader's no-op entry is committed, the node may use slightly more than twice this
     * number. */
    uint32_t segments_max;
    /* If this is set, the node acknowledges records as soon as they are durable and writes the
     * commit marker later. That saves one fsync, but after a torn tail the node has to recover from
     * its peers. Leave it off unless you have measured a benefit (docs/kernel/guarantees.md). */
    bool marker_lazy;

    /* The node takes a snapshot after applying this many entries since the previous one. 0 disables
     * automatic snapshots. */
    uint32_t snapshot_entries;
    /* Compaction keeps this many entries below a snapshot in memory, for slow followers. It keeps
     * at most a quarter of the in-memory log's capacity. */
    uint32_t log_keep_entries;
    /* This is the size of one snapshot write, read or message (512 .. message_bytes_max - 512). */
    uint32_t snapshot_chunk_bytes;
    /* The node reserves this much disk space for the next snapshot. It is a multiple of 512. */
    uint32_t snapshot_reserve_bytes;

    /* The next three fields are this node's capacity. The limits that the cluster enforces are
     * replicated, and increase once every node has more capacity (kernel/limits.h). */
    uint32_t sessions_max; /* This limits the client sessions kept for exactly-once semantics. */
    uint32_t result_bytes_max; /* This limits the size of a result, which is cached for retries. */
    /* This is the size of the state machine's allocator: a multiple of 64, from 1 KiB to 1 GiB.
     * machine_memory_gib adds to it. */
    uint32_t machine_memory_bytes;

    /* This enables pre-vote (Raft thesis, section 9.6), which avoids disruptive elections. Only
     * tests should disable it. */
    bool pre_vote;
    /* A leader that does not hear from a majority steps down (Raft thesis, section 6.2). */
    bool check_quorum;

    /* A session that was opened with OCTO_EVENT_SESSION expires after being idle for longer than
     * this. The value is a whole number of milliseconds, at most OCTO_SESSION_IDLE_MAX. 0 selects
     * one hour. */
    octo_time_ns session_idle_ns;

    uint32_t reads_max; /* This limits the pending reads. 0 selects OCTO_READS_USUAL. */

    /* This enables batching (group commit). The node then sends entries and submits disk operations
     * only on TIMER events, which it requests with an immediate deadline. All events that the host
     * delivers before that TIMER share one message and one write. */
    bool gathers;

    /* If this is set, nodes may be formatted with different capacities. A new log then starts
     * without limits, and the first leader appends the limits before it accepts a request
     * (kernel/limits.h). Otherwise all nodes must be formatted with the same capacity. The setting
     * must be the same on all nodes. */
    bool limits_from_log;

    /* With limits_from_log, the state machine is initialized with this many bytes of memory, until
     * the log sets the real size. 0 selects 16 KiB. The value must be the same on all nodes. */
    uint32_t machine_memory_first;

    /* When the node takes a snapshot, it combines blocks into writes of up to this many bytes. With
     * 0, it writes them one by one. Larger writes make a snapshot faster, because each write takes
     * a round trip to the disk, but they make its steps longer. */
    uint32_t snapshot_write_bytes;

    /* Among the nodes that can lead, those with the highest priority are preferred. A leader
     * transfers leadership to a node with a higher priority once that node has been up to date for
     * ten election timeouts. */
    uint32_t priority;
    /* The node votes and stores the log, but stands for election only if no other node wins,
     * and then hands over as soon as it can. This is not allowed in a single-node cluster. */
    bool never_leads;

    /* If this is set, the node starts a batch while others are still being written, up to
     * batches_max. This suits hosts whose writes complete only when they are durable, and so take
     * as long as an fsync. Otherwise a batch waits for the earlier writes and collects more entries
     * meanwhile. */
    bool batches_overlap;

    /* Members may occupy the slots 1 .. members_max (kernel/members.h), and the node has capacity
     * for that many peers. The maximum is OCTO_NODES_MAX. With 0, the membership never changes. */
    uint32_t members_max;

    /* A nonzero value enables lease reads: the leader answers reads without contacting the
     * followers, as long as they have promised to elect no other node. This is safe if no clock
     * deviates from the true rate by more than this many parts per million. kernel/raft/lease.c
     * describes the handling of clocks that do. The maximum is OCTO_LEASE_DRIFT_MAX. With 0, the
     * node neither grants leases nor relies on them. A node that grants leases does not vote for
     * one election timeout after it boots, nor before a promise of its earlier configuration has
     * ended. */
    uint32_t lease_drift_ppm;
    /* This is the receive window for snapshots, in bytes. It covers the bytes that are in flight,
     * or are waiting for earlier bytes or for the disk. 0 selects four chunks. Throughput is at
     * most one window per round trip, such as ten windows per second at 100 ms. */
    uint32_t snapshot_window_bytes;

    /* Beside apply_max, the next three fields bound the work of one step, so that large or slow
     * commands do not delay heartbeats. A step applies no further entry once it has reached one of
     * them. 0 disables a limit. With `gathers`, a limit covers all steps up to the next TIMER that
     * has a later time, so that the host gets to read its sockets in between. */
    uint32_t apply_bytes_max; /* This counts the bytes of commands and results. */
    uint32_t apply_keys_max;  /* This counts the keys that the state machine reports. */
    /* This is measured by the stopwatch of struct octo_effects, and a step may use a quarter of it.
     * An entry that takes this long by itself is reported with the trace record SLOW_APPLY. */
    octo_time_ns apply_ns_max;

    /* If this is set, the node halts with ROLLED_BACK when the leader finds that it lacks entries
     * that it acknowledged, and with COMMIT_CONFLICT when the leader lacks committed entries. The
     * host should make both halts permanent (struct octo_commit_record). The node also takes its
     * last segment for cut short if that is smaller than segment_bytes, which may then not rise. */
    bool detects_rollback;

    /* If this is set, the node reports OCTO_FORMATS_SAFEGUARDS, and uses the messages and entries
     * up to that level with nodes that report it too. It requires members_max. Without it, the
     * state machine always runs as its oldest version. */
    bool versions;
    /* If any member sets this, the state machine's version rises only after an UPGRADE event. */
    bool defers_upgrade;

    /* The next seven fields are for large states (docs/kernel/running.md). 0 disables each. */

    /* The state machine has this many GiB on top of machine_memory_bytes, which must then be at
     * least 64. The sum is at most OCTO_ALLOCATOR_BYTES_MAX. It requires `versions` and
     * limits_from_log. */
    uint32_t machine_memory_gib;
    /* A snapshot is also due when the log has this many bytes. Neither this nor snapshot_entries
     * makes one due before the log is half as large as the state. Nodes that pause for a snapshot
     * take theirs at different indexes. The reserved disk space grows with the state, in steps of
     * snapshot_reserve_bytes. */
    uint32_t snapshot_log_bytes;
    /* The log in memory holds this many times log_entries_max and log_bytes_max, up to
     * OCTO_LOG_GROWTH_MAX. Uncommitted entries still keep to those two, so nodes may differ here.
     */
    uint32_t log_growth;
    /* The node applies commands during a snapshot if the state machine has `freeze`. The reserve
     * for the frozen version is this many bytes, or half of the state if that is more. */
    uint32_t snapshot_frozen_bytes;
    /* A snapshot is synced after at most this many bytes and one write. A step then also produces
     * or reads about snapshot_write_bytes of it, however well they compress. */
    uint32_t snapshot_sync_bytes;
    /* The node reports memory that it no longer needs in pieces of up to this many bytes (`unused`
     * in struct octo_effects). */
    uint32_t release_bytes;
    /* While the node serves clients, it works on its own snapshot one chunk at a time, and pauses
     * this long after each. It does not pause if the snapshot falls behind the log. */
    octo_time_ns snapshot_pause_ns;

    /* Set this only if every member runs release 0.3.0 or later. A leader may then commit without
     * an entry of its own term when no-ops have filled the log (docs/kernel/guarantees.md). Members
     * with `versions` report their release, and do not need it. */
    bool all_upgraded;
};

#define OCTO_LOG_GROWTH_MAX   128u
#define OCTO_LEASE_DRIFT_MAX  200000u
#define OCTO_SESSION_IDLE_MAX (30 * 24 * 3600 * OCTO_SECOND)

/* octo_config_slots returns the highest slot that a peer of this node can have. */
static inline uint32_t octo_config_slots(const struct octo_config *config)
{
    return config->members_max != 0 ? config->members_max : config->node_count;
}

/* octo_config_memory returns the node's capacity for the state machine's memory, in bytes. */
static inline uint64_t octo_config_memory(const struct octo_config *config)
{
    return ((uint64_t)config->machine_memory_gib << 30) + config->machine_memory_bytes;
}

/* octo_config_check returns OCTO_ERR_OK if the configuration is valid, and OCTO_ERR_RANGE
 * otherwise. */
enum octo_err octo_config_check(const struct octo_config *config) OCTO_MUST_USE;

/* octo_config_limits_ok returns true if these three values are valid in a configuration. */
bool octo_config_limits_ok(uint32_t sessions_max, uint32_t result_bytes_max,
                           uint32_t machine_memory_bytes);

/* octo_config_small fills `config` with the small limits that simulations and tests use. It
 * configures node node_id of node_count nodes in cluster cluster_id. Commands may have up to 4 KiB,
 * and the log has memory for about operation_count commands that average less than 96 bytes. */
void octo_config_small(struct octo_config *config, uint64_t cluster_id, octo_node_id node_id,
                       uint32_t node_count, uint32_t operation_count);

OCTO_C_END

#endif
