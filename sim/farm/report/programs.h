/* The parts of the short text report of a farm of programs. Private to sim/farm/. */
#ifndef OCTO_SIM_FARM_REPORT_PROGRAMS_H
#define OCTO_SIM_FARM_REPORT_PROGRAMS_H

#include "sim/farm/database/rows.h"

/* farm_programs_kinds names the kinds of fault of the group's first run. */
void farm_programs_kinds(FILE *out, struct farm_store *store,
                         const struct farm_arguments *arguments, const struct farm_group *group);

/* farm_programs_summary says what was tested. `counts` has the totals of each farm_kind. */
void farm_programs_summary(FILE *out, const struct farm_summary *summary,
                           const struct farm_counts *counts, struct farm_store *store);

/* farm_programs_next suggests how to minimize the first failure that is not known, and has no plan.
 * If all of those are of tests that do not start, it suggests --try. */
void farm_programs_next(FILE *out, struct farm_store *store);

#endif
