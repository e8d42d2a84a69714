/* What the fuzzers of scenarios and compose files share. */
#ifndef OCTO_FUZZ_SCENARIOS_H
#define OCTO_FUZZ_SCENARIOS_H

#include <stddef.h>

/* scenario_check asserts that a text is refused in one line, or that the source which a plan would
 * hold reads as the same scenario. `compose_folder` may be NULL. */
void scenario_check(const char *text, size_t size, const char *compose_folder);

#endif
