/* What Prometheus is told: docs/running.md explains each, and which are worth an alert. */
#include "shim/system/clock.h"
#include "shim/host/host.h"
#include "server/base/text.h"

#include <dirent.h>
#include <inttypes.h>
#include <stdio.h>
#include <sys/resource.h>
#include <sys/statvfs.h>
#include <unistd.h>

/* ---- Lines ----------------------------------------------------------------------------------- */

static void about(struct octo_buffer *out, const char *name, const char *type, const char *help)
{
    octo_put(out, "# HELP %s %s\n# TYPE %s %s\n", name, help, name, type);
}

static void gauge(struct octo_buffer *out, const char *name, uint64_t value, const char *help)
{
    about(out, name, "gauge", help);
    octo_put(out, "%s %" PRIu64 "\n", name, value);
}

static void counter(struct octo_buffer *out, const char *name, uint64_t value, const char *help)
{
    about(out, name, "counter", help);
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

/* A time in seconds, without a locale's comma. */
static void put_seconds(struct octo_buffer *out, octo_time_ns time)
{
    octo_put(out, "%llu.%09llu", time / OCTO_SECOND, time % OCTO_SECOND);
}

static void histogram(struct octo_buffer *out, const char *name,
                      const struct octo_histogram *histogram, const char *help)
{
    uint64_t count = 0;

    about(out, name, "histogram", help);
    for (uint32_t i = 0; i < OCTO_METER_BOUNDS; i++) {
        count += histogram->buckets[i];
        octo_put(out, "%s_bucket{le=\"%g\"} %" PRIu64 "\n", name,
                 (double)octo_meter_bounds[i] / 1e9, count);
    }
    count += histogram->buckets[OCTO_METER_BOUNDS];
    octo_put(out, "%s_bucket{le=\"+Inf\"} %" PRIu64 "\n%s_sum ", name, count, name);
    put_seconds(out, histogram->sum);
    octo_put(out, "\n%s_count %" PRIu64 "\n", name, count);
}

/* ---- The cluster ----------------------------------------------------------------------------- */

static void put_role(struct octo_buffer *out, const struct octo_node_view *view)
{
    about(out, "octo_role", "gauge", "1 for the role that the node has in the cluster, else 0.");
    for (uint32_t role = OCTO_ROLE_STARTING; role <= OCTO_ROLE_HALTED; role++)
        labelled(out, "octo_role", "role", octo_role_text((enum octo_role)role),
                 view->role == (enum octo_role)role);
    gauge(out, "octo_leader_node", view->leader,
          "The node that leads, as this one knows; 0: none.");
    gauge(out, "octo_term", view->term, "The term: it rises with each election.");
    gauge(out, "octo_log_last_index", view->last, "The last entry in the node's log.");
    gauge(out, "octo_log_durable_index", view->durable,
          "The last entry that is safe on the node's disk.");
    gauge(out, "octo_commit_index", view->commit,
          "The last entry that the node knows to be safe on a majority's disks.");
    gauge(out, "octo_applied_index", view->applied, "The last entry that the node's data hold.");
    gauge(out, "octo_snapshot_index", view->snapshot, "The last entry in the newest snapshot.");
    gauge(out, "octo_recovering", view->floor_index != 0,
          "1 while the node fetches entries from others that its disk has lost.");
}

static void put_elections(struct octo_buffer *out, const struct octo_host *host,
                          const uint32_t *marks)
{
    static const struct {
        enum octo_mark mark;
        const char *why;
    } ends[] = {{OCTO_MARK_STEPPED_DOWN_TERM, "newer-term"},
                {OCTO_MARK_STEPPED_DOWN_QUORUM, "no-majority"},
                {OCTO_MARK_STEPPED_DOWN_DISK, "disk"},
                {OCTO_MARK_STEPPED_DOWN_MEMBER, "no-voter"}};
    const struct octo_meter *meter = &host->core.meter;

    counter(out, "octo_elections_started_total",
            octo_meter_mark(meter, marks, OCTO_MARK_ELECTION_STARTED),
            "Elections that this node began.");
    about(out, "octo_election_causes_total", "counter", "Why it began them.");
    for (uint32_t cause = 0; cause < OCTO_CAUSE_COUNT; cause++)
        labelled(out, "octo_election_causes_total", "cause",
                 octo_cause_text((enum octo_cause)cause), meter->elections[cause]);
    counter(out, "octo_elections_won_total", octo_meter_mark(meter, marks, OCTO_MARK_ELECTION_WON),
            "Elections that it won.");
    about(out, "octo_leads_lost_total", "counter",
          "How often this node stopped leading, by reason.");
    for (uint32_t i = 0; i < sizeof ends / sizeof *ends; i++)
        labelled(out, "octo_leads_lost_total", "reason", ends[i].why,
                 octo_meter_mark(meter, marks, ends[i].mark));
}

static void put_peers(struct octo_buffer *out, const struct octo_host *host,
                      const struct octo_node_report *report)
{
    octo_node_id ids[OCTO_NODES_MAX];

    if (host->peers == NULL)
        return;
    for (uint32_t slot = 1; slot <= OCTO_NODES_MAX; slot++)
        ids[slot - 1] = octo_roster_at(&host->contacts.roster, slot);
    ids[octo_slot(host->options.node_id) - 1] = 0;
    about(out, "octo_peer_connected", "gauge", "1 for nodes that this one is connected to.");
    for (uint32_t i = 0; i < OCTO_NODES_MAX; i++)
        if (ids[i] != 0)
            of_peer(out, "octo_peer_connected", ids[i], octo_peers_up(host->peers, ids[i]));
    if (host->core.view.role != OCTO_ROLE_LEADER)
        return;
    about(out, "octo_peer_match_index", "gauge",
          "The last entry that is safe on a follower's disk; the leader knows.");
    for (uint32_t i = 0; i < OCTO_NODES_MAX; i++)
        if (ids[i] != 0)
            of_peer(out, "octo_peer_match_index", ids[i], report->nodes[i].match);
    about(out, "octo_peer_inflight", "gauge",
          "Messages with entries that a follower has not acknowledged; the leader knows.");
    for (uint32_t i = 0; i < OCTO_NODES_MAX; i++)
        if (ids[i] != 0)
            of_peer(out, "octo_peer_inflight", ids[i], report->nodes[i].inflight);
}

static void put_transport(struct octo_buffer *out, const struct octo_host *host)
{
    if (host->peers == NULL)
        return;
    const struct octo_transport_counts *counts = octo_peers_counts(host->peers);
    counter(out, "octo_peer_messages_sent_total", counts->messages_sent,
            "Messages to other nodes.");
    counter(out, "octo_peer_messages_received_total", counts->messages_received,
            "Messages from other nodes.");
    counter(out, "octo_peer_messages_dropped_total", counts->messages_dropped,
            "Messages to other nodes for which there was no room; they are sent again.");
    counter(out, "octo_peer_sent_bytes_total", counts->bytes_sent, "Bytes to other nodes.");
    counter(out, "octo_peer_received_bytes_total", counts->bytes_received,
            "Bytes from other nodes.");
    about(out, "octo_peer_refusals_total", "counter",
          "Connections between nodes that one of them refused, by reason.");
    for (uint32_t i = 1; i < OCTO_REFUSAL_COUNT; i++)
        labelled(out, "octo_peer_refusals_total", "reason", octo_refusal_word((enum octo_refusal)i),
                 counts->refusals[i]);
}

/* ---- Clients --------------------------------------------------------------------------------- */

static void put_connections(struct octo_buffer *out, const struct octo_resp_facts *facts,
                            uint32_t connections)
{
    gauge(out, "octo_client_connections", connections, "Connections of clients.");
    gauge(out, "octo_client_connections_max", facts->clients_max,
          "How many connections of clients the node takes.");
    counter(out, "octo_client_connections_accepted_total", facts->connections_total,
            "Connections of clients since the start.");
    counter(out, "octo_client_connections_refused_total", facts->connections_refused,
            "Clients that were turned away because there were too many.");
}

static void put_clients(struct octo_buffer *out, const struct octo_host *host)
{
    const struct octo_gateway_counts *counts = octo_gateway_counts(host->gateway);

    if (host->clients != NULL)
        put_connections(out, octo_clients_facts(host->clients), counts->callers);
    gauge(out, "octo_requests_waiting", counts->busy, "Requests of clients on their way.");
    about(out, "octo_requests_total", "counter",
          "Requests for the cluster that this node's clients made, by what became of them; one may "
          "hold many commands.");
    for (uint32_t fate = OCTO_FATE_DONE; fate < OCTO_FATE_COUNT; fate++)
        labelled(out, "octo_requests_total", "outcome", octo_fate_word((enum octo_fate)fate),
                 host->core.meter.fates[fate]);
}

/* ---- Memory and disk ------------------------------------------------------------------------- */

static void put_state(struct octo_buffer *out, const struct octo_host *host,
                      const struct octo_node_report *report)
{
    struct octo_limits limits = octo_limits_of(&host->core.config);

    if (host->core.node != NULL)
        octo_node_limits(host->core.node, &limits); /* those in force, which may be lower */
    gauge(out, "octo_keys", report->things, "Keys.");
    gauge(out, "octo_memory_used_bytes", report->things_bytes, "Memory that keys and values take.");
    gauge(out, "octo_memory_max_bytes", limits.machine_memory_bytes,
          "Memory that they may take: the least memory-bytes of all nodes.");
    gauge(out, "octo_sessions", report->sessions, "Connections that write, in the whole cluster.");
    gauge(out, "octo_sessions_max", limits.sessions_max,
          "How many of them there may be: the least sessions-max of all nodes.");
}

static void put_disk(struct octo_buffer *out, const struct octo_host *host,
                     const struct octo_node_report *report)
{
    struct statvfs system;

    about(out, "octo_disk_state", "gauge", "1 for the state that the node's disk is in, else 0.");
    for (uint8_t state = 0; state < 4; state++)
        labelled(out, "octo_disk_state", "state", octo_host_disk_text(state),
                 report->disk == state);
    if (statvfs(host->options.directory, &system) == 0) {
        gauge(out, "octo_disk_free_bytes", (uint64_t)system.f_bavail * system.f_frsize,
              "Free space on the file system of the node's directory.");
        gauge(out, "octo_disk_size_bytes", (uint64_t)system.f_blocks * system.f_frsize,
              "Its size.");
    }
    gauge(out, "octo_disk_operations_waiting", host->core.disk_busy,
          "Operations of the disk on their way.");
    counter(out, "octo_disk_errors_total", host->core.meter.disk_errors,
            "Operations of the disk that failed.");
    histogram(out, "octo_disk_sync_seconds", &host->core.meter.syncs,
              "How long the disk takes to write something and make it durable.");
    histogram(out, "octo_commit_seconds", &host->core.meter.commits,
              "How long an entry takes from the leader's log to a majority's disks; leaders know.");
}

/* ---- The process ----------------------------------------------------------------------------- */

static octo_time_ns time_of(struct timeval time)
{
    return (uint64_t)time.tv_sec * OCTO_SECOND + (uint64_t)time.tv_usec * 1000;
}

static uint64_t descriptors_open(void)
{
    DIR *list = opendir("/proc/self/fd");
    uint64_t count = 0;

    while (list != NULL && readdir(list) != NULL)
        count++;
    if (list != NULL)
        closedir(list);
    return count > 3 ? count - 3 : 0; /* without ".", ".." and the folder's own */
}

static uint64_t resident_bytes(void)
{
    uint64_t pages = 0;
    FILE *file = fopen("/proc/self/statm", "re");

    if (file != NULL && fscanf(file, "%*u %" SCNu64, &pages) != 1)
        pages = 0;
    if (file != NULL)
        (void)fclose(file);
    return pages * (uint64_t)sysconf(_SC_PAGESIZE);
}

static void put_process(struct octo_buffer *out, const struct octo_host *host)
{
    struct rusage usage = {.ru_maxrss = 0};
    struct rlimit limit = {.rlim_cur = 0};

    (void)getrusage(RUSAGE_SELF, &usage);
    (void)getrlimit(RLIMIT_NOFILE, &limit);
    about(out, "process_cpu_seconds_total", "counter", "Processor time of the process.");
    octo_put(out, "process_cpu_seconds_total ");
    put_seconds(out, time_of(usage.ru_utime) + time_of(usage.ru_stime));
    octo_put(out, "\n");
    about(out, "process_start_time_seconds", "gauge", "When the process began, since 1970.");
    octo_put(out, "process_start_time_seconds ");
    put_seconds(out, octo_clock_wall() - (octo_clock() - host->started));
    octo_put(out, "\n");
    gauge(out, "process_resident_memory_bytes", resident_bytes(), "Memory of the process.");
    gauge(out, "process_open_fds", descriptors_open(), "Open files and sockets.");
    gauge(out, "process_max_fds", limit.rlim_cur, "How many there may be.");
}

void octo_host_metrics(struct octo_host *host, struct octo_buffer *out)
{
    const uint32_t *marks = host->core.node == NULL ? NULL : octo_node_marks(host->core.node);
    struct octo_node_report report = {.things = 0};

    if (host->core.node != NULL)
        octo_node_tell(host->core.node, host->core.effects.machine, &report);
    about(out, "octo_build_info", "gauge", "1; the version and the cluster are in the labels.");
    octo_put(out, "octo_build_info{version=\"%s\",cluster=\"%" PRIu64 "\",node=\"%u\"} 1\n",
             OCTO_VERSION, host->options.cluster_id, host->options.node_id);
    put_role(out, &host->core.view);
    put_elections(out, host, marks);
    counter(out, "octo_restarts_total", host->restarts,
            "How often the node began anew within the process, after its disk had failed.");
    put_peers(out, host, &report);
    put_transport(out, host);
    put_clients(out, host);
    put_state(out, host, &report);
    put_disk(out, host, &report);
    put_process(out, host);
}
