/* A debugger's view of a thread, which neither the program nor the rest of the tracer notices. Its
 * breakpoints are in the code only while the thread runs, and it takes only free debug registers.
 * Without enough of those, it steps. */
#ifndef OCTO_SIM_PROGRAMS_TRACER_OBSERVE_H
#define OCTO_SIM_PROGRAMS_TRACER_OBSERVE_H

#include "sim/programs/tracer/tracer.h"

#include <sys/user.h>

#define OBSERVED_MAX 260u

enum sighting {
    /* The thread is about to execute an instruction. This comes once for each execution of an
     * observed address, for the first instruction after tracer_observe, and at will for others. */
    SIGHT_BEFORE = 1,
    SIGHT_AFTER, /* The instruction that it has just executed may have changed an observed range. */
};

struct thread_observer {
    void (*see)(enum sighting sighting); /* It may change the other members. */
    bool steps;                          /* All addresses are observed. */
    uint32_t address_count, range_count;
    uint64_t addresses[OBSERVED_MAX];
    struct observed_range {
        uint64_t address, size;
    } ranges[OBSERVED_MAX];
};

/* tracer_observe chooses the one thread that is observed, or none with NULL. It keeps the pointers.
 */
void tracer_observe(const struct tracee *tracee, const struct thread_observer *observer);

const struct user_regs_struct *tracer_registers(const struct tracee *tracee);
void tracer_floats(const struct tracee *tracee, struct user_fpregs_struct *floats);
/* tracer_auxiliary returns the auxiliary vector of the thread's program, and sets its size. */
const void *tracer_auxiliary(const struct tracee *tracee, size_t *size);

/* tracer_last_length returns the length of the instruction that ends where `code` does, or 0 if
 * that is in doubt. */
#define TRACER_LOOK_BACK_BYTES 96u
size_t tracer_last_length(const uint8_t code[TRACER_LOOK_BACK_BYTES]);

/* ---- For run.c ---- */

/* observed_is_slowed says whether a thread's CPU time is mostly the observer's doing. */
bool observed_is_slowed(const struct tracee *tracee);
/* These replace tracee_resume and tracee_step_once where a program's code runs. */
int observed_resume(struct tracee *tracee);
int observed_step(struct tracee *tracee, uint8_t opcode);

#endif
