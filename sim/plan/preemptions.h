/* A `preemption` line can name a function in place of an address, so that it holds for another
 * build too (docs/plans.md). Private to sim/. */
#ifndef OCTO_SIM_PLAN_PREEMPTIONS_H
#define OCTO_SIM_PLAN_PREEMPTIONS_H

#include "sim/plan/values.h"

/* These are details beside PLAN_PREEMPTION_AT_SITE. The key's identity has the number of a site in
 * the function, and that of a hit. Both count from 1, and 0 stands for all. */
#define PLAN_PREEMPTION_IN_FUNCTION 2u
#define PLAN_PREEMPTION_AT_CALL     3u

/* This has the identity of a preemption without a detail: a thread, and the count of its stops. */
#define PLAN_PREEMPTION_BEFORE_SYSCALL 4u

#define PLAN_FUNCTION_BYTES 128u

/* These are the words of `how=`. */
enum preemption_how { HOW_STALL, HOW_YIELD, HOW_LATE, HOW_STORE, HOW_PROCESS };

static inline bool plan_key_names_function(const struct octo_key *key)
{
    return key->purpose == OCTO_DECIDE_PREEMPTION &&
           (key->detail == PLAN_PREEMPTION_IN_FUNCTION || key->detail == PLAN_PREEMPTION_AT_CALL);
}

/* Such a preemption names an address, or counts the stops of a thread. */
static inline bool plan_line_preempts_by_number(const struct octo_plan_line *line)
{
    return line->key.purpose == OCTO_DECIDE_PREEMPTION && !plan_key_names_function(&line->key);
}

/* This is where a thread is. A name that is not known is "". */
struct code_place {
    char function[PLAN_FUNCTION_BYTES];
    char caller[PLAN_FUNCTION_BYTES]; /* of a library's function: the nearest that is not one */
    uint32_t site;                    /* 0: the instruction is no site */
    bool is_entry;
    bool is_own; /* The function or its caller is outside of the language's standard library. */
    int file;    /* a descriptor of the code's file, which the run owns; -1: it has none */
};

#endif
