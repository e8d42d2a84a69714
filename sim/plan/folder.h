/* Where the scenario and the programs of a plan come from. Private to sim/. */
#ifndef OCTO_SIM_PLAN_FOLDER_H
#define OCTO_SIM_PLAN_FOLDER_H

#include "sim/plan.h"
#include "sim/scenario/programs.h"

/* plan_folder_note returns a sentence for the user if they may be those of another checkout, and
 * otherwise NULL. It accepts any plan that has been read. */
const char *plan_folder_note(const struct octo_plan *plan);

/* plan_scenario_changed returns the path of the scenario's file if that is valid, and differs from
 * the copy in a plan by more than comments and layout. The caller frees it. Otherwise it
 * returns NULL. *is_current says whether the plan has what that file has. */
char *plan_scenario_changed(const struct octo_plan *plan, bool *is_current) OCTO_MUST_USE;

/* plan_scenario_name returns the `name` in a plan's scenario, or "". The released struct octo_plan
 * has only its path. */
const char *plan_scenario_name(const struct octo_plan *plan);

/* plan_source returns the scenario whose text a plan embeds when it is written, or NULL.
 * plan_source_composed returns that text as it was before its compose file was translated, which
 * the caller frees, or else NULL. It accepts NULL. */
const struct scenario_entry *plan_source(const struct octo_plan *plan);
char *plan_source_composed(const struct scenario_entry *source) OCTO_MUST_USE;

/* plan_load_with (read.c) is octo_plan_load with the variables of --env, which may be NULL. */
bool plan_load_with(struct octo_plan *plan, const char *path, const struct environment *given,
                    char error[OCTO_PLAN_ERROR_BYTES]) OCTO_MUST_USE;

/* plan_load_for (read.c) also makes the plan one of the file `scenario`, unless that is NULL. It
 * keeps its copy, but has the programs of that file's folder. */
[[nodiscard]] bool plan_load_for(struct octo_plan *plan, const char *path, const char *scenario,
                                 const struct environment *given,
                                 char error[OCTO_PLAN_ERROR_BYTES]);

/* plan_scenario_path writes a name for a scenario's file under which a plan finds no other: the
 * path from the current folder. False: there is no such file, or the name does not fit. */
[[nodiscard]] bool plan_scenario_path(const char *scenario, char name[OCTO_PLAN_SCENARIO_BYTES]);

/* plan_skim (read.c) is octo_plan_load for a plan that will not run: its programs may be absent.
 * The path of its scenario may also count from any folder above the plan. */
bool plan_skim(struct octo_plan *plan, const char *path,
               char error[OCTO_PLAN_ERROR_BYTES]) OCTO_MUST_USE;

/* plan_unbundle (read.c) makes a plan of programs that was loaded from `path` use the host's files,
 * if it has those of a bundle. False: `error` says why it cannot. */
bool plan_unbundle(struct octo_plan *plan, const char *path,
                   char error[OCTO_PLAN_ERROR_BYTES]) OCTO_MUST_USE;

/* plan_text_read (read.c) is octo_plan_read for a text in memory, which may be NULL if that is
 * exhausted. */
struct plan_text_origin {
    const char *folder;   /* of the plan, or NULL */
    const char *scenario; /* This file replaces the embedded lines; or NULL. */
    bool prefers_here;    /* See plan_folders_find. */
};
bool plan_text_read(struct octo_plan *plan, char *text, const struct plan_text_origin *from,
                    char error[OCTO_PLAN_ERROR_BYTES]) OCTO_MUST_USE;

/* plan_reread (reread.c) overwrites *out with a plan of programs as it would be read with the file
 * `scenario` in place of its copy, or with that copy if this is NULL. With PLAN_SCENARIO, *out has
 * no lines, and the options from which seeds start. Those include what flags such as --nodes have
 * changed in the copy, unless the file refuses that. False: `error` says why it cannot. Call
 * octo_plan_free in either case. */
enum plan_part { PLAN_WHOLE = 1, PLAN_SCENARIO };
bool plan_reread(struct octo_plan *out, const struct octo_plan *plan, const char *scenario,
                 enum plan_part part, char error[OCTO_PLAN_ERROR_BYTES]) OCTO_MUST_USE;

/* plan_folder_find returns the folder of the embedded scenario `name`, or "", before that has been
 * read. The caller frees it. `folder` is the plan's, and `recorded` its header `folder` or NULL.
 * A relative name counts from `here`. */
char *plan_folder_find(const char *here, const char *name, const char *folder,
                       const char *recorded);

/* The reader of a plan for programs calls these for its headers `folder` and `input`. */
void plan_folder_recorded(const struct octo_plan *plan, const char *folder);
void plan_folder_input(struct programs *programs, const char *path);

/* plan_folder_is_named says whether a command names the scenario's folder. */
bool plan_folder_is_named(const struct programs *programs);

#endif
