/* --replay FOLDER: every plan of a folder as a regression test. Private to sim/main/ and
 * sim/farm/. */
#ifndef OCTO_SIM_MAIN_RUN_PLAN_FOLDER_H
#define OCTO_SIM_MAIN_RUN_PLAN_FOLDER_H

#include "sim/main/run/outcome.h"

/* The paths of the files *.plan in a folder and in the folders below it, sorted. */
struct sim_plans {
    char **paths;
    size_t count;
};

/* sim_plans_find returns false, with the cause in errno, if a folder cannot be read. Call
 * sim_plans_free in either case. */
bool sim_plans_find(struct sim_plans *plans, const char *folder) OCTO_MUST_USE;
void sim_plans_free(struct sim_plans *plans);

/* sim_is_folder says whether the path names a folder. NULL and "-" do not. */
bool sim_is_folder(const char *path);

/* sim_line_print prints a label, which may be "", and a user's text without control characters. */
void sim_line_print(FILE *out, const char *label, const char *text);

/* sim_folder replays the folder of --replay, reports on it, and returns the exit status. */
enum sim_exit sim_folder(const struct sim_program *program);

#endif
