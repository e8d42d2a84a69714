/* The lines of a trace that show a program's own steps: which of its functions makes a call, and
 * what a client does with its connections. They are not part of the trace hash, and only read the
 * program's memory. Private to sim/programs/linux/. */
#ifndef OCTO_SIM_PROGRAMS_LINUX_CALLERS_H
#define OCTO_SIM_PROGRAMS_LINUX_CALLERS_H

#include "sim/programs/linux/model.h"

struct endpoint;
struct transfer;

/* caller_find returns the thread of a computer that has run last of all threads, or NULL. */
struct thread *caller_find(const struct computer *computer);

/* caller_trace writes the line `caller`, which precedes the lines about that thread's call.
 * thread_callers_trace does so for any thread, and `step` is a word for what happens to it. */
void caller_trace(const struct computer *computer);
void thread_callers_trace(const struct thread *thread, const char *step);

/* thread_callers_append adds " in F, called from G" to the text of a clue, with `most` functions or
 * as many as fit. It returns false if it has added none. It costs too much for a search. */
#define CALLERS_TEXT_BYTES 160u
bool thread_callers_append(const struct thread *thread, const char *step, uint32_t most,
                           char text[CALLERS_TEXT_BYTES]);

/* These write the line `socket` for TCP, and ignore other files. `step` is such as "connects to". A
 * node gets a line only for an error, because the trace has its packets. */
void socket_step_trace(const struct file *file, const char *step);
void socket_transfer_trace(const struct endpoint *socket, const struct transfer *transfer,
                           bool reads, int64_t result);

#endif
