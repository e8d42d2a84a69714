/* The reference run, and its step runs (sim/results/steps.h). Private to sim/programs/.
 *
 *     reference run   fill --> each action --> restart one node of each role --> the usual end
 *                       |           |                    |
 *     step run          +-----------+--------------------+--> the fault
 *                       --> the node returns --> that action again --> restart it --> the usual end
 *
 * All that it does is recorded, so its plan replays without this. */
#ifndef OCTO_SIM_PROGRAMS_FAULTS_REFERENCE_H
#define OCTO_SIM_PROGRAMS_FAULTS_REFERENCE_H

#include "sim/results/steps.h"
#include "sim/world/world.h"

/* Faults may occur for so much longer than `time`. The run ends them when it is done. */
constexpr octo_time_ns REFERENCE_OVERTIME_NS = 3600 * OCTO_SECOND;

/* A set of actions has bit n for action n, and a set of nodes bit n for node n. */
struct reference {
    enum { REFERENCE_FILLS = 0, REFERENCE_ACTS, REFERENCE_RESTARTS, REFERENCE_ENDS } stage;
    octo_time_ns due;   /* of its next look */
    octo_time_ns since; /* It has last been busy then. */

    uint32_t actions;    /* that are still to succeed */
    uint32_t attempts;   /* of the latest action; 0: none has begun, or it is over */
    uint32_t action;     /* the latest, */
    uint32_t successes;  /* its successes before that attempt, */
    octo_node_id target; /* and its node; 0: no action has begun */

    uint32_t nodes;       /* that are still to be restarted */
    octo_node_id awaited; /* This node has had a fault or a restart, and is not back; or 0. */
    uint32_t incarnation; /* It has to leave this one, unless that is 0. */
    bool awaits_service;  /* An operation has to succeed after its start. */

    bool has_struck; /* The step run has had its fault. */
};

/* ---- reference.c ---- */

/* reference_draw takes the faults out of the swarm configuration of a reference run. reference_tick
 * is called every 100 ms during the faults, and reference_item for each item WHAT_AIMED. */
void reference_draw(struct octo_world *world);
void reference_tick(struct octo_world *world);
void reference_item(struct octo_world *world);

/* reference_is_in_schedule says whether the scenario's `to` still allows faults, and
 * reference_may_stop whether the scenario lets seeds stop a node with a kind of fault now.
 * reference_struck follows the fault of a step run, during its system call. */
bool reference_is_in_schedule(const struct octo_world *world);
bool reference_may_stop(const struct octo_world *world, octo_node_id id, enum octo_fault kind);
void reference_struck(struct octo_world *world, octo_node_id id, enum step_fault fault);

/* ---- reference_steps.c: members of struct world_injector ---- */

uint32_t reference_step_faults(struct fs_volume *volume, const struct fs_site *site);
bool reference_step_cuts_power(struct fs_volume *volume, const struct fs_site *site);

#endif
