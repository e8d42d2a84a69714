#include "sim/programs/logs/test_table.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>

/* ---- Texts ----------------------------------------------------------------------------------- */

size_t test_start_size(const char *text, size_t most)
{
    size_t size = strnlen(text, most);

    while (size > 0 && (text[size] & 0xc0) == 0x80)
        size--;
    return size;
}

/* Before 3.11, Python leaves the method out of the name. That of a doc test of Rust loses its line,
 * which any edit above it changes. A name that is cut ends with a hash. */
void test_name_make(enum format format, const char *given, const char *method,
                    char name[TEST_NAME_BYTES])
{
    const char *const last = strrchr(given, '.');
    const bool lacks =
        format == UNITTEST && *method != '\0' && (last == NULL || strcmp(last + 1, method) != 0);
    char whole[2 * LINE_BYTES];

    (void)snprintf(whole, sizeof whole, "%s%s%s", given, lacks ? "." : "", lacks ? method : "");
    char *const place = format == LIBTEST ? strstr(whole, " (line ") : NULL;
    if (place != NULL)
        *place = '\0';
    for (char *at = whole; (at = strpbrk(at, ";\"\\")) != NULL;)
        *at = (char)(*at == ';' ? ',' : *at == '"' ? '\'' : '/');
    if (strlen(whole) < TEST_NAME_BYTES)
        memcpy(name, whole, strlen(whole) + 1);
    else
        (void)snprintf(name, TEST_NAME_BYTES, "%.*s~%08x",
                       (int)test_start_size(whole, TEST_NAME_BYTES - 10), whole,
                       (uint32_t)octo_hash(whole, strlen(whole), 0));
}

void test_message_add(char message[TEST_MESSAGE_BYTES], const char *text)
{
    while (*(text += strspn(text, " ")) != '\0') {
        const size_t used = strlen(message), size = strcspn(text, " ");
        if (used + 2 >= TEST_MESSAGE_BYTES)
            return;
        const size_t kept =
            test_start_size(text, octo_min_u64(size, TEST_MESSAGE_BYTES - used - 2));
        (void)snprintf(message + used, TEST_MESSAGE_BYTES - used, "%s%.*s", used > 0 ? " " : "",
                       (int)kept, text);
        text += size;
    }
}

uint32_t test_count_before(const char *line, const char *words)
{
    const char *at = strstr(line, words);

    while (at != NULL && at > line && isdigit((unsigned char)at[-1]))
        at--;
    return at != NULL ? (uint32_t)strtoul(at, NULL, 10) : 0;
}

uint32_t test_count_after(const char *line, const char *words)
{
    const char *const at = strstr(line, words);

    return at != NULL ? (uint32_t)strtoul(at + strlen(words), NULL, 10) : 0;
}

/* ---- Tests ----------------------------------------------------------------------------------- */

struct tracked_test *test_find(struct test_reader *reader, const char *name)
{
    FOR_TESTS (test, reader) {
        if (test->state != TEST_FREE && strcmp(test->test.name, name) == 0)
            return test;
    }
    return NULL;
}

bool test_is_ancestor(const struct tracked_test *test, const char *name)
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
    return test->state + TEST_FAILED * (test_is_ancestor(test, newcomer) ? 2u
                                        : test->format == GO             ? test->rank != 0
                                                                         : 0u);
}

struct tracked_test *test_get(struct test_reader *reader, enum format format, const char *name)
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

void test_passes(struct test_reader *reader, const char *name)
{
    struct test_results *const results = &reader->results;

    results->sought_passed |= !reader->sought_failed && test_name_digest(name) == results->sought;
    results->names_passes = reader->some_ran = true;
}

void test_pending_set(struct test_reader *reader, const char *given, bool is_pending)
{
    char name[TEST_NAME_BYTES];
    uint64_t *place = NULL;

    test_name_make(CTEST, given, "", name);
    for (uint64_t *at = reader->pending; at < reader->pending + TESTS_PENDING_MAX; at++) {
        *at = *at != test_name_digest(name) ? *at : 0;
        place = place == NULL && *at == 0 ? at : place;
    }
    if (is_pending && place != NULL)
        *place = test_name_digest(name);
}

void test_discredit(struct test_reader *reader, const struct tracked_test *test)
{
    reader->sought_failed |= test_name_digest(test->test.name) == reader->results.sought;
    reader->results.sought_passed &= !reader->sought_failed;
}

struct tracked_test *test_fails(struct test_reader *reader, enum format format, const char *name)
{
    struct tracked_test *const test = test_get(reader, format, name);

    reader->some_ran = true;
    reader->tallies[format].has_unnamed |= test == NULL;
    reader->untracked += test == NULL;
    if (test != NULL && test->state != TEST_FAILED) {
        reader->tallies[format].named++;
        test->state = TEST_FAILED;
        test->format = (uint8_t)format;
        test->ctest_number = reader->ctest_number;
    }
    return test;
}

/* ---- Runners within runners ------------------------------------------------------------------ */

void test_format_seen(struct test_reader *reader, enum format format)
{
    if (reader->tallies[format].since == 0)
        reader->tallies[format].since = ++reader->order;
}

void test_format_open(struct test_reader *reader, enum format format)
{
    if (reader->tallies[format].opened == 0)
        reader->tallies[format].opened = ++reader->order;
}

void test_format_forget(struct test_reader *reader, enum format format)
{
    FOR_TESTS (test, reader) {
        if (test->format == format)
            test->state = TEST_FREE;
    }
    reader->tallies[format] = (struct test_tally){.since = 0};
    if (format == GO) {
        reader->crash[0] = '\0';
        reader->recovered = false;
    } else if (format == TAP) {
        reader->has_tap_plan = reader->has_tap_failure = false;
        reader->tap_planned = reader->tap_results = 0;
    }
}

void test_format_close(struct test_reader *reader, enum format format)
{
    const uint64_t opened = reader->tallies[format].opened;

    for (enum format other = GO; opened != 0 && other < REPORT; other++) {
        if (other != format && reader->tallies[other].since >= opened)
            test_format_forget(reader, other);
    }
    reader->tallies[format].opened = 0;
    if (format != TAP) /* Its plan may come first. */
        reader->closed = ++reader->order;
}

/* ---- The end --------------------------------------------------------------------------------- */

/* A test of Go fails with each of its subtests. */
static bool has_child(struct test_reader *reader, const struct tracked_test *parent)
{
    FOR_TESTS (test, reader) {
        if (test->state == parent->state && test_is_ancestor(parent, test->test.name))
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

static struct test_tally tallies_sum(const struct test_reader *reader)
{
    struct test_tally sum = {.named = 0};

    for (uint32_t format = 0; format < TEST_FORMATS; format++) {
        sum.named += reader->tallies[format].named;
        sum.counted += reader->tallies[format].counted;
        sum.has_unnamed |= reader->tallies[format].has_unnamed;
    }
    return sum;
}

static bool tap_is_cut(const struct test_reader *reader)
{
    return reader->tap_results > 0 && reader->tap_results < reader->tap_planned;
}

/* A program that speaks TAP leaves the verdict to its reader, and a pipe loses the status. */
bool test_reader_objects(const struct test_reader *reader)
{
    return (reader->has_tap_plan && reader->has_tap_failure) || tap_is_cut(reader) ||
           (reader->ends_badly && tallies_sum(reader).named > 0);
}

void test_reader_pass(struct test_reader *reader)
{
    FOR_TESTS (test, reader) {
        if (test->state == TEST_FAILED)
            test_discredit(reader, test);
    }
}

void test_reader_hang(struct test_reader *reader)
{
    const struct tracked_test *const culprit = culprit_find(reader);

    reader->results.hung = culprit != NULL ? test_name_digest(culprit->test.name) : 0;
    for (uint32_t i = 0; i < TESTS_PENDING_MAX && reader->results.hung == 0; i++)
        reader->results.hung = reader->pending[i];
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
            results->left_out++;
    }
    results->has_unnamed |= results->left_out > 0;
}

bool test_reader_cut(struct test_reader *reader)
{
    test_draft_end(reader);
    reader->current = 0;
    qsort(reader->tests, TESTS_TRACKED_MAX, sizeof *reader->tests, order_compare);
    failures_list(reader, false);
    failures_list(reader, true);
    if (reader->results.failed_count == TESTS_FAILED_MAX)
        reader->results.left_out += reader->untracked;
    return reader->results.failed_count > 0;
}

void test_reader_blame(struct test_reader *reader, const char *ending, bool crashed)
{
    struct test_results *const results = &reader->results;
    struct tracked_test *const culprit = reader->recovered ? NULL : culprit_find(reader);

    test_draft_end(reader);
    if (culprit != NULL) {
        culprit->state = TEST_FAILED;
        if (reader->crash[0] != '\0' || culprit->rank < RANK_ASSERTION) {
            culprit->test.message[0] = '\0';
            test_message_add(culprit->test.message,
                             reader->crash[0] != '\0' ? reader->crash : ending);
        }
    } else if (!reader->recovered) {
        results->has_unnamed |= crashed || reader->crash[0] != '\0';
    }
    (void)test_reader_cut(reader);
    const struct test_tally sum = tallies_sum(reader);
    results->has_unnamed |= sum.has_unnamed || sum.counted > sum.named || tap_is_cut(reader);
}
