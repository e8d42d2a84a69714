/* What several kinds of test share to make operations, and to end them. Private to sim/programs/.
 */
#ifndef OCTO_SIM_PROGRAMS_CLIENTS_CLIENTS_H
#define OCTO_SIM_PROGRAMS_CLIENTS_CLIENTS_H

#include "sim/programs/clients/trial.h"
#include "sim/programs/faults/faults.h"
#include "sim/workload/generated/callers.h"
#include "sim/workload/generated/op_lines.h"

/* How the calls of one function have gone wrong. */
struct adapter_function {
    uint32_t exits;                /* Its process has exited in so many of them, */
    bool exits_without_fault;      /* one of which came before any fault. */
    char error[ANSWER_TEXT_BYTES]; /* the latest, or "" */
};

struct client_side {
    bool planned; /* `lines` replaces the operations of the seed. */
    struct op_lines lines;
    struct callers callers;
    struct answer answer; /* the latest that an adapter has printed */
    struct adapter_function functions[FUNCTION_COUNT];
    struct trial trial;
};

/* ---- clients.c: the end of the clients' work ---- */

bool clients_run(const struct programs_run *run);
void clients_stop(struct octo_world *world);
/* clients_look is the hook `look` of a kind whose operations Octo does not generate. It waits for
 * progress after the faults, and then stops the clients. */
void clients_look(struct octo_world *world);
/* commands_stalled reports a violation of liveness, with the clients' last error. The run goes on
 * until `check` has ended, because that may say what is lost. */
void commands_stalled(struct octo_world *world, const char *why);

/* ---- adapter.c: the commands that take generated operations on their input ---- */

/* adapter_create finds the operations of a plan, and draws `callers`. adapter_moved is the hook
 * `moved`. */
void adapter_create(struct octo_world *world);
void adapter_moved(struct octo_world *world);
/* adapter_backoff counts a setback, and returns the pause that follows it: at most `most`. */
octo_time_ns adapter_backoff(uint32_t *setbacks, octo_time_ns most);
/* adapter_history_add adds an operation of a client to the history: its completion, or without an
 * answer its invocation. `value` replaces that of the answer, unless it is NULL. Each slot is
 * a process of the history. */
void adapter_history_add(struct octo_world *world, uint32_t number, const struct generated_op *op,
                         const struct answer *answer, const char *value);
/* adapter_read reads a line into `answer`. One that fits none of the `count` operations in flight
 * makes the run undecided. */
enum answer_result adapter_read(struct octo_world *world, uint32_t computer,
                                const struct generated_op *const *ops, uint32_t count,
                                const char *text, size_t size);
/* adapter_failed notes a call that has not succeeded. Its process `exits` in it, and `is_work` if
 * the call is a line of the plan. */
void adapter_failed(struct octo_world *world, enum generated_function called, const char *error,
                    bool exits, bool is_work);

#endif
