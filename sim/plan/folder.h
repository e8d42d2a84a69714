/* Where the programs of a plan come from. Private to sim/. */
#ifndef OCTO_SIM_PLAN_FOLDER_H
#define OCTO_SIM_PLAN_FOLDER_H

#include "sim/plan.h"
#include "sim/scenario/programs.h"

/* plan_folder_note returns a sentence for the user if they may be those of another checkout, and
 * otherwise NULL. It accepts any plan that has been read. */
const char *plan_folder_note(const struct octo_plan *plan);

/* plan_scenario_changed returns the path of the scenario's file if that is valid, and differs from
 * the copy in a plan of programs by more than comments and layout. The caller frees it. Otherwise
 * it returns NULL. It loads that file, so the plan must not be run or written afterwards. */
char *plan_scenario_changed(const struct octo_plan *plan) OCTO_MUST_USE;

/* plan_scenario_name (read.c) returns the `name` in the scenario of the plan that was read last, or
 * "". The released struct octo_plan has only its path. */
const char *plan_scenario_name(void);

/* plan_skim (read.c) is octo_plan_load for a plan that will not run: its programs may be absent. */
bool plan_skim(struct octo_plan *plan, const char *path,
               char error[OCTO_PLAN_ERROR_BYTES]) OCTO_MUST_USE;

/* plan_unbundle (read.c) makes a plan of programs that was loaded from `path` use the host's files,
 * if it has those of a bundle. False: `error` says why it cannot. */
bool plan_unbundle(struct octo_plan *plan, const char *path,
                   char error[OCTO_PLAN_ERROR_BYTES]) OCTO_MUST_USE;

/* plan_folder_find returns the folder of the embedded scenario `name`, or "", before that has been
 * read. The caller frees it. `folder` is the plan's, and `recorded` its header `folder` or NULL. */
char *plan_folder_find(const char *name, const char *folder, const char *recorded);

/* The reader of a plan for programs calls these for its headers `folder` and `input`. */
void plan_folder_recorded(const struct octo_plan *plan, const char *folder);
void plan_folder_input(struct programs *programs, const char *path);

/* plan_folder_is_named says whether a command names the scenario's folder. */
bool plan_folder_is_named(const struct programs *programs);

#endif
