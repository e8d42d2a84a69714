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

/* octo_shim_quic_check returns RANGE if the options select QUIC, and must not have it with this
 * version of ngtcp2, as octo_quic_library_version gives it. */
enum octo_err octo_shim_quic_check(const struct octo_shim_options *options, uint32_t ngtcp2,
                                   char *why, size_t why_bytes) OCTO_MUST_USE;

/* octo_shim_space returns options with exactly the capacity for `limits`. Nothing else is set. */
struct octo_shim_options octo_shim_space(const struct octo_limits *limits);

#define OCTO_IGNORED_BYTES 512u

/* octo_shim_ignored lists the settings that differ between the options of a running node and those
 * of a reload, and that only a restart applies. It appends their names as in octod's settings, each
 * after a comma. All of them fit in OCTO_IGNORED_BYTES. Both lists of nodes must be valid. */
void octo_shim_ignored(const struct octo_shim_options *running,
                       const struct octo_shim_options *fresh, struct octo_buffer *names);

#define OCTO_IGNORED_FIELDS_BYTES (OCTO_IGNORED_BYTES + 256u)

/* octo_shim_ignored_fields writes the fields of the log line about those settings, and returns
 * false if there are none. The Sentinel port is not among the options; its addresses may be NULL.
 */
bool octo_shim_ignored_fields(const struct octo_shim_options *running,
                              const struct octo_shim_options *fresh, const char *running_sentinel,
                              const char *fresh_sentinel, char fields[OCTO_IGNORED_FIELDS_BYTES]);

/* octo_shim_machine returns the state machine that the node replicates. */
const struct octo_machine *octo_shim_machine(const struct octo_shim_options *options);

#endif
