/* What a farm knows about the signatures of its failures, beyond its table of runs. Private to
 * sim/farm/. */
#ifndef OCTO_SIM_FARM_DATABASE_SIGNATURES_H
#define OCTO_SIM_FARM_DATABASE_SIGNATURES_H

#include "sim/farm/database/store.h"

#include <signal.h>

/* SQL fragments about the row `r`: whether a line of --known matches it; whether it is known, which
 * its defect decides if it has been asked; and whether the baseline has its symptom, with or
 * without the description in braces. */
#define FARM_IS_LISTED "is_known(r.signature, r.scenario, r.faults)"
#define FARM_IS_KNOWN                                                                            \
    "ifnull((SELECT is_excused FROM temp.member m WHERE m.scenario=r.scenario AND m.seed=r.seed" \
    " AND m.left_out=r.left_out), " FARM_IS_LISTED ")"
#define FARM_IN_BASELINE                                                         \
    "(symptom(r.signature) IN (SELECT symptom(signature) FROM temp.baseline) OR" \
    " bare(r.signature) IN (SELECT plain(signature) FROM temp.baseline))"

/* farm_signatures_define defines four functions for SQL, and returns SQLite's code: is_known;
 * plain, which is sim_signature_plain; bare, which also removes the description in braces; and
 * symptom, which is cause_symptom. */
int farm_signatures_define(struct farm_store *store);

/* farm_signatures_confirm runs the replay command of each group whose first run has ended since a
 * time (in milliseconds since 1970). If the failure does not repeat, that run's reason says so. */
void farm_signatures_confirm(struct farm_store *store, const struct farm_arguments *arguments,
                             int64_t since_ms, const volatile sig_atomic_t *interrupted);

#endif
