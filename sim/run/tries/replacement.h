/* The usual fix of a file that is written in place writes a temporary file, and renames it. That is
 * a *replacement*, and the operation that a line of the plan names is then gone. This finds the
 * replacements in a run of the plan, and makes plans that name their operations instead. Private to
 * sim/. */
#ifndef OCTO_SIM_RUN_TRIES_REPLACEMENT_H
#define OCTO_SIM_RUN_TRIES_REPLACEMENT_H

#include "sim/plan.h"
#include "sim/world/survey.h"

struct replacements;

/* replacements_create returns NULL unless the line with this index waits for an operation on a
 * file, or injects a fault at one. */
[[nodiscard]] struct replacements *replacements_create(const struct octo_plan *plan, uint32_t line);
void replacements_free(struct replacements *found);

/* replacements_survey returns the survey for one run of that plan. After it, replacements_count
 * says how many have been kept. They are numbered from 0, and the likeliest is the first. */
struct run_survey replacements_survey(struct replacements *found);
uint32_t replacements_count(const struct replacements *found);

/* These overwrite *out with a copy of `plan`, which the caller frees. That plan has the lines of
 * the first one in the same places, and may have been made by replacement_follow.
 *
 * replacement_follow only lets the line name a replacement. replacement_aim puts the line's fault
 * right at one of its operations, from 0, and returns false if there are no more. */
void replacement_follow(const struct replacements *found, uint32_t number,
                        const struct octo_plan *plan, struct octo_plan *out);
[[nodiscard]] bool replacement_aim(const struct replacements *found, uint32_t number,
                                   uint32_t operation, const struct octo_plan *plan,
                                   struct octo_plan *out);

#endif
