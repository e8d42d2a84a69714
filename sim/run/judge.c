#include "sim/run/judge.h"

#include "oracle/verdict/verdict.h"

#include <inttypes.h>
#include <stdio.h>

#define RULES_MAX 8u

#define AVOIDING_RUNS_LEAST 10u /* Fewer may all fail by chance. */
#define FAILING_TENTHS      9u

/* The first finding of a command's row decides. Users' scripts rely on these orders. */
/* clang-format off */
#define IS(finding, status) {SIM_EXIT_##status, FOUND_##finding}
static const struct judge_ruling rules[][RULES_MAX] = {
    [JUDGE_SINGLE] = {IS(DIFFERENCE, HARNESS), IS(FAILURE, BROKEN), IS(INTERNAL_ERROR, HARNESS),
                      IS(UNDECIDED, UNDECIDED), IS(STALE, STALE), IS(WARNING, BROKEN)},
    [JUDGE_RANGE]  = {IS(DIFFERENCE, HARNESS), IS(FAILURE, BROKEN), IS(INTERNAL_ERROR, HARNESS),
                      IS(UNMET, BROKEN), IS(UNDECIDED, UNDECIDED), IS(WARNING, BROKEN)},
    [JUDGE_SWEEP]  = {IS(FAILURE, BROKEN), IS(INTERNAL_ERROR, HARNESS), IS(UNDECIDED, UNDECIDED),
                      IS(NOT_TESTED, UNDECIDED), IS(WARNING, BROKEN)},
    [JUDGE_NEAR]   = {IS(FAILURE, BROKEN), IS(INTERNAL_ERROR, HARNESS), IS(UNDECIDED, UNDECIDED),
                      IS(STALE, STALE), IS(WARNING, BROKEN)},
    /* Each plan is a regression test, which a warning or a dying simulator fails. */
    [JUDGE_FOLDER] = {IS(FAILURE, BROKEN), IS(NO_VERDICT, BROKEN), IS(INTERNAL_ERROR, HARNESS),
                      IS(WARNING, BROKEN), IS(INVALID, USAGE), IS(UNDECIDED, UNDECIDED),
                      IS(STALE, STALE)},
    [JUDGE_VERIFY] = {IS(FAILURE, BROKEN), IS(NO_VERDICT, HARNESS), IS(INVALID, USAGE),
                      IS(UNDECIDED, UNDECIDED), IS(WARNING, BROKEN)},
    /* A farm's undecided runs are a finding only above the ceiling of their scenario. */
    [JUDGE_FARM]   = {IS(FAILURE, BROKEN), IS(INTERNAL_ERROR, HARNESS), IS(UNMET, BROKEN),
                      IS(UNDECIDED, UNDECIDED), IS(WARNING, BROKEN), IS(INCOMPLETE, HARNESS),
                      IS(INTERRUPTION, HARNESS)},
};
#undef IS
/* clang-format on */

/* A missed probe of the plan is a violation in the verdict, but only says that it is stale. */
enum sim_exit judge_run(const struct octo_verdict *verdict, bool stale)
{
    if (verdict->property == OCTO_PROPERTY_NONE)
        return verdict->undecided ? SIM_EXIT_UNDECIDED : stale ? SIM_EXIT_STALE : SIM_EXIT_OK;
    if (!stale)
        return SIM_EXIT_BROKEN;
    const struct verdict_finding finding = verdict_finding(verdict);
    return verdict_is_about(&finding.subject, ABOUT_PLAN) ? SIM_EXIT_STALE : SIM_EXIT_BROKEN;
}

bool judge_is_internal_error(const struct octo_verdict *verdict)
{
    return verdict_is_internal_error(verdict);
}

void judge_note(struct judge_search *search, enum sim_exit status)
{
    static const enum judge_finding findings[] = {
        [SIM_EXIT_OK] = FOUND_NOTHING,          [SIM_EXIT_BROKEN] = FOUND_FAILURE,
        [SIM_EXIT_USAGE] = FOUND_INVALID,       [SIM_EXIT_HARNESS] = FOUND_NO_VERDICT,
        [SIM_EXIT_UNDECIDED] = FOUND_UNDECIDED, [SIM_EXIT_STALE] = FOUND_STALE};

    search->found[findings[status]] = true;
}

static bool counts(const struct judge_search *search, enum judge_finding finding)
{
    return search->found[finding] && (finding != FOUND_STALE || search->strict) &&
           (finding != FOUND_WARNING || search->fail_on_warning) &&
           (finding != FOUND_INCOMPLETE || search->require_complete);
}

struct judge_ruling judge_search(const struct judge_search *search)
{
    octo_assert(search->command >= JUDGE_SINGLE);
    octo_assert(search->command <= JUDGE_FARM);
    const struct judge_ruling *rule = rules[search->command];

    while (rule->reason != FOUND_NOTHING && !counts(search, rule->reason))
        rule++;
    return *rule;
}

static uint64_t avoided_count(const struct observations *all, const char *name)
{
    uint32_t count;
    const struct observation *const items = observations_of(all, OBSERVED_AVOIDED, &count);

    for (uint32_t i = 0; i < count; i++) {
        if (strcmp(items[i].name, name) == 0)
            return items[i].count;
    }
    return 0;
}

bool judge_avoidance_fails(const struct observations *all, char *why, size_t why_bytes)
{
    const uint64_t runs = avoided_count(all, OBSERVED_AVOIDING);
    const uint64_t failed = avoided_count(all, OBSERVED_FAILS_AVOIDING);

    if (runs < AVOIDING_RUNS_LEAST || 10 * failed < FAILING_TENTHS * runs)
        return false;
    (void)snprintf(
        why, why_bytes,
        "%" PRIu64 " of the %" PRIu64 " runs that avoid known defects failed though avoided, so "
        "the search has tested little else; minimize one of those seeds, and avoid its plan too",
        failed, runs);
    return true;
}
