#include "sim/programs/logs/test_runner.h"

#include "sim/programs/logs/test_table.h"

#include <fnmatch.h>
#include <stdio.h>

static bool is_like(const char *text, const char *pattern)
{
    return fnmatch(pattern, text, FNM_EXTMATCH) == 0;
}

static bool has_node_filter(const char *text)
{
    return strstr(text, "--test-name-pattern") != NULL ||
           strstr(text, "--test-skip-pattern") != NULL || strstr(text, "--test-only") != NULL;
}

/* Only with the letters that Octo adds does pytest's short summary list every failure. */
void known_runner_begin(struct known_runner *runner, char *const *words)
{
    bool is_pytest = false;

    for (size_t i = 0; words[i] != NULL; i++) {
        const bool is_module = i > 0 && strcmp(words[i - 1], "-m") == 0;
        is_pytest |= is_like(words[i], "?(*/)pytest");
        runner->filters |= has_node_filter(words[i]);
        if (is_pytest && is_like(words[i], "-?(v)r*fEp"))
            runner->format = PYTEST;
        else if (is_module && strcmp(words[i], "unittest") == 0 && runner->format == 0)
            runner->format = UNITTEST;
        else if (strcmp(words[i], "-test.paniconexit0") == 0)
            runner->format = GO;
    }
}

/* Node 24 reports a file in which the filter matches no test as a passed test with its path. */
static void node_follow(struct known_runner *runner, struct test_reader *reader, const char *whole)
{
    char line[LINE_BYTES], name[LINE_BYTES], message[LINE_BYTES];

    (void)snprintf(line, sizeof line, "%.*s", (int)test_start_size(whole, sizeof line - 1), whole);
    const struct row *row = test_launcher_find(line, name, message);
    if (row == NULL)
        row = test_pattern_find(line, name, message);
    if (row == NULL || row->event != PASSES)
        return;
    if ((row->format == NODE || row->format == TAP) && line[0] != ' ' &&
        strchr(name, ' ') == NULL && is_like(name, "*.?([cm])[jt]s")) {
        runner->idle_files++;
        reader->some_ran = runner->some_ran_before;
    } else {
        runner->names_a_test = true;
    }
}

void known_runner_line(struct known_runner *runner, struct test_reader *reader, const char *line)
{
    runner->filters |= line[0] == '>' && has_node_filter(line); /* npm prints its script. */
    if (runner->filters)
        node_follow(runner, reader, line);
    runner->some_ran_before = reader->some_ran;
    if (runner->format == PYTEST && line[0] == '=' &&
        strstr(line, "= short test summary info =") != NULL) {
        memset(&runner->summary, 0, sizeof runner->summary);
        runner->has_summary = true;
    } else if (runner->has_summary) {
        (void)test_reader_line(&runner->summary, line);
    }
}

/* A test may run pytest too, but the last summary is that of the command. */
static void summary_take(struct test_reader *summary, struct test_reader *reader)
{
    FOR_TESTS (test, reader) {
        const struct tracked_test *const listed = test_find(summary, test->test.name);
        if (listed == NULL || listed->state != TEST_FAILED)
            test->state = TEST_FREE;
    }
    FOR_TESTS (listed, summary) { /* Quoted failures may have taken its place. */
        if (listed->state == TEST_FAILED && listed->format == PYTEST)
            (void)test_fails(reader, PYTEST, listed->test.name);
    }
    reader->tallies[PYTEST] = summary->tallies[PYTEST];
}

void known_runner_end(struct known_runner *runner, struct test_reader *reader, bool succeeded)
{
    const enum format own = (enum format)runner->format;

    if (succeeded && runner->idle_files > 0 && !runner->names_a_test) {
        reader->ran -= octo_min_u64(reader->ran, runner->idle_files);
        reader->says_none = true;
    }
    /* A plugin may replace the runner's output with another format, such as TAP. */
    if (own == 0 || (own == PYTEST ? runner->summary.closed : reader->tallies[own].since) == 0)
        return;
    test_draft_end(reader);
    /* Python may write what a test has printed after unittest's summary, so its status decides. */
    for (enum format format = GO; format < REPORT; format++) {
        if (format != own || (own == UNITTEST && succeeded))
            test_format_forget(reader, format);
    }
    if (own == PYTEST)
        summary_take(&runner->summary, reader);
}
