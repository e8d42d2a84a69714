/* The property `non-vacuous`, which finish.c checks. Private to sim/. */
#ifndef OCTO_SIM_WORLD_VACUOUS_H
#define OCTO_SIM_WORLD_VACUOUS_H

#include "sim/world/world.h"

/* vacuous_chances_follow counts the opportunities for faults that have a rate. It is called at each
 * periodic check, and leaves out the intervals in which no fault can occur. */
void vacuous_chances_follow(struct octo_world *world);

/* vacuous_fault_due says whether a kind with a rate is forced at this opportunity of an actor. */
static inline bool vacuous_fault_due(const struct octo_world *world, enum octo_fault fault,
                                     uint32_t actor)
{
    return world->engine->injector != NULL && world->engine->injector->forces(world, fault, actor);
}

/* Whether any requirement of the scenario is still unmet. */
bool vacuous_required_missing(const struct octo_world *world);

/* vacuous_leave_to_search is for a creator of a world that reports its cases. The callers of
 * octo_world_create cannot see those, so a missed event fails each of their runs. */
void vacuous_leave_to_search(struct octo_world *world);

/* vacuous_miss_fails is for a run that has missed an event which it should reach. It returns true
 * if that fails the run, as in a user's scenario. Otherwise the check `exercised` counts the run,
 * and a search judges the share of those. `what` is a static name of the event, or NULL. */
bool vacuous_miss_fails(struct octo_world *world, const char *what) OCTO_MUST_USE;

/* A run for which this is true is short enough to have no answer by chance. */
bool vacuous_short(const struct octo_world *world);

/* vacuous_judge checks a run that has come to rest. vacuous_judge_asked checks only that the run
 * did what its scenario asks for. If a check fails, they record the verdict and return false. */
bool vacuous_judge(struct octo_world *world);
bool vacuous_judge_asked(struct octo_world *world);

/* vacuous_is_exempt says whether a plan or an omission has taken faults from the run on purpose. */
bool vacuous_is_exempt(const struct octo_world *world);

#endif
