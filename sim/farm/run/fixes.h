/* Any change to programs gives their seeds other runs. So a failure of the baseline is fixed only
 * if its plans say so, as with octo-sim --verify. Private to sim/farm/. */
#ifndef OCTO_SIM_FARM_RUN_FIXES_H
#define OCTO_SIM_FARM_RUN_FIXES_H

#include "sim/farm/database/store.h"

#include <signal.h>

/* farm_fixes_verify takes each group of programs that only the baseline has, and verifies the plans
 * of --plans that expect its signature. The worst answer goes to the temporary table `verified`. */
void farm_fixes_verify(struct farm_store *store, const struct farm_arguments *arguments,
                       const volatile sig_atomic_t *stop);

#endif
