/* Moves the last timed power loss, with the other faults of its instant, to moments at which
 * today's programs have its changes unsynced. A *scouting* run without that loss lists the moments.
 * Private to sim/main/. */
#ifndef OCTO_SIM_MAIN_RUN_MOVED_LOSS_H
#define OCTO_SIM_MAIN_RUN_MOVED_LOSS_H

#include "sim/plan.h"
#include "sim/world/survey.h"

struct moved_loss;

/* moved_loss_create starts from a try of the plan. It returns NULL if that has no such line. */
struct moved_loss *moved_loss_create(const struct octo_plan *plan, uint32_t number) OCTO_MUST_USE;
void moved_loss_free(struct moved_loss *moved);

/* moved_loss_scout returns the plan of the scouting run, and sets the survey that it needs. After
 * that run, moved_loss_next returns a plan for each moment, the likeliest first, and then
 * NULL. Each plan is valid until the next call. */
const struct octo_plan *moved_loss_scout(struct moved_loss *moved, struct run_survey *survey);
const struct octo_plan *moved_loss_next(struct moved_loss *moved);

#endif
