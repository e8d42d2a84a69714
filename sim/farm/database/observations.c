#include "sim/farm/database/observations.h"

#include "sim/farm/database/assertions.h"
#include "sim/main/report/observations.h"

void farm_observations_put(struct farm_store *store, const char *scenario,
                           const struct farm_result *result)
{
    const struct observations *const all = &result->outcome.observations;

    /* A user's code may have corrupted the worker's memory. */
    if (result->outcome.options.host != OCTO_SIM_HOST_PROGRAMS || all->count > OBSERVATIONS_MAX)
        return;
    sqlite3_stmt *const put =
        farm_store_prepare(store, "INSERT OR REPLACE INTO observation VALUES(?1, ?2, ?3, ?4, ?5)");
    for (uint32_t i = 0; put != NULL && i < all->count; i++) {
        (void)sqlite3_bind_text(put, 1, scenario, -1, SQLITE_STATIC);
        (void)sqlite3_bind_int64(put, 2, (sqlite3_int64)result->task.seed);
        (void)sqlite3_bind_text(put, 3, observation_key(all->items[i].kind), -1, SQLITE_STATIC);
        (void)sqlite3_bind_text(put, 4, all->items[i].name, -1, SQLITE_STATIC);
        (void)sqlite3_bind_int64(put, 5, (sqlite3_int64)all->items[i].count);
        (void)farm_store_step(store, put);
        (void)sqlite3_reset(put);
    }
    (void)sqlite3_finalize(put);
    farm_assertions_put(store, scenario, &all->assertions);
}

bool farm_observations_merge(struct farm_store *store)
{
    return farm_store_execute(
        store, "INSERT OR IGNORE INTO main.observation SELECT * FROM other.observation");
}

void farm_observations_of(struct farm_store *store, const char *scenario, const uint64_t *seed,
                          struct observations *all)
{
#define SUMS "SELECT ifnull(name, ''), total(count) FROM observation WHERE scenario=?1 AND kind=?2"
    all->count = 0;
    sqlite3_stmt *const rows =
        farm_store_prepare(store, seed != NULL ? SUMS " AND seed=?3 GROUP BY name ORDER BY name"
                                               : SUMS " GROUP BY name ORDER BY name");
#undef SUMS
    if (rows != NULL && seed != NULL)
        (void)sqlite3_bind_int64(rows, 3, (sqlite3_int64)*seed);
    for (enum observation_kind kind = 0; rows != NULL && kind < OBSERVATION_KIND_COUNT; kind++) {
        (void)sqlite3_bind_text(rows, 1, scenario, -1, SQLITE_STATIC);
        (void)sqlite3_bind_text(rows, 2, observation_key(kind), -1, SQLITE_STATIC);
        while (farm_store_step(store, rows))
            observations_add(all, kind, (const char *)sqlite3_column_text(rows, 0),
                             (uint64_t)sqlite3_column_int64(rows, 1));
        (void)sqlite3_reset(rows);
    }
    (void)sqlite3_finalize(rows);
}

void farm_observations_read(struct farm_summary *summary, struct farm_store *store)
{
    static struct observations one;
    char *const warnings = summary->never.warnings;

    farm_assertions_read(store, &summary->observations.assertions);
    FILE *const out = fmemopen(warnings, sizeof summary->never.warnings - 1, "a");
    bool first = warnings[0] == '\0';
    for (uint32_t i = 0; i < summary->scenario_count; i++) {
        farm_observations_of(store, summary->scenarios[i].name, NULL, &one);
        observations_merge(&summary->observations, &one);
        struct farm_scenario *const scenario = &summary->scenarios[i];
        const struct farm_tally *const tally = &scenario->tally;
        if (tally->ok + tally->known > 0 &&
            (judge_avoidance_fails(&one, scenario->unmet, sizeof scenario->unmet) ||
             (summary->finished &&
              observations_unmet(&one, tally->runs, scenario->unmet, sizeof scenario->unmet)))) {
            scenario->sums = true;
            summary->search.found[FOUND_UNMET] = true;
        }
        for (enum observation_kind kind = OBSERVED_FIRST_WARNING;
             out != NULL && kind < OBSERVATION_KIND_COUNT; kind++) {
            uint32_t count;
            (void)observations_of(&one, kind, &count);
            if (count == 0)
                continue;
            fprintf(out, "%s%s has ", first ? "" : ". Also, ", summary->scenarios[i].name);
            sim_observations_list(out, &one, kind, summary->scenarios[i].tally.runs);
            first = false;
        }
    }
    if (out != NULL)
        (void)fclose(out);
}
