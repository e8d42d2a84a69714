/* The tests that a struct test_reader follows. Private to the files test_*.c beside this one. */
#ifndef OCTO_SIM_PROGRAMS_LOGS_TEST_TABLE_H
#define OCTO_SIM_PROGRAMS_LOGS_TEST_TABLE_H

#include "sim/programs/logs/test_lines.h"
#include "sim/programs/logs/test_patterns.h"

static_assert(REPORT + 1 == TEST_FORMATS, "each format has a tally");

enum rank { RANK_LOG = 1, RANK_COMPLAINT, RANK_ASSERTION, RANK_MARKED, RANK_PANIC };

#define FOR_TESTS(each, reader)                                                                   \
    for (struct tracked_test *each = (reader)->tests; each < (reader)->tests + TESTS_TRACKED_MAX; \
         each++)

/* test_start_size returns the size of the longest start of a text that has at most `most` bytes,
 * and whole characters. test_message_add appends a text with single spaces. */
size_t test_start_size(const char *text, size_t most);
void test_message_add(char message[TEST_MESSAGE_BYTES], const char *text);
void test_name_make(enum format format, const char *given, const char *method,
                    char name[TEST_NAME_BYTES]);

/* These return the number just before or after some words, or 0. */
uint32_t test_count_before(const char *line, const char *words);
uint32_t test_count_after(const char *line, const char *words);

/* All names are from test_name_make. test_get and test_fails add a test that is new, possibly in
 * the place of one that has not failed. They return NULL if all have. */
struct tracked_test *test_find(struct test_reader *reader, const char *name);
struct tracked_test *test_get(struct test_reader *reader, enum format format, const char *name);
struct tracked_test *test_fails(struct test_reader *reader, enum format format, const char *name);
void test_passes(struct test_reader *reader, const char *name);
bool test_is_ancestor(const struct tracked_test *test, const char *name);

/* test_pending_set notes that a test is under way, if there is space, or that it has ended. */
void test_pending_set(struct test_reader *reader, const char *given, bool is_pending);

/* test_discredit keeps a test that has failed from counting as passed in this run. */
void test_discredit(struct test_reader *reader, const struct tracked_test *test);

/* A format that is first seen between the opening and the closing line of another runner is only
 * the output of that runner's tests, so test_format_close forgets it. */
void test_format_seen(struct test_reader *reader, enum format format);
void test_format_open(struct test_reader *reader, enum format format);
void test_format_close(struct test_reader *reader, enum format format);
void test_format_forget(struct test_reader *reader, enum format format);

/* test_draft_end (test_lines.c) gives the unfinished message to its test. test_launcher_line
 * (test_launchers.c) reads a line of less than LINE_BYTES. */
void test_draft_end(struct test_reader *reader);
void test_launcher_line(struct test_reader *reader, const char *line);

#endif
