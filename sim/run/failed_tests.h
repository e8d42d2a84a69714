/* A run has one verdict, but several of its tests may fail. This chooses the one that names the
 * failure, and says what has become of the test that a plan is about. Private to sim/. */
#ifndef OCTO_SIM_RUN_FAILED_TESTS_H
#define OCTO_SIM_RUN_FAILED_TESTS_H

#include "sim/run/run.h"

/* failed_tests_name renames the verdict of a result after the first of these:
 *
 *  - the test that the plan expects to fail;
 *  - a failed test that is not known;
 *  - any failed test.
 *
 * The verdict keeps the name of the failed command if the plan expects such a name, or if only
 * known tests have a name. The function also sets result->sought. */
void failed_tests_name(const struct run_request *request, struct run_result *result);

/* failed_tests_sought returns test_name_digest of the test that has failed or hung in the request's
 * plan, or 0. */
uint64_t failed_tests_sought(const struct run_request *request);

/* The failures of a broken run are its verdict, and then each other test that has failed.
 * run_failure_next turns a zeroed one into the first, and returns false after the last. */
struct run_failure {
    uint32_t next;
    char signature[OCTO_SIGNATURE_BYTES], why[OCTO_WHY_BYTES];
};
[[nodiscard]] bool run_failure_next(const struct run_result *result, struct run_failure *failure);

/* failed_tests_excuse returns the result as that of the sought test alone. If that has passed,
 * other tests do not count that are known, or that have failed in a run with stalls. The copy is
 * valid until the next call. */
const struct run_result *failed_tests_excuse(const struct run_result *result);

/* failed_tests_describe gives a plan of programs the headers that describe this run of it. */
void failed_tests_describe(struct octo_plan *plan, const struct run_result *result);

#endif
