/* --list-scenarios. Private to sim/main/. */
#ifndef OCTO_SIM_MAIN_REPORT_SCENARIO_LIST_H
#define OCTO_SIM_MAIN_REPORT_SCENARIO_LIST_H

#include "sim/main/arguments.h"

/* sim_scenarios_print writes the name and summary of every built-in scenario, one per line. With
 * --json, each line is an object. */
void sim_scenarios_print(const struct sim_program *program);

#endif
