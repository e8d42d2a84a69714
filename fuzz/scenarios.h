/* What the fuzzers of scenarios, plans and compose files share. */
#ifndef OCTO_FUZZ_SCENARIOS_H
#define OCTO_FUZZ_SCENARIOS_H

#include <stddef.h>

/* scenario_check asserts that a text is refused in one line, or that the source which a plan would
 * hold reads as the same scenario. */
void scenario_check(const char *text, size_t size);

/* section_free frees what a real process keeps of each scenario of programs. It accepts NULL. */
struct programs;
void section_free(struct programs *programs);

#endif
