/* The forms of a signature that count as equal. Private to sim/. */
#ifndef OCTO_SIM_RESULTS_SIGNATURES_H
#define OCTO_SIM_RESULTS_SIGNATURES_H

#include "sim/sim.h"

/* The exit of a program has had two earlier signatures. sim_signature_oldest makes the first from
 * the former one, and likewise that of a check's panic. It copies any other signature. */
void sim_signature_oldest(const char *former, char oldest[OCTO_SIGNATURE_BYTES]);

/* sim_signature_bare removes the description in braces (verdict_describe), which leaves the
 * signature that release 0.6.0 gave. It copies any other signature. */
void sim_signature_bare(const char *signature, char bare[OCTO_SIGNATURE_BYTES]);

/* sim_signature_covers says whether a stored signature equals that of a run, or its bare form. */
bool sim_signature_covers(const char *stored, const char *signature);

/* sim_signature_plain removes the offsets from the site in a signature. */
#define SIM_PLAIN_BYTES (2 * OCTO_SIGNATURE_BYTES)
void sim_signature_plain(const char *text, char out[SIM_PLAIN_BYTES]);

/* sim_signatures_equal compares two signatures without the offsets in their crash sites. */
bool sim_signatures_equal(const char *a, const char *b);

#endif
