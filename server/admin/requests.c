#include "server/admin/requests.h"
#include "server/base/address.h"
#include "server/peers/about.h"
#include "server/transport/transport.h"

#include <stdio.h>

static_assert(OCTO_SHIM_ADDRESSES_MAX == 96 && OCTO_MOVE_ADDRESSES_MAX == 81,
              "the texts below name these limits");

static const char *addresses_check(const struct octo_admin_change *change)
{
    const bool adds = change->kind == OCTO_MEMBERS_ADD;
    struct octo_shim_node node = change->node;
    struct octo_member member;

    if (!adds)
        node.public_key[0] = 1;
    const bool valid = octo_about_encode(&node, &member);
    if (adds && !valid)
        return "a new node needs a key, and addresses that are HOST:PORT, of up to 96 bytes "
               "together";
    if (!adds && (!valid || member.about_size > OCTO_SHIM_KEY_BYTES + OCTO_MOVE_ADDRESSES_MAX))
        return "the addresses must be HOST:PORT, of up to 80 bytes together";
    if (octo_address_wildcard(node.address) || octo_address_wildcard(node.client_address))
        return "a wildcard address leads each computer to itself: give the address at which the "
               "others reach the node";
    if (change->local && node.client_address != NULL)
        return "a local move changes only the address for nodes: leave out the one for clients";
    return NULL;
}

const char *octo_admin_change_check(const struct octo_admin_change *change, enum octo_err *err)
{
    const bool adds = change->kind == OCTO_MEMBERS_ADD;
    const char *why = adds || change->kind == OCTO_MEMBERS_MOVE ? addresses_check(change) : NULL;

    *err = why != NULL ? OCTO_ERR_RANGE : OCTO_ERR_NOT_FOUND;
    return why != NULL || adds || change->node.id <= OCTO_NODE_ID_MAX ? why : OCTO_ADMIN_NO_MEMBER;
}

void octo_admin_change_write(const struct octo_admin_change *change,
                             char line[OCTO_ADMIN_REQUEST_BYTES])
{
    static const char *const verbs[] = {[OCTO_MEMBERS_ADD] = "add",
                                        [OCTO_MEMBERS_PROMOTE] = "promote",
                                        [OCTO_MEMBERS_DEMOTE] = "demote",
                                        [OCTO_MEMBERS_REMOVE] = "remove",
                                        [OCTO_MEMBERS_MOVE] = "move"};
    const struct octo_shim_node *node = &change->node;
    const bool adds = change->kind == OCTO_MEMBERS_ADD;
    char subject[OCTO_KEY_TEXT_BYTES];

    octo_assert(verbs[change->kind] != NULL);
    if (adds)
        octo_key_text(OCTO_KEY_PUBLIC, node->public_key, subject);
    else
        (void)snprintf(subject, sizeof subject, "%u", node->id);
    (void)snprintf(line, OCTO_ADMIN_REQUEST_BYTES, "%s %s%s%s%s%s%s",
                   change->local ? "dial" : verbs[change->kind], subject,
                   node->address != NULL ? " " : "", node->address != NULL ? node->address : "",
                   node->client_address != NULL ? " " : "",
                   node->client_address != NULL ? node->client_address : "",
                   change->force && !adds && !change->local ? " force" : "");
}

bool octo_admin_change_polls(const struct octo_admin_change *change)
{
    return (change->kind == OCTO_MEMBERS_DEMOTE || change->kind == OCTO_MEMBERS_REMOVE) &&
           !change->force;
}

/* Returns what follows a prefix, or NULL if the text begins otherwise. */
static const char *after(const char *text, const char *prefix)
{
    return strncmp(text, prefix, strlen(prefix)) == 0 ? text + strlen(prefix) : NULL;
}

bool octo_admin_change_done(const char *answer, octo_node_id *last)
{
    const char *at = after(answer, "{\"last\":");

    if (at == NULL)
        return false;
    for (*last = 0; *at >= '0' && *at <= '9'; at++)
        *last = *last * 10 + (octo_node_id)(*at - '0');
    return true;
}

void octo_admin_change_reword(enum octo_err code, octo_node_id leader, char *text, size_t size)
{
    if (code == OCTO_ERR_NOT_LEADER && leader != 0)
        (void)snprintf(text, size, "node %u leads: send the request to it", leader);
    else if (code == OCTO_ERR_NOT_FOUND)
        (void)snprintf(text, size, OCTO_ADMIN_NO_MEMBER);
    else if (code == OCTO_ERR_TIMED_OUT)
        (void)snprintf(text, size,
                       "the leader has changed or did not answer: the change may be done or not");
}
