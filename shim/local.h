/* This header sets up a whole cluster on the local host, for trying out and testing a service. The
 * nodes may run in separate processes or in one.
 *
 *     struct octo_shim_local local = {.folder = "data", .port = 7301};
 *     node.node_id = 1;               ...nodes 2 and 3 do the same...
 *     node.node_count = 3;
 *     if (octo_shim_local(&local, &node, why, sizeof why) == OCTO_ERR_OK)
 *         ...octo_service_start(&node, ...
 */
#ifndef OCTO_SHIM_LOCAL_H
#define OCTO_SHIM_LOCAL_H

#include "shim/node.h"

OCTO_C_BEGIN

#define OCTO_SHIM_LOCAL_PATH 1024u

struct octo_shim_local {
    /* This folder holds the directories and keys of all nodes. The first node to start creates
     * it. */
    const char *folder;
    /* Node 1 listens on this loopback port, and the other nodes on the following ones. */
    uint16_t port;

    /* octo_shim_local fills these buffers, and the options then point into them. */
    struct octo_shim_node nodes[OCTO_NODES_MAX];
    char addresses[OCTO_NODES_MAX][24];
    char directory[OCTO_SHIM_LOCAL_PATH], key_file[OCTO_SHIM_LOCAL_PATH];
};

/* octo_shim_local sets cluster_id, nodes, directory, key_file and allow_tmpfs in `options`. The
 * caller sets all other options first. The function formats the directories of all nodes when it
 * creates the folder, and never afterwards, so a new cluster needs a new folder. *local must stay
 * valid as long as the options are in use.
 *
 * It returns RANGE if the options are invalid or the folder's name is too long. The other errors
 * are those of octo_shim_key and octo_shim_format. `why` describes the error.
 */
enum octo_err octo_shim_local(struct octo_shim_local *local, struct octo_shim_options *options,
                              char *why, size_t why_bytes) OCTO_MUST_USE;

/* octo_shim_local_restore is octo_shim_local for a new cluster whose nodes are all restored from
 * the backup `file`. It also returns IDENTITY if the folder has a cluster already, and the errors
 * of octo_shim_restore, after which the folder must be removed. */
enum octo_err octo_shim_local_restore(struct octo_shim_local *local,
                                      struct octo_shim_options *options, const char *file,
                                      char *why, size_t why_bytes) OCTO_MUST_USE;

OCTO_C_END

#endif
