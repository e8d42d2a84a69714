/* What an operator does to a cluster of programs, and the faults of its clients (docs/clusters.md).
 * The world decides when, through `programs_cluster_table`. Private to sim/programs/. */
#ifndef OCTO_SIM_PROGRAMS_CLUSTER_H
#define OCTO_SIM_PROGRAMS_CLUSTER_H

#include "sim/programs/linux/linux.h"
#include "sim/scenario/programs.h"

_Static_assert(PROGRAMS_ACTIONS_MAX <= LINUX_ACTIONS_MAX, "every action has a computer");
_Static_assert(PROGRAMS_CLIENTS_MAX <= NETWORK_CLIENTS_MAX, "every client can be cut off");
_Static_assert(PROGRAMS_NAME_BYTES <= LINUX_HOST_BYTES, "every host name fits");

#define FIRST_ACTION (LINUX_ACTION + 1) /* This is its computer. */

struct action_state {
    uint32_t ppm; /* Seeds draw it at this rate in each window. */
    uint32_t runs, successes;
    octo_node_id target; /* 0: it does not run now */
    bool succeeded;      /* Its command has just exited with status 0. */
};

/* Steps last until they end, and other faults until these times. */
struct client_harms {
    octo_time_ns paused_until, down_until, cut_until;
    bool down;
    bool owed;       /* `client` starts when it is no longer down. */
    uint32_t starts; /* of that command */
};

struct cluster_run {
    uint32_t ppm[PROGRAMS_FAULT_COUNT], counts[PROGRAMS_FAULT_COUNT];
    uint32_t
        taken[OCTO_FAULT_COUNT]; /* The world has counted these for nodes, but clients got them. */
    struct action_state actions[PROGRAMS_ACTIONS_MAX];
    struct client_harms clients[PROGRAMS_CLIENTS_MAX];
    struct programs_step steps[OCTO_SIM_STEPS_MAX]; /* the clients that each step affects now */
    uint32_t erased;                                /* These nodes have lost their disks. */
    uint32_t waiting[2];  /* Steps have yet to roll these nodes back [0], or to upgrade them [1]. */
    octo_node_id rolling; /* This node has been restarted for that, and has not settled. */
    bool rolling_back;    /* The seed has begun a rollback. */
    octo_time_ns busy_at; /* cluster_busy was last true then. */
};

/* ---- cluster.c ------------------------------------------------------------------------------- */

extern const struct octo_engine_cluster programs_cluster_table;

/* cluster_create tells the world the roles, before anything is drawn. cluster_draw draws the rates,
 * and may be called again before the faults begin. cluster_windows returns how many windows the
 * kinds and actions need that the scenario turns on. */
void cluster_create(struct octo_world *world);
void cluster_draw(struct octo_world *world);
uint32_t cluster_windows(const struct octo_world *world);
/* cluster_look is called periodically. cluster_busy says whether an action, an upgrade or a pause
 * of a client is still in progress. */
void cluster_look(struct octo_world *world);
bool cluster_busy(const struct octo_world *world);
/* cluster_count counts a kind as a probe. cluster_missed says whether the scenario turns it on, and
 * it has not occurred. */
void cluster_count(struct octo_world *world, enum programs_fault fault);
bool cluster_missed(const struct octo_world *world, enum programs_fault fault);

/* cluster_result adds to the counts of faults the kinds that only programs have, each under the
 * most similar one. The world's own counts omit them, so that they satisfy no kind that is meant
 * for nodes. */
void cluster_result(const struct octo_world *world, struct octo_sim_result *result);

/* ---- actions.c: `number` counts from 0 ------------------------------------------------------- */

void action_draw(struct octo_world *world, uint64_t bits);
void action_inject(struct octo_world *world, const struct octo_plan_line *line);
/* action_step_target returns the target that a step would have now, or 0 if it has to wait. */
octo_node_id action_step_target(struct octo_world *world, uint32_t step, uint32_t whom);
void action_begin(struct octo_world *world, uint32_t number, octo_node_id target);
/* action_exited returns whether the command has ended, which action_ended then handles. */
bool action_exited(struct octo_world *world, const struct linux_exit *exit);
void action_ended(struct octo_world *world, uint32_t computer);
void actions_node_killed(struct octo_world *world, octo_node_id id);
void actions_look(struct octo_world *world);
bool actions_run(const struct octo_world *world);

/* ---- replacements.c: upgrades, empty disks and spares ---------------------------------------- */

void release_draw(struct octo_world *world, uint64_t bits);
void release_inject(struct octo_world *world, const struct octo_plan_line *line);
/* release_step changes the release of one of these nodes now, and release_look that of the others
 * in turn. */
void release_step(struct octo_world *world, uint32_t nodes, bool upgrades);
void release_look(struct octo_world *world);

/* erase_allowed says whether the budgets let these nodes lose their disks. */
bool erase_allowed(const struct octo_world *world, uint32_t nodes);
void erase_draw(struct octo_world *world, uint64_t bits);
void erase_inject(struct octo_world *world, const struct octo_plan_line *line);
void node_erase(struct octo_world *world, octo_node_id id, octo_time_ns down);

/* spare_start puts a spare into service. spare_stop makes a node a spare with an empty disk. */
void spare_start(struct octo_world *world, octo_node_id id);
void spare_stop(struct octo_world *world, octo_node_id id);

/* ---- client_faults.c: clients count from 0 --------------------------------------------------- */

void client_fault_draw(struct octo_world *world, uint64_t bits);
bool client_fault_hit(struct octo_world *world, enum target_family family, uint64_t bits);
void client_fault_inject(struct octo_world *world, const struct octo_plan_line *line);
/* client_faults_step applies a step that begins to its clients. */
void client_faults_step(struct octo_world *world, uint32_t number);
/* client_faults_look ends the faults whose time is over, and follows changes of the steps. */
void client_faults_look(struct octo_world *world);
void client_faults_heal(struct octo_world *world);
bool client_is_harmed(const struct octo_world *world, uint32_t client);
/* client_start runs the command `client`, as soon as no fault keeps the client down. */
void client_start(struct octo_world *world, uint32_t client);

#endif
