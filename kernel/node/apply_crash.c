/* An earlier process died while it applied an entry (struct octo_apply_record).
 *
 *     name the entry ──> apply what precedes it ──> snapshot ──> name it again ──> apply it
 *
 * The entry is always applied again. The process may have been killed for another reason, or its
 * program may have been fixed, and to skip the entry would make the replicas differ. The snapshot
 * lets a program without the state machine back up the state that precedes the entry. */
#include "kernel/node/state.h"

static void crash_forget(struct octo_node *node)
{
    node->crash.record->crashed.index = 0;
    node->crash.record->crashes = 0;
    node->crash.index = 0;
}

void octo_node_crash_boot(struct octo_node *node, volatile struct octo_apply_record *record)
{
    const uint64_t owner = octo_apply_owner(node->config.cluster_id, node->config.node_id);

    node->crash.record = record;
    if (record == NULL)
        return;
    if (record->owner != owner) {
        record->applying.index = 0;
        crash_forget(node);
        record->owner = owner;
    }
    if (record->applying.index == 0)
        return;
    record->crashes = record->applying.index == record->crashed.index ? record->crashes + 1 : 1;
    record->crashed.chain = record->applying.chain;
    record->crashed.term = record->applying.term;
    record->crashed.index = record->applying.index;
    record->applying.index = 0;
}

void octo_node_crash_start(struct octo_node *node, struct octo_step *step)
{
    volatile const struct octo_apply_record *record = node->crash.record;
    struct octo_entry entry;

    if (record == NULL)
        return;
    if (record->crashed.index <= node->applied) {
        crash_forget(node);
        return;
    }
    node->crash.index = record->crashed.index;
    node->crash.stage = OCTO_CRASH_STAGE_REPLAYING;
    /* A node may apply an entry before it is durable there, so the log may lack it. */
    const bool held = octo_log_entry(octo_wal_log(node->wal), node->crash.index, &entry) &&
                      entry.chain == record->crashed.chain;
    octo_step_trace(step, OCTO_TRACE_APPLY_CRASHED, node->crash.index, held ? entry.term : 0,
                    held ? entry.size : 0, record->crashes);
    /* What precedes an applied entry is committed, so the snapshot needs no leader. A leader of an
     * earlier term may rightly lack these entries, as in octo_raft_commit_recall. */
    if (held && record->crashed.term <= octo_wal_term(node->wal))
        octo_raft_commit_raise(&node->raft, step, node->crash.index - 1);
}

/* Returns true if the snapshot of the present state exists, or if one attempt has failed. */
static bool snapshot_settled(struct octo_node *node, struct octo_step *step)
{
    const struct octo_machine *machine = step->effects->machine;

    if (octo_snapshots_newest(node->snapshots)->position.index == node->applied) {
        octo_step_trace(step, OCTO_TRACE_APPLY_SAVED, node->crash.index, node->applied, 0, 0);
        return true;
    }
    if (node->config.snapshot_entries == 0 || machine->snapshot == NULL || machine->restore == NULL)
        return true;
    if (octo_snapshots_idle(node->snapshots, step->now)) {
        if (node->crash.stage == OCTO_CRASH_STAGE_SAVING)
            return true;
        const struct octo_position position =
            octo_log_position(octo_wal_log(node->wal), node->applied);
        octo_snapshots_take(node->snapshots, step, &position);
        node->crash.stage = OCTO_CRASH_STAGE_SAVING;
    }
    octo_step_deadline(step, step->now + node->config.disk_retry_ns);
    return false;
}

void octo_node_crash_follow(struct octo_node *node, struct octo_step *step)
{
    struct octo_crash *crash = &node->crash;

    if (node->applied >= crash->index) {
        crash_forget(node);
        return;
    }
    if (!octo_node_crash_holds(node) || octo_snapshots_restoring(node->snapshots))
        return;
    if (crash->stage != OCTO_CRASH_STAGE_WAITING && !snapshot_settled(node, step))
        return;
    crash->stage = OCTO_CRASH_STAGE_WAITING;
    if (node->raft.commit < crash->index)
        return;
    /* The entry is applied in a later step, after the host has logged this. */
    octo_step_trace(step, OCTO_TRACE_APPLY_RETRY, crash->index, 0, 0, 0);
    crash->stage = OCTO_CRASH_STAGE_RETRYING;
    octo_step_deadline(step, step->now);
}
