/* The minimizer as a function, for commands that choose what to minimize. Private to sim/. */
#ifndef OCTO_SIM_MIN_JOB_H
#define OCTO_SIM_MIN_JOB_H

#include "sim/min/cause_survey.h"

enum min_depth {
    MIN_WHOLE = 0,
    MIN_RATED,   /* It leaves out the extras: the values of `vary`, and the point of no return. */
    MIN_EXTRAS,  /* It adds those to a plan that has its rate. */
    MIN_CLASSES, /* It finds the classes of fault that the failure needs, and measures no rate. */
    MIN_NOTHING, /* It records the run, and tells its story. */
};

/* The caller owns all that this points to. */
struct min_job {
    enum min_depth depth;
    const char *plan;                       /* the path of the failing run; or NULL, and then */
    const struct octo_sim_options *options; /* these have its seed (and else may be NULL), */
    const struct omission *omission;        /* this is what it leaves out, or NULL, */
    const char *scenario;                   /* and this is the name that its plan gets */
    const char *expect; /* the signature of the failure among those of a seed; NULL: any */
    fault_set suspects; /* Unless this is 0, it first tries the faults of only these classes. */
    const struct cause *examined; /* NULL, or the cause of a plan whose classes are known */
    /* Unless this is NULL, the job ends as soon as it is true of the plan's cause. */
    bool (*is_listed)(const void *context, const struct cause *cause);
    const void *context;
    uint64_t for_ns;    /* 0: only the usual limit of work applies */
    uint64_t shrink_ns; /* of that, between the examination and the rate of programs; 0: all */
    bool no_checkpoints;
    const char *output, *html; /* `html` may be NULL. */
    const char *home;          /* The diagram gives this path for the plan; NULL: `output`. */
    const char *simulator;     /* the program in that command; NULL: octo-sim */
    char *other; /* NULL, or OCTO_SIGNATURE_BYTES for a failure that comes instead of `expect` */
    struct cause *cause; /* gets that of the resulting plan */
};

static inline bool min_job_lists(const struct min_job *job, const struct cause *cause)
{
    return job->is_listed != nullptr && job->is_listed(job->context, cause);
}

struct min_outcome {
    enum sim_exit status; /* OK: the files are written; BROKEN: the run does not have the failure */
    bool finished;        /* Neither the time nor a signal has ended the search. */
    bool is_draft;        /* It has ended as MIN_CLASSES does. */
    bool is_listed;       /* It has ended at a listed cause, and left a plan without a story. */
};

/* min_job_run has globals, takes signals and may end the process, so call it once, in a child. It
 * saves its progress as `output`, and complains on standard error. */
struct min_outcome min_job_run(const struct min_job *job, const struct octo_machine *machine);

/* min_plan_story returns the comment lines that tell the story of a plan. Headers may follow. */
const char *min_plan_story(const char *text);

#endif
