/* The previous release of a user's state machine, under the same guard as the current one. */
#ifndef OCTO_SIM_MACHINE_PREVIOUS_H
#define OCTO_SIM_MACHINE_PREVIOUS_H

#include "sim/world/world.h"

/* previous_unfit returns why the registered previous release cannot be upgraded to `machine`, or
 * NULL if it can, or if there is none. */
const char *previous_unfit(const struct octo_machine *machine);

/* previous_guarded returns the previous release as a node has to call it. There must be one. */
struct octo_machine previous_guarded(void);

/* previous_explain adds a hint to a verdict that a difference between the releases may explain. */
void previous_explain(const struct octo_world *world, struct octo_verdict *verdict);

#endif
