/* The reader of scenarios asks here what a user's linked code accepts. sim/engine/ and sim/machine/
 * answer. Private to sim/. */
#ifndef OCTO_SIM_SCENARIO_USER_CODE_H
#define OCTO_SIM_SCENARIO_USER_CODE_H

#include "sim/engine.h"
#include "sim/sim.h"

/* user_engine returns the registered engine with its defaults filled in, or NULL. */
const struct octo_engine *user_engine(void);

/* user_options_fit returns false, and says why, if the options ask for something that the engine
 * does not have or does not claim to survive. */
bool user_options_fit(const struct octo_sim_options *options,
                      char error[OCTO_SCENARIO_ERROR_BYTES]) OCTO_MUST_USE;

/* These are the indexes of tuning.engine_values. user_setting returns the key of one in a scenario,
 * or NULL if the engine has none there. */
enum user_setting {
    SETTING_TUNABLES = 0,
    SETTING_ACTIONS = OCTO_ENGINE_TUNABLES_MAX, /* The value is a mean interval. 0 is off. */
    SETTING_REORDERING = SETTING_ACTIONS + OCTO_ENGINE_ACTIONS_MAX,
    SETTING_AVAILABILITY, /* The value replaces the time that the engine has claimed. */
    SETTING_COUNT,
};
const char *user_setting(uint32_t setting);

/* own_probe_add returns the number of a coverage probe, which it adds if it is new. It returns
 * OCTO_OWN_MARKS_MAX if the name is empty or too long, or if there are too many. */
uint32_t own_probe_add(const char *name);

#endif
