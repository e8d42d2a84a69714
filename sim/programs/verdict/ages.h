/* The findings of stores and banks name no lost element. These find the write that a crash has
 * taken, and add its age to the evidence. They add nothing if they cannot tell. Private to
 * sim/programs/verdict/. */
#ifndef OCTO_SIM_PROGRAMS_VERDICT_AGES_H
#define OCTO_SIM_PROGRAMS_VERDICT_AGES_H

#include "sim/history/finding.h"
#include "sim/history/read.h"
#include "sim/sim.h"

/* The finding has at least two citations. */
void ages_explain_store(struct octo_world *world, const struct history *history,
                        const struct octo_ops_finding *finding);
/* The operation `reader` is a final read with a wrong balance. */
void ages_explain_bank(struct octo_world *world, const struct history *history, uint32_t reader);

#endif
