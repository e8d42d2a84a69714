/* Where a thread that spins is left, and how long a process has computed. */
#ifndef OCTO_SIM_PROGRAMS_TRACER_SPIN_H
#define OCTO_SIM_PROGRAMS_TRACER_SPIN_H

#include <stdbool.h>
#include <stdint.h>

struct tracee;

/* STOP_SPIN is at the lowest address of a loop. Old plans need `by_hash`: it is then where the hash
 * of the registers is least, which differs between processors. This holds for the whole process. */
void tracer_spins_place(bool by_hash);

/* tracer_cpu_ns returns the real CPU time of a thread's process. No run may depend on it. */
uint64_t tracer_cpu_ns(const struct tracee *tracee);

#endif
