/* What never happened in a farm: the user's probes that no run hit, and the kinds of command that
 * never succeeded (sim/workload/kinds.h). An engine's warnings say which faults could not happen.
 * Private to sim/farm/. */
#ifndef OCTO_SIM_FARM_DATABASE_COVERAGE_GAPS_H
#define OCTO_SIM_FARM_DATABASE_COVERAGE_GAPS_H

#include "sim/farm/database/summary.h"

#define FARM_NEVER_PROBES   "probes never hit"
#define FARM_NEVER_COMMANDS "commands that never succeeded"

/* A row with an empty name means that tracking of the kinds was abandoned. */
#define FARM_KINDS_SCHEMA                                                                \
    "CREATE TABLE IF NOT EXISTS kind(name TEXT PRIMARY KEY, succeeded INTEGER NOT NULL," \
    " answer INTEGER) STRICT, WITHOUT ROWID;"                                            \
    "CREATE TABLE IF NOT EXISTS warning(text TEXT PRIMARY KEY) STRICT, WITHOUT ROWID;"

/* farm_kinds_put adds the kinds and warnings of a result, inside of a transaction. farm_kinds_merge
 * adds what the attached database `other` has. Neither the order nor a repetition changes the
 * result. */
void farm_kinds_put(struct farm_store *store, const struct farm_result *result);
bool farm_kinds_merge(struct farm_store *store) OCTO_MUST_USE;

/* farm_never_read fills summary->never. Errors stick in store->failed. */
void farm_never_read(struct farm_summary *summary, const struct farm_coverage *coverage,
                     struct farm_store *store);

#endif
