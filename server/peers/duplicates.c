/* Names a process that is refused although it has the key of a node, in the logs of both ends. It
 * may be a copy, or the node itself at a new address. Only the operator can tell. */
#include "server/process/state.h"

#include <stdio.h>

#define LOG_PAUSE_NS (10 * OCTO_SECOND)
#define ADVICE                                                                                  \
    "do=\"If the node has moved, run octoctl members DIR move. If two processes run, stop the " \
    "copy.\""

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
                   "node=%u address=%s serving=%s why=\"a process with this node's key is "
                   "refused, because the node is known at the other address\" " ADVICE,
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
            "because it knows this node at another address; its log has both\" " ADVICE,
            self, server->options.node_listen, peer, *remote != '\0' ? remote : "unknown");
}
