/* The offsets at which lines end, and a binary search in them. */
#include "sim/history/lines.h"
#include "sim/base/arrays.h"

#include <stdlib.h>
#include <string.h>

struct lines history_lines_make(const struct history *history)
{
    struct lines lines = {.history = history};
    const char *const end = history->text + history->size;

    for (const char *at = history->text; (at = memchr(at, '\n', (size_t)(end - at))) != NULL; at++)
        lines.count++;
    lines.ends = malloc((lines.count + (size_t)1) * sizeof *lines.ends);
    lines.count = 0;
    if (lines.ends == NULL)
        return lines;
    for (const char *at = history->text; (at = memchr(at, '\n', (size_t)(end - at))) != NULL; at++)
        lines.ends[lines.count++] = (uint32_t)(at - history->text);
    return lines;
}

uint32_t history_lines_find(const struct lines *lines, uint32_t offset)
{
    uint32_t at = 0;

    if (lines->ends == NULL)
        return history_line(lines->history, offset);
    BINARY_SEARCH(at, lines->count, lines->ends[at] >= offset);
    return at + 1;
}
