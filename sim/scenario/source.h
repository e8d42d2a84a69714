/* Keeps the text of scenario files, so that plans can embed it. Private to sim/scenario/. */
#ifndef OCTO_SIM_SCENARIO_SOURCE_H
#define OCTO_SIM_SCENARIO_SOURCE_H

#include "common/command/command.h"

/* source_keep stores the entries under the scenario's name, and replaces any earlier ones. If
 * memory runs out, nothing is stored under that name. `untranslated` is NULL, or the lines of the
 * scenario while it had `compose`. */
void source_keep(const char *name, const struct entries *entries, const char *untranslated);

/* source_text returns the text of entries. source_untranslated returns the text that source_keep
 * has put into the comments of another. The caller frees both, and each may be NULL. */
char *source_text(const struct entries *entries);
char *source_untranslated(const char *text, size_t size);

#endif
