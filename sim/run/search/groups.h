/* Groups the failures of many runs by signature and by the harshest sort of fault in a run, and
 * knows which of them are expected. Private to sim/. */
#ifndef OCTO_SIM_RUN_SEARCH_GROUPS_H
#define OCTO_SIM_RUN_SEARCH_GROUPS_H

#include "sim/run/known/known.h"
#include "sim/run/result.h"
#include "sim/scenario/vary.h"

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

/* These are in falling order of interest. */
enum sim_novelty {
    SIM_FAILURE_NEW,     /* No earlier run with its signature had faults as mild. */
    SIM_FAILURE_HARSHER, /* It is the first of its group, but a milder group has the signature. */
    SIM_FAILURE_REPEATED,
    SIM_FAILURE_KNOWN,
};

/* sim_groups_add adds a run that has broken a property. */
enum sim_novelty sim_groups_add(struct sim_groups *groups, const struct run_result *outcome);

/* sim_groups_get is for a table that has only one group for each signature, in the order of their
 * first calls. It returns that group, for the caller to count in, or NULL if the table is full. */
struct sim_group *sim_groups_get(struct sim_groups *groups, const char *signature);

#endif
