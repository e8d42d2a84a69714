/* The result of one run: everything that a command needs of it, as data. Private to sim/. */
#ifndef OCTO_SIM_RUN_RESULT_H
#define OCTO_SIM_RUN_RESULT_H

#include "sim/base/fault_sets.h"
#include "sim/faults/cases.h"
#include "sim/results/observations.h"
#include "sim/run/judge.h"
#include "sim/scenario/programs.h"
#include "sim/workload/kinds.h"

/* What a failure does when its replay command runs in a fresh process. */
enum sim_repeats {
    SIM_REPEATS_UNTRIED,
    SIM_REPEATS_ALIKE,
    SIM_REPEATS_PASSES,
    SIM_REPEATS_DIFFERS, /* It fails with another signature. */
    SIM_REPEATS_UNKNOWN, /* It could not start, or ended without a verdict. */
};

#define SIM_CONFIRM_CAUSE                                                                      \
    "the likely cause is state outside the heap, such as a global variable that earlier runs " \
    "have changed"

/* How a run has followed its plan. All is zero for a seed. */
struct run_replay {
    uint32_t unmatched, first_unmatched; /* as of octo_world_unmatched */
    bool missed_wait;                    /* It has given up a wait. */
    uint8_t exceeded;                    /* limits of the scenario (enum timed_limit) */

    /* The rest is set only if the request `compares`. Each text may be empty. */
    bool strict;
    char stale[OCTO_PLAN_LINE_BYTES + OCTO_PLAN_ERROR_BYTES + 2]; /* why it did not follow */
    char caveat[OCTO_WHY_BYTES];        /* why a run of programs that passed shows nothing */
    char note[2 * OCTO_WHY_BYTES];      /* of plan_folder_note */
    char variables[2 * OCTO_WHY_BYTES]; /* why the environment may explain another trace hash */
};

/* What has become of the test whose failure or hang a plan expects. */
enum sought_test {
    SOUGHT_NONE = 0, /* It expects no such failure. */
    SOUGHT_FAILS,
    SOUGHT_PASSES,
    SOUGHT_ABSENT,   /* Only other tests have passed. */
    SOUGHT_UNLISTED, /* The output names none that has passed. */
};

/* It has no pointers, so processes can share it. A zeroed one is a run that passed. */
struct run_result {
    /* Unless this is SIM_EXIT_OK, there was no run, and `error_text` says why. */
    enum sim_exit error;
    char error_text[OCTO_PLAN_ERROR_BYTES];

    struct octo_sim_options options;
    struct octo_sim_result sim; /* the verdict, the trace hash and the counts */
    uint64_t excuses[OCTO_EXCUSE_COUNT];
    struct case_counts cases;
    uint64_t wall_ns;
    uint64_t cpu_ns;  /* of the simulator and the programs, since the checkpoint if there was one */
    bool stopped;     /* The request stopped the run before its end. */
    bool missed_stop; /* The run ended without a failure before the request's `until`. */
    int signal;       /* that killed a `supervised` run in a user's callback, or 0 */
    bool known;       /* The request's `known` lists the failure. */
    /* Its seed has broken only a prediction, which fails no command unless that recurs. */
    bool is_suspected;
    struct run_replay replay;

    /* Commands that make the run again set these. */
    enum sim_repeats repeats;
    bool compared; /* --check-determinism: all runs were equal */
    bool outside;  /* --check-determinism: the machine has a heap of its own */

    /* For programs, each fault counts once, as plan_fault_counts counts its line in a recording.
     * FINAL_POWER_LOSS is 1 if that power loss has lost or damaged a change. */
    struct fault_counts faults;

    /* These are empty for programs. */
    struct kind_set kinds;         /* of fault that the run has had */
    char command[KIND_NAME_BYTES]; /* the kind at which a state machine has failed, or "" */

    /* The rest is empty except for programs. */
    uint64_t memory_hash; /* 0 unless it was asked for */
    enum sought_test sought;
    struct programs_failure failure;
    struct observations observations;
};

/* run_status is the judge's status of one run. run_why returns the reason for it, or "". */
enum sim_exit run_status(const struct run_result *result);
const char *run_why(const struct run_result *result);

/* run_warns says whether --fail-on-warning would fail the run. */
bool run_warns(const struct run_result *result);

/* run_result_clear makes *result an empty one. */
void run_result_clear(struct run_result *result);

#endif
