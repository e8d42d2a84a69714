/* The one way in which commands make a run. Private to sim/.
 *
 *     request -> result     in this process    run_make
 *                           in a child         run_plan_file
 *                           from a checkpoint  checkpoints_run, in checkpoints.h
 *
 * All three give the same result. */
#ifndef OCTO_SIM_RUN_RUN_H
#define OCTO_SIM_RUN_RUN_H

#include "sim/run/result.h"
#include "sim/run/world_memory.h"
#include "sim/world/hooks.h"

struct omission;
struct sim_known;
struct sim_pairs;
struct until;

/* The caller owns all that this points to. Only `machine`, and a plan or options, are needed. */
struct run_request {
    const struct octo_machine *machine;
    const struct octo_plan *plan;
    const struct octo_sim_options *options; /* with their seed; ignored if there is a plan */
    /* A seed leaves this out (sim/plan/avoidance.h). A plan ignores it. It may differ
     * between the runs of one cache of checkpoints, which still share their starts. */
    const struct omission *omission;
    const struct sim_known *known;
    const struct octo_plan *sought; /* It expects the failure that is sought; NULL: `plan` does. */
    const struct environment *environment; /* of --env, for the plans that are still to be read */
    const struct sim_block *block; /* for the world and its plan; NULL: the run maps its own */

    bool limited; /* It stops after the event `max_events`. */
    uint64_t max_events;
    struct until *until; /* It stops there instead; see until_run, which may change it. */
    bool keeps_world;    /* The world is destroyed only after its result has been taken. */
    bool supervised;     /* It is the run of sim_crash_supervise, which its end settles. */

    /* The result says whether the run did what its plan says. With `strict`, that is a part of its
     * status. A `varied` run is meant to differ from the one that its bundle holds. */
    bool compares, strict, varied;
    enum doubts_rule doubts;

    /* No hook affects the run. */
    struct octo_plan *recording; /* See octo_plan_record. It gets no scenario's name. */
    bool records_only_lines;     /* The recording gets no header either. */
    const struct octo_watch *watch;
    const struct run_survey *survey;
    struct sim_pairs *pairs; /* The run fills this, and goes to its end. */
    struct programs_diagnostics diagnostics;
    struct cost_account *cost;
};

/* run_make makes the run in this process. It returns false, and leaves *result alone, if the world
 * cannot be created: memory is exhausted, or the options are out of range. */
bool run_make(const struct run_request *request, struct run_result *result) OCTO_MUST_USE;

/* ---- The stages of run_make, for a caller that steps or reads the world ---------------------- */

struct run {
    struct run_request request;
    struct octo_world *world; /* until run_close */
    struct sim_block own_block;
    uint64_t began_ns, began_cpu_ns;
};

/* run_open creates the world, or fails like run_make. The recording is per thread, so only one run
 * may be between run_open and run_end. */
bool run_open(struct run *run, const struct run_request *request) OCTO_MUST_USE;

/* run_finish runs the world to its stop, destroys it, and calls run_end. That removes the hooks,
 * and takes the result of the world as it stands. */
void run_finish(struct run *run, struct run_result *result);
void run_end(struct run *run, struct run_result *result);

/* run_close may follow any of the three. It does nothing a second time. */
void run_close(struct run *run);

/* ---- child.c: silent child processes, so that no plan affects another ------------------------ */

/* run_plan_file replays the plan at `path` strictly, in place of the request's plan. Hooks that
 * write to memory have no effect. A plan that cannot be run gives result->error. */
void run_plan_file(const struct run_request *request, const char *path, struct run_result *result);

/* run_isolated is run_make in this process, but a child first finds the traps under which a user's
 * callbacks cannot end it (sim/run/isolation/isolate.h). */
[[nodiscard]] bool run_isolated(const struct run_request *request, struct run_result *result);

/* run_in_child calls `body` with a shared copy of the `size` bytes at `data`, and copies them back.
 * It returns the child's wait status, or -1 with errno set if there was no child. */
int run_in_child(void (*body)(const void *context, void *data), const void *context, void *data,
                 size_t size);

#endif
