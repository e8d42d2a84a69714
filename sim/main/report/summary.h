/* The short report of one run. This is private to sim/main/. */
#ifndef OCTO_SIM_MAIN_REPORT_SUMMARY_H
#define OCTO_SIM_MAIN_REPORT_SUMMARY_H

#include "sim/main/run/outcome.h"

/* sim_summary_print says what ran, which faults it met, and how the operations ended. */
void sim_summary_print(FILE *out, const struct run_result *outcome);

/* sim_summary_checks says what was checked in a run of Octo's own nodes that passed. */
void sim_summary_checks(const struct sim_program *program, const struct run_result *outcome);

/* sim_summary_next suggests flags for the next command. */
void sim_summary_next(const struct sim_program *program, const struct run_result *outcome);

#endif
