/* The assertions of Antithesis's SDKs, with a row for each scenario and name. Private to sim/farm/.
 */
#ifndef OCTO_SIM_FARM_DATABASE_ASSERTIONS_H
#define OCTO_SIM_FARM_DATABASE_ASSERTIONS_H

#include "sim/farm/database/store.h"

#define FARM_ASSERTIONS_SCHEMA                                                         \
    "CREATE TABLE IF NOT EXISTS assertion(scenario TEXT NOT NULL, name TEXT NOT NULL," \
    " held INTEGER NOT NULL, PRIMARY KEY(scenario, name)) STRICT, WITHOUT ROWID;"

/* farm_assertions_put adds those of a run, inside of a transaction. farm_assertions_merge adds what
 * the attached database `other` has. */
void farm_assertions_put(struct farm_store *store, const char *scenario,
                         const struct assertion_sets *sets);
bool farm_assertions_merge(struct farm_store *store) OCTO_MUST_USE;

/* farm_assertions_read adds those of all scenarios to *sets. Errors stick in store->failed. */
void farm_assertions_read(struct farm_store *store, struct assertion_sets *sets);

#endif
