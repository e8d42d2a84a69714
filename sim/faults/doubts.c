#include "sim/faults/doubts.h"

#include "sim/decisions/table.h"
#include "sim/faults/exempt.h"
#include "sim/results/signatures.h"
#include "sim/workload/clients.h"

#include <stdarg.h>
#include <stdio.h>

#define COUNTED_CHECK_KIND(name, text, kind) CHECK_##kind,
static const enum check_kind kinds[] = {COUNTED_CHECKS(COUNTED_CHECK_KIND)};
#undef COUNTED_CHECK_KIND

void doubts_allow(struct octo_world *world, uint32_t unjudged)
{
    world->harms->doubts = (struct doubts){.are_allowed = true, .unjudged = unjudged};
    case_judged(world, CHECK_IN_TIME);
}

static bool is_judged_as_plan(const struct octo_world *world)
{
    return world->plan != nullptr && world->hooks.doubts != DOUBTS_AS_SEED;
}

static bool ends_run(const struct octo_world *world, const struct octo_verdict *verdict)
{
    return world->hooks.doubts == DOUBTS_END_RUN ||
           (is_judged_as_plan(world) &&
            strcmp(world->plan->expect, verdict_finding(verdict).signature) == 0);
}

static void lateness_count(struct octo_world *world, enum counted_check check)
{
    struct case_counts *const cases = cases_of(world);

    world->harms->doubts.is_late = true;
    cases->late = counted_check_text(check);
    cases->judged[CHECK_IN_TIME] = 0;
    cases->exempted[CHECK_IN_TIME] = 1;
}

static void doubt_add(struct octo_world *world, enum counted_check check,
                      enum octo_property property, const char *report)
{
    struct doubts *const doubts = &world->harms->doubts;
    const bool is_late = kinds[check] == CHECK_TIME_BOUND;
    struct octo_verdict verdict = {.event = world->events};

    if (world->over || (doubts->unjudged >> property & 1) != 0)
        return;
    verdict_set(&verdict, property, report, false);
    if (is_late) {
        doubts->latest = verdict;
        verdict_describe(&doubts->latest, SIGNATURE_SUSPECTED);
    }
    if (check == CHECK_ADMIN_TIME)
        doubts->command_at = world->now;
    verdict_describe(&verdict, is_late ? SIGNATURE_LATE : SIGNATURE_SUSPECTED);
    world->over = ends_run(world, &verdict);
    if (world->over || !(doubts->is_suspected || (is_late && doubts->is_late))) {
        doubts->verdict = verdict;
        doubts->stands = world->over || !is_late || is_judged_as_plan(world);
    }
    if (!is_late)
        doubts->is_suspected = true;
    else if (!doubts->is_late)
        lateness_count(world, check);
}

static void violation_take(struct octo_world *world, enum counted_check check,
                           enum octo_property property, bool is_doubt, const char *format,
                           va_list arguments)
{
    char report[VERDICT_REPORT_BYTES];

    (void)vsnprintf(report, sizeof report, format, arguments);
    if (is_doubt && world->harms->doubts.are_allowed) {
        doubt_add(world, check, property, report);
        return;
    }
    world_break(world, property, "%s", report);
    world->over = true;
}

void check_broken(struct octo_world *world, enum counted_check check, enum octo_property property,
                  const char *format, ...)
{
    va_list arguments;

    octo_assert(kinds[check] == CHECK_PREDICTION);
    va_start(arguments, format);
    violation_take(world, check, property, true, format, arguments);
    va_end(arguments);
}

void check_overdue(struct octo_world *world, enum counted_check check, enum octo_property property,
                   octo_time_ns waited, octo_time_ns bound, const char *format, ...)
{
    va_list arguments;

    octo_assert(kinds[check] == CHECK_TIME_BOUND);
    octo_assert(waited > bound);
    va_start(arguments, format);
    violation_take(world, check, property, waited <= BOUND_WIDTH * bound, format, arguments);
    va_end(arguments);
}

void doubts_suspect(struct octo_world *world)
{
    struct doubts *const doubts = &world->harms->doubts;

    if (world->over || doubts->is_suspected || !doubts->is_late)
        return;
    doubts->verdict = doubts->latest;
    doubts->is_suspected = doubts->stands = true;
}

bool doubts_keep_faults(const struct octo_world *world)
{
    const octo_time_ns overdue_at = world->harms->doubts.command_at;

    return overdue_at != 0 && world->now < overdue_at + DOUBTS_LOOK_NS;
}

void doubts_faults_end(struct octo_world *world)
{
    if (world->availability.overdue_until > world->clients->acked_at)
        doubts_suspect(world);
}

void doubts_uncount(const struct octo_verdict *verdict, struct case_counts *cases)
{
    if (cases->late == nullptr || verdict->property == OCTO_PROPERTY_NONE ||
        sim_signature_is_doubt(verdict_finding(verdict).signature))
        return;
    cases->late = nullptr;
    cases->judged[CHECK_IN_TIME] = 1;
    cases->exempted[CHECK_IN_TIME] = 0;
}

/* A plan that no longer reaches its coverage probes would only be called stale. */
void doubts_verdict(const struct octo_world *world, struct octo_verdict *verdict)
{
    const struct doubts *const doubts = &world->harms->doubts;
    const bool yields =
        verdict->property == OCTO_PROPERTY_NONE
            ? !verdict->undecided
            : verdict->property == OCTO_PROPERTY_NON_VACUOUS && is_judged_as_plan(world);

    if (world->over && doubts->stands && yields)
        *verdict = doubts->verdict;
}
