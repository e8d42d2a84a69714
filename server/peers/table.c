#include "server/peers/table.h"
#include "server/base/address.h"

#include <stdio.h>

_Static_assert(OCTO_SHIM_KEY_BYTES + OCTO_SHIM_ADDRESSES_MAX == OCTO_MEMBER_ABOUT_MAX,
               "key and addresses fill a member's about");

/* ---- What is said of a member ---------------------------------------------------------------- */

static bool address_ok(const char *text)
{
    struct octo_address address;

    return text != NULL && octo_address_parse(text, &address) == OCTO_ERR_OK && address.port != 0;
}

static bool node_ok(const struct octo_shim_node *node)
{
    static const uint8_t none[OCTO_SHIM_KEY_BYTES];

    return memcmp(node->public_key, none, sizeof none) != 0 && address_ok(node->address) &&
           (node->client_address == NULL || address_ok(node->client_address));
}

bool octo_about_encode(const struct octo_shim_node *node, struct octo_member *member)
{
    const bool both = node->client_address != NULL;
    char text[OCTO_SHIM_ADDRESSES_MAX + 1];

    member->about_size = 0;
    if (!node_ok(node))
        return false;
    const size_t size = (size_t)snprintf(text, sizeof text, "%s%s%s", node->address,
                                         both ? " " : "", both ? node->client_address : "");
    if (size >= sizeof text)
        return false;
    memcpy(member->about, node->public_key, OCTO_SHIM_KEY_BYTES);
    memcpy(member->about + OCTO_SHIM_KEY_BYTES, text, size);
    member->about_size = OCTO_SHIM_KEY_BYTES + (uint32_t)size;
    return true;
}

bool octo_about_decode(const struct octo_member *member, struct octo_shim_node *node,
                       char text[OCTO_SHIM_ADDRESSES_MAX + 1])
{
    octo_assert(member->about_size <= OCTO_MEMBER_ABOUT_MAX); /* The kernel accepts no more. */
    if (member->about_size <= OCTO_SHIM_KEY_BYTES)
        return false;
    const uint32_t size = member->about_size - OCTO_SHIM_KEY_BYTES;
    memcpy(text, member->about + OCTO_SHIM_KEY_BYTES, size);
    text[size] = '\0';
    if (strlen(text) != size)
        return false;
    char *space = strchr(text, ' ');
    if (space != NULL)
        *space++ = '\0';
    *node = (struct octo_shim_node){.address = text, .client_address = space};
    memcpy(node->public_key, member->about, OCTO_SHIM_KEY_BYTES);
    return node_ok(node);
}

/* ---- The peer table -------------------------------------------------------------------------- */

static bool same_key(const struct octo_shim_node *a, const struct octo_shim_node *b)
{
    return memcmp(a->public_key, b->public_key, OCTO_SHIM_KEY_BYTES) == 0;
}

octo_node_id octo_peer_table_duplicate(const struct octo_peer_table *peer_table, uint32_t among,
                                       const struct octo_shim_node *node)
{
    for (uint32_t slot = 1; slot <= OCTO_NODES_MAX; slot++) {
        const struct octo_shim_node *other = &peer_table->nodes[slot - 1];
        if ((among & peer_table->present & octo_members_bit(slot)) != 0 &&
            (same_key(other, node) || strcmp(other->address, node->address) == 0))
            return other->id;
    }
    return 0;
}

static bool known(const struct octo_peer_table *peer_table, uint32_t slot)
{
    const uint32_t named = peer_table->configured | peer_table->introduced | peer_table->logged;

    return peer_table->nodes[slot - 1].id == peer_table->self ||
           ((named & octo_members_bit(slot)) != 0 &&
            peer_table->nodes[slot - 1].id > peer_table->gone[slot - 1]);
}

/* A host may rejoin under a new ID with its old key. A node that has not yet learned of the old
 * ID's removal infers it from the key. */
static bool superseded(const struct octo_peer_table *peer_table, const struct octo_shim_node *node)
{
    for (uint32_t slot = 1; node->id != peer_table->self && slot <= OCTO_NODES_MAX; slot++) {
        const struct octo_shim_node *other = &peer_table->nodes[slot - 1];
        if (known(peer_table, slot) && same_key(other, node) &&
            (other->id == peer_table->self || other->id > node->id))
            return true;
    }
    return false;
}

static void present_find(struct octo_peer_table *peer_table)
{
    peer_table->present = 0;
    for (uint32_t slot = 1; slot <= OCTO_NODES_MAX; slot++) {
        if (known(peer_table, slot) && !superseded(peer_table, &peer_table->nodes[slot - 1]))
            peer_table->present |= octo_members_bit(slot);
    }
}

/* Copies the details of the `wanted` slots from `members`, unless a source of higher precedence has
 * supplied them. Returns the slots that got valid details. */
static uint32_t take(struct octo_peer_table *peer_table, const struct octo_members *members,
                     uint32_t wanted)
{
    uint32_t taken = 0;

    wanted &= ~octo_members_bit(octo_slot(peer_table->self));
    for (uint32_t slot = 1; slot <= OCTO_NODES_MAX; slot++) {
        const struct octo_member *member = &members->items[slot - 1];
        struct octo_shim_node *node = &peer_table->nodes[slot - 1];
        const uint32_t bit = octo_members_bit(slot);
        const bool better = ((peer_table->configured | peer_table->introduced) & bit) != 0;
        if ((wanted & bit) == 0 || (better && node->id >= member->id))
            continue;
        /* The membership that a restore begins with has no addresses, and erases none. */
        if (member->id == node->id && member->about_size == 0)
            continue;
        peer_table->configured &= ~bit;
        peer_table->introduced &= ~bit;
        peer_table->logged &= ~bit;
        if (octo_about_decode(member, node, peer_table->texts[slot - 1]))
            taken |= bit;
        node->id = member->id;
    }
    return taken;
}

void octo_peer_table_init(struct octo_peer_table *peer_table,
                          const struct octo_shim_options *options)
{
    *peer_table = (struct octo_peer_table){.self = options->node_id};
    for (uint32_t i = 0; i < options->node_count; i++) {
        const uint32_t slot = octo_slot(options->nodes[i].id);
        peer_table->nodes[slot - 1] = options->nodes[i];
        peer_table->configured |= octo_members_bit(slot);
    }
    peer_table->present = peer_table->configured;
}

/* A node that is being removed stays until its removal is committed. A node whose entry was
 * truncated is dropped. */
void octo_peer_table_log(struct octo_peer_table *peer_table, const struct octo_members *members)
{
    const uint32_t taken = take(peer_table, members, octo_members_all(members));

    for (uint32_t slot = 1; slot <= OCTO_NODES_MAX; slot++) {
        if (peer_table->nodes[slot - 1].id > members->id_last)
            peer_table->logged &= ~octo_members_bit(slot);
    }
    peer_table->logged |= taken;
    present_find(peer_table);
}

/* The sender of an introduction may be behind this node's log. */
void octo_peer_table_introduce(struct octo_peer_table *peer_table,
                               const struct octo_members *members)
{
    uint32_t wanted = octo_members_voting(members);

    for (uint32_t slot = 1; slot <= OCTO_NODES_MAX; slot++) {
        if (members->items[slot - 1].id < octo_peer_table_at(peer_table, slot))
            wanted &= ~octo_members_bit(slot);
    }
    const uint32_t taken = take(peer_table, members, wanted);
    peer_table->introduced |= taken;
    present_find(peer_table);
}

void octo_peer_table_remove(struct octo_peer_table *peer_table, octo_node_id id)
{
    octo_assert(id != 0);
    octo_node_id *gone = &peer_table->gone[octo_slot(id) - 1];

    *gone = id > *gone ? id : *gone;
    present_find(peer_table);
}

bool octo_peer_table_rekey(struct octo_peer_table *peer_table, const struct octo_shim_node *node)
{
    if (node->id == peer_table->self || !octo_peer_table_has(peer_table, node->id))
        return false;
    for (uint32_t slot = 1; slot <= OCTO_NODES_MAX; slot++) {
        if (known(peer_table, slot) && same_key(&peer_table->nodes[slot - 1], node))
            return false;
    }
    memcpy(peer_table->nodes[octo_slot(node->id) - 1].public_key, node->public_key,
           OCTO_SHIM_KEY_BYTES);
    peer_table->configured |= octo_members_bit(octo_slot(node->id));
    present_find(peer_table);
    return true;
}
