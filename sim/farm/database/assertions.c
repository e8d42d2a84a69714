#include "sim/farm/database/assertions.h"

#define COMBINE " ON CONFLICT(scenario, name) DO UPDATE SET held=1 WHERE excluded.held AND NOT held"

void farm_assertions_put(struct farm_store *store, const char *scenario,
                         const struct assertion_sets *sets)
{
    const struct assertion_list *const list = assertions_list(sets);
    sqlite3_stmt *const put =
        list->count > 0
            ? farm_store_prepare(store, "INSERT INTO assertion VALUES(?1, ?2, ?3)" COMBINE)
            : NULL;

    for (uint32_t i = 0; put != NULL && i < list->count; i++) {
        (void)sqlite3_bind_text(put, 1, scenario, -1, SQLITE_STATIC);
        (void)sqlite3_bind_text(put, 2, list->names[i], -1, SQLITE_STATIC);
        (void)sqlite3_bind_int(put, 3, i >= list->unheld);
        (void)farm_store_step(store, put);
        (void)sqlite3_reset(put);
    }
    (void)sqlite3_finalize(put);
}

bool farm_assertions_merge(struct farm_store *store)
{
    return farm_store_execute(
        store, "INSERT INTO main.assertion SELECT * FROM other.assertion WHERE true" COMBINE);
}

void farm_assertions_read(struct farm_store *store, struct assertion_sets *sets)
{
    sqlite3_stmt *const rows = farm_store_prepare(
        store, "SELECT ifnull(name, ''), max(held) FROM assertion GROUP BY name ORDER BY name");
    while (!store->failed && farm_store_step(store, rows)) {
        if (assertions_prepare()) {
            assertions_add(sets, (const char *)sqlite3_column_text(rows, 0),
                           sqlite3_column_int(rows, 1) != 0);
        } else {
            farm_complain("no memory left");
            store->failed = true;
        }
    }
    (void)sqlite3_finalize(rows);
}
