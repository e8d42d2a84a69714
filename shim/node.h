/* This header configures a real node: its identity, its addresses, its capacity and its data
 * directory. The options are in server/options.h. */
#ifndef OCTO_SHIM_NODE_H
#define OCTO_SHIM_NODE_H

#include "server/options.h"

OCTO_C_BEGIN

/* octo_shim_format initializes the directory for this node, and returns when the result is durable.
 * The parent directory must exist. Format each node explicitly and only once: a node that has lost
 * its directory has forgotten its votes and must not rejoin under the same ID. `why` describes the
 * error, which is one of the following:
 * - RANGE: the options are invalid, or the directory would be in memory without allow_tmpfs.
 * - IDENTITY: the directory already belongs to a node.
 * - LOCKED: the directory is in use.
 * - Any other error comes from octo_posixdisk_open, or is the reason for which the kernel
 *   halted. */
enum octo_err octo_shim_format(const struct octo_shim_options *options, char *why,
                               size_t why_bytes) OCTO_MUST_USE;

/* octo_shim_key returns the public key for the private key in key_file, as needed for public_key in
 * struct octo_shim_node. If the file does not exist, the function generates a key, creates the
 * file, and writes the public key to key_file.pub for use on the other hosts. It returns RANGE if
 * the file holds no key or is readable by other users, and IO for a system error. `why` describes
 * the error. */
enum octo_err octo_shim_key(const char *key_file, uint8_t public_key[OCTO_SHIM_KEY_BYTES],
                            char *why, size_t why_bytes) OCTO_MUST_USE;

OCTO_C_END

#endif
