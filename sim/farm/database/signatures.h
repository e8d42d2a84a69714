/* What a farm knows about the signatures of its failures, beyond its table of runs. Private to
 * sim/farm/. */
#ifndef OCTO_SIM_FARM_DATABASE_SIGNATURES_H
#define OCTO_SIM_FARM_DATABASE_SIGNATURES_H

#include "sim/farm/database/store.h"

#include <signal.h>

/* SQL fragments about the row `r`:
 * - LISTED: a line of --known matches it.
 * - ACCEPTED: it is known, which its defect decides if it has been asked.
 * - SUSPECTED: it has broken a prediction that no other run has, not even in the baseline.
 * - KNOWN: it does not fail the farm, for either reason.
 * - IN_BASELINE: the baseline has its symptom, with or without the description in braces. */
#define FARM_IS_LISTED "is_known(r.signature, r.scenario, r.faults)"
#define FARM_IS_ACCEPTED                                                                         \
    "ifnull((SELECT is_excused FROM temp.member m WHERE m.scenario=r.scenario AND m.seed=r.seed" \
    " AND m.left_out=r.left_out), " FARM_IS_LISTED ")"
#define FARM_NO_OTHER_IN(table)                                            \
    " NOT EXISTS (SELECT 1 FROM " table " o WHERE o.signature=r.signature" \
    " AND (o.scenario<>r.scenario OR o.seed<>r.seed))"
#define FARM_IS_SUSPECTED                                             \
    "(CASE WHEN is_suspicion(r.signature) THEN NOT " FARM_IS_ACCEPTED \
    " AND" FARM_NO_OTHER_IN("run") " AND" FARM_NO_OTHER_IN("temp.baseline") " ELSE 0 END)"
#define FARM_IS_KNOWN "(" FARM_IS_ACCEPTED " OR " FARM_IS_SUSPECTED ")"
#define FARM_IN_BASELINE                                                         \
    "(symptom(r.signature) IN (SELECT symptom(signature) FROM temp.baseline) OR" \
    " bare(r.signature) IN (SELECT plain(signature) FROM temp.baseline))"

/* farm_signatures_define defines these functions for SQL, and returns SQLite's code: is_known;
 * is_suspicion; plain, which is sim_signature_plain; bare, which also removes the description in
 * braces; and symptom, which is cause_symptom. */
int farm_signatures_define(struct farm_store *store);

/* farm_signatures_confirm runs the replay command of each group whose first run has ended since a
 * time (in milliseconds since 1970). If the failure does not repeat, that run's reason says so. */
void farm_signatures_confirm(struct farm_store *store, const struct farm_arguments *arguments,
                             int64_t since_ms, const volatile sig_atomic_t *interrupted);

#endif
