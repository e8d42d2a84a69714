/* The frame DIRECTORIES has these fields after its first byte:
 *
 *      1  u32  the sender's ID
 *      5  u64  the number of its directory
 *     13       for each voter that it knows: u32 ID, u64 number
 */
#include "server/process/state.h"
#include "server/transport/config.h"

static constexpr uint32_t ITEM_BYTES = OCTO_DIRECTORIES_ITEM_BYTES;
static constexpr uint32_t VOTERS_AT = 1 + ITEM_BYTES;
static constexpr octo_time_ns LOG_PAUSE_NS = 10 * OCTO_SECOND;

static struct directories_peer *peer_of(struct octo_server *server, octo_node_id node)
{
    struct directories_peer *peer = &server->directories.peers[octo_slot(node) - 1];

    if (peer->node != node) {
        *peer = (struct directories_peer){.node = node};
        server->peers.foreign &= ~octo_members_bit(octo_slot(node));
    }
    return peer;
}

bool server_directories_accepted(const struct octo_server *server, octo_node_id node)
{
    const struct directories_peer *peer = &server->directories.peers[octo_slot(node) - 1];

    return peer->node == node && peer->standing == PEER_ACCEPTED;
}

/* ---- This node's list ------------------------------------------------------------------------ */

/* The list stays due if the queue is full. A peer that is down gets it with its next connection. */
static void tell(struct octo_server *server, uint32_t slot)
{
    struct server_directories *const state = &server->directories;
    const struct directories_peer *peer = &state->peers[slot - 1];
    uint8_t frame[VOTERS_AT + OCTO_NODES_MAX * ITEM_BYTES] = {SERVER_FRAME_DIRECTORIES};
    uint32_t size = VOTERS_AT;

    octo_directory_item_put(
        frame + 1, (struct octo_directory_item){server->options.node_id, state->known.own});
    for (uint32_t i = 0; i < OCTO_NODES_MAX; i++) {
        if (state->known.voters[i].node == 0)
            continue;
        octo_directory_item_put(frame + size, state->known.voters[i]);
        size += ITEM_BYTES;
    }
    if (!peer->sends_lists || octo_server_send(server, server->now, peer->node, OCTO_LANE_REQUEST,
                                               frame, size) != OCTO_ERR_FULL)
        state->to_tell &= ~octo_members_bit(slot);
}

void server_directories_connected(struct octo_server *server, const struct octo_transport_event *up)
{
    struct directories_peer *peer = peer_of(server, up->node);

    peer->sends_lists = (up->detail & TRANSPORT_PEER_MAY_BE_OLD) == 0;
    if (!peer->sends_lists && peer->standing == PEER_UNCHECKED)
        peer->standing = PEER_ACCEPTED;
    server->directories.to_tell |= octo_members_bit(octo_slot(up->node));
    tell(server, octo_slot(up->node));
}

static void known_set(struct octo_server *server, uint32_t slot, struct octo_directory_item item)
{
    struct server_directories *const state = &server->directories;

    state->known.voters[slot - 1] = item;
    state->to_tell = UINT32_MAX;
    if (slot != octo_slot(server->options.node_id)) /* A single node never writes the file. */
        state->file.unsaved = true;
}

static bool is_removed(const struct octo_server *server, octo_node_id node)
{
    return server_kernel_ready(server) && octo_node_removed(server->kernel.node, node);
}

/* A directory may be initialized again until it has had a term. A learner's ID may be given to
 * another node, if the entry that added it is replaced. So only this node can say when its
 * directory has begun to matter. */
static void self_enter(struct octo_server *server)
{
    const octo_node_id self = server->options.node_id;
    struct octo_members members;

    if (server->directories.known.voters[octo_slot(self) - 1].node == self ||
        server_kernel_unused(server))
        return;
    octo_node_members(server->kernel.node, &members);
    if ((octo_members_find(&members, self) & octo_members_voting(&members)) != 0)
        known_set(server, octo_slot(self),
                  (struct octo_directory_item){self, server->directories.known.own});
}

/* The removal of a member ends every disagreement about it. */
static void removed_forget(struct octo_server *server)
{
    for (uint32_t slot = 1; slot <= OCTO_NODES_MAX; slot++) {
        const octo_node_id node = server->directories.known.voters[slot - 1].node;
        if (node != 0 && node != server->options.node_id && is_removed(server, node))
            known_set(server, slot, (struct octo_directory_item){});
    }
}

void server_directories_iteration(struct octo_server *server)
{
    struct server_directories *const state = &server->directories;

    if (server_kernel_ready(server)) {
        /* A node that has a history may be the right one, so it only keeps away from the peer. */
        if (state->disowned && server_kernel_unused(server)) {
            server->kernel.halted = OCTO_ERR_ROLLED_BACK;
            return;
        }
        self_enter(server);
        if (server->membership.changed_ever)
            removed_forget(server);
    }
    for (uint32_t slot = 1; state->to_tell != 0 && slot <= OCTO_NODES_MAX; slot++) {
        if ((state->to_tell & octo_members_bit(slot)) != 0)
            tell(server, slot);
    }
    state->to_tell &= (2u << OCTO_NODES_MAX) - 2;
    directories_file_iteration(server);
}

/* ---- A peer's list --------------------------------------------------------------------------- */

static bool contradicts(const struct octo_server *server, struct octo_directory_item item)
{
    const struct octo_directories *known = &server->directories.known;
    const struct octo_directory_item *own = &known->voters[octo_slot(item.node) - 1];

    if (item.node == server->options.node_id)
        return item.number != known->own;
    return item.node == own->node && item.number != own->number;
}

/* Returns the node about which a list disagrees, preferably this one or else the sender, or 0. */
static octo_node_id disputed_find(const struct octo_server *server, const uint8_t *frame,
                                  uint32_t size)
{
    octo_node_id disputed = 0;

    for (uint32_t at = 1; at < size; at += ITEM_BYTES) {
        const struct octo_directory_item item = octo_directory_item_get(frame + at);
        if (item.node != 0 && contradicts(server, item) &&
            (disputed == 0 || item.node == server->options.node_id))
            disputed = item.node;
    }
    return disputed;
}

/* Of two nodes in one slot, the one with the lower ID has left. */
static void voters_learn(struct octo_server *server, const uint8_t *frame, uint32_t size)
{
    for (uint32_t at = VOTERS_AT; at < size; at += ITEM_BYTES) {
        const struct octo_directory_item item = octo_directory_item_get(frame + at);
        if (item.node == 0 || octo_slot(item.node) == octo_slot(server->options.node_id))
            continue;
        if (item.node > server->directories.known.voters[octo_slot(item.node) - 1].node &&
            !is_removed(server, item.node))
            known_set(server, octo_slot(item.node), item);
    }
}

static void refusal_log(const struct octo_server *server, struct directories_peer *peer,
                        octo_node_id disputed)
{
    if (server->now < peer->log_at)
        return;
    peer->log_at = server->now + LOG_PAUSE_NS;
    server_log(server, OCTO_SHIM_ERROR, "node-refused",
               "reason=directory node=%u of=%u why=\"the two know different directories of node "
               "%u\" do=\"If that node alone was initialized or restored again, replace it: "
               "octoctl members remove, then add. If the cluster was, do the same on the nodes "
               "that were left out.\"",
               peer->node, disputed, disputed);
}

static void list_take(struct octo_server *server, struct directories_peer *peer,
                      const uint8_t *frame, uint32_t size)
{
    struct server_directories *const state = &server->directories;
    const uint32_t bit = octo_members_bit(octo_slot(peer->node));
    const octo_node_id disputed = disputed_find(server, frame, size);
    const enum peer_standing standing = disputed != 0 ? PEER_FOREIGN : PEER_ACCEPTED;

    if ((standing == PEER_FOREIGN) != (peer->standing == PEER_FOREIGN))
        state->to_tell |= bit; /* The peer has to come to the same result. */
    peer->standing = standing;
    if (standing == PEER_ACCEPTED) {
        server->peers.foreign &= ~bit;
        voters_learn(server, frame, size);
        return;
    }
    server->peers.foreign |= bit;
    state->disowned = state->disowned || disputed == server->options.node_id;
    refusal_log(server, peer, disputed);
}

/* A member that counts other founders is accepted for its introduction, which follows its list. */
static bool list_was_dropped(const struct octo_server *server, octo_node_id node)
{
    const struct server_dissenter *peer = &server->membership.founders.peers[octo_slot(node) - 1];

    return peer->node == node && peer->accepted;
}

/* A list is the first frame in the lane REQUEST of a connection, so any other first frame comes
 * from a release without lists. Such a peer may have to introduce itself before it can be dialled.
 */
bool server_directories_admit(struct octo_server *server,
                              const struct octo_transport_event *message)
{
    if (message->node == 0)
        return true;
    struct directories_peer *peer = peer_of(server, message->node);
    if (peer->standing == PEER_UNCHECKED && list_was_dropped(server, message->node))
        peer->standing = PEER_ACCEPTED;
    if (message->lane == OCTO_LANE_KERNEL || message->lane == OCTO_LANE_BULK)
        return peer->standing == PEER_ACCEPTED;
    /* The program's lanes may overtake the list, and nothing repeats their messages. */
    if (message->lane != OCTO_LANE_REQUEST)
        return peer->standing != PEER_FOREIGN;
    if (message->size >= VOTERS_AT && message->bytes[0] == SERVER_FRAME_DIRECTORIES &&
        (message->size - 1) % ITEM_BYTES == 0) {
        list_take(server, peer, message->bytes, message->size);
        return false;
    }
    if (peer->standing == PEER_UNCHECKED)
        peer->standing = PEER_ACCEPTED;
    return peer->standing == PEER_ACCEPTED;
}
