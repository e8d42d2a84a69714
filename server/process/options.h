/* Options with their defaults in place. */
#ifndef OCTO_SERVER_PROCESS_OPTIONS_H
#define OCTO_SERVER_PROCESS_OPTIONS_H

#include "server/options.h"

/* This is the highest request_bytes_max and reply_bytes_max. */
#define OCTO_REQUEST_BYTES_MOST   (16u << 20)
/* A command of the state machine may be this much longer than the client's request. */
#define OCTO_COMMAND_EXTRA_BYTES  16384u
/* A user's state machine is initialized in this much memory, on all nodes alike. */
#define OCTO_MACHINE_MEMORY_FIRST (16u << 20)

/* octo_shim_filled returns the options with defaults in place of every 0 or NULL that selects one.
 * key_file and password stay as they are. */
struct octo_shim_options octo_shim_filled(const struct octo_shim_options *options);

/* octo_shim_space returns options with exactly the capacity for `limits`. Nothing else is set. */
struct octo_shim_options octo_shim_space(const struct octo_limits *limits);

/* octo_shim_machine returns the state machine that the node replicates. */
const struct octo_machine *octo_shim_machine(const struct octo_shim_options *options);

#endif
