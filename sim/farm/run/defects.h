/* The defects among a farm's failures, and the folder of --plans. Private to sim/farm/.
 *
 * With --findings, the lists of the farm say which failure belongs to which defect. Otherwise the
 * failures of each scenario go through a temporary list, if a flag needs plans or a line `avoid`
 * needs causes. Scenarios of linked code share their defects, because they test the same code. */
#ifndef OCTO_SIM_FARM_RUN_DEFECTS_H
#define OCTO_SIM_FARM_RUN_DEFECTS_H

#include "sim/farm/database/store.h"
#include "sim/main/report/progress.h"
#include "sim/run/isolation/supervisor.h"

#include <signal.h>

#define FARM_GROUPS_SHOWN 200u /* on the page */

/* farm_defects_find fills store->defects and the temporary table `member`, and writes the files of
 * --plans and --pictures. A defect that lacks those gets the reason instead. Once *stop is set, it
 * makes no more runs. This may take minutes, so call it outside of a transaction. */
void farm_defects_find(struct farm_store *store, const struct farm_arguments *arguments,
                       struct sim_progress *progress, const volatile sig_atomic_t *stop);

/* ---- regressions.c --------------------------------------------------------------------------- */

/* farm_plans_check creates the folder of --plans if it is missing, so that a farm does not run for
 * hours and then fail to write there. If the folder is not writable, it prints an error and returns
 * false. */
bool farm_plans_check(const struct farm_arguments *arguments) OCTO_MUST_USE;

/* farm_plan_story returns the story at the end of a plan's text, without the comment signs. It
 * returns NULL if there is none, or no text. Free it with sqlite3_free. */
char *farm_plan_story(const char *text) OCTO_MUST_USE;

/* farm_plan_replay writes and returns the command that replays the plan at `path`. */
const char *farm_plan_replay(const struct farm_arguments *arguments, const char *path,
                             char replay[SIM_REPLAY_BYTES]);

/* farm_plan_keep writes a plan into the folder, and returns its path, or NULL after printing an
 * error. The caller frees it. The name consists of the signature and a hash of the text, so it
 * never overwrites another plan. */
char *farm_plan_keep(const char *folder, const char *signature, const char *text) OCTO_MUST_USE;

/* Any change to programs gives their seeds other runs. So farm_fixes_verify takes each group of
 * programs that only the baseline has, and verifies the plans of --plans that expect its signature.
 * The worst answer goes to the temporary table `verified`. */
void farm_fixes_verify(struct farm_store *store, const struct farm_arguments *arguments,
                       const volatile sig_atomic_t *stop);

#endif
