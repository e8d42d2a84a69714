/* Finds a replica that uses far more memory than one that was restored from its snapshot. Both hold
 * the same logical state, so the difference is a leak or garbage. Private to guard.c.
 *
 * It is reported only at the end of a run without another failure, so it changes no run. */
#ifndef OCTO_SIM_MACHINE_GROWTH_H
#define OCTO_SIM_MACHINE_GROWTH_H

#include "sim/sim.h"

/* The memory in use on a node at an event. */
struct growth_sample {
    uint64_t event;
    octo_node_id node;
    uint32_t bytes;
};

/* The pair with the largest excess. If it is zeroed, there is none. */
struct growth {
    struct growth_sample writer, restored;
};

void growth_note(struct growth *growth, struct growth_sample writer, struct growth_sample restored);

/* growth_judge turns the verdict of a finished run into a failure if there is such a pair. */
void growth_judge(const struct growth *growth, uint64_t event, struct octo_verdict *verdict);

#endif
