/* Log time as the state machine sees it: the time passed to apply and query, and the entry that is
 * committed when a timer falls due on an idle cluster. */
#include "kernel/node/state.h"

/* Fires the state machine's timer. No client reads the result, so its buffer is released. */
static void machine_call(struct octo_node *node, struct octo_step *step)
{
    const uint32_t used = step->effects->bytes_used;
    const uint32_t capacity = octo_sessions_limits(node->sessions)->result_bytes_max;
    struct octo_buffer result = {.bytes = octo_step_bytes(step, capacity), .capacity = capacity};

    octo_step_probe(step, OCTO_MARK_MACHINE_DUE);
    if (node->machine.frozen != NULL)
        octo_step_probe(step, OCTO_MARK_FROZEN_EXPIRED);
    step->effects->machine->apply(&node->machine, NULL, 0, &result);
    octo_assert(result.size <= capacity || node->machine.failure != OCTO_ERR_OK);
    step->effects->bytes_used = used;
}

void octo_node_time_apply(struct octo_node *node, struct octo_step *step,
                          const struct octo_entry *entry)
{
    if (entry->time > node->machine.time) { /* time never decreases, even if a peer is wrong */
        node->machine.time = entry->time;
        node->time_at = step->now;
    }
    if (octo_entry_dated(entry->kind) && node->machine.due != 0 &&
        node->machine.due <= node->machine.time)
        machine_call(node, step);
}

void octo_node_time_set(struct octo_node *node, const struct octo_step *step, octo_time_ns time)
{
    node->machine.time = time;
    node->time_at = step->now;
}

void octo_node_time_tick(struct octo_node *node, struct octo_step *step)
{
    const struct octo_log *log = octo_wal_log(node->wal);
    const octo_time_ns due = node->machine.due;
    const octo_time_ns time = due != 0 ? octo_raft_time(&node->raft, step->now) : 0;

    if (time == 0 || octo_snapshots_restoring(node->snapshots))
        return;
    if (node->applied < log->last && octo_log_time(log, log->last) >= due)
        return; /* an entry that will fire the timer is in flight */
    if (time < due) {
        octo_step_deadline(step, octo_raft_time_reached(&node->raft, due));
        return;
    }
    const struct octo_entry tick = {.kind = OCTO_ENTRY_TICK};
    if (octo_raft_propose(&node->raft, step, &tick, true) !=
        OCTO_ERR_OK) /* snapshots will free space */
        octo_step_deadline(step, step->now + node->config.disk_retry_ns);
}

/* A query must not see a timer expire before the entry that fires it is committed. Otherwise a
 * later leader with a slower clock might contradict the result. */
struct octo_machine_context octo_node_time_ask(const struct octo_node *node)
{
    struct octo_machine_context context = node->machine;
    const octo_time_ns applied = node->machine.time;

    context.failure = OCTO_ERR_OK; /* A failed snapshot halts the node only in its next step. */
    if (applied == 0)
        return context;
    context.time = octo_raft_time(&node->raft, node->now);
    if (context.time == 0)
        context.time = applied + (node->now - node->time_at);
    if (context.due != 0)
        context.time = octo_min_u64(context.time, context.due - 1);
    context.time = octo_max_u64(context.time, applied);
    return context;
}
