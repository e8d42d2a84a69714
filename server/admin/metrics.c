/* The metrics for Prometheus. docs/kernel/monitoring.md explains them. */
#include "server/process/state.h"

#include <octo_version.h>
#include <inttypes.h>

/* ---- Lines ----------------------------------------------------------------------------------- */

static void counter(struct octo_buffer *out, const char *name, uint64_t value, const char *help)
{
    octo_put_metric_header(out, name, "counter", help);
    octo_put(out, "%s %" PRIu64 "\n", name, value);
}

static void labelled(struct octo_buffer *out, const char *name, const char *label, const char *text,
                     uint64_t value)
{
    octo_put(out, "%s{%s=\"%s\"} %" PRIu64 "\n", name, label, text, value);
}

static void of_peer(struct octo_buffer *out, const char *name, octo_node_id peer, uint64_t value)
{
    octo_put(out, "%s{peer=\"%u\"} %" PRIu64 "\n", name, peer, value);
}

/* Appends seconds without trailing zeros. */
static void put_bound(struct octo_buffer *out, octo_time_ns bound)
{
    octo_put_seconds(out, bound);
    while (out->bytes[out->size - 1] == '0')
        out->size--;
    if (out->bytes[out->size - 1] == '.')
        out->size--;
}

static void histogram(struct octo_buffer *out, const char *name,
                      const struct octo_histogram *histogram, const char *help)
{
    uint64_t count = 0;

    octo_put_metric_header(out, name, "histogram", help);
    for (uint32_t i = 0; i < OCTO_METER_BOUNDS; i++) {
        count += histogram->buckets[i];
        octo_put(out, "%s_bucket{le=\"", name);
        put_bound(out, octo_meter_bounds[i]);
        octo_put(out, "\"} %" PRIu64 "\n", count);
    }
    count += histogram->buckets[OCTO_METER_BOUNDS];
    octo_put(out, "%s_bucket{le=\"+Inf\"} %" PRIu64 "\n%s_sum ", name, count, name);
    octo_put_seconds(out, histogram->sum);
    octo_put(out, "\n%s_count %" PRIu64 "\n", name, count);
}

/* ---- The cluster ----------------------------------------------------------------------------- */

static void put_role(struct octo_buffer *out, const struct octo_node_view *view)
{
    octo_put_metric_header(out, "octo_role", "gauge",
                           "1 for the node's current role, otherwise 0.");
    for (uint32_t role = OCTO_ROLE_STARTING; role <= OCTO_ROLE_HALTED; role++)
        labelled(out, "octo_role", "role", octo_role_text((enum octo_role)role),
                 view->role == (enum octo_role)role);
    octo_put_gauge(out, "octo_leader_node", view->leader,
                   "ID of the leader known to this node, or 0.");
    octo_put_gauge(out, "octo_term", view->term, "Current Raft term.");
    octo_put_gauge(out, "octo_log_last_index", view->last,
                   "Index of the last entry in the node's log.");
    octo_put_gauge(out, "octo_log_durable_index", view->durable,
                   "Index of the last entry that is durable on this node.");
    octo_put_gauge(out, "octo_commit_index", view->commit,
                   "Index of the last entry that this node knows to be committed.");
    octo_put_gauge(out, "octo_applied_index", view->applied,
                   "Index of the last entry applied to the state machine.");
    octo_put_gauge(out, "octo_snapshot_index", view->snapshot,
                   "Index of the last entry in the newest snapshot.");
    octo_put_gauge(out, "octo_recovering", view->floor_index != 0,
                   "1 while the node recovers lost entries from its peers.");
}

static void put_elections(struct octo_buffer *out, const struct octo_server *server,
                          const uint32_t *probes)
{
    const struct octo_meter *meter = &server->meter;

    counter(out, "octo_elections_started_total",
            octo_meter_probe(meter, probes, OCTO_MARK_ELECTION_STARTED),
            "Elections started by this node.");
    octo_put_metric_header(out, "octo_election_causes_total", "counter",
                           "Elections started by this node, by cause.");
    for (uint32_t cause = 0; cause < OCTO_CAUSE_COUNT; cause++)
        labelled(out, "octo_election_causes_total", "cause",
                 octo_cause_text((enum octo_cause)cause), meter->elections[cause]);
    counter(out, "octo_elections_won_total",
            octo_meter_probe(meter, probes, OCTO_MARK_ELECTION_WON), "Elections won by this node.");
    octo_put_metric_header(out, "octo_leads_lost_total", "counter",
                           "How often this node stopped leading, by reason.");
    for (uint32_t i = 0; i < SERVER_STEP_DOWN_CAUSES; i++)
        labelled(out, "octo_leads_lost_total", "reason", server_step_downs[i].word,
                 octo_meter_probe(meter, probes, server_step_downs[i].probe));
}

static void put_peers(struct octo_buffer *out, const struct octo_server *server,
                      const struct octo_node_report *report)
{
    octo_node_id ids[OCTO_NODES_MAX];

    if (server->peers.endpoint == NULL)
        return;
    for (uint32_t slot = 1; slot <= OCTO_NODES_MAX; slot++)
        ids[slot - 1] = octo_server_peer(server, slot);
    ids[octo_slot(server->options.node_id) - 1] = 0;
    octo_put_metric_header(out, "octo_peer_connected", "gauge",
                           "1 for nodes that this one is connected to.");
    for (uint32_t i = 0; i < OCTO_NODES_MAX; i++)
        if (ids[i] != 0)
            of_peer(out, "octo_peer_connected", ids[i], server_peers_up(server, ids[i]));
    if (server->kernel.view.role != OCTO_ROLE_LEADER)
        return;
    octo_put_metric_header(out, "octo_peer_match_index", "gauge",
                           "Index of a follower's last durable entry (leader only).");
    for (uint32_t i = 0; i < OCTO_NODES_MAX; i++)
        if (ids[i] != 0)
            of_peer(out, "octo_peer_match_index", ids[i], report->nodes[i].match);
    octo_put_metric_header(
        out, "octo_peer_inflight", "gauge",
        "Messages with entries that a follower has not acknowledged (leader only).");
    for (uint32_t i = 0; i < OCTO_NODES_MAX; i++)
        if (ids[i] != 0)
            of_peer(out, "octo_peer_inflight", ids[i], report->nodes[i].inflight);
}

static void put_transport(struct octo_buffer *out, const struct octo_server *server)
{
    if (server->peers.endpoint == NULL)
        return;
    struct octo_transport_counts sum;
    const struct octo_transport_counts *counts = server_peers_counts(server, &sum);
    counter(out, "octo_peer_messages_sent_total", counts->messages_sent, "Messages sent to peers.");
    counter(out, "octo_peer_messages_received_total", counts->messages_received,
            "Messages received from peers.");
    counter(out, "octo_peer_messages_dropped_total", counts->messages_dropped,
            "Messages to other nodes that did not fit into the queue; they are sent again.");
    counter(out, "octo_peer_sent_bytes_total", counts->bytes_sent, "Bytes sent to peers.");
    counter(out, "octo_peer_received_bytes_total", counts->bytes_received,
            "Bytes received from peers.");
    octo_put_metric_header(out, "octo_peer_refusals_total", "counter",
                           "Connections between nodes that one of them refused, by reason.");
    for (uint32_t i = 1; i < OCTO_REFUSAL_COUNT; i++)
        labelled(out, "octo_peer_refusals_total", "reason", octo_refusal_word((enum octo_refusal)i),
                 counts->refusals[i]);
}

/* ---- Clients --------------------------------------------------------------------------------- */

static void put_connections(struct octo_buffer *out, const struct octo_resp_facts *facts,
                            uint32_t connections)
{
    octo_put_gauge(out, "octo_client_connections", connections, "Open client connections.");
    octo_put_gauge(out, "octo_client_connections_max", facts->clients_max,
                   "Maximum number of client connections.");
    counter(out, "octo_client_connections_accepted_total", facts->connections_total,
            "Client connections since the node started.");
    counter(out, "octo_client_connections_refused_total", facts->connections_refused,
            "Client connections rejected at the limit, or because of their user.");
}

static void put_clients(struct octo_buffer *out, const struct octo_server *server)
{
    const struct octo_gateway_counts *counts = octo_gateway_counts(server->gateway);

    if (server->setup.redis)
        put_connections(out, &server->redis.protocol.facts, server->redis.count);
    if (server->setup.redis)
        octo_put_gauge(out, "octo_clients_awaiting", server->waits.count,
                       "Clients that wait for a change with AWAIT.");
    octo_put_gauge(out, "octo_requests_waiting", counts->busy, "Client requests in flight.");
    octo_put_metric_header(out, "octo_requests_total", "counter",
                           "Requests for the cluster that this node's clients made, by outcome; "
                           "one may hold many commands.");
    for (uint32_t fate = OCTO_FATE_DONE; fate < OCTO_FATE_COUNT; fate++)
        labelled(out, "octo_requests_total", "outcome", octo_fate_word((enum octo_fate)fate),
                 server->meter.fates[fate]);
}

/* ---- Memory and disk ------------------------------------------------------------------------- */

static void put_state(struct octo_buffer *out, const struct octo_server *server,
                      const struct octo_node_report *report)
{
    struct octo_limits limits = octo_limits_of(&server->kernel.config);

    if (server->kernel.node != NULL)
        octo_node_limits(server->kernel.node, &limits); /* those in force, which may be lower */
    octo_put_gauge(out, "octo_keys", report->things, "Number of keys.");
    octo_put_gauge(out, "octo_memory_used_bytes", report->things_bytes,
                   "Memory used by keys and values.");
    octo_put_gauge(out, "octo_memory_max_bytes", octo_limits_memory(&limits),
                   "Memory limit for keys and values: the lowest memory-bytes of all nodes.");
    octo_put_gauge(out, "octo_sessions", report->sessions,
                   "Client sessions in the cluster, one for each connection that writes.");
    octo_put_gauge(out, "octo_sessions_max", limits.sessions_max,
                   "Maximum number of sessions: the lowest sessions-max of all nodes.");
}

static void put_disk(struct octo_buffer *out, const struct octo_server *server,
                     const struct octo_node_report *report)
{
    octo_put_metric_header(out, "octo_disk_state", "gauge",
                           "1 for the disk's current state, otherwise 0.");
    for (uint8_t state = 0; state < 4; state++)
        labelled(out, "octo_disk_state", "state", admin_disk_text(state), report->disk == state);
    octo_put_gauge(out, "octo_disk_operations_waiting", server->kernel.disk_pending,
                   "Disk operations in flight.");
    counter(out, "octo_disk_errors_total", server->meter.disk_errors, "Failed disk operations.");
    histogram(out, "octo_disk_sync_seconds", &server->meter.syncs,
              "Latency of durable disk writes.");
    histogram(out, "octo_commit_seconds", &server->meter.commits,
              "Latency from appending an entry to committing it (leader only).");
}

void octo_server_metrics_page(const struct octo_server *server, struct octo_buffer *out)
{
    const uint32_t *probes =
        server->kernel.node == NULL ? NULL : octo_node_marks(server->kernel.node);
    struct octo_node_report report;

    server_kernel_report(server, &report);
    octo_put_metric_header(out, "octo_build_info", "gauge",
                           "Always 1; the labels give the version, cluster and node.");
    octo_put(out, "octo_build_info{version=\"%s\",cluster=\"%" PRIu64 "\",node=\"%u\"} 1\n",
             OCTO_VERSION, server->options.cluster_id, server->options.node_id);
    octo_put_gauge(out, "octo_machine_version", admin_versions(server).in_force,
                   "Active version of the state machine.");
    octo_put_gauge(out, "octo_machine_code_version", server->machine->version,
                   "The newest version of the state machine that this program can run.");
    put_role(out, &server->kernel.view);
    octo_put_metric_header(out, "octo_log_time_ahead_seconds", "gauge",
                           "How far the cluster's time is ahead of this node's clock.");
    octo_put(out, "octo_log_time_ahead_seconds ");
    octo_put_seconds(out, server->diagnostics.ahead_ns);
    octo_put(out, "\n");
    put_elections(out, server, probes);
    counter(out, "octo_restarts_total", server->lifecycle.restarts,
            "How often the node restarted within the process, after its disk had failed.");
    put_peers(out, server, &report);
    put_transport(out, server);
    server_quic_metrics(server, out);
    put_clients(out, server);
    put_state(out, server, &report);
    server_digests_metrics(server, out);
    put_disk(out, server, &report);
}
