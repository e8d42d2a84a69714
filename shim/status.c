/* How a node is: for clients (INFO), for the program that it is a part of, and as JSON for octoctl.
 */
#include "shim/system/clock.h"
#include "server/base/address.h"
#include "shim/host/host.h"
#include "server/base/text.h"

#include <stdio.h>
#include <time.h>
#include <unistd.h>

void octo_host_facts(struct octo_host *host)
{
    struct octo_resp_facts *facts = octo_clients_facts(host->clients);
    struct octo_address address;

    facts->started = host->started;
    facts->process_id = (uint64_t)getpid();
    facts->node = host->options.node_id;
    facts->memory_bytes_max = host->options.memory_bytes;
    if (octo_address_listen(host->options.client_listen, &address) == OCTO_ERR_OK)
        facts->port = address.port;
    facts->node_count = 0;
    for (uint32_t slot = 1; slot <= OCTO_NODES_MAX; slot++) {
        const octo_node_id id = octo_roster_at(&host->contacts.roster, slot);
        const struct octo_shim_node *node = &host->contacts.roster.nodes[slot - 1];
        struct octo_resp_node *told = &facts->nodes[facts->node_count];
        if (id == 0 || id == host->options.node_id)
            continue;
        *told = (struct octo_resp_node){.id = id};
        if (node->client_address != NULL &&
            octo_address_parse(node->client_address, &address) == OCTO_ERR_OK) {
            memcpy(told->host, address.host, sizeof told->host);
            told->port = address.port;
        }
        facts->node_count++;
    }
}

void octo_host_measure(const struct octo_host *host, struct octo_service_metrics *metrics)
{
    const struct octo_node_view *view = &host->core.view;
    struct octo_node_report report = {.things = 0};
    struct octo_members members = {.index = 0};

    if (host->core.node != NULL) {
        octo_node_tell(host->core.node, host->core.machine, &report);
        octo_node_members(host->core.node, &members);
    }
    *metrics = (struct octo_service_metrics){.role = view->role,
                                             .term = view->term,
                                             .last = view->last,
                                             .commit = view->commit,
                                             .applied = view->applied,
                                             .snapshot = view->snapshot,
                                             .things = report.things,
                                             .things_bytes = report.things_bytes,
                                             .disk_errors = host->core.meter.disk_errors,
                                             .restarts = host->restarts,
                                             .voters = octo_members_voting(&members),
                                             .learners = members.learners,
                                             .disk_waiting = host->core.disk_busy};
    for (uint32_t slot = 1; slot <= OCTO_NODES_MAX; slot++) {
        const octo_node_id id = octo_roster_at(&host->contacts.roster, slot);
        metrics->nodes_connected += host->peers != NULL && octo_peers_up(host->peers, id);
        metrics->members[slot - 1] = members.items[slot - 1].id;
        metrics->match[slot - 1] = report.nodes[slot - 1].match;
    }
    memcpy(metrics->fates, host->core.meter.fates, sizeof metrics->fates);
    memcpy(metrics->elections, host->core.meter.elections, sizeof metrics->elections);
}

/* ---- JSON ------------------------------------------------------------------------------------ */

static void put_text(struct octo_buffer *out, const char *name, const char *text)
{
    octo_put(out, "\"%s\":\"", name);
    for (const char *at = text; *at != 0; at++) {
        const uint8_t byte = (uint8_t)*at;
        if (byte < ' ' || byte == '"' || byte == '\\')
            octo_put(out, "\\u%04x", byte);
        else
            octo_put(out, "%c", byte);
    }
    octo_put(out, "\",");
}

static void put_number(struct octo_buffer *out, const char *name, uint64_t number)
{
    octo_put(out, "\"%s\":%llu,", name, (unsigned long long)number);
}

/* The comma behind the last member goes. */
static void put_end(struct octo_buffer *out, char bracket)
{
    if (out->bytes[out->size - 1] == ',')
        out->size--;
    octo_put(out, "%c", bracket);
}

const char *octo_host_disk_text(uint8_t disk)
{
    static const char *const texts[] = {"unknown", "good", "full", "failed"};

    octo_assert(disk < sizeof texts / sizeof *texts);
    return texts[disk];
}

static void put_nodes(struct octo_buffer *out, const struct octo_host *host,
                      const struct octo_node_report *report)
{
    struct octo_members members = {.index = 0};

    if (host->core.node != NULL)
        octo_node_members(host->core.node, &members);
    octo_put(out, "\"nodes\":[");
    for (uint32_t slot = 1; slot <= OCTO_NODES_MAX; slot++) {
        const octo_node_id present = octo_roster_at(&host->contacts.roster, slot);
        const octo_node_id id = present != 0 ? present : members.items[slot - 1].id;
        const bool self = id == host->options.node_id;
        if (id == 0)
            continue;
        octo_put(out, "{");
        put_number(out, "id", id);
        if (present != 0)
            put_text(out, "address", host->contacts.roster.nodes[slot - 1].address);
        put_text(out, "member", octo_member_text(&members, id));
        octo_put(out, "\"connected\":%s,",
                 self || (host->peers != NULL && octo_peers_up(host->peers, id)) ? "true"
                                                                                 : "false");
        if (!self && host->core.view.role == OCTO_ROLE_LEADER) {
            put_number(out, "match", report->nodes[slot - 1].match);
            put_number(out, "inflight", report->nodes[slot - 1].inflight);
            put_text(out, "disk", octo_host_disk_text(report->nodes[slot - 1].disk));
        }
        put_end(out, '}');
        octo_put(out, ",");
    }
    put_end(out, ']');
    octo_put(out, ",");
}

static void put_elections(struct octo_buffer *out, const struct octo_meter *meter)
{
    octo_put(out, "\"elections\":{");
    for (uint32_t cause = 0; cause < OCTO_CAUSE_COUNT; cause++)
        put_number(out, octo_cause_text((enum octo_cause)cause), meter->elections[cause]);
    put_end(out, '}');
    octo_put(out, ",");
}

static void put_clients(struct octo_buffer *out, const struct octo_host *host)
{
    const struct octo_gateway_counts *counts = octo_gateway_counts(host->gateway);

    octo_put(out, "\"clients\":{");
    put_number(out, "connections", counts->callers);
    if (host->clients != NULL) {
        const struct octo_resp_facts *facts = octo_clients_facts(host->clients);
        put_number(out, "connections_max", facts->clients_max);
        put_number(out, "connections_total", facts->connections_total);
        put_number(out, "connections_refused", facts->connections_refused);
    }
    put_number(out, "requests", counts->requests);
    put_number(out, "requests_waiting", counts->busy);
    put_number(out, "outcome_unknown", counts->fates_unknown);
    octo_put(out, "\"outcomes\":{");
    for (uint32_t fate = OCTO_FATE_DONE; fate < OCTO_FATE_COUNT; fate++)
        put_number(out, octo_fate_word((enum octo_fate)fate), host->core.meter.fates[fate]);
    put_end(out, '}');
    octo_put(out, ",");
    put_end(out, '}');
    octo_put(out, ",");
}

static void put_transport(struct octo_buffer *out, const struct octo_host *host)
{
    if (host->peers == NULL)
        return;
    const struct octo_transport_counts *counts = octo_peers_counts(host->peers);
    octo_put(out, "\"transport\":{");
    put_number(out, "messages_sent", counts->messages_sent);
    put_number(out, "messages_received", counts->messages_received);
    put_number(out, "messages_dropped", counts->messages_dropped);
    put_number(out, "bytes_sent", counts->bytes_sent);
    put_number(out, "bytes_received", counts->bytes_received);
    octo_put(out, "\"refused\":{");
    for (uint32_t i = 1; i < OCTO_REFUSAL_COUNT; i++)
        if (counts->refusals[i] > 0)
            put_number(out, octo_refusal_word((enum octo_refusal)i), counts->refusals[i]);
    put_end(out, '}');
    put_end(out, '}');
    octo_put(out, ",");
}

/* What half of all do not pass, and 99 in 100, in microseconds; the last bound where that is above.
 */
static void put_times(struct octo_buffer *out, const char *name,
                      const struct octo_histogram *histogram)
{
    const octo_time_ns most = octo_meter_bounds[OCTO_METER_BOUNDS - 1];

    octo_put(out, "\"%s\":{", name);
    put_number(out, "count", octo_histogram_count(histogram));
    put_number(out, "p50_us", octo_min_u64(octo_histogram_reach(histogram, 50), most) / 1000);
    put_number(out, "p99_us", octo_min_u64(octo_histogram_reach(histogram, 99), most) / 1000);
    put_end(out, '}');
    octo_put(out, ",");
}

static void put_halt(struct octo_buffer *out, const struct octo_host *host)
{
    const time_t when = (time_t)(host->halt_wall / OCTO_SECOND);
    const struct octo_halt halt = octo_halt_explain(host->halt_reason);
    char text[32];
    struct tm utc;

    if (host->halt_reason == OCTO_ERR_OK) {
        octo_put(out, "\"last_halt\":null,");
        return;
    }
    gmtime_r(&when, &utc);
    (void)strftime(text, sizeof text, "%Y-%m-%dT%H:%M:%SZ", &utc);
    octo_put(out, "\"last_halt\":{");
    put_text(out, "time", text);
    put_text(out, "reason", halt.happened);
    put_text(out, "do", halt.todo);
    put_end(out, '}');
    octo_put(out, ",");
}

void octo_host_status(struct octo_host *host, struct octo_buffer *out)
{
    const struct octo_node_view *view = &host->core.view;
    struct octo_node_report report;

    octo_node_tell(host->core.node, host->core.effects.machine, &report);
    octo_put(out, "{");
    put_text(out, "version", OCTO_VERSION);
    put_number(out, "pid", (uint64_t)getpid());
    octo_put(out, "\"cluster\":\"%016llx\",", (unsigned long long)host->options.cluster_id);
    put_number(out, "node", host->options.node_id);
    put_text(out, "role", octo_role_text(view->role));
    put_number(out, "leader", view->leader);
    put_number(out, "term", view->term);
    put_number(out, "last", view->last);
    put_number(out, "durable", view->durable);
    put_number(out, "commit", view->commit);
    put_number(out, "applied", view->applied);
    put_number(out, "snapshot", view->snapshot);
    put_number(out, "lost_below", view->floor_index);
    put_number(out, "uptime_ms", (octo_clock() - host->started) / OCTO_MS);
    put_number(out, "restarts", host->restarts);
    octo_put(out, "\"stopping\":%s,", host->stopping ? "true" : "false");
    put_text(out, "disk", octo_host_disk_text(report.disk));
    put_number(out, "sessions", report.sessions);
    put_number(out, "keys", report.things);
    put_number(out, "memory", report.things_bytes);
    put_number(out, "memory_max", host->options.memory_bytes);
    put_nodes(out, host, &report);
    put_elections(out, &host->core.meter);
    put_number(out, "disk_waiting", host->core.disk_busy);
    put_clients(out, host);
    put_times(out, "disk_syncs", &host->core.meter.syncs);
    put_times(out, "commits", &host->core.meter.commits);
    put_number(out, "disk_errors", host->core.meter.disk_errors);
    put_transport(out, host);
    put_halt(out, host);
    put_end(out, '}');
}
