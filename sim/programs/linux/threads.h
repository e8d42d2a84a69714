/* What stops a thread between two system calls. Private to sim/programs/linux/.
 *
 * A *stretch* is what a thread executes from one stop of the model to the next. A breakpoint ends a
 * stretch only if its owner says so. Any other hit leaves no mark on the run. */
#ifndef OCTO_SIM_PROGRAMS_LINUX_THREADS_H
#define OCTO_SIM_PROGRAMS_LINUX_THREADS_H

#include "sim/programs/linux/maps.h"

/* ---- breakpoints.c --------------------------------------------------------------------------- */

enum breakpoint_owner { FOR_LOOP = 1, FOR_PREEMPTION = 2 };

struct breakpoint {
    uint64_t address;
    uint8_t owners; /* bits of enum breakpoint_owner; without any, the code is as it was */
    uint8_t before; /* the byte that it replaces */
};

/* A pointer to a breakpoint is valid until its table changes. breakpoint_find returns NULL if there
 * is none at the address, and breakpoint_add makes one then. */
struct breakpoint *breakpoint_find(const struct address_space *space, uint64_t address);
struct breakpoint *breakpoint_add(struct address_space *space, uint64_t address);
void breakpoint_arm(const struct thread *thread, struct breakpoint *breakpoint, unsigned owner);
void breakpoint_disarm(const struct thread *thread, struct breakpoint *breakpoint, unsigned owners);
/* breakpoint_reached returns the breakpoint that has caused a thread's stop, or NULL. The thread is
 * then about to execute that instruction. */
struct breakpoint *breakpoint_reached(struct thread *thread);
/* thread_execute executes one instruction, even if it has a breakpoint. It returns false, and
 * disarms that breakpoint, if the instruction would cause a stop. */
bool thread_execute(struct thread *thread);
/* breakpoints_forget follows the removal of a span of memory, and breakpoints_inherit a fork. */
void breakpoints_forget(struct address_space *space, struct span span);
void breakpoints_inherit(struct address_space *child, const struct address_space *parent);

/* ---- loops.c --------------------------------------------------------------------------------- */

/* These surround a stretch. */
void loops_begin(struct thread *thread);
void loops_end(struct thread *thread);
/* loop_learn follows STOP_ENDLESS. If it returns true, the thread is back at the start of its
 * stretch, and will stop in its loop. */
bool loop_learn(struct thread *thread);
/* loop_reached says whether the stretch ends at the address of a loop. */
bool loop_reached(struct thread *thread);
/* loop_report makes the run undecided because a thread computes at an address. */
void loop_report(const struct thread *thread, uint64_t address);
/* loops_judge does that if a thread of the process is in a loop that may be a finite computation,
 * or with `all` in any loop. */
void loops_judge(const struct process *process, bool all);

/* ---- stacks.c -------------------------------------------------------------------------------- */

/* place_name writes "function (file)", or what is known instead, and returns `text`. */
#define PLACE_BYTES 160u
const char *place_name(const struct process *process, uint64_t address, char text[PLACE_BYTES]);

#endif
