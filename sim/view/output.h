/* The lines that programs and servers print. Private to sim/view/. */
#ifndef OCTO_SIM_VIEW_OUTPUT_H
#define OCTO_SIM_VIEW_OUTPUT_H

#include "sim/base/log_lines.h"
#include "sim/view/model.h"

#define OUTPUT_BYTES 512u

/* output_take handles a line `log`. It returns false if memory is exhausted. */
bool output_take(struct view *view, const struct parts *parts, uint32_t line);

/* output_brief writes what such a line quotes, without the logger's time, thread and package. */
void output_brief(struct parts parts, char brief[OUTPUT_BYTES]);

#endif
