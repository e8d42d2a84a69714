/* The groups of failures as text and as JSON. Private to sim/main/. */
#ifndef OCTO_SIM_MAIN_REPORT_GROUPS_H
#define OCTO_SIM_MAIN_REPORT_GROUPS_H

#include "common/json/json.h"
#include "sim/run/search/groups.h"
#include "sim/main/report/variation.h"
#include "sim/main/run/outcome.h"

/* sim_groups_read reads the file of --known, if there is one. It complains and returns false if
 * that fails. */
bool sim_groups_read(const struct sim_program *program, struct sim_groups *groups) OCTO_MUST_USE;

/* sim_groups_wanted says whether the report shows groups in place of repeated failures. */
bool sim_groups_wanted(const struct sim_program *program);
/* `runs` counts all runs of the search. With NULL, the values of `vary` are left out. */
void sim_groups_report(const struct sim_program *program, const struct sim_groups *groups,
                       const struct sim_vary_tally *runs);

/* sim_groups_json adds the member `failures`, unless there are none. */
void sim_groups_json(struct octo_json *object, const struct sim_groups *groups);

/* sim_groups_report_unused names the entries of --known that no run has matched. */
void sim_groups_report_unused(const struct sim_program *program, const struct sim_groups *groups);

#endif
