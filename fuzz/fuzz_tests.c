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

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static struct test_reader reader;
    const struct test_results *const results = &reader.results;
    char *const text = calloc(1, size + 1);

    octo_assert(text != NULL);
    memset(&reader, 0, sizeof reader);
    reader.results.sought = test_name_digest("b.a");
    lines_read(&reader, data, size);
    test_reader_report(&reader, size > 0 ? memcpy(text, data, size) : text, size);
    free(text);
    test_reader_blame(&reader, "it exits", false);
    for (uint32_t i = 0; i < results->failed_count; i++) {
        const struct failed_test *const test = &results->failed[i];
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
