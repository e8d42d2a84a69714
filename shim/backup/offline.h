/* The state of a node that does not run, and perhaps never will again. Private to shim/. */
#ifndef OCTO_SHIM_BACKUP_OFFLINE_H
#define OCTO_SHIM_BACKUP_OFFLINE_H

#include "shim/shim.h"

/* octo_offline_state makes a copy of a node's directory in the new directory `scratch`, and there a
 * snapshot of all that its log holds: also of what was on its way and nobody was told of. *index:
 * of the last entry in it; voters: as in struct octo_shim_backup. The node's own directory stays
 * as it is, and nobody can start a node there meanwhile. UNFORMATTED: no node's; LOCKED: a node
 * runs; DAMAGED: the node has lost entries that only others have; else as octo_core_open, or what a
 * start of the node would halt with. */
enum octo_err octo_offline_state(const char *directory, const char *scratch, octo_index *index,
                                 octo_node_id voters[OCTO_NODES_MAX], char *why,
                                 size_t why_bytes) OCTO_MUST_USE;

/* octo_offline_remove removes the scratch directory; no other. */
void octo_offline_remove(const char *scratch);

#endif
