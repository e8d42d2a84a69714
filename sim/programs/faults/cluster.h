/* What an operator does to a cluster of programs, and the faults of its clients
 * (docs/programs/clusters.md). Only the injector begins any of it. Private to sim/programs/. */
#ifndef OCTO_SIM_PROGRAMS_FAULTS_CLUSTER_H
#define OCTO_SIM_PROGRAMS_FAULTS_CLUSTER_H

#include "sim/programs/faults/injector.h"
#include "sim/programs/faults/last_restart.h"
#include "sim/programs/faults/reference.h"
#include "sim/programs/linux/linux.h"

static_assert(PROGRAMS_ACTIONS_MAX <= LINUX_ACTIONS_MAX, "every action has a computer");
static_assert(PROGRAMS_CLIENTS_MAX <= NETWORK_CLIENTS_MAX, "every client can be cut off");
static_assert(PROGRAMS_NAME_BYTES <= LINUX_HOST_BYTES, "every host name fits");

#define ACTION_FAILURE_BYTES 256u

struct action_state {
    uint32_t ppm; /* Seeds draw it at this rate in each window. */
    uint32_t runs, successes;
    octo_node_id target;                /* 0: it does not run now */
    bool succeeded;                     /* Its command has just exited with status 0. */
    char failure[ACTION_FAILURE_BYTES]; /* why its latest run has failed, as a sentence */
};

/* Steps last until they end, and other faults until these times. */
struct client_harms {
    octo_time_ns paused_until, down_until, cut_until;
    bool down;
    bool pending;    /* `client` starts when it is no longer down. */
    uint32_t starts; /* of that command */
};

struct cluster_run {
    uint32_t ppm[PROGRAMS_FAULT_COUNT], counts[PROGRAMS_FAULT_COUNT];
    uint32_t
        taken[OCTO_FAULT_COUNT]; /* The world has counted these for nodes, but clients got them. */
    struct action_state actions[PROGRAMS_ACTIONS_MAX];
    struct client_harms clients[PROGRAMS_CLIENTS_MAX];
    struct held_clients {
        uint64_t clients, from_clients;
    } held[OCTO_SIM_STEPS_MAX];        /* the clients that each step affects now */
    uint32_t erased;                   /* These nodes have lost their disks. */
    uint32_t to_upgrade, to_roll_back; /* Steps have yet to change these nodes. */
    octo_node_id rolling;   /* This node has been restarted for that, and has not settled. */
    octo_time_ns busy_at;   /* cluster_busy was last true then. */
    octo_time_ns outage_ns; /* of the longest fault that lasted a minute, if `long-outage` is on */
    bool services_up;       /* All nodes have started and are healthy, and all jobs have ended. */
    bool last_check;        /* The nodes have been stopped for their last `check-node`. */
    bool unplugs;           /* The power fails for a final check at this moment. */
    struct last_restart last_restart;
    struct reference reference;
    struct link_faults links[OCTO_SIM_NODES_MAX + 1][OCTO_SIM_NODES_MAX + 1];
    struct step_run steps[OCTO_SIM_STEPS_MAX];
};

/* ---- cluster.c ------------------------------------------------------------------------------- */

/* cluster_create tells the world the roles, before anything is drawn. cluster_draw draws the rates,
 * and may be called again before the faults begin. cluster_windows returns how many windows the
 * kinds and actions need that the scenario turns on. */
void cluster_create(struct octo_world *world);
void cluster_draw(struct octo_world *world);
uint32_t cluster_windows(const struct octo_world *world);
/* cluster_look is called periodically. cluster_busy says whether an action, an upgrade, a fault
 * of a client or the restart by a supervisor is still in progress. */
void cluster_look(struct octo_world *world);
bool cluster_busy(const struct octo_world *world);
/* nodes_are_back says whether all nodes in service work, and the cluster is not busy. healed_at
 * returns when the last fault has ended, in the healing phase. Recovery counts from then. */
bool nodes_are_back(const struct octo_world *world);
octo_time_ns healed_at(const struct octo_world *world);
/* cluster_count counts a kind as a probe. cluster_lacks says whether the scenario turns it on, and
 * it has not occurred. */
void cluster_count(struct octo_world *world, enum programs_fault fault);
static inline bool cluster_lacks(const struct octo_world *world,
                                 const struct programs_cluster *scenario,
                                 const struct cluster_run *run, enum programs_fault fault)
{
    return scenario->faults[fault].kind == OCTO_SIM_KIND_ON && !plan_calm(world) &&
           !world_leaves_out(world, fault_rows[programs_fault_kind(fault)].in_class) &&
           run->counts[fault] < (fault == PROGRAMS_CLIENT_CRASH
                                     ? world_required(world, OCTO_FAULT_CLIENT_CRASH)
                                     : 1);
}

/* cluster_result adds to the counts of faults the kinds that only programs have, each under the
 * most similar one. The world's own counts omit them, so that they satisfy no kind that is meant
 * for nodes. */
void cluster_result(const struct octo_world *world, struct octo_sim_result *result);

/* ---- actions.c: `number` counts from 0 ------------------------------------------------------- */

/* action_targets returns those of `nodes`, or with 0 of its usual targets, that an action can have
 * now. With `budgeted`, it heeds `stop-budget`, and waits for all other actions. */
uint32_t action_targets(const struct octo_world *world, uint32_t number, uint32_t nodes,
                        bool budgeted);
/* --try and the reference run try each action of actions_to_try, which has bit n for action n. One
 * may suit only some nodes. So action_next_target returns the target after the one on which it has
 * `failed`, or with 0 the first, and action_is_hopeless says whether it has failed on all. */
uint32_t actions_to_try(const struct octo_world *world);
octo_node_id action_next_target(const struct octo_world *world, uint32_t targets,
                                octo_node_id failed);
bool action_is_hopeless(const struct octo_world *world, uint32_t number, uint32_t failures);
void action_begin(struct octo_world *world, uint32_t number, octo_node_id target);
/* action_exited returns whether the command has ended, which action_ended then handles. */
bool action_exited(struct octo_world *world, const struct linux_exit *exit);
void action_ended(struct octo_world *world, uint32_t computer);
void actions_node_killed(struct octo_world *world, octo_node_id id);
void actions_look(struct octo_world *world);
bool actions_run(const struct octo_world *world);

/* ---- replacements.c: upgrades, empty disks and spares ---------------------------------------- */

/* release_may_change says whether a node has settled, and `stop-budget` lets it restart. */
bool release_may_change(const struct octo_world *world, octo_node_id id);
void release_change(struct octo_world *world, octo_node_id id, bool upgrades, octo_time_ns down);
/* release_roll changes the release of one of these nodes now, and release_look that of the others
 * in turn. */
void release_roll(struct octo_world *world, uint32_t nodes, bool upgrades);
void release_look(struct octo_world *world);

/* erase_allowed says whether the budgets let these nodes lose their disks. */
bool erase_allowed(const struct octo_world *world, uint32_t nodes);
void node_erase(struct octo_world *world, octo_node_id id, octo_time_ns down);

/* spare_start puts a spare into service. spare_stop makes a node a spare with an empty disk. */
void spare_start(struct octo_world *world, octo_node_id id);
void spare_stop(struct octo_world *world, octo_node_id id);

/* ---- clients.c: clients count from 0 --------------------------------------------------------- */

/* client_can_suffer says whether a client exists, works and has no fault. clients_exposed returns
 * the set of those that hold a lock or, if none does, have an operation in flight. */
bool client_can_suffer(const struct octo_world *world, uint32_t client);
uint64_t clients_exposed(const struct octo_world *world);
/* client_fault_kind returns what a fault that hits a client counts as. */
enum programs_fault client_fault_kind(const struct fault *fault);
void client_fault_apply(struct octo_world *world, const struct fault *injected);
/* clients_hold is steps_hold for the clients of a step. client_faults_look has to follow. */
void clients_hold(struct octo_world *world, uint32_t number);
/* client_faults_look ends the faults whose time is over, and follows changes of the steps. */
void client_faults_look(struct octo_world *world);
void client_faults_heal(struct octo_world *world);
bool client_is_harmed(const struct octo_world *world, uint32_t client);
/* client_start runs the command `client`, as soon as no fault keeps the client down. */
void client_start(struct octo_world *world, uint32_t client);

/* ---- damage.c -------------------------------------------------------------------------------- */

extern const struct octo_engine_storage programs_storage;
/* damage_allowed says whether these nodes may lose data, besides those that have. */
bool damage_allowed(const struct octo_world *world, uint32_t nodes);
/* damage_draw is fault_inject for rot whose sector is open. damage_obstacle returns why a step
 * cannot damage these nodes now, or NULL. damage_apply returns false if it has found no data. */
const char *damage_draw(struct octo_world *world, const struct fault *fault);
const char *damage_obstacle(struct octo_world *world, uint32_t number, uint32_t whom);
bool damage_apply(struct octo_world *world, const struct fault *fault);

#endif
