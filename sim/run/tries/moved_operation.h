/* Moves each operation that a plan's rate cites to the events of today's programs that follow the
 * fault before it. A wrong fix often only shortens the time after such an event in which an answer
 * is wrong. The plan's own run lists the moments. Private to sim/. */
#ifndef OCTO_SIM_RUN_TRIES_MOVED_OPERATION_H
#define OCTO_SIM_RUN_TRIES_MOVED_OPERATION_H

#include "sim/plan.h"
#include "sim/world/survey.h"

struct moved_operation;

/* moved_operation_create sets `begins` and `event` of the survey for a run of the plan, which must
 * outlive the result. Only one can exist at a time. */
struct moved_operation *moved_operation_create(const struct octo_plan *plan,
                                               struct run_survey *survey) OCTO_MUST_USE;
void moved_operation_free(struct moved_operation *moved);

/* After that run, moved_operation_next overwrites *plan with the plan for a moment, the likeliest
 * first, which the caller frees. It returns false if no moment is left. */
bool moved_operation_next(struct moved_operation *moved, struct octo_plan *plan) OCTO_MUST_USE;

#endif
