/* The text of a scenario, as plans embed it. Private to sim/. */
#ifndef OCTO_SIM_SCENARIO_SOURCE_H
#define OCTO_SIM_SCENARIO_SOURCE_H

#include "common/command/command.h"

#include <stdio.h>

/* source_text returns the text of entries. `untranslated` is NULL, or the lines of the scenario
 * while it had `compose`, which become comments. source_untranslated returns those lines of a text.
 * They are read in its place if the compose file's folder is known, which is how a bundle is
 * verified against today's file. The caller frees both results, and each may be NULL. */
char *source_text(const struct entries *entries, const char *untranslated);
char *source_untranslated(const char *text, size_t size);

/* source_scalar_write writes a value of YAML, in quotes if it needs them. */
void source_scalar_write(const char *value, FILE *file);

#endif
