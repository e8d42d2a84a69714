#include "sim/farm/database/cases.h"

#include <inttypes.h>
#include <stdlib.h>

#include "sim/farm/database/rows.h"

/* ---- Judging --------------------------------------------------------------------------------- */

static void add_run(struct farm_cases *cases, const struct farm_run_cases *run, bool failed)
{
    for (uint32_t i = 0; i < run->count && i < cases->count; i++) {
        struct farm_check *const check = &cases->checks[i];
        const bool relies = (run->relied_on >> i & 1) != 0;
        check->cases.judged += run->of[i].judged;
        check->cases.exempted += run->of[i].exempted;
        check->cases.not_judged += run->of[i].not_judged;
        check->relying_runs += relies && !failed;
        check->judged = check->judged || (relies && run->of[i].judged != 0);
    }
}

static int by_value(const void *a, const void *b)
{
    const uint64_t left = *(const uint64_t *)a, right = *(const uint64_t *)b;

    return (left > right) - (left < right);
}

/* Returns the cases that a run has of a check. Its database may have other checks than this build.
 */
static struct sim_cases run_cases_of(const struct farm_summary *summary,
                                     const struct farm_run_cases *run, enum counted_check check)
{
    for (uint32_t i = 0; i < run->count && i < summary->cases.count; i++) {
        if (strcmp(summary->checks.name[i], counted_check_text(check)) == 0)
            return (struct sim_cases){run->of[i].judged, run->of[i].exempted,
                                      run->of[i].not_judged};
    }
    return (struct sim_cases){};
}

/* Each scenario is a search of its own, or the others would hide one that reaches nothing, or that
 * is often late. */
static void add_to_scenario(struct farm_summary *summary, const struct farm_run *run,
                            const struct farm_run_cases *counts)
{
    const struct sim_cases exercised = run_cases_of(summary, counts, CHECK_EXERCISED);
    const struct sim_cases in_time = run_cases_of(summary, counts, CHECK_IN_TIME);

    for (uint32_t at = 0; at < summary->scenario_count; at++) {
        struct farm_scenario *const own = &summary->scenarios[at];
        if (strcmp(own->name, run->scenario) != 0)
            continue;
        own->exercised.judged += exercised.judged;
        own->exercised.not_judged += exercised.not_judged;
        if (own->in_time.exempted == 0)
            own->late_seed = run->seed;
        own->in_time.judged += in_time.judged;
        own->in_time.exempted += in_time.exempted;
    }
}

/* `failovers` has space for one number of each run. */
static void add_runs(struct farm_summary *summary, struct farm_store *store, uint64_t *failovers)
{
    struct farm_cases *const cases = &summary->cases;
    struct farm_rows rows;
    struct farm_run run;
    struct farm_run_cases counts;

    for (farm_rows_open(&rows, store, FARM_IN_ORDER); farm_rows_next(&rows, &run);) {
        farm_run_properties(&run, &cases->properties);
        if (!farm_run_cases(&run, &counts))
            continue;
        add_run(cases, &counts, run.signature != NULL);
        add_to_scenario(summary, &run, &counts);
        if (counts.failover_permille != 0 && cases->failovers < summary->total.runs)
            failovers[cases->failovers++] = counts.failover_permille;
    }
    qsort(failovers, cases->failovers, sizeof *failovers, by_value);
    if (cases->failovers != 0)
        cases->failover_median_permille = failovers[(cases->failovers - 1) / 2];
}

static bool vacuous(const struct farm_check *check, char text[FARM_CASES_TEXT_BYTES])
{
    return strcmp(check->name, counted_check_text(CHECK_EXERCISED)) == 0 &&
           sim_cases_vacuous(check->cases, text, FARM_CASES_TEXT_BYTES);
}

void farm_cases_judge(struct farm_summary *summary, struct farm_store *store)
{
    struct farm_cases *const cases = &summary->cases;

    cases->count = (uint32_t)octo_min_u64(summary->checks.count, FARM_CHECKS_MAX);
    if (cases->count == 0)
        return;
    uint64_t *const failovers = calloc(summary->total.runs + 1, sizeof *failovers);
    if (failovers == NULL) {
        farm_complain("no memory left");
        store->failed = true;
        return;
    }
    add_runs(summary, store, failovers);
    free(failovers);
    for (uint32_t i = 0; i < cases->count; i++) {
        struct farm_check *const check = &cases->checks[i];
        char why[FARM_CASES_TEXT_BYTES];
        check->name = summary->checks.name[i];
        check->off =
            (!check->judged && check->relying_runs >= FARM_RELYING_RUNS_MIN) || vacuous(check, why);
        cases->off = cases->off || check->off;
    }
    for (uint32_t i = 0; i < summary->scenario_count; i++) {
        struct farm_scenario *const own = &summary->scenarios[i];
        if (own->unmet[0] == '\0' &&
            (sim_cases_vacuous(own->exercised, own->unmet, sizeof own->unmet) ||
             sim_cases_late(own->in_time, own->late_seed, own->unmet, sizeof own->unmet)))
            own->sums = summary->search.found[FOUND_UNMET] = true;
    }
    cases->slow = cases->failovers >= FARM_FAILOVERS_MIN &&
                  cases->failover_median_permille > FARM_FAILOVER_MEDIAN_MAX_PERMILLE;
    if (cases->off || cases->slow)
        summary->search.found[FOUND_UNMET] = true;
}

/* ---- Text ------------------------------------------------------------------------------------ */

bool farm_check_shown(const struct farm_check *check)
{
    return sim_cases_any(check->cases) || check->relying_runs != 0;
}

const char *farm_check_text(const struct farm_check *check, char text[FARM_CASES_TEXT_BYTES])
{
    if (vacuous(check, text))
        return text;
    if (check->off)
        (void)snprintf(text, FARM_CASES_TEXT_BYTES,
                       "the check '%.64s' judged no case in the %" PRIu64 " runs that rely on it",
                       check->name, check->relying_runs);
    else
        (void)snprintf(text, FARM_CASES_TEXT_BYTES,
                       "%" PRIu64 " judged, %" PRIu64 " exempted (%.1f %%), %" PRIu64 " not judged",
                       check->cases.judged, check->cases.exempted, sim_cases_percent(check->cases),
                       check->cases.not_judged);
    return text;
}

const char *farm_failover_text(const struct farm_cases *cases, char text[FARM_CASES_TEXT_BYTES])
{
    (void)snprintf(
        text, FARM_CASES_TEXT_BYTES,
        "the median of %" PRIu64 " failover%s is %.3f election timeouts; the limit is %.3f",
        cases->failovers, cases->failovers == 1 ? "" : "s",
        (double)cases->failover_median_permille / 1e3, FARM_FAILOVER_MEDIAN_MAX_PERMILLE / 1e3);
    return text;
}

const char *farm_exempt_text(const struct farm_summary *summary, char text[FARM_CASES_TEXT_BYTES])
{
    const struct farm_tally *const total = &summary->total;

    (void)snprintf(text, FARM_CASES_TEXT_BYTES,
                   "runs that ended with a node exempt: %" PRIu64 " (%.1f %%)", total->excused,
                   100 * (double)total->excused / (double)octo_max_u64(total->runs, 1));
    return text;
}

void farm_cases_print(FILE *out, const struct farm_summary *summary)
{
    const struct farm_cases *const cases = &summary->cases;
    char text[FARM_CASES_TEXT_BYTES];

    for (uint32_t i = 0, shown = 0; i < cases->count; i++) {
        if (!farm_check_shown(&cases->checks[i]))
            continue;
        if (shown++ == 0)
            sim_cases_heading(out, 0);
        sim_cases_row(out, 0, cases->checks[i].name, cases->checks[i].cases);
    }
    fprintf(out, "%s\n", farm_exempt_text(summary, text));
    if (cases->failovers != 0)
        fprintf(out, "%s\n", farm_failover_text(cases, text));
}

void farm_cases_tell_failures(FILE *out, const struct farm_cases *cases,
                              void (*tell)(FILE *out, const char *text))
{
    char text[FARM_CASES_TEXT_BYTES];

    for (uint32_t i = 0; i < cases->count; i++) {
        if (cases->checks[i].off)
            tell(out, farm_check_text(&cases->checks[i], text));
    }
    if (cases->internal_error[0] != '\0')
        tell(out, cases->internal_error);
    if (cases->warned)
        tell(out, SIM_WARNINGS_FAIL);
    if (cases->slow)
        tell(out, farm_failover_text(cases, text));
}
