/* The lifecycle of a server: its start, restarts of a kernel that has halted, and its shutdown. */
#include "server/base/text.h"
#include "server/process/halt.h"
#include "server/process/state.h"

#include <stdio.h>

void server_exit(struct octo_server *server, enum octo_exit status, enum octo_err reason,
                 const char *why)
{
    octo_assert(!server->lifecycle.exited);
    octo_assert((status == OCTO_EXIT_STOPPED) == (reason == OCTO_ERR_OK));
    server_calls_abort(server);
    server_quic_close(server); /* The operating system closes only TCP connections. */
    server->lifecycle.exited = true;
    server_emit(server, &(struct octo_server_effect){.kind = OCTO_SERVER_EXIT,
                                                     .exit = {status, reason, why}});
}

/* ---- Start ----------------------------------------------------------------------------------- */

static void directory_open(struct octo_server *server)
{
    octo_assert(!server->lifecycle.opening);
    octo_assert(server->kernel.disk_pending == 0);
    server_kernel_release(server);
    server->lifecycle.opening = true;
    server_emit(server, &(struct octo_server_effect){.kind = OCTO_SERVER_OPEN});
}

void server_start(struct octo_server *server)
{
    server->lifecycle.began = server->now;
    server->lifecycle.restart_at = OCTO_NEVER;
    server->lifecycle.restart_pause = server->sizes.restart_pause_ns;
    directory_open(server);
}

static enum octo_err boot(struct octo_server *server, const struct octo_server_event *event,
                          char why[OCTO_SHIM_WHY_BYTES])
{
    struct octo_config *config = &server->kernel.config;
    const uint32_t founders = event->opened.founders;
    /* Either the settings are now below the cluster's limit, or a release up to 0.4.0 has accepted
     * a command above that limit. Such a release starts on that log, so this one does too. */
    const bool overlong = event->opened.command_bytes > config->command_bytes_max;
    const bool lowered = overlong && event->opened.limit_bytes > config->result_bytes_max;

    if (event->opened.status != OCTO_ERR_OK) {
        (void)snprintf(why, OCTO_SHIM_WHY_BYTES, "%s", event->opened.why);
        return event->opened.status;
    }
    /* The list of nodes in the settings may have changed since the cluster began. The kernel
     * detects an invalid identity. */
    if (event->opened.identified && founders <= OCTO_NODES_MAX &&
        (founders == 0 || config->node_id <= founders))
        config->node_count = founders;
    if (overlong && !lowered)
        octo_inspect_buffers_fit(config, event->opened.command_bytes);
    if (octo_config_check(config) != OCTO_ERR_OK) {
        (void)snprintf(why, OCTO_SHIM_WHY_BYTES, "the kernel does not accept this configuration");
        return OCTO_ERR_RANGE;
    }
    server->lifecycle.command_bytes = event->opened.command_bytes;
    commit_file_load(server, event->opened.commit);
    if (lowered && server->commit_file.saved.halt == OCTO_ERR_OK)
        server->commit_file.saved.halt = OCTO_ERR_ROOM_RESULTS;
    if (event->opened.unknown != NULL) { /* The kernel then halts before its first operation. */
        server->lifecycle.unknown = *event->opened.unknown;
        server->commit_file.saved.halt = OCTO_ERR_VERSION;
    }
    if (server_kernel_boot(server, event->opened.applying))
        return OCTO_ERR_OK;
    (void)snprintf(why, OCTO_SHIM_WHY_BYTES, "the system has no %zu MiB of memory for the node",
                   octo_node_bytes(config) >> 20);
    return OCTO_ERR_FULL;
}

void server_opened(struct octo_server *server, const struct octo_server_event *event)
{
    struct server_lifecycle *lifecycle = &server->lifecycle;
    char why[OCTO_SHIM_WHY_BYTES];

    octo_assert(lifecycle->opening);
    lifecycle->opening = false;
    if (lifecycle->stopping)
        return;
    const enum octo_err err = boot(server, event, why);
    if (!lifecycle->started && err != OCTO_ERR_OK) {
        server_exit(server, OCTO_EXIT_NOT_STARTED, err, why);
    } else if (!lifecycle->started) {
        lifecycle->started = true;
        directories_file_load(server, event->opened.directories);
        /* A single node listens too, so that new nodes which list it notice that it runs. */
        if (server->options.node_count > 1 || event->opened.has_key)
            server_port_open(server);
    } else if (err != OCTO_ERR_OK) {
        server_log_why(server, OCTO_SHIM_ERROR, "not-restarted", why);
    } else {
        lifecycle->restart_at = OCTO_NEVER;
        server_log(server, OCTO_SHIM_INFO, "restarted", "count=%u", ++lifecycle->restarts);
    }
}

/* ---- Restarts -------------------------------------------------------------------------------- */

static void restart_schedule(struct octo_server *server)
{
    struct server_lifecycle *lifecycle = &server->lifecycle;

    lifecycle->restart_at = server->now + lifecycle->restart_pause;
    lifecycle->restart_pause =
        octo_min_u64(2 * lifecycle->restart_pause, server->sizes.restart_pause_max_ns);
}

/* Logs the halt, and exits unless a restart can help. */
static void halt_report(struct octo_server *server, const struct octo_halt *halt)
{
    struct server_lifecycle *lifecycle = &server->lifecycle;
    const char *directory = server->options.directory;
    char text[OCTO_LOG_QUOTE_BYTES];

    lifecycle->halt_reason = server->kernel.halted;
    lifecycle->halt_wall = server->wall;
    server_log(server, OCTO_SHIM_ERROR, "halted", "directory=%s reason=\"%s\" do=\"%s\" restart=%s",
               octo_log_quote(directory, strlen(directory), text), halt->happened, halt->todo,
               halt->again ? "\"by itself\"" : "no");
    if (halt->again)
        return;
    (void)snprintf(text, sizeof text, "%s: %s. %s", directory, halt->happened, halt->todo);
    server_exit(server, OCTO_EXIT_HALTED, lifecycle->halt_reason, text);
}

void server_displaced(struct octo_server *server, const struct octo_server_event *event)
{
    char happened[OCTO_HALT_TEXT_BYTES];
    const struct octo_halt halt =
        octo_halt_of_displacement(event->displaced.file, event->displaced.replaced, happened);

    server->kernel.halted = OCTO_ERR_NOT_FOUND;
    halt_report(server, &halt);
}

static void halted(struct octo_server *server)
{
    struct server_lifecycle *lifecycle = &server->lifecycle;
    struct octo_halt halt = octo_halt_explain(server->kernel.halted);
    char happened[OCTO_HALT_TEXT_BYTES];

    octo_assert(server->kernel.halted != OCTO_ERR_OK);
    octo_assert(!commit_file_halt_unsaved(server));
    octo_halt_name_versions(&halt, server->kernel.node, server->machine, happened);
    if (server->kernel.halted == OCTO_ERR_DIVERGED) {
        (void)snprintf(happened, sizeof happened, "%s at entry %llu", halt.happened,
                       (unsigned long long)server->commit_file.saved.halt_index);
        halt.happened = happened;
    }
    if (server->kernel.halted == OCTO_ERR_ROOM_RESULTS &&
        lifecycle->command_bytes > server->kernel.config.command_bytes_max)
        halt = octo_halt_of_command(lifecycle->command_bytes, happened);
    if (lifecycle->unknown.field != NULL)
        halt = octo_halt_of_format(&lifecycle->unknown, happened);
    halt_report(server, &halt);
    if (!halt.again)
        return;
    /* A kernel that ran for long has met a new problem, which starts with the shortest pause. */
    if (server->now - server->kernel.booted > server->sizes.restart_pause_max_ns)
        lifecycle->restart_pause = server->sizes.restart_pause_ns;
    restart_schedule(server);
}

static void restart(struct octo_server *server)
{
    restart_schedule(server); /* This attempt may fail. */
    if (server->kernel.disk_pending > 0)
        server_log(server, OCTO_SHIM_WARNING, "disk-hangs", "operations=%u",
                   server->kernel.disk_pending);
    else
        directory_open(server);
}

/* ---- Shutdown -------------------------------------------------------------------------------- */

void server_stop(struct octo_server *server, const char *why)
{
    struct server_lifecycle *lifecycle = &server->lifecycle;

    if (lifecycle->stopping) {
        lifecycle->stop_by = server->now;
        return;
    }
    server_log(server, OCTO_SHIM_INFO, "stopping", "why=\"%s\"", why);
    lifecycle->stopping = true;
    lifecycle->stop_by = server->now + server->options.stop_timeout_ms * OCTO_MS;
    if (server->setup.redis)
        server_emit(server, &(struct octo_server_effect){.kind = OCTO_SERVER_UNLISTEN,
                                                         .port = OCTO_PORT_CLIENT});
    server_emit(server, &(struct octo_server_effect){.kind = OCTO_SERVER_STOPPING});
}

static bool leads(const struct octo_server *server)
{
    return server_kernel_runs(server) && server->kernel.view.role == OCTO_ROLE_LEADER;
}

static bool hand_over_due(const struct octo_server *server)
{
    return server->lifecycle.hand_over == HAND_OVER_DUE && leads(server) &&
           server->peers.endpoint != NULL;
}

void server_shutdown_iteration(struct octo_server *server)
{
    struct server_lifecycle *lifecycle = &server->lifecycle;
    struct octo_event transfer = {.kind = OCTO_EVENT_TRANSFER,
                                  .lead = {.id = OCTO_SERVER_HAND_OVER}};

    octo_assert(lifecycle->stopping || lifecycle->hand_over == HAND_OVER_DUE);
    octo_assert(lifecycle->stopping || !lifecycle->removed);
    if (!lifecycle->stopping && server_membership_ended(server)) {
        lifecycle->removed = true;
        server_log(
            server, OCTO_SHIM_WARNING, "removed",
            "node=%u why=\"this node was removed from the cluster\" do=\"Disable its service "
            "and delete its directory.\"",
            server->options.node_id);
        server_stop(server, "removed from the cluster");
    }
    if (lifecycle->stopping && hand_over_due(server) && server->now >= lifecycle->hand_over_at) {
        lifecycle->hand_over = HAND_OVER_ASKED;
        server_kernel_step(server, &transfer);
    }
}

/* FULL means that another transfer is in progress. It may fail, so the server asks again later. */
void server_handed_over(struct octo_server *server, enum octo_err status)
{
    octo_assert(server->lifecycle.hand_over == HAND_OVER_ASKED);
    server->lifecycle.hand_over = status == OCTO_ERR_FULL ? HAND_OVER_DUE : HAND_OVER_ENDED;
    server->lifecycle.hand_over_at = server->now + server->kernel.config.heartbeat_ns;
    if (status != OCTO_ERR_OK && status != OCTO_ERR_FULL)
        server_log(server, OCTO_SHIM_INFO, "not-handed-over", "why=\"%s\"", octo_err_text(status));
}

static bool hands_over(const struct octo_server *server)
{
    if (server->lifecycle.hand_over == HAND_OVER_ASKED)
        return server_kernel_runs(server);
    return hand_over_due(server);
}

/* A shutdown waits for the requests and the leadership transfer, then closes the connections to
 * peers, and then waits for the disk, because each of these creates work for the next. */
static void stop_continue(struct octo_server *server, bool host_busy)
{
    if (server->now >= server->lifecycle.stop_by) {
        server_log(server, OCTO_SHIM_WARNING, "stopped-early",
                   "disk-operations=%u why=\"not all was answered in time; nothing acknowledged is "
                   "lost\"",
                   server->kernel.disk_pending);
    } else {
        if (host_busy || server->calls.pending > 0 || !server_redis_idle(server) ||
            hands_over(server) || server_admin_forward_deadline(server) != OCTO_NEVER)
            return;
        server_peers_close(server);
        commit_file_flush(server);
        if (server->kernel.disk_pending > 0)
            return;
    }
    server_exit(server, OCTO_EXIT_STOPPED, OCTO_ERR_OK,
                server->lifecycle.removed ? "removed from the cluster" : "stopped as asked");
}

void server_lifecycle_iteration(struct octo_server *server, bool host_busy)
{
    const struct server_lifecycle *lifecycle = &server->lifecycle;

    if (lifecycle->stopping)
        stop_continue(server, host_busy);
    else if (lifecycle->opening || !lifecycle->started || commit_file_halt_unsaved(server))
        return;
    else if (server->kernel.halted != OCTO_ERR_OK && lifecycle->restart_at == OCTO_NEVER)
        halted(server);
    else if (server->now >= lifecycle->restart_at)
        restart(server);
}

octo_time_ns server_lifecycle_deadline(const struct octo_server *server)
{
    const struct server_lifecycle *lifecycle = &server->lifecycle;

    if (lifecycle->stopping)
        return octo_min_u64(lifecycle->stop_by,
                            hand_over_due(server) ? lifecycle->hand_over_at : OCTO_NEVER);
    return lifecycle->opening ? OCTO_NEVER : lifecycle->restart_at;
}
