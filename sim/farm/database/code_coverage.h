/* The code coverage of programs (sim/coverage/coverage.h) in a database. Private to sim/farm/.
 *
 * `covered` has the runs that were measured. The ID of a module is a hash of its other columns,
 * because two hosts may have different debug information for one file. */
#ifndef OCTO_SIM_FARM_DATABASE_CODE_COVERAGE_H
#define OCTO_SIM_FARM_DATABASE_CODE_COVERAGE_H

#include "sim/farm/database/store.h"

#define FARM_CODE_SCHEMA                                                                       \
    "CREATE TABLE IF NOT EXISTS module(id INTEGER PRIMARY KEY, path TEXT NOT NULL,"            \
    " omission TEXT NOT NULL, points BLOB NOT NULL, text BLOB NOT NULL) STRICT;"               \
    "CREATE TABLE IF NOT EXISTS reached(module INTEGER, point INTEGER, seed INTEGER NOT NULL," \
    " PRIMARY KEY(module, point)) STRICT, WITHOUT ROWID;"                                      \
    "CREATE TABLE IF NOT EXISTS covered(scenario TEXT, seed INTEGER,"                          \
    " PRIMARY KEY(scenario, seed)) STRICT, WITHOUT ROWID;"

/* With --coverage, farm_code_watch opens the table for a farm's runs, and farm_code_check makes
 * sure that a database has some. Both return false after printing an error. */
bool farm_code_watch(const struct farm_arguments *arguments) OCTO_MUST_USE;
bool farm_code_check(struct farm_store *store,
                     const struct farm_arguments *arguments) OCTO_MUST_USE;

/* farm_code_put stores what has been reached since its last call. farm_code_merge adds the database
 * `other`. Errors of these and the following stick in store->failed. */
void farm_code_put(struct farm_store *store, const struct octo_scenario *scenario, uint64_t seed);
bool farm_code_merge(struct farm_store *store);

/* These write the summary, if there is coverage, and LCOV. `only` is as in coverage_summarize. */
void farm_code_print(FILE *out, struct farm_store *store, const char *only);
void farm_code_write(FILE *out, struct farm_store *store, const char *only);

#endif
