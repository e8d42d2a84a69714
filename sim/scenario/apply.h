/* Builds a scenario from the lines of its file. Private to sim/scenario/. */
#ifndef OCTO_SIM_SCENARIO_APPLY_H
#define OCTO_SIM_SCENARIO_APPLY_H

#include "sim/scenario/table.h"
#include "common/command/command.h"

/* entries_apply sets the scenario from the entries, and reports errors like entries_read. Anything
 * that the file omits gets its default. `own` is the latest entry of the table, or NULL for a
 * built-in scenario. */
bool entries_apply(const struct entries *entries, struct scenario_origin *origin,
                   struct scenario_entry *own, struct octo_scenario *scenario) OCTO_MUST_USE;

/* entry_find returns the entry with this key, which is not in a group, or NULL. */
const struct entry *entry_find(const struct entries *entries, const char *section, const char *key);

/* entry_line returns the line of a key of the section `programs`, or 0 if it is not stated. */
uint32_t entry_line(const struct entries *entries, const char *key);

/* sentence.c. steps_read appends the steps of one entry of `steps`. The number of nodes must be
 * known. is_step_word says whether steps give a word a meaning of their own. */
bool is_step_word(const char *word);
bool steps_read(const struct entries *entries, const struct entry *entry,
                struct octo_sim_options *options) OCTO_MUST_USE;

#endif
