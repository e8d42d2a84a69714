/* The directories that programs have listed. Private to sim/farm/database/.
 *
 * A run depends on their names, but logs and databases come and go there. So the table `input`
 * has a row INPUT_LISTING for such a directory, and a row INPUT_ENTRY for each name in its first
 * listing and for each output that a farm has met there. Two listings are equal if they differ
 * only in outputs and in logs. A log is known by its name, and is an input after all if the
 * programs open a log with the same suffix in that directory. */
#ifndef OCTO_SIM_FARM_DATABASE_LISTINGS_H
#define OCTO_SIM_FARM_DATABASE_LISTINGS_H

#include "sim/farm/database/inputs.h"

/* farm_listing_differs compares a listing of the log, or the present one if fact->listing is NULL,
 * with the stored one, and stores it if there is none. If they differ, it writes how, as in
 * "has changed: a.conf is new". It needs a transaction. */
bool farm_listing_differs(struct farm_store *store, const struct farm_arguments *arguments,
                          const char *scenario, const struct input_fact *fact,
                          char how[FARM_CHANGE_BYTES]);

/* farm_listings_conflict compares the directories that the databases `main` and `other` both have.
 * If one differs, it writes the path of a name that only one of them has. */
bool farm_listings_conflict(struct farm_store *store, char path[FARM_CHANGE_BYTES]);

#endif
