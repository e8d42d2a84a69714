/* Programs colour what they print to a terminal. Private to sim/programs/. */
#ifndef OCTO_SIM_PROGRAMS_LOGS_CLEAN_LINE_H
#define OCTO_SIM_PROGRAMS_LOGS_CLEAN_LINE_H

#include <stddef.h>

/* line_clean removes the colours, other control characters and trailing spaces from a string of
 * `size` bytes, and returns its new size. */
size_t line_clean(char *text, size_t size);

#endif
