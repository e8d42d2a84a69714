/* The variables of the environment that lower a limit of the simulator. Private to sim/. */
#ifndef OCTO_SIM_BASE_VARIABLES_H
#define OCTO_SIM_BASE_VARIABLES_H

#include <stdint.h>

/* Each is named OCTO_ and the rest of its name here. */
enum limit_variable {
    VARIABLE_COMPUTE_SECONDS,
    VARIABLE_PROBE_MICROSECONDS,
    VARIABLE_CALLS_PERCENT,
    VARIABLE_SECOND_PERCENT,
    VARIABLE_COUNT,
};

/* variable_limit returns the value in the variable's range that is nearest to the given one.
 * Without a whole number, it returns the highest. variables_warn tells standard error of each such
 * change. */
uint32_t variable_limit(enum limit_variable variable);
void variables_warn(void);

#endif
