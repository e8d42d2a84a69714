/* The moves of members and the rotations of their keys, and what their steps need of steps.c.
 * Private to the operator. */
#ifndef OCTO_SIM_OCTO_SERVER_OPERATOR_MOVES_H
#define OCTO_SIM_OCTO_SERVER_OPERATOR_MOVES_H

#include "sim/octo/server/operator/state.h"

/* ---- steps.c --------------------------------------------------------------------------------- */

enum progress {
    PROGRESS_WAITS = 1,
    PROGRESS_DONE,
    PROGRESS_ABANDONED, /* The rest of the procedure would exceed the fault budget. */
};

/* step_ask sends a command to its machine, or to the leader if it names none. */
enum progress step_ask(struct octo_world *world, struct procedure *procedure,
                       struct command command);

/* procedure_start begins the operator's procedure, once that has its steps. */
void procedure_start(struct octo_world *world, struct procedure *procedure);

static inline bool step_succeeded(const struct procedure *procedure)
{
    return procedure->answered && procedure->answer.ok;
}

/* ---- procedures.c ---------------------------------------------------------------------------- */

/* rotation_plan lists the steps that give one member another key, if the cluster allows that. */
void rotation_plan(struct octo_world *world, struct procedure *procedure);

/* ---- reloads.c ------------------------------------------------------------------------------- */

/* reloads_create decides whether the run has reloads. If so, reloads_decide may make a member
 * reload in a window, and may begin a rotation if no procedure runs. */
void reloads_create(struct octo_world *world);
void reloads_decide(struct octo_world *world, uint64_t window);

/* These run STEP_REKEY and STEP_AWAIT_REJECTION. */
enum progress rekey(struct octo_world *world, struct procedure *procedure, octo_node_id machine);
enum progress rejection_await(struct octo_world *world, octo_node_id machine);

/* ---- moves.c --------------------------------------------------------------------------------- */

/* move_first_decide may begin a run's first move. The restarts alone would make moves too rare. */
void move_first_decide(struct octo_world *world, uint64_t window);

/* move_decide returns true if the procedure moves this machine, and then chooses its address.
 * move_continues returns true if one of the decisions after DECIDE_MOVES adds to that move. */
bool move_decide(struct octo_world *world, struct procedure *procedure, octo_node_id machine);
bool move_continues(struct octo_world *world, const struct procedure *procedure,
                    enum operator_decision how);

/* move_step_run runs one of STEP_MOVE .. STEP_OLD_ENDS. */
enum progress move_step_run(struct octo_world *world, struct procedure *procedure,
                            struct step step);

/* moves_restored finds the members whose address in a restored log is wrong. */
void moves_restored(struct octo_world *world, const struct procedure *procedure);

/* unrecorded_note observes the effect LOG. */
void unrecorded_note(struct octo_world *world, octo_node_id machine,
                     const struct octo_server_effect *effect);

/* dial_judge judges the answer to "dial". */
void dial_judge(struct octo_world *world, const struct request *request);

/* move_judge judges a change that a leader has just appended. */
void move_judge(struct octo_world *world, const struct request *request);

/* move_obsoletes returns true if the machine has moved away from an address in some settings.
 * move_misleads returns true if a machine may dial another one elsewhere, although its settings or
 * its log have the right address. */
bool move_obsoletes(struct octo_world *world, octo_node_id machine, const char *address);
bool move_misleads(struct octo_world *world, octo_node_id machine, octo_node_id other);

/* machine_moving returns the machine that is changing its address or its key, or 0. */
static inline octo_node_id machine_moving(const struct octo_world *world)
{
    const struct procedure *procedure = &operator_of(world)->procedure;

    return procedure_runs(procedure) ? procedure->moving : 0;
}

static inline bool machine_astray(const struct octo_world *world, octo_node_id machine)
{
    return (operator_of(world)->astray >> machine & 1) != 0;
}

#endif
