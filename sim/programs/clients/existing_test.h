/* The command `test`, and the tests that it or `check` runs (docs/programs/existing-tests.md).
 * Private to sim/programs/. */
#ifndef OCTO_SIM_PROGRAMS_CLIENTS_EXISTING_TEST_H
#define OCTO_SIM_PROGRAMS_CLIENTS_EXISTING_TEST_H

#include "sim/programs/linux/linux.h"
#include "sim/programs/logs/test_lines.h"

struct existing_test {
    struct test_reader reader;
    bool misses_server, misses_name, misses_docker; /* Its output says so. */
};

/* test_start starts the command on its node. test_exited follows each exit of a process there, and
 * returns true if the command has passed; test_ended must then follow in an item. test_look is
 * called periodically, and test_pause for ITEM_TEST_PAUSE. */
void test_start(struct octo_world *world);
bool test_exited(struct octo_world *world, const struct linux_exit *exit);
void test_ended(struct octo_world *world);
void test_look(struct octo_world *world);
void test_pause(struct octo_world *world, octo_time_ns length_ns);

/* test_explain writes indented lines about what a failed test could not reach, or nothing. */
void test_explain(const struct octo_world *world, FILE *out);

/* These are for `check` too. tests_line follows each clean line of a computer. tests_break is
 * exit_break for the command. tests_none_ran is asked when it has passed, and returns true if it
 * has made the run undecided. */
void tests_line(struct octo_world *world, uint32_t computer, const char *text);
void tests_break(struct octo_world *world, const struct linux_exit *exit, const char *who);
bool tests_none_ran(struct octo_world *world);

/* check_reach_note warns, when `check` has passed, if only idle nodes have had the faults. */
void check_reach_note(struct octo_world *world);

#endif
