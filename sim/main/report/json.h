/* Machine-readable reports, with one JSON object per line. Private to sim/main/. */
#ifndef OCTO_SIM_MAIN_REPORT_JSON_H
#define OCTO_SIM_MAIN_REPORT_JSON_H

#include "sim/main/run/determinism.h"
#include "sim/main/report/groups.h"
#include "sim/main/run/seed_range.h"
#include "sim/main/run/outcome.h"

/* sim_json_run prints the object of one run. `difference` is NULL if runs were not compared. */
void sim_json_run(const struct sim_program *program, const struct run_result *outcome,
                  const struct sim_difference *difference);

/* sim_json_sums prints the object that ends the output of --seeds ("summary": true). */
void sim_json_sums(const struct sim_program *program, const struct sim_sums *sums,
                   const struct sim_groups *groups);

/* sim_json_scenario prints one line about a scenario. */
void sim_json_scenario(const struct sim_program *program, const struct octo_scenario *scenario);

/* These name a fault, a probe and an excuse by its index, as the JSON and the farm do. */
const char *sim_fault_name(size_t fault);
const char *sim_probe_name(size_t probe);
const char *sim_excuse_name(size_t excuse);

#endif
