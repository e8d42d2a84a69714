/* Stores the pairs of traits that have met (sim/run/pairs.h). Private to sim/farm/.
 *
 * Traits are numbered through the lists `features`, `faults`, `marks` and `own_marks` of the table
 * meta. The table `pair` is a set with a < b, so overlapping shards merge to the same result as one
 * farm. A database without the list `features` has no pairs. */
#ifndef OCTO_SIM_FARM_DATABASE_PAIRS_H
#define OCTO_SIM_FARM_DATABASE_PAIRS_H

#include "sim/farm/database/summary.h"

#define FARM_PAIRS_SCHEMA                                                                    \
    "CREATE TABLE IF NOT EXISTS pair(a INTEGER NOT NULL, b INTEGER NOT NULL,"                \
    " PRIMARY KEY(a, b)) STRICT, WITHOUT ROWID;"                                             \
    "CREATE TABLE IF NOT EXISTS run_features(scenario TEXT NOT NULL, seed INTEGER NOT NULL," \
    " features INTEGER NOT NULL, PRIMARY KEY(scenario, seed)) STRICT, WITHOUT ROWID;"

/* After farm_pairs_prepare, farm_pairs_put adds a finished run within the open transaction. Errors
 * stick in store->failed. */
void farm_pairs_prepare(struct farm_store *store);
void farm_pairs_put(struct farm_store *store, const char *scenario,
                    const struct farm_result *result);

/* farm_pairs_merge adds the pairs of the database that is attached as `other`. */
bool farm_pairs_merge(struct farm_store *store) OCTO_MUST_USE;

#endif
