/* The course of a run: set-up, start, faults, recovery and end, and the commands of a scenario.
 * Private to sim/programs/. */
#ifndef OCTO_SIM_PROGRAMS_PHASES_PHASES_H
#define OCTO_SIM_PROGRAMS_PHASES_PHASES_H

#include "sim/programs/linux/linux.h"
#include "sim/programs/phases/census.h"
#include "sim/programs/phases/recovery.h"

struct programs_run;

enum phase {
    PHASE_SETUP,    /* Nodes run `setup`. No fault is injected, and no client runs. */
    PHASE_STARTING, /* The run waits until the cluster serves; see serving_awaited. */
    PHASE_WORK,     /* Clients work, through the faults and then until the cluster has recovered. */
    PHASE_FINAL,    /* The clients of a workload show that it has recovered. */
    PHASE_STOPPING, /* Clients have been asked to end. */
    PHASE_HEALTH,   /* The services have to be healthy again; see supervisor.h. */
    PHASE_CHECK,
    PHASE_DONE,
};

struct phases {
    enum phase current;
    octo_time_ns since;
    octo_time_ns faults_from_ns, faults_to_ns; /* as the scenario counts them */
    octo_time_ns time_ns;                      /* This is `time`, or more: see strategy_draw. */
    octo_time_ns early_ns;      /* Faults last this long before the cluster serves. */
    octo_time_ns awaited_since; /* Its time to do so counts from then. */
    bool start_is_late;         /* The end of the shared start has been put off. */
    bool services_up;    /* All nodes have started and are healthy, and all jobs have ended. */
    bool cluster_set_up; /* The command `setup-cluster` has passed. */
    bool ready;          /* The command `ready` has passed. */
    octo_time_ns recovered_at; /* An operation that began after healing succeeded then. 0: none. */
    octo_time_ns
        outage_ns; /* of the longest fault, if `long-outage` is on and that lasted a minute */
    octo_time_ns rescued_at; /* A keep-alive that the run has waited for fires then, or 0. */
    bool last_check;         /* The nodes have been stopped for their last `check-node`. */
    struct census census;
    struct recovery recovery; /* with `workload` */
};

/* ---- commands.c: the commands of a scenario, from their start to their end ------------------- */

/* The command PROGRAMS_HANGS is `setup` and then `node`, for the control of verdict/hangs.c.
 * command_answers says whether a command gets operations on its input. */
void commands_begin(struct octo_world *world);
bool command_answers(const struct octo_world *world, enum programs_text command);
void command_start(struct octo_world *world, uint32_t computer, enum programs_text command);
/* command_reset prepares a computer for its next command. command_variables writes shell code that
 * exports the variables of a node, or with 0 those of other computers. command_members does so for
 * OCTO_MEMBERS. */
void command_reset(struct octo_world *world, uint32_t computer);
void command_variables(const struct octo_world *world, octo_node_id id, FILE *out);
void command_members(const struct octo_world *world, octo_node_id id, FILE *out);
void commands_item(struct octo_world *world, const struct octo_item *item);
void command_exited(struct octo_world *world, const struct linux_exit *exit);

/* ---- phases.c -------------------------------------------------------------------------------- */

/* work_begin_maybe ends PHASE_SETUP if the nodes are ready. phase_look is called periodically. */
void work_begin_maybe(struct octo_world *world);
void clients_start(struct octo_world *world);
void clients_stop(struct octo_world *world);
bool clients_run(const struct programs_run *run);
void check_passed(struct octo_world *world, enum programs_check check);
void phase_look(struct octo_world *world);
/* healed_at returns when the last fault has ended, in the healing phase. The time to recover counts
 * from then. */
octo_time_ns healed_at(const struct octo_world *world);

/* deadlock_clause keeps the stacks of a computer's threads as evidence, and writes a clause about
 * its deadlock, or "". last_line_clause writes one about its last line, or "". */
const char *deadlock_clause(const struct octo_world *world, uint32_t computer,
                            char text[OCTO_WHY_BYTES]);
const char *last_line_clause(const struct octo_world *world, uint32_t computer,
                             char text[OCTO_WHY_BYTES]);

/* commands_stalled reports a violation of liveness, with the clients' last error. The run goes on
 * until `check` has ended, because that may say what is lost. */
void commands_stalled(struct octo_world *world, const char *why);

/* ---- serving.c: the wait until the cluster serves -------------------------------------------- */

/* serving_awaited says whether the run has PHASE_STARTING. serving_await begins that phase,
 * serving_look is called during it, and serving_begin ends it. */
bool serving_awaited(const struct octo_world *world);
void serving_configure(struct octo_world *world);
void serving_await(struct octo_world *world);
void serving_look(struct octo_world *world);
void serving_ready_exited(struct octo_world *world, const struct linux_exit *exit);
void serving_begin(struct octo_world *world);
/* serving_ready_ended follows serving_ready_exited in an item; both also serve `setup-cluster`.
 * serving_is_prepared says whether only `ready` or a first operation is still awaited. */
void serving_ready_ended(struct octo_world *world);
bool serving_is_prepared(const struct octo_world *world);

/* ---- setup.c: the command `setup-once` ------------------------------------------------------- */

bool setup_prepare(struct programs_cache *cache);
/* setup_combination hashes the number of nodes and the values of `vary`. It never returns 0. */
uint64_t setup_combination(const struct octo_world *world);
/* setup_begin makes the images unless they exist, and ends the run if the command fails. setup_load
 * returns false if it has ended the run. setup_save is for the world that makes them. */
void setup_begin(struct octo_world *world);
bool setup_load(struct octo_world *world, octo_node_id id);
void setup_save(struct octo_world *world, octo_node_id id);

/* ---- shared_start.c -------------------------------------------------------------------------- */

/* start_look follows each item of the engine, and start_item handles ITEM_START_ENDS. */
void start_look(struct octo_world *world);
void start_item(struct octo_world *world, const struct octo_item *item);

#endif
