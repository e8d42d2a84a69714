/* The report on a search of an existing test. Private to sim/main/. */
#ifndef OCTO_SIM_MAIN_REPORT_TESTS_H
#define OCTO_SIM_MAIN_REPORT_TESTS_H

#include "common/json/json.h"
#include "sim/main/run/test_search.h"

/* sim_tests_report lists the failures of program->tests: first those that need no stall. */
void sim_tests_report(const struct sim_program *program, const struct sim_sums *sums);

/* sim_test_undecided_report follows each seed, and reports the first that is undecided. */
void sim_test_undecided_report(const struct sim_program *program, const struct run_result *outcome,
                               const struct sim_sums *sums);

/* sim_tests_json adds the members `failed_tests`, and `plan` and `stall_ns` if the search has saved
 * it, to the object of a run. That search may be NULL. sim_findings_json adds `tests` to that of a
 * search. */
void sim_tests_json(struct octo_json *object, const struct run_result *outcome,
                    const struct test_search *search);
void sim_findings_json(struct octo_json *object, const struct test_search *search);

#endif
