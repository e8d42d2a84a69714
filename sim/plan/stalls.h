/* The stalls in a plan of an existing test: its pauses, and its long preemptions. Private to sim/.
 */
#ifndef OCTO_SIM_PLAN_STALLS_H
#define OCTO_SIM_PLAN_STALLS_H

#include "sim/plan.h"

/* These return a length, or 0 if there is no stall. */
octo_time_ns plan_line_stall(const struct octo_plan_line *line);
octo_time_ns plan_longest_stall(const struct octo_plan *plan);

/* plan_stalls_limit shortens all stalls to `most`, and moves later pauses forward by as much as
 * the earlier ones lose. With 0 it removes the pauses, and leaves ordinary preemptions. */
void plan_stalls_limit(struct octo_plan *plan, octo_time_ns most);

/* plan_stall_between returns a round length between one that passes and a longer one that fails, or
 * 0 if there is none. */
octo_time_ns plan_stall_between(octo_time_ns passes, octo_time_ns fails);

#endif
