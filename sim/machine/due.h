/* Names mistakes with `due` (kernel/machine.h) as the cause of a failure. Private to guard.c.
 *
 * A restore that changes `due` is not a failure by itself: a state machine may keep a `due` that is
 * earlier than necessary, which a restore then corrects. It is only noted, and named if replicas
 * later diverge. Likewise, `due` may stay in the past while apply works through a backlog. That is
 * a failure beyond a limit, and is named if the run fails to make progress before then.
 */
#ifndef OCTO_SIM_MACHINE_DUE_H
#define OCTO_SIM_MACHINE_DUE_H

#include "sim/world/world.h"

/* Replicas whose states differ violate one of these properties. A backup counts as a replica. */
#define PROPERTY_BIT(name) (1u << OCTO_PROPERTY_##name)
#define DIVERGENCE                                                                      \
    (PROPERTY_BIT(SNAPSHOT_EQUALS_PREFIX) | PROPERTY_BIT(CONVERGENCE) |                 \
     PROPERTY_BIT(NO_LOST_WRITE) | PROPERTY_BIT(EXACTLY_ONCE) | PROPERTY_BIT(REPLIES) | \
     PROPERTY_BIT(LINEARIZABLE) | PROPERTY_BIT(RECOVERY_IDEMPOTENT) | PROPERTY_BIT(BACKUP))

/* Zero-initialized, it has no notes. */
struct due_notes {
    /* The first restore that did not reproduce the `due` of the state that wrote the snapshot. */
    struct {
        bool noted;
        octo_node_id node; /* 0: the kernel of a command, such as backup */
        uint64_t event;
        octo_time_ns saved, restored;
    } lost;
    /* For each node, the consecutive calls for `due` that left it at or before log time. */
    struct {
        uint64_t calls, idle;   /* idle: those that did not change the state */
        octo_time_ns due, time; /* after the last of them */
    } overdue[OCTO_SIM_NODES_MAX + 1];
};

/* due_restored: at `event`, the node restored a snapshot of a state whose `due` was `saved`. */
void due_restored(struct due_notes *notes, octo_node_id node, uint64_t event, octo_time_ns saved,
                  const struct octo_machine_context *context);

/* due_reset: the node is not overdue, or has a new, empty state. */
static inline void due_reset(struct due_notes *notes, octo_node_id node)
{
    notes->overdue[node].calls = notes->overdue[node].idle = 0;
}

/* due_overdue: a call for `due` left it at or before log time, and `changed` the state or not. It
 * returns false, with a reason, if the node has reached `overdue_calls_max` (sim/machine_tests.h).
 */
bool due_overdue(struct due_notes *notes, octo_node_id node,
                 const struct octo_machine_context *context, bool changed,
                 char why[OCTO_WHY_BYTES]) OCTO_MUST_USE;

/* due_explain rewrites a verdict that one of the mistakes explains, keeping the original reason as
 * detail. `diverged`: the guard found that replicas differ from each other or from the tests. */
void due_explain(const struct due_notes *notes, bool diverged, struct octo_verdict *verdict);

#endif
