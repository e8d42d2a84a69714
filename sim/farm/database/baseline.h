/* The baselines are earlier databases: those of --baseline, or with --mended the farm's own.
 * Private to sim/farm/.
 *
 * A farm stores what it has learned from them, so that its database alone is the next baseline:
 * - `tried`: the ranges of seeds that they, or their own baselines, have run. Both ends are
 *   included.
 * - `pending`: their failed runs. Those that this farm does not repeat are passed on to the next.
 *
 * The temporary table `baseline` has the failed runs that this invocation repeats, and against
 * which it compares its failure groups. `seen` has the tried seeds as disjoint ranges.
 * `baseline_count` counts their own runs that avoided nothing, with a NULL signature for those that
 * did not fail. */
#ifndef OCTO_SIM_FARM_DATABASE_BASELINE_H
#define OCTO_SIM_FARM_DATABASE_BASELINE_H

#include "sim/farm/database/store.h"

#define FARM_BASELINE_SCHEMA                                                          \
    "CREATE TABLE IF NOT EXISTS tried(scenario TEXT, low INTEGER, high INTEGER,"      \
    " PRIMARY KEY(scenario, low, high)) STRICT, WITHOUT ROWID;"                       \
    "CREATE TABLE IF NOT EXISTS pending(signature TEXT, scenario TEXT, seed INTEGER," \
    " replay TEXT NOT NULL, PRIMARY KEY(signature, scenario, seed)) STRICT, WITHOUT ROWID;"

#define FARM_BASELINE_TEMPORARY_SCHEMA                                                       \
    "CREATE TEMP TABLE baseline(signature TEXT, scenario TEXT, seed INTEGER, replay TEXT,"   \
    " PRIMARY KEY(signature, scenario, seed) ON CONFLICT IGNORE) WITHOUT ROWID;"             \
    "CREATE TEMP TABLE inherited(signature TEXT, scenario TEXT, seed INTEGER, replay TEXT);" \
    "CREATE TEMP TABLE baseline_count(scenario TEXT, signature TEXT, runs INTEGER);"         \
    "CREATE TEMP TABLE ranges(scenario TEXT, low INTEGER, high INTEGER);"                    \
    "CREATE TEMP TABLE seen(scenario TEXT, low INTEGER, high INTEGER,"                       \
    " PRIMARY KEY(scenario, high)) WITHOUT ROWID;"

/* The functions that return a bool return false after printing an error. */

/* farm_baseline_check checks that each baseline is a database of the state machine of this name. */
bool farm_baseline_check(const struct farm_arguments *arguments, const char *machine) OCTO_MUST_USE;

/* farm_baseline_load fills the temporary tables, from the baselines and from what the database has
 * stored. farm_baseline_keep then stores them. Call both outside of a transaction. */
bool farm_baseline_load(struct farm_store *store,
                        const struct farm_arguments *arguments) OCTO_MUST_USE;
bool farm_baseline_keep(struct farm_store *store) OCTO_MUST_USE;

/* farm_baseline_retire implements --mended: the database's results
 * become the baseline and are deleted. Call it inside a transaction. */
bool farm_baseline_retire(struct farm_store *store) OCTO_MUST_USE;

/* farm_baseline_merge adds what the attached database `other` has stored. */
bool farm_baseline_merge(struct farm_store *store) OCTO_MUST_USE;

/* farm_baseline_tried returns the first range of tried seeds that does not end below the seed. If
 * there is none, both ends are UINT64_MAX. */
struct farm_range {
    uint64_t low, high;
};
struct farm_range farm_baseline_tried(struct farm_store *store, const char *scenario,
                                      uint64_t seed);

/* farm_baseline_count counts the seeds that the baselines have tried, and the other seeds of this
 * farm. A seed counts once for each scenario. */
void farm_baseline_count(struct farm_store *store, uint64_t *earlier, uint64_t *fresh);

#endif
