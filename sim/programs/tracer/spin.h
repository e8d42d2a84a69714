/* Where a thread that spins is left. */
#ifndef OCTO_SIM_PROGRAMS_TRACER_SPIN_H
#define OCTO_SIM_PROGRAMS_TRACER_SPIN_H

#include <stdbool.h>

/* STOP_SPIN is at the lowest address of a loop. Old plans need `by_hash`: it is then where the hash
 * of the registers is least, which differs between processors. This holds for the whole process. */
void tracer_spins_place(bool by_hash);

#endif
