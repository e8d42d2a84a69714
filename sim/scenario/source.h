/* Keeps the text of scenario files, so that plans can embed it. Private to sim/scenario/. */
#ifndef OCTO_SIM_SCENARIO_SOURCE_H
#define OCTO_SIM_SCENARIO_SOURCE_H

#include "common/command/command.h"

/* source_keep stores the entries under the scenario's name, and replaces any earlier ones. If
 * memory runs out, nothing is stored under that name. */
void source_keep(const char *name, const struct entries *entries);

#endif
