/* This finds out which limit of the host a process has met. Each text names the cause and its
 * remedy, and is valid until the next call. Private to sim/. */
#ifndef OCTO_SIM_BASE_HOST_LIMITS_H
#define OCTO_SIM_BASE_HOST_LIMITS_H

#include <stdint.h>

/* sim_host_setting returns the number in a file below /proc/sys, or 0. */
uint64_t sim_host_setting(const char *name);

/* sim_cgroups_visit calls `visit` with the folder of a process's cgroup for one controller, and
 * with those of its ancestors. `groups` is a file like /proc/self/cgroup, and `root` is where the
 * cgroup file systems (version 1 or 2) are mounted. In a container, the lower folders may not
 * exist. */
void sim_cgroups_visit(const char *groups, const char *root, const char *controller,
                       void (*visit)(const char *folder, void *context), void *context);

/* sim_limit_of_signal returns the limit for which the host has killed a child with this signal, or
 * NULL. sim_limits_watch must precede the child's start. */
void sim_limits_watch(void);
const char *sim_limit_of_signal(int signal);

/* After sim_file_limit_watch, this process names ulimit -f on standard error before it dies of it.
 * That limit also applies to files in memory. */
void sim_file_limit_watch(void);

/* sim_limit_of_memory says why a map or a new process has failed with ENOMEM. */
const char *sim_limit_of_memory(void);

#endif
