/* The lines that only the short reports of programs have. Private to sim/main/ and sim/farm/. */
#ifndef OCTO_SIM_MAIN_REPORT_PROGRAMS_H
#define OCTO_SIM_MAIN_REPORT_PROGRAMS_H

#include "sim/results/observations.h"
#include "sim/sim.h"

#include <stdio.h>

/* sim_names_print lists the first observations of a kind, with their counts. */
void sim_names_print(FILE *out, const char *label, const struct observations *all,
                     enum observation_kind kind);

/* sim_news_print is the short form of sim_observations_tables. */
void sim_news_print(FILE *out, const struct observations *all);

/* sim_minimize_print suggests the command that minimizes the run of a replay command. It prints
 * nothing and returns false if that has flags which only octo-sim takes. */
bool sim_minimize_print(FILE *out, const char *replay, const char *scenario, uint64_t seed);

#endif
