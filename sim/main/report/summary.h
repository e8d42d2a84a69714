/* The short report of one run. This is private to sim/main/. */
#ifndef OCTO_SIM_MAIN_REPORT_SUMMARY_H
#define OCTO_SIM_MAIN_REPORT_SUMMARY_H

#include "sim/main/run/seed_range.h"

/* sim_summary_print says what ran, which faults it met, and how the operations ended. */
void sim_summary_print(FILE *out, const struct run_result *outcome);

/* sim_summary_sums is the same for a search. */
void sim_summary_sums(const struct sim_program *program, const struct sim_sums *sums);

/* sim_summary_clients prints one line of it, for any operations. Beside a violation, it does not
 * call them allowed. */
void sim_summary_clients(FILE *out, uint64_t acked, uint64_t failed, uint64_t unknown, bool broken);

/* sim_summary_checks says what was checked in a run of Octo's own nodes that passed. */
void sim_summary_checks(const struct sim_program *program, const struct run_result *outcome);

#define SIM_TRY_ADVICE "--try shows each step of a run without faults"

/* These suggest the next command, after one run or after a search. */
void sim_summary_next(const struct sim_program *program, const struct run_result *outcome);
void sim_summary_search_next(const struct sim_program *program, const struct sim_sums *sums);

/* sim_never_started says whether the report has a cause for a test that does not start. */
bool sim_never_started(const struct run_result *outcome);

/* sim_is_minimizable says whether the run has a failure that is worth a plan. A test that does not
 * start has none, unless it has started with other seeds. */
bool sim_is_minimizable(const struct run_result *outcome, bool others_start);

/* sim_summary_missed explains a vacuous search, and warns of one that is too short to fail. */
void sim_summary_missed(FILE *out, const struct sim_sums *sums);

#endif
