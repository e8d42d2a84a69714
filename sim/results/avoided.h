/* The names of OBSERVED_AVOIDED that count runs, which the engine of programs writes and the judge
 * reads. Farms store them. Private to sim/. */
#ifndef OCTO_SIM_RESULTS_AVOIDED_H
#define OCTO_SIM_RESULTS_AVOIDED_H

#include "sim/results/observations.h"

#define OBSERVED_AVOIDING       "(runs that avoid)"
/* A run counts once, however many of the avoided plans have the signature of its failure. */
#define OBSERVED_FAILS_AVOIDING "(runs that fail though avoided)"

/* These follow the name of a plan and ": ". */
#define OBSERVED_FAULTS_PREVENTED "faults prevented"
#define OBSERVED_LOSSES_PREVENTED "losses prevented"

#endif
