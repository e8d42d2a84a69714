/* The section `vary` of a scenario for programs: environment variables, each with a list of values.
 * Private to sim/. */
#ifndef OCTO_SIM_SCENARIO_VARY_H
#define OCTO_SIM_SCENARIO_VARY_H

#include "sim/sim.h"

#define VARY_VARIABLES_MAX 16u
#define VARY_VALUES_MAX    32u  /* of one variable */
#define VARY_SETTING_BYTES 208u /* "NAME=VALUE" */

struct vary {
    uint32_t count;
    struct vary_variable {
        uint32_t count, name_size;
        char *settings[VARY_VALUES_MAX]; /* Each is "NAME=VALUE", and lasts as the process does. */
    } variables[VARY_VARIABLES_MAX];
};

/* vary_of returns the variables of these options. Other hosts than programs have none. */
const struct vary *vary_of(const struct octo_sim_options *options);

/* vary_choice returns the number of the value that a variable has in the run of these options. It
 * follows from the seed's start group, unless vary_pin has set it. */
uint32_t vary_choice(const struct octo_sim_options *options, uint32_t variable);
void vary_pin(struct octo_sim_options *options, uint32_t variable, uint32_t choice);

/* This counts runs by variable and value. */
struct sim_vary_tally {
    uint64_t runs[VARY_VARIABLES_MAX][VARY_VALUES_MAX];
};

/* sim_vary_count adds the run of these options. */
void sim_vary_count(struct sim_vary_tally *tally, const struct octo_sim_options *options);

/* vary_setting returns "NAME=VALUE" for that run. vary_value returns the VALUE of any setting. */
const char *vary_setting(const struct octo_sim_options *options, uint32_t variable);
const char *vary_value(const char *setting);

/* vary_quote writes a setting as a shell would take it, such as TTL=8 or FLAGS='-a -b'. */
void vary_quote(const char *setting, FILE *out);

/* vary_turn returns the choice of one more variable with so many values, so that each of them meets
 * every combination of the scenario's. */
uint32_t vary_turn(const struct octo_sim_options *options, uint32_t values);

/* vary_is_evident takes the runs `with` some values, of which `failed` have failed, and the runs
 * `without` them, which have all passed. It says whether chance gives that less than once in 100
 * times. The values were picked afterwards from so many `choices`, which are fewer than 2^32. */
bool vary_is_evident(uint64_t failed, uint64_t with, uint64_t without, uint64_t choices);

#endif
