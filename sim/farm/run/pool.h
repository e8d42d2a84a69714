/* Worker processes: what kills a run kills a worker, and becomes the run's result. Private to
 * sim/farm/. */
#ifndef OCTO_SIM_FARM_RUN_POOL_H
#define OCTO_SIM_FARM_RUN_POOL_H

#include "sim/main/run/outcome.h"
#include "sim/workload/kinds.h"
#include "sim/farm/arguments.h"

enum farm_fate {
    FARM_OK = 1,
    FARM_BROKEN,
    FARM_UNDECIDED,
    FARM_CRASH,  /* the worker died of a signal, or left */
    FARM_HANG,   /* more than --budget (see struct farm_meter) */
    FARM_MEMORY, /* more than --memory */
    FARM_FATE_COUNT,
};

struct farm_task {
    uint32_t scenario; /* number in farm_arguments.scenarios */
    uint64_t seed;
    bool explain; /* The pool's own: the run has killed a worker, and is repeated to learn why. */
};

/* What a worker sends back, and what the pool makes up for a worker that cannot. Of a run that did
 * not end, the outcome holds the options and wall time alone. If a user's callback was the cause,
 * it also holds the verdict that the simulator gives that run. */
struct farm_result {
    struct farm_task task;
    enum farm_fate fate;
    int signal; /* FARM_CRASH: what it died of; 0: it left by itself */
    struct sim_outcome outcome;
    struct sim_pairs pairs;
    struct command_kinds kinds; /* of all runs of the worker so far */
    uint64_t worker_cpu_ns;     /* the CPU time of the worker process when the run ended */
};

/* Who gives the tasks and takes the results. */
struct farm_owner {
    void *context;
    bool (*next)(void *context, struct farm_task *task); /* false: no more */
    void (*result)(void *context, const struct farm_result *result);
    enum farm_request {
        FARM_GO_ON,
        FARM_STOP
    } (*request)(void *context); /* stop: drop what runs */
};

/* farm_pool_run makes the owner's tasks in arguments->jobs processes until there are no more or the
 * owner wishes to stop. False: the machine has no processes or memory left; it has complained. */
bool farm_pool_run(const struct farm_arguments *arguments, const struct octo_machine *machine,
                   const struct farm_owner *owner) OCTO_MUST_USE;

#endif
