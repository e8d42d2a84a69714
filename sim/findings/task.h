/* What the workers of --findings do. Private to sim/findings/. */
#ifndef OCTO_SIM_FINDINGS_TASK_H
#define OCTO_SIM_FINDINGS_TASK_H

#include "sim/findings/folder.h"
#include "sim/main/run/outcome.h"
#include "sim/run/search/search.h"

enum task_kind {
    TASK_SEED = 1,
    /* These leave a plan with its story, and a diagram, in the worker's files. */
    TASK_RECORD,  /* a failure as it is */
    TASK_EXAMINE, /* finds the classes of fault that it needs */
    TASK_SHRINK,  /* minimizes the plan of a defect */
    TASK_RETRY,   /* minimizes another run of it */
    /* These precede the search. */
    TASK_VERIFY, /* reads the plan of a defect, and verifies it unless nothing has changed */
    TASK_KNOWN,  /* finds the cause of a plan that --known avoids */
};

/* Neither struct has pointers. */
struct task {
    enum task_kind kind;
    uint32_t worker;
    uint64_t defect; /* its number */
    /* The run is that of `plan` or, if that is "", that of the seed. */
    char plan[PATH_MAX];
    uint64_t seed;
    struct omission omission;
    char signature[OCTO_SIGNATURE_BYTES]; /* that it has to fail with */
    fault_set suspects;
    char places[CAUSE_PLACES_BYTES]; /* that the minimizer has to keep, or "" */
    uint64_t for_ns;                 /* for the minimizer; 0: no limit */
    bool is_turn;                    /* That limit leaves time for another turn. */
    uint64_t ends_ns; /* The task is killed at this time of sim_clock_ns, unless that is 0. */
    bool verifies;    /* even if nothing has changed */
    uint32_t jobs;    /* for that */
};

struct task_report {
    enum task_ending {
        TASK_FAILED = 0, /* `why` says why. */
        TASK_DONE,
        TASK_PASSES, /* The run does not have the failure. */
        TASK_OUT_OF_TIME,
    } ending;
    char why[DEFECT_NOTE_BYTES];      /* also the grounds of `status` */
    char other[OCTO_SIGNATURE_BYTES]; /* the failure that a run had instead of the task's, or "" */
    struct cause cause;               /* of the plan, or what the run of a seed had */
    bool finished;                    /* The minimizer had enough time. */
    uint32_t failed, tries;           /* the plan's rate, or 0 */
    struct avoidance rule;            /* as in struct defect */
    bool verified;
    enum defect_status status; /* if it was */
};

struct task_result {
    struct task_report report;
    struct run_result run; /* of TASK_SEED */
};

/* task_perform is `work` of a search. All but a seed run in a child. */
bool task_perform(const struct sim_program *program, const struct findings_folder *folder,
                  const struct defect_list *list, const struct search_worker *worker,
                  const struct task *task, struct task_result *result);

#endif
