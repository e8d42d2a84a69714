/* What the workers of --findings do. Private to sim/findings/. */
#ifndef OCTO_SIM_FINDINGS_TASK_H
#define OCTO_SIM_FINDINGS_TASK_H

#include "sim/defects/tasks.h"
#include "sim/findings/folder.h"
#include "sim/main/run/verify.h"
#include "sim/run/search/search.h"
#include "sim/workload/kinds.h"

/* A task as a worker gets it. Neither this nor its result has pointers. */
struct assignment {
    struct task task;
    uint32_t worker;
    char plan[PATH_MAX];      /* of its run; "": that is its seed's */
    struct omission omission; /* of its steering */
    uint64_t ends_ns;         /* It ends at this time of sim_clock_ns, unless that is 0. */
    uint32_t jobs;            /* of the verifier */
};

struct task_result {
    struct task_report report;
    struct run_result run;      /* of the tasks up to TASK_AIM */
    struct command_kinds kinds; /* of the same tasks: those of the errand */
    /* The reference run has shown these steps, and `report.proof.programs`. */
    struct step_listing {
        uint32_t count;
        bool has_more;
        struct program_step items[STEPS_MAX];
    } steps;
};

struct errand {
    const struct sim_program *program;
    const struct findings_folder *folder;
    const struct defect_list *list; /* as it was when the worker started */
    struct verify_seeds *verified;  /* may be NULL */
    const struct assignment *assignment;
    struct command_kinds *kinds; /* A seed of linked code adds to these. */
};

/* ---- task.c ---------------------------------------------------------------------------------- */

/* task_perform is `work` of a search. All but a seed and a step run work in a child. */
bool task_perform(const struct errand *errand, const struct search_worker *worker,
                  struct task_result *result);

/* task_plan_load loads a plan with the scenario and the programs that the command names, and gives
 * the report its rate, its rule and `is_unchanged`. False: the report says why it cannot. Call
 * octo_plan_free in either case. */
[[nodiscard]] bool task_plan_load(const struct errand *errand, const char *path,
                                  struct octo_plan *plan, struct task_report *report);

/* task_scenario returns the file of the scenario that task_plan_load gives a plan, or NULL if that
 * keeps its own. */
const char *task_scenario(const struct errand *errand);

/* task_rule_derive gives a report the rule that leaves out the command of a cause, if it has one.
 */
void task_rule_derive(const struct cause *cause, struct task_report *report);

/* ---- linked.c -------------------------------------------------------------------------------- */

/* linked_digest adds the files of this program and of its libraries to *digest. False: one of them
 * cannot be read. */
[[nodiscard]] bool linked_digest(uint64_t *digest);

/* linked_budget_ns returns the `budget_ns` of a task, which ends a callback that blocks for ever,
 * and a loop in Octo's own nodes. It is 0 for programs. linked_death_explain gives the task of a
 * worker that has ended in such a way, or has died, a failure. */
uint64_t linked_budget_ns(const struct sim_program *program, const struct task *task);
void linked_death_explain(const struct search_run *run, struct task_result *result);

/* linked_test_name writes what tells the list of this program and scenario from others. It has the
 * mark unless the code is Octo's own. */
#define LINKED_MARK " (linked)"
void linked_test_name(const struct sim_program *program, char name[OCTO_SIGNATURE_BYTES]);

/* ---- task_checks.c: the reference run, TASK_REPLAY, TASK_VERIFY and TASK_KNOWN --------------- */

void task_reference(const struct errand *errand, struct task_result *result);
void task_replay(const struct errand *errand, struct task_report *report);
void task_verify(const struct errand *errand, struct task_report *report);
void task_known(const struct errand *errand, struct task_report *report);

#endif
