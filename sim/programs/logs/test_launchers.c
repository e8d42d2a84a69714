/* The lines of the launchers: Node's spec reporter, Jest, Vitest, CTest, Maven and Gradle. These
 * report a test only after it has run, often in another process. So their lines never say whose
 * output follows, and they have no effect on the schedule.
 *
 * Node and Jest print a tree, with two spaces for each level. A name is its path there:
 *
 *     FAIL ./store.test.js
 *       store
 *         ✓ joins (3 ms)          store.test.js > store > joins
 */
#include "sim/programs/logs/test_table.h"

#include <stdio.h>
#include <stdlib.h>

#define JOINT      " > "
#define JEST_JOINT " › "

/* ---- Names ----------------------------------------------------------------------------------- */

static void title_set(struct test_reader *reader, size_t depth, const char *title)
{
    if (depth > reader->title_count || depth >= TEST_TITLES_MAX)
        return;
    test_name_make(NODE, title, "", reader->titles[depth]);
    reader->title_count = (uint32_t)depth + 1;
}

/* Jest's list of failures has the same path as its tree, with other joints. */
static void path_make(const struct test_reader *reader, size_t depth, const char *rest,
                      char name[TEST_NAME_BYTES])
{
    char path[TEST_TITLES_MAX * (TEST_NAME_BYTES + sizeof JOINT) + LINE_BYTES], *out = path;

    for (size_t i = 0; i < depth && i < reader->title_count; i++)
        out = stpcpy(stpcpy(out, reader->titles[i]), *rest != '\0' || i + 1 < depth ? JOINT : "");
    for (const char *joint; (joint = strstr(rest, JEST_JOINT)) != NULL;) {
        out = stpcpy(mempcpy(out, rest, (size_t)(joint - rest)), JOINT);
        rest = joint + strlen(JEST_JOINT);
    }
    memcpy(out, rest, strlen(rest) + 1);
    test_name_make(NODE, path, "", name);
}

/* The message is the next line. */
static void failure_await(struct test_reader *reader, enum format format, const char *name)
{
    (void)test_fails(reader, format, name);
    memcpy(reader->awaited, name, strlen(name) + 1);
}

/* ---- Node ------------------------------------------------------------------------------------ */

static bool has_failed_child(struct test_reader *reader, const char *name)
{
    const size_t size = strlen(name);

    FOR_TESTS (test, reader) {
        if (test->state == TEST_FAILED && strncmp(test->test.name, name, size) == 0 &&
            strncmp(test->test.name + size, JOINT, strlen(JOINT)) == 0)
            return true;
    }
    return false;
}

/* The list at the end has the messages, but only the last part of each name. */
static void node_message_await(struct test_reader *reader, const char *leaf)
{
    const struct tracked_test *found = NULL;

    FOR_TESTS (test, reader) {
        const char *const name = test->test.name;
        const size_t at = strlen(name) - octo_min_u64(strlen(name), strlen(leaf));
        if (test->state == TEST_FAILED && test->format == NODE && test->test.message[0] == '\0' &&
            strcmp(name + at, leaf) == 0 && (at < 2 || name[at - 2] == '>') &&
            (found == NULL || test->order < found->order))
            found = test;
    }
    if (found != NULL)
        memcpy(reader->awaited, found->test.name, sizeof reader->awaited);
}

static void node_follow(struct test_reader *reader, enum event event, size_t depth,
                        const char *title)
{
    char name[TEST_NAME_BYTES], leaf[TEST_NAME_BYTES];

    test_name_make(NODE, title, "", leaf);
    if (reader->tree == TREE_AFTER_NODE && event == FAILS) {
        node_message_await(reader, leaf);
        return;
    }
    reader->tree = TREE_NONE;
    const bool ends_suite = depth < reader->title_count && strcmp(reader->titles[depth], leaf) == 0;
    path_make(reader, depth, title, name);
    reader->title_count = (uint32_t)octo_min_u64(reader->title_count, depth);
    if (event == SUITE_BEGINS) {
        title_set(reader, depth, title);
    } else if (event == PASSES) {
        const bool some_ran = reader->some_ran; /* An empty suite passes too. The summary tells. */
        test_passes(reader, name);
        reader->some_ran = some_ran;
    } else if (ends_suite && has_failed_child(reader, name)) {
        reader->tallies[NODE].named++; /* The summary counts a test that has subtests. */
    } else {
        failure_await(reader, NODE, name);
    }
}

/* ---- Jest ------------------------------------------------------------------------------------ */

static void jest_file_follow(struct test_reader *reader, enum event event, const char *path)
{
    test_format_open(reader, JEST);
    title_set(reader, 0, path + (strncmp(path, "./", 2) == 0 ? 2 : 0));
    reader->tree = TREE_OF_JEST;
    reader->file_fails = event == FILE_FAILS;
}

static void jest_follow(struct test_reader *reader, enum event event, size_t depth,
                        const char *title)
{
    char name[TEST_NAME_BYTES];

    if (event == PASSES && reader->tree == TREE_OF_JEST) {
        path_make(reader, depth, title, name);
        test_passes(reader, name);
    } else if (event == FAILS && reader->file_fails) {
        const uint64_t named = reader->tallies[JEST].named;
        reader->tree = TREE_AFTER_JEST;
        path_make(reader, 1, title, name);
        failure_await(reader, JEST, name);
        if (title[0] == '\0') /* The summary of tests does not count a file. */
            reader->tallies[JEST].named = named;
    }
}

/* ---- CTest ----------------------------------------------------------------------------------- */

/* With -V, the number of a test precedes each line of its output. Otherwise that output follows its
 * result. */
static void ctest_owner_find(struct test_reader *reader, const char *line)
{
    const size_t digits = strspn(line, "0123456789");

    reader->ctest_number = digits > 0 && line[digits] == ':' ? (uint32_t)strtoul(line, NULL, 10)
                                                             : reader->ctest_latest;
}

static bool is_ctest_failure(const struct test_reader *reader, uint32_t number)
{
    for (uint32_t i = 0; i < reader->ctest_failed_count; i++) {
        if (reader->ctest_failed[i] == number)
            return true;
    }
    return false;
}

static void ctest_fails(struct test_reader *reader, const char *name, const char *line,
                        const char *message)
{
    struct tracked_test *const test = test_fails(reader, CTEST, name);

    reader->ctest_latest = test_count_after(line, "#");
    if (reader->ctest_failed_count < TESTS_FAILED_MAX &&
        !is_ctest_failure(reader, reader->ctest_latest))
        reader->ctest_failed[reader->ctest_failed_count++] = reader->ctest_latest;
    if (test == NULL)
        return;
    reader->tallies[CTEST].named += test->format != CTEST;
    test->format = CTEST; /* Its program may have printed the same name. */
    test->ctest_number = reader->ctest_latest;
    if (test->test.message[0] == '\0')
        test_message_add(test->test.message, message + strspn(message, "."));
}

/* With --repeat, CTest forgives a failure if a retry passes. The test is then no cause of the run's
 * failure, but no evidence of a fix either. */
static void ctest_passes(struct test_reader *reader, const char *name, const char *line)
{
    const uint32_t number = test_count_after(line, "#");
    const uint64_t opened = reader->tallies[CTEST].opened;

    FOR_TESTS (test, reader) {
        if (test->state != TEST_FAILED || test->ctest_number != number || opened == 0 ||
            test->order < opened)
            continue;
        test_discredit(reader, test);
        reader->tallies[CTEST].named -= test->format == CTEST;
        test->state = TEST_FREE;
    }
    test_passes(reader, name);
}

/* Only with -V does CTest show which tests have passed within a program. */
static void ctest_output_follow(struct test_reader *reader, const char *line)
{
    const size_t digits = strspn(line, "0123456789");
    char given[LINE_BYTES], method[LINE_BYTES], name[TEST_NAME_BYTES];

    if (reader->tallies[CTEST].opened == 0 || digits == 0 || strncmp(line + digits, ": ", 2) != 0)
        return;
    const struct row *const row = test_pattern_find(line + digits + 2, given, method);
    if (row == NULL || row->event != PASSES || given[0] == '\0')
        return;
    test_name_make(row->format, given, method, name);
    test_passes(reader, name);
}

/* A failed program that names its own tests is more exact than its name in CTest, unless it has
 * crashed. The output of any other program does not count. */
static void ctest_close(struct test_reader *reader)
{
    const uint64_t opened = reader->tallies[CTEST].opened;

    FOR_TESTS (inner, reader) {
        if (opened == 0 || inner->format == CTEST || inner->order < opened)
            continue;
        if (inner->state != TEST_FAILED || !is_ctest_failure(reader, inner->ctest_number)) {
            inner->state = TEST_FREE;
            continue;
        }
        reader->tallies[CTEST].opened = 0; /* This keeps the other formats. */
        FOR_TESTS (outer, reader) {
            if (outer->format == CTEST && outer->order > opened &&
                outer->ctest_number == inner->ctest_number &&
                strcmp(outer->test.message, "Failed") == 0)
                outer->state = TEST_FREE;
        }
    }
    reader->ctest_failed_count = 0;
}

/* ---- All of them ----------------------------------------------------------------------------- */

/* A line of Node's summary has one count. */
static void node_counts_follow(struct test_reader *reader, const char *line)
{
    const uint64_t failures =
        (uint64_t)test_count_after(line, " fail ") + test_count_after(line, " cancelled ");
    const bool is_first = strstr(line, " pass ") != NULL;

    reader->ends_badly = failures > 0 || (reader->ends_badly && !is_first);
    reader->tallies[NODE].counted += failures;
    reader->ran += test_count_after(line, " pass ") + failures;
    reader->says_none = true;
}

static void counts_follow(struct test_reader *reader, enum format format, const char *line)
{
    const uint64_t failures =
        format == MAVEN
            ? (uint64_t)test_count_after(line, "Failures: ") + test_count_after(line, "Errors: ")
            : test_count_before(line, format == CTEST ? " tests failed" : " failed");
    const uint32_t all = test_count_after(line, "Tests run: ");
    const uint32_t skips =
        test_count_after(line, "Skipped: ") + test_count_before(line, " skipped");

    if (format == CTEST)
        ctest_close(reader);
    if (format != GRADLE) /* Each of its tasks has a summary. */
        test_format_close(reader, format);
    reader->tallies[format].counted += failures;
    reader->ends_badly = failures > 0;
    reader->ran += format == MAVEN ? all - octo_min_u64(all, skips)
                                   : test_count_before(line, " passed") + failures;
    reader->skipped |= skips > 0;
    reader->results.skips += skips;
    reader->says_none = true; /* That counts only if nothing has run. */
    reader->tree = TREE_NONE;
    reader->title_count = 0;
    reader->file_fails = false;
}

static void result_follow(struct test_reader *reader, const struct row *row, const char *line,
                          const char *given, const char *message)
{
    const size_t depth = strspn(line, " ") / 2;
    char name[TEST_NAME_BYTES];

    test_name_make(row->format, given, "", name);
    if (row->format == NODE) {
        node_follow(reader, row->event, depth, given);
    } else if (row->format == JEST) {
        jest_follow(reader, row->event, depth, given);
    } else if (row->format == CTEST && row->event == PASSES) {
        ctest_passes(reader, name, line);
    } else if (row->format == CTEST) {
        ctest_fails(reader, name, line, message);
    } else if (row->event == PASSES) {
        test_passes(reader, name);
    } else if (row->format != VITEST || strstr(name, JOINT) != NULL) {
        failure_await(reader, row->format, name);
    } else { /* The summary of tests does not count a file. */
        const uint64_t named = reader->tallies[VITEST].named;
        failure_await(reader, VITEST, name);
        reader->tallies[VITEST].named = named;
    }
}

static void text_follow(struct test_reader *reader, const char *line)
{
    const size_t indent = strspn(line, " ");

    if (reader->awaited[0] != '\0' && line[indent] != '\0') {
        struct tracked_test *const test = test_find(reader, reader->awaited);
        if (test != NULL && test->test.message[0] == '\0' && (test->format != NODE || indent > 0))
            test_message_add(test->test.message, line);
        reader->awaited[0] = '\0';
    } else if (reader->tree == TREE_OF_JEST && indent >= 2) {
        title_set(reader, indent / 2, line + indent);
    }
}

void test_launcher_line(struct test_reader *reader, const char *line)
{
    char name[LINE_BYTES], message[LINE_BYTES];
    const struct row *const row = test_launcher_find(line, name, message);

    ctest_owner_find(reader, line);
    if (row != NULL && (row->format == CTEST || row->event == IS_PENDING) && name[0] != '\0')
        test_pending_set(reader, name, row->event == IS_PENDING);
    if (row == NULL || row->event == IS_PENDING) {
        ctest_output_follow(reader, line);
        text_follow(reader, line);
        return;
    }
    const enum event event = row->event;
    reader->awaited[0] = '\0';
    test_format_seen(reader, row->format);
    if (row->format == CTEST)
        reader->ctest_latest = 0;
    if (event == PASSES || event == FAILS || event == SUITE_BEGINS)
        result_follow(reader, row, line, name, message);
    else if (event == FILE_PASSES || event == FILE_FAILS)
        jest_file_follow(reader, event, name);
    else if (event == COUNTS && row->format == NODE)
        node_counts_follow(reader, line);
    else if (event == COUNTS)
        counts_follow(reader, row->format, line);
    else if (event == OPENS)
        test_format_open(reader, row->format);
    else if (event == LISTS_FAILURES)
        reader->tree = TREE_AFTER_NODE;
    else if (event == SILENCE && reader->tree == TREE_OF_JEST)
        reader->tree = TREE_AFTER_JEST;
    if (event == CLOSES && row->format == NODE) { /* It has no opening line. */
        reader->tallies[NODE].opened = octo_max_u64(reader->closed, 1);
        reader->tree = TREE_NONE;
    }
    if (event == CLOSES)
        test_format_close(reader, row->format);
    reader->tallies[row->format].has_unnamed |= event == FAILS_UNNAMED;
    reader->skipped |= event == SKIPS;
    reader->results.skips += event == SKIPS;
    reader->says_none |= event == FINDS_NONE || event == FAILS_FOR_NONE;
    reader->fails_for_none |= event == FAILS_FOR_NONE;
}
