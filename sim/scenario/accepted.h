/* The readers of scenarios and plans ask here what the world accepts. sim/faults/ answers. Private
 * to sim/. */
#ifndef OCTO_SIM_SCENARIO_ACCEPTED_H
#define OCTO_SIM_SCENARIO_ACCEPTED_H

#include "sim/sim.h"

/* tuning_ok returns true if every value is within its limits. */
bool tuning_ok(const struct octo_sim_tuning *tuning);
/* swarm_has_rate returns true if the kind has a rate of its own, which a scenario may set. */
bool swarm_has_rate(enum octo_fault fault);
/* fault_is_permanent returns true if the kind is a permanent fault. */
bool fault_is_permanent(enum octo_fault fault);

#endif
