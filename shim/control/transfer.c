/* Sends the commands `transfer` and `campaign`. */
#include "shim/control/socket.h"
#include "shim/system/error_text.h"
#include "shim/shim.h"

#include <stdio.h>

#define TRANSFER_MS 150000u /* twice the longest election timeout, plus a margin */

static enum octo_err ask(const char *directory, const char *request, octo_node_id to,
                         uint32_t flags, octo_node_id *leader, char *why, size_t why_bytes)
{
    const struct octo_complaint complaint = {directory, why, why_bytes};
    uint8_t bytes[512];
    struct octo_buffer answer = {.bytes = bytes, .capacity = sizeof bytes - 1};
    char refusal[256];
    int code = 0;

    *leader = 0;
    const enum octo_err err =
        octo_admin_ask(directory, request, flags, TRANSFER_MS, &answer, why, why_bytes);
    if (err != OCTO_ERR_OK)
        return err;
    const char *text = (const char *)bytes;
    if (sscanf(text, "{\"leader\":%u,\"code\":%d,\"error\":\"%255[^\"]", leader, &code, refusal) ==
        3) {
        if (code == OCTO_ERR_RANGE)
            *leader = to;
        if (code == OCTO_ERR_NOT_FOUND)
            (void)snprintf(refusal, sizeof refusal, "the cluster has no node %u", to);
        return octo_complain(&complaint, (enum octo_err)code, refusal);
    }
    if (sscanf(text, "{\"leader\":%u}", leader) == 1)
        return OCTO_ERR_OK;
    if (sscanf(text, "{\"error\":\"%255[^\"]", refusal) != 1)
        return octo_complain(&complaint, OCTO_ERR_MALFORMED, "the node's answer is invalid");
    return octo_complain(&complaint, OCTO_ERR_NOT_READY, refusal);
}

enum octo_err octo_shim_transfer_with(const char *directory, octo_node_id to, uint32_t flags,
                                      octo_node_id *leader, char *why, size_t why_bytes)
{
    char request[32];

    (void)snprintf(request, sizeof request, "transfer %u", to);
    return ask(directory, request, to, flags, leader, why, why_bytes);
}

enum octo_err octo_shim_transfer(const char *directory, octo_node_id to, octo_node_id *leader,
                                 char *why, size_t why_bytes)
{
    return octo_shim_transfer_with(directory, to, 0, leader, why, why_bytes);
}

enum octo_err octo_shim_campaign(const char *directory, octo_node_id *leader, char *why,
                                 size_t why_bytes)
{
    return ask(directory, "campaign", 0, 0, leader, why, why_bytes);
}
