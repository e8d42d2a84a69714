#include "server/backup/files.h"
#include "server/process/state.h"
#include "server/transport/config.h"

#define TAG_PRESENT  0x80u /* The other bits of a tag count the founders. */
#define LOG_PAUSE_NS (10 * OCTO_SECOND)

/* A refusal counts until the next dial has had time to repeat it. */
static constexpr uint32_t OBJECTION_REDIALS = 3;

uint8_t server_founders_tag(const struct octo_server *server)
{
    return (uint8_t)(TAG_PRESENT | server->kernel.config.node_count);
}

/* A node that has joined does not know the founders, but it knows that it is not one of them. */
static bool disagrees(const struct octo_server *server, octo_node_id node, uint32_t founders)
{
    const uint32_t own = server->kernel.config.node_count;

    if (own == 0)
        return server->options.node_id <= founders;
    return founders == 0 ? node <= own : founders != own;
}

static uint64_t members_hash(const struct octo_members *members)
{
    uint8_t bytes[OCTO_MEMBERS_BYTES_MAX];

    return octo_hash(bytes, octo_members_encode(members, bytes), 0) | 1;
}

/* A node sends an introduction only if its log has a membership change. Until the kernel is ready,
 * this node does not know whether its own log has one. */
static void decide(struct octo_server *server, struct server_dissenter *peer)
{
    const struct octo_config *config = &server->kernel.config;
    struct octo_members members;

    octo_assert(peer->node != 0);
    octo_node_members(server->kernel.node, &members);
    if (members.index != 0) {
        /* Earlier releases let a node without `joins` receive the log. Its founders ceased to
         * matter with the entry that added it, so it stays a member after the upgrade. */
        peer->accepted = peer->accepted || members_hash(&members) == peer->members_hash;
    } else if (config->node_count != 0 && peer->lists_self && config->node_id > peer->founders) {
        server->kernel.halted = OCTO_ERR_FOUNDERS;
    }
}

void server_founders_iteration(struct octo_server *server)
{
    struct server_founders *founders = &server->membership.founders;

    if (founders->undecided == 0 || !server_kernel_runs(server) ||
        server->kernel.view.role == OCTO_ROLE_STARTING)
        return;
    for (uint32_t slot = 1; slot <= OCTO_NODES_MAX; slot++)
        if ((founders->undecided & octo_members_bit(slot)) != 0)
            decide(server, &founders->peers[slot - 1]);
    founders->undecided = 0;
}

static void refusal_log(const struct octo_server *server, struct server_dissenter *peer)
{
    if (server->now < peer->log_at)
        return;
    peer->log_at = server->now + LOG_PAUSE_NS;
    server_log(server, OCTO_SHIM_WARNING, "node-refused",
               "reason=founders node=%u says=%u own=%u why=\"it was initialized with another "
               "number of founding nodes; 0 stands for --joins\"",
               peer->node, peer->founders, server->kernel.config.node_count);
}

bool server_founders_admit(struct octo_server *server, const struct octo_transport_event *message)
{
    const uint32_t founders = message->tag & ~TAG_PRESENT;
    struct octo_members members;

    if (message->node == 0 || !disagrees(server, message->node, founders))
        return true;
    const uint32_t slot = octo_slot(message->node);
    struct server_dissenter *peer = &server->membership.founders.peers[slot - 1];
    if (peer->node != message->node || peer->founders != founders)
        *peer = (struct server_dissenter){.node = message->node, .founders = founders};
    if (message->lane == OCTO_LANE_REQUEST &&
        server_introduction_decode(message->bytes, message->size, &members)) {
        /* The transport knows only slots and keys. A node that has joined with the slot and the key
         * of a founder passes for that founder until its introduction says otherwise. */
        if (founders == 0 && octo_members_find(&members, message->node) == 0)
            return true;
        peer->members_hash = members_hash(&members);
        peer->lists_self = octo_members_find(&members, server->options.node_id) != 0;
        server->membership.founders.undecided |= octo_members_bit(slot);
        server_founders_iteration(server);
    } else if (!peer->accepted) {
        refusal_log(server, peer);
    }
    return peer->accepted;
}

/* ---- The first election ---------------------------------------------------------------------- */

void server_founders_refused(struct octo_server *server, const struct octo_transport_event *event)
{
    const octo_time_ns redial_ns =
        server->sizes.redial_ns != 0 ? server->sizes.redial_ns : TRANSPORT_REDIAL_NS;
    /* A proxy also closes a connection while its node is down, but it cannot show the node's key.
     * A cluster that was restored under the same cluster-id has another identity. */
    const bool objects = event->refusal == OCTO_REFUSAL_UNWELCOME
                             ? event->detail == TRANSPORT_PEER_SHOWED_KEY
                             : event->refusal == OCTO_REFUSAL_CLUSTER &&
                                   octo_cluster_matches(event->detail, server->options.cluster_id);

    if (event->node != 0 && objects)
        server->membership.founders.objects_until[octo_slot(event->node) - 1] =
            server->now + OBJECTION_REDIALS * redial_ns;
}

void server_founders_withdraw(struct octo_server *server, octo_node_id node)
{
    server->membership.founders.objects_until[octo_slot(node) - 1] = 0;
}

/* Returns a founder that runs and has not accepted this node, or 0. */
static octo_node_id objector(const struct octo_server *server)
{
    const uint32_t connected = server_peers_connected(&server->peers);

    for (octo_node_id id = 1; id <= server->kernel.config.node_count; id++) {
        if (id == server->options.node_id || octo_server_peer(server, id) != id)
            continue;
        if ((connected & octo_members_bit(id)) != 0
                ? !server_directories_accepted(server, id)
                : server->now < server->membership.founders.objects_until[id - 1])
            return id;
    }
    return 0;
}

/* A candidate with a log shows that the cluster has begun. Every election starts with pre-votes. */
static bool founds(const struct octo_server *server, const struct octo_transport_event *event)
{
    struct octo_message message;

    return octo_message_decode(event->bytes, event->size, server->kernel.config.cluster_id,
                               &message) == OCTO_ERR_OK &&
           (message.type == OCTO_MESSAGE_PRE_VOTE_RESPONSE ||
            (message.type == OCTO_MESSAGE_PRE_VOTE_REQUEST &&
             message.pre_vote_request.last_index == 0));
}

bool server_founders_hold(struct octo_server *server, const struct octo_transport_event *message)
{
    struct server_founders *founders = &server->membership.founders;

    if (!server_kernel_unused(server) || !founds(server, message))
        return false;
    const octo_node_id node = objector(server);
    if (node != 0 && server->now >= founders->log_at) {
        founders->log_at = server->now + LOG_PAUSE_NS;
        server_log(server, OCTO_SHIM_WARNING, "founding-waits",
                   "node=%u why=\"that founder runs and has not accepted this node, so it may have "
                   "a cluster already\" do=\"To join that, run octoctl members add there, and "
                   "initialize this node again with --joins. Otherwise correct the settings and "
                   "keys of that node, or stop it.\"",
                   node);
    }
    return node != 0;
}
