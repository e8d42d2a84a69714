/* Supervises the runs of the command line, so that a callback that crashes or loops gives a verdict
 * (docs/linked/machines.md). Private to sim/. */
#ifndef OCTO_SIM_RUN_ISOLATION_SUPERVISOR_H
#define OCTO_SIM_RUN_ISOLATION_SUPERVISOR_H

#include "sim/run/result.h"

#define SIM_REPLAY_BYTES 8192u /* of a command line; nearly all of it is for --env */

/* sim_crash_watch: from now on, a crash during a run is reported on standard error, in the name
 * of this program. */
void sim_crash_watch(const char *program);

/* sim_crash_expect announces the next run and its replay command, for that report. */
void sim_crash_expect(uint64_t seed, const char *command);

/* sim_crash_supervise calls body and returns its status.
 *
 * With a user's callbacks, body runs in a child process, and it is the child that returns. The
 * program therefore continues with any changes that the callbacks made to its variables, while the
 * parent waits and then ends as the child did. If the child dies in a callback, body is called
 * again in a new child, with a trap that gives the interrupted run its verdict. State that body
 * needs across such restarts has to be in shared memory. */
enum sim_exit sim_crash_supervise(const struct octo_machine *machine,
                                  enum sim_exit (*body)(void *context), void *context);

/* sim_crash_flushed says whether the previous child flushed its streams before it died. */
bool sim_crash_flushed(void);

/* sim_crash_probe sets the traps of a run in advance, where the run cannot simply be repeated. */
void sim_crash_probe(const struct octo_machine *machine, const struct octo_sim_options *options);

/* sim_crash_settle ends a supervised run, and removes its traps. If the run crashed but its
 * repetition did not, the outcome becomes a failure. It returns the signal that killed the run, or
 * 0. */
int sim_crash_settle(struct run_result *outcome);

/* sim_crash_needs_trace says whether the settled run crashed while it wrote text for its trace. */
bool sim_crash_needs_trace(void);

/* sim_crash_raise flushes all streams and ends the program with a signal that sim_crash_settle
 * returned. It does nothing for 0. */
void sim_crash_raise(int number);

/* sim_crash_expected says whether a verdict has the signature that a plan expects.
 * It ignores sites, which differ between builds. */
bool sim_crash_expected(const struct octo_verdict *verdict, const char *expect);

#endif
