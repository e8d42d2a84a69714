/* The work that a list of defects needs. schedule.c chooses the next task, and results.c applies
 * its report. Both are pure: they reach files only through a struct defect_store, and get the time
 * as an argument. Private to sim/. */
#ifndef OCTO_SIM_DEFECTS_TASKS_H
#define OCTO_SIM_DEFECTS_TASKS_H

#include "sim/defects/list.h"

enum task_kind {
    TASK_SEED = 1,
    TASK_REFERENCE, /* the reference run, or with a step in its steering a step run */
    TASK_AIM,       /* a seed that aims at a verified defect */
    /* These leave a plan with its story, and a diagram, in the worker's files. */
    TASK_RECORD,  /* a failure as it is */
    TASK_EXAMINE, /* finds the classes of fault that it needs, and goes on to a plan with a rate */
    TASK_SAMPLE,  /* does so for a run that a defect seems to explain */
    TASK_SHRINK,  /* continues with the plan of a defect whose pass has ended early */
    TASK_RETRY,   /* minimizes another run of it */
    TASK_EXTRAS,  /* adds the values of `vary` and the point of no return to its plan */
    /* These precede the search. */
    TASK_REPLAY, /* runs the plan of a defect once, with today's programs */
    TASK_VERIFY, /* verifies it, as far as the time allows */
    TASK_KNOWN,  /* finds the cause of a plan that --known avoids */
};

constexpr uint32_t TASK_LISTED_MAX = 12;

/* Neither a task nor its report has pointers. */
struct task {
    enum task_kind kind;
    uint64_t defect; /* its number */
    /* The run is that of the defect's plan, or else of a saved plan, or else of the seed. */
    bool of_own_plan;
    uint64_t plan, seed;
    struct steering steering;             /* also of the verifier's search */
    char signature[OCTO_SIGNATURE_BYTES]; /* that it has to fail with */
    fault_set suspects;
    struct cause cause; /* of the defect */
    bool is_draft;      /* Nobody wants a plan with a rate, so the classes are enough. */
    uint32_t listed_count;
    struct cause listed[TASK_LISTED_MAX]; /* of the defects that the failure may turn out to be */
    uint64_t for_ns;    /* for the minimizer, which then finishes its plan; 0: no limit */
    uint64_t shrink_ns; /* of that, for shrinking; the plan then gets its rate. 0: no limit */
    bool is_turn;       /* Those limits leave time for another turn. */
    bool has_rival;     /* An open defect with the same symptom needs no other faults. */
    uint64_t limit_ns;  /* After so long, it is cut off; 0: never */
    char resume[DEFECT_RESUME_BYTES];
};

constexpr uint32_t TASK_FAILURES_MAX = 17;

struct task_report {
    enum task_ending {
        TASK_FAILED = 0, /* `why` says why. */
        TASK_DONE,
        TASK_PASSES, /* The run does not have the failure. */
        TASK_OUT_OF_TIME,
    } ending;
    char why[DEFECT_NOTE_BYTES];      /* also the grounds of the verifier's answer */
    char other[OCTO_SIGNATURE_BYTES]; /* the failure that a run had instead of the task's, or "" */
    struct cause cause;               /* of the plan, or what the run of a seed had */
    bool finished;                    /* The minimizer had enough time. */
    bool is_draft;                    /* It has found only the classes of fault. */
    bool is_listed; /* It has stopped there, because of task_is_listed, and has told no story. */
    uint32_t failed, tries; /* the plan's rate, or 0 */
    struct avoidance rule;  /* as in struct defect */
    /* A replay gives the digest of this, and the verifier the rest. With PROOF_NONE, that has not
     * finished, unless `is_undecided` says that it cannot tell for now. */
    struct proof proof;
    bool is_undecided;
    bool is_unchanged; /* An earlier release has made the plan, with the replay's programs. */
    uint32_t failure_count;
    struct failure failures[TASK_FAILURES_MAX]; /* that the verifier has met, and not judged */
};

/* The files of the defects, and the user's known failures. */
struct defect_store {
    void *context;
    /* This asks about the plan alone, or about any file. */
    bool (*is_edited)(void *context, const struct defect *defect, bool only_plan);
    /* This gives a defect the plan, the story and the diagram of the task that has just ended,
     * or only the plan. False: that has left none. */
    bool (*files_take)(void *context, struct defect *defect, bool only_plan);
    /* This calls list_remove, and removes the files. The entry has joined `twin`, or NULL. */
    void (*remove)(void *context, struct defect *entry, const struct defect *twin);
    /* This says whether a line of --known lists a failure with faults of these classes. */
    bool (*is_listed)(void *context, const char *signature, fault_set classes);
};

/* ---- schedule.c ------------------------------------------------------------------------------ */

/* What cannot wait for the next command may go on for so long after the time is over. */
constexpr uint64_t SCHEDULE_OVERTIME_NS = 60 * OCTO_SECOND;

struct schedule {
    uint64_t for_ns, left_ns;           /* of the command; without a limit, 0 and UINT64_MAX */
    uint64_t searched_ns, minimized_ns; /* of all workers, with the tasks in progress */
    uint64_t run_ns;                    /* the mean of a seed; 0: none has ended */
    uint32_t jobs;
    bool seeds_remain;
    uint64_t over_ns; /* since the time has ended */
};

enum schedule_answer {
    SCHEDULE_WAIT = 0, /* for the end of another task. If there is none, the command is over. */
    SCHEDULE_TASK,
    SCHEDULE_SEED, /* The caller chooses one of the search. */
};

/* schedule_next says what an idle worker does. Each task that it gives needs a call of results_take
 * or results_aimed, unless the command is interrupted. */
enum schedule_answer schedule_next(struct defect_list *list, const struct defect_store *store,
                                   const struct schedule *schedule, struct task *task);

/* schedule_minimizing returns the defect that gains most from the minimizer, or NULL. */
struct defect *schedule_minimizing(const struct defect_list *list, const struct schedule *schedule);

/* schedule_task_ends notes whether a task has reached its limit. Call it before results_take. */
void schedule_task_ends(struct defect_list *list, const struct task *task, bool is_cut_off,
                        uint64_t took_ns);

/* ---- results.c ------------------------------------------------------------------------------- */

/* task_listed_set gives a task of the minimizer the causes at which it may stop, because its
 * failure would then only be counted. task_is_listed says whether a cause is one of those. */
void task_listed_set(struct task *task, const struct defect_list *list,
                     const struct defect_store *store);
bool task_is_listed(const struct task *task, const struct cause *cause);

/* task_may_replace_plan says whether its defect may get a plan that a task has saved on its way. */
bool task_may_replace_plan(const struct task *task, const struct defect *defect);

/* results_take applies the report of any task after TASK_AIM. The failures of the others
 * go to list_take, and results_aimed then counts an aimed seed. All three need results_settle
 * afterwards, and so does a list that has begun. */
void results_take(struct defect_list *list, const struct defect_store *store,
                  const struct task *task, const struct task_report *report);
void results_aimed(struct defect_list *list, const struct task *task, bool has_verdict);
void results_settle(struct defect_list *list, const struct defect_store *store);

#endif
