#include "sim/run/stale.h"

#include "common/text/text.h"
#include "oracle/verdict/verdict.h"
#include "sim/decisions/decide.h"
#include "sim/plan/bundle.h"
#include "sim/plan/folder.h"
#include "sim/plan/values.h"

#include <inttypes.h>
#include <stdlib.h>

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
static bool shows_nothing(const struct octo_plan *plan, const struct run_result *result)
{
    const struct octo_verdict *const verdict = &result->sim.verdict;

    return plan->options.host == OCTO_SIM_HOST_PROGRAMS && plan->expect[0] != '\0' &&
           plan->bug[0] == '\0' && verdict->property == OCTO_PROPERTY_NONE && !verdict->undecided &&
           !result->stopped;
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
        octo_append(text, bytes, "; and %u more", left);
}

static void variables_compare(const struct run_request *request, struct run_result *result)
{
    const struct programs *const programs = programs_of(&request->plan->options);
    const uint64_t hash = request->plan->options.tuning.engine_values[PROGRAMS_TRACE_HASH];

    if (programs == NULL || hash == 0 || hash == result->sim.hash || result->stopped ||
        request->varied)
        return;
    char *const unset = test_variables_named(programs, true);
    char *const names = test_variables_named(programs, false);
    (void)snprintf(
        result->replay.variables, sizeof result->replay.variables,
        "this run differs from the recorded one, whose trace hash was %016" PRIx64
        "; the environment may be the cause, because the plan has only the names of some "
        "variables%s: %.240s%s",
        hash, unset[0] != '\0' ? ", and these are not set" : "", unset[0] != '\0' ? unset : names,
        strlen(unset[0] != '\0' ? unset : names) > 240 ? " ..." : "");
    free(names);
    free(unset);
}

static void programs_compare(const struct run_request *request, struct run_result *result)
{
    const struct octo_plan *const plan = request->plan;
    const struct packed_run *const packed = plan_packed_run(&plan->options);

    if (shows_nothing(plan, result)) {
        (void)snprintf(result->replay.caveat, sizeof result->replay.caveat,
                       "this run shows nothing about a fix: the plan records a failure, but %s",
                       programs_of(&plan->options)->changes != NULL ? "its inputs have changed"
                                                                    : "this is another run");
        changes_add(plan, "the plan, Octo or a file that the plan does not record has changed\n",
                    result->replay.caveat, sizeof result->replay.caveat);
    }
    if (packed == NULL || packed->hash == result->sim.hash || result->stopped || request->varied)
        return;
    const char *const doubt = plan_bundle_doubt(packed);
    (void)snprintf(result->replay.stale, sizeof result->replay.stale,
                   "this is not the run that was packed, whose trace hash was %016" PRIx64 "%s%s",
                   packed->hash, doubt != NULL ? "; " : "", doubt != NULL ? doubt : "");
    changes_add(plan, "Octo is another build of its release, or the run depends on the host\n",
                result->replay.stale, sizeof result->replay.stale);
}

void stale_note_take(const struct octo_plan *plan, struct run_result *result)
{
    const char *const note = plan_folder_note(plan);

    (void)snprintf(result->replay.note, sizeof result->replay.note, "%s", note != NULL ? note : "");
}

void stale_find(const struct run_request *request, const struct octo_world *world,
                struct run_result *result)
{
    const struct octo_plan *const plan = request->plan;
    const struct octo_verdict *verdict = &result->sim.verdict;
    const bool passed = verdict->property == OCTO_PROPERTY_NONE && !verdict->undecided;
    const struct verdict_finding finding = verdict_finding(verdict);
    const bool probe = verdict_is_about(&finding.subject, ABOUT_PLAN);
    char why[OCTO_PLAN_ERROR_BYTES];
    char text[OCTO_PLAN_LINE_BYTES];
    uint32_t line;

    if (octo_world_stale(world, &line, why)) {
        plan_line_describe(plan, &plan->lines[line], text);
        (void)snprintf(result->replay.stale, sizeof result->replay.stale, "%s: %s", text, why);
    } else if (probe) {
        (void)snprintf(result->replay.stale, sizeof result->replay.stale, "%.200s",
                       verdict->why + strlen(PLAN_STALE));
    } else if (passed && !result->stopped && is_unverifiable(plan)) {
        (void)snprintf(result->replay.stale, sizeof result->replay.stale,
                       "the expected failure is gone, and the plan does not list its commands: "
                       "either the bug is fixed or the workload has changed");
    }
    if (result->replay.stale[0] == '\0')
        variables_compare(request, result);
    programs_compare(request, result);
    stale_note_take(plan, result);
    result->replay.strict = request->strict;
}
