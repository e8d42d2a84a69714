/* Runs the tries of a plan (sim/plan/tries.h), its variants and the seeds of its
 * scenario, and decides which of them count. Private to sim/. */
#ifndef OCTO_SIM_RUN_TRIES_TRIES_H
#define OCTO_SIM_RUN_TRIES_TRIES_H

#include "sim/plan/tries.h"
#include "sim/run/known/known.h"
#include "sim/run/run.h"
#include "sim/world/survey.h"

#include <signal.h>

/* ---- tries.c --------------------------------------------------------------------------------- */

#define TRY_WHY_BYTES    640u
#define TRY_COURSES_MAX  2048u /* A rate cites no later operation. */
#define TRY_WARNINGS_MAX 12u

/* These are the first warnings of some runs. Each counts the runs that had it. */
struct try_warnings {
    uint32_t count;
    struct observation items[TRY_WARNINGS_MAX];
};

enum try_ending {
    TRY_NOT_MADE = 0, /* Memory is exhausted, or the simulator has failed. */
    TRY_FAILS,
    TRY_SURVIVES, /* It has passed, and it counts. */
    TRY_MISSES,   /* It has not failed, but it has not tested the failure either. */
};

/* It has no pointers, so processes can exchange it. */
struct try_report {
    enum try_ending ending;
    char why[TRY_WHY_BYTES]; /* it has failed or missed; or "" */
    struct octo_verdict verdict;
    char command[KIND_NAME_BYTES]; /* as in struct run_result */
    bool known;                    /* The request's `known` lists the failure. */
    struct sim_offer offer;        /* for an entry there */
    uint8_t exceeded;              /* limits of the scenario (enum timed_limit) */
    uint32_t
        missed_wait;     /* 1 more than the index of the first line that has waited in vain, or 0 */
    uint32_t stale_line; /* the same for the first line that has not had its effect */
    uint64_t events;
    octo_time_ns serves_ns; /* 0 or OCTO_NEVER: there was no such moment */
    struct plan_try try;    /* the one that it was, in a batch of tries */
    struct try_warnings warnings;
    /* These say what the test of linked code has done (needs.h). Only a batch sets `commands`. */
    struct command_kinds commands;
    uint32_t engine_checks;
    bool assertion_held; /* the one that the rate of its plan names */
    /* These are what struct plan_rate keeps of a failing try. */
    uint32_t successes, hangs, skips, code_count;
    uint64_t assertion, hung_test, code[PLAN_CODE_MAX];
    uint8_t courses[TRY_COURSES_MAX];
};

/* try_watch returns the survey for the next run of this process, which fills **report at its end.
 * If the run is a try of `plan`, it counts only if it has put the programs into that plan's
 * situation. If `plan` is NULL, any run that passes counts. */
struct run_survey try_watch(const struct octo_plan *plan, struct try_report **report);

/* try_warnings_add counts one more run with a warning, if there is space for it. */
void try_warnings_add(struct try_warnings *all, const struct observation *warning);

/* try_fails_with says whether a run has the failure that a plan expects. */
bool try_fails_with(const struct try_report *report, const struct octo_plan *plan);

/* ---- batch.c: runs on several cores, and from checkpoints ------------------------------------ */

struct batch_settings {
    struct run_request run; /* what all runs have in common */
    uint32_t jobs;          /* processes; 0: one for each core that this one may use */
    bool no_checkpoints;
    uint64_t callback_ns;              /* as in struct search_settings */
    const volatile sig_atomic_t *stop; /* Once this is set, the batch ends. It may be NULL. */
};

/* A batch is one of three things. Its reports are the same for any settings. */
struct batch {
    enum batch_kind {
        BATCH_TRIES = 1, /* of plans[0], with the numbers from `first` on */
        BATCH_PLANS,     /* plans[0] to plans[count - 1], as they are */
        BATCH_SEEDS,     /* seeds[0] to seeds[count - 1], with the options of plans[0] */
    } kind;
    const struct octo_plan *plans;
    const uint64_t *seeds;
    uint32_t first, count;
    bool any_counts; /* A try need not meet the plan's situation. */
    bool own_starts; /* No two tries share their start. */
    /* This gets the reports in their order, and returns false to end the batch. */
    bool (*take)(void *context, uint32_t index, const struct try_report *report);
    void *context;
};

/* batch_run works in child processes, which have ended when it returns. */
void batch_run(const struct batch_settings *settings, const struct batch *batch);

/* ---- rate.c ---------------------------------------------------------------------------------- */

/* sim_rate_measure makes at most `tries` tries, up to PLAN_RATE_TRIES_MAX, and gives the plan its
 * rate. It makes only half of them if those show that the plan nearly always fails. The plan must
 * be final, and have `expect`. After a stop, the tries so far make the rate. False: the plan has
 * got none, because fewer than SIM_RATE_TRIES_LEAST could be made, or because `only_high` is
 * set and its first tries have missed twice. */
#define SIM_RATE_TRIES_LEAST 5u
bool sim_rate_measure(struct octo_plan *plan, const struct batch_settings *settings, uint32_t tries,
                      bool only_high);

/* sim_seeded_rate_measure does so for linked code. `rate` has what the tries are made from. They go
 * on until several have failed, within a limit of work. */
bool sim_seeded_rate_measure(struct octo_plan *plan, const struct batch_settings *settings,
                             struct plan_rate rate);

#endif
