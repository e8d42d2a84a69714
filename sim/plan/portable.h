/* An existing test sees its project at its real path, and its plan is committed with that project.
 * So the file has `<project>` and `<cache>` in place of the two folders that differ between clones,
 * after a header `project` with a digest of the first (docs/plans.md). Private to sim/. */
#ifndef OCTO_SIM_PLAN_PORTABLE_H
#define OCTO_SIM_PLAN_PORTABLE_H

#include "sim/plan.h"

#include <limits.h>

/* What the names stand for. A zeroed one is for a plan without the header. */
struct plan_folders {
    char project[PATH_MAX], cache[PATH_MAX], home[PATH_MAX];
    bool moved; /* The plan was made in another folder. */
};

/* plan_is_of_command says whether a plan's scenario stands for the words after `--`. */
bool plan_is_of_command(const struct octo_plan *plan);

/* plan_portable_write copies the text of a plan, and replaces the folders if it has a project. It
 * notes in the cache which folder the digest stands for, so that plans outside of it find that. It
 * leaves out the value of a header `env` that may be a secret. */
void plan_portable_write(const struct octo_plan *plan, const char *text, FILE *file);

/* plan_text_portable is for the text of any plan that is to be committed. It returns a copy that
 * has `<project>` even without an existing test, and also `<home>`. The caller frees it. */
[[nodiscard]] char *plan_text_portable(const char *text);

/* plan_folders_find takes the value of the header. `folder` is that of the plan, or "". If nothing
 * ties the plan to a project, it chooses the one where the plan was made or, with `prefers_here`,
 * that of the current folder. False: the value is no digest. */
bool plan_folders_find(struct plan_folders *folders, const char *value, const char *folder,
                       bool prefers_here) OCTO_MUST_USE;

/* plan_folders_expand returns a line of the file with its folders, which the caller frees, or NULL
 * if the line stays as it is. */
char *plan_folders_expand(const struct plan_folders *folders, const char *line) OCTO_MUST_USE;

/* plan_folders_note tells the scenario of a plan that is being read what has been found. */
void plan_folders_note(const struct plan_folders *folders, const struct octo_plan *plan);

/* plan_write_local (write.c) is octo_plan_write for a text that this process reads again. */
bool plan_write_local(const struct octo_plan *plan, FILE *file) OCTO_MUST_USE;

/* plan_relocate (reread.c) moves a plan to the project that the user is working in. That includes a
 * plan with absolute paths, if those are in a checkout or gone. False: `error` says why it cannot.
 */
bool plan_relocate(struct octo_plan *plan, char error[OCTO_PLAN_ERROR_BYTES]) OCTO_MUST_USE;

#endif
