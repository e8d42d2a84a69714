/* A result belongs to the programs that gave it. Private to sim/farm/.
 *
 * The table `input` has the facts of sim/results/input_log.h for each scenario of programs. They
 * are committed no later than the runs that depend on them, and never change; listings.h has
 * the rules for directories. The inputs of a scenario are unknown if it has finished runs but no
 * facts, as in databases up to release 0.4.0, or if the log has overflowed, which a row with the
 * aspect 0 says. */
#ifndef OCTO_SIM_FARM_DATABASE_INPUTS_H
#define OCTO_SIM_FARM_DATABASE_INPUTS_H

#include "sim/farm/database/store.h"

#define FARM_INPUTS_SCHEMA                                                       \
    "CREATE TABLE IF NOT EXISTS input(scenario TEXT, path TEXT, aspect INTEGER," \
    " digest INTEGER NOT NULL, PRIMARY KEY(scenario, path, aspect)) STRICT, WITHOUT ROWID;"

#define FARM_CHANGE_BYTES 512u

/* farm_build_text identifies the simulator: its version, its compiler, and a digest of its program
 * and of the shared libraries outside the system's folders. */
const char *farm_build_text(void);

/* farm_inputs_differ says whether the stored results are of another build, or of other or unknown
 * inputs. If so, it writes what they are of. */
bool farm_inputs_differ(struct farm_store *store, const struct farm_arguments *arguments,
                        char change[FARM_CHANGE_BYTES]);

/* farm_inputs_date finds the date of the one scenario in a database. False: there is none. */
bool farm_inputs_date(const char *path, uint64_t *date_ns);

/* The following return false after printing an error. */

/* farm_inputs_watch precedes the workers. It opens the log, if any scenario runs programs. */
bool farm_inputs_watch(const struct farm_arguments *arguments) OCTO_MUST_USE;
/* farm_inputs_put precedes each result, inside of a transaction. It fails if an input has changed,
 * and no further result may be stored then. */
bool farm_inputs_put(struct farm_store *store,
                     const struct farm_arguments *arguments) OCTO_MUST_USE;
/* farm_inputs_keep writes to the table meta what the seeds of a scenario of programs avoid, how
 * shards share them, and its date. It fails like farm_store_agree. */
bool farm_inputs_keep(struct farm_store *store, const struct octo_scenario *scenario) OCTO_MUST_USE;

/* farm_inputs_merge adds the facts of the attached database `other`, whose path is `from`. */
bool farm_inputs_merge(struct farm_store *store, const char *from) OCTO_MUST_USE;

#endif
