/* The property non-vacuous. Private to sim/; finish.c asks. */
#ifndef OCTO_SIM_WORLD_VACUOUS_H
#define OCTO_SIM_WORLD_VACUOUS_H

#include "sim/world/world.h"

/* vacuous_chances_follow counts the opportunities for faults that have a rate. It is called at each
 * look, and leaves out the intervals in which no fault can occur. */
void vacuous_chances_follow(struct octo_world *world);

/* Whether anything that the scenario requires has not come about yet. */
bool vacuous_required_missing(const struct octo_world *world);

/* vacuous_judge judges a run that has come to rest; vacuous_judge_asked only whether it did what
 * its scenario asks for. False: it did not, and that is the verdict. */
bool vacuous_judge(struct octo_world *world);
bool vacuous_judge_asked(struct octo_world *world);

#endif
