/* Which flags of octo-sim go together. Private to sim/main/. */
#ifndef OCTO_SIM_MAIN_FLAG_CHECKS_H
#define OCTO_SIM_MAIN_FLAG_CHECKS_H

#include "sim/main/arguments.h"

/* sim_flags_fit checks the arguments as a whole, once the scenario is loaded. `given` has the bits
 * SIM_GIVEN_*. It reports errors like sim_arguments_parse. */
bool sim_flags_fit(const struct sim_program *program, uint32_t given) OCTO_MUST_USE;

/* sim_edit_flags_fit takes its place for --merge and --mark. */
bool sim_edit_flags_fit(const struct sim_program *program, uint32_t given) OCTO_MUST_USE;

/* A user's argument, quoted so that it fits on one line of a message. */
struct sim_quoted {
    char text[72];
};
struct sim_quoted sim_quote(const char *word);

#endif
