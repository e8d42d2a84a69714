/* The human-readable report. Private to sim/main/. */
#ifndef OCTO_SIM_MAIN_REPORT_REPORT_H
#define OCTO_SIM_MAIN_REPORT_REPORT_H

#include "sim/main/run/seed_range.h"
#include "sim/main/run/outcome.h"

/* sim_report_is_short says whether the report is a summary, as it is without --counters. */
bool sim_report_is_short(const struct sim_program *program);

/* sim_report_run prints the verdict and, for a failure, the violation and how to replay it. With
 * `statistics` it adds the run's summary or counters. */
void sim_report_run(const struct sim_program *program, const struct run_result *outcome,
                    bool statistics);

/* sim_report_sums prints the totals of many runs. */
void sim_report_sums(const struct sim_program *program, const struct sim_sums *sums);

#endif
