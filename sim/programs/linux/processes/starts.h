/* The times of clients' starts in plans with QUIRK_CLIENT_STARTS_ARE_ALIGNED. Other runs start a
 * client like any other command. Private to sim/programs/linux/.
 *
 * The *start* of a command of linux_start_piped ends when it reads its input, or does anything that
 * another process or computer could notice. Only the result of a call may tell that. So each call
 * that might end the start is a *point*. The *mark* is the last point of a computer's first start
 * at which its processes were simple. Each later start waits there, until a little more time has
 * passed than the first had needed, and goes on with draws that do not depend on its past.
 *
 *     first start    ──────●────────●──────●────►
 *     later start    ──────○────────○──────○┄┄┄┄┄┄────►
 *
 * Threads are not preempted in a start, and their order there does not depend on the seed. Stored
 * plans depend on every detail of this. */
#ifndef OCTO_SIM_PROGRAMS_LINUX_STARTS_H
#define OCTO_SIM_PROGRAMS_LINUX_STARTS_H

#include "sim/programs/linux/files/files.h"

/* ---- starts.c -------------------------------------------------------------------------------- */

/* start_begin precedes the first process of the command. */
void start_begin(struct computer *computer);
/* start_end ends a start, if there is one. It must precede a computer's next command. */
void start_end(struct computer *computer);
/* start_pause follows linux_pause. A first start then gives no mark: its time would be wrong.
 */
void start_pause(struct computer *computer);
/* file_number_take returns the number for a new struct file of any computer. */
uint64_t file_number_take(const struct computer *computer);

static inline bool thread_is_starting(const struct thread *thread)
{
    return thread->computer->starting && thread->process->owner == thread->computer->number;
}

/* These are for such threads. start_call replaces call_perform. It returns false if the thread will
 * make its call later. start_draw replaces model_draw. start_look_note follows the look-up of a
 * name in a writable directory. */
bool start_call(struct thread *thread, int64_t *result);
uint64_t start_draw(const struct thread *thread);
void start_look_note(const struct thread *thread, struct inode *directory, const char *name);

/* ---- start_calls.c --------------------------------------------------------------------------- */

/* These look at the thread's present call. The last also needs its result, and is for a point. */
bool call_reads_input(const struct thread *thread);
bool call_is_point(const struct thread *thread);
bool call_shares_counters(const struct thread *thread);
bool call_ended_start(const struct thread *thread, int64_t result);
/* processes_are_simple says whether a computer's processes are alone on it, and have no pending
 * signal, shared memory, socket in use or file open for writing. */
bool processes_are_simple(const struct computer *computer);

/* ---- pipes.c, sockets.c ---------------------------------------------------------------------- */

/* pipe_input makes computer->input, and returns the other end. */
struct file *pipe_input(struct computer *computer);
bool pipe_is_input(const struct file *file);
bool socket_is_idle_pair(const struct file *file);

#endif
