/* An index of the lines of a history, for many look-ups. Private to sim/history/. */
#ifndef OCTO_SIM_HISTORY_LINES_H
#define OCTO_SIM_HISTORY_LINES_H

#include "sim/history/read.h"

struct lines {
    const struct history *history;
    uint32_t *ends; /* The caller frees it. It is NULL without memory, and look-ups are slow. */
    uint32_t count;
};

struct lines history_lines_make(const struct history *history);

/* history_lines_find returns the same as history_line. */
uint32_t history_lines_find(const struct lines *lines, uint32_t offset);

#endif
