/* The files of --findings. Private to sim/findings/.
 *
 *     state.txt                            the list, from which the next command continues
 *     index.html
 *     N-NAME/failure.plan, report.md, run.html
 *     waiting/DIGEST.plan                  failures of the verifier that wait to be examined
 *     .lock, .work/                        .work has the files of the tasks in progress
 *
 * Each file for the user ends with a *stamp*, which is a digest of the rest. A file without a valid
 * one has been edited, and is neither replaced nor removed. */
#ifndef OCTO_SIM_FINDINGS_FOLDER_H
#define OCTO_SIM_FINDINGS_FOLDER_H

#include "sim/defects/list.h"

#include <limits.h>

#define FOLDER_PAGE    "index.html"
#define DEFECT_PLAN    "failure.plan"
#define DEFECT_REPORT  "report.md"
#define DEFECT_DIAGRAM "run.html"
#define STAMP_WORDS    "Octo replaces this file unless you edit it"

struct findings_folder {
    const char *path;
    const char *teller; /* the program's name, for messages */
    int lock;
    bool is_read_only;
    bool has_failed;  /* A file could not be written, which has been reported. */
    bool has_stray;   /* It has a plan that the list lacks, which has been reported. */
    uint64_t missing; /* A merge has lacked so many shards, which has been reported. */
    /* What the merged lists have met besides defects, which has been reported; or NULL. The first
     * gives the exit status 1, and the second 4. */
    const char *failure, *doubt;
};

/* folder_open needs `path` and `teller`. It creates or locks the folder, and fills an empty list.
 * It complains and returns false if the folder is in use, damaged, or not for this `scenario`.
 * If that is NULL, the folder must have a list, of any scenario.
 * It follows the folders of defects that were renamed, and dismisses those that were deleted, with
 * a note. Call folder_close only after it has succeeded. */
bool folder_open(struct findings_folder *folder, const char *scenario,
                 struct defect_list *list) OCTO_MUST_USE;
void folder_close(struct findings_folder *folder, const struct defect_list *list);

/* folder_load reads a list in the same way, but neither locks nor changes its folder. A folder that
 * is empty has an empty list. Call list_free in any case. */
enum folder_contents { FOLDER_REFUSED, FOLDER_EMPTY, FOLDER_LIST };
enum folder_contents folder_load(struct findings_folder *folder, const char *scenario,
                                 struct defect_list *list) OCTO_MUST_USE;

/* folder_path writes the path of a defect's file, or of the folder's own if `defect` is NULL.
 * folder_work_path does so for the file of a worker. Both return `path`. */
const char *folder_path(const struct findings_folder *folder, const struct defect *defect,
                        const char *name, char path[PATH_MAX]);
const char *folder_work_path(const struct findings_folder *folder, uint32_t worker,
                             const char *name, char path[PATH_MAX]);

/* folder_waiting_path returns the path of a struct failure's plan. folder_waiting_add moves a file
 * there, and returns its digest, or 0 after an error. */
const char *folder_waiting_path(const struct findings_folder *folder, uint64_t plan,
                                char path[PATH_MAX]);
uint64_t folder_waiting_add(const struct findings_folder *folder, const char *from);

/* folder_read returns the contents of a file, which the caller frees, or NULL with errno set. */
char *folder_read(const char *path);

/* folder_is_edited asks about one file or, if `name` is NULL, about all of a defect. */
bool folder_is_edited(const struct findings_folder *folder, const struct defect *defect,
                      const char *name);

/* folder_put saves a file with its stamp, unless the user has edited it. folder_state_put saves the
 * list. Both set `has_failed` after an error, and the list is then not saved any more. */
void folder_put(struct findings_folder *folder, const struct defect *defect, const char *name,
                const char *text);
void folder_state_put(struct findings_folder *folder, const struct defect_list *list);

/* With `aside`, the files are those that the defect has in .work for a while. */
struct defect_files {
    const struct findings_folder *folder;
    const struct defect *defect;
    bool aside;
};

/* These copy the files that exist, as they are, but replace none that the user has edited. */
void folder_defect_copy(struct findings_folder *folder, struct defect_files from,
                        struct defect_files to);
void folder_waiting_copy(struct findings_folder *folder, const struct findings_folder *from,
                         uint64_t plan);

/* folder_defect_remove removes Octo's own files of a defect, and its folder if that is then empty.
 */
void folder_defect_remove(const struct findings_folder *folder, const struct defect *defect);

#endif
