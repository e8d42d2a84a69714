/* Go and Cargo compile a test, and then start Octo with its binary. The key `test-build` says how,
 * so that --verify can compile today's code: the tool, its flags, and the target. That is "." for
 * Go, and the first source file for Cargo. Private to sim/main/. */
#ifndef OCTO_SIM_MAIN_TEST_BUILD_H
#define OCTO_SIM_MAIN_TEST_BUILD_H

#include "sim/scenario.h"

#include <limits.h>

#define TEST_BUILD_BYTES  1024u
#define CARGO_RUNNER_NAME "CARGO_TARGET_X86_64_UNKNOWN_LINUX_GNU_RUNNER"

/* test_build_describe writes the key's value for a binary that the runner of this process has made.
 * It writes "" if there is no runner, or if it has a flag that Octo cannot repeat. */
void test_build_describe(const char *program, char build[TEST_BUILD_BYTES]);

/* test_build_target returns the target in such a value. */
const char *test_build_target(const char *build);

/* test_build_run compiles the test in `folder`, on the host. Go writes the file `program`, and for
 * Cargo this sets that path. A plan may come from anyone, so the value can name no other tool, and
 * no flag that runs a command. False: `error` says what has failed. */
bool test_build_run(const char *build, const char *folder, char program[PATH_MAX],
                    char error[OCTO_SCENARIO_ERROR_BYTES]) OCTO_MUST_USE;

#endif
