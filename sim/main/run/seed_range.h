/* --seeds A..B: many runs, which are judged in the order of their seeds. Private to sim/main/. */
#ifndef OCTO_SIM_MAIN_RUN_SEED_RANGE_H
#define OCTO_SIM_MAIN_RUN_SEED_RANGE_H

#include "sim/main/report/variation.h"
#include "sim/main/run/outcome.h"
#include "sim/workload/kinds.h"

struct sim_sums {
    uint64_t server_runs;
    uint64_t runs, ok, broken, undecided, different;
    uint64_t internal_errors; /* undecided runs; see judge_is_internal_error */
    uint64_t known;           /* broken runs that --known lists */
    uint32_t engine_checks;   /* the checks that any run used */
    uint64_t calm;            /* runs in which no fault occurred */
    bool interrupted;         /* A signal ends the search during the next seed. */
    bool complete;            /* The search has used up its seeds, or the time of --for. */
    uint64_t last;            /* seed of the last run made */
    /* wall_ns spans from the start of the first run to the end of the last. */
    uint64_t events, virtual_ns, wall_ns;
    uint64_t acked, failed, unknown, elections, crashes, restarts;
    uint64_t impaired, lies_told, lies_ended;
    uint64_t faults[OCTO_FAULT_COUNT];
    uint64_t probes[OCTO_MARK_COUNT];
    uint64_t own_probes[OCTO_OWN_MARKS_MAX];
    struct command_kinds kinds;
    struct observations observations;
    struct sim_vary_tally vary_runs, vary_broken;
    uint64_t excuses[OCTO_EXCUSE_COUNT];
    struct case_counts cases;
    uint64_t missed_seed; /* the first run that the check `exercised` has not judged */
    uint64_t late_seed;   /* the first late run */
    uint64_t suspected;   /* broken runs with a prediction that no other run has broken */
    struct sim_properties properties;
    bool warned;
    bool minimizable; /* A failure is not known. The first of the mildest sort has this seed. */
    uint64_t minimizable_seed;
    uint32_t minimizable_sort;
    struct octo_sim_availability availability; /* The wait and the bound are maxima. */
    size_t used_bytes;                         /* the most that any run used */
    char unmet[OCTO_SCENARIO_ERROR_BYTES]; /* an unmet requirement on all runs together; "": none */
};

/* sim_sums_add counts a run. sim_sums_judge checks the requirements on all runs together, prints
 * those that are unmet unless --json is given, and returns what the judge needs. */
void sim_sums_add(struct sim_sums *sums, const struct run_result *outcome);
struct judge_search sim_sums_judge(const struct sim_program *program, struct sim_sums *sums);

/* sim_many performs the runs, reports them, and returns the exit status. */
enum sim_exit sim_many(struct sim_program *program);

#endif
