/* What one run or many show about each property. Private to sim/main/ and sim/farm/. */
#ifndef OCTO_SIM_MAIN_REPORT_PROPERTIES_H
#define OCTO_SIM_MAIN_REPORT_PROPERTIES_H

#include "common/json/json.h"
#include "sim/faults/cases.h"

/* A zeroed one is empty. */
struct sim_properties {
    struct sim_property {
        bool listed;
        uint64_t cases, broken_runs;
    } of[OCTO_PROPERTY_COUNT];
};

/* sim_properties_add adds a run that has broken `broken`, which may be OCTO_PROPERTY_NONE. A run
 * that has counted no property adds nothing. */
void sim_properties_add(struct sim_properties *all, const struct case_counts *counts,
                        enum octo_property broken);
bool sim_properties_any(const struct sim_properties *all);

/* sim_property_status returns "held", "broken" or "not judged". */
const char *sim_property_status(const struct sim_property *property);

/* These write a table, `indent` columns from the left, or the member "properties". */
void sim_properties_print(FILE *out, const struct sim_properties *all, int indent);
void sim_properties_json(struct octo_json *object, const struct sim_properties *all);

#endif
