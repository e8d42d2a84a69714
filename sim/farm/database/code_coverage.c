#include "sim/farm/database/code_coverage.h"

#include "sim/coverage/coverage.h"
#include "sim/scenario/programs.h"

#include <errno.h>
#include <inttypes.h>
#include <stdatomic.h>
#include <stdlib.h>

#define KEEP_LOWEST " ON CONFLICT DO UPDATE SET seed=min(seed, excluded.seed)"

bool farm_code_watch(const struct farm_arguments *arguments)
{
    bool has_programs = false;

    if (arguments->outputs[FARM_LCOV] == NULL)
        return true;
    for (uint32_t i = 0; i < arguments->scenario_count; i++)
        has_programs |= programs_of(&arguments->scenarios[i].options) != NULL;
    if (!has_programs)
        farm_complain("--coverage is for scenarios with 'host: programs'");
    else if (!coverage_open())
        farm_complain("cannot map shared memory: %s", strerror(errno));
    else
        return true;
    return false;
}

static uint64_t runs_covered(struct farm_store *store)
{
    return farm_store_count(store, "SELECT count(*) FROM covered");
}

bool farm_code_check(struct farm_store *store, const struct farm_arguments *arguments)
{
    if (arguments->outputs[FARM_LCOV] == NULL || runs_covered(store) > 0)
        return true;
    farm_complain("%s has no coverage: give --coverage to the farm that runs the seeds",
                  store->path);
    return false;
}

/* ---- Writing --------------------------------------------------------------------------------- */

static sqlite3_int64 module_put(struct farm_store *store, const struct coverage_module *module)
{
    const size_t size = module->count * sizeof *module->points;
    const sqlite3_int64 id = (sqlite3_int64)octo_hash(
        module->points, size, octo_hash(module->text, module->text_bytes, module->digest));
    sqlite3_stmt *const put =
        farm_store_prepare(store, "INSERT OR IGNORE INTO module VALUES(?1, ?2, ?3, ?4, ?5)");

    (void)sqlite3_bind_int64(put, 1, id);
    (void)sqlite3_bind_text(put, 2, module->path, -1, SQLITE_STATIC);
    (void)sqlite3_bind_text(put, 3, module->omission, -1, SQLITE_STATIC);
    (void)sqlite3_bind_blob64(put, 4, module->points, size, SQLITE_STATIC);
    (void)sqlite3_bind_blob64(put, 5, module->text, module->text_bytes, SQLITE_STATIC);
    (void)farm_store_step(store, put);
    (void)sqlite3_finalize(put);
    return id;
}

static void points_put(struct farm_store *store, struct coverage_module *module)
{
    sqlite3_stmt *const put =
        farm_store_prepare(store, "INSERT INTO reached VALUES(?1, ?2, ?3)" KEEP_LOWEST);

    (void)sqlite3_bind_int64(put, 1, module_put(store, module));
    for (uint32_t i = 0; i < module->count && !store->failed; i++) {
        if (!module->unsaved[i])
            continue;
        module->unsaved[i] = false;
        (void)sqlite3_bind_int64(put, 2, i);
        (void)sqlite3_bind_int64(put, 3, (sqlite3_int64)module->seeds[i]);
        (void)farm_store_step(store, put);
        (void)sqlite3_reset(put);
    }
    (void)sqlite3_finalize(put);
}

void farm_code_put(struct farm_store *store, const struct octo_scenario *scenario, uint64_t seed)
{
    if (!coverage_is_open() || store->failed || programs_of(&scenario->options) == NULL)
        return;
    for (struct coverage_module *module = coverage_modules(); module != NULL;
         module = module->next) {
        if (atomic_exchange(&module->has_unsaved, false))
            points_put(store, module);
    }
    sqlite3_stmt *const put =
        farm_store_prepare(store, "INSERT OR IGNORE INTO covered VALUES(?1, ?2)");
    (void)sqlite3_bind_text(put, 1, scenario->name, -1, SQLITE_STATIC);
    (void)sqlite3_bind_int64(put, 2, (sqlite3_int64)seed);
    (void)farm_store_step(store, put);
    (void)sqlite3_finalize(put);
}

bool farm_code_merge(struct farm_store *store)
{
    return farm_store_execute(
        store, "INSERT OR IGNORE INTO main.module SELECT * FROM other.module;"
               "INSERT OR IGNORE INTO main.covered SELECT * FROM other.covered;"
               "INSERT INTO main.reached SELECT * FROM other.reached WHERE true" KEEP_LOWEST);
}

/* ---- Reading --------------------------------------------------------------------------------- */

static bool is_valid(const struct coverage_module *module)
{
    bool valid = module->text_bytes > 0 && module->text[module->text_bytes - 1] == '\0';

    for (uint32_t i = 0; valid && i < module->count; i++)
        valid = module->points[i].source < module->text_bytes &&
                module->points[i].symbol < module->text_bytes;
    return valid;
}

static void module_load(struct farm_store *store, sqlite3_stmt *row)
{
    const void *const points = sqlite3_column_blob(row, 3);
    const size_t size = (size_t)sqlite3_column_bytes(row, 3);
    struct coverage_module *const module = coverage_add(
        &(struct coverage_module){.digest = (uint64_t)sqlite3_column_int64(row, 0),
                                  .path = (const char *)sqlite3_column_text(row, 1),
                                  .omission = (const char *)sqlite3_column_text(row, 2),
                                  .points = points,
                                  .count = (uint32_t)(size / sizeof *module->points),
                                  .text = sqlite3_column_blob(row, 4),
                                  .text_bytes = (uint32_t)sqlite3_column_bytes(row, 4)});

    if (module == NULL || size % sizeof *module->points != 0 || !is_valid(module)) {
        farm_store_damaged(store, "a module of its coverage is invalid or too large");
        return;
    }
    sqlite3_stmt *const hits =
        farm_store_prepare(store, "SELECT point, seed FROM reached WHERE module=?1");
    (void)sqlite3_bind_int64(hits, 1, sqlite3_column_int64(row, 0));
    while (farm_store_step(store, hits)) {
        const uint64_t point = (uint64_t)sqlite3_column_int64(hits, 0);
        if (point < module->count)
            coverage_reach(module, (uint32_t)point, (uint64_t)sqlite3_column_int64(hits, 1));
        else
            farm_store_damaged(store, "its coverage names code that does not exist");
    }
    (void)sqlite3_finalize(hits);
}

static bool summarize(struct farm_store *store, const char *only, FILE *lcov,
                      struct coverage_summary *summary)
{
    sqlite3_stmt *const rows = farm_store_prepare(
        store, "SELECT id, ifnull(path, ''), ifnull(omission, ''), points, text FROM module");

    octo_assert(!coverage_is_open());
    if (!coverage_open()) {
        farm_complain("cannot map shared memory: %s", strerror(errno));
        store->failed = true;
    }
    while (!store->failed && farm_store_step(store, rows))
        module_load(store, rows);
    (void)sqlite3_finalize(rows);
    const bool loaded = !store->failed;
    if (loaded)
        coverage_summarize(coverage_modules(), only, lcov, summary);
    coverage_close();
    return loaded;
}

void farm_code_print(FILE *out, struct farm_store *store, const char *only)
{
    const uint64_t runs = runs_covered(store);
    struct coverage_summary summary;
    char query[96];

    if (runs == 0 || !summarize(store, only, NULL, &summary))
        return;
    (void)snprintf(query, sizeof query, "SELECT count(*) FROM covered WHERE seed>%" PRIu64,
                   summary.last_seed);
    summary.runs = runs;
    summary.runs_after = farm_store_count(store, query);
    coverage_print(out, &summary);
}

void farm_code_write(FILE *out, struct farm_store *store, const char *only)
{
    const uint64_t lacking = farm_store_count(
        store, "SELECT count(*) FROM run WHERE (scenario, seed) NOT IN (SELECT * FROM covered)");
    struct coverage_summary summary;

    if (summarize(store, only, out, &summary) && lacking > 0)
        farm_complain("warning: %" PRIu64 " of the runs were made without coverage", lacking);
}
