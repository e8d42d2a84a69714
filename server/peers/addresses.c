/* What becomes of the connections to a peer whose address changes.
 *
 * A move may be committed before the member restarts, so a connection to its replaced address may
 * lead to the member itself. It may also lead to the old computer, which has booted again with a
 * copy. The connection therefore stays only if it is older than the move, which means that it was
 * up while this node was up to date and knew of no such move. It stays only until a second process
 * with that key appears. */
#include "server/base/text.h"
#include "server/process/state.h"

static const char *quote(const char *text, char quoted[OCTO_LOG_QUOTE_BYTES])
{
    return octo_log_quote(text, strlen(text), quoted);
}

/* ---- The log --------------------------------------------------------------------------------- */

static void ignored_log(const struct octo_server *server, octo_node_id node, const char *setting,
                        const char *listed, const char *used)
{
    const char *why =
        server->membership.table.moves[octo_slot(node) - 1].overflowed
            ? "the node has moved too often for the log to name all replaced addresses"
            : "a move has replaced the listed address";
    char texts[2][OCTO_LOG_QUOTE_BYTES];

    if (octo_peer_table_replaced(&server->membership.table, node, listed))
        server_log(
            server, OCTO_SHIM_WARNING, "address-ignored",
            "node=%u listed=%s address=%s why=\"%s\" "
            "do=\"Correct it under '%s' in the settings. If it is right, run octoctl members "
            "DIR move, with --local if there is no leader.\"",
            node, quote(listed, texts[0]), quote(used != NULL ? used : "", texts[1]), why, setting);
}

void server_addresses_warn(const struct octo_server *server, const struct octo_shim_node *listed)
{
    const struct octo_shim_node *used = &server->membership.table.nodes[octo_slot(listed->id) - 1];

    ignored_log(server, listed->id, "nodes", listed->address, used->address);
    ignored_log(server, listed->id, "clients", listed->client_address, used->client_address);
}

static void move_log(const struct octo_server *server, uint32_t slot)
{
    const struct octo_shim_node *node = &server->membership.table.nodes[slot - 1];
    const struct octo_peer_moves *moves = &server->membership.table.moves[slot - 1];
    char address[OCTO_LOG_QUOTE_BYTES], listed[OCTO_LOG_QUOTE_BYTES];

    (void)quote(moves->moved.address, address);
    if (!moves->doubtful &&
        (moves->given_to != 0 || strcmp(node->address, moves->moved.address) == 0))
        server_log(server, OCTO_SHIM_INFO, "node-moved", "node=%u address=%s", node->id, address);
    else
        server_log(
            server, OCTO_SHIM_WARNING, "node-moved",
            "node=%u address=%s listed=%s do=\"This node %s. If the listed one is right, run "
            "octoctl members DIR move. Otherwise correct it under 'nodes' in the settings, "
            "and restart.\"",
            node->id, address, quote(moves->address, listed),
            moves->doubtful ? "was restored, and tries both addresses"
                            : "keeps to the listed address");
    /* An overflow also ends the use of an address that no move has replaced, such as a proxy's. */
    if ((!server->membership.was_ready || moves->overflowed) && moves->listed == node->id)
        server_addresses_warn(server,
                              &(struct octo_shim_node){.id = node->id,
                                                       .address = moves->address,
                                                       .client_address = moves->client_address});
}

static void unrecorded_log(const struct octo_server *server, octo_node_id node, const char *setting,
                           const char *listed, const char *logged)
{
    char texts[2][OCTO_LOG_QUOTE_BYTES];

    if (listed != NULL && logged != NULL && strcmp(listed, logged) != 0)
        server_log(
            server, OCTO_SHIM_WARNING, "address-unrecorded",
            "node=%u listed=%s logged=%s why=\"the log has another address than '%s' in the "
            "settings, and members that do not list the node use that one\" do=\"If the "
            "listed address is the node's new one, record it with octoctl members DIR move.\"",
            node, quote(listed, texts[0]), quote(logged, texts[1]), setting);
}

/* move_log has already warned of a move to another peer address than the listed one. */
static void member_compare(struct octo_server *server, const struct octo_member *member)
{
    const uint32_t at = octo_slot(member->id) - 1;
    const struct octo_shim_node *used = &server->membership.table.nodes[at];
    const struct octo_peer_moves *moves = &server->membership.table.moves[at];
    const uint64_t hash = octo_hash(member->about, member->about_size, 0);
    char text[OCTO_SHIM_ADDRESSES_MAX + 1];
    struct octo_shim_node logged = moves->moved;

    if (moves->listed != member->id || used->id != member->id ||
        server->membership.compared[at] == hash)
        return;
    server->membership.compared[at] = hash;
    if (moves->hash != 0 ? strcmp(used->address, logged.address) != 0
                         : !octo_about_decode(member, &logged, text))
        return;
    if (moves->hash == 0)
        unrecorded_log(server, member->id, "nodes", moves->address, logged.address);
    unrecorded_log(server, member->id, "clients", used->client_address, logged.client_address);
}

/* A node that is behind may have yet to receive the move that records a listed address. */
void server_addresses_compare(struct octo_server *server)
{
    struct octo_members members;

    if (octo_server_unready(server) != NULL)
        return;
    server->membership.to_compare = false;
    octo_node_members(server->kernel.node, &members);
    for (uint32_t set = octo_members_all(&members); set != 0; set &= set - 1)
        member_compare(server, &members.items[__builtin_ctz(set) - 1]);
}

/* ---- Connections ----------------------------------------------------------------------------- */

/* A follower stays ready for a while after its leader's last message, which may precede a move. */
void server_addresses_vet(struct octo_server *server)
{
    struct server_membership *membership = &server->membership;
    const struct octo_node_view *view = &server->kernel.view;
    const uint32_t fresh = view->role == OCTO_ROLE_LEADER ? 0 : membership->fresh;
    const uint32_t slots = server_peers_slots_up(&server->peers) & ~fresh & ~membership->vetted;

    if ((membership->was_ready && slots == 0) || view->leader == 0 ||
        octo_server_unready(server) != NULL)
        return;
    membership->was_ready = true;
    if (view->role == OCTO_ROLE_LEADER || view->commit >= server->admin.readiness.leader_commit)
        membership->vetted |= slots;
}

void server_addresses_follow(struct octo_server *server)
{
    struct server_membership *membership = &server->membership;
    const uint32_t news = membership->table.news & membership->table.present;
    const uint32_t older = membership->vetted & server_peers_slots_up(&server->peers);
    const uint32_t leaving = membership->leaving | (news & ~older);

    membership->table.news = membership->leaving = 0;
    for (uint32_t set = news; set != 0; set &= set - 1) {
        if (membership->table.moves[__builtin_ctz(set) - 1].hash != 0)
            move_log(server, (uint32_t)__builtin_ctz(set));
    }
    if ((news | leaving) != 0)
        server_peers_leave(server, leaving);
}

/* Until now, the server has dialled the listed addresses, to pass its clients' requests on. The
 * kernel's first message must not go to one that is replaced. */
void server_membership_booted(struct octo_server *server)
{
    struct octo_members members;
    bool moved = false;

    octo_node_members(server->kernel.node, &members);
    for (uint32_t set = octo_members_all(&members); set != 0; set &= set - 1)
        moved = moved || octo_about_moved(&members.items[__builtin_ctz(set) - 1]);
    if (!moved)
        return;
    server_membership_follow_log(server);
    server_addresses_follow(server);
}

bool server_membership_missed(struct octo_server *server, octo_node_id node)
{
    if (!octo_peer_table_missed(&server->membership.table, node))
        return false;
    server->membership.attempts[octo_slot(node)] = 0;
    server->membership.table_changed = true;
    server->membership.due = server->now;
    return true;
}

/* A name keeps its turn until it has been looked up, and until each of its addresses has failed.
 * The other connections to the peer may use up some of the attempts at them. */
void server_membership_dials(struct octo_server *server, octo_node_id node)
{
    const uint32_t addresses = server->names[octo_slot(node)].count;

    if (server->membership.attempts[octo_slot(node)] >= (addresses > 1 ? 2 * addresses : 1))
        (void)server_membership_missed(server, node);
}

void server_membership_contested(struct octo_server *server, octo_node_id node)
{
    if (node == 0 || server->membership.table.moves[octo_slot(node) - 1].hash == 0)
        return;
    server->membership.leaving |= octo_members_bit(octo_slot(node));
    server->membership.due = server->now;
}

void server_membership_give(struct octo_server *server, octo_node_id node, const char *address)
{
    char quoted[OCTO_LOG_QUOTE_BYTES];

    octo_peer_table_give(&server->membership.table, node, address);
    server->membership.table_changed = true;
    server->membership.leaving |= octo_members_bit(octo_slot(node));
    server_log(server, OCTO_SHIM_WARNING, "address-overridden",
               "node=%u address=%s do=\"This ends with the process. Once there is a leader, run "
               "octoctl members DIR move without --local.\"",
               node, quote(address, quoted));
}
