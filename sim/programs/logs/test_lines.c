#include "sim/programs/logs/test_lines.h"

#include "sim/programs/logs/test_patterns.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>

enum rank { RANK_LOG = 1, RANK_COMPLAINT, RANK_ASSERTION, RANK_PANIC };

/* Returns the size of the longest start of a text that has at most `most` bytes, and whole
 * characters. */
static size_t start_size(const char *text, size_t most)
{
    size_t size = strnlen(text, most);

    while (size > 0 && (text[size] & 0xc0) == 0x80)
        size--;
    return size;
}

/* Before 3.11, Python leaves the method out of the name. A name that is cut ends with a hash. */
static void name_make(enum format format, const char *given, const char *method,
                      char name[TEST_NAME_BYTES])
{
    const char *const last = strrchr(given, '.');
    const bool lacks =
        format == UNITTEST && *method != '\0' && (last == NULL || strcmp(last + 1, method) != 0);
    char whole[2 * LINE_BYTES];

    (void)snprintf(whole, sizeof whole, "%s%s%s", given, lacks ? "." : "", lacks ? method : "");
    for (char *at = whole; (at = strpbrk(at, ";\"\\")) != NULL;)
        *at = (char)(*at == ';' ? ',' : *at == '"' ? '\'' : '/');
    if (strlen(whole) < TEST_NAME_BYTES)
        memcpy(name, whole, strlen(whole) + 1);
    else
        (void)snprintf(name, TEST_NAME_BYTES, "%.*s~%08x",
                       (int)start_size(whole, TEST_NAME_BYTES - 10), whole, test_name_hash(whole));
}

/* ---- Tests ----------------------------------------------------------------------------------- */

#define FOR_TESTS(each, reader)                                                                   \
    for (struct tracked_test *each = (reader)->tests; each < (reader)->tests + TESTS_TRACKED_MAX; \
         each++)

static struct tracked_test *current_of(struct test_reader *reader)
{
    return reader->current != 0 ? &reader->tests[reader->current - 1] : NULL;
}

static void current_set(struct test_reader *reader, const struct tracked_test *test)
{
    reader->current = test != NULL ? (uint32_t)(test - reader->tests) + 1 : 0;
}

static struct tracked_test *test_find(struct test_reader *reader, const char *name)
{
    FOR_TESTS (test, reader) {
        if (test->state != TEST_FREE && strcmp(test->test.name, name) == 0)
            return test;
    }
    return NULL;
}

static bool is_ancestor(const struct tracked_test *test, const char *name)
{
    const size_t size = strlen(test->test.name);

    return test->format == GO && test->state != TEST_FREE &&
           strncmp(name, test->test.name, size) == 0 && name[size] == '/';
}

/* A test that has said something may yet fail with that, so it keeps its place longer. */
static uint32_t worth_of(const struct tracked_test *test, const char *newcomer)
{
    if (test->state == TEST_FREE || test->state == TEST_FAILED)
        return test->state == TEST_FREE ? 0 : UINT32_MAX;
    return test->state + TEST_FAILED * (is_ancestor(test, newcomer) ? 2u
                                        : test->format == GO        ? test->rank != 0
                                                                    : 0u);
}

/* A new test may take the place of one that has not failed. NULL: all have. */
static struct tracked_test *test_get(struct test_reader *reader, enum format format,
                                     const char *name)
{
    struct tracked_test *found = test_find(reader, name);

    if (found == NULL) {
        FOR_TESTS (test, reader) {
            if (found == NULL || worth_of(test, name) < worth_of(found, name) ||
                (worth_of(test, name) == worth_of(found, name) && test->order < found->order))
                found = test;
        }
        if (found->state == TEST_FAILED)
            return NULL;
        *found = (struct tracked_test){.state = TEST_MENTIONED, .format = (uint8_t)format};
        memcpy(found->test.name, name, strlen(name) + 1);
    }
    if (found->state != TEST_FAILED)
        found->order = ++reader->order;
    return found;
}

static void running_forget(struct test_reader *reader)
{
    FOR_TESTS (test, reader)
        test->state = test->state == TEST_RUNNING ? TEST_MENTIONED : test->state;
}

/* ---- Messages -------------------------------------------------------------------------------- */

/* Appends a text with single spaces. */
static void message_add(char message[TEST_MESSAGE_BYTES], const char *text)
{
    while (*(text += strspn(text, " ")) != '\0') {
        const size_t used = strlen(message), size = strcspn(text, " ");
        if (used + 2 >= TEST_MESSAGE_BYTES)
            return;
        const size_t kept = start_size(text, octo_min_u64(size, TEST_MESSAGE_BYTES - used - 2));
        (void)snprintf(message + used, TEST_MESSAGE_BYTES - used, "%s%.*s", used > 0 ? " " : "",
                       (int)kept, text);
        text += size;
    }
}

/* Go prints what a test logs like its errors. */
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
static void draft_end(struct test_reader *reader)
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
    draft_end(reader);
    reader->draft[0] = '\0';
    reader->draft_rank = (uint8_t)rank;
    message_add(reader->draft, text);
}

/* Without -test.v, only its indentation shows that a message after a subtest is the parent's. */
static void speaker_find(struct test_reader *reader, size_t indent)
{
    const struct tracked_test *const latest = current_of(reader), *found = NULL;

    if (latest->state != TEST_FAILED || indent > latest->indent)
        return;
    FOR_TESTS (test, reader) {
        if (test->state == TEST_FAILED && test->indent < indent &&
            is_ancestor(test, latest->test.name) && (found == NULL || test->indent > found->indent))
            found = test;
    }
    draft_end(reader);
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
        message_add(reader->draft, text);
    } else if (format == test->format) {
        draft_begin(reader, format == TAP || format == GTEST ? RANK_ASSERTION : RANK_LOG, text);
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
        if (test->state != TEST_FAILED || !is_ancestor(test, latest->test.name))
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
        message_add(reader->draft, line);
    else
        draft_end(reader);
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

static void fails(struct test_reader *reader, enum format format, struct tracked_test *test,
                  const char *message)
{
    reader->some_ran = true;
    reader->has_tap_failure |= format == TAP;
    reader->results.has_unnamed |= test == NULL;
    current_set(reader, format == GO || format == UNITTEST || format == TAP ? test : NULL);
    if (test == NULL)
        return;
    reader->named += test->state != TEST_FAILED || format == UNITTEST; /* It counts subtests. */
    test->state = TEST_FAILED;
    if (format != PYTEST)
        return;
    if (test->test.message[0] == '\0')
        message_add(test->test.message, message);
    section_take(reader, test);
}

static void ends_well(struct test_reader *reader, enum event event, const char *name)
{
    struct test_results *const results = &reader->results;
    struct tracked_test *const test = test_find(reader, name);

    if (event == PASSES && results->passed_count < TESTS_PASSED_MAX)
        results->passed[results->passed_count++] = test_name_hash(name);
    reader->some_ran |= event == PASSES;
    reader->skipped |= event == SKIPS;
    reader->binary_is_idle |= event == SKIPS;
    if (test != NULL && test->state != TEST_FAILED)
        test->state = event == SUSPENDS ? TEST_MENTIONED : TEST_FREE;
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
    name_make(row->format, given[0] != '\0' ? given : current->test.name, message, name);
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
    if (test != NULL)
        test->indent = indent;
    if (row->event == FAILS)
        fails(reader, row->format, test, message);
    else if (row->event != SPEAKS && test != NULL && test->state != TEST_FAILED)
        test->state = TEST_RUNNING;
    return row->event == BEGINS && strchr(name, '/') == NULL;
}

/* With --nocapture, only the name of its thread says whose panic it is. */
static void thread_panics(struct test_reader *reader, const char *thread, const char *message)
{
    char name[TEST_NAME_BYTES];

    name_make(LIBTEST, thread, "", name);
    if (current_of(reader) == NULL || current_of(reader)->state == TEST_MENTIONED)
        current_set(reader, test_get(reader, LIBTEST, name));
    draft_begin(reader, RANK_PANIC, message);
}

/* Returns the number just before these words, or 0. */
static uint32_t count_before(const char *line, const char *words)
{
    const char *at = strstr(line, words);

    while (at != NULL && at > line && isdigit((unsigned char)at[-1]))
        at--;
    return at != NULL ? (uint32_t)strtoul(at, NULL, 10) : 0;
}

static uint32_t count_after(const char *line, const char *words)
{
    const char *const at = strstr(line, words);

    return at != NULL ? (uint32_t)strtoul(at + strlen(words), NULL, 10) : 0;
}

static void counts_follow(struct test_reader *reader, const struct row *row, const char *line)
{
    const enum event event = row->event;
    const uint64_t failures =
        event == COUNTS_SKIPS
            ? (uint64_t)count_after(line, "(failures=") + count_after(line, "errors=")
            : (uint64_t)count_before(line, " failed") + count_before(line, " error");

    reader->counted += failures;
    reader->ends_badly = failures > 0;
    if (event == COUNTS_SKIPS) {
        const uint32_t skips = count_after(line, "skipped=");
        reader->skipped |= skips > 0;
        reader->ran -= octo_min_u64(reader->ran, skips);
        reader->some_ran |= strstr(line, "expected failures=") != NULL;
        return;
    }
    const uint32_t count = event == COUNTS_ALL
                               ? count_after(line, "Ran ")
                               : count_before(line, " passed") + count_before(line, " failed");
    const bool skips = count_before(line, " skipped") + count_before(line, " ignored") > 0;
    reader->ran += count;
    reader->some_ran |= count_before(line, " xfailed") > 0;
    reader->skipped |= skips;
    reader->says_none |= count == 0 && !skips && row->format != PYTEST; /* It never prints 0. */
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
    reader->results.has_unnamed |= event == FAILS_UNNAMED;
    reader->says_none |= event == FINDS_NONE;
    reader->some_ran |= event == SOME_RAN || (event == BINARY_PASSES && !reader->binary_is_idle);
    reader->has_tap_plan |= event == PLANS;
    if (event == FINDS_NONE || event == BINARY_PASSES)
        reader->binary_is_idle = event == FINDS_NONE;
    if (event == PLANS) {
        reader->tap_planned += count_after(line, "1..");
        reader->current = 0;
    }
}

static void message_follow(struct test_reader *reader, const struct row *row, const char *line,
                           const char *message)
{
    const struct tracked_test *const test = current_of(reader);

    if (row->event == PANICS_IN_TEST && test != NULL && test->state == TEST_FAILED) {
        draft_begin(reader, RANK_PANIC, message);
        draft_end(reader);
        reader->recovered = true;
    } else if (row->event == PANICS_IN_TEST || row->event == PANICS) {
        if (reader->crash[0] == '\0')
            message_add(reader->crash, message);
    } else if (row->event == TRACEBACK) {
        reader->in_traceback =
            test != NULL && test->format == UNITTEST && test->state == TEST_FAILED;
    } else if (row->event == SILENCE) {
        draft_end(reader);
        reader->current = 0;
    } else if (row->event == SAYS && test != NULL && test->format == row->format) {
        says(reader, row->format, line, message);
    } else if (row->event == SAYS) {
        text_follow(reader, line);
    }
}

bool test_reader_line(struct test_reader *reader, const char *whole)
{
    char line[LINE_BYTES], name[LINE_BYTES], message[LINE_BYTES];

    (void)snprintf(line, sizeof line, "%.*s", (int)start_size(whole, sizeof line - 1), whole);
    const struct row *const row = test_pattern_find(line, name, message);
    const char *const result = line + (strncmp(line, "not ", 4) == 0 ? 4 : 0);
    reader->tap_results += strcmp(result, "ok") == 0 || strncmp(result, "ok ", 3) == 0;
    if (row == NULL) {
        text_follow(reader, line);
        return false;
    }
    if (row->event < SAYS || row->event > NOISE || row->event == THREAD_PANICS)
        draft_end(reader);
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

/* ---- The end --------------------------------------------------------------------------------- */

/* A test of Go fails with each of its subtests. */
static bool has_child(struct test_reader *reader, const struct tracked_test *parent)
{
    FOR_TESTS (test, reader) {
        if (test->state == parent->state && is_ancestor(parent, test->test.name))
            return true;
    }
    return false;
}

/* Of the tests that were running, one that the stack trace names comes before the latest. */
static struct tracked_test *culprit_find(struct test_reader *reader)
{
    struct tracked_test *found = NULL;

    FOR_TESTS (test, reader) {
        if (test->state == TEST_RUNNING && !has_child(reader, test) &&
            (found == NULL || test->in_trace > found->in_trace ||
             (test->in_trace == found->in_trace && test->order > found->order)))
            found = test;
    }
    return found;
}

static int order_compare(const void *left, const void *right)
{
    const struct tracked_test *const a = left, *const b = right;

    return a->order < b->order ? -1 : a->order > b->order;
}

static bool tap_is_cut(const struct test_reader *reader)
{
    return reader->tap_results > 0 && reader->tap_results < reader->tap_planned;
}

/* A program that speaks TAP leaves the verdict to its reader, and a pipe loses the status. */
bool test_reader_objects(const struct test_reader *reader)
{
    return (reader->has_tap_plan && reader->has_tap_failure) || tap_is_cut(reader) ||
           (reader->ends_badly && reader->named > 0);
}

void test_reader_pass(struct test_reader *reader)
{
    struct test_results *const results = &reader->results;

    FOR_TESTS (test, reader) {
        const uint32_t count = results->passed_count;
        if (test->state != TEST_FAILED)
            continue;
        const uint32_t hash = test_name_hash(test->test.name);
        results->passed_count = 0;
        for (uint32_t i = 0; i < count; i++) {
            if (results->passed[i] != hash)
                results->passed[results->passed_count++] = results->passed[i];
        }
    }
}

/* Go prints logs like errors, so a parent that has said anything may have failed by itself too. */
static void failures_list(struct test_reader *reader, bool parents)
{
    struct test_results *const results = &reader->results;

    FOR_TESTS (test, reader) {
        if (test->state != TEST_FAILED || has_child(reader, test) != parents ||
            (parents && test->rank == 0))
            continue;
        if (results->failed_count < TESTS_FAILED_MAX)
            results->failed[results->failed_count++] = test->test;
        else
            results->has_unnamed = true;
    }
}

void test_reader_blame(struct test_reader *reader, const char *ending, bool crashed)
{
    struct test_results *const results = &reader->results;
    struct tracked_test *const culprit = reader->recovered ? NULL : culprit_find(reader);

    draft_end(reader);
    if (culprit != NULL) {
        culprit->state = TEST_FAILED;
        if (reader->crash[0] != '\0' || culprit->rank < RANK_ASSERTION) {
            culprit->test.message[0] = '\0';
            message_add(culprit->test.message, reader->crash[0] != '\0' ? reader->crash : ending);
        }
    } else if (!reader->recovered) {
        results->has_unnamed |= crashed || reader->crash[0] != '\0';
    }
    reader->current = 0;
    qsort(reader->tests, TESTS_TRACKED_MAX, sizeof *reader->tests, order_compare);
    failures_list(reader, false);
    failures_list(reader, true);
    results->has_unnamed |= reader->counted > reader->named || tap_is_cut(reader);
}
