/* The farm's runs, as the feed of the loop. A run that crashes kills only its worker, and the
 * crash becomes the run's result. Private to sim/farm/. */
#ifndef OCTO_SIM_FARM_RUN_TASKS_H
#define OCTO_SIM_FARM_RUN_TASKS_H

#include "sim/findings/loop.h"
#include "sim/main/run/outcome.h"
#include "sim/run/pairs.h"
#include "sim/workload/kinds.h"
#include "sim/farm/arguments.h"

enum farm_ending {
    FARM_OK = 1,
    FARM_BROKEN,
    FARM_UNDECIDED,
    FARM_CRASH,  /* the worker died of a signal, or exited */
    FARM_HANG,   /* more than --budget (see struct child_meter) */
    FARM_MEMORY, /* more than --memory */
    FARM_ENDING_COUNT,
};

struct farm_task {
    uint32_t scenario; /* number in farm_arguments.scenarios */
    uint64_t seed;
    bool retest; /* It has failed in the baseline, so it must not wait or be dropped. */
};

/* The result that a worker has made, or that stands for a worker that died. For a run
 * that did not end, the outcome holds only the options and the wall time. If a user's callback was
 * the cause, it also holds the verdict that the simulator gives that run. */
struct farm_result {
    struct farm_task task;
    enum farm_ending ending;
    int signal; /* FARM_CRASH: the signal that killed it; 0: it exited */
    struct run_result outcome;
    bool has_cause; /* The run has failed, and `cause` has what it had. */
    struct cause cause;
    const struct omission *omission; /* what its seed has left out, or NULL; only in the farm */
    struct sim_pairs pairs;
    struct command_kinds kinds; /* of all runs of the worker so far */
};

/* The callbacks that supply the tasks and receive the results. */
struct farm_owner {
    void *context;
    bool (*next)(void *context, struct farm_task *task); /* false: no more */
    void (*result)(void *context, const struct farm_result *result);
    bool (*goes_on)(void *context); /* False abandons the running tasks. */
};

/* farm_tasks_run gives the owner's tasks to the loop, which also works on the lists of `feed`. If
 * the computer runs out of processes or memory, it prints an error and returns false. */
bool farm_tasks_run(const struct farm_arguments *arguments, struct loop_feed feed,
                    const struct farm_owner *owner) OCTO_MUST_USE;

#endif
