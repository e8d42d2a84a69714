/* Minimizes the failure groups: for the plans and diagrams of --pictures, the folder of --plans,
 * and the stories of --markdown. Private to sim/farm/. */
#ifndef OCTO_SIM_FARM_RUN_MINIMIZE_H
#define OCTO_SIM_FARM_RUN_MINIMIZE_H

#include "sim/farm/database/store.h"
#include "sim/main/report/progress.h"

#include <signal.h>

#define FARM_GROUPS_SHOWN 200u /* on the page; only these get files */

/* farm_pictures_make writes the files, if the arguments ask for them, and lists them in the
 * temporary table `picture`, where the reports find them. A group whose files cannot be made gets
 * the reason instead. Once *stop is set, no more files are made. This may take minutes, so call it
 * outside of a transaction. Database errors stick in store->failed. */
void farm_pictures_make(struct farm_store *store, const struct farm_arguments *arguments,
                        struct sim_progress *progress, const volatile sig_atomic_t *stop);

#endif
