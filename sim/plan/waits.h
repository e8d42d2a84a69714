/* The values by which a plan of programs follows them: `trigger=`, `loses=` and `from=`
 * (docs/plans.md). Private to sim/. */
#ifndef OCTO_SIM_PLAN_WAITS_H
#define OCTO_SIM_PLAN_WAITS_H

#include "sim/plan/values.h"
#include "sim/scenario/trigger.h"

/* plan_line_text copies a value of type TEXT, or "" if the line lacks it, and returns `text`. */
const char *plan_line_text(const uint8_t *data, const struct octo_plan_line *line,
                           enum plan_value name, char text[PLAN_PATTERN_BYTES]);

/* plan_line_trigger reads the trigger of a wait. plan_line_flaw checks all such values of any line.
 * Both return NULL, or a static text that says what they expected. */
const char *plan_line_trigger(const struct octo_sim_options *options, const uint8_t *data,
                              const struct octo_plan_line *line, struct trigger *trigger);
const char *plan_line_flaw(const struct octo_plan *plan, const struct octo_plan_line *line);

/* plan_line_from returns `from=`, or 0. */
octo_time_ns plan_line_from(const struct octo_plan_line *line);

/* A line floats if it names its message or file operation by `from=`. plan_line_float makes it name
 * the first one from that time on. */
bool plan_line_may_float(const struct octo_plan_line *line);
bool plan_line_floats(const struct octo_plan_line *line);
void plan_line_float(struct octo_plan_line *line, octo_time_ns from);

struct plan_loss {
    char word[PLAN_PATTERN_BYTES], files[PLAN_PATTERN_BYTES];
    uint64_t seed;
};

/* plan_loss_take reads the next item of a text of `loses=`. It returns false at the end. */
bool plan_loss_take(const char **text, struct plan_loss *loss);

/* plan_loses says whether a text of `loses=` has a word for a file. It then sets *seed to what
 * follows the word, as in "torn:2f", or to 0. */
bool plan_loses(const char *patterns, const char *word, const char *path, uint64_t *seed);

/* plan_losses_are_valid says whether a text is a list as in `loses=`. */
bool plan_losses_are_valid(const char *patterns);

#endif
