/* Sends the commands that change the members. */
#include "shim/control/socket.h"
#include "shim/system/error_text.h"

#include <stdio.h>

#define CHANGE_MS 60000u /* the wait for the commit, which needs a majority */

static enum octo_err ask(const struct octo_complaint *complaint,
                         const struct octo_admin_change *change, uint32_t flags, octo_node_id *last)
{
    char request[OCTO_ADMIN_REQUEST_BYTES];
    char text[2 * OCTO_SHIM_WHY_BYTES];
    struct octo_buffer answer = {.bytes = (uint8_t *)text, .capacity = sizeof text};
    char said[512];
    octo_node_id leader;
    int code;
    enum octo_err err;
    const char *wrong = octo_admin_change_check(change, &err);

    *last = 0;
    if (wrong != NULL && err == OCTO_ERR_RANGE) {
        (void)snprintf(complaint->why, complaint->why_bytes, "%s", wrong);
        return err;
    }
    if (wrong != NULL)
        return octo_complain(complaint, err, wrong);
    octo_admin_change_write(change, request);
    err = octo_admin_ask(complaint->about, request, change->local ? 0 : flags, CHANGE_MS, &answer,
                         complaint->why, complaint->why_bytes);
    if (err != OCTO_ERR_OK)
        return err;
    if (octo_admin_change_done(text, last)) {
        (void)snprintf(complaint->why, complaint->why_bytes, "%s", "");
        return OCTO_ERR_OK;
    }
    if (sscanf(text, "{\"leader\":%u,\"code\":%d,\"error\":\"%511[^\"]", &leader, &code, said) != 3)
        return octo_complain(complaint, OCTO_ERR_OLD_RELEASE,
                             "the node does not know that request: upgrade it");
    octo_admin_change_reword((enum octo_err)code, leader, said, sizeof said);
    return octo_complain(complaint, (enum octo_err)code, said);
}

enum octo_err octo_shim_add_with(const char *directory, const struct octo_shim_node *node,
                                 uint32_t flags, octo_node_id *id, char *why, size_t why_bytes)
{
    const struct octo_admin_change change = {.kind = OCTO_MEMBERS_ADD, .node = *node};

    return ask(&(struct octo_complaint){directory, why, why_bytes}, &change, flags, id);
}

enum octo_err octo_shim_add(const char *directory, const struct octo_shim_node *node,
                            octo_node_id *id, char *why, size_t why_bytes)
{
    return octo_shim_add_with(directory, node, 0, id, why, why_bytes);
}

enum octo_err octo_shim_move(const char *directory, const struct octo_shim_node *node,
                             uint32_t flags, char *why, size_t why_bytes)
{
    const struct octo_admin_change change = {OCTO_MEMBERS_MOVE, *node,
                                             .force = (flags & OCTO_SHIM_FORCE) != 0,
                                             .local = (flags & OCTO_SHIM_LOCAL) != 0};
    octo_node_id last;

    return ask(&(struct octo_complaint){directory, why, why_bytes}, &change, flags, &last);
}

enum octo_err octo_shim_change(const char *directory, enum octo_members_change_kind kind,
                               octo_node_id id, char *why, size_t why_bytes)
{
    return octo_shim_change_with(directory, kind, id, 0, why, why_bytes);
}

enum octo_err octo_shim_change_with(const char *directory, enum octo_members_change_kind kind,
                                    octo_node_id id, uint32_t flags, char *why, size_t why_bytes)
{
    const struct octo_complaint complaint = {directory, why, why_bytes};
    const struct octo_admin_change change = {
        kind, {.id = id}, .force = (flags & OCTO_SHIM_FORCE) != 0};
    octo_node_id last;

    if (kind < OCTO_MEMBERS_PROMOTE || kind > OCTO_MEMBERS_REMOVE)
        return octo_complain(&complaint, OCTO_ERR_RANGE,
                             "a member is promoted, demoted or removed");
    return ask(&complaint, &change, flags, &last);
}
