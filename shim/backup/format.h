/* A directory becomes a node's. Private to shim/. */
#ifndef OCTO_SHIM_BACKUP_FORMAT_H
#define OCTO_SHIM_BACKUP_FORMAT_H

#include "shim/backup/core.h"

/* octo_format makes the directory of an open core its node's, and returns when that is durable; the
 * core's view is then the node's. As octo_shim_format. */
enum octo_err octo_format(struct octo_core *core, char *why, size_t why_bytes) OCTO_MUST_USE;

/* octo_format_core gives a core for options, ready for octo_core_open; the caller frees it. NULL:
 * no memory, and `why` says so. */
struct octo_core *octo_format_core(const struct octo_shim_options *options, char *why,
                                   size_t why_bytes) OCTO_MUST_USE;

#endif
