/* What scenarios of files say, for plans that take it along. Private to sim/scenario/. */
#ifndef OCTO_SIM_SCENARIO_SOURCE_H
#define OCTO_SIM_SCENARIO_SOURCE_H

#include "common/command/command.h"

/* source_keep remembers the entries under the scenario's name, in place of what it had. Without
 * memory it forgets them. */
void source_keep(const char *name, const struct entries *entries);

#endif
