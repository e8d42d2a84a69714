/* The named counters of runs. The database stores the names once, and each run stores its numbers
 * in the same order. Private to sim/farm/. */
#ifndef OCTO_SIM_FARM_DATABASE_COUNTS_H
#define OCTO_SIM_FARM_DATABASE_COUNTS_H

#include "sim/farm/database/store.h"

/* farm_counts_agree writes the names, if the database has none yet. It returns false if the
 * database has different ones. */
bool farm_counts_agree(struct farm_store *store,
                       const struct farm_arguments *arguments) OCTO_MUST_USE;

/* farm_counts_bind binds a run's counts to three columns from `column` on: faults, marks, excuses.
 * The coverage probes of the state machine's own tests follow the others after a '|', at which
 * older readers stop. */
void farm_counts_bind(sqlite3_stmt *put, int column, const struct run_result *outcome);

/* The table meta separates names by spaces, so the name of an assertion has tabs there instead.
 * farm_name_swap turns either form into the other. */
void farm_name_swap(char *name);

#endif
