#include "shim/roster.h"
#include "shim/address.h"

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

/* ---- The roster ------------------------------------------------------------------------------ */

static bool same_key(const struct octo_shim_node *a, const struct octo_shim_node *b)
{
    return memcmp(a->public_key, b->public_key, OCTO_SHIM_KEY_BYTES) == 0;
}

octo_node_id octo_roster_twin(const struct octo_roster *roster, uint32_t among,
                              const struct octo_shim_node *node)
{
    for (octo_node_id id = 1; id <= OCTO_NODES_MAX; id++) {
        const struct octo_shim_node *other = &roster->nodes[id - 1];
        if ((among & roster->present & octo_members_bit(id)) != 0 &&
            (same_key(other, node) || strcmp(other->address, node->address) == 0))
            return id;
    }
    return 0;
}

/* A machine may come back under a new number, with the key that it had. Whoever has
 * not heard yet that the old number is gone knows it by that. */
static void present_find(struct octo_roster *roster)
{
    const uint32_t known =
        (roster->configured | roster->introduced | roster->logged) & ~roster->gone;

    roster->present = octo_members_bit(roster->self);
    for (octo_node_id id = OCTO_NODES_MAX; id >= 1; id--) {
        bool stays = (known & octo_members_bit(id)) != 0;
        for (octo_node_id other = 1; stays && other <= OCTO_NODES_MAX; other++)
            stays = !octo_roster_has(roster, other) ||
                    !same_key(&roster->nodes[other - 1], &roster->nodes[id - 1]);
        if (stays)
            roster->present |= octo_members_bit(id);
    }
}

/* Takes what `members` says of `wanted`, where no better source has; of whom it has said it. */
static uint32_t take(struct octo_roster *roster, const struct octo_members *members,
                     uint32_t wanted)
{
    uint32_t taken = 0;

    wanted &= ~(roster->configured | roster->introduced);
    for (octo_node_id id = 1; id <= OCTO_NODES_MAX; id++) {
        if ((wanted & octo_members_bit(id)) == 0)
            continue;
        roster->logged &= ~octo_members_bit(id);
        if (!octo_about_decode(&members->items[id - 1], &roster->nodes[id - 1],
                               roster->texts[id - 1]))
            continue;
        roster->nodes[id - 1].id = id;
        taken |= octo_members_bit(id);
    }
    return taken;
}

void octo_roster_init(struct octo_roster *roster, const struct octo_shim_options *options)
{
    *roster = (struct octo_roster){.self = options->node_id};
    for (uint32_t i = 0; i < options->node_count; i++) {
        roster->nodes[options->nodes[i].id - 1] = options->nodes[i];
        roster->configured |= octo_members_bit(options->nodes[i].id);
    }
    roster->present = roster->configured;
}

/* Who is being removed stays until that is committed; whose entry was truncated goes. */
void octo_roster_log(struct octo_roster *roster, const struct octo_members *members)
{
    const uint32_t taken = take(roster, members, octo_members_all(members));

    roster->logged = (roster->logged & members->used) | taken;
    present_find(roster);
}

void octo_roster_introduce(struct octo_roster *roster, const struct octo_members *members)
{
    const uint32_t taken = take(roster, members, octo_members_voting(members));

    roster->introduced |= taken;
    present_find(roster);
}

void octo_roster_remove(struct octo_roster *roster, uint32_t nodes)
{
    roster->gone |= nodes;
    present_find(roster);
}
