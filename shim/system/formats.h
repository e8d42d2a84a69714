/* The inspection of a real directory for data of a later release. Private to shim/. */
#ifndef OCTO_SHIM_SYSTEM_FORMATS_H
#define OCTO_SHIM_SYSTEM_FORMATS_H

#include "kernel/inspect/inspect.h"

/* These are the results of struct octo_inspection. */
struct octo_formats {
    struct octo_unknown_format unknown;
    uint32_t command_bytes, limit_bytes;
};

/* octo_formats_inspect reads a node's files. What it cannot read is left to the kernel, which also
 * halts on data of a later release. */
struct octo_formats octo_formats_inspect(const char *directory);

#endif
