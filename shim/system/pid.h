/* The file that says which process runs a node. Private to shim/. */
#ifndef OCTO_SHIM_SYSTEM_PID_H
#define OCTO_SHIM_SYSTEM_PID_H

#include "kernel/kernel.h"

/* octo_pid_write atomically writes the ID of this process to the pid file of the directory. The
 * errors are NO_SPACE and IO, which `why` describes. */
enum octo_err octo_pid_write(const char *path, char *why, size_t why_bytes) OCTO_MUST_USE;

/* octo_pid_remove removes it again from the directory at `path`. */
void octo_pid_remove(const char *path);

#endif
