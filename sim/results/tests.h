/* What the output of an existing test suite says about its tests (docs/programs/existing-tests.md).
 * Private to sim/. */
#ifndef OCTO_SIM_RESULTS_TESTS_H
#define OCTO_SIM_RESULTS_TESTS_H

#include "sim/sim.h"

#define TEST_SIGNATURE_START "test: " /* The name of the failed test follows. */
#define TEST_NAME_BYTES      (OCTO_SIGNATURE_BYTES - sizeof TEST_SIGNATURE_START + 1)
#define TEST_MESSAGE_BYTES   304u
#define TESTS_FAILED_MAX     48u
#define TESTS_PASSED_MAX     4096u

struct failed_test {
    char name[TEST_NAME_BYTES]; /* without semicolons, double quotes and backslashes */
    char message[TEST_MESSAGE_BYTES];
};

/* This has no pointers. It is empty if the members before `failed` are zero. */
struct test_results {
    uint32_t failed_count; /* 0 unless the end of the command has given the verdict */
    uint32_t passed_count;
    bool has_unnamed; /* Something has failed besides the tests in `failed`. */
    bool none_ran;    /* The output says that no test ran, so the run is undecided. */
    bool unstarted;   /* The command could not be executed, so the run is undecided. */
    struct failed_test failed[TESTS_FAILED_MAX];
    uint32_t passed[TESTS_PASSED_MAX]; /* test_name_hash of those that the output names */
};

static inline uint32_t test_name_hash(const char *name)
{
    return (uint32_t)octo_hash(name, strlen(name), 0);
}

/* test_of_signature returns the name in the signature of a failed test, and otherwise NULL. */
static inline const char *test_of_signature(const char *signature)
{
    const size_t size = strlen(TEST_SIGNATURE_START);

    return strncmp(signature, TEST_SIGNATURE_START, size) == 0 ? signature + size : NULL;
}

#endif
