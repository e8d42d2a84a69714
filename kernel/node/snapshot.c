/* When a node takes a snapshot, and what follows from one. */
#include "kernel/node/state.h"

/* A requested snapshot waits this many election timeouts for a transfer. */
#define ASKED_TIMEOUTS 8u

/* The segments count this many times less than the commands in them: a batch takes whole sectors.
 */
#define SEGMENT_DISCOUNT 4u
#define PHASES           16u

void octo_node_snapshot_boot(struct octo_node *node, struct octo_step *step)
{
    switch (octo_snapshots_stage(node->snapshots)) {
    case OCTO_SNAPSHOTS_IDLE:
        node->limits = *octo_wal_limits(node->wal);
        octo_snapshots_boot(node->snapshots, step);
        break;
    case OCTO_SNAPSHOTS_READY:
        octo_wal_recall(node->wal, node->recalled.index, node->recalled.chain);
        octo_wal_found(node->wal, step, &octo_snapshots_newest(node->snapshots)->position);
        break;
    case OCTO_SNAPSHOTS_BOOTING:
    case OCTO_SNAPSHOTS_FAILED:
        break;
    }
}

/* Returns where the log in memory may begin once a snapshot covers all up to `snapshot`. Some
 * earlier entries are kept for slow followers, but at most a quarter of the log's capacity without
 * growth. Otherwise the log could be as full after a snapshot as before. */
static octo_index log_begin(const struct octo_node *node, octo_index snapshot)
{
    const struct octo_log *log = octo_wal_log(node->wal);
    const uint64_t most =
        octo_min_u64(node->config.log_keep_entries, node->config.log_entries_max / 4);
    octo_index low = snapshot - octo_min_u64(snapshot - log->base.index, most);
    octo_index high = snapshot;

    while (low < high) {
        const octo_index middle = low + (high - low) / 2;
        if (octo_log_span(log, middle, snapshot) <= node->config.log_bytes_max / 4)
            high = middle;
        else
            low = middle + 1;
    }
    return low;
}

void octo_node_snapshot_follow(struct octo_node *node, struct octo_step *step)
{
    const struct octo_position *position = &octo_snapshots_newest(node->snapshots)->position;
    const octo_index kept = octo_snapshots_kept(node->snapshots);

    switch (octo_snapshots_news(node->snapshots)) {
    case OCTO_SNAPSHOT_NO_NEWS:
        break;
    case OCTO_SNAPSHOT_SAVED:
        /* and keep the log after it */
        if (kept != 0 && octo_log_has(octo_wal_log(node->wal), kept))
            octo_wal_retain(node->wal, kept, step->now);
        octo_wal_compact(node->wal, step, position->index,
                         octo_min_u64(log_begin(node, position->index), node->applied));
        break;
    case OCTO_SNAPSHOT_INSTALLED:
        octo_raft_installed(&node->raft, step, position);
        node->applied = position->index;
        octo_raft_members_settle(&node->raft, step, &node->members);
        octo_node_time_set(node, step, position->time);
        break;
    }
    if (node->applied == 0 && (node->raft.commit != 0 || node->raft.role == OCTO_ROLE_LEADER))
        octo_snapshots_preload_drop(node->snapshots, step); /* The log needs the state now. */
    if (kept != 0 && !octo_wal_retains(node->wal))
        octo_snapshots_release(node->snapshots);
}

/* Returns 0 .. PHASES - 1. If applying waits for a snapshot or for `compact`, each node has a phase
 * of its own, so that they do not all pause at once. The first few slots are far apart. */
static uint32_t phase_of(const struct octo_node *node, const struct octo_step *step)
{
    if (node->config.snapshot_log_bytes == 0 || (step->effects->machine->compact == NULL &&
                                                 octo_snapshots_concurrent(node->snapshots, step)))
        return 0;
    return (node->raft.slot - 1) * 7 % PHASES;
}

/* Lowers a threshold by up to a quarter. */
static uint64_t staggered(uint64_t threshold, uint32_t phase)
{
    return threshold - threshold * phase / (4 * PHASES);
}

/* Whether the log in memory is filling up, and a snapshot up to `applied` would free enough of it.
 * Both are measured in entries and in bytes, since a few long commands can fill it. */
static bool log_pressed(const struct octo_log *log, octo_index snapshot, octo_index applied,
                        uint32_t phase)
{
    if (log->last - log->base.index <= staggered(log->entries_max / 2, phase) &&
        octo_log_used(log) <= staggered(log->bytes_max / 2, phase))
        return false;
    return applied - snapshot > log->entries_max / 16 ||
           octo_log_span(log, snapshot, applied) > log->bytes_max / 16;
}

/* Whether the leader's entries do not fit, and no work in progress will free space. A new leader
 * commits nothing before its no-op, which follows those entries. So all committed entries must
 * leave memory, however few they are. The rest then fits, as it does on the leader. */
static bool log_jammed(const struct octo_node *node, const struct octo_log *log)
{
    return node->raft.crowded && node->raft.role == OCTO_ROLE_FOLLOWER &&
           node->applied == node->raft.commit && octo_wal_durable(node->wal) == log->last;
}

/* Nodes in the same phase take snapshots at the same indexes, every snapshot_entries entries. Their
 * files are then identical, so the next leader can resume a partial transfer to a follower. */
octo_index octo_node_snapshot_next(struct octo_node *node, const struct octo_step *step)
{
    const uint32_t entries = node->config.snapshot_entries;

    if (entries == 0)
        return OCTO_NEVER;
    if (node->applied >= node->snapshot_next) { /* avoids a division in most steps */
        const uint64_t early = (uint64_t)entries * phase_of(node, step) / PHASES;
        node->snapshot_next = ((node->applied + early) / entries + 1) * entries - early;
    }
    return node->snapshot_next;
}

/* Returns true if the applied entries after the snapshot take at least this many bytes. */
static bool log_reaches(const struct octo_node *node, octo_index snapshot, uint64_t bytes)
{
    const struct octo_log *log = octo_wal_log(node->wal);

    return octo_log_span(log, snapshot, node->applied) +
                   (node->applied - snapshot) * sizeof *log->slots >=
               bytes ||
           octo_wal_frees(node->wal, node->applied, SEGMENT_DISCOUNT * bytes);
}

/* A snapshot costs as much as the state is large. Waiting for a log of half that size keeps the
 * cost for each logged byte constant (Raft thesis, section 5.1.2). */
static bool log_due(struct octo_node *node, struct octo_step *step, octo_index snapshot,
                    uint32_t phase)
{
    const struct octo_config *config = &node->config;
    const bool counted =
        node->applied + config->snapshot_entries == octo_node_snapshot_next(node, step);
    const bool many = counted || node->applied - snapshot >=
                                     staggered(2 * (uint64_t)config->snapshot_entries, phase);

    if (config->snapshot_log_bytes == 0)
        return many;
    const uint64_t bytes = octo_max_u64(octo_snapshots_state_bytes(node->snapshots) / 2,
                                        many ? 0 : config->snapshot_log_bytes);
    /* With a large state on disk, all nodes would wait for octo_wal_pressed, which has no phase. */
    const uint64_t pressed_bytes = (uint64_t)(config->segments_max / 2) * config->segment_bytes;
    const bool due =
        log_reaches(node, snapshot, staggered(bytes, phase)) ||
        (phase != 0 && octo_wal_frees(node->wal, node->applied, staggered(pressed_bytes, phase)));
    if (counted && !due)
        octo_step_probe(step, OCTO_MARK_SNAPSHOT_DEFERRED);
    return due;
}

/* A transfer to a follower whose disk is full never ends, so a request waits only for a while. */
static bool transfer_goes_first(struct octo_node *node, const struct octo_step *step, bool asked)
{
    if (!octo_snapshots_sending(node->snapshots, step->now))
        return false;
    if (asked && node->snapshot_waits_until == 0)
        node->snapshot_waits_until = step->now + ASKED_TIMEOUTS * node->config.election_timeout_ns;
    return !asked || step->now < node->snapshot_waits_until;
}

/* Returns false if the state machine has failed. */
static bool machine_compact(struct octo_node *node, struct octo_step *step)
{
    const octo_time_ns began = octo_node_stopwatch(node, step);

    step->effects->machine->compact(&node->machine);
    const octo_time_ns took_ns = octo_max_u64(octo_node_stopwatch(node, step), began) - began;
    if (took_ns != 0 && took_ns >= node->config.apply_ns_max)
        octo_step_trace(step, OCTO_TRACE_SLOW_COMPACT, node->applied, took_ns, 0, 0);
    if (node->machine.failure == OCTO_ERR_OK)
        return true;
    octo_step_trace(step, OCTO_TRACE_COMPACT_FAILED, node->applied,
                    (uint64_t) - (int64_t)node->machine.failure, 0, 0);
    return false;
}

/* Takes a snapshot if the log is long enough, one was requested, log space is running out, or a
 * peer has refused the current one (even if the state is unchanged). In the first two cases it
 * waits while the current one is being sent, because the receiver would have to start over. */
void octo_node_snapshot_consider(struct octo_node *node, struct octo_step *step)
{
    const struct octo_machine *machine = step->effects->machine;
    const struct octo_log *log = octo_wal_log(node->wal);
    const octo_index newest = octo_snapshots_newest(node->snapshots)->position.index;

    if (node->config.snapshot_entries == 0 || machine->snapshot == NULL || machine->restore == NULL)
        return;
    const bool doubted = octo_snapshots_doubted(node->snapshots);
    if (!octo_snapshots_idle(node->snapshots, step->now))
        return;
    octo_assert(node->applied >= newest); /* lower only during a restore, which is not idle */
    const bool jammed = log_jammed(node, log);
    if (jammed && log->base.index < newest) { /* first drop what slow followers might need */
        octo_wal_compact(node->wal, step, newest, newest);
        node->raft.crowded = false;
        return;
    }
    if (node->applied == newest && !doubted)
        return;
    const bool asked = node->snapshot_asked > newest;
    const uint32_t phase = phase_of(node, step);
    const bool due = asked || log_due(node, step, newest, phase);
    const bool pressed = jammed || log_pressed(log, newest, node->applied, phase) ||
                         octo_wal_pressed(node->wal, node->applied);
    if (!doubted && !pressed && (!due || transfer_goes_first(node, step, asked)))
        return;
    node->snapshot_waits_until = 0;
    if (asked)
        octo_step_probe(step, OCTO_MARK_SNAPSHOT_ASKED);
    octo_assert(!octo_snapshots_frozen(node->snapshots));
    octo_assert(!octo_snapshots_restoring(node->snapshots));
    /* All nodes would pause at once for a snapshot that they share. */
    if (machine->compact != NULL && node->snapshot_shared <= newest && !machine_compact(node, step))
        return;
    const struct octo_position position = octo_log_position(log, node->applied);
    octo_snapshots_take(node->snapshots, step, &position);
}
