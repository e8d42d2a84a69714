/* JUnit XML, as CI systems read it: one suite per scenario, one test per run, and three tests of
 * the scenario as a whole. */
#include "sim/farm/report/formats.h"

#include <inttypes.h>
#include <stdlib.h>
#include <time.h>

#include "sim/main/report/markup.h"
#include "sim/farm/database/coverage_gaps.h"
#include "sim/farm/database/observations.h"
#include "sim/farm/database/rows.h"
#include "sim/farm/database/variation.h"
#include "sim/main/report/observations.h"

/* If a scenario has more runs than this, its passing runs are merged into one test per BLOCK seeds,
 * because CI systems cannot handle files of hundreds of megabytes. */
#define WHOLE 1000u
#define BLOCK 1000u

/* A scenario's tests. Their text is buffered, because the enclosing tag needs their counts. */
struct suite {
    FILE *out;
    char *text;
    size_t size;
    const struct farm_scenario *scenario;
    struct farm_store *store; /* of a suite that has runs */
    struct sim_properties properties;
    uint64_t tests, failures, errors, skipped;
    uint64_t block, block_runs, block_ns; /* passing runs that are not yet written */
};

/* ---- Tests ------------------------------------------------------------------------------------
 */

static void begin_test(struct suite *suite, const char *name, uint64_t wall_ns)
{
    suite->tests++;
    fprintf(suite->out, "    <testcase classname=\"octo-farm.");
    markup_write(suite->out, suite->scenario->name);
    fputc('"', suite->out);
    markup_attribute(suite->out, "name", name);
    fputs(" time=\"", suite->out);
    markup_seconds(suite->out, wall_ns);
    fputc('"', suite->out);
}

/* Writes a test's only child element: <failure>, <error> or <skipped>. */
static void put_trouble(struct suite *suite, const char *tag, const char *type, const char *message,
                        const char *body)
{
    fprintf(suite->out, ">\n      <%s", tag);
    if (type != NULL)
        markup_attribute(suite->out, "type", type);
    markup_attribute(suite->out, "message", message);
    fputc('>', suite->out);
    markup_write(suite->out, body);
    fprintf(suite->out, "</%s>\n    </testcase>\n", tag);
}

static void end_block(struct suite *suite)
{
    char name[96];
    if (suite->block_runs == 0)
        return;
    (void)snprintf(name, sizeof name, "seeds %" PRIu64 "..%" PRIu64 ", those that went well",
                   suite->block * BLOCK, suite->block * BLOCK + (BLOCK - 1));
    begin_test(suite, name, suite->block_ns);
    fputs("/>\n", suite->out);
    suite->block_runs = suite->block_ns = 0;
}

static void put_good_run(struct suite *suite, const struct farm_run *run)
{
    char name[32];
    if (suite->scenario->tally.runs > WHOLE) {
        if (run->seed / BLOCK != suite->block)
            end_block(suite);
        suite->block = run->seed / BLOCK;
        suite->block_runs++;
        suite->block_ns += run->wall_ns;
        return;
    }
    (void)snprintf(name, sizeof name, "seed %" PRIu64, run->seed);
    begin_test(suite, name, run->wall_ns);
    fputs("/>\n", suite->out);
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
    char name[32];
    const char *why = run->why == NULL ? "" : run->why;
    if (strcmp(run->verdict, "ok") == 0) {
        put_good_run(suite, run);
        return;
    }
    char *const body = describe(suite->store, run, why);
    (void)snprintf(name, sizeof name, "seed %" PRIu64, run->seed);
    begin_test(suite, name, run->wall_ns);
    if (run->notes.known) { /* as other tools report an expected failure */
        char message[OCTO_SIGNATURE_BYTES + 32];
        (void)snprintf(message, sizeof message, "known failure: %s", run->signature);
        suite->skipped++;
        put_trouble(suite, "skipped", NULL, message, body == NULL ? run->replay : body);
    } else if (strcmp(run->verdict, "broken") == 0) {
        suite->failures++;
        put_trouble(suite, "failure", run->property, why, body == NULL ? run->replay : body);
    } else if (strcmp(run->verdict, "undecided") == 0) {
        suite->skipped++;
        put_trouble(suite, "skipped", NULL, why, body == NULL ? run->replay : body);
    } else {
        suite->errors++;
        put_trouble(suite, "error", run->verdict, why, body == NULL ? run->replay : body);
    }
    sqlite3_free(body);
}

/* ---- Tests of the scenario as a whole ---------------------------------------------------------
 */

/* Ends a test that had too few runs to check anything. */
static void put_skipped(struct suite *suite)
{
    const char *const message = suite->scenario->tally.runs == 0
                                    ? "the scenario had no run"
                                    : "the scenario had too few runs for this check";
    suite->skipped++;
    put_trouble(suite, "skipped", NULL, message, message);
}

static void put_ceiling(struct suite *suite, const char *what, uint64_t runs, uint64_t ppm,
                        bool above)
{
    char name[64], message[160];
    (void)snprintf(name, sizeof name, "ceiling: %s", what);
    begin_test(suite, name, 0);
    if (suite->scenario->tally.runs == 0) {
        put_skipped(suite);
        return;
    }
    if (!above) {
        fputs("/>\n", suite->out);
        return;
    }
    (void)snprintf(message, sizeof message,
                   "%s: %" PRIu64 " of %" PRIu64 " runs; the scenario allows %" PRIu64
                   " in a million",
                   what, runs, suite->scenario->tally.runs, ppm);
    suite->failures++;
    put_trouble(suite, "failure", "ceiling", message, message);
}

/* This test exists only for scenarios with requirements on all runs together. */
static void put_sums(struct suite *suite)
{
    const char *unmet = suite->scenario->unmet;

    if (!suite->scenario->sums)
        return;
    begin_test(suite, "all runs together show what is required", 0);
    if (unmet[0] == '\0' && suite->scenario->sums_unjudged) {
        put_skipped(suite);
        return;
    }
    if (unmet[0] == '\0') {
        fputs("/>\n", suite->out);
        return;
    }
    suite->failures++;
    put_trouble(suite, "failure", "required", unmet, unmet);
}

/* Missing runs are expected in a shard, but are an error in a farm that was stopped. */
static void put_whole(struct suite *suite, const struct farm_summary *summary)
{
    const struct farm_scenario *scenario = suite->scenario;
    char message[sizeof summary->progress + 128];
    begin_test(suite, "all runs were made", 0);
    if (summary->finished && scenario->tally.runs == 0) {
        put_skipped(suite);
        return;
    }
    if (summary->finished) {
        fputs("/>\n", suite->out);
        return;
    }
    if (scenario->planned != 0)
        (void)snprintf(message, sizeof message,
                       "%" PRIu64 " of %" PRIu64 " runs of this scenario; of the farm %s",
                       scenario->tally.runs, scenario->planned, summary->progress);
    else
        (void)snprintf(message, sizeof message, "%" PRIu64 " runs of this scenario; of the farm %s",
                       scenario->tally.runs, summary->progress);
    if (summary->lacking)
        suite->errors++;
    else
        suite->skipped++;
    put_trouble(suite, summary->lacking ? "error" : "skipped",
                summary->lacking ? "incomplete" : NULL, message, message);
}

/* ---- Suites -----------------------------------------------------------------------------------
 */

static void put_property(FILE *out, const char *name, const char *value)
{
    fputs("      <property", out);
    markup_attribute(out, "name", name);
    markup_attribute(out, "value", value);
    fputs("/>\n", out);
}

/* These are no tests, because the runs that have broken a property already fail. */
static void put_evidence(FILE *out, const struct suite *suite)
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
            put_property(out, name, value);
    }
    farm_observations_of(suite->store, suite->scenario->name, NULL, &seen);
    for (uint32_t i = 0; (function = sim_function_at(&seen, i, counts)) != NULL; i++) {
        (void)snprintf(name, sizeof name, "operations.%s", function);
        (void)snprintf(value, sizeof value, "%" PRIu64 " ok, %" PRIu64 " fail, %" PRIu64 " info",
                       counts[OBSERVED_OK], counts[OBSERVED_FAIL], counts[OBSERVED_INFO]);
        put_property(out, name, value);
    }
    uint32_t count;
    const struct observation *const avoided = observations_of(&seen, OBSERVED_AVOIDED, &count);
    for (uint32_t i = 0; i < count; i++) {
        (void)snprintf(name, sizeof name, "avoided.%s", avoided[i].name);
        (void)snprintf(value, sizeof value, "%" PRIu64, avoided[i].count);
        put_property(out, name, value);
    }
}

static void put_totals(FILE *out, const struct suite *suite, uint64_t wall_ns)
{
    fprintf(out,
            " tests=\"%" PRIu64 "\" failures=\"%" PRIu64 "\" errors=\"%" PRIu64
            "\" skipped=\"%" PRIu64 "\" time=\"",
            suite->tests, suite->failures, suite->errors, suite->skipped);
    markup_seconds(out, wall_ns);
    fputc('"', out);
}

static void put_suite(FILE *out, const struct suite *suite, const struct farm_summary *summary)
{
    const time_t begin = (time_t)(summary->begin_ms / 1000);
    char stamp[32] = "", seeds[FARM_SEEDS_TEXT_BYTES];
    struct tm parts;
    if (gmtime_r(&begin, &parts) != NULL)
        (void)strftime(stamp, sizeof stamp, "%Y-%m-%dT%H:%M:%S", &parts);
    fputs("  <testsuite", out);
    markup_attribute(out, "name", suite->scenario->name);
    put_totals(out, suite, suite->scenario->tally.wall_ns);
    markup_attribute(out, "timestamp", stamp);
    fputs(">\n    <properties>\n", out);
    put_property(out, "summary", suite->scenario->summary);
    put_property(out, "build", summary->build);
    put_property(out, "machine", summary->machine);
    put_property(out, "runs", summary->progress);
    put_property(out, "seeds", farm_seeds_text(summary, seeds));
    if (suite->store != NULL)
        put_evidence(out, suite);
    fputs("    </properties>\n", out);
    (void)fwrite(suite->text, 1, suite->size, out);
    fputs("  </testsuite>\n", out);
}

/* Writes the suite of a scenario. *run is its first run on entry, and the next scenario's first run
 * on return. */
static bool write_suite(FILE *out, struct suite *suite, const struct farm_summary *summary,
                        struct farm_rows *rows, struct farm_run *run)
{
    const struct farm_scenario *scenario = suite->scenario;
    suite->out = open_memstream(&suite->text, &suite->size);
    if (suite->out == NULL)
        return false;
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
    const bool good = fclose(suite->out) == 0;
    if (good)
        put_suite(out, suite, summary);
    free(suite->text);
    return good;
}

static void put_notice(struct suite *suite, const char *name, const char *text)
{
    if (text[0] == '\0')
        return;
    begin_test(suite, name, 0);
    suite->skipped++;
    put_trouble(suite, "skipped", NULL, text, text);
}

/* Writes a suite of the whole farm, unless it is empty, and adds it to the sum. */
static bool end_suite(FILE *out, struct suite *suite, struct suite *sum,
                      const struct farm_summary *summary)
{
    const bool good = fclose(suite->out) == 0;

    if (good && suite->tests != 0)
        put_suite(out, suite, summary);
    free(suite->text);
    sum->tests += suite->tests;
    sum->failures += suite->failures;
    sum->skipped += suite->skipped;
    return good;
}

/* The first suite lists the gaps in coverage, if there are any. */
static bool write_notices(FILE *out, struct suite *sum, const struct farm_summary *summary)
{
    static const struct farm_scenario notices = {.name = "never happened",
                                                 .summary = "What no run of this farm has shown"};
    struct suite suite = {.scenario = &notices};
    char name[64];

    suite.out = open_memstream(&suite.text, &suite.size);
    if (suite.out == NULL)
        return false;
    put_notice(&suite, FARM_NEVER_PROBES, summary->never.probes);
    put_notice(&suite, FARM_NEVER_COMMANDS, summary->never.commands);
    if (summary->cases.warned) {
        begin_test(&suite, "warning", 0);
        suite.failures++;
        put_trouble(&suite, "failure", "warning", summary->never.warnings, SIM_WARNINGS_FAIL);
    } else {
        put_notice(&suite, "warning", summary->never.warnings);
    }
    const struct assertion_list *const list = assertions_list(&summary->observations.assertions);
    for (uint32_t i = 0; i < list->unheld; i++)
        put_notice(&suite, list->names[i], "this assertion never held");
    for (struct sim_known_entry entry = {0}; sim_known_next_unused(&summary->known, &entry);) {
        (void)snprintf(name, sizeof name, "unused known failure in line %u", entry.line);
        put_notice(&suite, name, entry.text);
    }
    return end_suite(out, &suite, sum, summary);
}

/* `text` is the test's message if it failed, and otherwise its output. */
static void put_measure(struct suite *suite, const char *name, bool failed, const char *text)
{
    begin_test(suite, name, 0);
    suite->failures += failed;
    if (failed) {
        put_trouble(suite, "failure", "checks", text, text);
        return;
    }
    fputs(">\n      <system-out>", suite->out);
    markup_write(suite->out, text);
    fputs("</system-out>\n    </testcase>\n", suite->out);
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
static bool write_checks(FILE *out, struct suite *sum, const struct farm_summary *summary,
                         struct farm_store *store)
{
    static const struct farm_scenario checks = {.name = "all scenarios",
                                                .summary = "What all runs together have to show"};
    const struct farm_cases *const cases = &summary->cases;
    struct suite suite = {.scenario = &checks};
    char name[96], text[FARM_CASES_TEXT_BYTES];

    suite.out = open_memstream(&suite.text, &suite.size);
    if (suite.out == NULL)
        return false;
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
    return end_suite(out, &suite, sum, summary);
}

static bool write_suites(FILE *out, struct suite *sum, const struct farm_summary *summary,
                         struct farm_store *store)
{
    struct farm_rows rows;
    struct farm_run run;
    bool good = write_notices(out, sum, summary);
    farm_rows_open(&rows, store, FARM_IN_ORDER);
    if (!farm_rows_next(&rows, &run))
        run.scenario = NULL;
    for (uint32_t i = 0; i < summary->scenario_count && good; i++) {
        struct suite suite = {.scenario = &summary->scenarios[i], .store = store};
        good = write_suite(out, &suite, summary, &rows, &run);
        sum->tests += suite.tests;
        sum->failures += suite.failures;
        sum->errors += suite.errors;
        sum->skipped += suite.skipped;
    }
    farm_rows_close(&rows);
    return good && write_checks(out, sum, summary, store);
}

void farm_junit_write(FILE *out, const struct farm_summary *summary, struct farm_store *store)
{
    struct suite sum = {0};
    char *text = NULL;
    size_t size = 0;
    FILE *suites = open_memstream(&text, &size);
    bool good = suites != NULL && write_suites(suites, &sum, summary, store);
    good = suites != NULL && fclose(suites) == 0 && good;
    if (good) {
        fputs("<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n<testsuites name=\"octo-farm\"", out);
        put_totals(out, &sum, summary->total.wall_ns);
        fputs(">\n", out);
        (void)fwrite(text, 1, size, out);
        fputs("</testsuites>\n", out);
    } else {
        farm_complain("no memory left");
        store->failed = true;
    }
    free(text);
}
