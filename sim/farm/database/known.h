/* What a farm's report says about known failures. Private to sim/farm/. */
#ifndef OCTO_SIM_FARM_DATABASE_KNOWN_H
#define OCTO_SIM_FARM_DATABASE_KNOWN_H

#include "sim/farm/database/summary.h"

/* farm_known_run makes a run of its columns `scenario` and `faults`, which may be NULL. The result
 * points to the first, and to `counts`. */
struct sim_known_run farm_known_run(const unsigned char *scenario, const unsigned char *faults,
                                    uint64_t counts[FARM_NAMES_MAX]);

/* farm_known_read sets the summary's known_path, known and risen, if there is a --known. */
void farm_known_read(struct farm_summary *summary, struct farm_store *store);

/* farm_known_offer returns an entry for the runs of a signature that --known does not list, which
 * the caller frees. NULL: there are none, or memory is exhausted. */
char *farm_known_offer(struct farm_store *store, const char *signature);

#endif
