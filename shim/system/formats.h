/* The inspection of a real directory for data of a later release. Private to shim/. */
#ifndef OCTO_SHIM_SYSTEM_FORMATS_H
#define OCTO_SHIM_SYSTEM_FORMATS_H

#include "kernel/inspect/inspect.h"

/* octo_formats_inspect reads a node's files and fills *unknown. It returns the size of the longest
 * command in the log. What it cannot read is left to the kernel, which also halts on such data. */
uint32_t octo_formats_inspect(const char *directory, struct octo_unknown_format *unknown);

#endif
