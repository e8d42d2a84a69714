#include "sim/farm/report/programs.h"

#include "sim/farm/database/known.h"
#include "sim/farm/database/observations.h"
#include "sim/main/report/faults.h"
#include "sim/main/report/list.h"
#include "sim/main/report/observations.h"
#include "sim/main/report/programs.h"
#include "sim/main/report/summary.h"

static struct observations seen; /* This is too large for the stack. */

/* A database alone does not say what its scenarios were, so this may return NULL. */
static const struct octo_sim_options *options_of(const struct farm_arguments *arguments,
                                                 const char *scenario)
{
    for (uint32_t i = 0; arguments->command == FARM_RUN && i < arguments->scenario_count; i++) {
        if (strcmp(arguments->scenarios[i].name, scenario) == 0)
            return &arguments->scenarios[i].options;
    }
    return NULL;
}

void farm_programs_kinds(FILE *out, struct farm_store *store,
                         const struct farm_arguments *arguments, const struct farm_group *group)
{
    sqlite3_stmt *const row = farm_store_prepare(
        store, "SELECT faults FROM run WHERE scenario=?1 AND seed=?2 AND faults IS NOT NULL");
    uint64_t counts[FARM_NAMES_MAX];

    (void)sqlite3_bind_text(row, 1, group->scenario, -1, SQLITE_TRANSIENT);
    (void)sqlite3_bind_int64(row, 2, (sqlite3_int64)group->seed);
    if (farm_store_step(store, row)) {
        const struct sim_known_run run = farm_known_run(NULL, sqlite3_column_text(row, 0), counts);
        farm_observations_of(store, group->scenario, &group->seed, &seen);
        sim_faults_print(out, "  faults:",
                         &(struct sim_faults){.counts = run.faults,
                                              .seen = &seen,
                                              .options = options_of(arguments, group->scenario)});
    }
    (void)sqlite3_finalize(row);
}

static void operations_print(FILE *out, struct farm_store *store)
{
    sqlite3_stmt *const row =
        farm_store_prepare(store, "SELECT total(acked), total(failed), total(unknown) FROM run");

    if (farm_store_step(store, row))
        sim_summary_clients(out, (uint64_t)sqlite3_column_int64(row, 0),
                            (uint64_t)sqlite3_column_int64(row, 1),
                            (uint64_t)sqlite3_column_int64(row, 2), false);
    (void)sqlite3_finalize(row);
}

void farm_programs_summary(FILE *out, const struct farm_summary *summary,
                           const struct farm_counts *counts, struct farm_store *store)
{
    struct sim_list held = {.out = out, .label = "held"};

    fputs("\nall runs\n", out);
    sim_faults_sum_up(
        out, "injected",
        &(struct sim_faults){.counts = counts[FARM_FAULTS].sums, .seen = &summary->observations});
    operations_print(out, store);
    for (enum octo_property i = 1; i < OCTO_PROPERTY_COUNT; i++) {
        const struct sim_property *const property = &summary->cases.properties.of[i];
        if (property->listed && property->cases > 0 && property->broken_runs == 0)
            sim_list_add(&held, "%s", octo_property_text(i));
    }
    sim_list_end(&held);
    sim_news_print(out, &summary->observations);
    for (uint32_t i = 0; i < summary->scenario_count; i++) {
        farm_observations_of(store, summary->scenarios[i].name, NULL, &seen);
        sim_uninjected_note(out, &seen, summary->scenarios[i].tally.runs);
    }
}

/* Nothing has succeeded in any run of its scenario, and its first run has crashed or stalled
 * without a fault. Clocks differ from the start of a run. */
static bool never_starts(struct farm_store *store, const struct farm_group *group)
{
    sqlite3_stmt *const row = farm_store_prepare(
        store, "SELECT faults FROM run WHERE scenario=?1 AND seed=?2 AND faults IS NOT NULL AND NOT"
               " EXISTS (SELECT 1 FROM run WHERE scenario=?1 AND (verdict='ok' OR acked>0))");
    uint64_t counts[FARM_NAMES_MAX];

    (void)sqlite3_bind_text(row, 1, group->scenario, -1, SQLITE_TRANSIENT);
    (void)sqlite3_bind_int64(row, 2, (sqlite3_int64)group->seed);
    bool never = (strcmp(group->property, octo_property_text(OCTO_PROPERTY_CRASH)) == 0 ||
                  strcmp(group->property, octo_property_text(OCTO_PROPERTY_LIVENESS)) == 0) &&
                 farm_store_step(store, row);
    if (never) {
        const struct sim_known_run run = farm_known_run(NULL, sqlite3_column_text(row, 0), counts);
        for (enum octo_fault fault = 0; fault < OCTO_FAULT_COUNT; fault++)
            never &= run.faults[fault] == 0 || fault == OCTO_FAULT_CLOCK_OFFSET ||
                     fault == OCTO_FAULT_CLOCK_DRIFT;
    }
    (void)sqlite3_finalize(row);
    return never;
}

void farm_programs_next(FILE *out, struct farm_store *store)
{
    struct farm_rows rows;
    struct farm_group group;
    bool said = false, lacks_start = false;

    farm_groups_open(&rows, store);
    while (farm_groups_next(&rows, &group)) {
        if (said || group.notes.known || group.notes.plans[0].text != NULL ||
            group.notes.plans[0].kept != NULL || strcmp(group.verdict, "broken") != 0 ||
            group.property == NULL ||
            strcmp(group.property, octo_property_text(OCTO_PROPERTY_NON_VACUOUS)) == 0)
            continue;
        if (never_starts(store, &group))
            lacks_start = true;
        else
            said = sim_minimize_print(out, group.replay, group.scenario, group.seed);
    }
    if (lacks_start && !said)
        fputs("  next      octo-sim " SIM_TRY_ADVICE "\n", out);
}
