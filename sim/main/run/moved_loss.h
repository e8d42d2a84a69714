/* Moves the last power loss with `loses=` to moments at which today's programs have those changes
 * unsynced. A *scouting* run without that loss lists the moments. Private to sim/main/. */
#ifndef OCTO_SIM_MAIN_RUN_MOVED_LOSS_H
#define OCTO_SIM_MAIN_RUN_MOVED_LOSS_H

#include "sim/plan.h"
#include "sim/world/survey.h"

#define MOVED_LOSS_TRIES 6u

struct moved_loss;

/* moved_loss_create returns NULL if the plan has no such line. */
struct moved_loss *moved_loss_create(const struct octo_plan *plan) OCTO_MUST_USE;
void moved_loss_free(struct moved_loss *moved);

/* moved_loss_scout returns the plan of the scouting run, and sets the survey that it needs. After
 * that run, moved_loss_next returns at most MOVED_LOSS_TRIES plans, the likeliest first, and then
 * NULL. Each plan is valid until the next call. */
const struct octo_plan *moved_loss_scout(struct moved_loss *moved, struct run_survey *survey);
const struct octo_plan *moved_loss_next(struct moved_loss *moved);

#endif
