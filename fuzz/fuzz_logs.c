/* The output of a program, as the simulator looks for its fatal line. A control character ends a
 * line, and its code gives the time until the next. */
#include "fuzz/replay.h"
#include "sim/programs/logs/fatal_line.h"
#include "sim/programs/logs/wrappers.h"

#include <stdlib.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct fatal_line fatal = {.at = 0};
    struct wrappers wrappers = {};
    char name[FATAL_NAME_BYTES];
    octo_time_ns now = 0;

    for (size_t from = 0, to = 0; from < size; from = ++to) {
        while (to < size && data[to] >= ' ')
            to++;
        char *const line = strndup((const char *)data + from, to - from);
        octo_assert(line != NULL);
        if (line[0] != '\0')
            fatal_line_follow(&fatal, wrappers_remove(&wrappers, line), now);
        free(line);
        octo_assert(fatal.line.message <= strlen(fatal.line.text));
        fatal_line_name(&fatal, name);
        octo_assert(name[0] != '\0' && strpbrk(name, "0123456789;") == NULL);
        now += to < size ? (uint64_t)4 << data[to] : 0;
    }
    return 0;
}

void fuzz_seeds(const char *directory)
{
    static const char sample[] =
        "{\"level\":\"fatal\",\"msg\":\"no \\\"log\\\"\",\"error\":\"open /a: not found\"}\x1f"
        "level=error msg=\"a gap\" err=EOF\x1f"
        "F0102 15:04:05.000001 7 log.cc:12] Check failed: a < b (1 vs. 2)\x1f"
        "7:M 02 Jan 2024 15:04:05.001 # ==> a.c:1 'x' is not true\x1f"
        "12:00 [main] ERROR a.B - Exiting\njava.io.IOException: The epoch, f is old\n at a.B\x1f"
        "thread 'main' panicked at src/log.rs:2:5:\ntorn entry\n"
        "panic: runtime error: index out of range [3]\nstore/log.(*Log).at(0x1)\n";

    seed_put(directory, "sample", (const uint8_t *)sample, sizeof sample - 1);
}
