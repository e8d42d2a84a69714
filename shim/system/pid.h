/* The file that says which process runs a node. Private to shim/. */
#ifndef OCTO_SHIM_SYSTEM_PID_H
#define OCTO_SHIM_SYSTEM_PID_H

#include "kernel/kernel.h"

/* octo_pid_write puts this process's id into the directory's pid file, all of it at once. False:
 * `why` says what went wrong. */
bool octo_pid_write(const char *directory, char *why, size_t why_bytes) OCTO_MUST_USE;

/* octo_pid_remove removes it again from the directory at `path`. */
void octo_pid_remove(const char *path);

#endif
