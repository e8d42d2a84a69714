/* The counts of the checks' cases as text. This is private to sim/main/ and sim/farm/. */
#ifndef OCTO_SIM_MAIN_REPORT_CASES_H
#define OCTO_SIM_MAIN_REPORT_CASES_H

#include "sim/faults/cases.h"

#include <stdio.h>

#define SIM_SUSPECTED "only a prediction is broken, which fails a search if it recurs"

struct sim_cases {
    uint64_t judged, exempted, not_judged;
};

struct sim_cases sim_cases_of(const struct case_counts *counts, size_t check);
bool sim_cases_any(struct sim_cases cases);

/* sim_cases_percent returns the exempted share of the cases that were judged or exempted. */
double sim_cases_percent(struct sim_cases cases);

/* sim_cases_vacuous takes the cases of the check `exercised`. It returns true, and only then writes
 * `why`, if too many runs of a search have shown nothing (sim/world/vacuous.h). */
bool sim_cases_vacuous(struct sim_cases exercised, char *why, size_t why_bytes);
/* sim_cases_often_missed returns true if their share is that large, however few the runs are. */
bool sim_cases_often_missed(struct sim_cases exercised);

/* sim_cases_late does the same for the check `in-time`, if too many runs of a scenario were late.
 * `seed` is one of those. sim_cases_often_late only decides. */
bool sim_cases_often_late(struct sim_cases in_time);
bool sim_cases_late(struct sim_cases in_time, uint64_t seed, char *why, size_t why_bytes);

/* These print the lines of a table, `indent` columns from the left. */
void sim_cases_heading(FILE *out, int indent);
void sim_cases_row(FILE *out, int indent, const char *name, struct sim_cases cases);

#endif
