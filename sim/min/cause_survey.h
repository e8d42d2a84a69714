/* Describes a run as a struct cause. Private to sim/. */
#ifndef OCTO_SIM_MIN_CAUSE_SURVEY_H
#define OCTO_SIM_MIN_CAUSE_SURVEY_H

#include "sim/defects/cause.h"
#include "sim/run/run.h"
#include "sim/world/survey.h"

/* cause_survey clears *cause, and returns a survey that collects its places during one run, also
 * from a checkpoint. cause_take then adds the rest of that run, which has this signature. */
struct run_survey cause_survey(struct cause *cause);
/* cause_survey_of is for a run with these options. It needs no world, so a journal can serve it. */
struct run_survey cause_survey_of(struct cause *cause, const struct octo_sim_options *options);
void cause_take(struct cause *cause, const struct run_result *result, const char *signature);

/* cause_plan_take adds what only the operations of a minimized plan tell. It removes the command if
 * the workload has so many kinds of them that those are data. */
void cause_plan_take(struct cause *cause, const struct octo_plan *plan,
                     const struct octo_machine *machine);

#endif
