/* --seed N: one run. Private to sim/main/. */
#ifndef OCTO_SIM_MAIN_RUN_SINGLE_H
#define OCTO_SIM_MAIN_RUN_SINGLE_H

#include "sim/main/run/outcome.h"

/* sim_single performs the run, writes its trace, reports it and returns the exit status. */
enum sim_exit sim_single(struct sim_program *program);

#endif
