/* This finds the nodes that serve together once faults have begun. Private to sim/programs/.
 *
 * A deposed primary may serve beside its successor for some time, and rightly stop then. So nodes
 * count only if they have exchanged new values, which two primaries do not, or if they have served
 * for so long without any fault that the system must have settled. */
#ifndef OCTO_SIM_PROGRAMS_VERDICT_STREAKS_H
#define OCTO_SIM_PROGRAMS_VERDICT_STREAKS_H

#include "sim/sim.h"
#include "sim/workload/generated/answer.h"

#define STREAK_WRITES_KEPT 32u

/* A set of nodes has bit n for node n. A zeroed struct is empty. */
struct streaks {
    /* A node has passed every probe from the one that ended at `since` to the one that began at
     * `until`. `since` is 0 if its latest probe has failed, or it has stopped taking writes. */
    struct streak {
        octo_time_ns since, until;
        bool wrote;     /* It has taken a write meanwhile. */
        uint32_t peers; /* In their present streaks, one has returned a write of the other. */
    } nodes[OCTO_SIM_NODES_MAX + 1];
    struct streak_write {
        int64_t value;
        octo_time_ns began;
        octo_node_id node;        /* 0: none */
    } writes[STREAK_WRITES_KEPT]; /* the latest acknowledged ones, as a ring */
    uint32_t write_count;
};

/* streaks_note follows each generated operation of the load. It returns the largest set of nodes
 * whose present streaks show that they serve together, which may be empty. */
uint32_t streaks_note(struct octo_world *world, const struct generated_op *op, octo_time_ns began,
                      const struct answer *answer);

#endif
