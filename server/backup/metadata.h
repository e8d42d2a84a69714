/* This header defines the metadata of a backup. Programs include it through shim/shim.h. */
#ifndef OCTO_SERVER_BACKUP_METADATA_H
#define OCTO_SERVER_BACKUP_METADATA_H

#include "kernel/kernel.h"

OCTO_C_BEGIN

/* A restore takes the founding members of the new cluster from one of these sources. */
enum octo_founders_source {
    /* They are the nodes that the options list, because the backup does not record its members. The
     * new cluster elects its first leader only with the node that the backup was taken from. */
    OCTO_FOUNDERS_OPTIONS = 0,
    OCTO_FOUNDERS_BACKUP = 1, /* They are the members at the backup's last entry. */
    OCTO_FOUNDERS_NAMED = 2,  /* The caller has named them. */
};

/* This is the metadata of a backup. Times are in ns since 1970. */
struct octo_shim_backup {
    uint64_t cluster;  /* The state belongs to this cluster. */
    octo_node_id node; /* The backup was taken from this node. */
    octo_index index;  /* `index` and `term` identify the last entry in the backup. */
    octo_term term;
    octo_time_ns time;  /* This is the log time at that entry, or 0 if there was none. */
    octo_time_ns taken; /* The backup was made at this time. */
    uint64_t bytes;     /* This is the size of the snapshot in the backup. */
    uint64_t restored;  /* octo_shim_restore sets this to the identity of the new cluster. */
    /* For octo_shim_backup of a stopped node, element slot - 1 is the ID of the voter in that slot,
     * or 0. All elements are 0 if the voters are unknown or were changing. */
    octo_node_id voters[OCTO_NODES_MAX];
    /* octo_shim_restore sets the remaining members. In both arrays, element slot - 1 is the ID of
     * the new cluster's member in that slot, or 0. */
    enum octo_founders_source founders_source;
    octo_node_id founding_voters[OCTO_NODES_MAX];
    octo_node_id founding_learners[OCTO_NODES_MAX];
};

#define OCTO_LOSS_UNKNOWN (UINT64_MAX / 8) /* A commit marker stores this value too. */

/* A node has lost entries that it may have acknowledged, up to this one. With OCTO_LOSS_UNKNOWN as
 * the index, they may be any entries up to the end of the term. All members are 0 for no loss. */
struct octo_loss {
    octo_node_id node;
    octo_term term;
    octo_index index;
};

/* These are the arguments and the results of octo_shim_recover_from. */
struct octo_survivors {
    const char *const *places;     /* Each is the directory of a stopped node, or a backup. */
    struct octo_shim_backup *told; /* told[i] describes places[i]. Index 0 means nothing is left. */
    uint32_t count;                /* Both arrays have this many elements. */
    bool accepts_loss;             /* The backup is written although `loss` is set. */

    uint32_t best; /* This is the index of the place that was chosen. */
    /* This is set if a directory has lost entries that no place has, and something is left. `why`
     * then describes the loss, also after a success. Unless it is accepted, the error is DAMAGED.
     */
    struct octo_loss loss;
};

OCTO_C_END

#endif
