/* The clients of a generated workload (docs/programs/workloads.md). Private to sim/programs/. */
#ifndef OCTO_SIM_PROGRAMS_CLIENTS_DRIVER_H
#define OCTO_SIM_PROGRAMS_CLIENTS_DRIVER_H

#include "sim/programs/linux/linux.h"
#include "sim/workload/generated/op_lines.h"

/* Only the first of these is a line of the plan. */
enum driver_purpose {
    PURPOSE_WORK = 1,
    PURPOSE_PROBE,   /* It finds out whether the cluster serves, and lets the process connect. */
    PURPOSE_FINAL,   /* It belongs to a stage of recovery.h. */
    PURPOSE_TEST,    /* It shows whether a client has recovered. */
    PURPOSE_RELEASE, /* It releases a lock that no line of the plan would. */
};

/* What a client has to show with `client-recovery`. A set of trials has a bit for each function
 * that is tried on each node. */
struct client_test {
    bool has_answered; /* Its process has, so it is under test. */
    bool is_control;   /* A new process has replaced it for the trials that it has failed. */
    uint64_t passed;   /* after the faults */
    uint64_t spent;    /* These have had their last attempt. */
    uint32_t trial;    /* the latest */
    char error[ANSWER_TEXT_BYTES]; /* of the latest that has failed */
};

struct driver_client {
    octo_node_id node; /* of the latest operation of its process; 0: it has no process */
    bool busy;         /* `op` is in flight. */
    bool lost;         /* Its process has exited or been killed, in `op`. */
    bool holds;        /* The process holds the lock. */
    bool fenced;       /* It has a token for it. */
    uint32_t refusals; /* Its release has failed so often. */
    bool probed;
    struct generated_op op; /* the latest */
    enum driver_purpose purpose;
    octo_time_ns began, ended;
    uint64_t began_event;
    octo_time_ns ready;           /* It pauses until then. */
    octo_time_ns wake;            /* of its latest item; OCTO_NEVER: it has nothing to do */
    uint32_t probes;              /* so far */
    uint32_t setbacks;            /* pauses since its last success */
    char exit[ANSWER_TEXT_BYTES]; /* how the process has just exited, or "" */
    octo_node_id first_node;      /* of its process */
    bool answered_elsewhere;      /* A process has answered `ok` for another node than that. */
    bool garbled;                 /* It has printed something like an answer that is not JSON. */
    struct client_test test;
    struct generator_aim aim; /* of its next operation, unless its node is 0 */
};

/* How the calls of one function have gone wrong. */
struct driver_function {
    uint32_t exits;                /* Its process has exited in so many of them, */
    bool exits_without_fault;      /* one of which came before any fault. */
    char error[ANSWER_TEXT_BYTES]; /* the latest, or "" */
};

struct driver {
    struct generator generator;
    bool planned; /* `lines` replaces the generator. */
    struct op_lines lines;
    uint32_t generated;
    uint64_t start_stops;      /* A process of `invoke` has needed so many for its first answer. */
    uint32_t episode;          /* The next key belongs to this one, */
    int64_t episode_key;       /* and is 0 if the workload has no keys. */
    octo_time_ns loaded_until; /* The operations so far have used up `load` until then. */
    enum { TEST_AWAITED = 0, TEST_RUNS, TEST_OVER } test_stage;
    octo_time_ns test_since;
    char test_failure[OCTO_WHY_BYTES]; /* the first, or "" */
    struct answer answer;
    struct driver_function functions[FUNCTION_COUNT];
    struct driver_client clients[GENERATOR_CLIENTS_MAX];
};

void driver_create(struct octo_world *world);
void driver_destroy(struct octo_world *world);

/* driver_wake gives the idle clients what they have to do in this phase. driver_item handles
 * ITEM_CLIENT. */
void driver_wake(struct octo_world *world);
void driver_item(struct octo_world *world, uint32_t computer);

/* client_is_reserve says whether a client is one of those that programs_client_count adds. */
bool client_is_reserve(const struct octo_world *world, uint32_t client);

/* driver_backoff counts a setback, and returns the pause that follows it: at most `most`. */
octo_time_ns driver_backoff(uint32_t *setbacks, octo_time_ns most);

/* driver_kill ends the process of a client, for a fault. driver_pause gives a client neither an
 * operation nor a timeout between two times. */
void driver_kill(struct octo_world *world, uint32_t number);
void driver_pause(struct octo_world *world, uint32_t number, octo_time_ns from, octo_time_ns until);
/* driver_replace ends the process of a client, and its operation with this error. */
void driver_replace(struct octo_world *world, uint32_t number, const char *why);

/* driver_history_add adds an operation of a client to the history: its completion, or without an
 * answer its invocation. `value` replaces that of the answer, unless it is NULL. */
void driver_history_add(struct octo_world *world, uint32_t number, const struct generated_op *op,
                        const struct answer *answer, const char *value);

/* driver_give_up ends the operations that have waited for a node since before it lost power. */
void driver_give_up(struct octo_world *world, octo_node_id id, octo_time_ns lost_at);

/* driver_line reads a client's standard output, and returns false if the line is no answer.
 * driver_exited follows the end of its command. Both may be called during a system call. */
bool driver_line(struct octo_world *world, uint32_t computer, const char *text, size_t size);
void driver_exited(struct octo_world *world, const struct linux_exit *exit);

/* driver_answer_refuse makes the run undecided because of an answer that does not fit `op`, which
 * may be NULL. */
void driver_answer_refuse(struct octo_world *world, uint32_t computer,
                          const struct generated_op *op, const char *text, size_t size);

/* driver_finished says whether the clients have done all the work of this phase. driver_rests says
 * whether one of them has stopped trying, so that it does not wait for the cluster. */
bool driver_finished(const struct octo_world *world);
bool driver_rests(const struct octo_world *world, uint32_t client);

/* ---- recovery_test.c: `client-recovery` ---- */

/* client_is_tested says whether the process of a client has to recover by itself. */
bool client_is_tested(const struct octo_world *world, uint32_t client);

/* recovery_test_look is called periodically in the healing phase, and returns true when the final
 * reads may begin. recovery_test_judge follows those, and returns false if it has ended the run. */
bool recovery_test_look(struct octo_world *world, bool nodes_are_back);
bool recovery_test_judge(struct octo_world *world);

/* recovery_test_next returns the operation of a client for which recovery_test_wants is true.
 * recovery_test_note follows each answer, and recovery_test_exited each exit of a client. */
bool recovery_test_wants(const struct octo_world *world, uint32_t client);
struct generated_op recovery_test_next(struct octo_world *world, uint32_t client);
void recovery_test_note(struct octo_world *world, uint32_t client, const struct answer *answer,
                        bool lost);
void recovery_test_exited(struct octo_world *world, const struct linux_exit *exit);

/* These stand between the driver and the generator (load.c). load_due returns when a client's next
 * operation is due, or OCTO_NEVER. load_next returns it, and load_ended follows its end.
 * load_aim gives the operations that an episode wants to idle clients, and drops the others. */
void load_aim(struct octo_world *world);
octo_time_ns load_due(const struct octo_world *world, uint32_t client);
struct generated_op load_next(struct octo_world *world, uint32_t client);
void load_ended(struct octo_world *world, uint32_t client, const struct answer *answer);

#endif
