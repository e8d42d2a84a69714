/* The output of a test runner, and the same bytes as its report in JUnit's XML. */
#include "fuzz/replay.h"
#include "sim/programs/logs/test_lines.h"

#include <stdlib.h>

static void lines_read(struct test_reader *reader, const uint8_t *data, size_t size)
{
    for (size_t from = 0, to = 0; from < size; from = ++to) {
        while (to < size && data[to] >= ' ')
            to++;
        char *const line = strndup((const char *)data + from, to - from);
        octo_assert(line != NULL);
        if (to < size)
            (void)test_reader_line(reader, line);
        else
            test_reader_unfinished(reader, line);
        free(line);
    }
}

/* The result must not depend on the pieces in which a report arrives. */
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static struct test_reader readers[2];
    static struct test_report reports[2];

    memset(&readers[0], 0, sizeof readers[0]);
    memset(reports, 0, sizeof reports);
    readers[0].results.sought = test_name_digest("b.a");
    lines_read(&readers[0], data, size);
    readers[1] = readers[0];
    test_reader_report(&readers[0], &reports[0], (const char *)data, size);
    for (size_t i = 0; i < size; i++)
        test_reader_report(&readers[1], &reports[1], (const char *)data + i, 1);
    for (size_t i = 0; i < 2; i++)
        test_reader_blame(&readers[i], "it exits", false);
    const struct test_results *const results = &readers[0].results;
    octo_assert(results->failed_count == readers[1].results.failed_count);
    octo_assert(results->names_passes == readers[1].results.names_passes);
    octo_assert(results->sought_passed == readers[1].results.sought_passed);
    for (uint32_t i = 0; i < results->failed_count; i++) {
        const struct failed_test *const test = &results->failed[i];
        octo_assert(strcmp(test->name, readers[1].results.failed[i].name) == 0);
        octo_assert(strlen(test->name) < sizeof test->name);
        octo_assert(strpbrk(test->name, ";\"\\\n") == NULL);
        octo_assert(strlen(test->message) < sizeof test->message);
    }
    return 0;
}

void fuzz_seeds(const char *directory)
{
    static const char output[] =
        "=== RUN   TestA\n    a.go:4: got 1\n--- FAIL: TestA (0.00s)\nFAIL\n"
        "▶ a\n  ✖ b (1.5ms)\n✖ a (2ms)\nℹ fail 1\nℹ duration_ms 3\n✖ failing tests:\n✖ b (1ms)\n  "
        "x\n"
        "FAIL ./a.js\n  a\n    ✓ c (1 ms)\n  ● a › b\n\n    x\nTests: 1 failed, 2 total\n"
        "Test project /a\n1/1 Test #1: a ...***Failed 0.1 sec\nnot ok 1 - b\n"
        "0% tests passed, 1 tests failed out of 1\nSUBFAILED(i=1) a.py::b - x\n";
    static const char report[] =
        "<?xml version=\"1.0\"?><!-- a --><testsuite><testcase name='a' classname=\"b\"/>"
        "<testcase name=\"c&#10;&#x41;\"><failure "
        "message=\"&lt;1&gt;\"><![CDATA[<error>]]></failure>"
        "</testcase><testcase name=\"d\"><skipped/></testcase></testsuite>";

    seed_put(directory, "output", (const uint8_t *)output, sizeof output - 1);
    seed_put(directory, "report", (const uint8_t *)report, sizeof report - 1);
}
