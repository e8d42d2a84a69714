/* What the files of a sweep share: sweep.c runs and reports its trials, sweep_points.c lists the
 * points and has the trials of each, and sweep_order.c chooses the next point. */
#ifndef OCTO_SIM_MAIN_RUN_SWEEP_STATE_H
#define OCTO_SIM_MAIN_RUN_SWEEP_STATE_H

#include "sim/main/report/groups.h"
#include "sim/main/report/progress.h"
#include "sim/run/checkpoints.h"
#include "sim/world/survey.h"

#define SINGLES_MAX 8u /* This many of the newest changes are each lost individually. */
#define LINES_MAX   4u /* most lines in a trial's plan */

/* The changes that are unsynced at a point. */
struct changes {
    struct octo_key keys[SINGLES_MAX]; /* from the newest */
    uint32_t count;                    /* This includes those that do not fit. */
    uint32_t newest_outcomes;          /* bits of enum fs_outcome */
};

/* This is the context of a trial's survey. */
struct trial {
    struct octo_key point;
    struct changes changes;
};

struct sweep {
    struct sim_progress progress;
    const struct sim_program *program;
    struct sim_block block;
    struct checkpoints *cache;
    struct sim_groups groups;
    struct octo_plan plan; /* of the current trial */
    uint32_t prefix;       /* So many of its lines lead into a recovery. */
    /* A line for each point of the run, and of the recovery; `prefix` is the index. The `bits` of
     * an io-fault are its faults. */
    struct octo_plan points[2];
    uint32_t tried[2]; /* of those points */
    uint32_t faults;   /* that the scenario enables, as bits of enum io_fault */
    bool cuts_power;
    bool has_tried, is_out_of_time; /* A trial has had a point; one has ended after --for. */
    octo_time_ns opened_ns;         /* A store has answered its first operation by then. */
    struct trial trial;
    struct run_result outcome;    /* of the latest run */
    struct observations warnings; /* that have been printed */
    uint64_t swept, failed, runs, broken, undecided, internal_errors;
    enum sim_exit error; /* The sweep itself has failed, unless this is SIM_EXIT_OK. */
};

static inline bool sweep_is_over(const struct sweep *sweep)
{
    return sweep->error != SIM_EXIT_OK || sweep->is_out_of_time ||
           (sweep->broken > sweep->groups.known_runs && !sweep->program->arguments.keep_going);
}

/* sweep_trial_run runs sweep->plan, unless the sweep is over. A plan without a point lists the
 * points. */
enum sim_exit sweep_trial_run(struct sweep *sweep);

/* sweep_listing returns the survey that lists the points. sweep_trial_survey returns the one that
 * finds the unsynced changes at the point of sweep->plan. */
struct run_survey sweep_listing(struct sweep *sweep);
struct run_survey sweep_trial_survey(struct sweep *sweep);

/* sweep_failure_comes_first says whether one failure of the point's operation is a trial of its
 * own, which sweep_failure_try runs. sweep_point_try runs all other trials of a point. */
bool sweep_failure_comes_first(const struct sweep *sweep, const struct octo_plan_line *point);
void sweep_failure_try(struct sweep *sweep, const struct octo_plan_line *point);
void sweep_point_try(struct sweep *sweep, const struct octo_plan_line *point);

/* sweep_recovery_crash finds the crash that leads into the recovery. It returns false if the sweep
 * has none. */
bool sweep_recovery_crash(const struct sweep *sweep, struct octo_plan_line *crash);

/* sweep_plan_begin empties sweep->plan, except for `crash` unless that is NULL. */
void sweep_plan_begin(struct sweep *sweep, const struct octo_plan_line *crash);

/* sweep_rounds_run tries the points that have been listed, and those of a recovery. */
void sweep_rounds_run(struct sweep *sweep);

#endif
