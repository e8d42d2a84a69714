/* Output alone cannot always tell a runner's lines from those of its tests. This corrects a struct
 * test_reader with what the command's words say about the runner. Private to sim/programs/. */
#ifndef OCTO_SIM_PROGRAMS_LOGS_TEST_RUNNER_H
#define OCTO_SIM_PROGRAMS_LOGS_TEST_RUNNER_H

#include "sim/programs/logs/test_lines.h"

/* A zeroed one knows nothing, and corrects nothing. */
struct known_runner {
    uint8_t format; /* of the runner that the command itself is, or 0 */

    bool has_summary;
    struct test_reader summary; /* It has read only pytest's latest short summary. */

    bool filters;         /* Node has a filter. */
    uint64_t idle_files;  /* that Node reports as passed tests */
    bool names_a_test;    /* Node has reported anything else as passed. */
    bool some_ran_before; /* the reader's `some_ran` before the latest line */
};

/* known_runner_begin takes the command's words, which end with NULL. */
void known_runner_begin(struct known_runner *runner, char *const *words);

/* known_runner_line follows test_reader_line, and has no effect on what that returns later. */
void known_runner_line(struct known_runner *runner, struct test_reader *reader, const char *line);

/* known_runner_end follows the last line. `succeeded` says that the command's status is 0. */
void known_runner_end(struct known_runner *runner, struct test_reader *reader, bool succeeded);

#endif
