#include "sim/farm/database/variation.h"

#include <stdlib.h>

/* The parameters of the query are the scenario, the number, the name and the value. */
static void row_put(struct farm_store *store, const char *query, const char *scenario,
                    uint64_t number, const char *setting)
{
    sqlite3_stmt *const put = farm_store_prepare(store, query);

    if (put == NULL)
        return;
    (void)sqlite3_bind_text(put, 1, scenario, -1, SQLITE_STATIC);
    (void)sqlite3_bind_int64(put, 2, (sqlite3_int64)number);
    (void)sqlite3_bind_text(put, 3, setting, (int)strcspn(setting, "="), SQLITE_STATIC);
    (void)sqlite3_bind_text(put, 4, vary_value(setting), -1, SQLITE_STATIC);
    (void)farm_store_step(store, put);
    (void)sqlite3_finalize(put);
}

bool farm_variables_keep(struct farm_store *store, const struct octo_scenario *scenario)
{
    const struct vary *const vary = vary_of(&scenario->options);

    for (uint32_t i = 0, place = 0; i < vary->count; i++) {
        for (uint32_t value = 0; value < vary->variables[i].count; value++)
            row_put(store, "INSERT OR IGNORE INTO variable VALUES(?1, ?3, ?4, ?2)", scenario->name,
                    place++, vary->variables[i].settings[value]);
    }
    return !store->failed;
}

void farm_variation_put(struct farm_store *store, const char *scenario,
                        const struct octo_sim_options *options)
{
    for (uint32_t i = 0; i < vary_of(options)->count; i++)
        row_put(store, "INSERT OR REPLACE INTO vary VALUES(?1, ?2, ?3, ?4)", scenario,
                options->seed, vary_setting(options, i));
}

bool farm_variation_merge(struct farm_store *store)
{
    return farm_store_execute(store,
                              "INSERT OR IGNORE INTO main.variable SELECT * FROM other.variable;"
                              "INSERT OR IGNORE INTO main.vary SELECT * FROM other.vary");
}

void farm_variation_count(struct farm_store *store)
{
    (void)farm_store_execute(
        store, "CREATE TEMP TABLE IF NOT EXISTS vary_count(scenario, name, value, signature, runs,"
               " UNIQUE(scenario, name, value, signature)); DELETE FROM vary_count;"
               "INSERT INTO vary_count SELECT scenario, name, value, signature, count(*)"
               " FROM vary JOIN run USING(scenario, seed) GROUP BY 1, 2, 3, 4");
}

const struct sim_variation *farm_variation_of(struct farm_store *store, const char *signature)
{
    static struct sim_variation table;
    sqlite3_stmt *const rows = farm_store_prepare(
        store, "SELECT ifnull(name || '=' || value, ''), sum(runs),"
               " sum(runs * (signature = ifnull(?1, signature)))"
               " FROM variable LEFT JOIN vary_count USING(scenario, name, value) WHERE ?1 IS NULL"
               " OR scenario IN (SELECT scenario FROM vary_count WHERE signature = ?1)"
               " GROUP BY name, value ORDER BY name, min(place), value");

    table.count = 0;
    if (rows == NULL)
        return &table;
    (void)sqlite3_bind_text(rows, 1, signature, -1, SQLITE_STATIC);
    while (table.count < sizeof table.rows / sizeof *table.rows && farm_store_step(store, rows)) {
        struct sim_variation_row *const row = &table.rows[table.count++];
        (void)snprintf(row->setting, sizeof row->setting, "%s", sqlite3_column_text(rows, 0));
        row->runs = (uint64_t)sqlite3_column_int64(rows, 1);
        row->failed = (uint64_t)sqlite3_column_int64(rows, 2);
    }
    (void)sqlite3_finalize(rows);
    return &table;
}

char *farm_variation_text(struct farm_store *store, const char *signature)
{
    const struct sim_variation *const table = farm_variation_of(store, signature);
    char *text = NULL;
    size_t size = 0;
    FILE *const out = table->count > 0 ? open_memstream(&text, &size) : NULL;

    if (out == NULL)
        return NULL;
    sim_variation_print(out, table, 0);
    if (fclose(out) == 0)
        return text;
    free(text);
    return NULL;
}

void farm_vary_json(struct octo_json *object, struct farm_store *store, const char *scenario,
                    uint64_t seed)
{
    sqlite3_stmt *const rows =
        farm_store_prepare(store, "SELECT ifnull(name, ''), value FROM vary"
                                  " WHERE scenario=?1 AND seed=?2 ORDER BY name");

    if (rows == NULL)
        return;
    (void)sqlite3_bind_text(rows, 1, scenario, -1, SQLITE_STATIC);
    (void)sqlite3_bind_int64(rows, 2, (sqlite3_int64)seed);
    if (farm_store_step(store, rows)) {
        struct octo_json values = octo_json_open(object, "vary");
        do
            octo_json_text(&values, (const char *)sqlite3_column_text(rows, 0),
                           (const char *)sqlite3_column_text(rows, 1));
        while (farm_store_step(store, rows));
        octo_json_close(&values);
    }
    (void)sqlite3_finalize(rows);
}
