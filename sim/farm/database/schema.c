#include "sim/farm/database/schema.h"

#include "sim/farm/database/assertions.h"
#include "sim/farm/database/baseline.h"
#include "sim/farm/database/code_coverage.h"
#include "sim/farm/database/coverage_gaps.h"
#include "sim/farm/database/failures.h"
#include "sim/farm/database/inputs.h"
#include "sim/farm/database/observations.h"
#include "sim/farm/database/pairs.h"
#include "sim/farm/database/signatures.h"
#include "sim/farm/database/variation.h"

/* The database uses a rollback journal, not a write-ahead log. A write-ahead log needs memory that
 * is shared between all users of the file, so it does not work on network file systems, and it
 * holds committed rows outside of the database file. With cache_spill off, only a commit writes to
 * the file. Between commits, the file alone is therefore a complete database. */
static const char settings[] =
    "PRAGMA journal_mode=DELETE; PRAGMA synchronous=FULL; PRAGMA cache_spill=OFF;";

static const char schema[] =
    "CREATE TABLE IF NOT EXISTS meta(key TEXT PRIMARY KEY, value TEXT NOT NULL) STRICT;"
    "CREATE TABLE IF NOT EXISTS scenario(name TEXT PRIMARY KEY, options TEXT NOT NULL,"
    " summary TEXT NOT NULL, nodes INTEGER NOT NULL, ops INTEGER NOT NULL, fault_mix TEXT NOT NULL,"
    " planned INTEGER NOT NULL, excused_max_ppm INTEGER NOT NULL,"
    " undecided_max_ppm INTEGER NOT NULL) STRICT;"
    "CREATE TABLE IF NOT EXISTS run(build TEXT NOT NULL, scenario TEXT NOT NULL,"
    " seed INTEGER NOT NULL, left_out TEXT NOT NULL DEFAULT '',"
    " verdict TEXT NOT NULL, property TEXT, signature TEXT, why TEXT,"
    " replay TEXT NOT NULL, event INTEGER, hash TEXT, events INTEGER, deliveries INTEGER, acked "
    "INTEGER,"
    " failed INTEGER, unknown INTEGER, elections INTEGER, crashes INTEGER, restarts INTEGER,"
    " impaired INTEGER, used_bytes INTEGER, lies_told INTEGER, lies_ended INTEGER,"
    " faults TEXT, marks TEXT, excuses TEXT,"
    " virtual_ns INTEGER, wall_ns INTEGER NOT NULL, ended_ms INTEGER NOT NULL,"
    " PRIMARY KEY(build, scenario, seed, left_out)) STRICT, WITHOUT ROWID;" FARM_FAILURES_SCHEMA
        FARM_PAIRS_SCHEMA FARM_BASELINE_SCHEMA FARM_KINDS_SCHEMA FARM_OBSERVATIONS_SCHEMA
            FARM_ASSERTIONS_SCHEMA FARM_VARIATION_SCHEMA FARM_INPUTS_SCHEMA;

/* Tables that last for one invocation and are not part of the file. */
static const char temporary_schema[] = FARM_BASELINE_TEMPORARY_SCHEMA FARM_FAILURES_TEMPORARY_SCHEMA
    "CREATE TEMP TABLE verified(signature TEXT, status TEXT, answer TEXT);";

/* The columns of the key come first, or SQLite 3.40 takes the table for damaged. */
static const char runs_move[] =
    "INSERT INTO run SELECT build, scenario, seed, '', verdict, property, signature, why, replay,"
    " event, hash, events, deliveries, acked, failed, unknown, elections, crashes, restarts,"
    " impaired, used_bytes, lies_told, lies_ended, faults, marks, excuses, virtual_ns, wall_ns,"
    " ended_ms FROM old_run; DROP TABLE old_run";

/* Releases have added tables, dropped `former`, and added `left_out` to the key of a run. */
bool farm_schema_make(struct farm_store *store)
{
    if (!farm_store_execute(store, settings) ||
        !farm_store_execute(store, "BEGIN IMMEDIATE; DROP TABLE IF EXISTS former"))
        return false;
    const bool rekeys =
        farm_store_count(store, "SELECT min(name<>'left_out') FROM pragma_table_info('run')") != 0;
    return (!rekeys || farm_store_execute(store, "ALTER TABLE run RENAME TO old_run")) &&
           farm_store_execute(store, schema) && farm_store_execute(store, FARM_CODE_SCHEMA) &&
           (!rekeys || farm_store_execute(store, runs_move)) &&
           farm_store_execute(store, temporary_schema);
}

/* The schema has nothing to write if every table exists. */
static bool has_all_tables(struct farm_store *store)
{
    const bool has =
        farm_store_execute(store, "PRAGMA query_only=ON") &&
        sqlite3_exec(store->db, schema, nullptr, nullptr, nullptr) == SQLITE_OK &&
        sqlite3_exec(store->db, FARM_CODE_SCHEMA, nullptr, nullptr, nullptr) == SQLITE_OK;

    return farm_store_execute(store, "PRAGMA query_only=OFF") && has;
}

bool farm_schema_copy(struct farm_store *store, const char *name, sqlite3 *from)
{
    sqlite3_backup *const backup = sqlite3_backup_init(store->db, name, from, "main");

    if (backup == nullptr)
        return farm_store_fail(store);
    const int code = sqlite3_backup_step(backup, -1);
    return (sqlite3_backup_finish(backup) == SQLITE_OK && code == SQLITE_DONE) ||
           farm_store_fail(store);
}

/* SQLite deletes a database without a name when it is closed. */
static bool copy_migrate(struct farm_store *store)
{
    sqlite3 *const file = store->db;
    const bool opened =
        sqlite3_open("", &store->db) == SQLITE_OK && farm_signatures_define(store) == SQLITE_OK;
    const bool copied = opened ? farm_schema_copy(store, "main", file) : farm_store_fail(store);

    (void)sqlite3_close(file);
    return copied && farm_schema_make(store) && farm_store_execute(store, "COMMIT");
}

bool farm_schema_read(struct farm_store *store)
{
    return has_all_tables(store) ? farm_store_execute(store, temporary_schema)
                                 : copy_migrate(store);
}
