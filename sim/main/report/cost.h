/* The report of --cost. Private to sim/main/. */
#ifndef OCTO_SIM_MAIN_REPORT_COST_H
#define OCTO_SIM_MAIN_REPORT_COST_H

#include "sim/main/arguments.h"

/* sim_cost_report prints the open account (sim/results/cost.h), as text or as a line of JSON. It
 * sorts the rows, so all runs must have ended. */
void sim_cost_report(const struct sim_program *program);

#endif
