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
        bool known;
        /* how --known lists its runs: not at all, or by an entry without or with limits */
        enum { GROUP_UNLISTED, GROUP_LISTED, GROUP_LIMITED } listing;
        struct sim_offer offer;
        struct sim_vary_tally vary;
    } groups[SIM_GROUPS_MAX]; /* from the mildest sort, and within one in the order of runs */
    uint32_t count;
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

/* sim_groups_add adds a run that has broken a property. */
enum sim_novelty sim_groups_add(struct sim_groups *groups, const struct run_result *outcome);

/* sim_groups_get is for a table that has only one group for each symptom, in the order of their
 * first calls. It returns that group, for the caller to count in, or NULL if the table is full. */
struct sim_group *sim_groups_get(struct sim_groups *groups, const char *signature);

#endif
