/* The values of `vary`: those that each scenario lists, and those of each run. Private to
 * sim/farm/. */
#ifndef OCTO_SIM_FARM_DATABASE_VARIATION_H
#define OCTO_SIM_FARM_DATABASE_VARIATION_H

#include "sim/farm/database/store.h"
#include "sim/main/report/variation.h"

/* The columns of a key come first, or the integrity check of SQLite 3.40 finds NULLs that are none.
 */
#define FARM_VARIATION_SCHEMA                                                        \
    "CREATE TABLE IF NOT EXISTS variable(scenario TEXT NOT NULL,"                    \
    " name TEXT NOT NULL, value TEXT NOT NULL, place INTEGER NOT NULL,"              \
    " PRIMARY KEY(scenario, name, value)) STRICT, WITHOUT ROWID;"                    \
    "CREATE TABLE IF NOT EXISTS vary(scenario TEXT NOT NULL, seed INTEGER NOT NULL," \
    " name TEXT NOT NULL, value TEXT NOT NULL, PRIMARY KEY(scenario, seed, name))"   \
    " STRICT, WITHOUT ROWID;"

/* These add the values that a scenario lists, and those of one run, inside of a transaction.
 * farm_variation_merge adds what the attached database `other` has. */
bool farm_variables_keep(struct farm_store *store,
                         const struct octo_scenario *scenario) OCTO_MUST_USE;
void farm_variation_put(struct farm_store *store, const char *scenario,
                        const struct octo_sim_options *options);
bool farm_variation_merge(struct farm_store *store) OCTO_MUST_USE;

/* farm_variation_count must precede the functions below. Errors stick in store->failed. */
void farm_variation_count(struct farm_store *store);

/* farm_variation_of returns the table of the failures with a signature, over the scenarios that
 * have them. With NULL, it is that of all failures and scenarios. It is valid until the next
 * call. farm_variation_text returns it as lines, which the caller frees, or NULL if it is empty. */
const struct sim_variation *farm_variation_of(struct farm_store *store, const char *signature);
char *farm_variation_text(struct farm_store *store, const char *signature);

/* farm_vary_json adds the member "vary" of a run, unless it has no variable. */
void farm_vary_json(struct octo_json *object, struct farm_store *store, const char *scenario,
                    uint64_t seed);

#endif
