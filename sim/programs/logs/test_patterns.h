/* The lines of test runners that mean something. Private to the files test_*.c beside this one. */
#ifndef OCTO_SIM_PROGRAMS_LOGS_TEST_PATTERNS_H
#define OCTO_SIM_PROGRAMS_LOGS_TEST_PATTERNS_H

#define LINE_BYTES 1024u /* The rest of a line is ignored. */

enum format {
    GO = 1,
    LIBTEST,
    PYTEST,
    UNITTEST,
    GTEST,
    TAP,
    /* These are the launchers. */
    NODE,
    JEST,
    VITEST,
    CTEST,
    MAVEN,
    GRADLE,
    REPORT, /* a file in JUnit's XML */
};

enum event {
    /* These are about the test that the line names, or else about the current one. */
    BEGINS,
    RESUMES,
    SPEAKS,
    SUSPENDS,
    PASSES,
    SKIPS,
    FAILS,
    PART_FAILS,
    /* These are about messages. */
    SAYS,
    THREAD_PANICS,
    PANICS,
    PANICS_IN_TEST,
    TRACEBACK,
    SILENCE, /* What follows belongs to no test. */
    NOISE,
    /* These are about all tests. */
    OPENS,
    SHOWS_PASSES,
    FAILS_UNNAMED,
    FINDS_NONE,
    BINARY_PASSES,
    BINARY_FAILS,
    SOME_RAN,
    COUNTS,
    COUNTS_ALL,
    COUNTS_SKIPS,
    PLANS,
    /* Only launchers have these. */
    FAILS_FOR_NONE,
    CLOSES,
    SUITE_BEGINS,
    IS_PENDING,
    FILE_PASSES,
    FILE_FAILS,
    LISTS_FAILURES,
};

struct row {
    enum format format;
    enum event event;
    const char *pattern;
};

/* test_pattern_find returns the row that matches a line of less than LINE_BYTES, or NULL. With a
 * row, it writes the name and the message in the line, each of which may be empty. */
const struct row *test_pattern_find(const char *line, char name[LINE_BYTES],
                                    char message[LINE_BYTES]);
/* test_launcher_find is the same for the rows of launchers. */
const struct row *test_launcher_find(const char *line, char name[LINE_BYTES],
                                     char message[LINE_BYTES]);

#endif
