#include "shim/local.h"
#include "shim/shim.h"
#include "shim/system/error_text.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#define CLUSTER 0x6c6f63616cull /* arbitrary, because keys keep clusters apart */
#define MADE    "made"          /* this file exists once all nodes are initialized */

/* Sets the paths for one node. All nodes use the same buffers. */
static void paths_of(struct octo_shim_local *local, struct octo_shim_options *options,
                     octo_node_id node)
{
    (void)snprintf(local->directory, sizeof local->directory, "%s/%u", local->folder, node);
    (void)snprintf(local->key_file, sizeof local->key_file, "%s/key%u", local->folder, node);
    options->node_id = node;
    options->directory = local->directory;
    options->key_file = local->key_file;
}

static enum octo_err keys_fill(struct octo_shim_local *local, struct octo_shim_options *options,
                               char *why, size_t why_bytes)
{
    enum octo_err err = OCTO_ERR_OK;

    for (uint32_t i = 0; i < options->node_count && err == OCTO_ERR_OK; i++) {
        paths_of(local, options, i + 1);
        err = octo_shim_key(local->key_file, local->nodes[i].public_key, why, why_bytes);
    }
    return err;
}

/* An existing node directory was left by a process that was killed during this step. */
static enum octo_err directories_make(struct octo_shim_local *local,
                                      struct octo_shim_options *options, char *why,
                                      size_t why_bytes)
{
    enum octo_err err = OCTO_ERR_OK;

    for (uint32_t i = 0; i < options->node_count && err == OCTO_ERR_OK; i++) {
        paths_of(local, options, i + 1);
        err = octo_shim_format(options, why, why_bytes);
        if (err == OCTO_ERR_IDENTITY)
            err = OCTO_ERR_OK;
    }
    return err;
}

/* The mark comes first, so that no later start makes empty nodes beside restored ones. */
static enum octo_err directories_restore(struct octo_shim_local *local,
                                         struct octo_shim_options *options, int folder,
                                         const char *file, char *why, size_t why_bytes)
{
    const struct octo_complaint complaint = {local->folder, why, why_bytes};
    const int made = openat(folder, MADE, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    octo_node_id founders[OCTO_NODES_MAX];
    struct octo_shim_backup told;
    enum octo_err err = OCTO_ERR_OK;

    if (made < 0 && errno == EEXIST)
        return octo_complain(&complaint, OCTO_ERR_IDENTITY,
                             "it has a cluster already: move it away");
    if (made < 0)
        return octo_complain_system(&complaint);
    close(made);
    for (uint32_t i = 0; i < OCTO_NODES_MAX; i++)
        founders[i] = i + 1;
    for (uint32_t i = 0; i < options->node_count && err == OCTO_ERR_OK; i++) {
        paths_of(local, options, i + 1);
        err = octo_shim_restore_founders(options, file, founders, options->node_count, &told, why,
                                         why_bytes);
    }
    return err;
}

/* The caller holds the folder's lock, because processes may start at the same time. */
static enum octo_err fill(struct octo_shim_local *local, struct octo_shim_options *options,
                          int folder, const char *file, char *why, size_t why_bytes)
{
    const struct octo_complaint complaint = {local->folder, why, why_bytes};
    const octo_node_id node = options->node_id;
    enum octo_err err = keys_fill(local, options, why, why_bytes);

    if (err == OCTO_ERR_OK && file != NULL) {
        err = directories_restore(local, options, folder, file, why, why_bytes);
    } else if (err == OCTO_ERR_OK && faccessat(folder, MADE, F_OK, 0) != 0) {
        err = directories_make(local, options, why, why_bytes);
        const int made =
            err == OCTO_ERR_OK ? openat(folder, MADE, O_WRONLY | O_CREAT | O_CLOEXEC, 0600) : -1;
        if (made >= 0)
            close(made);
        else if (err == OCTO_ERR_OK)
            err = octo_complain_system(&complaint);
    }
    paths_of(local, options, node);
    return err == OCTO_ERR_OK ? octo_shim_check(options, why, why_bytes) : err;
}

enum octo_err octo_shim_local(struct octo_shim_local *local, struct octo_shim_options *options,
                              char *why, size_t why_bytes)
{
    return octo_shim_local_restore(local, options, NULL, why, why_bytes);
}

enum octo_err octo_shim_local_restore(struct octo_shim_local *local,
                                      struct octo_shim_options *options, const char *file,
                                      char *why, size_t why_bytes)
{
    const struct octo_complaint complaint = {local->folder == NULL ? "folder" : local->folder, why,
                                             why_bytes};

    if (local->folder == NULL || strlen(local->folder) + 16 > OCTO_SHIM_LOCAL_PATH)
        return octo_complain(&complaint, OCTO_ERR_RANGE, "needed, and not that long");
    if (options->node_id == 0 || options->node_id > options->node_count ||
        options->node_count > OCTO_NODES_MAX || local->port == 0 ||
        local->port + options->node_count > 65536)
        return octo_complain(&complaint, OCTO_ERR_RANGE,
                             "node-id is 1 .. node-count, which is at most 15; port is needed");
    for (uint32_t i = 0; i < options->node_count; i++) {
        (void)snprintf(local->addresses[i], sizeof local->addresses[i], "127.0.0.1:%u",
                       local->port + i);
        local->nodes[i] = (struct octo_shim_node){.id = i + 1, .address = local->addresses[i]};
    }
    options->cluster_id = CLUSTER;
    options->nodes = local->nodes;
    options->allow_tmpfs = true;
    if (mkdir(local->folder, 0700) != 0 && errno != EEXIST)
        return octo_complain_system(&complaint);
    const int folder = open(local->folder, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (folder < 0 || flock(folder, LOCK_EX) != 0) {
        const enum octo_err err = octo_complain_system(&complaint);
        if (folder >= 0)
            close(folder);
        return err;
    }
    const enum octo_err err = fill(local, options, folder, file, why, why_bytes);
    close(folder);
    return err;
}
