/* --plans: the folder of regression tests in the user's repository. Private to sim/farm/. */
#ifndef OCTO_SIM_FARM_RUN_PLANS_H
#define OCTO_SIM_FARM_RUN_PLANS_H

#include "sim/farm/database/store.h"
#include "sim/run/isolation/supervisor.h"

/* farm_plans_check creates the folder of --plans if it is missing, so that a farm does not run for
 * hours and then fail to write there. If the folder is not writable, it prints an error and returns
 * false. */
bool farm_plans_check(const struct farm_arguments *arguments) OCTO_MUST_USE;

/* farm_plan_read returns the text of a file, or NULL. Free it with sqlite3_free. */
char *farm_plan_read(const char *path) OCTO_MUST_USE;

/* farm_plan_story returns the story at the end of a plan's text, without the comment signs. It
 * returns NULL if there is none, or no text. Free it with sqlite3_free. */
char *farm_plan_story(const char *text) OCTO_MUST_USE;

/* farm_plan_replay writes and returns the command that replays the plan at `path`. */
const char *farm_plan_replay(const struct farm_arguments *arguments, const char *path,
                             char replay[SIM_REPLAY_BYTES]);

/* farm_plan_keep writes a plan into the folder, and returns its path, or NULL after printing an
 * error. Free the path with sqlite3_free. The name consists of the signature and a hash of the
 * text, so it never overwrites another plan. */
char *farm_plan_keep(const char *folder, const char *signature, const char *text) OCTO_MUST_USE;

/* farm_from_here returns "./REST" for a path below the working directory, and otherwise the path.
 * The result is valid until the next call. */
const char *farm_from_here(const char *path);

#endif
