/* The lines of Go, libtest, pytest, unittest, GoogleTest and TAP. */
#include "sim/programs/logs/test_table.h"

#include <ctype.h>
#include <stdio.h>

/* ---- Tests ----------------------------------------------------------------------------------- */

static struct tracked_test *current_of(struct test_reader *reader)
{
    return reader->current != 0 ? &reader->tests[reader->current - 1] : NULL;
}

static void current_set(struct test_reader *reader, const struct tracked_test *test)
{
    reader->current = test != NULL ? (uint32_t)(test - reader->tests) + 1 : 0;
}

static void running_forget(struct test_reader *reader)
{
    FOR_TESTS (test, reader)
        test->state = test->state == TEST_RUNNING ? TEST_MENTIONED : test->state;
}

/* ---- Messages -------------------------------------------------------------------------------- */

/* Without marks, Go prints what a test logs like its errors. */
static enum rank go_rank(const char *message)
{
    static const char *const words[] = {"got",     "want",      "expect", "error", "fail",
                                        "timeout", "timed out", "should", "not "};
    const char *const colon = strchr(message, ':');

    if (strstr(message, ": Error: ") != NULL)
        return RANK_ASSERTION;
    for (size_t i = 0; colon != NULL && i < sizeof words / sizeof words[0]; i++) {
        if (strcasestr(colon, words[i]) != NULL)
            return RANK_COMPLAINT;
    }
    return RANK_LOG;
}

/* Of equal messages the first assertion stays, and otherwise the last, which has ended the test. */
void test_draft_end(struct test_reader *reader)
{
    struct tracked_test *const test = current_of(reader);
    uint8_t rank = reader->draft_rank;

    reader->draft_rank = 0;
    if (rank == 0 || test == NULL)
        return;
    if (test->format == GO && rank == RANK_LOG)
        rank = (uint8_t)go_rank(reader->draft);
    if (rank > test->rank || (rank == test->rank && rank < RANK_ASSERTION)) {
        memcpy(test->test.message, reader->draft, sizeof reader->draft);
        test->rank = rank;
    }
}

static void draft_begin(struct test_reader *reader, enum rank rank, const char *text)
{
    test_draft_end(reader);
    reader->draft[0] = '\0';
    reader->draft_rank = (uint8_t)rank;
    test_message_add(reader->draft, text);
}

/* Without -test.v, only its indentation shows that a message after a subtest is the parent's. */
static void speaker_find(struct test_reader *reader, size_t indent)
{
    const struct tracked_test *const latest = current_of(reader), *found = NULL;

    if (latest->state != TEST_FAILED || indent > latest->indent)
        return;
    FOR_TESTS (test, reader) {
        if (test->state == TEST_FAILED && test->indent < indent &&
            test_is_ancestor(test, latest->test.name) &&
            (found == NULL || test->indent > found->indent))
            found = test;
    }
    test_draft_end(reader);
    current_set(reader, found != NULL ? found : latest);
}

static void says(struct test_reader *reader, enum format format, const char *line, const char *text)
{
    const struct tracked_test *const test = current_of(reader);

    if (test == NULL)
        return;
    if (format == GO)
        speaker_find(reader, strspn(line, " "));
    if (reader->draft_rank != 0 && format == test->format && (format == TAP || format == PYTEST)) {
        test_message_add(reader->draft, text);
    } else if (format == test->format) {
        const enum rank rank = format == TAP || format == GTEST ? RANK_ASSERTION : RANK_LOG;
        draft_begin(reader, reader->is_marked ? RANK_MARKED : rank, text);
        reader->draft_indent = strspn(line, " ");
    }
}

static void trace_follow(struct test_reader *reader, const char *line)
{
    char frame[TEST_NAME_BYTES + 1];

    FOR_TESTS (test, reader) {
        const int size = snprintf(frame, sizeof frame, ".%.*s", (int)strcspn(test->test.name, "/"),
                                  test->test.name);
        const char *const at = test->state == TEST_RUNNING ? strstr(line, frame) : NULL;
        test->in_trace |= at != NULL && !isalnum((unsigned char)at[size]) && at[size] != '_';
    }
}

/* Go prints a test's panic after its failed subtests, so only the stack shows whose it is. */
static void parent_blame(struct test_reader *reader, const struct tracked_test *latest,
                         const char *line)
{
    char frame[TEST_NAME_BYTES + 2];

    FOR_TESTS (test, reader) {
        if (test->state != TEST_FAILED || !test_is_ancestor(test, latest->test.name))
            continue;
        (void)snprintf(frame, sizeof frame, ".%.*s(", (int)TEST_NAME_BYTES - 1, test->test.name);
        if (strstr(line, frame) == NULL)
            continue;
        memcpy(test->test.message, latest->test.message, TEST_MESSAGE_BYTES);
        test->rank = RANK_PANIC;
    }
}

/* Takes a line that means nothing by itself. */
static void text_follow(struct test_reader *reader, const char *line)
{
    const struct tracked_test *const test = current_of(reader);
    const size_t indent = strspn(line, " ");

    if (reader->crash[0] != '\0')
        trace_follow(reader, line);
    if (test == NULL)
        return;
    if (test->rank == RANK_PANIC && reader->recovered)
        parent_blame(reader, test, line);
    if (reader->in_traceback && indent == 0) {
        reader->in_traceback = false;
        draft_begin(reader, RANK_LOG, line);
        return;
    }
    const bool continues =
        test->format == GO || test->format == TAP
            ? indent > reader->draft_indent
            : test->format != PYTEST && line[0] != '\0' && strncmp(line, "note: ", 6) != 0 &&
                  strcmp(line, "stack backtrace:") != 0 && strspn(line, "=-") < 8;
    if (reader->draft_rank != 0 && continues)
        test_message_add(reader->draft, line);
    else
        test_draft_end(reader);
}

/* pytest's summary shortens a message, or leaves it out. The test's section has all of it. */
static void section_take(struct test_reader *reader, struct tracked_test *test)
{
    const size_t size = strlen(test->test.message);
    char title[TEST_NAME_BYTES], *out = title;

    for (const char *at = strstr(test->test.name, "::"); at != NULL && *at != '\0'; at++) {
        const bool joins =
            at[0] == ':' && at[1] == ':' && memchr(title, '[', (size_t)(out - title)) == NULL;
        if (!joins || out > title)
            *out++ = (char)(joins ? '.' : *at);
        at += joins;
    }
    *out = '\0';
    const struct tracked_test *const section = test_find(reader, title);
    if (section != NULL && section->rank != 0 &&
        (size < 3 || strcmp(test->test.message + size - 3, "...") == 0))
        memcpy(test->test.message, section->test.message, TEST_MESSAGE_BYTES);
}

/* ---- Events ---------------------------------------------------------------------------------- */

static void fails(struct test_reader *reader, const struct row *row, struct tracked_test *test,
                  const char *message)
{
    const enum format format = row->format;
    const bool is_part = row->event == PART_FAILS;

    reader->some_ran = true;
    reader->has_tap_failure |= format == TAP;
    reader->tallies[format].has_unnamed |= test == NULL;
    reader->untracked += test == NULL;
    current_set(reader, format == GO || format == UNITTEST || format == TAP ? test : NULL);
    if (test == NULL)
        return;
    /* The summaries of Python count each subtest, and Rust's each doc test of an item. */
    reader->tallies[format].named += test->state != TEST_FAILED || format == UNITTEST || is_part ||
                                     test->only_in_parts ||
                                     (format == LIBTEST && strstr(test->test.name, " -") != NULL);
    test->only_in_parts = is_part && (test->state != TEST_FAILED || test->only_in_parts);
    test->ctest_number = reader->ctest_number;
    test->state = TEST_FAILED;
    if (format == LIBTEST && test->rank == 0)
        memcpy(test->test.message, reader->unowned, TEST_MESSAGE_BYTES);
    reader->unowned[0] = '\0';
    if (format != PYTEST)
        return;
    if (test->test.message[0] == '\0')
        test_message_add(test->test.message, message);
    section_take(reader, test);
}

/* If tests run one at a time, what has failed since a passing test began was only its output. */
static void quotes_forget(struct test_reader *reader, const struct tracked_test *passed)
{
    if (passed->format != GTEST &&
        (passed->format != GO || reader->is_parallel || strchr(passed->test.name, '/') != NULL))
        return;
    FOR_TESTS (test, reader) {
        if (test->order > passed->order)
            test->state = TEST_FREE;
    }
}

static void ends_well(struct test_reader *reader, enum event event, const char *name)
{
    struct tracked_test *const test = test_find(reader, name);

    if (event == PASSES)
        test_passes(reader, name);
    if (event == PASSES && test != NULL && test->state != TEST_FAILED)
        quotes_forget(reader, test);
    reader->is_parallel |= event == SUSPENDS;
    reader->skipped |= event == SKIPS;
    reader->results.skips += event == SKIPS;
    reader->binary_is_idle |= event == SKIPS;
    if (test != NULL && test->state != TEST_FAILED)
        test->state = event == SUSPENDS ? TEST_MENTIONED : TEST_FREE;
    reader->unowned[0] = '\0';
    reader->current = 0;
}

static bool test_follow(struct test_reader *reader, const struct row *row, size_t indent,
                        const char *given, const char *message)
{
    const struct tracked_test *const current = current_of(reader);
    char name[TEST_NAME_BYTES];

    if (given[0] == '\0' && (current == NULL || current->state != TEST_RUNNING ||
                             (current->format != LIBTEST && current->format != UNITTEST)))
        return false;
    test_name_make(row->format, given[0] != '\0' ? given : current->test.name, message, name);
    if (row->event != RESUMES)
        reader->crash[0] = '\0'; /* It was only quoted. */
    if (row->event == PASSES || row->event == SKIPS || row->event == SUSPENDS) {
        ends_well(reader, row->event, name);
        return row->event == PASSES && row->format != GO && row->format != GTEST;
    }
    if (row->event == BEGINS && row->format != GO) /* Only one runs at a time. */
        running_forget(reader);
    struct tracked_test *const test = test_get(reader, row->format, name);
    current_set(reader, test);
    if (test != NULL && test->format == CTEST && test->state == TEST_FAILED) {
        test->format = (uint8_t)row->format; /* The program has the same name, and a message. */
        test->test.message[0] = '\0';
    }
    if (test != NULL)
        test->indent = indent;
    if (row->event == FAILS || row->event == PART_FAILS)
        fails(reader, row, test, message);
    else if (row->event != SPEAKS && test != NULL && test->state != TEST_FAILED)
        test->state = TEST_RUNNING;
    if (row->format == LIBTEST && message[0] != '\0')
        draft_begin(reader, RANK_LOG, message);
    return row->event == BEGINS && strchr(name, '/') == NULL;
}

/* With --nocapture, only the name of its thread says whose panic it is. */
static void thread_panics(struct test_reader *reader, const char *thread, const char *message)
{
    char name[TEST_NAME_BYTES];

    test_name_make(LIBTEST, thread, "", name);
    if (current_of(reader) == NULL || current_of(reader)->state == TEST_MENTIONED)
        current_set(reader, test_get(reader, LIBTEST, name));
    draft_begin(reader, RANK_PANIC, message);
}

/* With -rs or -rN, pytest names its failures only in the titles of their sections. */
static void sections_blame(struct test_reader *reader)
{
    FOR_TESTS (test, reader) {
        if (test->format != PYTEST || test->state != TEST_MENTIONED || test->rank == 0)
            continue;
        test->state = TEST_FAILED;
        reader->tallies[PYTEST].named++;
    }
}

static void counts_follow(struct test_reader *reader, const struct row *row, const char *line)
{
    const enum event event = row->event;
    const uint64_t failures =
        event == COUNTS_SKIPS
            ? (uint64_t)test_count_after(line, "(failures=") + test_count_after(line, "errors=")
            : (uint64_t)test_count_before(line, " failed") + test_count_before(line, " error");

    reader->tallies[row->format].counted += failures;
    if (row->format == PYTEST && failures > 0 && reader->tallies[PYTEST].named == 0)
        sections_blame(reader);
    reader->ends_badly = failures > 0;
    if (event == COUNTS_SKIPS) {
        const uint32_t skips = test_count_after(line, "skipped=");
        reader->skipped |= skips > 0;
        reader->results.skips += skips;
        reader->ran -= octo_min_u64(reader->ran, skips);
        reader->some_ran |= strstr(line, "expected failures=") != NULL;
        return;
    }
    const uint32_t count = event == COUNTS_ALL ? test_count_after(line, "Ran ")
                                               : test_count_before(line, " passed") +
                                                     test_count_before(line, " failed");
    const uint32_t skips =
        test_count_before(line, " skipped") + test_count_before(line, " ignored");
    reader->results.skips += skips + test_count_before(line, " deselected");
    reader->ran += count;
    reader->some_ran |= test_count_before(line, " xfailed") > 0;
    reader->skipped |= skips > 0;
    reader->says_none |= count == 0 && skips == 0 && row->format != PYTEST; /* It never prints 0. */
    reader->current = 0;
    running_forget(reader);
}

static void suite_follow(struct test_reader *reader, const struct row *row, const char *line)
{
    const enum event event = row->event;

    if (event >= COUNTS && event <= COUNTS_SKIPS)
        counts_follow(reader, row, line);
    if (event == BINARY_PASSES || event == BINARY_FAILS || event == SOME_RAN)
        reader->ends_badly = event == BINARY_FAILS;
    reader->has_tap_failure |= event == FAILS_UNNAMED && row->format == TAP;
    reader->tallies[row->format].has_unnamed |= event == FAILS_UNNAMED;
    reader->says_none |= event == FINDS_NONE;
    reader->some_ran |= event == SOME_RAN || (event == BINARY_PASSES && !reader->binary_is_idle);
    reader->has_tap_plan |= event == PLANS;
    if (event == FINDS_NONE || event == BINARY_PASSES)
        reader->binary_is_idle = event == FINDS_NONE;
    if (event == PLANS) {
        reader->tap_planned += test_count_after(line, "1..");
        reader->current = 0;
    }
}

static void message_follow(struct test_reader *reader, const struct row *row, const char *line,
                           const char *message)
{
    const struct tracked_test *const test = current_of(reader);

    if (row->event == PANICS_IN_TEST && test != NULL && test->state == TEST_FAILED) {
        draft_begin(reader, RANK_PANIC, message);
        test_draft_end(reader);
        reader->recovered = true;
    } else if (row->event == PANICS_IN_TEST || row->event == PANICS) {
        if (reader->crash[0] == '\0')
            test_message_add(reader->crash, message);
    } else if (row->event == TRACEBACK) {
        reader->in_traceback =
            test != NULL && test->format == UNITTEST && test->state == TEST_FAILED;
    } else if (row->event == SILENCE) {
        test_draft_end(reader);
        reader->current = 0;
    } else if (row->event == SAYS && test != NULL && test->format == row->format) {
        says(reader, row->format, line, message);
    } else if (row->event == SAYS && test == NULL && reader->tallies[LIBTEST].opened != 0 &&
               row->format == LIBTEST) { /* with --nocapture, which nextest gives */
        reader->unowned[0] = '\0';
        test_message_add(reader->unowned, message);
    } else if (row->event == SAYS) {
        text_follow(reader, line);
    }
}

/* The first and last lines of a runner enclose what its tests print. */
static void bounds_follow(struct test_reader *reader, const struct row *row, const char *line)
{
    const enum event event = row->event;

    test_format_seen(reader, row->format);
    if (event == OPENS || event == BEGINS || (event == PLANS && line[0] == 'T'))
        test_format_open(reader, row->format);
    else if (event >= FINDS_NONE && event <= PLANS && (row->format != PYTEST || line[0] == '='))
        test_format_close(reader, row->format);
    else if (event == COUNTS) /* of pytest -q, or of a test within pytest */
        reader->closed = ++reader->order;
    if (row->format == PYTEST && line[0] == '=')
        reader->shows_passes = event == SHOWS_PASSES;
}

bool test_reader_line(struct test_reader *reader, const char *whole)
{
    char line[LINE_BYTES], name[LINE_BYTES], message[LINE_BYTES];

    (void)snprintf(line, sizeof line, "%.*s", (int)test_start_size(whole, sizeof line - 1), whole);
    test_launcher_line(reader, line);
    const struct row *const row = test_pattern_find(line, name, message);
    const char *const result = line + (strncmp(line, "not ", 4) == 0 ? 4 : 0);
    reader->tap_results += strcmp(result, "ok") == 0 || strncmp(result, "ok ", 3) == 0;
    if (row == NULL) {
        text_follow(reader, line);
        return false;
    }
    bounds_follow(reader, row, line);
    if (reader->shows_passes && row->format == PYTEST && row->event != PASSES)
        return false;
    if (row->event < SAYS || row->event > NOISE || row->event == THREAD_PANICS)
        test_draft_end(reader);
    if (row->format == LIBTEST && row->event < SAYS)
        test_pending_set(reader, name, false);
    if (row->event < SAYS)
        return test_follow(reader, row, strspn(line, " "), name, message);
    if (row->event == THREAD_PANICS)
        thread_panics(reader, name, message);
    else if (row->event <= NOISE)
        message_follow(reader, row, line, message);
    else
        suite_follow(reader, row, line);
    return false;
}

/* With -v, pytest prints the name alone. */
void test_reader_unfinished(struct test_reader *reader, const char *line)
{
    if (strstr(line, ".py::") != NULL && strchr(line, ' ') == NULL)
        test_pending_set(reader, line, true);
    else
        (void)test_reader_line(reader, line);
}
