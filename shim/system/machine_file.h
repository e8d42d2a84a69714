/* Whose data a directory holds: the name of their machine, in a file of its own. Private to shim/.
 */
#ifndef OCTO_SHIM_SYSTEM_MACHINE_FILE_H
#define OCTO_SHIM_SYSTEM_MACHINE_FILE_H

#include "kernel/kernel.h"

#define OCTO_CLAIM_FILE \
    "machine" /* its name and a newline; absent: keys and values, as octod has */

/* octo_claim_make makes the directory at path the machine's, before it is a node's;
 * octo_claim_check says whether it is. IDENTITY: it is another's; UNFORMATTED: it is nobody's; IO:
 * what the system says.
 */
enum octo_err octo_claim_make(const char *path, const struct octo_machine *machine, char *why,
                              size_t why_bytes) OCTO_MUST_USE;
enum octo_err octo_claim_check(const char *path, const struct octo_machine *machine, char *why,
                               size_t why_bytes) OCTO_MUST_USE;

/* octo_claim_drop: the directory became no node's after all. */
void octo_claim_drop(const char *path);

#endif
