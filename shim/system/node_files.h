/* The files of a node's disk, for who copies or removes them while no node runs on them, or reads
 * what never changes. Directories are open ones. Private to shim/.
 */
#ifndef OCTO_SHIM_SYSTEM_NODE_FILES_H
#define OCTO_SHIM_SYSTEM_NODE_FILES_H

#include "kernel/kernel.h"

/* octo_is_node_file: whether a file of that name in a node's directory is its disk's. */
bool octo_is_node_file(const char *name);

/* octo_node_files counts them, and removes them if `remove`. */
uint32_t octo_node_files(int directory, bool remove);

/* What a directory says of its owner, believed without its checksum: a node verifies that. */
struct octo_owner {
    uint64_t cluster;
    octo_node_id node;
    uint32_t nodes; /* voters in the cluster */
    struct octo_limits limits;
};

/* octo_node_owner reads the identity; false: there is none that makes sense. */
bool octo_node_owner(int directory, struct octo_owner *owner) OCTO_MUST_USE;

/* octo_file_copy copies from where one file stands to where the other does, up to the end; false:
 * errno says why. */
bool octo_file_copy(int from, int to) OCTO_MUST_USE;

#endif
