/* Traps tell when a thread first reaches a point of sim/coverage/coverage.h.
 *
 * A process maps its code from an *image*: a copy of the file, with an invalid opcode at each
 * point. When a thread faults there, the byte is restored in the image, and so for all processes
 * and later runs of this worker. The thread then goes on as after a page fault, and tracer_read
 * shows the original bytes, so no other part of the simulator notices.
 *
 * A trap is no int3, so a breakpoint can cover it and put it back. A page that has had a breakpoint
 * or a patch is private, and its traps are removed separately. */
#ifndef OCTO_SIM_PROGRAMS_TRACER_TRAPS_H
#define OCTO_SIM_PROGRAMS_TRACER_TRAPS_H

#include "sim/coverage/coverage.h"
#include "sim/programs/tracer/tracer.h"

/* tracer_map_trapped is tracer_map for private, read-only code of a module. Hits are credited to
 * the value that *seed has then; it must outlive the process. */
int64_t tracer_map_trapped(struct tracee *tracee, const uint64_t *arguments,
                           const struct mapped_file *file, struct coverage_module *module,
                           const uint64_t *seed);

/* A program may copy its code. If an address has a copy of a trap, tracer_trap_original gives the
 * byte of the point whose code is most alike. tracer_trap_clear writes that to private memory. */
bool tracer_trap_original(const struct tracee *tracee, uint64_t address, uint8_t *byte);
void tracer_trap_clear(const struct tracee *tracee, uint64_t address, uint8_t byte);

/* tracer_digest hashes the contents of a file of storage.h; of a fixed one, only once. */
uint64_t tracer_digest(int handle);

/* tracer_points_place gives points their `first_byte`. It moves those that a patch would hit to the
 * next instruction, and drops those that are not certainly at an instruction of a function. They
 * must be sorted, and stay so. It returns how many are left. */
struct functions;
uint32_t tracer_points_place(int handle, const struct functions *functions,
                             struct coverage_point *points, uint32_t count);

#endif
