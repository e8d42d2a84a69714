#include "sim/formats/junit.h"

#include "sim/formats/markup.h"

#include <inttypes.h>
#include <stdlib.h>
#include <time.h>

static void time_write(FILE *out, uint64_t wall_ns)
{
    fputs(" time=\"", out);
    markup_seconds(out, wall_ns);
    fputc('"', out);
}

static uint64_t tests_count(const uint64_t counts[JUNIT_OUTCOMES])
{
    return counts[JUNIT_PASSED] + counts[JUNIT_FAILURE] + counts[JUNIT_ERROR] +
           counts[JUNIT_SKIPPED];
}

static void head_write(FILE *out, const char *name, const uint64_t counts[JUNIT_OUTCOMES],
                       uint64_t wall_ns)
{
    markup_attribute(out, "name", name);
    fprintf(out, " tests=\"%" PRIu64 "\" failures=\"%" PRIu64 "\" errors=\"%" PRIu64 "\"",
            tests_count(counts), counts[JUNIT_FAILURE], counts[JUNIT_ERROR]);
    time_write(out, wall_ns);
}

void junit_test_add(struct junit_suite *suite, const struct junit_test *test)
{
    static const char *const tags[JUNIT_OUTCOMES] = {"system-out", "failure", "error", "skipped"};
    FILE *const out = buffer_file(&suite->tests);

    suite->counts[test->outcome]++;
    fprintf(out, "    <testcase classname=\"%s.", suite->report->program);
    markup_write(out, suite->name);
    fputc('"', out);
    markup_attribute(out, "name", test->name);
    time_write(out, test->wall_ns);
    if (test->outcome == JUNIT_PASSED && test->body == nullptr) {
        fputs("/>\n", out);
        return;
    }
    fprintf(out, ">\n      <%s", tags[test->outcome]);
    if (test->type != nullptr && (test->outcome == JUNIT_FAILURE || test->outcome == JUNIT_ERROR))
        markup_attribute(out, "type", test->type);
    if (test->outcome != JUNIT_PASSED)
        markup_attribute(out, "message", test->message);
    fputc('>', out);
    markup_write(out, test->body != nullptr ? test->body : test->message);
    fprintf(out, "</%s>\n    </testcase>\n", tags[test->outcome]);
}

void junit_property_add(struct junit_suite *suite, const char *name, const char *value)
{
    FILE *const out = buffer_file(&suite->properties);

    fputs("      <property", out);
    markup_attribute(out, "name", name);
    markup_attribute(out, "value", value);
    fputs("/>\n", out);
}

void junit_suite_end(struct junit_suite *suite, int64_t began_ms, uint64_t wall_ns)
{
    char *const properties = buffer_take(&suite->properties);
    char *const tests = buffer_take(&suite->tests);
    FILE *const out = buffer_file(&suite->report->suites);
    char stamp[32];
    struct tm parts;

    if (tests_count(suite->counts) > 0) {
        fputs("  <testsuite", out);
        head_write(out, suite->name, suite->counts, wall_ns);
        fprintf(out, " skipped=\"%" PRIu64 "\"", suite->counts[JUNIT_SKIPPED]);
        if (began_ms != 0 && gmtime_r(&(time_t){began_ms / 1000}, &parts) != nullptr &&
            strftime(stamp, sizeof stamp, "%Y-%m-%dT%H:%M:%S", &parts) > 0)
            markup_attribute(out, "timestamp", stamp);
        fputs(">\n", out);
        if (properties[0] != '\0')
            fprintf(out, "    <properties>\n%s    </properties>\n", properties);
        fprintf(out, "%s  </testsuite>\n", tests);
    }
    for (enum junit_outcome outcome = 0; outcome < JUNIT_OUTCOMES; outcome++)
        suite->report->counts[outcome] += suite->counts[outcome];
    free(properties);
    free(tests);
}

void junit_report_end(struct junit_report *report, uint64_t wall_ns, FILE *out)
{
    char *const suites = buffer_take(&report->suites);

    fputs("<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n<testsuites", out);
    head_write(out, report->program, report->counts, wall_ns);
    fprintf(out, ">\n%s</testsuites>\n", suites);
    free(suites);
}
