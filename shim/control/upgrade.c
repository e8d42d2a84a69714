/* Sends the command `upgrade`. */
#include "shim/control/socket.h"
#include "shim/shim.h"
#include "shim/system/error_text.h"

#include <stdio.h>

#define UPGRADE_MS 250000u /* This exceeds four times the longest election timeout. */

enum octo_err octo_shim_upgrade(const char *directory, uint32_t *version, char *why,
                                size_t why_bytes)
{
    const struct octo_complaint complaint = {directory, why, why_bytes};
    char text[2 * OCTO_SHIM_WHY_BYTES];
    struct octo_buffer answer = {.bytes = (uint8_t *)text, .capacity = sizeof text};
    char refusal[512];
    int code;

    *version = 0;
    const enum octo_err err = octo_admin_ask(directory, "upgrade", OCTO_SHIM_FORWARD, UPGRADE_MS,
                                             &answer, why, why_bytes);
    if (err != OCTO_ERR_OK || sscanf(text, "{\"machine_version\":%u}", version) == 1)
        return err;
    if (sscanf(text, "{\"leader\":%*u,\"code\":%d,\"error\":\"%511[^\"]", &code, refusal) != 2)
        return octo_complain(&complaint, OCTO_ERR_OLD_RELEASE,
                             "this node or the leader runs a release that reports no version");
    return octo_complain(&complaint, (enum octo_err)code, refusal);
}
