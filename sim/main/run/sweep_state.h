/* What the files of a sweep share: sweep.c runs and reports its trials, sweep_points.c lists the
 * points and has the trials of each, and sweep_order.c chooses the next point. */
#ifndef OCTO_SIM_MAIN_RUN_SWEEP_STATE_H
#define OCTO_SIM_MAIN_RUN_SWEEP_STATE_H

#include "sim/main/report/groups.h"
#include "sim/main/report/progress.h"
#include "sim/world/survey.h"

#define SINGLES_MAX 8u /* This many of the newest changes are each lost individually. */
#define LINES_MAX   4u /* most lines in a trial's plan */

/* The changes that are unsynced at a point. */
struct changes {
    struct octo_key keys[SINGLES_MAX]; /* from the newest */
    uint32_t count;                    /* This includes those that do not fit. */
    uint32_t newest_outcomes;          /* bits of enum fs_outcome */
};

/* The task of a worker: the lines of a plan, whose header is that of sweep->plan. */
struct trial {
    struct octo_plan_line lines[LINES_MAX];
    uint32_t count;
    uint32_t prefix; /* So many of them lead into a recovery. The next one is the point. */
    bool opens;      /* The counts of the sweep get its point. */
};

struct trial_result {
    struct run_result outcome;
    struct point_survey {
        struct octo_key point;
        struct changes changes;
    } survey;
};

struct sweep {
    struct sim_progress progress;
    const struct sim_program *program;
    struct sim_block block;
    struct search *search;
    struct sim_groups groups;
    struct octo_plan plan; /* of the seed, with the lines of this process's latest run */
    struct trial base;     /* New trials begin with its lines, which are its prefix. */
    uint64_t group;        /* of the search, for the latest point */
    /* A line for each point of the run, and of the recovery; `prefix` is the index. The `bits` of
     * an io-fault are its faults. */
    struct octo_plan points[2];
    uint32_t tried[2]; /* of those points */
    uint32_t faults;   /* that the scenario enables, as bits of enum io_fault */
    bool cuts_power;
    bool has_tried, is_out_of_time; /* A trial has had a point; one has ended after --for. */
    octo_time_ns opened_ns;         /* A store has answered its first operation by then. */
    struct run_result outcome;      /* of the latest run */
    struct observations warnings;   /* that have been printed */
    uint64_t swept, failed, listings, runs, broken, undecided, internal_errors;
    enum sim_exit error; /* The sweep itself has failed, unless this is SIM_EXIT_OK. */
};

static inline bool sweep_is_over(const struct sweep *sweep)
{
    return sweep->error != SIM_EXIT_OK || sweep->is_out_of_time ||
           (sweep->broken > sweep->groups.known_runs && !sweep->program->arguments.keep_going);
}

/* sweep_points_list waits for all trials. Unless the sweep is then over, it runs sweep->base in
 * this process, which lists the points. */
enum sim_exit sweep_points_list(struct sweep *sweep);

/* sweep_listing returns the survey that lists the points. sweep_trial_survey returns one that finds
 * the unsynced changes at the point of a trial. */
struct run_survey sweep_listing(struct sweep *sweep);
struct run_survey sweep_trial_survey(const struct trial *trial, struct point_survey *survey);

/* sweep_failure_comes_first says whether one failure of the point's operation is a trial of its
 * own, which sweep_failure_try adds to the search. sweep_point_try adds the other trials of a
 * point. Of a power loss it adds only the first, and sweep_states_try is the search's `follow`. */
bool sweep_failure_comes_first(const struct sweep *sweep, const struct octo_plan_line *point);
void sweep_failure_try(struct sweep *sweep, const struct octo_plan_line *point);
void sweep_point_try(struct sweep *sweep, const struct octo_plan_line *point);
void sweep_states_try(void *context, const struct search_run *first);

/* sweep_recovery_crash finds the crash that leads into the recovery. It returns false if the sweep
 * has none. */
bool sweep_recovery_crash(const struct sweep *sweep, struct octo_plan_line *crash);

/* sweep_rounds_run tries the points that have been listed, and those of a recovery. */
void sweep_rounds_run(struct sweep *sweep);

#endif
