/* Copies of all traced processes, for a fork of the simulator.
 *
 *     this process        tracer_freeze    tracer_split    fork ...    tracer_split    fork ...
 *     each new process                                     tracer_adopt
 *
 * A result is NULL, or a static text that says why no copy is possible. */
#ifndef OCTO_SIM_PROGRAMS_TRACER_COPIES_H
#define OCTO_SIM_PROGRAMS_TRACER_COPIES_H

#include "sim/programs/tracer/tracer.h"

/* tracer_freeze sets *bytes to the private memory of the tracees. If that is at most `most`, it
 * prepares for copies, and no tracee may run in this process again. No two of them may share their
 * address space. */
const char *tracer_freeze(struct tracer *tracer, uint64_t most, uint64_t *bytes);

/* tracer_split forks each process. The copies wait for a tracer among the descendants of `owner`.
 * Each is a child of the parent of its original, which has to reap it. */
const char *tracer_split(struct tracer *tracer, int owner);

/* tracer_adopt replaces the tracees by those copies, and binds them to `core` unless that is
 * negative. After an error the copies are dead, and the tracer must not be used.
 *
 * A few calls do not work in a copy as they would in the original. The tracer then calls `give_up`,
 * which must not return. */
const char *tracer_adopt(struct tracer *tracer, int core, void (*give_up)(const char *why));

#endif
