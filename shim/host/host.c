/* A node with all its parts: made and taken down. */
#include "shim/system/clock.h"
#include "shim/host/host.h"
#include "shim/system/log.h"
#include "server/process/options.h"
#include "shim/system/pid.h"
#include "shim/backup/restore.h"
#include "shim/transport/transport.h"

#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#define ASKS_MAX      65536u
#define SESSION_IDLE  OCTO_SECOND
#define ATTEMPT_TIMES 2u /* the least election time-out: who does not answer is asked again */
#define RESTART_PAUSE OCTO_SECOND
#define DRAIN_TIME    OCTO_SECOND /* for what the disk has begun, when all else has ended */
#define CLOSE_TURNS   100 /* of the loop, a millisecond each, until all handles are closed */

/* ---- What the parts say to each other -------------------------------------------------------- */

static bool send_request(void *context, octo_node_id to, const uint8_t *bytes, uint32_t size)
{
    const struct octo_host *host = context;

    return host->peers != NULL &&
           octo_peers_try(host->peers, to, OCTO_LANE_REQUEST, bytes, size) == OCTO_ERR_OK;
}

static void on_done(void *context, void *connection, enum octo_fate fate, const uint8_t *result,
                    uint32_t size)
{
    struct octo_host *host = context;

    if (octo_keeper_owns(host->keeper, connection)) {
        octo_keeper_told(host->keeper, connection, fate, result, size);
        return;
    }
    host->core.meter.fates[fate]++;
    host->front.done(host->front.context, connection, fate, result, size);
}

static void query(void *context, const uint8_t *command, uint32_t size, struct octo_buffer *result)
{
    const struct octo_host *host = context;

    if (octo_keeper_answers(command, size, host->core.view.applied, result))
        return;
    result->size = 0; /* of a node with another machine, or none that makes sense */
    if (size >= host->read_mark_bytes && host->core.machine->query != NULL)
        octo_node_query(host->core.node, host->core.machine, command + host->read_mark_bytes,
                        size - host->read_mark_bytes, result);
}

bool octo_host_query(struct octo_host *host, const uint8_t *command, uint32_t size,
                     struct octo_buffer *result)
{
    if (host->core.halted != OCTO_ERR_OK || !octo_node_readable(host->core.node))
        return false;
    query(host, command, size, result);
    return true;
}

static void take_snapshot(void *context)
{
    struct octo_event event = {.kind = OCTO_EVENT_SNAPSHOT};

    octo_host_step(context, &event);
}

static void on_snapshot(void *context, void *asker, octo_index index, const char *why)
{
    (void)context;
    octo_admin_snapshot(asker, index, why);
}

/* ---- The loop -------------------------------------------------------------------------------- */

void octo_host_round(struct octo_host *host)
{
    if (host->ended)
        return;
    octo_keeper_turn(host->keeper, octo_clock(), &host->core.view);
    octo_host_turn(host);
    octo_host_live(host);
}

static void on_turn(uv_prepare_t *handle)
{
    octo_host_round(handle->data);
}

static void on_second(uv_timer_t *timer)
{
    const struct octo_host *host = timer->data;

    if (host->clients != NULL)
        octo_clients_tick(host->clients);
    if (host->metrics != NULL)
        octo_metrics_tick(host->metrics);
}

static void on_stop(void *host)
{
    octo_host_stop(host, "asked by octoctl");
}

static void on_status(void *host, struct octo_buffer *out)
{
    octo_host_status(host, out);
}

static void on_page(void *host, struct octo_buffer *out)
{
    octo_host_metrics(host, out);
}

static bool on_ask_snapshot(void *context, void *asker)
{
    const struct octo_host *host = context;

    return !host->stopping && octo_keeper_ask(host->keeper, octo_clock(), asker);
}

static bool on_lead(void *context, void *asker, enum octo_event_kind kind, octo_node_id to)
{
    return octo_host_lead(context, asker, kind, to);
}

static bool on_change(void *context, void *asker, const struct octo_admin_change *change)
{
    return octo_host_change(context, asker, change);
}

static void on_forget(void *context, void *asker)
{
    struct octo_host *host = context;

    octo_keeper_forget(host->keeper, octo_clock(), asker);
    octo_askers_forget(&host->leader_askers, asker);
    octo_askers_forget(&host->member_askers, asker);
}

static void loop_fill(struct octo_host *host)
{
    (void)uv_prepare_init(&host->loop, &host->turn);
    (void)uv_timer_init(&host->loop, &host->due);
    (void)uv_timer_init(&host->loop, &host->second);
    host->turn.data = host;
    host->second.data = host;
    (void)uv_prepare_start(&host->turn, on_turn);
    (void)uv_timer_start(&host->second, on_second, 1000, 1000);
}

/* ---- Start ----------------------------------------------------------------------------------- */

static bool gateway_make(struct octo_host *host, char *why, size_t why_bytes)
{
    const struct octo_config *config = &host->core.config;
    struct octo_gateway_options options = {
        .node_id = config->node_id,
        .callers_max = host->callers_max + OCTO_KEEPER_REQUESTS,
        .asks_max = ASKS_MAX,
        .asks_bytes_max =
            octo_max_u64(host->options.memory_bytes, 4ull * config->command_bytes_max),
        .command_bytes_max = config->command_bytes_max,
        .result_bytes_max = config->result_bytes_max,
        .timeout_ns = host->options.request_timeout_ms * OCTO_MS,
        .attempt_ns = ATTEMPT_TIMES * config->election_timeout_ns,
        .session_idle_ns = SESSION_IDLE,
        .reads_here = host->options.follower_reads,
    };
    const struct octo_gateway_host callbacks = {
        .context = host, .send = send_request, .done = on_done, .query = query};

    octo_key_random(&options.seed, sizeof options.seed);
    const struct octo_keeper_host keeper = {
        .context = host, .take = take_snapshot, .done = on_snapshot};
    host->gateway = octo_gateway_create(&options, &callbacks);
    if (host->gateway != NULL)
        host->keeper = octo_keeper_create(host->gateway, &keeper);
    if (host->keeper == NULL)
        (void)snprintf(why, why_bytes, "no memory for clients' requests");
    return host->keeper != NULL;
}

static bool admin_make(struct octo_host *host, char *why, size_t why_bytes)
{
    const struct octo_admin_host callbacks = {.context = host,
                                              .status = on_status,
                                              .stop = on_stop,
                                              .snapshot = on_ask_snapshot,
                                              .lead = on_lead,
                                              .change = on_change,
                                              .forget = on_forget};

    host->admin = octo_admin_open(&host->loop, host->options.directory, &callbacks, why, why_bytes);
    return host->admin != NULL && octo_pid_write(host->options.directory, why, why_bytes);
}

static bool metrics_make(struct octo_host *host, char *why, size_t why_bytes)
{
    const struct octo_metrics_host callbacks = {.context = host, .page = on_page};

    if (host->options.metrics_listen == NULL)
        return true;
    host->metrics =
        octo_metrics_open(&host->loop, host->options.metrics_listen, &callbacks, why, why_bytes);
    return host->metrics != NULL;
}

struct octo_host *octo_host_create(const struct octo_shim_options *options, char *why,
                                   size_t why_bytes)
{
    if (octo_shim_check(options, why, why_bytes) != OCTO_ERR_OK)
        return NULL;
    struct octo_host *host = calloc(1, sizeof *host);
    if (host == NULL || uv_loop_init(&host->loop) != 0) {
        (void)snprintf(why, why_bytes, "no memory, or no descriptors");
        free(host);
        return NULL;
    }
    host->options = octo_shim_filled(options);
    host->options.cluster_id = octo_cluster_of(host->options.directory, host->options.cluster_id);
    octo_contacts_init(host);
    octo_log_level(host->options.log_level);
    octo_log_json(host->options.log_json);
    octo_shim_config(&host->options, &host->core.config);
    host->core.directory = host->options.directory;
    host->core.machine = octo_shim_machine(&host->options);
    host->core.context = host;
    host->core.effect = octo_host_effect;
    host->started = octo_clock();
    host->gateway_due = OCTO_NEVER;
    host->restart_pause = RESTART_PAUSE;
    return host;
}

/* The directory before all that others can see: another process may have it. */
enum octo_err octo_host_open(struct octo_host *host, char *why, size_t why_bytes)
{
    if (!octo_restore_ended(host->options.directory, why, why_bytes))
        return OCTO_ERR_UNFORMATTED;
    if (!gateway_make(host, why, why_bytes))
        return OCTO_ERR_FULL;
    const enum octo_err err = octo_host_start(host, why, why_bytes);
    if (err != OCTO_ERR_OK)
        return err;
    return host->options.node_count == 1 || octo_contacts_open(host, why, why_bytes)
               ? OCTO_ERR_OK
               : OCTO_ERR_RANGE;
}

/* What the file system under the directory cannot promise. */
static void place_tell(const struct octo_posixdisk *disk)
{
    const struct octo_posixdisk_place place = octo_posixdisk_place(disk);

    if (place.advice[0] != '\0')
        octo_log(OCTO_SHIM_WARNING, "file-system", "type=%s advice=\"%s\"", place.system,
                 place.advice);
}

enum octo_err octo_host_serve(struct octo_host *host, char *why, size_t why_bytes)
{
    const char *directory = host->options.directory;
    char quoted[OCTO_LOG_QUOTE_BYTES];

    if (!metrics_make(host, why, why_bytes) || !admin_make(host, why, why_bytes))
        return OCTO_ERR_RANGE;
    loop_fill(host);
    octo_log(OCTO_SHIM_INFO, "started", "node=%u pid=%ld clients=%s nodes=%s directory=%s",
             host->options.node_id, (long)getpid(),
             host->clients != NULL ? host->options.client_listen : host->core.machine->name,
             host->options.node_listen, octo_log_quote(directory, strlen(directory), quoted));
    place_tell(host->core.disk);
    return OCTO_ERR_OK;
}

/* ---- End ------------------------------------------------------------------------------------- */

static void handle_close(uv_handle_t *handle, void *context)
{
    (void)context;
    if (!uv_is_closing(handle))
        uv_close(handle, NULL);
}

static void close_all(struct octo_host *host)
{
    if (host->clients != NULL)
        octo_clients_close(host->clients);
    if (host->peers != NULL)
        octo_peers_close(host->peers);
    if (host->metrics != NULL)
        octo_metrics_close(host->metrics);
    if (host->admin != NULL)
        octo_admin_close(host->admin);
    if (host->core.disk == NULL || octo_core_drain(&host->core, DRAIN_TIME))
        octo_host_leave(host);
    else /* its threads end with the process */
        octo_log(OCTO_SHIM_WARNING, "disk-hangs", "operations=%u", host->core.disk_busy);
    if (host->admin != NULL) /* whoever waits for that may have the directory */
        octo_pid_remove(host->options.directory);
    uv_walk(&host->loop, handle_close, NULL);
}

void octo_host_close(struct octo_host *host)
{
    uint32_t turns = 0;

    host->ended = true;
    close_all(host);
    do
        (void)uv_run(&host->loop, UV_RUN_NOWAIT);
    while (uv_loop_alive(&host->loop) && turns++ < CLOSE_TURNS && usleep(1000) == 0);
}

void octo_host_free(struct octo_host *host)
{
    /* Or a thread has not ended, and will look for what it was given. */
    if (uv_loop_close(&host->loop) != 0 || host->core.disk != NULL)
        return;
    octo_clients_free(host->clients);
    octo_peers_free(host->peers);
    octo_metrics_free(host->metrics);
    octo_admin_free(host->admin);
    octo_keeper_free(host->keeper);
    octo_gateway_free(host->gateway);
    free(host);
}
