/* A copy of a client repeats the random bytes, times and process IDs of the first start, which may
 * look like a bug of the program. So a failure counts only if the same run fails with real starts.
 * The engine makes that run before anyone reads the verdict (sim/programs/real_starts.c). This says
 * when it need not. Private to sim/. */
#ifndef OCTO_SIM_SCENARIO_REAL_STARTS_H
#define OCTO_SIM_SCENARIO_REAL_STARTS_H

#include "sim/results/observations.h"
#include "sim/scenario/programs.h"

/* Such names of OBSERVED_CLIENT_START count copies. */
#define START_COPIED "copied"

#define REAL_STARTS_CASES         4096u
#define REAL_STARTS_WARNING_BYTES 512u

struct real_starts {
    enum {
        CONFIRM_NEW = 0, /* all but the run `confirmed`, if its plan has unchanged inputs */
        CONFIRM_ALL,
        CONFIRM_NONE, /* The caller confirms its result. */
    } confirms;
    /* The trace hash of the latest run whose failure was confirmed, or 0. Plans store it. A
     * signature would not do, because a repeated ID may give that of a real failure. */
    uint64_t confirmed;
    bool is_silent; /* A failure that vanishes leaves neither a plan nor a warning. */
    bool makes_no_retry;
    /* A known failure yields to a new one of another confirming run. A search also sets
     * `unchanged`: a known failure is then not confirmed if real starts have changed nothing in
     * like runs. The engine notes those there, in REAL_STARTS_CASES zeroed words of shared memory.
     * `faults` has OCTO_FAULT_COUNT counts. */
    bool (*is_known)(const struct programs *programs, const struct octo_verdict *verdict,
                     const uint64_t *faults);
    uint64_t *unchanged;
    /* These are for the run that confirms. Each variant gives real starts other random bytes. In
     * all but 0, they may see the monotonic clock of the first start, as copies have. */
    uint32_t variant;
    bool sets_clocks_back;
    /* The engine sets these, for the runs of this process. */
    bool has_copied;
    char vanished[OBSERVATION_NAME_BYTES]; /* the plan of the latest failure that did, or "" */
    /* the latest warning that a confirmed verdict has yielded to another, or "" */
    char displaced[REAL_STARTS_WARNING_BYTES];
};
extern struct real_starts real_starts;

#endif
