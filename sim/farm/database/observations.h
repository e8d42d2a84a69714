/* The observations of runs of programs (sim/results/observations.h), with a row for each run and
 * name. Private to sim/farm/. */
#ifndef OCTO_SIM_FARM_DATABASE_OBSERVATIONS_H
#define OCTO_SIM_FARM_DATABASE_OBSERVATIONS_H

#include "sim/farm/database/summary.h"

#define FARM_OBSERVATIONS_SCHEMA                                                            \
    "CREATE TABLE IF NOT EXISTS observation(scenario TEXT NOT NULL, seed INTEGER NOT NULL," \
    " kind TEXT NOT NULL, name TEXT NOT NULL, count INTEGER NOT NULL,"                      \
    " PRIMARY KEY(scenario, kind, name, seed)) STRICT, WITHOUT ROWID;"

/* farm_observations_put adds those of a result, inside of a transaction. farm_observations_merge
 * adds what the attached database `other` has. */
void farm_observations_put(struct farm_store *store, const char *scenario,
                           const struct farm_result *result);
bool farm_observations_merge(struct farm_store *store) OCTO_MUST_USE;

/* farm_observations_of reads those of a scenario, without assertions: of one seed, or of all if
 * `seed` is NULL. */
void farm_observations_of(struct farm_store *store, const char *scenario, const uint64_t *seed,
                          struct observations *all);

/* farm_observations_read fills summary->observations, and adds the warnings of each scenario to
 * summary->never. Errors stick in store->failed. */
void farm_observations_read(struct farm_summary *summary, struct farm_store *store);

#endif
