/* What runs are counted by: names in the database once, numbers in the same order with each run.
 * Private to sim/farm/. */
#ifndef OCTO_SIM_FARM_DATABASE_COUNTS_H
#define OCTO_SIM_FARM_DATABASE_COUNTS_H

#include "sim/farm/database/store.h"

/* farm_counts_agree writes the names, if none are there yet. False: there are others. */
bool farm_counts_agree(struct farm_store *store,
                       const struct farm_arguments *arguments) OCTO_MUST_USE;

/* farm_counts_bind binds a run's counts to three columns from `column` on: faults, marks, excuses.
 * Marks of the machine's own tests are behind the others and a '|', where a reader stops who does
 * not know of them. */
void farm_counts_bind(sqlite3_stmt *put, int column, const struct sim_outcome *outcome);

#endif
