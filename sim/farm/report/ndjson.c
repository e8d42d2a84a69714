/* One JSON object per line: the runs, with the field names of octo-sim --json, and then the
 * summary. */
#include "sim/farm/report/formats.h"

#include "common/json/json.h"
#include "sim/farm/database/observations.h"
#include "sim/farm/database/known.h"
#include "sim/farm/database/rows.h"
#include "sim/farm/database/variation.h"
#include "sim/main/report/observations.h"

#include <stdlib.h>

static void put_counts(struct octo_json *object, const struct farm_summary *summary,
                       enum farm_kind kind, const char *text)
{
    uint64_t values[FARM_NAMES_MAX];
    const struct farm_names *names = &summary->names[kind];
    const uint32_t count = farm_counts_split(text, values);
    if (kind == FARM_OWN_PROBES && names->count == 0)
        return;
    struct octo_json map = octo_json_open(object, farm_kind_text(kind));
    for (uint32_t i = 0; i < count && i < names->count; i++)
        octo_json_number(&map, names->name[i], values[i]);
    octo_json_close(&map);
}

static void put_availability(struct octo_json *object, const char *text)
{
#define AVAILABILITY_NAME(name) #name,
    static const char *const names[] = {SIM_AVAILABILITY_FIELDS(AVAILABILITY_NAME)};
#undef AVAILABILITY_NAME
    uint64_t values[FARM_NAMES_MAX];
    const uint32_t count = farm_counts_split(text, values);

    if (count != sizeof names / sizeof names[0])
        return;
    struct octo_json inner = octo_json_open(object, "availability");
    for (uint32_t i = 0; i < count; i++)
        octo_json_number(&inner, names[i], values[i]);
    octo_json_close(&inner);
}

static void put_number(struct octo_json *object, const char *name, bool is_there, uint64_t value)
{
    if (is_there)
        octo_json_number(object, name, value);
    else
        octo_json_text(object, name, NULL);
}

static void put_cases(struct octo_json *object, struct sim_cases cases)
{
    octo_json_number(object, "judged", cases.judged);
    octo_json_number(object, "exempted", cases.exempted);
    octo_json_number(object, "not_judged", cases.not_judged);
}

static void put_run_cases(struct octo_json *object, const struct farm_cases *all,
                          const struct farm_run *run)
{
    struct farm_run_cases cases;

    if (!farm_run_cases(run, &cases))
        return;
    struct octo_json checks = octo_json_open(object, "checks");
    for (uint32_t i = 0; i < cases.count && i < all->count; i++) {
        struct octo_json member = octo_json_open(&checks, all->checks[i].name);
        put_cases(&member, cases.of[i]);
        octo_json_close(&member);
    }
    octo_json_close(&checks);
    octo_json_number(object, "failover_permille", cases.failover_permille);
}

static void put_evidence(struct octo_json *object, struct farm_store *store,
                         const struct farm_run *run)
{
    static struct observations seen;
    struct sim_properties properties = {0};

    farm_run_properties(run, &properties);
    sim_properties_json(object, &properties);
    if (strcmp(run->host, octo_sim_host_text(OCTO_SIM_HOST_PROGRAMS)) != 0 ||
        !sim_properties_any(&properties))
        return;
    farm_observations_of(store, run->scenario, &run->seed, &seen);
    sim_operations_json(object, &seen);
    sim_observations_map(object, &seen, OBSERVED_AVOIDED);
}

static void put_run(FILE *out, const struct farm_summary *summary, struct farm_store *store,
                    const struct farm_run *run)
{
    struct octo_json object = octo_json_to(out);
    octo_json_number(&object, "seed", run->seed);
    octo_json_number(&object, "nodes", run->nodes);
    octo_json_text(&object, "scenario", run->scenario);
    octo_json_text(&object, "host", run->host);
    octo_json_text(&object, "fault_mix", run->fault_mix);
    octo_json_number(&object, "ops", run->ops);
    octo_json_text(&object, "machine", summary->machine);
    octo_json_text(&object, "build", run->build);
    if (strcmp(run->host, octo_sim_host_text(OCTO_SIM_HOST_PROGRAMS)) == 0)
        farm_vary_json(&object, store, run->scenario, run->seed);
    octo_json_text(&object, "verdict", run->verdict);
    octo_json_text(&object, "property", run->property);
    put_number(&object, "event", run->broke, run->event);
    octo_json_text(&object, "signature", run->signature);
    octo_json_text(&object, "left_out", run->left_out);
    if (summary->known_path != NULL)
        octo_json_bool(&object, "known", run->notes.known);
    octo_json_text(&object, "why", run->why);
    octo_json_text(&object, "replay", run->replay);
    octo_json_text(&object, "hash", run->hash);
#define NUMBER_PUT(name) put_number(&object, #name, run->ended, run->name);
    FARM_NUMBERS(NUMBER_PUT)
#undef NUMBER_PUT
    octo_json_number(&object, "wall_ns", run->wall_ns);
    octo_json_number(&object, "ended_ms", (uint64_t)run->ended_ms);
    for (enum farm_kind kind = 0; kind < FARM_KIND_COUNT; kind++)
        put_counts(&object, summary, kind, run->counts[kind]);
    put_availability(&object, run->availability);
    put_evidence(&object, store, run);
    put_run_cases(&object, &summary->cases, run);
    octo_json_line(&object);
}

/* One member for each signature. A group that only the baseline has counts 0 runs. */
static void put_groups(struct octo_json *object, struct farm_store *store)
{
    struct octo_json groups = octo_json_open(object, "groups");
    struct farm_rows rows;
    struct farm_group group;
    struct farm_former_group former;

    for (farm_signatures_open(&rows, store); farm_groups_next(&rows, &group);) {
        struct octo_json member = octo_json_open(&groups, group.signature);
        octo_json_number(&member, "runs", group.runs);
        octo_json_text(&member, "status", group.notes.status);
        octo_json_text(&member, "replay", group.replay);
        octo_json_text(&member, "plan", group.notes.plan);
        octo_json_text(&member, "picture", group.notes.picture);
        octo_json_text(&member, "regression_test", group.notes.plans[0].kept);
        struct octo_json tests = octo_json_open_list(&member, "regression_tests");
        for (uint32_t i = 0; i < FARM_PLANS_MAX && group.notes.plans[i].kept != NULL; i++)
            octo_json_text(&tests, NULL, group.notes.plans[i].kept);
        octo_json_close(&tests);
        char *const entry = farm_known_offer(store, group.signature);
        octo_json_text(&member, "known_entry", entry);
        free(entry);
        sim_variation_json(&member, farm_variation_of(store, group.signature));
        octo_json_close(&member);
    }
    for (farm_former_groups_open(&rows, store); farm_former_groups_next(&rows, &former);) {
        struct octo_json member = octo_json_open(&groups, former.signature);
        octo_json_number(&member, "runs", 0);
        octo_json_text(&member, "status", former.status);
        if (former.answer != NULL)
            octo_json_text(&member, "answer", former.answer);
        octo_json_text(&member, "replay", former.replay);
        octo_json_close(&member);
    }
    octo_json_close(&groups);
}

static void put_unused(struct octo_json *object, const struct farm_summary *summary)
{
    struct octo_json unused = octo_json_open(object, "unused_known");
    char line[16];

    for (struct sim_known_entry entry = {0}; sim_known_next_unused(&summary->known, &entry);) {
        (void)snprintf(line, sizeof line, "%u", entry.line);
        octo_json_text(&unused, line, entry.text);
    }
    octo_json_close(&unused);
}

static void put_checks(struct octo_json *object, const struct farm_cases *cases)
{
    struct octo_json checks = octo_json_open(object, "checks");

    for (uint32_t i = 0; i < cases->count; i++) {
        const struct farm_check *const check = &cases->checks[i];
        struct octo_json member = octo_json_open(&checks, check->name);
        put_cases(&member, check->cases);
        octo_json_format(&member, "exempted_percent", "%.3f", sim_cases_percent(check->cases));
        octo_json_number(&member, "relying_runs", check->relying_runs);
        octo_json_bool(&member, "failed", check->off);
        octo_json_close(&member);
    }
    octo_json_close(&checks);
}

static void put_failover(struct octo_json *object, const struct farm_cases *cases)
{
    struct octo_json inner = octo_json_open(object, "failover");

    octo_json_number(&inner, "runs", cases->failovers);
    put_number(&inner, "median_permille", cases->failovers != 0, cases->failover_median_permille);
    octo_json_number(&inner, "limit_permille", FARM_FAILOVER_MEDIAN_MAX_PERMILLE);
    octo_json_bool(&inner, "failed", cases->slow);
    octo_json_close(&inner);
}

static void put_summary(FILE *out, const struct farm_summary *summary, struct farm_store *store)
{
    const struct farm_tally *total = &summary->total;
    struct octo_json object = octo_json_to(out);
    octo_json_bool(&object, "summary", true);
    octo_json_text(&object, "never_hit", summary->never.probes);
    octo_json_text(&object, "never_succeeded", summary->never.commands);
    octo_json_text(&object, "warnings", summary->never.warnings);
    octo_json_text(&object, "build", summary->build);
    octo_json_text(&object, "machine", summary->machine);
    octo_json_text(&object, "seeds", summary->seeds);
    octo_json_text(&object, "shard", summary->shard);
    octo_json_text(&object, "limits", summary->limits);
    octo_json_number(&object, "scenarios", summary->scenario_count);
    octo_json_number(&object, "skipped", summary->skipped);
    octo_json_number(&object, "runs", total->runs);
    put_number(&object, "planned", summary->planned != 0, summary->planned);
    octo_json_bool(&object, "complete", summary->complete);
    octo_json_text(&object, "progress", summary->progress);
    octo_json_number(&object, "ok", total->ok);
    octo_json_number(&object, "broken", total->broken);
    octo_json_number(&object, "undecided", total->undecided);
    octo_json_number(&object, "excused", total->excused);
    octo_json_number(&object, "crash", total->crash);
    octo_json_number(&object, "hang", total->hang);
    octo_json_number(&object, "memory", total->memory);
    octo_json_number(&object, "known", total->known);
    octo_json_number(&object, "seeds_covered", summary->seeds_earlier + summary->seeds_new);
    octo_json_number(&object, "seeds_new", summary->seeds_new);
    octo_json_number(&object, "events", total->events);
    octo_json_number(&object, "wall_ns", total->wall_ns);
    octo_json_number(&object, "exit_status", (uint64_t)summary->status);
    octo_json_hash(&object, "digest", summary->digest);
    struct octo_json runs = octo_json_open(&object, "scenario_runs");
    for (uint32_t i = 0; i < summary->scenario_count; i++)
        octo_json_number(&runs, summary->scenarios[i].name, summary->scenarios[i].tally.runs);
    octo_json_close(&runs);
    if (summary->programs || summary->observations.count > 0 ||
        assertions_list(&summary->observations.assertions)->count > 0)
        sim_observations_json(&object, &summary->observations);
    sim_variation_json(&object, farm_variation_of(store, NULL));
    sim_properties_json(&object, &summary->cases.properties);
    put_checks(&object, &summary->cases);
    put_failover(&object, &summary->cases);
    put_groups(&object, store);
    put_unused(&object, summary);
    octo_json_line(&object);
}

void farm_ndjson_write(FILE *out, const struct farm_summary *summary, struct farm_store *store)
{
    struct farm_rows rows;
    struct farm_run run;
    farm_rows_open(&rows, store, FARM_IN_ORDER);
    while (farm_rows_next(&rows, &run))
        put_run(out, summary, store, &run);
    put_summary(out, summary, store);
}
