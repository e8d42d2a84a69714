#include "sim/programs/logs/test_patterns.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

#define STEPS_MAX 20000 /* of one match, so that no line takes long */

/* A pattern matches a whole line. `*` is any text, `@` a word, `%` a number and `~` any spaces.
 * `{}` encloses the name of a test, and `<>` a message or, for unittest, the name of a method.
 * `^word*` ends a pattern with a word in any case, and a backslash makes the next byte plain. The
 * first row that matches applies. */
static const struct row rows[] = {
    {GO, BEGINS, "~=== RUN ~{@}"},
    {GO, RESUMES, "~=== CONT ~{@}"},
    {GO, SPEAKS, "~=== NAME ~{@}"},
    {GO, SUSPENDS, "~=== PAUSE ~{@}"},
    {GO, FAILS, "*--- FAIL: {@} (*s)"},
    {GO, PASSES, "*--- PASS: {@} (*s)"},
    {GO, SKIPS, "*--- SKIP: {@} (*s)"},
    {GO, RESUMES, "  {Test@} (%*s)"}, /* after a timeout */
    {GO, SAYS, " ~<@.go:%:*>"},
    {GO, NOISE, " ~Error Trace: *"},
    {GO, NOISE, " ~/@.go:%"},
    {GO, NOISE, " ~Test: ~Test@"},
    {GO, PANICS_IN_TEST, "<panic: *> [recovered*]"},
    {GO, PANICS, "<panic: *>"},
    {GO, PANICS, "<fatal error: *>"},
    {GO, FINDS_NONE, "testing: warning: no tests to run"},
    {GO, BINARY_PASSES, "~PASS"},
    {GO, BINARY_FAILS, "FAIL"},
    {GO, FAILS_UNNAMED, "FAIL ~@ [@ failed]"},

    {LIBTEST, OPENS, "running % test*"},
    {LIBTEST, COUNTS, "test result: *. % passed; % failed*"},
    {LIBTEST, PASSES, "test {@ - *(line %)} ... ok"}, /* These five are of doc tests. */
    {LIBTEST, PASSES, "test {@ - *(line %)} - should panic ... ok"},
    {LIBTEST, FAILS, "test {@ - *(line %)}* ... FAILED*"},
    {LIBTEST, SKIPS, "test {@ - *(line %)}* ... ignored*"},
    {LIBTEST, SPEAKS, "---- {@ - *(line %)} stdout ----"},
    {LIBTEST, PASSES, "test {@}* ... ok"},
    {LIBTEST, FAILS, "test {@} ... FAILED*"},
    {LIBTEST, FAILS, "test {@} - should panic ... FAILED*"},
    {LIBTEST, FAILS, "{@} --- FAILED"},
    {LIBTEST, SKIPS, "test {@}* ... ignored*"},
    {LIBTEST, BEGINS, "test {@} ... <Error: *>"},
    {LIBTEST, BEGINS, "test {@} ...*"}, /* Its output comes before its result. */
    {LIBTEST, RESUMES, "test {@ - *(line %)}* ...*"},
    {LIBTEST, SPEAKS, "---- {@} stdout ----"},
    {LIBTEST, THREAD_PANICS, "thread '{*}' *<panicked at *>"},
    {LIBTEST, SAYS, "<Error: *>"},
    {LIBTEST, SAYS, "note: <test did not panic*>"},
    {LIBTEST, SILENCE, "failures:"},
    {LIBTEST, FAILS, "FAILED"},

    {PYTEST, OPENS, "=@ test session starts =@"},
    {PYTEST, SHOWS_PASSES, "=@ PASSES =@"},
    {PYTEST, SILENCE, "=@ short test summary info =@"},
    {PYTEST, PART_FAILS, "SUBFAILED* {@.py::@[*]} - <*>"},
    {PYTEST, PART_FAILS, "SUBFAILED* {@.py::@} - <*>"},
    {PYTEST, PART_FAILS, "SUBFAILED* {@.py::*}"},
    {PYTEST, FAILS, "FAILED {@::@[*]} - <*>"},
    {PYTEST, FAILS, "FAILED {@::@} - <*>"},
    {PYTEST, FAILS, "FAILED {@::*}"},
    {PYTEST, FAILS, "ERROR {@.py::@[*]} - <*>"},
    {PYTEST, FAILS, "ERROR {@.py::@} - <*>"},
    {PYTEST, FAILS, "ERROR {@.py::*}"},
    {PYTEST, FAILS, "{@.py::*} FAILED*"},
    {PYTEST, FAILS_UNNAMED, "ERROR @.py"},
    {PYTEST, FAILS_UNNAMED, "ERROR @.py - *"},
    {PYTEST, PASSES, "PASSED {@::*}"},
    {PYTEST, PASSES, "{@.py::*} PASSED*"},
    {PYTEST, PASSES, "[gw%] [*] PASSED {*}"},
    {PYTEST, SPEAKS, "_@ ERROR at @ of {*} _@"},
    {PYTEST, SPEAKS, "_@ {*} _@"},
    {PYTEST, SAYS, "E   ~<*>"},
    {PYTEST, FINDS_NONE, "*no tests ran in %.%s*"},
    {PYTEST, COUNTS, "*% passed* in %.%s*"},
    {PYTEST, COUNTS, "*% failed* in %.%s*"},
    {PYTEST, COUNTS, "*% skipped* in %.%s*"},
    {PYTEST, FINDS_NONE, "*% deselected* in %.%s*"},

    {UNITTEST, FAILS, "FAIL: <@> ({@})*"},
    {UNITTEST, FAILS, "ERROR: <test@> ({@})*"},
    {UNITTEST, FAILS, "ERROR: <setUp@> ({@})"},
    {UNITTEST, FAILS, "ERROR: <tearDown@> ({@})"},
    {UNITTEST, FAILS, "UNEXPECTED SUCCESS: <@> ({@})"},
    {UNITTEST, PASSES, "<@> ({@.@}) ... ok"},
    {UNITTEST, SKIPS, "<@> ({@.@}) ... skipped *"},
    {UNITTEST, SKIPS, "<@> ({@.@}) ... expected failure"},
    {UNITTEST, BEGINS, "<@> ({@.@}) ...*"},
    {UNITTEST, BEGINS, "<test@> ({@.@})"}, /* Its docstring follows. */
    {UNITTEST, PASSES, "* ... ok"},
    {UNITTEST, SKIPS, "* ... skipped *"},
    {UNITTEST, SKIPS, "* ... expected failure"},
    {UNITTEST, PASSES, "ok"}, /* also of libtest */
    {UNITTEST, TRACEBACK, "Traceback (most recent call last):"},
    {UNITTEST, COUNTS_ALL, "Ran % test* in %.%s"},
    {UNITTEST, COUNTS_SKIPS, "OK (*=%)"},
    {UNITTEST, COUNTS_SKIPS, "FAILED (*=%)"},

    {GTEST, BEGINS, "[ RUN      ] {@}"},
    {GTEST, PASSES, "*[       OK ] {@} (% ms)"},
    {GTEST, SKIPS, "*[  SKIPPED ] {@} (% ms)"},
    {GTEST, FAILS, "*[  FAILED  ] {@.@}, where *"},
    {GTEST, FAILS, "*[  FAILED  ] {@.@} (% ms)"},
    {GTEST, FAILS, "[  FAILED  ] {@.@}"},
    {GTEST, FAILS_UNNAMED, "[  FAILED  ] @: SetUpTestSuite*"},
    {GTEST, BINARY_FAILS, "[  FAILED  ] % test*"},
    {GTEST, PANICS, "==%==ERROR: <@Sanitizer: *>"},
    {GTEST, SAYS, "<*: Failure>"},
    {GTEST, FINDS_NONE, "[  PASSED  ] 0 tests."},
    {GTEST, SOME_RAN, "[  PASSED  ] % test*"},

    {TAP, SILENCE, "~not ok* #~^todo*"},
    {TAP, SILENCE, "~ok * #~^todo*"},
    {TAP, SILENCE, "~ok * # EXPECTED FAILURE*"},
    {TAP, SKIPS, "~ok {@}* #~^skip*"},
    {TAP, FAILS, "~not ok % - {*} # *"},
    {TAP, FAILS, "~not ok % - {*}"},
    {TAP, FAILS, "~not ok % {*}"},
    {TAP, FAILS, "~not ok {%}"},
    {TAP, FAILS, "~not ok - {*}"},
    {TAP, FAILS_UNNAMED, "~not ok"},
    {TAP, FAILS_UNNAMED, "~not ok *"},
    {TAP, PASSES, "~ok % - {*} # *"},
    {TAP, PASSES, "~ok % - {*}"},
    {TAP, PASSES, "~ok % {*}"},
    {TAP, PASSES, "~ok {%}"},
    {TAP, PASSES, "~ok - {*}"},
    {TAP, FINDS_NONE, "1..0"},
    {TAP, FINDS_NONE, "1..0 # *"},
    {TAP, PLANS, "1..%"},
    {TAP, PLANS, "1..% #*"},
    {TAP, PLANS, "TAP version %"},
    {TAP, FAILS_UNNAMED, "Bail out!*"},
    {TAP, SILENCE, "~# Subtest*"},
    {TAP, SAYS, "~#~<*>"},
    {TAP, SAYS, " ~message: <*>"},
    {TAP, SAYS, " ~error: <*>"},
};

static const struct row launcher_rows[] = {
    {NODE, SKIPS, "~﹣ *"},
    {NODE, PASSES, "~✔ {*} (%.%ms)"},
    {NODE, PASSES, "~✔ {*} (%ms)"},
    {NODE, FAILS, "~✖ {*} (%.%ms)"},
    {NODE, FAILS, "~✖ {*} (%ms)"},
    {NODE, FAILS, "~✖ {*} (%.%ms) # EXPECTED FAILURE*"},
    {NODE, FAILS, "~✖ {*} (%ms) # EXPECTED FAILURE*"},
    {NODE, SKIPS, "~✔ * # EXPECTED FAILURE*"}, /* It has failed, so it shows no fix. */
    {NODE, SUITE_BEGINS, "~▶ {*}"},
    {NODE, COUNTS, "ℹ pass %"},
    {NODE, COUNTS, "ℹ fail %"},
    {NODE, COUNTS, "ℹ cancelled %"},
    {NODE, CLOSES, "ℹ duration_ms @"},
    {NODE, LISTS_FAILURES, "✖ failing tests:"},

    {VITEST, OPENS, " RUN  v%.%*"},
    {VITEST, PASSES, " ✓ {* \\> *} %ms"},
    {VITEST, PASSES, " ✓ {* \\> *}"},
    {VITEST, FAILS, " FAIL  {* \\> *}"},
    {VITEST, FAILS, " FAIL  {*} [ * ]"},
    {VITEST, COUNTS, "      Tests  * (%)"},
    {VITEST, FAILS_UNNAMED, "     Errors  % error*"},
    {VITEST, FAILS_FOR_NONE, "No test files found, exiting with code %"},

    {JEST, OPENS, "  console.@"},
    {JEST, FILE_PASSES, "~PASS ~{*.@} (%* s*)"},
    {JEST, FILE_PASSES, "~PASS ~{*.@}"},
    {JEST, FILE_FAILS, "~FAIL ~{*.@} (%* s*)"},
    {JEST, FILE_FAILS, "~FAIL ~{*.@}"},
    {JEST, PASSES, "  ~✓ {*} (% ms)"},
    {JEST, PASSES, "  ~✓ {*} (%.% s)"},
    {JEST, PASSES, "  ~✓ {*}"},
    {JEST, NOISE, "  ~✕ *"},
    {JEST, NOISE, "  ~○ *"},
    {JEST, NOISE, "  ~✎ *"},
    {JEST, SILENCE, "  ● Console"},
    {JEST, SILENCE, "  ●  *"},
    {JEST, FAILS, "  ● Test suite failed to run"},
    {JEST, FAILS, "  ● {*}"},
    {JEST, COUNTS, "Tests: ~*% total"},
    {JEST, FAILS_FOR_NONE, "No tests found, exiting with code %"},

    {LIBTEST, IS_PENDING, "test {@} has been running for over % seconds"},

    {CTEST, OPENS, "Test project *"},
    {CTEST, IS_PENDING, " ~Start ~%: {*}"},
    {CTEST, PASSES, "*Test ~#%: {*} ..@ ~Passed ~%.% sec"},
    {CTEST, SKIPS, "*Test ~#%: {*} ..@Skipped ~%.% sec"},
    {CTEST, SKIPS, "*Test ~#%: {*} ..@Not Run (Disabled) ~%.% sec"},
    {CTEST, FAILS, "*Test ~#%: {*} ..<*>\\*\\*\\*Exception: ~%.% sec"}, /* of most signals */
    {CTEST, FAILS, "*Test ~#%: {*} ..@\\*\\*\\*<*>~%.% sec"},
    {CTEST, FAILS, "*Test ~#%: {*} ..@\\*\\*\\*<Failed  *>"}, /* It quotes patterns, one a line. */
    {CTEST, COUNTS, "%\\% tests passed*"},
    {CTEST, FAILS_FOR_NONE, "No tests were found!!!"},

    {MAVEN, OPENS, "[INFO]  T E S T S"},
    {MAVEN, NOISE, "[@] Tests run: *Time elapsed*"},
    {MAVEN, COUNTS, "[@] Tests run: %, Failures: %, Errors: %, Skipped: %*"},
    {MAVEN, FAILS, "[ERROR] {*} -- Time elapsed: * \\<\\<\\< @!"},
    {MAVEN, FAILS, "[ERROR] {*}  Time elapsed: * \\<\\<\\< @!"},
    {MAVEN, FINDS_NONE, "[INFO] No tests to run."},
    {MAVEN, SKIPS, "[INFO] Tests are skipped."},
    {MAVEN, FAILS_FOR_NONE, "[ERROR] Failed to execute goal *: No tests *were executed!*"},

    {GRADLE, FINDS_NONE, "\\> Task *:test NO-SOURCE"},
    {GRADLE, SKIPS, "\\> Task *:test UP-TO-DATE"},
    {GRADLE, SKIPS, "\\> Task *:test SKIPPED"},
    {GRADLE, FAILS_FOR_NONE, "\\> No tests found for given includes: *"},
    {GRADLE, OPENS, "\\> Task :*"},
    {GRADLE, FAILS, "{@* \\> *} FAILED"},
    {GRADLE, COUNTS, "% test* completed, % failed*"},
    {GRADLE, CLOSES, "BUILD @ in %*"},
};

struct match {
    const char *marks[4]; /* the places of { } < >, or NULL */
    int steps;
};

static size_t wildcard_most(char wildcard, const char *text)
{
    return wildcard == '*'   ? strlen(text)
           : wildcard == '@' ? strcspn(text, " ")
                             : strspn(text, "0123456789");
}

/* Most lines match nothing, so this spares the attempts that would fail at their first byte. */
static bool may_follow(char next, char letter)
{
    return next == letter || next == '{' || next == '}' || next == '<' || next == '>' ||
           next == '\\' || next == '~' || next == '*' || next == '@' ||
           (next == '%' && letter >= '0' && letter <= '9');
}

/* `*` takes as little as it can, and the other wildcards as much. */
static bool matches(const char *pattern, const char *text, struct match *match)
{
    static const char marks[] = "{}<>";

    for (; *pattern != '\0' && strchr("*@%", *pattern) == NULL; pattern++) {
        const char *const mark = strchr(marks, *pattern);
        if (mark != NULL)
            match->marks[mark - marks] = text;
        else if (*pattern == '~')
            text += strspn(text, " ");
        else if (*pattern == '^')
            return strncasecmp(text, pattern + 1, strcspn(pattern + 1, "*")) == 0;
        else if (*(pattern += *pattern == '\\') != *text++)
            return false;
    }
    if (*pattern == '\0')
        return *text == '\0';
    const size_t most = wildcard_most(*pattern, text);
    for (size_t i = 0; i < most + (*pattern == '*') && match->steps < STEPS_MAX; i++) {
        const char *const rest = text + (*pattern == '*' ? i : most - i);
        if (!may_follow(pattern[1], *rest))
            continue;
        match->steps++;
        if (matches(pattern + 1, rest, match))
            return true;
    }
    return false;
}

static void part_copy(const char *const *marks, char part[LINE_BYTES])
{
    (void)snprintf(part, LINE_BYTES, "%.*s", marks[0] != NULL ? (int)(marks[1] - marks[0]) : 0,
                   marks[0] != NULL ? marks[0] : "");
}

static const struct row *row_find(const struct row *row, size_t count, const char *line,
                                  char name[LINE_BYTES], char message[LINE_BYTES])
{
    for (const struct row *const end = row + count; row < end; row++) {
        struct match match = {.steps = 0};
        if (!matches(row->pattern, line, &match))
            continue;
        part_copy(match.marks, name);
        part_copy(match.marks + 2, message);
        return row;
    }
    return NULL;
}

const struct row *test_pattern_find(const char *line, char name[LINE_BYTES],
                                    char message[LINE_BYTES])
{
    return row_find(rows, sizeof rows / sizeof rows[0], line, name, message);
}

const struct row *test_launcher_find(const char *line, char name[LINE_BYTES],
                                     char message[LINE_BYTES])
{
    return row_find(launcher_rows, sizeof launcher_rows / sizeof launcher_rows[0], line, name,
                    message);
}
