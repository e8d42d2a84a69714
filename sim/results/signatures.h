/* The forms of a signature that count as equal. Private to sim/. */
#ifndef OCTO_SIM_RESULTS_SIGNATURES_H
#define OCTO_SIM_RESULTS_SIGNATURES_H

#include "sim/sim.h"

/* These descriptions mark the verdict of a doubt (sim/faults/doubts.h). The functions say whether a
 * signature, or its symptom, has either of them, or the second. */
#define SIGNATURE_LATE      "late"
#define SIGNATURE_SUSPECTED "broken prediction"
bool sim_signature_is_doubt(const char *signature);
bool sim_signature_is_suspicion(const char *signature);

/* sim_signature_bare removes the description in braces (verdict_describe), if there is one. */
void sim_signature_bare(const char *signature, char bare[OCTO_SIGNATURE_BYTES]);

/* sim_signature_covers says whether a stored signature equals that of a run, or its bare form. */
bool sim_signature_covers(const char *stored, const char *signature);

/* sim_signature_plain removes the offsets from the site in a signature. */
#define SIM_PLAIN_BYTES (2 * OCTO_SIGNATURE_BYTES)
void sim_signature_plain(const char *text, char out[SIM_PLAIN_BYTES]);

/* sim_signatures_equal compares two signatures without the offsets in their crash sites. */
bool sim_signatures_equal(const char *a, const char *b);

#endif
