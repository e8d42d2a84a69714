#include "sim/farm/database/coverage_gaps.h"

#include "common/text/text.h"
#include "sim/engine/registry.h"

#define WARNING "warning: "

/* Two workers may each have seen a single, but different, result of a read. */
#define COMBINE                                                                \
    " ON CONFLICT(name) DO UPDATE SET answer=ifnull(answer, excluded.answer)," \
    " succeeded=excluded.succeeded OR ifnull(answer<>excluded.answer, 0) WHERE NOT succeeded"

static void put(struct farm_store *store, const struct command_kind *kind)
{
    if (store->put_kind == NULL)
        store->put_kind =
            farm_store_prepare(store, "INSERT INTO kind VALUES(?1, ?2, nullif(?3, 0))" COMBINE);
    if (store->put_kind == NULL)
        return;
    (void)sqlite3_bind_text(store->put_kind, 1, kind->name,
                            (int)strnlen(kind->name, sizeof kind->name), SQLITE_TRANSIENT);
    (void)sqlite3_bind_int(store->put_kind, 2, kind->succeeded);
    (void)sqlite3_bind_int64(store->put_kind, 3, (sqlite3_int64)(kind->answer >> 1));
    (void)farm_store_step(store, store->put_kind);
    (void)sqlite3_reset(store->put_kind);
}

static void warnings_put(struct farm_store *store, uint32_t checks)
{
    char text[1024] = "";
    FILE *const out = checks >> CHECK_COUNT != 0 ? fmemopen(text, sizeof text - 1, "w") : NULL;

    if (out == NULL)
        return;
    user_notices_print(checks, out);
    (void)fclose(out);
    for (const char *at = text; (at = strstr(at, WARNING)) != NULL;) {
        at += strlen(WARNING);
        sqlite3_stmt *const insert =
            farm_store_prepare(store, "INSERT OR IGNORE INTO warning VALUES(?1)");
        if (insert != NULL)
            (void)sqlite3_bind_text(insert, 1, at, (int)strcspn(at, "\n"), SQLITE_TRANSIENT);
        (void)farm_store_step(store, insert);
        (void)sqlite3_finalize(insert);
    }
}

void farm_kinds_put(struct farm_store *store, const struct farm_result *result)
{
    const struct command_kinds *const kinds = &result->kinds;

    warnings_put(store, result->outcome.sim.engine_checks);
    if (kinds->abandoned)
        put(store, &(struct command_kind){.name = ""});
    /* A user's code may have corrupted the worker's count. */
    for (uint32_t i = 0; i < kinds->count && i < KINDS_MAX && !kinds->abandoned; i++)
        put(store, &kinds->kinds[i]);
}

bool farm_kinds_merge(struct farm_store *store)
{
    return farm_store_execute(store,
                              "INSERT OR IGNORE INTO main.warning SELECT * FROM other.warning;"
                              "INSERT INTO main.kind SELECT * FROM other.kind WHERE true" COMBINE);
}

static void name_add(char *list, size_t capacity, const char *separator, const char *name)
{
    octo_append(list, capacity, "%s%s", list[0] == '\0' ? "" : separator, name);
}

/* Joins the texts that the query selects, with `separator` between them. */
static void names_read(struct farm_store *store, const char *query, const char *separator,
                       char *list, size_t capacity)
{
    sqlite3_stmt *const rows = farm_store_prepare(store, query);

    while (farm_store_step(store, rows))
        name_add(list, capacity, separator, (const char *)sqlite3_column_text(rows, 0));
    (void)sqlite3_finalize(rows);
}

void farm_never_read(struct farm_summary *summary, const struct farm_coverage *coverage,
                     struct farm_store *store)
{
    const struct farm_names *const probes = &summary->names[FARM_OWN_PROBES];
    struct farm_never *const never = &summary->never;

    for (uint32_t i = 0; i < probes->count; i++) {
        if (coverage->of[summary->scenario_count][FARM_OWN_PROBES].sums[i] == 0)
            name_add(never->probes, sizeof never->probes, ", ", probes->name[i]);
    }
    name_add(never->warnings, sizeof never->warnings, "", summary->risen);
    names_read(store, "SELECT ifnull(text, '') FROM warning ORDER BY text", ". Also, ",
               never->warnings, sizeof never->warnings);
    if (farm_store_count(store, "SELECT count(*) FROM kind WHERE name=''") != 0 ||
        farm_store_count(store, "SELECT count(*) FROM kind") > KINDS_MAX)
        return;
    names_read(store, "SELECT ifnull(name, '') FROM kind WHERE NOT succeeded ORDER BY name", ", ",
               never->commands, sizeof never->commands);
}
