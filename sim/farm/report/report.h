/* The text report of a database of results. Private to sim/farm/. */
#ifndef OCTO_SIM_FARM_REPORT_REPORT_H
#define OCTO_SIM_FARM_REPORT_REPORT_H

#include "sim/farm/database/summary.h"

#include <signal.h>

/* farm_report prints the summary unless arguments->quiet and nothing failed, writes the outputs
 * that the arguments name, and returns the exit status. With an output on standard output the
 * summary goes to standard error. An interruption counts for that status, but not in the outputs.
 */
enum sim_exit farm_report(struct farm_store *store, const struct farm_arguments *arguments,
                          const volatile sig_atomic_t *interrupted);

/* farm_report_scenarios prints the table of the scenarios, with their unmet requirements. */
void farm_report_scenarios(FILE *out, const struct farm_summary *summary);

/* These are about the observations of programs. */
bool farm_report_has(const struct farm_summary *summary, enum observation_kind kind);
void farm_report_properties(FILE *out, const struct farm_summary *summary);
void farm_report_avoided(FILE *out, const struct farm_summary *summary);
void farm_report_probes(FILE *out, const struct farm_summary *summary);
void farm_report_refusals(FILE *out, const struct farm_summary *summary);

#endif
