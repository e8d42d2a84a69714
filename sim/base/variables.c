#include "sim/base/variables.h"

#include "kernel/kernel.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static const struct {
    const char *name;
    uint32_t least, most;
} VARIABLES[VARIABLE_COUNT] = {
    [VARIABLE_COMPUTE_SECONDS] = {.name = "OCTO_COMPUTE_SECONDS", .least = 2, .most = 30},
    [VARIABLE_PROBE_MICROSECONDS] = {.name = "OCTO_PROBE_MICROSECONDS",
                                     .least = 100,
                                     .most = 10000},
    [VARIABLE_CALLS_PERCENT] = {.name = "OCTO_CALLS_PERCENT", .least = 1, .most = 100},
    [VARIABLE_SECOND_PERCENT] = {.name = "OCTO_SECOND_PERCENT", .least = 1, .most = 100},
};

/* An empty variable counts as unset. Any other text that is no number is beyond every range. */
static uint64_t variable_given(enum limit_variable variable)
{
    const char *const text = getenv(VARIABLES[variable].name);

    if (text == NULL || text[0] == '\0')
        return VARIABLES[variable].most;
    return text[strspn(text, "0123456789")] == '\0' ? strtoull(text, NULL, 10) : UINT64_MAX;
}

uint32_t variable_limit(enum limit_variable variable)
{
    return (uint32_t)octo_min_u64(octo_max_u64(variable_given(variable), VARIABLES[variable].least),
                                  VARIABLES[variable].most);
}

void variables_warn(void)
{
    for (enum limit_variable i = 0; i < VARIABLE_COUNT; i++) {
        if (variable_given(i) != variable_limit(i))
            fprintf(stderr, "warning: %s needs a whole number from %u to %u, so %u is used\n",
                    VARIABLES[i].name, VARIABLES[i].least, VARIABLES[i].most, variable_limit(i));
    }
}
