#include "server/peers/table.h"

#include <stdio.h>

static bool same_key(const struct octo_shim_node *a, const struct octo_shim_node *b)
{
    return memcmp(a->public_key, b->public_key, OCTO_SHIM_KEY_BYTES) == 0;
}

/* A move takes its address also from a node that knows the member under another, as the member
 * itself does until its settings change. */
static bool has_address(const struct octo_shim_node *node, const struct octo_peer_moves *moves,
                        const char *address)
{
    return (moves->hash != 0 && strcmp(moves->moved.address, address) == 0) ||
           (!moves->doubtful && strcmp(node->address, address) == 0);
}

octo_node_id octo_peer_table_duplicate(const struct octo_peer_table *peer_table, uint32_t among,
                                       const struct octo_shim_node *node)
{
    for (uint32_t slot = 1; slot <= OCTO_NODES_MAX; slot++) {
        const struct octo_shim_node *other = &peer_table->nodes[slot - 1];
        const struct octo_peer_moves *moves = &peer_table->moves[slot - 1];
        if ((among & peer_table->present & octo_members_bit(slot)) != 0 &&
            (same_key(other, node) || has_address(other, moves, node->address)))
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

/* Returns the move that counts for the node in a slot, or NULL. */
static const struct octo_member *move_of(const struct octo_peer_table *peer_table, uint32_t slot)
{
    const struct octo_peer_moves *moves = &peer_table->moves[slot - 1];
    const octo_node_id id = peer_table->nodes[slot - 1].id;

    if (id != 0 && moves->introduced.id == id &&
        (moves->logged.id != id || octo_about_later(&moves->introduced, &moves->logged)))
        return &moves->introduced;
    return id != 0 && moves->logged.id == id ? &moves->logged : NULL;
}

/* This node itself stays where its settings have put it. */
static void addresses_find(struct octo_peer_table *peer_table, uint32_t slot)
{
    struct octo_peer_moves *moves = &peer_table->moves[slot - 1];
    struct octo_shim_node *node = &peer_table->nodes[slot - 1];
    const struct octo_member *move = move_of(peer_table, slot);
    const uint64_t before = moves->hash;

    node->address = moves->address;
    node->client_address = moves->client_address;
    moves->hash = 0;
    moves->doubtful = false;
    if (move == NULL || !octo_about_decode(move, &moves->moved, moves->text))
        return;
    moves->hash = octo_hash(move->about, move->about_size, 0) | 1;
    moves->overflowed = octo_about_overflowed(move);
    peer_table->news |= moves->hash != before ? octo_members_bit(slot) : 0;
    if (node->id == peer_table->self)
        return;
    moves->doubtful = moves->listed == node->id && octo_about_restored(move) &&
                      octo_about_replaces(move, node->address) &&
                      strcmp(node->address, moves->moved.address) != 0;
    if (moves->doubtful && !moves->tries_backup)
        return;
    if (moves->listed != node->id || octo_about_replaces(move, node->address))
        node->address = moves->moved.address;
    if (moves->listed != node->id ||
        (moves->moved.client_address != NULL && octo_about_replaces(move, node->client_address)))
        node->client_address = moves->moved.client_address;
}

/* The truncation of the overruled move does not end the operator's address. */
static void given_apply(struct octo_peer_table *peer_table, uint32_t slot)
{
    struct octo_peer_moves *moves = &peer_table->moves[slot - 1];
    const struct octo_member *move = move_of(peer_table, slot);

    if (moves->given_to != peer_table->nodes[slot - 1].id ||
        (move != NULL && (moves->overruled.id == 0 || octo_about_later(move, &moves->overruled))))
        moves->given_to = 0;
    if (moves->given_to == 0)
        return;
    peer_table->nodes[slot - 1].address = moves->given;
    moves->doubtful = false;
}

static void present_find(struct octo_peer_table *peer_table)
{
    peer_table->present = 0;
    for (uint32_t slot = 1; slot <= OCTO_NODES_MAX; slot++) {
        if (known(peer_table, slot) && !superseded(peer_table, &peer_table->nodes[slot - 1]))
            peer_table->present |= octo_members_bit(slot);
        addresses_find(peer_table, slot);
        given_apply(peer_table, slot);
    }
}

static void source_note(struct octo_peer_table *peer_table, uint32_t slot)
{
    peer_table->moves[slot - 1].address = peer_table->nodes[slot - 1].address;
    peer_table->moves[slot - 1].client_address = peer_table->nodes[slot - 1].client_address;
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
        source_note(peer_table, slot);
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
        peer_table->moves[slot - 1].listed = options->nodes[i].id;
        source_note(peer_table, slot);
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
    for (uint32_t set = octo_members_all(members); set != 0; set &= set - 1) {
        const int at = __builtin_ctz(set) - 1;
        peer_table->moves[at].logged = octo_about_moved(&members->items[at])
                                           ? members->items[at]
                                           : (struct octo_member){.id = 0};
    }
    peer_table->logged |= taken;
    present_find(peer_table);
}

static void moves_introduce(struct octo_peer_table *peer_table, const struct octo_members *members)
{
    for (uint32_t slot = 1; slot <= OCTO_NODES_MAX; slot++) {
        const struct octo_member *member = &members->items[slot - 1];
        struct octo_member *introduced = &peer_table->moves[slot - 1].introduced;
        if (!octo_about_moved(member) || member->id < introduced->id ||
            (member->id == introduced->id && !octo_about_later(member, introduced)))
            continue;
        *introduced = *member;
        peer_table->unconfirmed |= octo_members_bit(slot);
    }
}

/* The details of a node may come from the same introduction as its move, so the log replaces them.
 * Both stay if the log no longer has the node, which may still lead while it is being removed. */
bool octo_peer_table_confirm(struct octo_peer_table *peer_table, octo_term term)
{
    const uint32_t before = peer_table->unconfirmed;

    for (uint32_t set = before; set != 0; set &= set - 1) {
        const uint32_t slot = (uint32_t)__builtin_ctz(set);
        struct octo_member *introduced = &peer_table->moves[slot - 1].introduced;
        if (!octo_about_precedes(introduced, term))
            continue;
        if (introduced->id == peer_table->nodes[slot - 1].id) {
            if (move_of(peer_table, slot) == introduced)
                peer_table->moves[slot - 1].logged = *introduced;
            peer_table->logged |= peer_table->introduced & octo_members_bit(slot);
            peer_table->introduced &= ~octo_members_bit(slot);
        }
        introduced->id = 0;
        peer_table->unconfirmed &= ~octo_members_bit(slot);
    }
    return peer_table->unconfirmed != before;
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
    moves_introduce(peer_table, members);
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

void octo_peer_table_give(struct octo_peer_table *peer_table, octo_node_id id, const char *address)
{
    octo_assert(id != peer_table->self);
    octo_assert(octo_peer_table_has(peer_table, id));
    struct octo_peer_moves *moves = &peer_table->moves[octo_slot(id) - 1];
    const struct octo_member *move = move_of(peer_table, octo_slot(id));

    (void)snprintf(moves->given, sizeof moves->given, "%s", address);
    moves->given_to = id;
    moves->overruled = move != NULL ? *move : (struct octo_member){.id = 0};
    present_find(peer_table);
}

bool octo_peer_table_missed(struct octo_peer_table *peer_table, octo_node_id id)
{
    struct octo_peer_moves *moves = &peer_table->moves[octo_slot(id) - 1];

    if (!moves->doubtful || moves->found)
        return false;
    moves->tries_backup = !moves->tries_backup;
    present_find(peer_table);
    return true;
}

void octo_peer_table_found(struct octo_peer_table *peer_table, octo_node_id id)
{
    struct octo_peer_moves *moves = &peer_table->moves[octo_slot(id) - 1];

    moves->found = moves->doubtful;
}

bool octo_peer_table_replaced(const struct octo_peer_table *peer_table, octo_node_id id,
                              const char *address)
{
    if (id == peer_table->self || !octo_peer_table_has(peer_table, id))
        return false;
    const struct octo_shim_node *node = &peer_table->nodes[octo_slot(id) - 1];
    const struct octo_member *move = move_of(peer_table, octo_slot(id));

    return move != NULL && !octo_about_restored(move) && octo_about_replaces(move, address) &&
           strcmp(address, node->address) != 0 &&
           (node->client_address == NULL || strcmp(address, node->client_address) != 0);
}
