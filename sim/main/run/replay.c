#include "sim/main/run/replay.h"

#include "oracle/verdict/verdict.h"
#include "sim/plan/decide.h"
#include "sim/plan/values.h"

/* A plan that only seeds its commands cannot tell a fixed bug from a changed workload. The plans of
 * planted bugs are exempt: they are also replayed with their bug. */
static bool is_unverifiable(const struct octo_plan *plan)
{
    for (uint32_t i = 0; i < plan->count; i++) {
        if (plan_line_has_command(&plan->lines[i]))
            return false;
    }
    return plan->options.host != OCTO_SIM_HOST_PROGRAMS && plan->expect[0] != '\0' &&
           plan->bug[0] == '\0';
}

void sim_replay_judge(const struct sim_program *program, const struct octo_world *world,
                      const struct octo_plan *plan, struct sim_outcome *outcome)
{
    const struct octo_verdict *verdict = &outcome->result.verdict;
    const bool passed = verdict->property == OCTO_PROPERTY_NONE && !verdict->undecided;
    const struct verdict_finding finding = verdict_finding(verdict);
    const bool probe = verdict_is_about(&finding.subject, ABOUT_PLAN);
    char why[OCTO_PLAN_ERROR_BYTES];
    char text[OCTO_PLAN_LINE_BYTES];
    uint32_t line;

    if (octo_world_stale(world, &line, why)) {
        plan_line_describe(plan, &plan->lines[line], text);
        (void)snprintf(outcome->stale, sizeof outcome->stale, "%s: %s", text, why);
    } else if (probe) {
        (void)snprintf(outcome->stale, sizeof outcome->stale, "%.200s",
                       verdict->why + strlen(PLAN_STALE));
    } else if (passed && !outcome->stopped && is_unverifiable(plan)) {
        (void)snprintf(outcome->stale, sizeof outcome->stale,
                       "the expected failure is gone, and the plan does not list its commands: "
                       "either the bug is fixed or the workload has changed");
    }
    outcome->only_stale =
        program->arguments.strict && outcome->stale[0] != '\0' && (passed || probe);
}
