/* The metrics of docs/kernel/monitoring.md, and the numbers of "status". Each has to be there once,
 * and to agree with the kernel, with what the host has seen, or at least with the other report. */
#include "sim/octo/server/operator/state.h"
#include "sim/octo/server/state.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#define PAGE_BYTES 65536u
#define NAME_BYTES 160u
#define ANY        (-2) /* The host cannot know the value. */
#define ABSENT     (-1)

struct reports {
    struct octo_world *world;
    const struct request *request;
    const struct machine *machine;
    const char *status, *page;
    const char *latest; /* Samples are mostly judged in the order of the page. */
    uint32_t unread;    /* The page has this many samples that have not been judged. */
};

/* Joins texts up to a NULL, faster than snprintf would. Returns the length. */
static size_t join(char *to, size_t capacity, const char *const *texts)
{
    size_t used = 0;

    for (; *texts != NULL; texts++) {
        const size_t size = strlen(*texts);
        octo_assert(size < capacity - used);
        memcpy(to + used, *texts, size + 1);
        used += size;
    }
    return used;
}

#define JOIN(to, ...) join((to), sizeof(to), (const char *const[]){__VA_ARGS__, NULL})

/* A path has the keys of nested objects, with dots between them. */
static int64_t status_number(const char *text, const char *path)
{
    char key[NAME_BYTES];
    const char *const dot = strchr(path, '.');

    if (dot == NULL)
        return answer_number(text, path, ABSENT);
    (void)snprintf(key, sizeof key, "\"%.*s\":{", (int)(dot - path), path);
    text = strstr(text, key);
    return text != NULL ? status_number(text, dot + 1) : ABSENT;
}

/* Returns the value of a sample in units of 10^-decimals. */
static int64_t decimal_read(const char *text, uint32_t decimals)
{
    char *end;
    int64_t value = strtoll(text, &end, 10);

    for (end += *end == '.'; decimals > 0; decimals--)
        value = 10 * value + (*end >= '0' && *end <= '9' ? *end++ - '0' : 0);
    return end > text && strchr("\"\n", *end) != NULL ? value : ABSENT;
}

/* Returns the value of a metric, which may be NULL like the path in the status. */
static int64_t expect(struct reports *reports, const char *metric, const char *path, int64_t value)
{
    char line[NAME_BYTES + 2];

    if (metric != NULL) {
        const size_t size = JOIN(line, "\n", metric, " ");
        const char *at = reports->latest != NULL ? strstr(reports->latest, line) : NULL;
        reports->latest = at = at != NULL ? at : strstr(reports->page, line);
        const uint32_t decimals = strstr(line, "_seconds ") || strstr(line, "_sum ") ? 9 : 0;
        const int64_t shown = at != NULL ? decimal_read(at + size, decimals) : ABSENT;
        reports->unread -= at != NULL;
        if (value == ANY ? shown < 0 : shown != value)
            request_fail(reports->world, reports->request, "disagrees with its metric %s", metric);
        value = shown;
    }
    if (path != NULL && (value == ANY ? status_number(reports->status, path) < 0
                                      : status_number(reports->status, path) != value))
        request_fail(reports->world, reports->request, "shows a wrong value of %s, or none", path);
    return value;
}

static int64_t expect_labelled(struct reports *reports, const char *family, const char *label,
                               const char *object, int64_t value)
{
    char metric[NAME_BYTES], path[NAME_BYTES];

    (void)JOIN(metric, family, "\"", label, "\"}");
    (void)JOIN(path, object != NULL ? object : "", ".", label);
    return expect(reports, metric, object != NULL ? path : NULL, value);
}

static void require(const struct reports *reports, bool holds, const char *what)
{
    if (!holds)
        request_fail(reports->world, reports->request, "%s", what);
}

/* Each sample follows the lines HELP and TYPE of its family, and only counters end in _total. */
static void syntax_judge(struct reports *reports)
{
    const char *family = "?";
    size_t size = 1;
    bool valid = true;

    for (const char *at = reports->page; valid && *at != '\0'; at += *at == '\n') {
        if (strncmp(at, "# HELP ", 7) == 0) {
            family = at + 7;
            size = strcspn(family, " ");
            at += strcspn(at, "\n");
            valid = strncmp(at, "\n# TYPE ", 8) == 0 && strncmp(at + 8, family, size + 1) == 0 &&
                    (strncmp(at + 8 + size, " counter", 8) == 0) ==
                        (strncmp(family + size - 6, "_total", 6) == 0);
            at += valid;
        } else {
            const size_t name = strcspn(at, " {");
            valid = strncmp(at, family, size) == 0 &&
                    (name == size || strncmp(family + size - 8, "_seconds", 8) == 0);
            reports->unread += strncmp(at, "octo_quic", 9) != 0;
        }
        at += strcspn(at, "\n");
    }
    require(reports, valid, "has metrics that Prometheus would refuse");
}

/* The buckets are cumulative, they bound the sum, and the percentiles of the status are theirs. */
static void histogram_judge(struct reports *reports, const char *family, const char *object)
{
    char name[NAME_BYTES], path[NAME_BYTES];
    int64_t bound = 0, below = 0, least = 0, most = 0, reach[2] = {0, 0};

    (void)snprintf(name, sizeof name, "%s_count", family);
    (void)snprintf(path, sizeof path, "%s.count", object);
    const int64_t count = expect(reports, name, path, ANY);
    const int size = snprintf(name, sizeof name, "\n%s_bucket{le=\"", family);
    for (const char *at = reports->page; (at = strstr(at + 1, name)) != NULL && at[size] != '+';) {
        const int64_t next = decimal_read(at + size, 9);
        const int64_t within = decimal_read(strchr(at, ' ') + 1, 0);
        require(reports, next > bound && within >= below,
                "has a histogram whose buckets are out of order");
        least += (within - below) * bound;
        most += (within - below) * next;
        reach[0] = 100 * below < 50 * count ? next : reach[0];
        reach[1] = 100 * below < 99 * count ? next : reach[1];
        bound = next;
        below = within;
        reports->unread--;
    }
    (void)snprintf(name, sizeof name, "%s_bucket{le=\"+Inf\"}", family);
    (void)expect(reports, name, NULL, count);
    (void)snprintf(name, sizeof name, "%s_sum", family);
    const int64_t sum = expect(reports, name, NULL, ANY);
    require(reports, bound > 0 && below <= count && sum >= least && (sum <= most || below < count),
            "has a histogram whose sum does not fit its buckets");
    for (uint32_t i = 0; i < 2; i++) {
        (void)snprintf(path, sizeof path, "%s.p%u_us", object, i == 0 ? 50 : 99);
        (void)expect(reports, NULL, path, reach[i] / 1000);
    }
}

static void consensus_judge(struct reports *reports, const struct octo_node_view *view)
{
    static const char *const losses[] = {"newer-term", "no-majority", "disk", "no-voter"};
    int64_t causes = 0, lost = 0;

    for (enum octo_role role = OCTO_ROLE_STARTING; role <= OCTO_ROLE_HALTED; role++)
        (void)expect_labelled(reports, "octo_role{role=", octo_role_text(role), NULL,
                              view->role == role);
    (void)expect(reports, "octo_leader_node", NULL, view->leader);
    (void)expect(reports, "octo_term", NULL, (int64_t)view->term);
    (void)expect(reports, "octo_log_last_index", NULL, (int64_t)view->last);
    (void)expect(reports, "octo_log_durable_index", NULL, (int64_t)view->durable);
    (void)expect(reports, "octo_commit_index", NULL, (int64_t)view->commit);
    (void)expect(reports, "octo_applied_index", NULL, (int64_t)view->applied);
    (void)expect(reports, "octo_snapshot_index", NULL, (int64_t)view->snapshot);
    (void)expect(reports, "octo_recovering", NULL, view->floor_index != 0);
    (void)expect(reports, "octo_machine_version", "machine_version", ANY);
    (void)expect(reports, "octo_machine_code_version", "machine_code_version", ANY);
    (void)expect(reports, "octo_log_time_ahead_seconds", NULL, ANY);
    for (enum octo_cause cause = 0; cause < OCTO_CAUSE_COUNT; cause++)
        causes += expect_labelled(
            reports, "octo_election_causes_total{cause=", octo_cause_text(cause), "elections", ANY);
    for (size_t i = 0; i < sizeof losses / sizeof *losses; i++)
        lost += expect_labelled(reports, "octo_leads_lost_total{reason=", losses[i], NULL, ANY);
    const int64_t started = expect(reports, "octo_elections_started_total", NULL, ANY);
    const int64_t won = expect(reports, "octo_elections_won_total", NULL, ANY);
    require(reports,
            lost + (view->role == OCTO_ROLE_LEADER) <= won && won <= started && causes <= started &&
                (causes > 0 || won == 0),
            "has counters of elections that contradict each other");
    require(reports, status_number(reports->status, "leader_commit") >= (int64_t)view->commit,
            "shows that the leader has committed less than the node itself");
    histogram_judge(reports, "octo_commit_seconds", "commits");
}

static void peer_judge(struct reports *reports, octo_node_id id,
                       const struct octo_server_view *view, const struct octo_node_report *report)
{
    const bool leads = view->kernel.role == OCTO_ROLE_LEADER;
    const bool connected = (view->connected & octo_members_bit(octo_slot(id))) != 0;
    const uint32_t inflight = report->nodes[octo_slot(id) - 1].inflight;
    char label[16], start[32];

    (void)snprintf(label, sizeof label, "%u", id);
    (void)snprintf(start, sizeof start, "{\"id\":%u,\"address\":", id);
    (void)expect_labelled(reports, "octo_peer_connected{peer=", label, NULL, connected);
    (void)expect_labelled(reports, "octo_peer_match_index{peer=", label, NULL,
                          leads ? (int64_t)report->nodes[octo_slot(id) - 1].match : ABSENT);
    (void)expect_labelled(reports, "octo_peer_inflight{peer=", label, NULL,
                          leads ? (int64_t)inflight : ABSENT);
    (void)expect_labelled(reports, "octo_peer_quic{peer=", label, NULL,
                          reports->machine->process.quic != NULL ? ANY : ABSENT);
    const char *const row = strstr(reports->status, start);
    const char *const state = row != NULL ? strstr(row, "\"connected\":") : NULL;
    require(reports,
            state != NULL && (state[strlen("\"connected\":")] == 't') == connected &&
                answer_number(row, "inflight", ABSENT) == (leads ? (int64_t)inflight : ABSENT),
            "shows a wrong connection to a peer");
}

static void transport_judge(struct reports *reports, const struct octo_server_view *view,
                            const struct octo_node_report *report)
{
    const struct process *const process = &reports->machine->process;

    if (strstr(reports->status, "\"transport\":") == NULL) {
        require(reports, view->connected == 0, "leaves out its transport");
        return;
    }
    for (uint32_t slot = 1; slot <= OCTO_NODES_MAX; slot++) {
        const octo_node_id id = octo_server_peer(process->server, slot);
        if (id != 0 && id != process->settings.options.node_id)
            peer_judge(reports, id, view, report);
    }
    (void)expect(reports, "octo_peer_messages_sent_total", "transport.messages_sent", ANY);
    (void)expect(reports, "octo_peer_messages_received_total", "transport.messages_received", ANY);
    (void)expect(reports, "octo_peer_messages_dropped_total", "transport.messages_dropped", ANY);
    (void)expect(reports, "octo_peer_sent_bytes_total", "transport.bytes_sent", ANY);
    (void)expect(reports, "octo_peer_received_bytes_total", "transport.bytes_received", ANY);
    (void)expect(reports, NULL, "transport.quic_peers", process->quic != NULL ? ANY : ABSENT);
    const char *const refused = strstr(reports->status, "\"refused\":{");
    for (enum octo_refusal refusal = 1; refused != NULL && refusal < OCTO_REFUSAL_COUNT;
         refusal++) {
        const char *const word = octo_refusal_word(refusal);
        const int64_t count =
            expect_labelled(reports, "octo_peer_refusals_total{reason=", word, NULL, ANY);
        require(reports, answer_number(refused, word, ABSENT) == (count > 0 ? count : ABSENT),
                "disagrees with its metric of refusals");
    }
}

static void clients_judge(struct reports *reports, const struct octo_server_view *view)
{
    const struct machine *const machine = reports->machine;
    const struct contract *const seen = &machine->process.contract;
    const bool listens = cluster_listens(reports->world);
    int64_t open = 0, ended = 0;

    for (uint32_t i = OCTO_PORT_CLIENT; i < machine->connection_capacity; i += OCTO_PORT_COUNT)
        open += machine->connections[i] != NULL && machine->connections[i]->socket != NULL;
    if (listens) {
        (void)expect(reports, "octo_client_connections", "clients.connections", open);
        (void)expect(reports, "octo_client_connections_max", "clients.connections_max",
                     machine->process.settings.options.clients_max);
        (void)expect(reports, "octo_client_connections_accepted_total", "clients.connections_total",
                     seen->clients_adopted);
        (void)expect(reports, "octo_client_connections_refused_total",
                     "clients.connections_refused", seen->clients_refused);
        (void)expect(reports, "octo_clients_awaiting", NULL, view->waits);
    }
    (void)expect(reports, NULL, "clients.connections", ANY);
    const int64_t waiting =
        expect(reports, "octo_requests_waiting", "clients.requests_waiting", ANY);
    for (enum octo_fate fate = OCTO_FATE_DONE; fate < OCTO_FATE_COUNT; fate++)
        ended += expect_labelled(reports, "octo_requests_total{outcome=", octo_fate_word(fate),
                                 "clients.outcomes", listens ? ANY : (int64_t)seen->answers[fate]);
    /* The library's stale reads and refusals end without a request. */
    require(reports,
            waiting >= view->calls &&
                status_number(reports->status, "clients.requests") >=
                    waiting + (cluster_speaks_redis(reports->world) ? ended : 0) &&
                status_number(reports->status, "clients.outcome_unknown") ==
                    status_number(reports->status, "clients.outcomes.unknown"),
            "has counters of requests that contradict each other");
}

static void state_judge(struct reports *reports, const struct octo_server_view *view,
                        const struct octo_node_report *report)
{
    static const char *const states[] = {[OCTO_DISK_STATE_UNKNOWN] = "unknown",
                                         [OCTO_DISK_STATE_GOOD] = "good",
                                         [OCTO_DISK_STATE_FULL] = "full",
                                         [OCTO_DISK_STATE_FAILED] = "failed"};
    struct octo_limits limits;

    octo_node_limits(octo_server_kernel(reports->machine->process.server), &limits);
    (void)expect(reports, "octo_keys", NULL, (int64_t)report->things);
    (void)expect(reports, "octo_memory_used_bytes", NULL, (int64_t)report->things_bytes);
    (void)expect(reports, "octo_memory_max_bytes", NULL, (int64_t)octo_limits_memory(&limits));
    (void)expect(reports, "octo_sessions", NULL, report->sessions);
    (void)expect(reports, "octo_sessions_max", NULL, limits.sessions_max);
    (void)expect(reports, "octo_digest", NULL, ANY);
    (void)expect(reports, "octo_digest_index", "digest_index", ANY);
    (void)expect(reports, "octo_digest_comparisons_total", "digest_comparisons", ANY);
    (void)expect(reports, "octo_digest_differing_nodes", NULL, ANY);
    for (uint32_t state = 0; state < sizeof states / sizeof *states; state++)
        (void)expect_labelled(reports, "octo_disk_state{state=", states[state], NULL,
                              report->disk == state);
    (void)expect(reports, "octo_disk_operations_waiting", "disk_waiting", view->disk_pending);
    (void)expect(reports, "octo_disk_errors_total", "disk_errors", ANY);
    (void)expect(reports, "octo_restarts_total", "restarts", view->restarts);
    histogram_judge(reports, "octo_disk_sync_seconds", "disk_syncs");
}

static void process_judge(struct reports *reports)
{
    const struct process *const process = &reports->machine->process;
    const struct octo_shim_options *const options = &process->settings.options;
    const octo_time_ns halted = process->contract.halt_logged_at / OCTO_SECOND;
    const char *const version = reports->status + strlen("{\"version\":\"");
    char text[NAME_BYTES];

    (void)snprintf(text, sizeof text,
                   "octo_build_info{version=\"%.*s\",cluster=\"%" PRIu64 "\",node=\"%u\"}",
                   (int)strcspn(version, "\""), version, options->cluster_id, options->node_id);
    (void)expect(reports, text, NULL, 1);
    (void)expect(reports, NULL, "pid", ANY);
    (void)expect(reports, NULL, "uptime_ms",
                 (int64_t)((process->now - process->contract.began) / OCTO_MS));
    (void)snprintf(text, sizeof text, "\"cluster\":\"%016" PRIx64 "\"", options->cluster_id);
    require(reports,
            strstr(reports->status, text) != NULL &&
                strstr(reports->status, "\"machine\":\"") != NULL,
            "does not say what it is");
    require(reports,
            (strstr(reports->status, "\"not_ready\":\"") == NULL) == reports->request->answer.ready,
            "does not say whether and why it is not ready");
    (void)snprintf(text, sizeof text, "T%02u:%02u:%02uZ\",\"reason\":\"",
                   (uint32_t)(halted / 3600 % 24), (uint32_t)(halted / 60 % 60),
                   (uint32_t)(halted % 60));
    require(reports,
            process->contract.halt_logged ? strstr(reports->status, text) != NULL &&
                                                strstr(reports->status, "\"do\":\"") != NULL
                                          : strstr(reports->status, "\"last_halt\":null") != NULL,
            "does not show its last halt");
}

void metrics_judge(struct octo_world *world, const struct request *request, const char *status,
                   const struct octo_node_report *report)
{
    char page[PAGE_BYTES];
    struct reports reports = {
        world, request, machine_of(world, request->command.machine), status, page, NULL, 0};
    struct octo_server_view view;

    octo_server_look(reports.machine->process.server, &view);
    octo_server_metrics_page(
        reports.machine->process.server,
        &(struct octo_buffer){.bytes = (uint8_t *)page, .capacity = sizeof page});
    syntax_judge(&reports);
    process_judge(&reports);
    consensus_judge(&reports, &view.kernel);
    transport_judge(&reports, &view, report);
    clients_judge(&reports, &view);
    state_judge(&reports, &view, report);
    require(&reports, reports.unread == 0, "has a metric twice, or one that the manual lacks");
}
