/* The engine that runs unmodified Linux programs (docs/programs/checks.md).
 *
 * - tracer/ controls real processes and files. It makes all system calls of a run.
 * - inputs/ has the read-only files that programs see: those of the host, a root or a bundle.
 * - linux/ is a model of Linux, which answers the programs' system calls.
 * - debug/ and gdb/ stop a run, and look at copies of it.
 * - The files here start the scenario's commands, read what they print, and give the verdict.
 */
#ifndef OCTO_SIM_PROGRAMS_PROGRAMS_H
#define OCTO_SIM_PROGRAMS_PROGRAMS_H

/* programs_use lets this process run scenarios with `host: programs`. Call it before any other
 * function of the simulator. A process has at most one such world at a time, which cannot be saved
 * or restored, and must be destroyed. */
void programs_use(void);

#endif
