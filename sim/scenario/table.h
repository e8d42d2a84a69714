/* The scenarios that this process has read from files and plans. Private to sim/.
 *
 * Options are copied by value, to worlds, recordings and other processes, and nobody frees them.
 * So this table owns the rest of their scenario, and they refer to it by its number. Reading only
 * appends to it: an entry is constant once it has been read, and lasts as the process does. */
#ifndef OCTO_SIM_SCENARIO_TABLE_H
#define OCTO_SIM_SCENARIO_TABLE_H

#include "sim/scenario.h"

/* These indexes of tuning.engine_values hold numbers from 1, or 0 for none. They differ between
 * processes, so they must reach no decision. */
#define SCENARIO_NUMBER  (OCTO_SIM_ENGINE_VALUES - 1)
#define PLAN_RATE_NUMBER (OCTO_SIM_ENGINE_VALUES - 2) /* See sim/plan/rate.c. */

struct scenario_entry {
    char *file; /* its path, as it was given */
    char *text; /* as of octo_scenario_source; NULL: it is invalid, or memory was exhausted */
    char name[OCTO_SCENARIO_NAME_BYTES];
    enum octo_sim_host host;
    struct programs *programs; /* or NULL */
    bool derived;              /* It shares its texts with an earlier entry. */
};

/* scenario_entry_of returns NULL for the options of no scenario, or of a built-in one.
 * scenario_entry_named returns the latest entry with a text for this path, or NULL. */
const struct scenario_entry *scenario_entry_of(const struct octo_sim_options *options);
const struct scenario_entry *scenario_entry_named(const char *file);

/* scenario_table_size is also the number of the latest entry. scenario_table_cut frees those after
 * the first `size`, none of which may have been run or have had its images read. */
uint64_t scenario_table_size(void);
void scenario_table_cut(uint64_t size);

/* scenario_entry_add appends an entry, or returns NULL if memory is exhausted. scenario_entry_end
 * completes the latest, and takes `text`. `scenario` is NULL if it is invalid. */
struct scenario_entry *scenario_entry_add(const char *file) OCTO_MUST_USE;
void scenario_entry_end(struct octo_scenario *scenario, char *text);

/* ---- Reading (scenario.c) -------------------------------------------------------------------- */

/* What a scenario depends on besides its text. A zeroed one is for a scenario that stands alone. */
struct scenario_origin {
    const struct environment *environment; /* of --env, or NULL */
    enum scenario_use {
        USE_ALONE = 0,
        USE_IN_PLAN, /* The plan's reader completes it, and then calls programs_seal. */
        USE_SKIMMED, /* Likewise, but the plan will not run, so its programs need not be there. */
    } use;
    /* The folder of its compose file. "" means that it is lost, and NULL that of the scenario. */
    const char *compose_folder;
    struct bundle *bundle; /* Its programs get their files from this. NULL: from the host */
    char *bundle_path;
    bool is_old; /* It is inside a plan with rules up to 6; see entries_migrate. */
    bool packed; /* The plan is the bundle's own. */
    bool taken;  /* The scenario now owns the bundle and its path. */
};

/* These are octo_scenario_load and octo_scenario_read for any origin. */
bool scenario_load(const char *name, struct scenario_origin *origin, struct octo_scenario *scenario,
                   char error[OCTO_SCENARIO_ERROR_BYTES]) OCTO_MUST_USE;
bool scenario_read(const char *name, const char *text, size_t size, struct scenario_origin *origin,
                   struct octo_scenario *scenario,
                   char error[OCTO_SCENARIO_ERROR_BYTES]) OCTO_MUST_USE;

#endif
