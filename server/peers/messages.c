/* Messages to and from peers, over whichever transport carries them. */
#include "server/process/state.h"
#include "server/transport/config.h"
#include "server/transport/transport.h"

#include <stdio.h>

static bool over_quic(const struct octo_server *server, octo_node_id node)
{
    return server_quic_carries(&server->peers.quic, octo_slot(node));
}

static uint32_t refused(const struct server_peers *peers)
{
    return peers->releases.refused | peers->foreign;
}

/* ---- Events ---------------------------------------------------------------------------------- */

void server_peers_refused(struct octo_server *server, const struct octo_transport_event *event,
                          const char *remote, const char *serving)
{
    const uint64_t identity = event->refusal == OCTO_REFUSAL_IDENTITY ? event->detail : 0;
    char key[OCTO_KEY_TEXT_BYTES], end[OCTO_END_BYTES];
    char detail[OCTO_KEY_TEXT_BYTES + 8] = "";

    server_founders_refused(server, event);
    if (event->refusal == OCTO_REFUSAL_VERSION && event->detail == TRANSPORT_PEER_MAY_BE_OLD) {
        server_releases_log(server, event->node);
        return;
    }
    if ((identity & TRANSPORT_PEER_IS_DUPLICATE) != 0) {
        server_membership_contested(server, event->node);
        server_duplicate_of_peer(server, event->node,
                                 server_listening_end(remote, (uint16_t)identity, end), serving);
        return;
    }
    if ((identity & TRANSPORT_SELF_IS_DUPLICATE) != 0) {
        server_duplicate_of_self(server, event->node, remote);
        return;
    }
    if (event->refusal == OCTO_REFUSAL_STRANGER || event->refusal == OCTO_REFUSAL_WRONG_KEY) {
        octo_key_text(OCTO_KEY_PUBLIC, event->key, key);
        (void)snprintf(detail, sizeof detail, " key=%s", key);
    } else if (event->detail != 0 && event->refusal != OCTO_REFUSAL_UNWELCOME) {
        (void)snprintf(detail, sizeof detail, " says=%llu", (unsigned long long)event->detail);
    }
    server_log(server, OCTO_SHIM_WARNING, "node-refused",
               "reason=%s address=%s node=%u%s why=\"%s\"", octo_refusal_word(event->refusal),
               *remote != '\0' ? remote : "unknown", event->node, detail,
               octo_refusal_text(event->refusal));
}

static void lane_changed(struct octo_server *server, const struct octo_transport_event *event)
{
    const bool up = event->kind == OCTO_TRANSPORT_UP;

    octo_assert(up || event->kind == OCTO_TRANSPORT_DOWN);
    server->peers.lane_changed = true;
    if (event->lane != OCTO_LANE_KERNEL) {
        server_emit(server, &(struct octo_server_effect){
                                .kind = OCTO_SERVER_LANE_STATE,
                                .lane = {.lane = event->lane, .node = event->node, .up = up}});
        return;
    }
    if (up)
        server_log(server, OCTO_SHIM_INFO, "node-up", "node=%u%s", event->node,
                   over_quic(server, event->node) ? " transport=quic" : "");
    else if (!over_quic(server, event->node)) /* Otherwise QUIC takes over from TCP. */
        server_log(server, OCTO_SHIM_WARNING, "node-down", "node=%u", event->node);
    if (up) {
        server_directories_connected(server, event);
        server_founders_withdraw(server, event->node);
        server_releases_connected(server, event);
        server_membership_connected(server, event->node);
        return;
    }
    server->peers.current &= ~octo_members_bit(octo_slot(event->node));
    octo_gateway_lost(server->gateway, server->now, event->node);
    server_admin_lost(server, event->node);
}

static void deliver(struct octo_server *server, const struct octo_transport_event *event)
{
    struct octo_event message = {.kind = OCTO_EVENT_MESSAGE,
                                 .message = {.bytes = event->bytes, .size = event->size}};

    server->peers.current |= octo_members_bit(octo_slot(event->node));
    if (event->lane == OCTO_LANE_KERNEL || event->lane == OCTO_LANE_BULK) {
        if (server_founders_hold(server, event))
            return;
        server_kernel_step(server, &message);
        server_readiness_message(server, event->bytes, event->size);
        return;
    }
    if (event->lane != OCTO_LANE_REQUEST)
        server_emit(server, &(struct octo_server_effect){.kind = OCTO_SERVER_LANE_MESSAGE,
                                                         .lane = {.lane = event->lane,
                                                                  .node = event->node,
                                                                  .bytes = event->bytes,
                                                                  .size = event->size}});
    else if (event->size > 0 &&
             (event->bytes[0] == SERVER_FRAME_COMMAND || event->bytes[0] == SERVER_FRAME_ANSWER))
        server_admin_frame(server, event->node, event->bytes, event->size);
    else if (event->size > 0 && event->bytes[0] == SERVER_FRAME_DIGEST)
        server_digests_frame(server, event->node, event->bytes, event->size);
    else if (!server_membership_frame(server, event->node, event->bytes, event->size))
        octo_gateway_received(server->gateway, server->now, event->node, event->bytes, event->size);
}

void server_peers_report(struct octo_server *server, const struct octo_transport_event *event)
{
    if (event->kind == OCTO_TRANSPORT_RECEIVING)
        server_kernel_step(server, &(struct octo_event){.kind = OCTO_EVENT_RECEIVING,
                                                        .receiving = {.from = event->node}});
    else if (event->kind != OCTO_TRANSPORT_MESSAGE)
        lane_changed(server, event);
    else if (server_releases_admit(server, event) && server_founders_admit(server, event) &&
             server_directories_admit(server, event))
        deliver(server, event);
}

/* ---- For the other parts --------------------------------------------------------------------- */

void server_peers_send(struct octo_server *server, octo_node_id to, const uint8_t *message,
                       uint32_t size)
{
    if (!server_peers_know(&server->peers, to) ||
        (refused(&server->peers) & octo_members_bit(octo_slot(to))) != 0)
        return;
    if (over_quic(server, to))
        (void)server->setup.quic->send(server->peers.quic.endpoint, server->now, octo_slot(to),
                                       octo_lane_of(message, size), message, size);
    else
        (void)octo_transport_send(server->setup.transport, server->peers.endpoint, server->now,
                                  octo_slot(to), message, size);
}

enum octo_err octo_server_send(struct octo_server *server, octo_time_ns now, octo_node_id to,
                               enum octo_lane lane, const uint8_t *bytes, uint32_t size)
{
    if (server->peers.endpoint == NULL)
        return OCTO_ERR_NOT_READY;
    if (!server_peers_know(&server->peers, to))
        return OCTO_ERR_RANGE;
    /* The transport's time must not run backwards in the rest of a step. */
    if (server->effects == NULL)
        server->now = octo_max_u64(server->now, now);
    if (over_quic(server, to))
        return server->setup.quic->send(server->peers.quic.endpoint, server->now, octo_slot(to),
                                        lane, bytes, size);
    return server->setup.transport->send(server->peers.endpoint, server->now, octo_slot(to), lane,
                                         bytes, size);
}

uint32_t server_peers_connected(const struct server_peers *peers)
{
    return peers->endpoint != NULL ? peers->quic.carried | transport_connected(peers->endpoint) : 0;
}

uint32_t server_peers_slots_up(const struct server_peers *peers)
{
    return server_peers_connected(peers) & ~refused(peers);
}

bool server_peers_up(const struct octo_server *server, octo_node_id node)
{
    return server_peers_know(&server->peers, node) &&
           (server_peers_slots_up(&server->peers) & octo_members_bit(octo_slot(node))) != 0;
}

bool server_peers_current(const struct octo_server *server, octo_node_id node)
{
    return server_peers_up(server, node) &&
           (server->peers.current & octo_members_bit(octo_slot(node))) != 0;
}

octo_time_ns server_peers_deadline(const struct octo_server *server)
{
    const struct octo_endpoint *endpoint = server->peers.endpoint;

    if (endpoint == NULL)
        return OCTO_NEVER;
    return octo_min_u64(server->setup.transport->deadline(endpoint), server_quic_deadline(server));
}

const struct octo_transport_counts *server_peers_counts(const struct octo_server *server,
                                                        struct octo_transport_counts *sum)
{
    *sum = *server->setup.transport->counts(server->peers.endpoint);
    if (server->peers.quic.endpoint == NULL)
        return sum;
    const struct octo_transport_counts *quic =
        &server->setup.quic->counts(server->peers.quic.endpoint)->transport;
    for (uint32_t i = 0; i < OCTO_REFUSAL_COUNT; i++)
        sum->refusals[i] += quic->refusals[i];
    sum->handshakes += quic->handshakes;
    sum->messages_sent += quic->messages_sent;
    sum->messages_received += quic->messages_received;
    sum->messages_dropped += quic->messages_dropped;
    sum->bytes_sent += quic->bytes_sent;
    sum->bytes_received += quic->bytes_received;
    return sum;
}
