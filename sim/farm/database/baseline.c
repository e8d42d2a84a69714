#include "sim/farm/database/baseline.h"

/* In these statements, @ stands for the database that is read. */

/* Consecutive seeds have the same distance from their row numbers. */
static const char add_runs[] =
    "INSERT INTO temp.baseline SELECT signature, scenario, seed, replay FROM @.run"
    " WHERE signature IS NOT NULL;"
    "INSERT INTO temp.baseline_count SELECT scenario, signature, count(*) FROM @.run"
    " WHERE " FARM_AVOIDS_NOTHING " GROUP BY 1, 2;"
    "INSERT INTO temp.ranges SELECT scenario, min(seed), max(seed) FROM (SELECT scenario, seed,"
    " seed - row_number() OVER (PARTITION BY scenario ORDER BY seed) AS span FROM @.run)"
    " GROUP BY scenario, span";

static const char add_tried[] =
    "INSERT INTO temp.ranges SELECT scenario, low, high FROM @.tried WHERE low BETWEEN 0 AND high";

static const char add_pending[] =
    "INSERT INTO temp.inherited SELECT signature, scenario, seed, replay FROM @.pending";

/* A run that avoids does not repeat one that did not. */
static const char remove_repeated[] =
    "DELETE FROM temp.inherited WHERE NOT " FARM_AVOIDS_NOTHING " AND (scenario, seed) IN"
    " (SELECT scenario, seed FROM @.run WHERE verdict<>'undecided');"
    "DELETE FROM temp.inherited WHERE (scenario, seed) IN"
    " (SELECT scenario, seed FROM @.run WHERE verdict<>'undecided' AND " FARM_AVOIDS_NOTHING ")";

/* A range begins a new span unless it touches one of those before it. */
static const char join_ranges[] =
    "DELETE FROM temp.seen;"
    "INSERT INTO temp.seen SELECT scenario, min(low), max(high) FROM (SELECT *, sum(begins) OVER"
    " (PARTITION BY scenario ORDER BY low, high) AS span FROM (SELECT *, low - 1 > ifnull(max(high)"
    " OVER (PARTITION BY scenario ORDER BY low, high ROWS BETWEEN UNBOUNDED PRECEDING AND"
    " 1 PRECEDING), -2) AS begins FROM temp.ranges)) GROUP BY scenario, span";

/* A frequent failure that stays unfixed would fill the table, so each group keeps 256 runs. */
static const char keep[] =
    "DELETE FROM main.tried; INSERT INTO main.tried SELECT * FROM temp.seen;"
    "INSERT OR IGNORE INTO main.pending SELECT signature, scenario, seed, replay FROM (SELECT *,"
    " row_number() OVER (PARTITION BY signature ORDER BY seed, scenario) AS place FROM"
    " (SELECT * FROM temp.baseline UNION SELECT * FROM temp.inherited)) WHERE place <= 256";

static bool execute_on(struct farm_store *store, const char *database, const char *statements)
{
    sqlite3_str *const text = sqlite3_str_new(store->db);

    for (const char *at = statements; *at != '\0'; at++) {
        if (*at == '@')
            sqlite3_str_appendall(text, database);
        else
            sqlite3_str_appendchar(text, 1, *at);
    }
    char *const whole = sqlite3_str_finish(text);
    if (whole == NULL) {
        farm_complain("no memory left");
        store->failed = true;
    }
    const bool good = whole != NULL && farm_store_execute(store, whole);
    sqlite3_free(whole);
    return good;
}

static bool add(struct farm_store *store, const char *database)
{
    store->has_baseline = true;
    return execute_on(store, database, add_runs) && execute_on(store, database, add_tried) &&
           execute_on(store, database, add_pending);
}

static bool check(const char *path, const char *machine)
{
    struct farm_store other;
    char found[64];

    if (!farm_store_read(&other, path))
        return false;
    farm_store_says(&other, "machine", found, sizeof found);
    if (!farm_store_close(&other))
        return false;
    if (strncmp(found, machine, sizeof found - 1) == 0)
        return true;
    farm_complain("the baseline %s is of the state machine '%s', not of '%s'", path, found,
                  machine);
    return false;
}

bool farm_baseline_check(const struct farm_arguments *arguments, const char *machine)
{
    for (uint32_t i = 0; i < arguments->baseline_count; i++) {
        if (!check(arguments->baselines[i], machine))
            return false;
    }
    return true;
}

bool farm_baseline_load(struct farm_store *store, const struct farm_arguments *arguments)
{
    bool good = execute_on(store, "main", add_tried);

    for (uint32_t i = 0; i < arguments->baseline_count && good; i++)
        good = farm_store_attach(store, arguments->baselines[i]) && add(store, "other") &&
               farm_store_execute(store, "DETACH other");
    /* One shard may have repeated a run that another still has pending, so this comes after all
     * have been added. */
    for (uint32_t i = 0; i < arguments->baseline_count && good; i++)
        good = farm_store_attach(store, arguments->baselines[i]) &&
               execute_on(store, "other", remove_repeated) &&
               farm_store_execute(store, "DETACH other");
    return good && farm_store_execute(store, join_ranges) &&
           farm_store_execute(store, "INSERT INTO temp.baseline SELECT * FROM temp.inherited"
                                     " WHERE scenario IN (SELECT name FROM main.scenario)");
}

bool farm_baseline_keep(struct farm_store *store)
{
    return farm_store_execute(store, "BEGIN IMMEDIATE") && farm_store_execute(store, keep) &&
           farm_store_execute(store, "COMMIT");
}

bool farm_baseline_retire(struct farm_store *store)
{
    return add(store, "main") && execute_on(store, "main", remove_repeated) &&
           farm_store_execute(store,
                              "DELETE FROM run; DELETE FROM scenario; DELETE FROM kind;"
                              "DELETE FROM module; DELETE FROM reached; DELETE FROM covered;"
                              "DELETE FROM run_features; DELETE FROM pair; DELETE FROM observation;"
                              "DELETE FROM pending; DELETE FROM warning;"
                              "DELETE FROM assertion; DELETE FROM variable; DELETE FROM vary;"
                              "DELETE FROM input; DELETE FROM cause;"
                              "DELETE FROM meta WHERE key NOT IN ('format', 'machine')");
}

bool farm_baseline_merge(struct farm_store *store)
{
    return execute_on(store, "other",
                      "INSERT OR IGNORE INTO main.tried SELECT * FROM @.tried;"
                      "INSERT OR IGNORE INTO main.pending SELECT * FROM @.pending");
}

struct farm_range farm_baseline_tried(struct farm_store *store, const char *scenario, uint64_t seed)
{
    struct farm_range range = {UINT64_MAX, UINT64_MAX};
    sqlite3_stmt *const row = farm_store_prepare(
        store, "SELECT low, high FROM temp.seen WHERE scenario=?1 AND high>=?2 ORDER BY high");

    if (row == NULL)
        return range;
    (void)sqlite3_bind_text(row, 1, scenario, -1, SQLITE_TRANSIENT);
    (void)sqlite3_bind_int64(row, 2, (sqlite3_int64)seed);
    if (farm_store_step(store, row)) {
        const sqlite3_int64 low = sqlite3_column_int64(row, 0);
        range = (struct farm_range){low < 0 ? 0 : (uint64_t)low,
                                    (uint64_t)sqlite3_column_int64(row, 1)};
    }
    (void)sqlite3_finalize(row);
    return range;
}

void farm_baseline_count(struct farm_store *store, uint64_t *earlier, uint64_t *fresh)
{
    *earlier = farm_store_count(store, "SELECT sum(high - low + 1) FROM temp.seen");
    *fresh = farm_store_count(
        store, "SELECT count(*) FROM run r WHERE seed < ifnull((SELECT low FROM temp.seen s"
               " WHERE s.scenario=r.scenario AND high>=seed ORDER BY high LIMIT 1), seed + 1)");
}
