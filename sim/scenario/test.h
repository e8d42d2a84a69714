/* The key `test` and those that go with it (docs/programs/existing-tests.md). Private to sim/. */
#ifndef OCTO_SIM_SCENARIO_TEST_H
#define OCTO_SIM_SCENARIO_TEST_H

#include "sim/scenario/service.h"

#define TEST_NODE             1u
#define TEST_STALL_DEFAULT_NS (100 * OCTO_MS)
#define TEST_STALL_MOST_NS    (10 * OCTO_SECOND)
#define TEST_LIMIT_DEFAULT_NS (3600 * OCTO_SECOND)
#define TEST_LIMIT_LEAST_NS   (100 * OCTO_MS)
#define TEST_LIMIT_MOST_NS    (24 * 3600 * OCTO_SECOND)
#define TEST_USER             "octo" /* the only one besides root */

/* A preemption that lasts longer is a stall. */
#define PREEMPTION_MOST_NS (10 * OCTO_MS)

/* The node of a test is a container on the host's root. */
struct programs_test {
    struct service service; /* Its `command` is NULL if the scenario has no test. */
    /* This is NAME=VALUE, or NAME for the value that Octo's own process has. It may be NULL. */
    char **environment;
};

#endif
