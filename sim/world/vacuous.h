/* The property `non-vacuous`, which finish.c checks. Private to sim/. */
#ifndef OCTO_SIM_WORLD_VACUOUS_H
#define OCTO_SIM_WORLD_VACUOUS_H

#include "sim/world/world.h"

/* vacuous_chances_follow counts the opportunities for faults that have a rate. It is called at each
 * periodic check, and leaves out the intervals in which no fault can occur. */
void vacuous_chances_follow(struct octo_world *world);

/* vacuous_fault_due says whether a kind with a rate is forced at its next opportunity. The runs of
 * programs last for a fixed time, and may offer few. So a kind that their scenario turns on is
 * forced in the second half of the faults, until it has occurred as often as is required. */
static inline bool vacuous_fault_due(const struct octo_world *world, enum octo_fault fault)
{
    return world->engine->injector != NULL &&
           world->options.tuning.kinds[fault] == OCTO_SIM_KIND_ON &&
           world->faults[fault] < world_required(world, fault) &&
           2 * world->now >= world->swarm.faults_from_ns + world->swarm.faults_to_ns;
}

/* Whether any requirement of the scenario is still unmet. */
bool vacuous_required_missing(const struct octo_world *world);

/* Without a scenario, a run may miss a kind of fault by chance. If vacuous_short is true, it may
 * also have no answer. The check `exercised` counts such runs, and a search judges their share. */
bool vacuous_short(const struct octo_world *world);

/* vacuous_judge checks a run that has come to rest. vacuous_judge_asked checks only that the run
 * did what its scenario asks for. If a check fails, they record the verdict and return false. */
bool vacuous_judge(struct octo_world *world);
bool vacuous_judge_asked(struct octo_world *world);

#endif
