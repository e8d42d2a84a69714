/* What Linux reports about the CPUs of this process and about its children. Private to sim/.
 */
#ifndef OCTO_SIM_RUN_SEARCH_CPUS_H
#define OCTO_SIM_RUN_SEARCH_CPUS_H

#include <stdint.h>
#include <sys/types.h>

#define SEARCH_LOOK_MS 100 /* how often a child process is inspected */

/* cpus_usable returns the number of CPUs that this process can keep busy, at least 1: the
 * smaller of its affinity mask and its cgroup quota. */
uint32_t cpus_usable(void);

/* cpus_quota returns the smallest CPU quota of a process's cgroup and its ancestors, in CPUs
 * and rounded up, or UINT32_MAX if there is none. `groups` is a file like /proc/self/cgroup, and
 * `root` is where the cgroup file systems (version 1 or 2) are mounted. */
uint32_t cpus_quota(const char *groups, const char *root);

/* Measures the time that counts against the budget of a run in a child process. That is its CPU
 * time plus the time for which it sleeps, because a deadlock uses no CPU. Time in which it waits
 * for a CPU or a disk, or is stopped, does not count. */
struct child_meter {
    pid_t process;
    uint64_t begin_cpu_ns; /* the CPU time of the process when the run began */
    uint64_t asleep_ns;
    uint64_t looked_ns; /* sim_clock_ns at the last reading */
};

struct child_meter child_meter_start(pid_t process, uint64_t begin_cpu_ns);

/* child_meter_read returns the time used so far. Call it about every SEARCH_LOOK_MS. */
uint64_t child_meter_read(struct child_meter *meter);

/* cpus_used_ns returns the CPU time of a process (0: this one), or 0 if it does not exist. */
uint64_t cpus_used_ns(pid_t process);

/* child_is_too_large returns whether a process has more resident memory than a simulation of
 * world_bytes and the program itself need. */
bool child_is_too_large(pid_t process, uint64_t world_bytes);

#endif
