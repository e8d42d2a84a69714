/* Snapshots and backups of nodes, running or not. */
#include "shim/backup/backup.h"
#include "shim/system/error_text.h"
#include "shim/backup/offline.h"

#include <stdio.h>

#define PATH_BYTES     4096u
#define SNAPSHOT_MS    600000u /* until a node has taken one: it may be busy with another */
#define SCRATCH_SUFFIX ".node"

enum octo_err octo_shim_snapshot(const char *directory, octo_index *index, char *why,
                                 size_t why_bytes)
{
    const struct octo_complaint complaint = {directory, why, why_bytes};
    uint8_t bytes[512];
    struct octo_buffer answer = {.bytes = bytes, .capacity = sizeof bytes - 1};
    unsigned long long taken;
    char refusal[256];
    const enum octo_err err =
        octo_shim_ask(directory, "snapshot", SNAPSHOT_MS, &answer, why, why_bytes);

    if (err != OCTO_ERR_OK)
        return err;
    if (sscanf((const char *)bytes, "{\"snapshot\":%llu}", &taken) == 1) {
        *index = taken;
        return OCTO_ERR_OK;
    }
    if (sscanf((const char *)bytes, "{\"error\":\"%255[^\"]", refusal) != 1)
        return octo_complain(&complaint, OCTO_ERR_MALFORMED, "the node's answer makes no sense");
    return octo_complain(&complaint, OCTO_ERR_NOT_READY, refusal);
}

enum octo_err octo_shim_backup(const char *directory, const char *file,
                               struct octo_shim_backup *told, char *why, size_t why_bytes)
{
    char scratch[PATH_BYTES];
    octo_index index = 0;
    octo_node_id voters[OCTO_NODES_MAX] = {0};
    enum octo_err err = octo_shim_snapshot(directory, &index, why, why_bytes);

    if (err == OCTO_ERR_OK)
        return octo_backup_write(directory, index, file, told, why, why_bytes);
    if (err == OCTO_ERR_NOT_READY) {
        const size_t size = strlen(why);
        (void)snprintf(why + size, why_bytes - size,
                       ". Once it is stopped, the node gives all that its log holds");
    }
    if (err != OCTO_ERR_NOT_FOUND)
        return err;
    /* Beside the file: there has to be room for the one as for the other. */
    (void)snprintf(scratch, sizeof scratch, "%s" SCRATCH_SUFFIX, file);
    octo_offline_remove(scratch); /* of a command that was killed */
    err = octo_offline_state(directory, scratch, &index, voters, why, why_bytes);
    if (err != OCTO_ERR_OK)
        return err;
    err = octo_backup_write(scratch, index, file, told, why, why_bytes);
    memcpy(told->voters, voters, sizeof voters);
    octo_offline_remove(scratch);
    return err;
}
