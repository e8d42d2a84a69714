/* A node's incarnations: start, halt and restart, stop. */
#include "shim/system/clock.h"
#include "shim/host/host.h"
#include "shim/system/log.h"

#include <stdlib.h>

#define RESTART_PAUSE_MAX (60 * OCTO_SECOND)
#define DISK_MOST         256u /* completions in a row, before the others have their turn */

void octo_host_end(struct octo_host *host)
{
    host->ended = true;
    uv_stop(&host->loop);
}

/* ---- Start ----------------------------------------------------------------------------------- */

bool octo_host_disk(struct octo_host *host)
{
    return host->core.disk != NULL && octo_core_disk(&host->core, DISK_MOST, 0);
}

static void on_disk(uv_poll_t *poll, int status, int events)
{
    (void)status;
    (void)events;
    (void)octo_host_disk(poll->data);
}

enum octo_err octo_host_start(struct octo_host *host, char *why, size_t why_bytes)
{
    const enum octo_err err = octo_core_open(&host->core, false, why, why_bytes);

    if (err != OCTO_ERR_OK)
        return err;
    host->disk = calloc(1, sizeof *host->disk);
    octo_assert(host->disk != NULL);
    const int error = uv_poll_init(&host->loop, host->disk, octo_core_descriptor(&host->core));
    octo_assert(error == 0);
    host->disk->data = host;
    (void)uv_poll_start(host->disk, UV_READABLE, on_disk);
    octo_core_boot(&host->core, false);
    return OCTO_ERR_OK;
}

static void on_disk_closed(uv_handle_t *handle)
{
    free(handle);
}

void octo_host_leave(struct octo_host *host)
{
    if (host->disk != NULL)
        uv_close((uv_handle_t *)host->disk, on_disk_closed);
    host->disk = NULL;
    octo_core_close(&host->core);
}

/* ---- Halt ------------------------------------------------------------------------------------ */

static void halt_log(const struct octo_host *host, const char *happened, const char *todo,
                     bool again)
{
    char directory[OCTO_LOG_QUOTE_BYTES];

    octo_log_quote(host->options.directory, strlen(host->options.directory), directory);
    octo_log(OCTO_SHIM_ERROR, "halted", "directory=%s reason=\"%s\" do=\"%s\" restart=%s",
             directory, happened, todo, again ? "\"by itself\"" : "no");
}

static void halt_retry(struct octo_host *host)
{
    host->restart_at = octo_clock() + host->restart_pause;
    host->restart_pause = octo_min_u64(2 * host->restart_pause, RESTART_PAUSE_MAX);
}

static void halt_begin(struct octo_host *host)
{
    const struct octo_halt halt = octo_halt_explain(host->core.halted);

    host->halt_reason = host->core.halted;
    host->halt_wall = octo_clock_wall();
    halt_log(host, halt.happened, halt.todo, halt.again);
    halt_retry(host);
    if (!halt.again) {
        host->halted_for_good = true;
        octo_host_end(host);
    }
}

/* Starts the node anew, from what its disk holds. */
static void restart(struct octo_host *host)
{
    char why[OCTO_SHIM_WHY_BYTES];

    halt_retry(host);
    if (host->core.disk_busy > 0) {
        octo_log(OCTO_SHIM_WARNING, "disk-hangs", "operations=%u", host->core.disk_busy);
        return;
    }
    octo_host_leave(host);
    if (octo_host_start(host, why, sizeof why) != OCTO_ERR_OK) {
        char quoted[OCTO_LOG_QUOTE_BYTES];
        octo_log(OCTO_SHIM_ERROR, "not-restarted", "why=%s",
                 octo_log_quote(why, strlen(why), quoted));
        return;
    }
    host->restarts++;
    host->restart_at = 0;
    octo_log(OCTO_SHIM_INFO, "restarted", "count=%u", host->restarts);
}

/* ---- Stop ------------------------------------------------------------------------------------ */

void octo_host_stop(struct octo_host *host, const char *why)
{
    if (host->stopping) {
        host->stop_by = octo_clock();
        return;
    }
    octo_log(OCTO_SHIM_INFO, "stopping", "why=\"%s\"", why);
    host->stopping = true;
    host->stop_by = octo_clock() + host->options.stop_timeout_ms * OCTO_MS;
    host->front.stop(host->front.context);
}

/* Requests first, then the others' messages, then the disk: each brings work to the next. */
static void stop_go_on(struct octo_host *host)
{
    if (octo_clock() >= host->stop_by) {
        octo_log(OCTO_SHIM_WARNING, "stopped-early",
                 "disk-operations=%u why=\"not all was answered in time; nothing acknowledged is "
                 "lost\"",
                 host->core.disk_busy);
        octo_host_end(host);
        return;
    }
    if (!host->front.quiet(host->front.context))
        return;
    if (host->peers != NULL)
        octo_peers_close(host->peers);
    if (host->core.disk_busy == 0)
        octo_host_end(host);
}

void octo_host_live(struct octo_host *host)
{
    const bool halted = host->core.halted != OCTO_ERR_OK;

    if (host->stopping)
        stop_go_on(host);
    else if (halted && host->restart_at == 0)
        halt_begin(host);
    else if (host->restart_at != 0 && octo_clock() >= host->restart_at)
        restart(host);
}
