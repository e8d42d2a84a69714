/* How the reader of scenarios gets the roles of a compose file (docs/programs/compose.md). The
 * translation is in sim/programs/compose/, so that a user's simulator needs no library for JSON.
 * Private to sim/. */
#ifndef OCTO_SIM_SCENARIO_COMPOSE_H
#define OCTO_SIM_SCENARIO_COMPOSE_H

#include "common/command/command.h"

/* This fills the items of `out`, with roles in place of the keys `compose` and `compose-ignore`,
 * and reports errors like entries_read. `folder` is the scenario's, and absolute. *ignored gets the
 * keys that have no effect, or NULL; the caller frees it. */
typedef bool compose_translator(const struct entries *entries, const char *folder,
                                struct entries *out, char **ignored);
void compose_translator_use(compose_translator *translator);

/* compose_folder_use gives the folder of the scenarios that are read until it is called with NULL.
 * "" means that it is lost. Otherwise that is the folder of their file. */
void compose_folder_use(const char *folder);

/* compose_source returns the text of a scenario that has `compose`, as it was before the
 * translation, or else NULL. The caller frees it. octo_scenario_source returns the translated text,
 * with the other in comments. Those are read in its place if compose_folder_use gives a folder,
 * which is how a bundle is verified against today's file. */
char *compose_source(const char *name);

#endif
