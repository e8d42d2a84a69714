/* A user's workload, outside of any run. Private to sim/. */
#ifndef OCTO_SIM_DECISIONS_COMMAND_H
#define OCTO_SIM_DECISIONS_COMMAND_H

#include "sim/sim.h"

/* plan_command_generate makes the first command of a new client, by its number. `state` has the
 * tests' `client_bytes`. The user's code may crash, or give a size beyond the capacity. */
void plan_command_generate(const struct octo_machine *machine, uint32_t number, void *state,
                           struct octo_buffer *command);

#endif
