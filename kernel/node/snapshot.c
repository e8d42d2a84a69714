/* When a node takes a snapshot, and what follows from one. */
#include "kernel/node/state.h"

/* A requested snapshot waits this many election timeouts for a transfer. */
#define ASKED_TIMEOUTS 8u

void octo_node_snapshot_boot(struct octo_node *node, struct octo_step *step)
{
    switch (octo_snapshots_stage(node->snapshots)) {
    case OCTO_SNAPSHOTS_IDLE:
        node->limits = *octo_wal_limits(node->wal);
        octo_snapshots_boot(node->snapshots, step);
        break;
    case OCTO_SNAPSHOTS_READY:
        octo_wal_found(node->wal, step, &octo_snapshots_newest(node->snapshots)->position);
        break;
    case OCTO_SNAPSHOTS_BOOTING:
    case OCTO_SNAPSHOTS_FAILED:
        break;
    }
}

/* Where the log in memory may begin when all up to `snapshot` is in one. Below that some entries
 * are kept for slow followers, but never more than a quarter of what memory can hold: or the log
 * would be as full after a snapshot as before. */
static octo_index log_begin(const struct octo_node *node, octo_index snapshot)
{
    const struct octo_log *log = octo_wal_log(node->wal);
    const uint64_t most = octo_min_u64(node->config.log_keep_entries, log->entries_max / 4);
    octo_index low = snapshot - octo_min_u64(snapshot - log->base.index, most);
    octo_index high = snapshot;

    while (low < high) {
        const octo_index middle = low + (high - low) / 2;
        if (octo_log_span(log, middle, snapshot) <= log->bytes_max / 4)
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
        if (kept != 0 && octo_log_has(octo_wal_log(node->wal), kept)) /* with the log after it */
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
    if (kept != 0 && !octo_wal_retains(node->wal))
        octo_snapshots_release(node->snapshots);
}

/* Whether the log in memory runs full, and a snapshot up to `applied` would give some room. Either
 * may be so in entries or in bytes: long commands fill it long before it has many. */
static bool log_pressed(const struct octo_log *log, octo_index snapshot, octo_index applied)
{
    if (log->last - log->base.index <= log->entries_max / 2 &&
        octo_log_used(log) <= log->bytes_max / 2)
        return false;
    return applied - snapshot > log->entries_max / 16 ||
           octo_log_span(log, snapshot, applied) > log->bytes_max / 16;
}

/* Whether the leader's entries find no room, and nothing that is under way will make any. A new
 * leader commits nothing before its no-op, which stands behind them: so all that is committed has
 * to leave memory, be it little. The rest fits, as it does at the leader. */
static bool log_jammed(const struct octo_node *node, const struct octo_log *log)
{
    return node->raft.crowded && node->raft.role == OCTO_ROLE_FOLLOWER &&
           node->applied == node->raft.commit && octo_wal_durable(node->wal) == log->last;
}

/* Nodes take theirs at the same indexes, the multiples of so many entries: of these all have the
 * same file, and whoever leads next can go on with what a follower has a part of. */
octo_index octo_node_snapshot_next(struct octo_node *node)
{
    const uint32_t entries = node->config.snapshot_entries;

    if (entries == 0)
        return OCTO_NEVER;
    if (node->applied >= node->snapshot_next) /* else no step has to divide */
        node->snapshot_next = (node->applied / entries + 1) * entries;
    return node->snapshot_next;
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

/* Takes one after so many entries, or when it was asked for, when space for the log runs out, or
 * when a peer has refused the present one, be it of the same state. Not while somebody is being
 * sent that, who would have to begin anew, unless it is about space, or of no use. */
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
    octo_assert(node->applied >= newest); /* behind it only while it is restored: not idle */
    const bool jammed = log_jammed(node, log);
    if (jammed && log->base.index < newest) { /* first what was kept for slow followers */
        octo_wal_compact(node->wal, step, newest, newest);
        node->raft.crowded = false;
        return;
    }
    if (node->applied == newest && !doubted)
        return;
    const bool asked = node->snapshot_asked > newest;
    const bool due =
        asked || node->applied + node->config.snapshot_entries == octo_node_snapshot_next(node) ||
        node->applied - newest >= 2 * (uint64_t)node->config.snapshot_entries;
    const bool pressed = jammed || log_pressed(log, newest, node->applied) ||
                         octo_wal_pressed(node->wal, node->applied);
    if (!doubted && !pressed && (!due || transfer_goes_first(node, step, asked)))
        return;
    node->snapshot_waits_until = 0;
    if (asked)
        octo_step_mark(step, OCTO_MARK_SNAPSHOT_ASKED);
    const struct octo_position position = octo_log_position(log, node->applied);
    octo_snapshots_take(node->snapshots, step, &position);
}
