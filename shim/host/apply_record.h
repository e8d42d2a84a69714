/* The file `applying`, as a shared mapping. The operating system keeps what the process stored in
 * it, however the process ends, so neither a signal handler nor a system call is needed. Private to
 * shim/. */
#ifndef OCTO_SHIM_HOST_APPLY_RECORD_H
#define OCTO_SHIM_HOST_APPLY_RECORD_H

#include "kernel/kernel.h"

/* octo_apply_record_map returns NULL if the file cannot be created or mapped, as on a full disk.
 * The caller must hold the lock of the directory. */
struct octo_apply_record *octo_apply_record_map(const char *directory);

/* octo_apply_record_unmap also removes the file, unless it names an entry. `record` may be NULL.
 */
void octo_apply_record_unmap(const char *directory, struct octo_apply_record *record);

#endif
