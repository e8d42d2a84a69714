/* The usual fix of a lost write is not to acknowledge it. But a write may also fail for a reason
 * that has nothing to do with the plan, and then a try has tested nothing. So a *control* runs the
 * plan's operations without its faults. The tries may refuse the writes that succeed there. */
#include "sim/main/run/verify_stages.h"

#include "sim/base/host_memory.h"
#include "sim/plan/waits.h"

#define ALL_OPERATIONS UINT32_MAX

/* The fix has answered with an error, or not at all. Reads are in this state too. */
static bool is_refused(uint8_t course)
{
    return (course & (OP_DELIVERED | OP_SUCCEEDED)) == OP_DELIVERED;
}

/* The control keeps the waits, so that its operations come at the same moments. `only` is the index
 * of its one operation, or ALL_OPERATIONS. */
static void control_run(const struct verifier *verifier, uint32_t only, struct try_report *report)
{
    const struct octo_plan *const plan = &verifier->plan;
    const struct run_survey survey = try_watch(NULL, &report);
    struct octo_plan control;

    host_memory_require(plan_try_copy(&control, plan));
    const uint32_t count = control.count;
    control.count = 0;
    control.base = OCTO_BASE_CALM;
    for (uint32_t i = 0, operation = 0; i < count; i++) {
        const struct octo_plan_line line = control.lines[i];
        if (line.key.purpose == OCTO_PLAN_OP ? operation++ == only || only == ALL_OPERATIONS
                                             : plan_line_is_wait(&line))
            control.lines[control.count++] = line;
    }
    verifier_scout(verifier, &control, &survey, report);
    octo_plan_free(&control);
}

/* A fix may also refuse a write because it conflicts with another operation. */
static bool succeeds_alone(const struct verifier *verifier, uint32_t operation)
{
    struct try_report alone;

    control_run(verifier, operation, &alone);
    return (alone.courses[0] & OP_WRITTEN) != 0;
}

static bool awaits_answer(const struct octo_plan *plan, uint32_t line)
{
    struct trigger trigger;

    return plan_line_trigger(&plan->options, plan->data, &plan->lines[line], &trigger) == NULL &&
           trigger.kind == EVENT_OPERATION;
}

/* The crash that loses a write often waits for its acknowledgement. If that never comes, the tries
 * crash at the plan's time instead. The variants and the search keep the wait. */
static void answer_waits_drop(struct verifier *verifier, uint32_t missed_wait)
{
    struct octo_plan *const plan = &verifier->tried;
    struct try_report report, *latest = &report;

    for (; missed_wait != 0 && awaits_answer(plan, missed_wait - 1);
         missed_wait = report.missed_wait) {
        const struct run_survey survey = try_watch(NULL, &latest);
        memmove(plan->lines + missed_wait - 1, plan->lines + missed_wait,
                (plan->count - missed_wait) * sizeof *plan->lines);
        plan->count--;
        verifier_scout(verifier, plan, &survey, &report);
    }
}

void verifier_refusals_excuse(struct verifier *verifier, const struct try_report *own)
{
    struct verify_evidence *const evidence = verifier->evidence;
    struct try_report control;
    bool refuses = false;

    for (uint32_t i = 0; i < TRY_COURSES_MAX; i++)
        refuses |= is_refused(own->courses[i]);
    if (!refuses || plan_rate_of(&verifier->plan) == NULL)
        return;
    struct plan_rate rate = *plan_rate_of(&verifier->plan);
    control_run(verifier, ALL_OPERATIONS, &control);
    for (struct plan_cited *cited = rate.cited; cited < rate.cited + rate.cited_count; cited++) {
        const uint32_t i = cited->operation;
        if ((cited->course & OP_WRITTEN) == 0 || i >= TRY_COURSES_MAX ||
            !is_refused(own->courses[i]))
            continue;
        if ((control.courses[i] & OP_WRITTEN) == 0 && !succeeds_alone(verifier, i)) {
            evidence->refuses_anyway = true;
            return;
        }
        control.courses[i] |= OP_WRITTEN;
        cited->course &= (uint8_t)~OP_WRITTEN;
        evidence->refused++;
    }
    for (uint32_t i = 0; i < TRY_COURSES_MAX && rate.succeeded > 0; i++)
        rate.succeeded -= is_refused(own->courses[i]) && (control.courses[i] & OP_WRITTEN) != 0;
    if (evidence->refused > 0)
        answer_waits_drop(verifier, own->missed_wait);
    host_memory_require(plan_rate_set(&verifier->tried, &rate));
}
