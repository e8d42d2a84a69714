/* What an existing test would take from its caller besides files and variables: the date, and
 * standard input. Private to sim/. */
#ifndef OCTO_SIM_MAIN_TEST_INPUTS_H
#define OCTO_SIM_MAIN_TEST_INPUTS_H

#include "sim/main/test_command.h"

/* test_inputs_take gives a command without --date that of OCTO_DATE, or else the next midnight in
 * UTC. If it returns false, `error` says why that variable or standard input is refused. */
bool test_inputs_take(struct test_command *test,
                      char error[OCTO_SCENARIO_ERROR_BYTES]) OCTO_MUST_USE;

/* test_input_is_unread says whether the caller has given the command input, which no run gets. It
 * never waits, so ask again before reporting a success. */
bool test_input_is_unread(const struct test_command *test);
#define TEST_INPUT_REFUSAL                                                                     \
    "the test would not get this standard input: let it read a file, as in -- sh -c 'COMMAND " \
    "<FILE', or add </dev/null"
/* test_input_may_come says whether standard input is a pipe that somebody can still write to. */
bool test_input_may_come(const struct test_command *test);
#define TEST_INPUT_NOTE \
    "note: standard input is still open, but the test has read none of it; </dev/null hides this"

#endif
