/* The state of one command with --findings, and what its files offer each other. Private to
 * sim/findings/. */
#ifndef OCTO_SIM_FINDINGS_SESSION_H
#define OCTO_SIM_FINDINGS_SESSION_H

#include "sim/defects/turns.h"
#include "sim/findings/findings.h"
#include "sim/findings/task.h"
#include "sim/main/report/progress.h"
#include "sim/main/run/seed_range.h"
#include "sim/run/known/known.h"

#include <signal.h>

#define DOUBTS_MAX 8u

struct findings {
    struct sim_program *program;
    struct findings_folder folder;
    struct defect_list list;
    struct sim_known known; /* Its lines `avoid` match nothing, because they are in the list. */
    struct sim_sums sums;   /* of this command */
    uint64_t lowest_seed;   /* in those sums */
    struct sim_progress progress;
    /* The undecided runs of this command, by their reasons. */
    struct doubt {
        char why[OCTO_WHY_BYTES];
        uint64_t runs, seed;
        bool repeats; /* That seed left nothing out, so --seed repeats its run. */
    } doubts[DOUBTS_MAX];
    uint32_t doubt_count;
    /* the time of the workers' tasks that have ended */
    uint64_t searched_ns, stepped_ns, minimized_ns, verified_ns;
    struct tested {
        enum { REFERENCE_NONE = 0, REFERENCE_DUE, REFERENCE_RUNS, REFERENCE_ENDED } reference;
        struct evidence early;         /* Runs add to this, */
        bool is_current;               /* until the list's evidence is known to be today's. */
        struct command_kinds kinds;    /* of linked code */
        struct keys begun;             /* the step runs of this command */
        uint64_t step_runs;            /* that have ended */
        uint64_t cheap_runs, cheap_ns; /* These are among the seeds. */
        fault_set costly; /* A cheap seed leaves these out. 0: there are no such seeds. */
    } tested;
    uint32_t worker;        /* whose task has just ended */
    bool cannot_start;      /* The test of `-- COMMAND` does not run. */
    struct run_result last; /* is that run */
};

static inline bool findings_are_linked(const struct findings *findings)
{
    return findings->program->arguments.options.host != OCTO_SIM_HOST_PROGRAMS;
}

/* findings_name (findings.c) writes what tells the list of a command from those of other tests. */
void findings_name(const struct sim_program *program, char name[OCTO_SIGNATURE_BYTES]);

/* ---- loop.c ---------------------------------------------------------------------------------- */

/* loop_run works until the seeds or the time are used up, or until *stop is set. `known` has the
 * lines `avoid`. */
void loop_run(struct findings *findings, const struct sim_known *known,
              const volatile sig_atomic_t *stop);

/* ---- runs.c ---------------------------------------------------------------------------------- */

/* failures_take gives the list the failures of a seed's run that --known does not list. Each test
 * that has failed in it is a failure of its own. It returns whether an open defect seems to explain
 * one. seed_count counts a run of the search. */
bool failures_take(struct findings *findings, const struct task *task,
                   const struct task_result *result);
void seed_count(struct findings *findings, const struct run_result *run, struct steering steering);
/* reference_count counts the reference run or a step run, and gives the list its failures. */
void reference_count(struct findings *findings, const struct task *task,
                     const struct task_result *result);

/* ---- tested.c: the evidence of a list -------------------------------------------------------- */

/* tested_begin precedes the first task and any fork. Only with `has_own_seeds` is there a reference
 * run. tested_end follows the last task. */
void tested_begin(struct findings *findings, bool has_own_seeds);
void tested_end(struct findings *findings);
/* tested_run_take follows each run of the search, and tested_reference_take the reference run. */
void tested_run_take(struct findings *findings, const struct run_result *run, bool is_reference);
void tested_reference_take(struct findings *findings, const struct task_result *result);

/* tested_kinds_take follows a seed of linked code. */
void tested_kinds_take(struct findings *findings, const struct command_kinds *more);

/* tested_gaps returns what the list has not tested, until the next call. */
const struct gaps *tested_gaps(const struct findings *findings);
#define TESTED_NO_GAP "Octo knows of no gap"

/* ---- entries.c ------------------------------------------------------------------------------- */

struct defect_store entries_store(struct findings *findings);

/* entries_progress_take keeps the plan that a task has saved so far, if that is the shortest. */
void entries_progress_take(struct findings *findings, const struct assignment *assignment);

/* entries_publish saves and shows what has changed. With `all`, it saves even if nothing has. */
void entries_publish(struct findings *findings, bool all);

/* ---- order.c --------------------------------------------------------------------------------- */

/* order_begin makes arguments->first the first place of this command in the order of seeds. Seeds
 * that were given are run again once an earlier command has passed their end. */
void order_begin(struct defect_list *list, struct sim_arguments *arguments);

/* order_seed returns the seed at a place, and order_group the group whose start it shares. */
uint64_t order_seed(const struct defect_list *list, uint64_t place);
uint64_t order_group(const struct defect_list *list, uint64_t place);

/* ---- outputs.c ------------------------------------------------------------------------------- */

/* outputs_begin prepares the files of --junit, --markdown and --sarif, and complains if it cannot.
 * outputs_end writes them, and returns `status` unless that fails. */
[[nodiscard]] bool outputs_begin(struct findings *findings);
[[nodiscard]] enum sim_exit outputs_end(const struct findings *findings, enum sim_exit status);

/* ---- report.c and page.c --------------------------------------------------------------------- */

/* The words about a defect that all reports share. Each is "" if there is nothing to say. */
struct defect_words {
    char title[CAUSE_TEXT_BYTES], faults[CAUSE_TEXT_BYTES], left_out[CAUSE_TEXT_BYTES];
    char note[DEFECT_NOTE_BYTES];     /* the grounds of its status, or an obstacle */
    char state[64];                   /* "fails 8 of 10", "fixed", "not minimized yet" ... */
    char mark[DEFECT_WHY_BYTES + 64]; /* "marked known: by design" */
    char seen[128];                   /* "first seen 2027-01-31 at 0123456789ab, last seen ..." */
};
void defect_words(const struct defect_list *list, const struct defect *defect,
                  struct defect_words *words);

/* These are the parts of a story, as bits. story_part_of returns that of a line. */
enum story_part {
    STORY_SETTINGS = 1, /* what the plan says of varied settings and stalls */
    STORY_OBSERVED = 2,
    STORY_FAULTS = 4,
    STORY_CAUSE = 8,
    STORY_STEPS = 16,
};
enum story_part story_part_of(const char *line);

/* report_warns says whether the runs that have verified a defect had warnings. */
bool report_warns(const struct defect_list *list);

/* report_headline writes "3 defects in 412 runs". report_row prints the lines of one defect, and
 * report_list all of them. report_search sums up the runs of this command. */
void report_headline(const struct defect_list *list, FILE *out);
void report_row(const struct defect_list *list, const struct defect *defect, FILE *out);
void report_rows(const struct defect_list *list, FILE *out); /* by rank, without a headline */
void report_gaps(const struct findings *findings, FILE *out);
void report_list(const struct findings *findings, FILE *out);
void report_search(const struct findings *findings, FILE *out);

/* report_markdown writes the bug report of a defect, and page_write index.html. */
void report_markdown(const struct findings *findings, const struct defect *defect, FILE *out);
void page_write(const struct findings *findings, FILE *out);

#endif
