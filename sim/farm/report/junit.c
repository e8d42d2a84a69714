/* A farm as JUnit XML: one suite per scenario, one test per run, and three tests of the scenario as
 * a whole. With --findings, a test for each defect stands for its runs, and comes first. */
#include "sim/farm/report/formats.h"

#include <inttypes.h>
#include <stdlib.h>

#include "sim/farm/database/coverage_gaps.h"
#include "sim/farm/database/observations.h"
#include "sim/farm/database/rows.h"
#include "sim/farm/database/variation.h"
#include "sim/findings/listing.h"
#include "sim/main/report/observations.h"

/* If a scenario has more runs than this, its passing runs are merged into one test per BLOCK seeds,
 * because CI systems cannot handle files of hundreds of megabytes. */
#define WHOLE 1000u
#define BLOCK 1000u

struct suite {
    struct junit_suite junit;
    const struct farm_scenario *scenario;
    struct farm_store *store; /* of a suite that has runs */
    struct sim_properties properties;
    uint64_t block, block_runs, block_ns; /* passing runs that are not yet written */
};

/* ---- Runs ------------------------------------------------------------------------------------ */

static void put_passed(struct suite *suite, const char *name, uint64_t wall_ns)
{
    junit_test_add(&suite->junit, &(struct junit_test){name, .wall_ns = wall_ns});
}

static void end_block(struct suite *suite)
{
    char name[96];
    if (suite->block_runs == 0)
        return;
    (void)snprintf(name, sizeof name, "seeds %" PRIu64 "..%" PRIu64 ", those that went well",
                   suite->block * BLOCK, suite->block * BLOCK + (BLOCK - 1));
    put_passed(suite, name, suite->block_ns);
    suite->block_runs = suite->block_ns = 0;
}

static void put_good_run(struct suite *suite, const struct farm_run *run, const char *name)
{
    if (suite->scenario->tally.runs <= WHOLE) {
        put_passed(suite, name, run->wall_ns);
        return;
    }
    if (run->seed / BLOCK != suite->block)
        end_block(suite);
    suite->block = run->seed / BLOCK;
    suite->block_runs++;
    suite->block_ns += run->wall_ns;
}

/* Returns the text of a test that did not pass, or NULL if memory is exhausted. Free it with
 * sqlite3_free. */
static char *describe(struct farm_store *store, const struct farm_run *run, const char *why)
{
    char *const values = run->signature != NULL ? farm_variation_text(store, run->signature) : NULL;
    sqlite3_str *text = sqlite3_str_new(NULL);
    sqlite3_str_appendf(text, "%s\n\nsignature: %s\n", why,
                        run->signature == NULL ? "none" : run->signature);
    if (run->notes.status != NULL)
        sqlite3_str_appendf(text, "status: %s\n", run->notes.status);
    if (run->notes.plan != NULL)
        sqlite3_str_appendf(text, "minimized plan of its group: %s\n", run->notes.plan);
    for (uint32_t i = 0; i < FARM_PLANS_MAX && run->notes.plans[i].kept != NULL; i++)
        sqlite3_str_appendf(text, "regression test of its group: %s\n", run->notes.plans[i].kept);
    if (run->notes.picture != NULL)
        sqlite3_str_appendf(text, "picture of its group: %s\n", run->notes.picture);
    if (values != NULL)
        sqlite3_str_appendf(text, "its group by the values of vary:\n%s", values);
    free(values);
    sqlite3_str_appendf(text, "host: %s\n", run->host);
    sqlite3_str_appendf(text, "repeat it:\n%s\n", run->replay);
    return sqlite3_str_finish(text);
}

static void put_run(struct suite *suite, const struct farm_run *run)
{
    char name[32], known[OCTO_SIGNATURE_BYTES + 32];
    const char *why = run->why == NULL ? "" : run->why;

    (void)snprintf(name, sizeof name, "seed %" PRIu64, run->seed);
    if (strcmp(run->verdict, "ok") == 0) {
        put_good_run(suite, run, name);
        return;
    }
    if (run->notes.defect != NULL && run->notes.findings != NULL)
        return;
    char *const body = describe(suite->store, run, why);
    struct junit_test test = {
        name, JUNIT_ERROR, run->verdict, why, body == NULL ? run->replay : body, run->wall_ns};
    if (run->notes.known) { /* as other tools report an expected failure */
        (void)snprintf(known, sizeof known, "%s: %s",
                       run->notes.suspected ? "suspected" : "known failure", run->signature);
        test.outcome = JUNIT_SKIPPED;
        test.message = known;
    } else if (strcmp(run->verdict, "broken") == 0) {
        test.outcome = JUNIT_FAILURE;
        test.type = run->property;
    } else if (strcmp(run->verdict, "undecided") == 0) {
        test.outcome = JUNIT_SKIPPED;
    }
    junit_test_add(&suite->junit, &test);
    sqlite3_free(body);
}

/* ---- Tests of the scenario as a whole -------------------------------------------------------- */

static void put_check(struct suite *suite, const char *name, enum junit_outcome outcome,
                      const char *type, const char *message)
{
    junit_test_add(&suite->junit, &(struct junit_test){name, outcome, type, .message = message});
}

/* This is for a test that had too few runs to check anything. */
static void put_skipped(struct suite *suite, const char *name)
{
    put_check(suite, name, JUNIT_SKIPPED, NULL,
              suite->scenario->tally.runs == 0 ? "the scenario had no run"
                                               : "the scenario had too few runs for this check");
}

static void put_ceiling(struct suite *suite, const char *what, uint64_t runs, uint64_t ppm,
                        bool above)
{
    char name[64], message[160];

    (void)snprintf(name, sizeof name, "ceiling: %s", what);
    (void)snprintf(message, sizeof message,
                   "%s: %" PRIu64 " of %" PRIu64 " runs; the scenario allows %" PRIu64
                   " in a million",
                   what, runs, suite->scenario->tally.runs, ppm);
    if (suite->scenario->tally.runs == 0)
        put_skipped(suite, name);
    else
        put_check(suite, name, above ? JUNIT_FAILURE : JUNIT_PASSED, "ceiling", message);
}

/* This test exists only for scenarios with requirements on all runs together. */
static void put_sums(struct suite *suite)
{
    static const char name[] = "all runs together show what is required";
    const char *unmet = suite->scenario->unmet;

    if (!suite->scenario->sums)
        return;
    if (unmet[0] == '\0' && suite->scenario->sums_unjudged)
        put_skipped(suite, name);
    else
        put_check(suite, name, unmet[0] != '\0' ? JUNIT_FAILURE : JUNIT_PASSED, "required", unmet);
}

/* Missing runs are expected in a shard, but are an error in a farm that was stopped. */
static void put_whole(struct suite *suite, const struct farm_summary *summary)
{
    static const char name[] = "all runs were made";
    const struct farm_scenario *scenario = suite->scenario;
    char message[sizeof summary->progress + 128];

    if (summary->finished && scenario->tally.runs == 0) {
        put_skipped(suite, name);
        return;
    }
    if (scenario->planned != 0)
        (void)snprintf(message, sizeof message,
                       "%" PRIu64 " of %" PRIu64 " runs of this scenario; of the farm %s",
                       scenario->tally.runs, scenario->planned, summary->progress);
    else
        (void)snprintf(message, sizeof message, "%" PRIu64 " runs of this scenario; of the farm %s",
                       scenario->tally.runs, summary->progress);
    put_check(suite, name,
              summary->finished  ? JUNIT_PASSED
              : summary->lacking ? JUNIT_ERROR
                                 : JUNIT_SKIPPED,
              "incomplete", message);
}

/* ---- Suites ---------------------------------------------------------------------------------- */

/* These are no tests, because the runs that have broken a property already fail. */
static void put_evidence(struct suite *suite)
{
    static struct observations seen;
    char name[OBSERVATION_NAME_BYTES + 16], value[96];
    uint64_t counts[OBSERVED_FIRST_TABLE];
    const char *function;

    for (enum octo_property i = 1; i < OCTO_PROPERTY_COUNT; i++) {
        const struct sim_property *const property = &suite->properties.of[i];
        (void)snprintf(name, sizeof name, "property.%s", octo_property_text(i));
        (void)snprintf(value, sizeof value, "%s, %" PRIu64 " cases", sim_property_status(property),
                       property->cases);
        if (property->listed)
            junit_property_add(&suite->junit, name, value);
    }
    farm_observations_of(suite->store, suite->scenario->name, NULL, &seen);
    for (uint32_t i = 0; (function = sim_function_at(&seen, i, counts)) != NULL; i++) {
        (void)snprintf(name, sizeof name, "operations.%s", function);
        (void)snprintf(value, sizeof value, "%" PRIu64 " ok, %" PRIu64 " fail, %" PRIu64 " info",
                       counts[OBSERVED_OK], counts[OBSERVED_FAIL], counts[OBSERVED_INFO]);
        junit_property_add(&suite->junit, name, value);
    }
    uint32_t count;
    const struct observation *const avoided = observations_of(&seen, OBSERVED_AVOIDED, &count);
    for (uint32_t i = 0; i < count; i++) {
        (void)snprintf(name, sizeof name, "avoided.%s", avoided[i].name);
        (void)snprintf(value, sizeof value, "%" PRIu64, avoided[i].count);
        junit_property_add(&suite->junit, name, value);
    }
}

static void end_suite(struct suite *suite, const struct farm_summary *summary)
{
    char seeds[FARM_SEEDS_TEXT_BYTES];

    junit_property_add(&suite->junit, "summary", suite->scenario->summary);
    junit_property_add(&suite->junit, "build", summary->build);
    junit_property_add(&suite->junit, "machine", summary->machine);
    junit_property_add(&suite->junit, "runs", summary->progress);
    junit_property_add(&suite->junit, "seeds", farm_seeds_text(summary, seeds));
    if (suite->store != NULL)
        put_evidence(suite);
    junit_suite_end(&suite->junit, summary->begin_ms, suite->scenario->tally.wall_ns);
}

/* Writes the suite of a scenario. *run is its first run on entry, and the next scenario's first run
 * on return. */
static void write_suite(struct suite *suite, const struct farm_summary *summary,
                        struct farm_rows *rows, struct farm_run *run)
{
    const struct farm_scenario *scenario = suite->scenario;

    while (run->scenario != NULL && strcmp(run->scenario, scenario->name) == 0) {
        put_run(suite, run);
        farm_run_properties(run, &suite->properties);
        if (!farm_rows_next(rows, run))
            run->scenario = NULL;
    }
    end_block(suite);
    put_whole(suite, summary);
    put_ceiling(suite, "runs with a liveness excuse", scenario->tally.excused,
                scenario->excused_max_ppm, scenario->too_excused);
    put_ceiling(suite, "undecided checks", scenario->tally.undecided, scenario->undecided_max_ppm,
                scenario->too_undecided);
    put_sums(suite);
    end_suite(suite, summary);
}

static void put_notice(struct suite *suite, const char *name, const char *text)
{
    if (text[0] != '\0')
        put_check(suite, name, JUNIT_SKIPPED, NULL, text);
}

/* The first suite lists the gaps in coverage, if there are any. */
static void write_notices(struct junit_report *report, const struct farm_summary *summary)
{
    static const struct farm_scenario notices = {.name = "never happened",
                                                 .summary = "What no run of this farm has shown"};
    struct suite suite = {{report, .name = notices.name}, .scenario = &notices};
    char name[64];

    put_notice(&suite, FARM_NEVER_PROBES, summary->never.probes);
    put_notice(&suite, FARM_NEVER_COMMANDS, summary->never.commands);
    if (summary->cases.warned)
        junit_test_add(&suite.junit,
                       &(struct junit_test){"warning", JUNIT_FAILURE, "warning",
                                            summary->never.warnings, .body = SIM_WARNINGS_FAIL});
    else
        put_notice(&suite, "warning", summary->never.warnings);
    const struct assertion_list *const list = assertions_list(&summary->observations.assertions);
    for (uint32_t i = 0; i < list->unheld; i++)
        put_notice(&suite, list->names[i], "this assertion never held");
    for (struct sim_known_entry entry = {0}; sim_known_next_unused(&summary->known, &entry);) {
        (void)snprintf(name, sizeof name, "unused known failure in line %u", entry.line);
        put_notice(&suite, name, entry.text);
    }
    end_suite(&suite, summary);
}

/* `text` is the test's message if it failed, and otherwise its output. */
static void put_measure(struct suite *suite, const char *name, bool failed, const char *text)
{
    junit_test_add(&suite->junit, &(struct junit_test){name, failed ? JUNIT_FAILURE : JUNIT_PASSED,
                                                       "checks", text, .body = text});
}

/* No run has these failures, but their plans do. */
static void put_open_plans(struct suite *suite, struct farm_store *store)
{
    struct farm_rows rows;
    struct farm_former_group group;

    for (farm_former_groups_open(&rows, store); farm_former_groups_next(&rows, &group);) {
        if (strcmp(group.status, "open") == 0)
            put_measure(suite, group.signature, true, group.answer);
    }
}

/* The last suite has a test for each judgement for which the farm has had enough runs. */
static void write_checks(struct junit_report *report, const struct farm_summary *summary,
                         struct farm_store *store)
{
    static const struct farm_scenario checks = {.name = "all scenarios",
                                                .summary = "What all runs together have to show"};
    const struct farm_cases *const cases = &summary->cases;
    struct suite suite = {{report, .name = checks.name}, .scenario = &checks};
    char name[96], text[FARM_CASES_TEXT_BYTES];

    for (uint32_t i = 0; i < cases->count; i++) {
        const struct farm_check *const check = &cases->checks[i];
        (void)snprintf(name, sizeof name, "the check %.64s judged a case", check->name);
        if (check->off || check->relying_runs >= FARM_RELYING_RUNS_MIN)
            put_measure(&suite, name, check->off, farm_check_text(check, text));
    }
    if (cases->failovers >= FARM_FAILOVERS_MIN)
        put_measure(&suite, "median failover", cases->slow, farm_failover_text(cases, text));
    if (cases->internal_error[0] != '\0')
        put_measure(&suite, "no internal error of the simulator", true, cases->internal_error);
    put_open_plans(&suite, store);
    end_suite(&suite, summary);
}

static void write_defects(struct junit_report *report, const struct findings *findings,
                          const struct farm_summary *summary)
{
    char name[OCTO_SIGNATURE_BYTES + 16];
    struct junit_suite suite = {report, .name = name};

    (void)snprintf(name, sizeof name, "defects of %s", listing_name(findings));
    listing_junit(findings, &suite);
    junit_suite_end(&suite, summary->begin_ms, 0);
}

/* A report is never green while the exit status is not. */
static void write_status(struct junit_report *report, const struct farm_summary *summary)
{
    struct junit_suite suite = {report, .name = "the farm"};

    if ((summary->status == SIM_EXIT_BROKEN || summary->status == SIM_EXIT_UNDECIDED) &&
        report->counts[JUNIT_FAILURE] + report->counts[JUNIT_ERROR] == 0)
        junit_test_add(&suite, &(struct junit_test){"exit status", JUNIT_ERROR,
                                                    .message = FARM_HAS_NOT_PASSED});
    junit_suite_end(&suite, summary->begin_ms, 0);
}

void farm_junit_write(FILE *out, const struct farm_summary *summary, struct farm_store *store)
{
    struct junit_report report = {.program = "octo-farm"};
    struct farm_rows rows;
    struct farm_run run;

    for (uint32_t i = 0; i < store->list_count; i++)
        write_defects(&report, store->lists[i], summary);
    write_notices(&report, summary);
    farm_rows_open(&rows, store, FARM_IN_ORDER);
    if (!farm_rows_next(&rows, &run))
        run.scenario = NULL;
    for (uint32_t i = 0; i < summary->scenario_count; i++) {
        const struct farm_scenario *const scenario = &summary->scenarios[i];
        struct suite suite = {{&report, .name = scenario->name}, scenario, .store = store};
        write_suite(&suite, summary, &rows, &run);
    }
    farm_rows_close(&rows);
    write_checks(&report, summary, store);
    write_status(&report, summary);
    junit_report_end(&report, summary->total.wall_ns, out);
}
