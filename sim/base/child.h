/* Child processes of the simulator and its tools. Each is killed when its parent ends. Private to
 * sim/. */
#ifndef OCTO_SIM_BASE_CHILD_H
#define OCTO_SIM_BASE_CHILD_H

#include <stdint.h>
#include <sys/types.h>

/* sim_child_fork flushes all streams and forks. It returns 0 in the child, and in the parent the
 * child's ID, or -1 with errno set. The parent must call sim_child_wait or sim_child_kill once. */
pid_t sim_child_fork(void);

/* sim_child_silence is for a child whose failure is expected. It discards standard output and
 * standard error, and turns core files off. */
void sim_child_silence(void);

/* sim_child_end_at has the calling process killed at a time of sim_clock_ns, unless that is 0. */
void sim_child_end_at(uint64_t ends_ns);

/* These return the child's wait status. sim_child_kill first sends it SIGKILL. */
int sim_child_wait(pid_t child);
int sim_child_kill(pid_t child);

#endif
