/* Which kinds of fault the runs of a scenario can have. Private to sim/. */
#ifndef OCTO_SIM_SCENARIO_EXPECTED_H
#define OCTO_SIM_SCENARIO_EXPECTED_H

#include "sim/sim.h"

/* fault_has_computers says whether so many nodes, with the scenario's clients, suffice for a kind.
 */
bool fault_has_computers(const struct octo_sim_options *options, uint32_t nodes,
                         enum octo_fault fault);

/* fault_is_expected says whether a search of programs should have a kind sooner or later. */
bool fault_is_expected(const struct octo_sim_options *options, enum octo_fault fault);

#endif
