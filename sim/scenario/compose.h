/* How the reader of scenarios gets the roles of a compose file (docs/programs/containers.md). The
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

#endif
