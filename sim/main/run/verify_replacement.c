/* If today's programs replace a file whose operation the plan names, the verifier goes on with a
 * plan that names the replacement (sim/run/tries/replacement.h). That inherits the rate. */
#include "sim/main/run/verify_stages.h"

#include "sim/base/host_memory.h"
#include "sim/run/tries/replacement.h"

/* Runs a plan as a try of itself. */
static void plan_judge(const struct verifier *verifier, const struct octo_plan *plan,
                       struct try_report *report)
{
    const struct run_survey survey = try_watch(plan, &report);

    verifier_scout(verifier, plan, &survey, report);
}

static void rate_inherit(const struct verifier *verifier, struct octo_plan *plan)
{
    const struct plan_rate *const rate = plan_rate_of(&verifier->plan);

    host_memory_require(rate == nullptr || plan_rate_set(plan, rate));
}

/* Replaces *plan and *report with those for the first replacement with which the run counts, or
 * else with which that line is no longer stale. False: there is none. */
static bool replacement_choose(struct verifier *verifier, struct verifier_replaced *replaced,
                               struct octo_plan *plan, struct try_report *report)
{
    const struct verify_run run = {STAGE_OWN_RUN,
                                   .variant = "that aims the fault at the file's replacement"};
    const uint32_t stale_line = report->stale_line;
    struct octo_plan best = {};
    struct try_report own;

    for (uint32_t i = 0; i < replacements_count(replaced->found) &&
                         report->ending != TRY_SURVIVES && verifier_goes_on(verifier);
         i++) {
        struct octo_plan next;
        replacement_follow(replaced->found, i, plan, &next);
        rate_inherit(verifier, &next);
        plan_judge(verifier, &next, &own);
        (void)verifier_take(verifier, run, &own, &next);
        if (own.stale_line == stale_line || (best.count > 0 && own.ending != TRY_SURVIVES)) {
            octo_plan_free(&next);
            continue;
        }
        octo_plan_free(&best);
        best = next;
        *report = own;
        replaced->chosen = i;
    }
    if (best.count == 0)
        return false;
    octo_plan_free(plan);
    *plan = best;
    return true;
}

/* Returns whether the stale line of the report has been mended. */
static bool line_mend(struct verifier *verifier, struct octo_plan *plan, struct try_report *report)
{
    struct verifier_replaced *const replaced = &verifier->replaced[verifier->replaced_count];
    struct try_report unused;

    replaced->found = replacements_create(plan, report->stale_line - 1);
    if (replaced->found == nullptr)
        return false;
    verifier->replaced_count++;
    const struct run_survey survey = replacements_survey(replaced->found);
    verifier_scout(verifier, plan, &survey, &unused);
    return replacement_choose(verifier, replaced, plan, report);
}

bool verifier_replacements_follow(struct verifier *verifier)
{
    struct try_report report;
    struct octo_plan plan;
    bool mended = true;

    host_memory_require(plan_try_copy(&plan, &verifier->plan));
    plan_judge(verifier, &plan, &report);
    while (mended && report.stale_line != 0 && verifier_goes_on(verifier))
        mended =
            verifier->replaced_count < VERIFIER_REPLACED_MAX && line_mend(verifier, &plan, &report);
    if (!mended || verifier->replaced_count == 0 || !verifier_goes_on(verifier)) {
        verifier_replacements_drop(verifier);
        octo_plan_free(&plan);
        return false;
    }
    octo_plan_free(&verifier->plan);
    verifier->plan = plan;
    verifier->evidence->replaced = true;
    return true;
}

void verifier_replacements_drop(struct verifier *verifier)
{
    while (verifier->replaced_count > 0)
        replacements_free(verifier->replaced[--verifier->replaced_count].found);
}
