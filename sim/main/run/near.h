/* --near replays the faults of a plan under other schedules. Private to sim/main/. */
#ifndef OCTO_SIM_MAIN_RUN_NEAR_H
#define OCTO_SIM_MAIN_RUN_NEAR_H

#include "sim/main/run/outcome.h"

/* sim_near makes the tries and reports them. If any has shown the plan's failure, it sets *found,
 * and gives the plan the schedule of the first. */
enum sim_exit sim_near(const struct sim_program *program, const struct sim_block *block,
                       struct octo_plan *plan, bool *found);

#endif
