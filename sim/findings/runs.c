/* What the run of a seed adds to a list, and to the sums of its command. */
#include "sim/findings/session.h"

#include "sim/min/cause_survey.h"
#include "sim/run/failed_tests.h"

static void doubt_add(struct findings *findings, const struct run_result *run, bool repeats)
{
    struct doubt *doubt = findings->doubts;
    const char *const why = run_why(run);

    /* Reasons that differ only from their first number on are one. */
    while (doubt < findings->doubts + findings->doubt_count &&
           strncmp(doubt->why, why, octo_max_u64(strcspn(why, "0123456789"), 24)) != 0)
        doubt++;
    if (doubt == findings->doubts + DOUBTS_MAX)
        return;
    findings->doubt_count += doubt->runs == 0;
    if (doubt->runs++ > 0 && (doubt->repeats || !repeats))
        return;
    (void)snprintf(doubt->why, sizeof doubt->why, "%s", why);
    doubt->seed = run->options.seed;
    doubt->repeats = repeats;
}

bool failures_take(struct findings *findings, const struct task *task,
                   const struct task_result *result)
{
    const struct run_result *const run = &result->run;
    const struct sim_known_run limits = {findings->program->arguments.scenario.name,
                                         run->sim.faults};
    struct defect_list *const list = &findings->list;
    struct failure failure = {
        .seed = task->seed, .steering = task->steering, .run = result->report.cause};
    bool is_explained = false;

    if (run_status(run) != SIM_EXIT_BROKEN || run->known)
        return false;
    for (struct run_failure one = {}; run_failure_next(run, &one);) {
        memcpy(failure.signature, one.signature, sizeof failure.signature);
        memcpy(failure.why, one.why, sizeof failure.why);
        cause_take(&failure.run, run, failure.signature);
        if (sim_known_lists(&findings->known, failure.signature, &limits))
            continue;
        is_explained |= list_suspect(list, &failure) != nullptr;
        list_take(list, &failure);
    }
    if (run->failure.tests.left_out > list->tests_left_out)
        list->tests_left_out = run->failure.tests.left_out;
    return is_explained;
}

void seed_count(struct findings *findings, const struct run_result *run, struct steering steering)
{
    const struct test_results *const tests = &run->failure.tests;
    const bool is_plain = steering.classes == 0 && steering.rules == 0;
    struct defect_list *const list = &findings->list;
    const uint64_t last = findings->sums.last;

    if (findings->sums.runs == 0 || run->options.seed < findings->lowest_seed)
        findings->lowest_seed = run->options.seed;
    sim_sums_add(&findings->sums, run);
    findings->sums.last = octo_max_u64(last, run->options.seed);
    findings->sums.known += run_status(run) == SIM_EXIT_BROKEN && run->known;
    findings->tested.cheap_runs += steering.is_brief;
    tested_run_take(findings, run, false);
    list->runs++;
    list->seed_end = octo_max_u64(list->seed_end, run->options.seed + 1);
    for (enum fault_class which = 0; which < FAULT_CLASS_COUNT && is_plain; which++)
        list->runs_with[which] += run->faults.of[which] > 0;
    if (run_status(run) == SIM_EXIT_UNDECIDED) {
        list->undecided++;
        doubt_add(findings, run, is_plain);
    }
    if (sim_runs_test(&findings->program->arguments) && (tests->none_ran || tests->unstarted)) {
        findings->cannot_start = true;
        findings->last = *run;
    }
}

/* Such a run lacks what the scenario requires of a seed, so it may be vacuous. */
void reference_count(struct findings *findings, const struct task *task,
                     const struct task_result *result)
{
    const struct run_result *const run = &result->run;
    const uint64_t step = task->steering.step;

    if (step == 0)
        tested_reference_take(findings, result);
    tested_run_take(findings, run, step == 0);
    findings->tested.step_runs += step != 0;
    findings->list.runs++;
    if (run->sim.verdict.property != OCTO_PROPERTY_NON_VACUOUS)
        (void)failures_take(findings, task, result);
    if (run_status(run) == SIM_EXIT_UNDECIDED) {
        findings->list.undecided++;
        findings->sums.internal_errors += judge_is_internal_error(&run->sim.verdict);
        doubt_add(findings, run, step == 0);
    } else if (run->failure.has_struck) {
        evidence_step_done(&findings->list.evidence, step);
    }
}
