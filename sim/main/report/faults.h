/* The faults of runs in plain words. Private to sim/main/ and sim/farm/. */
#ifndef OCTO_SIM_MAIN_REPORT_FAULTS_H
#define OCTO_SIM_MAIN_REPORT_FAULTS_H

#include "sim/results/observations.h"
#include "sim/scenario/programs.h"

#include <stdio.h>

/* The faults of one run or of many. Only `counts` is required. */
struct sim_faults {
    const uint64_t *counts;          /* OCTO_FAULT_COUNT of them */
    const struct observations *seen; /* Its probes count the kinds that only programs have. */
    const struct octo_sim_options *options;
    const struct programs_harms *harms; /* of one run, which needs `options` */
};

/* sim_faults_print names each kind of a run of programs, what the faults have hit, and the keys
 * that turn off those of the defaults. sim_faults_sum_up prints only the families, each with its
 * count. */
void sim_faults_print(FILE *out, const char *label, const struct sim_faults *faults);
void sim_faults_sum_up(FILE *out, const char *label, const struct sim_faults *faults);

/* sim_probe_is_fault says whether those lines account for a probe. */
bool sim_probe_is_fault(const char *name);

#endif
