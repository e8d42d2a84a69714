/* What the output of an existing test suite says about its tests (docs/programs/existing-tests.md).
 * Private to sim/. */
#ifndef OCTO_SIM_RESULTS_TESTS_H
#define OCTO_SIM_RESULTS_TESTS_H

#include "sim/sim.h"

#define TEST_SIGNATURE_START "test: " /* The name of the failed test follows. */
#define TEST_NAME_BYTES      (OCTO_SIGNATURE_BYTES - sizeof TEST_SIGNATURE_START + 1)
#define TEST_MESSAGE_BYTES   304u
#define TESTS_FAILED_MAX     48u

struct failed_test {
    char name[TEST_NAME_BYTES]; /* without semicolons, double quotes and backslashes */
    char message[TEST_MESSAGE_BYTES];
};

/* This has no pointers. It is empty if the members before `failed` are zero. */
struct test_results {
    uint32_t failed_count; /* 0 unless the end of the command has given the verdict */
    uint32_t skips;    /* tests that were skipped or deselected, once for each line that says so */
    uint32_t left_out; /* About so many more have failed, for which `failed` has no space. */
    uint64_t sought;   /* test_name_digest of the test that the run was asked about, or 0 */
    uint64_t hung;     /* that of the test that was running when the time was over, or 0 */
    bool sought_passed, names_passes; /* The output names that test as passed; any test. */
    bool has_unnamed;                 /* Something has failed besides the tests in `failed`. */
    bool none_ran;  /* The output says that no test ran, so the run is undecided. */
    bool unstarted; /* The command could not be executed, so the run is undecided. */
    struct failed_test failed[TESTS_FAILED_MAX];
};

/* test_name_digest is never 0. Plans store it. */
static inline uint64_t test_name_digest(const char *name)
{
    return octo_hash(name, strlen(name), 0) | 1;
}

/* test_of_signature returns the name in the signature of a failed test, and otherwise NULL. */
static inline const char *test_of_signature(const char *signature)
{
    const size_t size = strlen(TEST_SIGNATURE_START);

    return strncmp(signature, TEST_SIGNATURE_START, size) == 0 ? signature + size : NULL;
}

#endif
