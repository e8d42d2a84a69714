/* This warns of a crash test whose `check-node` passes because it does not get the promises
 * (docs/programs/crash-tests.md). It changes no run. Private to sim/programs/. */
#ifndef OCTO_SIM_PROGRAMS_VERDICT_PROMISES_H
#define OCTO_SIM_PROGRAMS_VERDICT_PROMISES_H

#include "sim/scenario/programs.h"

/* Each set has bit n if the command `node` has done that on node n within `time`. */
struct promises {
    uint32_t printed, ended;
    uint32_t healed_lines[OCTO_SIM_NODES_MAX + 1]; /* It has printed so many after the faults. */
};

/* These follow a line, a line that lacks its newline, and the end of the last process. They accept
 * any computer. */
void promises_line(struct octo_world *world, uint32_t computer);
void promises_unfinished(struct octo_world *world, uint32_t computer);
void promises_end(struct octo_world *world, uint32_t computer);

/* promises_warn precedes the last check of a node. */
void promises_warn(struct octo_world *world, octo_node_id id);

#endif
