/* Moves the last power loss, with the other faults of its instant, to moments at which today's
 * programs have its changes unsynced. In a plan without one, the last other crash takes its place.
 * A *scouting* run without that loss lists the moments. Private to sim/. */
#ifndef OCTO_SIM_RUN_TRIES_MOVED_LOSS_H
#define OCTO_SIM_RUN_TRIES_MOVED_LOSS_H

#include "sim/plan.h"
#include "sim/world/survey.h"

struct moved_loss;

/* moved_loss_create returns NULL if the plan has no crash. The loss may exceed the limits in
 * `waived` (enum timed_limit). */
struct moved_loss *moved_loss_create(const struct octo_plan *plan, uint8_t waived) OCTO_MUST_USE;
void moved_loss_free(struct moved_loss *moved);

/* moved_loss_step returns the step of the scenario that is moved, from 1, or 0 if it is none. */
uint32_t moved_loss_step(const struct moved_loss *moved);

/* moved_loss_scout returns the plan of the scouting run, and sets the survey that it needs. After
 * that run, moved_loss_next returns a plan for each moment, the likeliest first, and then
 * NULL. Each plan is valid until the next call. */
const struct octo_plan *moved_loss_scout(struct moved_loss *moved, struct run_survey *survey);
const struct octo_plan *moved_loss_next(struct moved_loss *moved);

#endif
