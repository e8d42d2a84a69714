/* A client starts once on its computer, and its later processes are copies. Private to
 * sim/programs/linux/.
 *
 * The *start* of a command of linux_start_piped ends when it reads its input, or does anything that
 * another process or computer could notice. Only the result of a call may tell that. So each call
 * that might end the start is a *point*, before which the processes are saved. The last state that
 * could be saved is the *template*.
 *
 *     first start    ──────●────────●──────●────►    It is not delayed.
 *     copy                                 ●┄┄┄┄┄┬───►
 *     real start     ──────○────────○──────○┄┄┄┄┄┴───►    with `client-copies: off`
 *
 * The last two go on at the same time, and with the same draws. They differ only in what the start
 * has taken: random bytes, times and process IDs. Threads are not preempted in a start, and their
 * order there does not depend on the seed, so each start takes the same time. */
#ifndef OCTO_SIM_PROGRAMS_LINUX_STARTS_H
#define OCTO_SIM_PROGRAMS_LINUX_STARTS_H

#include "sim/programs/linux/files.h"

/* ---- starts.c -------------------------------------------------------------------------------- */

/* start_begin returns true if it has made a copy, or ended the run. Otherwise the caller starts the
 * command. */
bool start_begin(struct computer *computer);
/* start_end ends a start, if there is one. It must precede a computer's next command. */
void start_end(struct computer *computer);
/* start_pause follows linux_pause. A first start then gives no template: its time would be wrong.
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

/* ---- duplicate.c ----------------------------------------------------------------------------- */

/* processes_obstacle returns why processes_duplicate cannot copy a computer now, or NULL. */
const char *processes_obstacle(const struct computer *computer);
/* processes_duplicate gives a computer without processes those of another one, with an empty input.
 * The threads are not known to the scheduler. False: the host lacks resources, and there are none.
 * processes_discard frees such processes. */
bool processes_duplicate(struct computer *to, const struct computer *from);
void processes_discard(struct computer *computer);

/* These are for `duplicate` of a kind of file. duplicate_create makes the copy of a file of `size`
 * bytes, with equal members. duplicate_of returns a file's copy, and makes it if necessary. */
void *duplicate_create(struct duplicates *all, const struct file *file, size_t size);
struct file *duplicate_of(struct duplicates *all, const struct file *file);

/* ---- pipes.c, processes.c, sockets.c --------------------------------------------------------- */

/* pipe_input makes computer->input, and returns the other end. */
struct file *pipe_input(struct computer *computer);
bool pipe_is_input(const struct file *file);
/* Only such a socket has a duplicate. */
bool socket_is_idle_pair(const struct file *file);
/* thread_enlist makes a thread known to the scheduler, if threads_have_space for it. */
bool threads_have_space(const struct linux_model *model, uint32_t count);
void thread_enlist(struct thread *thread);

#endif
