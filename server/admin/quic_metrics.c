/* The metrics of the QUIC transport. docs/kernel/transport.md explains them. */
#include "server/process/state.h"

#include <inttypes.h>

enum measure { RTT, WINDOW, DATAGRAM, SENT, LOST, MEASURES };

static const struct {
    const char *name, *type, *help;
} measures[MEASURES] = {
    [RTT] = {"octo_quic_rtt_seconds", "gauge", "The smoothed round-trip time to a peer."},
    [WINDOW] = {"octo_quic_congestion_window_bytes", "gauge", "The congestion window."},
    [DATAGRAM] = {"octo_quic_datagram_max_bytes", "gauge",
                  "The size of the largest datagram that is known to reach the peer."},
    [SENT] = {"octo_quic_packets_sent_total", "counter", "Packets that were sent to a peer."},
    [LOST] = {"octo_quic_packets_lost_total", "counter",
              "Packets with messages that were declared lost, and sent again."},
};

static void put_path(struct octo_buffer *out, const struct octo_server *server,
                     enum measure measure, uint32_t slot, enum octo_lane lane)
{
    struct octo_quic_path path;

    if (!server->setup.quic->path(server->peers.quic.endpoint, slot, lane, &path))
        return;
    const uint64_t values[MEASURES] = {path.rtt_ns, path.window_bytes, path.datagram_bytes,
                                       path.packets_sent, path.packets_lost};
    octo_put(out, "%s{peer=\"%u\",connection=\"%s\"} ", measures[measure].name,
             server->peers.ids[slot], lane == OCTO_LANE_KERNEL ? "consensus" : "bulk");
    if (measure == RTT)
        octo_put_seconds(out, values[measure]);
    else
        octo_put(out, "%" PRIu64, values[measure]);
    octo_put(out, "\n");
}

void server_quic_metrics(const struct octo_server *server, struct octo_buffer *out)
{
    static const char *const reasons[OCTO_QUIC_DROP_COUNT] = {
#define DROP_WORD(name, word) (word),
        OCTO_QUIC_DROPS(DROP_WORD)
#undef DROP_WORD
    };
    const struct server_quic *quic = &server->peers.quic;

    if (quic->endpoint == NULL)
        return;
    octo_put_metric_header(out, "octo_peer_quic", "gauge",
                           "1 for peers that this node reaches over QUIC, 0 for the others.");
    for (uint32_t slot = 1; slot <= OCTO_NODES_MAX; slot++) {
        const octo_node_id id = octo_server_peer(server, slot);
        if (id != 0 && id != server->options.node_id)
            octo_put(out, "octo_peer_quic{peer=\"%u\"} %d\n", id, server_quic_carries(quic, slot));
    }
    for (enum measure measure = 0; measure < MEASURES; measure++) {
        octo_put_metric_header(out, measures[measure].name, measures[measure].type,
                               measures[measure].help);
        for (uint32_t slot = 1; slot <= OCTO_NODES_MAX; slot++) {
            put_path(out, server, measure, slot, OCTO_LANE_KERNEL);
            put_path(out, server, measure, slot, OCTO_LANE_BULK);
        }
    }
    const struct octo_quic_counts *counts = server->setup.quic->counts(quic->endpoint);
    octo_put_gauge(out, "octo_quic_handshakes", counts->unproven,
                   "Accepted connections that are not authenticated yet.");
    octo_put_metric_header(out, "octo_quic_datagrams_dropped_total", "counter",
                           "Datagrams that arrived and were dropped, by reason.");
    for (uint32_t i = 0; i < OCTO_QUIC_DROP_COUNT; i++)
        octo_put(out, "octo_quic_datagrams_dropped_total{reason=\"%s\"} %" PRIu64 "\n", reasons[i],
                 counts->drops[i]);
}
