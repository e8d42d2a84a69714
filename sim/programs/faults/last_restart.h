/* With `last-restart`, some seeds restart the nodes once they have passed the final reads
 * (docs/programs/checks.md). That is one decision, and so one line of the plan. Private to
 * sim/programs/. */
#ifndef OCTO_SIM_PROGRAMS_FAULTS_LAST_RESTART_H
#define OCTO_SIM_PROGRAMS_FAULTS_LAST_RESTART_H

#include "sim/sim.h"

struct last_restart {
    bool decided;
    enum octo_fault kind;
    uint32_t left;    /* These nodes have yet to restart, with bit n for node n. */
    uint32_t rescued; /* last_restart_rescues has restarted these. */
};

/* last_restart_next restarts all nodes, or the next one if the scenario does not let them be down
 * together. It returns false if there is nothing more to restart. last_restart_is_over says whether
 * the nodes run again, and have had `settle`. */
bool last_restart_next(struct octo_world *world);
bool last_restart_is_over(const struct octo_world *world);

/* A server may refuse all work after a disk error. If that explains why no node can be read,
 * last_restart_rescues restarts those servers as an operator would, and returns true. It does so
 * once for each, and without a decision. Unless the last restart could stop all nodes together, a
 * call restarts only one. A node of `silent` has not even refused the reads, and gets a warning. */
bool last_restart_rescues(struct octo_world *world, uint32_t silent);

#endif
