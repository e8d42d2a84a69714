/* The founding members and the identity of a new cluster. Private to server/backup/. */
#ifndef OCTO_SERVER_BACKUP_FOUNDERS_H
#define OCTO_SERVER_BACKUP_FOUNDERS_H

#include "server/backup/backup_file.h"

struct octo_founders {
    enum octo_founders_source source;
    struct octo_members members;
    /* If this is set, the first snapshot holds the members. Otherwise they are the nodes 1 .. n,
     * and the identity file holds n. */
    bool in_snapshot;
    uint64_t cluster; /* This is the identity of the new cluster. */
};

/* octo_founders_listed returns RANGE unless the options list the nodes 1 .. node_count. */
enum octo_err octo_founders_listed(const struct octo_storage *storage,
                                   const struct octo_shim_options *options) OCTO_MUST_USE;

/* octo_founders_choose decides who founds a restored cluster. It returns RANGE if this node cannot
 * be one of them. Both functions describe their errors. */
enum octo_err octo_founders_choose(const struct octo_storage *storage,
                                   const struct octo_restore_request *request,
                                   const struct octo_backup_file *backup,
                                   struct octo_founders *founders) OCTO_MUST_USE;

#endif
