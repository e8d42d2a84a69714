/* This reads the output of test runners, and their reports in JUnit's XML. Private to
 * sim/programs/.
 *
 * A test may print what looks like a result. Lines in another runner's format do not count if the
 * command itself is pytest, unittest or Go's binary, or between the opening and closing lines of
 * its own runner. Node has no opening line, so its output begins after the closing line of the
 * runner before it. Lines in its own runner's format can only add a name to a run that has failed.
 * A report in XML alone never fails a run. Node 24 reports a file in which a filter matches no test
 * as passed, which does not count if the command or npm's output shows the filter. */
#ifndef OCTO_SIM_PROGRAMS_LOGS_TEST_LINES_H
#define OCTO_SIM_PROGRAMS_LOGS_TEST_LINES_H

#include "sim/results/tests.h"

#define TESTS_TRACKED_MAX (TESTS_FAILED_MAX + 16u)
#define TESTS_PENDING_MAX 16u
#define TEST_FORMATS      14u
#define TEST_TITLES_MAX   16u

constexpr char GO_ERROR_MARK = 15; /* With -json, Go 1.27 begins an error with this byte. */

/* A zeroed one has read nothing. The caller may then set results.sought. */
struct test_reader {
    struct test_results results; /* It gets the failed tests only from test_reader_blame. */
    struct tracked_test {
        struct failed_test test;
        enum { TEST_FREE = 0, TEST_MENTIONED, TEST_RUNNING, TEST_FAILED } state;
        uint8_t format, rank;  /* The latter is that of its message. */
        size_t indent;         /* of the line of its failure */
        bool in_trace;         /* The stack trace of the crash names it. */
        bool only_in_parts;    /* So far, only its subtests have failed. */
        uint32_t ctest_number; /* of the test of CTest that it is, or that has printed it; or 0 */
        uint64_t order;        /* of its failure, or else of its latest mention */
    } tests[TESTS_TRACKED_MAX];
    uint64_t order;
    uint32_t untracked; /* failures for which `tests` has had no space */
    /* The digests of tests that are known to be under way, but get no output or blame; or 0. */
    uint64_t pending[TESTS_PENDING_MAX];
    uint32_t current; /* 1 more than the index of the test that messages belong to, or 0 */

    char draft[TEST_MESSAGE_BYTES]; /* a message that further lines may continue */
    uint8_t draft_rank;             /* 0: there is none */
    size_t draft_indent;
    bool in_traceback;
    bool is_marked;                   /* The caller has removed GO_ERROR_MARK from the next line. */
    char unowned[TEST_MESSAGE_BYTES]; /* an error that libtest has printed before its test's name */

    char crash[TEST_MESSAGE_BYTES]; /* a panic of Go outside of a test's own goroutine, or "" */
    bool recovered;                 /* A failed test has ended the process with its panic. */
    uint64_t ran;                   /* tests that passed or failed, by the summaries */
    bool some_ran, says_none, skipped;
    bool sought_failed;  /* A retry may have passed since. */
    bool binary_is_idle; /* The latest of Go has skipped a test, or found none. */
    bool ends_badly;     /* The latest summary reports a failure. */
    bool has_tap_plan, has_tap_failure;
    uint64_t tap_planned, tap_results; /* without those of subtests */
    bool fails_for_none; /* The runner says that it fails because it has found no test. */
    bool is_parallel;    /* Go has paused a test. */
    bool shows_passes;   /* pytest is printing the output of the tests that have passed. */

    struct test_tally {
        uint64_t since, opened;  /* the `order` of its first line, and of its opening one; or 0 */
        uint64_t named, counted; /* failures, by their own lines and by the summaries */
        bool has_unnamed;
    } tallies[TEST_FORMATS];
    uint64_t closed; /* the `order` of the latest closing line */

    /* These belong to test_launchers.c. */
    char titles[TEST_TITLES_MAX][TEST_NAME_BYTES]; /* the file and suites around the next test */
    uint32_t title_count;
    enum { TREE_NONE = 0, TREE_OF_JEST, TREE_AFTER_JEST, TREE_AFTER_NODE } tree;
    bool file_fails;                     /* Jest says so of titles[0]. */
    char awaited[TEST_NAME_BYTES];       /* the failed test whose message is the next line, or "" */
    uint32_t ctest_number, ctest_latest; /* whose output the line is; the latest failure; or 0 */
    uint32_t ctest_failed[TESTS_FAILED_MAX], ctest_failed_count; /* numbers of tests */
};

/* test_reader_line reads a line that has no control characters, and may be empty. It returns true
 * if one test has ended, or another has begun. */
bool test_reader_line(struct test_reader *reader, const char *whole);

/* test_reader_report reads a terminated file of `size` bytes, after all lines, and may change it.
 * It ignores a file that is no report in JUnit's XML. The damaged rest of a report may hold a
 * failure, so it counts as one without a name if the run fails. */
void test_reader_report(struct test_reader *reader, char *text, size_t size);

/* test_reader_objects returns true if the output reports a failure, whatever the status says. */
bool test_reader_objects(const struct test_reader *reader);

/* test_reader_pass follows a success of the command. A test that has failed on the way does not
 * count as passed. */
void test_reader_pass(struct test_reader *reader);

/* These follow the end of the command's time. test_reader_unfinished reads a line that has not
 * ended, where many runners name the running test. test_reader_hang then sets results.hung. */
void test_reader_unfinished(struct test_reader *reader, const char *line);
void test_reader_hang(struct test_reader *reader);

/* test_reader_blame follows a failure of the command, and lists the failed tests. One that was
 * still running gets the message `ending`. `crashed` says that a signal has ended the command. */
void test_reader_blame(struct test_reader *reader, const char *ending, bool crashed);

/* test_reader_cut lists the tests that have failed so far, and returns false if there is none. */
bool test_reader_cut(struct test_reader *reader);

#endif
