/* Where a thread that spins is left, and how long a process has computed. */
#ifndef OCTO_SIM_PROGRAMS_TRACER_SPIN_H
#define OCTO_SIM_PROGRAMS_TRACER_SPIN_H

#include <stdint.h>

struct tracee;

/* tracer_state_hash hashes the registers of a thread that is at a system call, and the private
 * memory of its process. */
uint64_t tracer_state_hash(const struct tracee *tracee);

/* tracer_cpu_ns returns the real CPU time of a thread's process. No run may depend on it. */
uint64_t tracer_cpu_ns(const struct tracee *tracee);

#endif
