/* The run of --try, in which the scenario has no faults, and its time does not end by itself.
 * Private to sim/programs/.
 *
 *     start --> each function once --> each action once --> restart each node --> the usual end
 *
 * With `concurrency`, the second stage ends with a pair of operations that overlap. Without a
 * workload, the programs work for a moment instead of that stage. The trial tells its course in
 * lines of the trace, of the kind "try". All functions accept any world. */
#ifndef OCTO_SIM_PROGRAMS_CLIENTS_TRIAL_H
#define OCTO_SIM_PROGRAMS_CLIENTS_TRIAL_H

#include "sim/programs/linux/linux.h"
#include "sim/workload/generated/answer.h"

#define TRIAL_SHOWN_MAX 64u

struct trial {
    enum { TRIAL_WORKS = 0, TRIAL_ACTS, TRIAL_RESTARTS, TRIAL_OVER } stage;
    octo_time_ns since; /* of its latest progress */

    uint32_t done;     /* places in the order of functions */
    uint32_t setbacks; /* of the next one */
    octo_time_ns due;
    int64_t values, written; /* the latest that it has used, and of a register the present one */
    octo_node_id asked;      /* 0: the node that has served first */
    uint32_t unpaired, owed; /* So many operations of the pair have not begun, and not ended. */

    uint32_t acted;      /* the set of actions that have succeeded */
    uint32_t action;     /* the latest that has begun, */
    octo_node_id target; /* and its node */
    bool acting;         /* Its end has not been noted. */
    uint32_t failures;   /* of that action */

    octo_node_id restarted;       /* the latest, or 0 */
    uint32_t incarnation;         /* that it had before */
    uint32_t listened, listening; /* sets of nodes: ever, and since their restart */

    uint64_t shown[TRIAL_SHOWN_MAX]; /* hashes of the outcomes that have been shown */
    uint32_t shown_count;
    struct trial_tail *tails; /* for each computer, in the arena */
};

/* trial_bytes returns what trial_create takes of the arena. False: that is exhausted. */
size_t trial_bytes(const struct octo_sim_options *options);
bool trial_create(struct octo_world *world);

/* trial_look is called periodically. */
void trial_look(struct octo_world *world);

/* trial_actions_look, of trial_actions.c, returns true once each action has succeeded. */
bool trial_actions_look(struct octo_world *world, struct trial *trial);

/* In a trial, these replace the generator: trial_due returns when the next operation is due, or
 * OCTO_NEVER. trial_next returns it, for a client whose process is at the node `present`, or 0.
 * trial_ended follows its end. */
octo_time_ns trial_due(const struct octo_world *world);
struct generated_op trial_next(struct octo_world *world, octo_node_id present);
void trial_ended(struct octo_world *world, const struct generated_op *op,
                 const struct answer *answer);

/* These follow each clean line of a computer, a line of `client` about an operation, the end of a
 * generated operation, and a new listener. */
void trial_line(struct octo_world *world, uint32_t computer, const char *text);
void trial_printed(struct octo_world *world, uint32_t computer, const char *text);
void trial_answered(struct octo_world *world, uint32_t computer, const struct generated_op *op,
                    const struct answer *answer);
void trial_listens(struct octo_world *world, uint32_t computer, const char *address);

/* trial_tails_write writes the last lines of each program, indented. The world may have been
 * destroyed. */
void trial_tails_write(const struct octo_world *world, FILE *out);

#endif
