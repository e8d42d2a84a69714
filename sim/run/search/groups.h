/* Groups the failures of many runs as a list of defects does before it minimizes (sim/defects/),
 * and knows which of them are expected. A group has one symptom. Unless that names its mistake, its
 * runs also have the same harshest sort of fault. Private to sim/. */
#ifndef OCTO_SIM_RUN_SEARCH_GROUPS_H
#define OCTO_SIM_RUN_SEARCH_GROUPS_H

#include "sim/run/known/known.h"
#include "sim/run/result.h"
#include "sim/scenario/vary.h"

#define SIM_GROUPS_MAX   1024u
#define SIM_WORDINGS_MAX 256u

/* This has no pointers, because it is shared with the process that continues after a crash. */
struct sim_groups {
    struct sim_group {
        char signature[OCTO_SIGNATURE_BYTES], symptom[OCTO_SIGNATURE_BYTES];
        uint64_t runs, seed; /* The seed and the signature are those of its first mildest run. */
        uint32_t causes;     /* All of its runs had these engine_causes. */
        uint32_t sort;       /* of sim_harshest_sort */
        uint32_t number; /* of its symptom. Those count from 0, in the order of their first runs. */
        bool known;
        /* how --known lists its runs: not at all, or by an entry without or with limits */
        enum { GROUP_UNLISTED, GROUP_LISTED, GROUP_LIMITED } listing;
        struct sim_offer offer;
        struct sim_vary_tally vary;
    } groups[SIM_GROUPS_MAX]; /* from the mildest sort, and within one in the order of runs */
    uint32_t count, symptom_count;
    /* These are the signatures that --known does not list, because an entry needs one. */
    char wordings[SIM_WORDINGS_MAX][OCTO_SIGNATURE_BYTES];
    uint32_t wording_count;
    uint64_t known_runs;
    char scenario[OCTO_SCENARIO_NAME_BYTES]; /* of all runs, or "" */
    struct sim_known known;
};

/* These are in falling order of interest. */
enum sim_novelty {
    SIM_FAILURE_NEW,     /* No earlier run with its symptom had faults as mild. */
    SIM_FAILURE_HARSHER, /* It is the first of its group, but a milder group has the symptom. */
    SIM_FAILURE_REPEATED,
    SIM_FAILURE_KNOWN,
};

/* sim_groups_add adds all failures of a run that has broken a property, and sim_groups_add_one only
 * that with a signature. */
enum sim_novelty sim_groups_add(struct sim_groups *groups, const struct run_result *outcome);
enum sim_novelty sim_groups_add_one(struct sim_groups *groups, const struct run_result *outcome,
                                    const char signature[OCTO_SIGNATURE_BYTES]);

/* sim_groups_number returns the number of a signature's symptom, or `symptom_count` if no group has
 * that. sim_groups_sum returns the mildest group of a symptom, with the `runs` of all. */
uint32_t sim_groups_number(const struct sim_groups *groups, const char *signature);
struct sim_group sim_groups_sum(const struct sim_groups *groups, uint32_t number);

#endif
