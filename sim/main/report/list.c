#include "sim/main/report/list.h"

#include <stdarg.h>
#include <string.h>

#define COLUMNS 100

void sim_list_add(struct sim_list *list, const char *format, ...)
{
    char item[256];
    va_list values;

    va_start(values, format);
    (void)vsnprintf(item, sizeof item, format, values);
    va_end(values);
    const bool wraps = list->lines > 0 && list->column + 3 + (int)strlen(item) > COLUMNS;
    if (list->omitted > 0 || (wraps && list->lines == list->lines_max)) {
        list->omitted++;
        return;
    }
    if (list->lines == 0)
        list->column = fprintf(list->out, "  %-*s", SIM_LIST_INDENT - 2, list->label);
    else if (wraps)
        list->column = fprintf(list->out, ",\n%*s", SIM_LIST_INDENT, "") - 2;
    else
        list->column += fprintf(list->out, ", ");
    list->lines += list->lines == 0 || wraps;
    list->column += fprintf(list->out, "%s", item);
}

void sim_list_end(const struct sim_list *list)
{
    if (list->omitted > 0)
        fprintf(list->out, ",\n%*sand %u more, which --counters lists", SIM_LIST_INDENT, "",
                list->omitted);
    if (list->lines > 0)
        fputc('\n', list->out);
}
