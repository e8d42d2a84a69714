/* The writer of JUnit XML. It keeps to junit-10.xsd, by which Jenkins's xUnit plugin validates a
 * report; GitLab reads a subset of that. Any text may be given. Private to sim/. */
#ifndef OCTO_SIM_FORMATS_JUNIT_H
#define OCTO_SIM_FORMATS_JUNIT_H

#include "sim/formats/buffer.h"

#include <stdint.h>

enum junit_outcome { JUNIT_PASSED, JUNIT_FAILURE, JUNIT_ERROR, JUNIT_SKIPPED, JUNIT_OUTCOMES };

/* The schema has no attribute for a source line, so that belongs into `body`. */
struct junit_test {
    const char *name; /* GitLab drops a test with the name of an earlier one of its suite. */
    enum junit_outcome outcome;
    const char *type;    /* of a failure or an error; may be NULL */
    const char *message; /* unless it has passed */
    const char *body;    /* NULL: the message, or nothing if it has passed */
    uint64_t wall_ns;
};

/* Set `program`, and zero the rest. */
struct junit_report {
    const char *program;
    uint64_t counts[JUNIT_OUTCOMES];
    struct buffer suites;
};

/* Set `report` and `name`, and zero the rest. */
struct junit_suite {
    struct junit_report *report;
    const char *name;
    uint64_t counts[JUNIT_OUTCOMES];
    struct buffer properties, tests;
};

void junit_test_add(struct junit_suite *suite, const struct junit_test *test);
void junit_property_add(struct junit_suite *suite, const char *name, const char *value);

/* junit_suite_end adds a suite to its report, unless it has no test, and releases it. `began_ms`
 * counts from 1970, and is 0 if it is not known. */
void junit_suite_end(struct junit_suite *suite, int64_t began_ms, uint64_t wall_ns);

/* junit_report_end writes a report, and releases it. */
void junit_report_end(struct junit_report *report, uint64_t wall_ns, FILE *out);

#endif
