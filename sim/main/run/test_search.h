/* What a search does for a scenario with the key `test`: it saves a plan for each failed test,
 * finds out whether that needs a stall, and shows the test's own output. Private to sim/main/. */
#ifndef OCTO_SIM_MAIN_RUN_TEST_SEARCH_H
#define OCTO_SIM_MAIN_RUN_TEST_SEARCH_H

#include "sim/main/run/seed_range.h"
#include "sim/run/search/groups.h"

#define TEST_FINDINGS_MAX 256u
#define TEST_ALWAYS_SEEDS 10u

/* What is kept of a symptom, which is a failed test or a failure without a name. */
struct test_finding {
    uint64_t seed; /* of the signature, `why` and `plan` */
    bool known;    /* All of its runs are. */
    char signature[OCTO_SIGNATURE_BYTES], why[OCTO_WHY_BYTES];
    char *plan;     /* its path, or NULL */
    char *evidence; /* indented lines, or NULL */
    /* It has failed only with stalls, and does so with none longer than this. Otherwise 0. */
    octo_time_ns stall_ns;
    bool always; /* It fails in the first TEST_ALWAYS_SEEDS seeds, and without any preemption. */
};

struct test_search {
    const struct sim_program *program;
    const struct sim_block *block;
    struct octo_plan recording; /* of the latest seed, if `recorded` */
    bool recorded;
    FILE *output;  /* of that seed, or NULL */
    bool shown;    /* The output of a seed has been printed. */
    bool has_more; /* A failure is beyond TEST_FINDINGS_MAX. */

    const struct sim_groups *groups; /* of the search */
    uint32_t count;                  /* The findings have the numbers of their symptoms. */
    struct test_finding findings[TEST_FINDINGS_MAX];
};

/* test_search_create returns NULL unless the scenario has a test. test_search_destroy accepts that.
 */
struct test_search *test_search_create(const struct sim_program *program,
                                       const struct sim_block *block,
                                       const struct sim_groups *groups);
void test_search_destroy(struct test_search *search);

/* test_search_run is run_make for a seed, with its recording and its output. */
bool test_search_run(struct test_search *search, struct run_request request,
                     struct run_result *outcome) OCTO_MUST_USE;

/* test_search_take follows each seed that has failed, once `sums` and the groups have it. It may
 * make runs. */
void test_search_take(struct test_search *search, const struct run_result *outcome,
                      const struct sim_sums *sums);

uint64_t test_finding_runs(const struct test_search *search, const struct test_finding *finding);

/* test_search_has_race says whether a failure is not known, and needs no stall. */
bool test_search_has_race(const struct test_search *search);

/* test_search_end follows the last seed. It prints that output if it has printed none, shortens
 * the stalls of the findings, and settles their `always`. */
void test_search_end(struct test_search *search, const struct run_result *last);

/* test_output_of returns where the output of a test goes, or NULL. test_status returns the exit
 * status of a command whose last run was this one, and says why if that is not `judged`. */
FILE *test_output_of(const struct sim_program *program);
enum sim_exit test_status(const struct sim_program *program, const struct run_result *last,
                          enum sim_exit judged);

#endif
