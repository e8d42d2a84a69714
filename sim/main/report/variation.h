/* Which values of `vary` the runs and their failures had, as text and as JSON. Private to sim/main/
 * and sim/farm/. */
#ifndef OCTO_SIM_MAIN_REPORT_VARIATION_H
#define OCTO_SIM_MAIN_REPORT_VARIATION_H

#include "common/json/json.h"
#include "sim/scenario/vary.h"

/* A table has a row for each value. The rows of one variable are adjacent. */
struct sim_variation {
    uint32_t count;
    struct sim_variation_row {
        char setting[VARY_SETTING_BYTES];
        uint64_t runs, failed;
    } rows[VARY_VARIABLES_MAX * VARY_VALUES_MAX];
};

/* sim_variation_of makes the table of two tallies,
 * which is valid until the next call. */
const struct sim_variation *sim_variation_of(const struct octo_sim_options *options,
                                             const struct sim_vary_tally *runs,
                                             const struct sim_vary_tally *failed);

/* sim_variation_print prints a line for each value. A last line names the values without which
 * no run failed, if there were enough such runs (vary_is_evident). */
void sim_variation_print(FILE *out, const struct sim_variation *table, int indent);

/* These add the member "vary", unless there is no variable. For a table it maps names and values
 * to `runs` and `failed`, and for one run it maps names to values. */
void sim_variation_json(struct octo_json *object, const struct sim_variation *table);
void sim_vary_json(struct octo_json *object, const struct octo_sim_options *options);

/* sim_vary_print prints the line of one run's report, unless there is no variable. */
void sim_vary_print(FILE *out, const struct octo_sim_options *options);

#endif
