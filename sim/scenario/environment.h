/* The variables that `--env` and a plan's header `env` give to programs. Private to sim/. */
#ifndef OCTO_SIM_SCENARIO_ENVIRONMENT_H
#define OCTO_SIM_SCENARIO_ENVIRONMENT_H

#include "sim/scenario/vary.h"

#define ENVIRONMENT_MAX 8u
#define ENVIRONMENT_WANTS \
    "NAME=VALUE of up to 207 printable bytes, for at most 8 names that Octo does not reserve"

struct environment {
    uint32_t count;
    uint32_t given; /* So many of the first come from the command line. */
    char settings[ENVIRONMENT_MAX][VARY_SETTING_BYTES]; /* "NAME=VALUE", each name once */
};

/* environment_set adds or replaces a variable. It returns false, and changes nothing, unless the
 * setting is as ENVIRONMENT_WANTS says. */
bool environment_set(struct environment *environment, const char *setting);

/* environment_inherit is the same for a plan's variable, which yields to a given one. */
bool environment_inherit(struct environment *environment, const char *setting);

/* environment_name_size returns the length of the variable's name that begins a text, or 0.
 * environment_is_reserved says whether only Octo may set that variable. */
size_t environment_name_size(const char *text);
bool environment_is_reserved(const char *text);

#endif
