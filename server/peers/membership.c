#include "server/base/text.h"
#include "server/process/state.h"

#define REMOVED_BYTES  5u
#define RELAY_TIMEOUTS 4u /* An election has usually ended after this many election timeouts. */

void server_membership_init(struct octo_server *server)
{
    octo_peer_table_init(&server->membership.table, &server->options);
}

/* ---- Introductions --------------------------------------------------------------------------- */

void server_membership_connected(struct octo_server *server, octo_node_id node)
{
    if (!server_quic_carries(&server->peers.quic, octo_slot(node)) ||
        !server->peers.quic.carriers[octo_slot(node)].foreign)
        octo_peer_table_found(&server->membership.table, node);
    server->membership.attempts[octo_slot(node)] = 0;
    server->membership.fresh |= octo_members_bit(octo_slot(node));
    server->membership.vetted &= ~octo_members_bit(octo_slot(node));
    server->membership.to_introduce |= octo_members_bit(octo_slot(node));
    server->membership.relay.due |= octo_members_bit(octo_slot(node));
}

bool server_introduction_decode(const uint8_t *bytes, uint32_t size, struct octo_members *members)
{
    return size != 0 && bytes[0] == SERVER_FRAME_INTRODUCTION &&
           octo_members_decode(bytes + 1, size - 1, members) == OCTO_ERR_OK;
}

/* Returns true if `members` has a voter that `other` has yet to add or to promote. */
static bool is_ahead(const struct octo_members *members, const struct octo_members *other)
{
    for (uint32_t set = octo_members_voting(members); set != 0; set &= set - 1) {
        const octo_node_id id = members->items[__builtin_ctz(set) - 1].id;
        const uint32_t bit = octo_members_find(other, id);
        if (id > other->id_last || (bit & ~octo_members_voting(other)) != 0)
            return true;
    }
    return false;
}

static void relay_keep(struct server_relay *relay, const struct octo_members *members)
{
    if (!is_ahead(members, &relay->members))
        return;
    relay->members = *members;
    relay->due = UINT32_MAX;
}

bool server_membership_frame(struct octo_server *server, octo_node_id from, const uint8_t *bytes,
                             uint32_t size)
{
    struct octo_members members;

    if (size == REMOVED_BYTES && bytes[0] == SERVER_FRAME_REMOVED) {
        if (octo_get_u32(bytes + 1) == server->options.node_id)
            server->membership.removed_by = from;
        return true;
    }
    if (!server_introduction_decode(bytes, size, &members))
        return false;
    octo_peer_table_introduce(&server->membership.table, &members);
    server->membership.table_changed = true;
    relay_keep(&server->membership.relay, &members);
    return true;
}

/* Sends an introduction to those of the slots that are up. Returns those whose queues are full. */
static uint32_t introduction_send(struct octo_server *server, const struct octo_members *members,
                                  uint32_t slots)
{
    uint8_t frame[1 + OCTO_MEMBERS_BYTES_MAX] = {SERVER_FRAME_INTRODUCTION};
    const uint32_t size = 1 + octo_members_encode(members, frame + 1);
    uint32_t full = 0;

    for (uint32_t slot = 1; slot <= OCTO_NODES_MAX; slot++) {
        const octo_node_id id = octo_server_peer(server, slot);
        if ((slots & octo_members_bit(slot)) != 0 && server_peers_up(server, id) &&
            octo_server_send(server, server->now, id, OCTO_LANE_REQUEST, frame, size) ==
                OCTO_ERR_FULL)
            full |= octo_members_bit(slot);
    }
    return full;
}

/* The only node that can win may need the vote of a node that has never heard of it. If that voter
 * knows only this node, and this node cannot vote, no other node can introduce the two. */
static void relay(struct octo_server *server)
{
    struct server_relay *const kept = &server->membership.relay;
    struct octo_members own;

    if (server->kernel.view.leader != 0 || kept->at == 0)
        kept->at = server->now + RELAY_TIMEOUTS * server->kernel.config.election_timeout_ns;
    if (kept->due == 0 || server->kernel.view.leader != 0)
        return;
    octo_node_members(server->kernel.node, &own);
    if (!is_ahead(&kept->members, &own))
        kept->due = 0;
    else if (server->now >= kept->at)
        kept->due = introduction_send(server, &kept->members, kept->due);
    else
        server->membership.due = octo_min_u64(server->membership.due, kept->at);
}

static void introduce(struct octo_server *server)
{
    struct octo_members members;

    octo_node_members(server->kernel.node, &members);
    /* A new node's log may still name its predecessor in the slot. Peers would mistake it for that
     * node. */
    const bool informed = members.index != 0 && members.id_last >= server->options.node_id;
    server->membership.to_introduce =
        informed ? introduction_send(server, &members, server->membership.to_introduce) : 0;
}

/* ---- Changes of the members ------------------------------------------------------------------ */

void server_membership_follow_log(struct octo_server *server)
{
    struct server_membership *membership = &server->membership;
    struct octo_members members;

    if (!membership->log_changed)
        return;
    octo_node_members(server->kernel.node, &members);
    octo_peer_table_log(&membership->table, &members);
    membership->log_changed = false;
    membership->changed_ever = membership->changed_ever || members.index != 0;
    membership->to_compare = members.index != 0;
    membership->table_changed = true;
    membership->to_introduce = membership->table.present;
    for (uint32_t slot = 1; slot <= OCTO_NODES_MAX; slot++) {
        const octo_node_id id = members.items[slot - 1].id;
        if (id > octo_server_peer(server, slot) && id > membership->table.gone[slot - 1] &&
            slot != octo_slot(server->options.node_id))
            server_log(
                server, OCTO_SHIM_WARNING, "node-unknown",
                "node=%u do=\"If it is still a member, name it under 'nodes' in the settings.\"",
                id);
    }
}

/* An introduced move may have been truncated since. */
static void moves_confirm(struct octo_server *server)
{
    const struct octo_node_view *view = &server->kernel.view;
    struct octo_entry committed = {.term = view->base_term};

    if (!server_kernel_runs(server) || !octo_node_readable(server->kernel.node) ||
        view->commit == 0)
        return;
    if ((view->commit == view->base ||
         octo_node_entry(server->kernel.node, view->commit, &committed)) &&
        octo_peer_table_confirm(&server->membership.table, committed.term)) {
        struct octo_members members;
        octo_node_members(server->kernel.node, &members);
        octo_peer_table_log(&server->membership.table, &members);
        server->membership.table_changed = true;
    }
}

/* A leader stops replicating to a node before its removal is committed, so the node may never learn
 * of that from its log. Returns true while its connection stays open for the notification. */
static bool farewell(struct octo_server *server, uint32_t slot, octo_node_id id)
{
    struct server_farewell *told = &server->membership.farewells[slot - 1];
    uint8_t frame[REMOVED_BYTES] = {SERVER_FRAME_REMOVED};

    if (!server_peers_current(server, id))
        return false;
    if (told->node != id) {
        octo_put_u32(frame + 1, id);
        if (octo_server_send(server, server->now, id, OCTO_LANE_REQUEST, frame, sizeof frame) !=
            OCTO_ERR_OK)
            return false;
        *told =
            (struct server_farewell){id, server->now + server->kernel.config.election_timeout_ns};
    }
    if (server->now >= told->until)
        return false;
    server->membership.due = octo_min_u64(server->membership.due, told->until);
    return true;
}

/* A leader that has removed itself stays a peer until it has handed over. */
static void removals_follow(struct octo_server *server)
{
    struct server_membership *membership = &server->membership;

    for (uint32_t slot = 1; membership->table.present >> slot != 0; slot++) {
        const octo_node_id id = octo_server_peer(server, slot);
        if (id == 0 || id == server->options.node_id || id == server->kernel.view.leader ||
            !octo_node_removed(server->kernel.node, id) || farewell(server, slot, id))
            continue;
        octo_peer_table_remove(&membership->table, id);
        octo_assert(!octo_peer_table_has(&membership->table, id)); /* Or the loop would not end. */
        membership->table_changed = true;
        slot = 0; /* It may have hidden an earlier node with the same key, which has left too. */
    }
}

bool server_membership_ended(const struct octo_server *server)
{
    if (!server_kernel_runs(server))
        return server->membership.removed_by != 0;
    return server->kernel.view.role != OCTO_ROLE_LEADER &&
           (server->membership.removed_by != 0 ||
            octo_node_removed(server->kernel.node, server->options.node_id));
}

void server_membership_reload(struct octo_server *server, const struct octo_shim_options *options)
{
    for (uint32_t i = 0; i < options->node_count; i++) {
        server_addresses_warn(server, &options->nodes[i]);
        if (octo_peer_table_rekey(&server->membership.table, &options->nodes[i])) {
            server->membership.table_changed = true;
            server_log(server, OCTO_SHIM_INFO, "key-changed", "node=%u", options->nodes[i].id);
        }
    }
}

void server_membership_iteration(struct octo_server *server)
{
    struct server_membership *membership = &server->membership;

    membership->due = OCTO_NEVER;
    if (server->kernel.node == NULL || server->lifecycle.stopping)
        return;
    server_founders_iteration(server);
    if (membership->table.unconfirmed != 0)
        moves_confirm(server);
    server_membership_follow_log(server);
    if (membership->changed_ever)
        removals_follow(server);
    if (membership->leaving != 0)
        server_addresses_follow(server);
    if (membership->table_changed) {
        membership->table_changed = false;
        server_addresses_follow(server);
        server_peers_renew(server);
        if (server->setup.redis)
            server_info_peers(server);
        server_emit(server, &(struct octo_server_effect){.kind = OCTO_SERVER_PEERS});
    }
    server_addresses_vet(server);
    if (membership->to_compare)
        server_addresses_compare(server);
    if (server->peers.endpoint != NULL && membership->to_introduce != 0)
        introduce(server);
    if (server->peers.endpoint != NULL)
        relay(server);
}
