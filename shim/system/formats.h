/* The inspection of a real directory for data of a later release. Private to shim/. */
#ifndef OCTO_SHIM_SYSTEM_FORMATS_H
#define OCTO_SHIM_SYSTEM_FORMATS_H

#include "kernel/inspect/inspect.h"

/* octo_formats_inspect reads a node's files and fills *unknown. It verifies log records of up to
 * record_bytes_max. What it cannot read is left to the kernel, which also halts on such data. */
void octo_formats_inspect(const char *directory, uint32_t record_bytes_max,
                          struct octo_unknown_format *unknown);

#endif
