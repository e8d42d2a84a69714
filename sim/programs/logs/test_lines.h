/* This reads the output of Go's tests, libtest, pytest, unittest, GoogleTest and TAP. Private to
 * sim/programs/. */
#ifndef OCTO_SIM_PROGRAMS_LOGS_TEST_LINES_H
#define OCTO_SIM_PROGRAMS_LOGS_TEST_LINES_H

#include "sim/results/tests.h"

#define TESTS_TRACKED_MAX (TESTS_FAILED_MAX + 16u)

/* A zeroed one has read nothing. */
struct test_reader {
    struct test_results results; /* It gets the failed tests only from test_reader_blame. */
    struct tracked_test {
        struct failed_test test;
        enum { TEST_FREE = 0, TEST_MENTIONED, TEST_RUNNING, TEST_FAILED } state;
        uint8_t format, rank; /* The latter is that of its message. */
        size_t indent;        /* of the line of its failure */
        bool in_trace;        /* The stack trace of the crash names it. */
        uint64_t order;       /* of its failure, or else of its latest mention */
    } tests[TESTS_TRACKED_MAX];
    uint64_t order;
    uint32_t current; /* 1 more than the index of the test that messages belong to, or 0 */

    char draft[TEST_MESSAGE_BYTES]; /* a message that further lines may continue */
    uint8_t draft_rank;             /* 0: there is none */
    size_t draft_indent;
    bool in_traceback;

    char crash[TEST_MESSAGE_BYTES]; /* a panic of Go outside of a test's own goroutine, or "" */
    bool recovered;                 /* A failed test has ended the process with its panic. */
    uint64_t ran;                   /* tests that passed or failed, by the summaries */
    bool some_ran, says_none, skipped;
    bool binary_is_idle; /* The latest of Go has skipped a test, or found none. */
    bool ends_badly;     /* The latest summary reports a failure. */
    bool has_tap_plan, has_tap_failure;
    uint64_t tap_planned, tap_results; /* without those of subtests */
    uint64_t named, counted;           /* failures, by their own lines and by the summaries */
};

/* test_reader_line reads a line that has no control characters, and may be empty. It returns true
 * if one test has ended, or another has begun. */
bool test_reader_line(struct test_reader *reader, const char *line);

/* test_reader_objects returns true if the output reports a failure, whatever the status says. */
bool test_reader_objects(const struct test_reader *reader);

/* test_reader_pass follows a success of the command. A test that has failed on the way does not
 * count as passed. */
void test_reader_pass(struct test_reader *reader);

/* test_reader_blame follows a failure of the command, and lists the failed tests. One that was
 * still running gets the message `ending`. `crashed` says that a signal has ended the command. */
void test_reader_blame(struct test_reader *reader, const char *ending, bool crashed);

#endif
