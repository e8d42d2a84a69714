/* The steps for a plan of an existing test. Private to sim/min/. */
#ifndef OCTO_SIM_MIN_TESTS_H
#define OCTO_SIM_MIN_TESTS_H

#include "sim/min/min.h"
#include "sim/run/known/known.h"

/* min_test_choose lets the plan of a seed expect a failed test that `known` does not list. That
 * may be NULL. */
void min_test_choose(struct octo_plan *given, const struct octo_machine *machine,
                     const struct sim_known *known);

/* min_stalls_drop tries the plan without stalls, and min_stalls_shorten bisects their length.
 * min_stalls_write says what is left of them, with `before` in front of that line. They do nothing
 * without a `test`. */
void min_stalls_drop(struct min_search *search);
void min_stalls_shorten(struct min_search *search);
void min_stalls_write(const struct min_search *search, const char *before, FILE *out);

/* min_stalls_widen tries a pause of all threads in place of the stalls that name no function, so
 * that the plan can show a fix. */
void min_stalls_widen(struct min_search *search);

/* min_test_describe gives the final plan the headers that describe its run. */
void min_test_describe(struct min_search *search);

#endif
