/* Names a second process that runs with the key of a node, in the logs of both ends. */
#include "server/process/state.h"

#include <stdio.h>

#define LOG_PAUSE_NS (10 * OCTO_SECOND)

static bool log_due(struct octo_server *server, octo_node_id node)
{
    octo_time_ns *const log_at = &server->peers.duplicate_log_at[octo_slot(node)];

    if (server->now < *log_at)
        return false;
    *log_at = server->now + LOG_PAUSE_NS;
    return true;
}

const char *server_listening_end(const char *remote, uint16_t port, char text[OCTO_END_BYTES])
{
    const char *const colon = strrchr(remote, ':');

    if (port == 0 || colon == NULL)
        return remote;
    (void)snprintf(text, OCTO_END_BYTES, "%.*s:%u", (int)(colon - remote), remote, port);
    return text;
}

void server_duplicate_of_peer(struct octo_server *server, octo_node_id node, const char *refused,
                              const char *serving)
{
    if (node != 0 && log_due(server, node))
        server_log(server, OCTO_SHIM_ERROR, "node-duplicate",
                   "node=%u address=%s serving=%s why=\"two processes run with this node's key, "
                   "and the first address is refused\" do=\"Stop the copy, and delete its data.\"",
                   node, *refused != '\0' ? refused : "unknown",
                   *serving != '\0' ? serving : "unknown");
}

void server_duplicate_of_self(struct octo_server *server, octo_node_id peer, const char *remote)
{
    const octo_node_id self = server->options.node_id;

    if (log_due(server, self))
        server_log(
            server, OCTO_SHIM_ERROR, "node-duplicate",
            "node=%u address=%s peer=%u peer_address=%s why=\"the peer refuses this process, "
            "because another one runs with the same key; its log has both addresses\" "
            "do=\"Stop the copy, and delete its data.\"",
            self, server->options.node_listen, peer, *remote != '\0' ? remote : "unknown");
}
