/* From the lines of a scenario's file to the scenario. Private to sim/scenario/. */
#ifndef OCTO_SIM_SCENARIO_APPLY_H
#define OCTO_SIM_SCENARIO_APPLY_H

#include "sim/scenario.h"
#include "common/command/command.h"

/* entries_apply sets the scenario from the entries; false as entries_read. The scenario is
 * complete: what the file leaves out has its default. */
bool entries_apply(const struct entries *entries, struct octo_scenario *scenario) OCTO_MUST_USE;

/* keys.c. scenario_key_apply sets what one entry says, unless it is a step. */
struct apply;
bool scenario_key_apply(const struct apply *apply) OCTO_MUST_USE;

/* require.c. require_read sets how often something has to come about, in a run or in many: `what`
 * is as struct octo_scenario_sum has it. require_name: the name of that; NULL: there is no more. */
const char *require_name(uint32_t what);
bool require_read(const struct entries *entries, const struct entry *entry, uint32_t what,
                  struct octo_scenario *scenario) OCTO_MUST_USE;

/* sentence.c. steps_read appends what an entry of `steps` says. The number of nodes is known. */
bool steps_read(const struct entries *entries, const struct entry *entry,
                struct octo_sim_options *options) OCTO_MUST_USE;

#endif
