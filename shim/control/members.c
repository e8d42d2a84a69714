/* Sends the commands that change the members. */
#include "shim/control/socket.h"
#include "shim/system/error_text.h"
#include "server/server.h"
#include "shim/transport/transport.h"

#include <stdio.h>

#define CHANGE_MS 60000u /* the wait for the commit, which needs a majority */
#define NO_MEMBER "that node is no such member"

static enum octo_err ask(const struct octo_complaint *complaint, const char *request,
                         uint32_t flags, octo_node_id *last)
{
    char text[2 * OCTO_SHIM_WHY_BYTES];
    struct octo_buffer answer = {.bytes = (uint8_t *)text, .capacity = sizeof text};
    char refusal[512];
    octo_node_id leader;
    int code;
    const enum octo_err err = octo_admin_ask(complaint->about, request, flags, CHANGE_MS, &answer,
                                             complaint->why, complaint->why_bytes);

    if (err != OCTO_ERR_OK || sscanf(text, "{\"last\":%u}", last) == 1)
        return err;
    if (sscanf(text, "{\"leader\":%u,\"code\":%d,\"error\":\"%511[^\"]", &leader, &code, refusal) !=
        3)
        return octo_complain(complaint, OCTO_ERR_OLD_RELEASE,
                             "the node does not know that request: upgrade it");
    if (code == OCTO_ERR_NOT_LEADER && leader != 0)
        (void)snprintf(refusal, sizeof refusal, "node %u leads: send the request to it", leader);
    else if (code == OCTO_ERR_NOT_FOUND)
        (void)snprintf(refusal, sizeof refusal, NO_MEMBER);
    else if (code == OCTO_ERR_TIMED_OUT)
        (void)snprintf(refusal, sizeof refusal,
                       "the leader has changed or did not answer: the change may be done or not");
    return octo_complain(complaint, (enum octo_err)code, refusal);
}

enum octo_err octo_shim_add_with(const char *directory, const struct octo_shim_node *node,
                                 uint32_t flags, octo_node_id *id, char *why, size_t why_bytes)
{
    const struct octo_complaint complaint = {directory, why, why_bytes};
    char request[OCTO_ADMIN_REQUEST_BYTES];
    char key[OCTO_KEY_TEXT_BYTES];
    struct octo_member member;

    *id = 0;
    if (!octo_about_encode(node, &member)) {
        (void)snprintf(
            why, why_bytes,
            "a new node needs a key, and addresses that are HOST:PORT, of up to %u bytes together",
            OCTO_SHIM_ADDRESSES_MAX);
        return OCTO_ERR_RANGE;
    }
    octo_key_text(OCTO_KEY_PUBLIC, node->public_key, key);
    (void)snprintf(request, sizeof request, "add %s %.*s", key,
                   (int)(member.about_size - OCTO_SHIM_KEY_BYTES),
                   (const char *)member.about + OCTO_SHIM_KEY_BYTES);
    return ask(&complaint, request, flags, id);
}

enum octo_err octo_shim_add(const char *directory, const struct octo_shim_node *node,
                            octo_node_id *id, char *why, size_t why_bytes)
{
    return octo_shim_add_with(directory, node, 0, id, why, why_bytes);
}

enum octo_err octo_shim_move(const char *directory, const struct octo_shim_node *node,
                             uint32_t flags, char *why, size_t why_bytes)
{
    const struct octo_complaint complaint = {directory, why, why_bytes};
    const struct octo_shim_node keyed = {node->id, node->address, {1}, node->client_address};
    char request[OCTO_ADMIN_REQUEST_BYTES];
    struct octo_member member;
    octo_node_id last;

    if (!octo_about_encode(&keyed, &member) ||
        member.about_size > OCTO_SHIM_KEY_BYTES + OCTO_MOVE_ADDRESSES_MAX) {
        (void)snprintf(why, why_bytes,
                       "the addresses must be HOST:PORT, of up to %u bytes together",
                       OCTO_MOVE_ADDRESSES_MAX - 1);
        return OCTO_ERR_RANGE;
    }
    if (node->id > OCTO_NODE_ID_MAX)
        return octo_complain(&complaint, OCTO_ERR_NOT_FOUND, NO_MEMBER);
    (void)snprintf(request, sizeof request, "move %u %.*s%s", node->id,
                   (int)(member.about_size - OCTO_SHIM_KEY_BYTES),
                   (const char *)member.about + OCTO_SHIM_KEY_BYTES,
                   (flags & OCTO_SHIM_FORCE) != 0 ? " force" : "");
    return ask(&complaint, request, flags, &last);
}

static enum octo_err change(const struct octo_complaint *complaint,
                            enum octo_members_change_kind kind, octo_node_id id, uint32_t flags)
{
    static const char *const verbs[] = {[OCTO_MEMBERS_PROMOTE] = "promote",
                                        [OCTO_MEMBERS_DEMOTE] = "demote",
                                        [OCTO_MEMBERS_REMOVE] = "remove"};
    char request[OCTO_ADMIN_REQUEST_BYTES];
    octo_node_id last;

    if (kind < OCTO_MEMBERS_PROMOTE || kind > OCTO_MEMBERS_REMOVE)
        return octo_complain(complaint, OCTO_ERR_RANGE, "a member is promoted, demoted or removed");
    if (id > OCTO_NODE_ID_MAX)
        return octo_complain(complaint, OCTO_ERR_NOT_FOUND, NO_MEMBER);
    (void)snprintf(request, sizeof request, "%s %u%s", verbs[kind], id,
                   (flags & OCTO_SHIM_FORCE) != 0 ? " force" : "");
    return ask(complaint, request, flags, &last);
}

enum octo_err octo_shim_change(const char *directory, enum octo_members_change_kind kind,
                               octo_node_id id, char *why, size_t why_bytes)
{
    return change(&(struct octo_complaint){directory, why, why_bytes}, kind, id, 0);
}

enum octo_err octo_shim_change_with(const char *directory, enum octo_members_change_kind kind,
                                    octo_node_id id, uint32_t flags, char *why, size_t why_bytes)
{
    return change(&(struct octo_complaint){directory, why, why_bytes}, kind, id, flags);
}
