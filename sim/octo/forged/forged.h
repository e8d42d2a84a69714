/* The feature `forged-files`: kernels boot from small directories that the simulator has written
 * itself, with flaws whose outcome docs/formats.md states. The faults of a run seldom or never
 * produce those: a valid checksum over a wrong field, or damage to one particular record. */
#ifndef OCTO_SIM_OCTO_FORGED_FORGED_H
#define OCTO_SIM_OCTO_FORGED_FORGED_H

#include "kernel/kernel.h"

/* forged_round tries each flaw once, with the details that `bits` select. It uses no world. It
 * returns false, and describes the first wrong outcome in `why`, if there is one. */
bool forged_round(uint64_t bits, char *why, size_t why_bytes);

#endif
