/* What a farm knows about the signatures of its failures, beyond its table of runs. Private to
 * sim/farm/.
 *
 * The table `former` has the signatures that earlier releases gave to the runs of each group. Users
 * have those in baselines and in files of known failures. */
#ifndef OCTO_SIM_FARM_DATABASE_SIGNATURES_H
#define OCTO_SIM_FARM_DATABASE_SIGNATURES_H

#include "sim/farm/database/store.h"

#include <signal.h>

#define FARM_FORMER_TABLE \
    "former(signature TEXT, name TEXT, PRIMARY KEY(signature, name)) STRICT, WITHOUT ROWID;"

/* SQL fragments. The first lists all names of all groups. The others say whether the
 * row `r` is listed by --known, and whether the baseline has its group. Offsets in crash sites are
 * ignored. */
#define FARM_ALL_NAMES \
    "SELECT signature AS name FROM run WHERE signature IS NOT NULL UNION SELECT name FROM former"
#define FARM_IS_KNOWN                                                                        \
    "(is_known(r.signature, r.scenario, r.faults) OR r.signature IN (SELECT signature FROM " \
    "former WHERE "                                                                          \
    "is_known(name, NULL, NULL)))"
#define FARM_IN_BASELINE                                                                 \
    "(plain(r.signature) IN (SELECT plain(signature) FROM temp.baseline) OR r.signature" \
    " IN (SELECT signature FROM former WHERE plain(name) IN"                             \
    " (SELECT plain(signature) FROM temp.baseline)))"

/* farm_signatures_define defines is_known and plain for SQL, and returns SQLite's code. */
int farm_signatures_define(struct farm_store *store);

/* farm_signatures_put stores the former signature of a result, inside of a transaction.
 * farm_signatures_merge adds those of the attached database `other`. */
void farm_signatures_put(struct farm_store *store, const struct farm_result *result);
bool farm_signatures_merge(struct farm_store *store) OCTO_MUST_USE;

/* farm_signatures_confirm runs the replay command of each group whose first run has ended since a
 * time (in milliseconds since 1970). If the failure does not repeat, that run's reason says so. */
void farm_signatures_confirm(struct farm_store *store, const struct farm_arguments *arguments,
                             int64_t since_ms, const volatile sig_atomic_t *interrupted);

#endif
