/* The timed lines of a plan, taken in order (docs/plans.md). Private to sim/.
 *
 * A plan has its own clock and its own names of nodes. Both are those of the run, until a `wait`
 * line has ended:
 *
 *     listening   It begins when the line before it is done, and not before `from=`.
 *     clock       It stops at the line's time. When the trigger fires, it is set to that time.
 *     names       `by=` becomes the name of the event's node, and each later `leader=` that of the
 *                 leader. The node that had the name gets the other one. */
#ifndef OCTO_SIM_FAULTS_TIMED_H
#define OCTO_SIM_FAULTS_TIMED_H

#include "sim/plan.h"
#include "sim/scenario/trigger.h"

#define WAIT_PATIENCE_NS (10 * OCTO_SECOND) /* A trigger may be this late. */

/* timed_is_due says whether a line is due now. timed_next_ns returns the time that the next one
 * states, on the run's clock, or OCTO_NEVER. */
bool timed_is_due(const struct octo_world *world);
octo_time_ns timed_next_ns(const struct octo_world *world);

/* timed_name_fits says whether a node may get a name: they have the same role and targets. */
bool timed_name_fits(const struct octo_world *world, uint64_t name, octo_node_id id);

/* A line takes place even where the scenario's `schedule` allows seeds no such fault. */
enum timed_limit { LIMIT_FROM = 1u << 0, LIMIT_TO = 1u << 1, LIMIT_CRASH_TARGET = 1u << 2 };
/* timed_limits_exceeded returns those that a line would exceed now, on a node of the run. */
uint8_t timed_limits_exceeded(const struct octo_world *world, const struct octo_plan_line *line,
                              octo_node_id id);

/* timed_awaits says whether the next line waits for this kind of event. */
bool timed_awaits(const struct octo_world *world, enum event_kind kind);
/* timed_listen returns whether an event has ended a wait. `rank` is as for trigger_matches. It may
 * be called during a system call: the lines that it makes due have the next item. */
bool timed_listen(struct octo_world *world, const struct node_event *event, uint32_t rank);

/* timed_wait_missed says whether a finished run has a wait whose trigger did not fire. `why` then
 * names the first. */
bool timed_wait_missed(const struct octo_world *world, char why[OCTO_PLAN_ERROR_BYTES]);

#endif
