/* This groups the failures of many runs by signature and by the harshest sort of fault in a run,
 * and knows which of them are expected. It is private to sim/main/. */
#ifndef OCTO_SIM_MAIN_REPORT_GROUPS_H
#define OCTO_SIM_MAIN_REPORT_GROUPS_H

#include "common/json/json.h"
#include "sim/run/known/known.h"
#include "sim/main/report/variation.h"
#include "sim/main/run/outcome.h"

#define SIM_GROUPS_MAX 1024u

/* This has no pointers, because it is shared with the process that continues after a crash. */
struct sim_groups {
    struct sim_group {
        char signature[OCTO_SIGNATURE_BYTES];
        uint64_t runs, seed; /* The seed is that of the first run. */
        uint32_t causes;     /* All of its runs had these engine_causes. */
        uint32_t sort;       /* of sim_harshest_sort */
        bool known;
        bool limited; /* Only an entry with limits lists these runs of the signature. */
        struct sim_offer offer;
        struct sim_vary_tally vary;
    } groups[SIM_GROUPS_MAX]; /* from the mildest sort, and within one in the order of runs */
    uint32_t count;
    uint64_t known_runs;
    char scenario[OCTO_SCENARIO_NAME_BYTES]; /* of all runs, or "" */
    struct sim_known known;
};

/* sim_groups_read reads the file of --known, if there is one. It complains and returns false if
 * that fails. */
bool sim_groups_read(const struct sim_program *program, struct sim_groups *groups) OCTO_MUST_USE;

/* These are in falling order of interest. */
enum sim_novelty {
    SIM_FAILURE_NEW,     /* No earlier run with its signature had faults as mild. */
    SIM_FAILURE_HARSHER, /* It is the first of its group, but a milder group has the signature. */
    SIM_FAILURE_REPEATED,
    SIM_FAILURE_KNOWN,
};

/* sim_groups_add adds a run that has broken a property. */
enum sim_novelty sim_groups_add(struct sim_groups *groups, const struct run_result *outcome);

/* sim_groups_wanted says whether the report shows groups in place of repeated failures. */
bool sim_groups_wanted(const struct sim_program *program);
/* `runs` counts all runs of the search. With NULL, the values of `vary` are left out. */
void sim_groups_report(const struct sim_program *program, const struct sim_groups *groups,
                       const struct sim_vary_tally *runs);

/* sim_groups_json adds the member `failures`, unless there are none. */
void sim_groups_json(struct octo_json *object, const struct sim_groups *groups);

/* sim_groups_report_unused names the entries of --known that no run has matched. */
void sim_groups_report_unused(const struct sim_program *program, const struct sim_groups *groups);

#endif
