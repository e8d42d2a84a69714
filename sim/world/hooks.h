/* What a command wants to learn from a run. Only `omission` and `doubts` affect the run. Private to
 * sim/. */
#ifndef OCTO_SIM_WORLD_HOOKS_H
#define OCTO_SIM_WORLD_HOOKS_H

#include "sim/sim.h"

#include <stdio.h>

struct programs_diagnostics {
    bool calls, memory;  /* The trace has system calls; memory_hash is computed. */
    const char *history; /* a file, or NULL */
    const char *keep;    /* an existing folder, or NULL */
    octo_node_id cores;  /* `keep` also gets core files of this node. */
    FILE *output;        /* This gets what `test` prints, unless it is NULL. */
    char *error; /* OCTO_SCENARIO_ERROR_BYTES for what could not be written first, or NULL */
};

/* See sim/faults/doubts.h. */
enum doubts_rule : uint8_t {
    DOUBTS_USUAL,
    DOUBTS_END_RUN, /* The first doubt is the verdict. */
    DOUBTS_AS_SEED, /* The plan is a recording, whose run has to equal that of its seed. */
};

/* The command owns what these point to. Each may be NULL. */
struct world_hooks {
    const struct run_survey *survey;
    struct cost_account *cost;
    struct programs_diagnostics diagnostics;
    uint64_t sought_test;            /* as `sought` of struct test_results */
    const struct omission *omission; /* Nothing reads it during a shared start. */
    enum doubts_rule doubts;
};

#endif
