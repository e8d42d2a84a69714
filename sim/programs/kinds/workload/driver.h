/* The clients of a generated workload (docs/programs/workloads.md). Private to sim/programs/. */
#ifndef OCTO_SIM_PROGRAMS_KINDS_WORKLOAD_DRIVER_H
#define OCTO_SIM_PROGRAMS_KINDS_WORKLOAD_DRIVER_H

#include "sim/programs/clients/clients.h"
#include "sim/programs/kinds/workload/recovery.h"

#define PAUSE_IMPATIENT_NS (200 * OCTO_MS) /* the longest pause of a client with `availability` */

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

/* A process has one operation at a time in each of its slots, and one slot without `concurrency`.
 */
struct driver_slot {
    struct generated_op op; /* the latest */
    enum driver_purpose purpose;
    octo_time_ns began;
    uint64_t began_event;
    octo_time_ns expires; /* `timeout` ends then, or at OCTO_NEVER. */
    bool fenced;          /* It has a token for the lock. */
    uint32_t refusals;    /* Its release has failed so often. */
    uint32_t sequence;    /* of its operation, among those of its client in the generator */
    octo_time_ns due;     /* of the next one. The generator has that of slot 0. */
};

struct driver_client {
    octo_node_id node; /* of the latest operation of its process; 0: it has no process */
    uint32_t busy;     /* These slots have an operation in flight, as bits, */
    uint32_t holds;    /* and these hold the lock. */
    struct driver_slot slots[GENERATED_SLOTS_MAX];
    bool probed;
    octo_time_ns ended;           /* of its latest operation */
    octo_time_ns ready;           /* It pauses until then. */
    octo_time_ns wake;            /* of the item for its next operation, or OCTO_NEVER */
    uint32_t probes;              /* so far */
    uint32_t setbacks;            /* pauses since its last success */
    char exit[ANSWER_TEXT_BYTES]; /* how the process has just exited, or "" */
    bool abandons;                /* That is no exit: Octo ends it, with an element of the queue. */
    octo_node_id first_node;      /* of its process */
    bool answered_elsewhere;      /* A process has answered `ok` for another node than that. */
    char garbled[64];             /* why a line of it that is like an answer is not JSON, or "" */
    struct client_test test;
    struct generator_aim aim; /* of its next operation, unless its node is 0 */
};

struct driver {
    struct generator generator;
    uint32_t generated;
    uint32_t episode;          /* The next key belongs to this one, */
    int64_t episode_key;       /* and is 0 if the workload has no keys. */
    octo_time_ns loaded_until; /* The operations so far have used up `load` until then. */
    enum { TEST_AWAITED = 0, TEST_RUNS, TEST_OVER } test_stage;
    octo_time_ns test_since;
    char test_failure[OCTO_WHY_BYTES];               /* the first, or "" */
    octo_time_ns read_began[OCTO_SIM_NODES_MAX + 1]; /* of each node's latest read of a set */
    struct recovery recovery;
    struct driver_client clients[GENERATOR_CLIENTS_MAX];
};

static inline struct driver *driver_of(const struct octo_world *world)
{
    return run_of(world)->kind_state;
}

static inline uint32_t slot_count(const struct octo_world *world)
{
    return (uint32_t)octo_max_u64(run_of(world)->programs->concurrency, 1);
}

static inline bool slot_is_busy(const struct driver_client *client, uint32_t slot)
{
    return (client->busy >> slot & 1) != 0;
}

static inline bool slot_holds(const struct driver_client *client, uint32_t slot)
{
    return (client->holds >> slot & 1) != 0;
}

/* These are hooks of kind.h. driver_wake gives the idle clients what they have to do in this phase.
 * driver_pause gives a client neither an operation nor a timeout between two times. */
void driver_create(struct octo_world *world);
void driver_wake(struct octo_world *world);
void driver_item(struct octo_world *world, const struct octo_item *item);
void driver_pause(struct octo_world *world, uint32_t number, octo_time_ns from, octo_time_ns until);
bool driver_rests(const struct octo_world *world, uint32_t client);
bool driver_line(struct octo_world *world, uint32_t computer, const char *text, size_t size);
bool driver_exited(struct octo_world *world, const struct linux_exit *exit);

/* driver_replace ends the process of a client, and its operations with this error. */
void driver_replace(struct octo_world *world, uint32_t number, const char *why);
/* driver_oldest returns the slot whose operation has been in flight for longest, or NULL. */
const struct driver_slot *driver_oldest(const struct driver_client *client);

/* ---- due.c ---- */

/* client_due returns when a client may begin its next operation, or OCTO_NEVER, and in which slot.
 * It ignores `ready`. client_stays says whether that operation goes to the node of its process. */
octo_time_ns client_due(const struct octo_world *world, uint32_t number, uint32_t *slot);
bool client_stays(const struct octo_world *world, uint32_t number);
/* must_release says whether it is a release that is no line of the plan. client_final_node returns
 * the node of a final read, or 0. */
bool must_release(const struct octo_world *world, const struct driver_client *client,
                  uint32_t slot);
octo_node_id client_final_node(const struct octo_world *world, uint32_t number);
/* after_healing_ns returns how long the load goes on after the faults. driver_finished says whether
 * the clients have done all the work of this phase. */
octo_time_ns after_healing_ns(const struct octo_world *world);
bool driver_finished(const struct octo_world *world);

/* ---- removes.c ---- */

/* remove_guard takes each operation before it begins, and turns a remove that its node may rightly
 * ignore into a read. remove_answered takes each answer first, and may turn `ok` into `info`. */
void remove_guard(const struct octo_world *world, struct generated_op *op);
void remove_answered(struct octo_world *world, const struct generated_op *op, octo_time_ns began,
                     struct answer *answer);

/* ---- recovery_test.c: `client-recovery` ---- */

/* client_is_tested says whether the process of a client has to recover by itself. */
bool client_is_tested(const struct octo_world *world, uint32_t client);

/* recovery_test_look is called periodically in the healing phase, and returns true when the final
 * reads may begin. recovery_test_judge follows those, and returns false if it has ended the run. */
bool recovery_test_look(struct octo_world *world);
bool recovery_test_judge(struct octo_world *world);

/* recovery_test_next returns the operation of a client for which recovery_test_wants is true.
 * recovery_test_note follows each answer, and recovery_test_exited each exit of a client. */
bool recovery_test_wants(const struct octo_world *world, uint32_t client);
struct generated_op recovery_test_next(struct octo_world *world, uint32_t client);
void recovery_test_note(struct octo_world *world, uint32_t client, const struct driver_slot *slot,
                        const struct answer *answer, bool lost);
void recovery_test_exited(struct octo_world *world, const struct linux_exit *exit);

/* These stand between the driver and the generator (load.c). load_due returns when a slot's next
 * operation is due, or OCTO_NEVER. load_next returns it, and load_ended follows its end.
 * load_aim gives the operations that an episode wants to idle clients, and drops the others.
 * load_pace follows each draw of the generator's shape. */
void load_pace(struct octo_world *world);
void load_aim(struct octo_world *world);
octo_time_ns load_due(const struct octo_world *world, uint32_t client, uint32_t slot);
struct generated_op load_next(struct octo_world *world, uint32_t client, uint32_t slot);
void load_ended(struct octo_world *world, uint32_t client, uint32_t slot,
                const struct answer *answer);

#endif
