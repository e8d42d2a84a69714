/* The observations of runs of programs, as text and as JSON. Private to sim/main/ and sim/farm/. */
#ifndef OCTO_SIM_MAIN_REPORT_OBSERVATIONS_H
#define OCTO_SIM_MAIN_REPORT_OBSERVATIONS_H

#include "common/json/json.h"
#include "sim/results/observations.h"

/* sim_observations_warn prints a line for each kind of observation that indicates untested
 * behaviour. `runs` is the number of runs that were summed, or 0 for a single one. */
void sim_observations_warn(FILE *out, const struct observations *all, uint64_t runs);
/* sim_uninjected_note prints the first of them, which is no warning. */
void sim_uninjected_note(FILE *out, const struct observations *all, uint64_t runs);
/* sim_observations_list prints the text of one such line. */
void sim_observations_list(FILE *out, const struct observations *all, enum observation_kind kind,
                           uint64_t runs);
/* These print the counts of one kind that is no warning, or of all those kinds. */
void sim_observations_table(FILE *out, const struct observations *all, enum observation_kind kind,
                            int indent);
void sim_observations_tables(FILE *out, const struct observations *all, bool cost, int indent);

/* sim_function_at returns the name of a function of the clients, and counts its operations by
 * outcome. It returns NULL after the last. sim_operations_print prints them all as a table. */
const char *sim_function_at(const struct observations *all, uint32_t number,
                            uint64_t counts[OBSERVED_FIRST_TABLE]);
void sim_operations_print(FILE *out, const struct observations *all, int indent);
void sim_operations_json(struct octo_json *object, const struct observations *all);

/* sim_assertions_print counts the assertions, and lists those that never held, unless there are
 * none at all. */
void sim_assertions_print(FILE *out, const struct observations *all, int indent);

/* sim_observations_json adds a map from names to counts for each kind, and the assertions. */
void sim_observations_json(struct octo_json *object, const struct observations *all);

/* sim_observations_map adds the object of one kind. */
void sim_observations_map(struct octo_json *object, const struct observations *all,
                          enum observation_kind kind);

#endif
