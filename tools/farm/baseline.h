/* The baseline is an earlier database against which failure groups are marked: the one named by
 * --baseline, or with --mended the farm's own. Its failed runs are copied into the temporary table
 * `baseline`, which is not stored. Private to tools/farm/. */
#ifndef OCTO_FARM_BASELINE_H
#define OCTO_FARM_BASELINE_H

#include "tools/farm/store.h"

/* All functions return false after printing an error. A NULL path means no baseline. */

/* farm_baseline_check checks that the file is a database of the state machine with this name. */
bool farm_baseline_check(const char *path, const char *machine) OCTO_MUST_USE;

/* farm_baseline_load makes the file the baseline. Call it outside of a transaction. */
bool farm_baseline_load(struct farm_store *store, const char *path) OCTO_MUST_USE;

/* farm_baseline_retire implements --mended. If the database is of another build, its results become
 * the baseline and are deleted. Call it inside of a transaction. */
bool farm_baseline_retire(struct farm_store *store, const char *machine) OCTO_MUST_USE;

#endif
