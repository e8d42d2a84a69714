/* --try makes one run of a scenario of programs without faults, and shows its steps. Private to
 * sim/main/. */
#ifndef OCTO_SIM_MAIN_RUN_TRIAL_H
#define OCTO_SIM_MAIN_RUN_TRIAL_H

#include "sim/main/arguments.h"
#include "sim/run/result.h"

/* sim_trial_flaw returns why --try does not go with the other arguments, or NULL. */
const char *sim_trial_flaw(const struct sim_arguments *arguments);

/* sim_trial changes the program's options, and returns the status of the run. */
enum sim_exit sim_trial(struct sim_program *program);

#endif
