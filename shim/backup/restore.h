/* Nodes that were made from a backup, and whose cluster they are. Private to shim/. */
#ifndef OCTO_SHIM_BACKUP_RESTORE_H
#define OCTO_SHIM_BACKUP_RESTORE_H

#include "kernel/kernel.h"

/* octo_restored_cluster is the identity of the cluster that the settings call `cluster_id`, made
 * from the backup of that name: no cluster's that was formatted, and no other backup's. */
uint64_t octo_restored_cluster(uint64_t cluster_id, uint64_t backup);

/* octo_cluster_of is the identity that a node has whose settings say cluster_id: that number, or
 * what its directory has if that was restored under it. */
uint64_t octo_cluster_of(const char *directory, uint64_t cluster_id);

/* octo_restore_ended: whether no restore was interrupted in the directory. A node must not start on
 * what one has left: the next restore removes that. */
bool octo_restore_ended(const char *directory, char *why, size_t why_bytes) OCTO_MUST_USE;

#endif
