/* The header `routine` of a plan: kinds of output that its run also has without the faults. It has
 * no effect on the run. A replay copies it to the trace, for the story (sim/view/view.h). */
#ifndef OCTO_SIM_PLAN_ROUTINE_H
#define OCTO_SIM_PLAN_ROUTINE_H

#include "sim/plan/values.h"
#include "sim/view/view.h"

/* plan_routine_set adds the header. It returns false if memory is exhausted. */
bool plan_routine_set(struct octo_plan *plan, const char *kinds) OCTO_MUST_USE;

/* plan_routine writes the value of the header, or "", and returns whether there is one. */
bool plan_routine(const struct octo_plan *plan, char kinds[VIEW_KINDS_BYTES]);

#endif
