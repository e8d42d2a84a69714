/* The request for a snapshot, which a backup of a running node begins with. */
#include "shim/shim.h"
#include "shim/system/error_text.h"

#include <stdio.h>

#define SNAPSHOT_MS 3600000u /* A busy node may have to write two snapshots of 32 GiB. */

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
        return octo_complain(&complaint, OCTO_ERR_MALFORMED, "the node's answer is invalid");
    return octo_complain(&complaint, OCTO_ERR_NOT_READY, refusal);
}
