#include "sim/main/run/replay.h"

#include "oracle/verdict/verdict.h"
#include "sim/plan/bundle.h"
#include "sim/decisions/decide.h"
#include "sim/plan/values.h"

#include <inttypes.h>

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

/* Any change to programs shifts their threads, so the faults may simply have missed. The programs
 * of a plan with a planted bug are the correct ones. */
static bool shows_nothing(const struct octo_plan *plan, const struct sim_outcome *outcome)
{
    const struct octo_verdict *const verdict = &outcome->result.verdict;

    return plan->options.host == OCTO_SIM_HOST_PROGRAMS && plan->expect[0] != '\0' &&
           plan->bug[0] == '\0' && verdict->property == OCTO_PROPERTY_NONE && !verdict->undecided &&
           !outcome->stopped;
}

/* Appends the changes, as far as they fit. */
static void changes_add(const struct octo_plan *plan, const char *otherwise, char *text,
                        size_t bytes)
{
    const char *const changes = programs_of(&plan->options)->changes;
    const size_t most = bytes - sizeof "; and 4294967295 more";
    uint32_t left = 0;

    for (const char *line = changes != NULL ? changes : otherwise; *line != '\0';
         line = strchr(line, '\n') + 1) {
        const size_t used = strlen(text), size = strcspn(line, "\n");
        if (left == 0 && used + 2 + size < most)
            (void)snprintf(text + used, most - used, "; %.*s", (int)size, line);
        else
            left++;
    }
    if (left > 0)
        (void)snprintf(text + strlen(text), bytes - strlen(text), "; and %u more", left);
}

static void programs_judge(const struct sim_program *program, const struct octo_plan *plan,
                           struct sim_outcome *outcome)
{
    const struct packed_run *const packed = plan_packed_run(&plan->options);

    if (shows_nothing(plan, outcome)) {
        (void)snprintf(outcome->caveat, sizeof outcome->caveat,
                       "this run shows nothing about a fix: the plan records a failure, but %s",
                       programs_of(&plan->options)->changes != NULL ? "its inputs have changed"
                                                                    : "this is another run");
        changes_add(plan, "the plan, Octo or a file that the plan does not record has changed\n",
                    outcome->caveat, sizeof outcome->caveat);
    }
    if (packed == NULL || packed->hash == outcome->result.hash || outcome->stopped ||
        program->arguments.branches || environment_given.count > 0)
        return;
    const char *const doubt = plan_bundle_doubt(packed);
    (void)snprintf(outcome->stale, sizeof outcome->stale,
                   "this is not the run that was packed, whose trace hash was %016" PRIx64 "%s%s",
                   packed->hash, doubt != NULL ? "; " : "", doubt != NULL ? doubt : "");
    changes_add(plan, "Octo is another build of its release, or the run depends on the host\n",
                outcome->stale, sizeof outcome->stale);
}

void sim_replay_warn(const struct sim_program *program, const struct sim_outcome *outcome)
{
    if (!program->arguments.json && outcome->caveat[0] != '\0')
        fprintf(program->out,
                "warning: %s\n  next      --verify in place of --replay says whether it is fixed\n",
                outcome->caveat);
}

void sim_replay_notes(const struct sim_program *program, const struct octo_plan *plan)
{
    const struct programs *const programs = programs_of(&plan->options);

    if (programs == NULL)
        return;
    (void)fflush(program->out);
    if (programs->place.note != NULL)
        sim_complain(program, "note: %s", programs->place.note);
    if (programs->changes == NULL)
        return;
    for (const char *line = programs->changes; *line != '\0'; line = strchr(line, '\n') + 1)
        sim_complain(program, "note: since the plan was made, %.*s", (int)strcspn(line, "\n"),
                     line);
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
    programs_judge(program, plan, outcome);
    outcome->only_stale =
        program->arguments.strict && outcome->stale[0] != '\0' && (passed || probe);
}
