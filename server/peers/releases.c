#include "server/process/state.h"
#include "server/transport/config.h"

/* No poll or forwarded command has this token (server/admin/links.h). */
static constexpr uint64_t TOKEN = UINT64_C(1) << 61;
static constexpr octo_time_ns LOG_PAUSE_NS = 10 * OCTO_SECOND;

void server_releases_log(struct octo_server *server, octo_node_id node)
{
    octo_time_ns *const log_at = &server->peers.releases.log_at[node != 0 ? octo_slot(node) : 0];

    if (server->now < *log_at)
        return;
    *log_at = server->now + LOG_PAUSE_NS;
    server_log(server, OCTO_SHIM_WARNING, "node-refused",
               "reason=version node=%u why=\"it runs " OCTO_PEER_TOO_OLD "\"", node);
}

static void ask(struct octo_server *server, octo_node_id node)
{
    server->peers.releases.ask_at[octo_slot(node)] =
        server->now + server->kernel.config.heartbeat_ns / 2;
    (void)admin_frame_send(server, node, SERVER_FRAME_COMMAND, TOKEN, ADMIN_QUESTION,
                           sizeof ADMIN_QUESTION - 1);
}

void server_releases_connected(struct octo_server *server, const struct octo_transport_event *up)
{
    struct server_releases *const releases = &server->peers.releases;
    const uint32_t bit = octo_members_bit(octo_slot(up->node));

    if ((up->detail & TRANSPORT_PEER_MAY_BE_OLD) != 0) {
        releases->asked |= bit;
        ask(server, up->node);
    } else {
        releases->asked &= ~bit;
        releases->refused &= ~bit;
    }
}

static bool is_answer(const struct octo_transport_event *message)
{
    return message->lane == OCTO_LANE_REQUEST && message->size > ADMIN_FRAME_HEADER_BYTES &&
           message->bytes[0] == SERVER_FRAME_ANSWER && octo_get_u64(message->bytes + 1) == TOKEN;
}

bool server_releases_admit(struct octo_server *server, const struct octo_transport_event *message)
{
    struct server_releases *const releases = &server->peers.releases;

    if (message->node == 0)
        return true;
    const uint32_t slot = octo_slot(message->node), bit = octo_members_bit(slot);
    if (is_answer(message)) {
        /* Other answers are shorter, or are an error in JSON. */
        const bool full = message->size >= ADMIN_FRAME_HEADER_BYTES + ADMIN_CONDITION_BYTES &&
                          message->bytes[ADMIN_FRAME_HEADER_BYTES] == 0;
        releases->asked &= ~bit;
        releases->refused = full ? releases->refused & ~bit : releases->refused | bit;
    } else if ((releases->asked & bit) != 0 && server->now >= releases->ask_at[slot]) {
        ask(server, message->node); /* The peer may have had no connection for its answer. */
    }
    if ((releases->refused & ~releases->asked & bit) != 0)
        server_releases_log(server, message->node);
    return (releases->refused & bit) == 0;
}
