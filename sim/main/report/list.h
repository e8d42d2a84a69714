/* A line of a short report: a label, and items that continue on further lines. Private to sim/main/
 * and sim/farm/. */
#ifndef OCTO_SIM_MAIN_REPORT_LIST_H
#define OCTO_SIM_MAIN_REPORT_LIST_H

#include <stdint.h>
#include <stdio.h>

#define SIM_LIST_INDENT 12 /* the column of the first item */

struct sim_list {
    FILE *out;
    const char *label;
    uint32_t lines_max; /* Items beyond these lines are only counted. 0: there is no limit. */
    uint32_t lines, omitted;
    int column;
};

/* sim_list_add takes an item of less than 256 bytes. A list without any prints nothing. */
void sim_list_add(struct sim_list *list, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
void sim_list_end(const struct sim_list *list);

#endif
