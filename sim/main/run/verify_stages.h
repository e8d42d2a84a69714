/* The stages that verify one plan, in a child process. Private to the files verify*.c. */
#ifndef OCTO_SIM_MAIN_RUN_VERIFY_STAGES_H
#define OCTO_SIM_MAIN_RUN_VERIFY_STAGES_H

#include "sim/main/run/verify.h"

struct moved_operation;
struct replacements;

constexpr uint32_t VERIFIER_REPLACED_MAX = 4; /* lines of one plan */

struct verifier {
    const struct verify_request *request;
    struct verification *result;
    struct verify_evidence *evidence; /* that of the result */
    struct octo_plan plan;
    struct octo_plan given; /* has the plan's own copy of the scenario, which `plan` may lack */
    struct octo_plan tried; /* a copy for the tries, which may allow for refused writes */
    uint32_t factor; /* Short runs are cheap, so they get this multiple of the usual counts. */
    /* This is the plan of the finding. If that is a seed, it has only the options. */
    struct octo_plan failing;
    struct test_command built; /* has the cache's folder for a binary that has been built anew */
    uint64_t key;              /* of the result's `resume` */
    bool stopped;              /* It has an answer that does not follow from the evidence. */
    /* `plan` names these replacements of files, each in place of one stale line. */
    uint32_t replaced_count;
    struct verifier_replaced {
        struct replacements *found;
        uint32_t chosen;
    } replaced[VERIFIER_REPLACED_MAX];
};

/* ---- verify.c ---- */

/* verifier_answer sets an answer that rests on no run, and returns false. */
__attribute__((format(printf, 3, 4))) bool verifier_answer(struct verification *result,
                                                           enum verify_answer given,
                                                           const char *format, ...);

/* verifier_take adds a run of `plan` to the evidence. The caller sets the first three members of
 * `run`. It returns whether further runs can change the answer. */
bool verifier_take(struct verifier *verifier, struct verify_run run,
                   const struct try_report *report, const struct octo_plan *plan);

/* verifier_goes_on says whether further runs are wanted. */
bool verifier_goes_on(const struct verifier *verifier);

/* verifier_scout runs a plan in this process, with the survey that try_watch has given for
 * *report, and whatever the caller has added to that. */
void verifier_scout(const struct verifier *verifier, const struct octo_plan *plan,
                    const struct run_survey *survey, struct try_report *report);

/* ---- verify_test.c: this accepts any plan of programs, and answers if it returns false ---- */

bool verifier_test_prepare(struct verifier *verifier) OCTO_MUST_USE;

/* ---- verify_replacement.c: the first returns whether it has changed `plan` ---- */

bool verifier_replacements_follow(struct verifier *verifier);
void verifier_replacements_drop(struct verifier *verifier);

/* ---- verify_refusals.c: this changes `tried`; `own` is the plan's own run ---- */

void verifier_refusals_excuse(struct verifier *verifier, const struct try_report *own);

/* ---- verify_variants.c: `moved` has seen the plan's own run ---- */

void verifier_vary(struct verifier *verifier, struct moved_operation *moved);

/* ---- verify_search.c: `changed` is the scenario's file if it differs from the copy, or NULL -- */

void verifier_search(struct verifier *verifier, const char *changed);

#endif
