/* The answer to the command `status`. */
#include "common/json/json.h"
#include "server/process/state.h"

#include <octo_version.h>

static void put(void *sink, const char *bytes, size_t size)
{
    struct octo_buffer *out = sink;

    octo_assert(size < out->capacity - out->size);
    memcpy(out->bytes + out->size, bytes, size);
    out->size += (uint32_t)size;
    out->bytes[out->size] = 0;
}

const char *admin_disk_text(uint8_t disk)
{
    static const char *const texts[] = {"unknown", "good", "full", "failed"};

    octo_assert(disk < sizeof texts / sizeof *texts);
    return texts[disk];
}

static const char *member_text(const struct octo_members *members, octo_node_id id)
{
    const uint32_t bit = octo_members_find(members, id);

    if ((members->voters & bit) != 0)
        return "voter";
    if ((members->outgoing & bit) != 0)
        return "leaving";
    return (members->learners & bit) != 0 ? "learner" : "none";
}

static void put_nodes(struct octo_json *out, const struct octo_server *server,
                      const struct octo_node_report *report)
{
    struct octo_members members;

    server_kernel_members(server, &members);
    struct octo_json nodes = octo_json_open_list(out, "nodes");
    for (uint32_t slot = 1; slot <= OCTO_NODES_MAX; slot++) {
        const octo_node_id present = octo_server_peer(server, slot);
        const octo_node_id id = present != 0 ? present : members.items[slot - 1].id;
        const bool self = id == server->options.node_id;
        if (id == 0)
            continue;
        struct octo_json node = octo_json_open(&nodes, NULL);
        octo_json_number(&node, "id", id);
        if (present != 0)
            octo_json_text(&node, "address", server->membership.table.nodes[slot - 1].address);
        octo_json_text(&node, "member", member_text(&members, id));
        octo_json_bool(&node, "connected", self || server_peers_up(server, id));
        if (!self && server->kernel.view.role == OCTO_ROLE_LEADER) {
            octo_json_number(&node, "match", report->nodes[slot - 1].match);
            octo_json_number(&node, "inflight", report->nodes[slot - 1].inflight);
            octo_json_text(&node, "disk", admin_disk_text(report->nodes[slot - 1].disk));
            if (report->nodes[slot - 1].rolled_back)
                octo_json_bool(&node, "rolled_back", true);
        }
        octo_json_close(&node);
    }
    octo_json_close(&nodes);
}

static void put_elections(struct octo_json *out, const struct octo_meter *meter)
{
    struct octo_json elections = octo_json_open(out, "elections");
    for (uint32_t cause = 0; cause < OCTO_CAUSE_COUNT; cause++)
        octo_json_number(&elections, octo_cause_text((enum octo_cause)cause),
                         meter->elections[cause]);
    octo_json_close(&elections);
}

static void put_clients(struct octo_json *out, const struct octo_server *server)
{
    const struct octo_gateway_counts *counts = octo_gateway_counts(server->gateway);

    struct octo_json clients = octo_json_open(out, "clients");
    octo_json_number(&clients, "connections",
                     server->setup.redis ? server->redis.count : counts->clients);
    if (server->setup.redis) {
        const struct octo_resp_facts *facts = &server->redis.protocol.facts;
        octo_json_number(&clients, "connections_max", facts->clients_max);
        octo_json_number(&clients, "connections_total", facts->connections_total);
        octo_json_number(&clients, "connections_refused", facts->connections_refused);
    }
    octo_json_number(&clients, "requests", counts->requests);
    octo_json_number(&clients, "requests_waiting", counts->busy);
    octo_json_number(&clients, "outcome_unknown", counts->fates_unknown);
    struct octo_json outcomes = octo_json_open(&clients, "outcomes");
    for (uint32_t fate = OCTO_FATE_DONE; fate < OCTO_FATE_COUNT; fate++)
        octo_json_number(&outcomes, octo_fate_word((enum octo_fate)fate),
                         server->meter.fates[fate]);
    octo_json_close(&outcomes);
    octo_json_close(&clients);
}

static void put_transport(struct octo_json *out, const struct octo_server *server)
{
    if (server->peers.endpoint == NULL)
        return;
    struct octo_transport_counts sum;
    const struct octo_transport_counts *counts = server_peers_counts(server, &sum);
    struct octo_json transport = octo_json_open(out, "transport");
    if (server->peers.quic.endpoint != NULL)
        octo_json_number(&transport, "quic_peers", octo_members_count(server->peers.quic.carried));
    octo_json_number(&transport, "messages_sent", counts->messages_sent);
    octo_json_number(&transport, "messages_received", counts->messages_received);
    octo_json_number(&transport, "messages_dropped", counts->messages_dropped);
    octo_json_number(&transport, "bytes_sent", counts->bytes_sent);
    octo_json_number(&transport, "bytes_received", counts->bytes_received);
    struct octo_json refused = octo_json_open(&transport, "refused");
    for (uint32_t i = 1; i < OCTO_REFUSAL_COUNT; i++)
        if (counts->refusals[i] > 0)
            octo_json_number(&refused, octo_refusal_word((enum octo_refusal)i),
                             counts->refusals[i]);
    octo_json_close(&refused);
    octo_json_close(&transport);
}

/* The percentiles are capped at the bound of the last bucket. */
static void put_times(struct octo_json *out, const char *name,
                      const struct octo_histogram *histogram)
{
    const octo_time_ns most = octo_meter_bounds[OCTO_METER_BOUNDS - 1];

    struct octo_json times = octo_json_open(out, name);
    octo_json_number(&times, "count", octo_histogram_count(histogram));
    octo_json_number(&times, "p50_us",
                     octo_min_u64(octo_histogram_reach(histogram, 50), most) / 1000);
    octo_json_number(&times, "p99_us",
                     octo_min_u64(octo_histogram_reach(histogram, 99), most) / 1000);
    octo_json_close(&times);
}

static uint32_t year_days(uint32_t year)
{
    return year % 4 == 0 && (year % 100 != 0 || year % 400 == 0) ? 366 : 365;
}

static uint32_t month_days(uint32_t year, uint32_t month)
{
    static const uint8_t days[12] = {31, 28, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31};

    return days[month] + (month == 1 ? year_days(year) - 365 : 0);
}

/* gmtime_r is not pure: it may read the files of the time zone. */
static void put_utc(struct octo_json *out, const char *name, octo_time_ns wall)
{
    const uint32_t second = (uint32_t)(wall / OCTO_SECOND % 86400);
    uint32_t day = (uint32_t)(wall / OCTO_SECOND / 86400);
    uint32_t year = 1970;
    uint32_t month = 0;

    while (day >= year_days(year))
        day -= year_days(year++);
    while (month < 11 && day >= month_days(year, month))
        day -= month_days(year, month++);
    octo_assert(day < month_days(year, month));
    octo_json_format(out, name, "\"%u-%02u-%02uT%02u:%02u:%02uZ\"", year, month + 1, day + 1,
                     second / 3600, second / 60 % 60, second % 60);
}

static void put_halt(struct octo_json *out, const struct octo_server *server)
{
    const struct octo_halt halt = octo_halt_explain(server->lifecycle.halt_reason);

    if (server->lifecycle.halt_reason == OCTO_ERR_OK) {
        octo_json_text(out, "last_halt", NULL);
        return;
    }
    struct octo_json last = octo_json_open(out, "last_halt");
    put_utc(&last, "time", server->lifecycle.halt_wall);
    octo_json_text(&last, "reason", halt.happened);
    octo_json_text(&last, "do", halt.todo);
    octo_json_close(&last);
}

static void put_readiness(struct octo_json *out, const struct octo_server *server)
{
    const struct admin_readiness *state = &server->admin.readiness;
    const char *unready = octo_server_unready(server);

    octo_json_bool(out, "ready", unready == NULL);
    if (unready != NULL)
        octo_json_text(out, "not_ready", unready);
    octo_json_number(out, "leader_commit",
                     octo_max_u64(state->leader_commit, server->kernel.view.commit));
    if (state->no_space_count != 0)
        octo_json_number(out, "no_space_ms_ago", (server->now - state->no_space_at) / OCTO_MS);
}

void admin_status(const struct octo_server *server, struct octo_buffer *out)
{
    const struct octo_node_view *view = &server->kernel.view;
    struct octo_node_report report;

    server_kernel_report(server, &report);
    struct octo_json status = {.put = put, .sink = out, .escapes = OCTO_JSON_HEX_QUOTES};
    octo_json_text(&status, "version", OCTO_VERSION);
    octo_json_number(&status, "pid", server->setup.process_id);
    octo_json_hash(&status, "cluster", server->options.cluster_id);
    octo_json_number(&status, "node", server->options.node_id);
    octo_json_text(&status, "role", octo_role_text(view->role));
    octo_json_number(&status, "leader", view->leader);
    octo_json_number(&status, "term", view->term);
    octo_json_number(&status, "last", view->last);
    octo_json_number(&status, "durable", view->durable);
    octo_json_number(&status, "commit", view->commit);
    octo_json_number(&status, "applied", view->applied);
    octo_json_number(&status, "snapshot", view->snapshot);
    octo_json_text(&status, "machine", server->machine->name);
    octo_json_number(&status, "machine_version", admin_versions(server).in_force);
    octo_json_number(&status, "machine_code_version", server->machine->version);
    octo_json_number(&status, "lost_below", view->floor_index);
    octo_json_number(&status, "uptime_ms", (server->now - server->lifecycle.began) / OCTO_MS);
    octo_json_number(&status, "restarts", server->lifecycle.restarts);
    octo_json_bool(&status, "stopping", server->lifecycle.stopping);
    octo_json_text(&status, "disk", admin_disk_text(report.disk));
    put_readiness(&status, server);
    octo_json_number(&status, "sessions", report.sessions);
    octo_json_number(&status, "keys", report.things);
    octo_json_number(&status, "memory", report.things_bytes);
    octo_json_number(&status, "memory_max", server->options.memory_bytes);
    server_digests_status(server, &status);
    put_nodes(&status, server, &report);
    put_elections(&status, &server->meter);
    octo_json_number(&status, "disk_waiting", server->kernel.disk_pending);
    put_clients(&status, server);
    put_times(&status, "disk_syncs", &server->meter.syncs);
    put_times(&status, "commits", &server->meter.commits);
    octo_json_number(&status, "disk_errors", server->meter.disk_errors);
    put_transport(&status, server);
    put_halt(&status, server);
    octo_json_close(&status);
}
