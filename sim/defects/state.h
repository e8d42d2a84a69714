/* The text of a list of defects. This is pure. Private to sim/. */
#ifndef OCTO_SIM_DEFECTS_STATE_H
#define OCTO_SIM_DEFECTS_STATE_H

#include "sim/defects/list.h"

#define STATE_HEAD "octo-findings "
constexpr uint32_t STATE_ERROR_BYTES = 160;

/* state_read fills an empty list from the text of state_write, also of an earlier release, and
 * changes that text. False: `error` says which line is wrong. Call list_free in either case. */
void state_write(const struct defect_list *list, FILE *out);
char *state_text(const struct defect_list *list); /* The caller frees it. */
[[nodiscard]] bool state_read(struct defect_list *list, char *text, char error[STATE_ERROR_BYTES]);

#endif
