/* The JSON Schema of scenarios, with which editors complete and check them. Private to sim/. */
#ifndef OCTO_SIM_SCENARIO_SCHEMA_H
#define OCTO_SIM_SCENARIO_SCHEMA_H

#include <stdio.h>

/* scenario_schema_write writes a schema of draft 7 as one line. The caller checks `out` for errors.
 * The schema has every key and the form of its value. It has no rule that involves several keys,
 * and only the lowercase spelling of each word. */
void scenario_schema_write(FILE *out);

#endif
