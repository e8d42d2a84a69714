#include "server/clients/clients.h"
#include "shim/backup/storage.h"
#include "shim/host/host.h"
#include "shim/system/clock.h"
#include "shim/system/device.h"
#include "shim/system/log.h"
#include "shim/system/memory_limit.h"
#include "shim/system/pages.h"
#include "shim/system/pid.h"
#include "shim/transport/transport.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <unistd.h>

#define ITERATIONS_MAX   16u /* After this many iterations in a row, the loop polls its sockets. */
#define TURNS_NS         (5 * OCTO_MS) /* This limits their time, so that heartbeats are read. */
#define CLOSE_ITERATIONS 100 /* The loop gets this many milliseconds to close its handles. */

/* Descriptors that are not for clients: the disk's files, other nodes, the loop's own. */
#define DESCRIPTORS_KEPT   256u
#define DESCRIPTORS_LEAST  16u
#define HTTP_CLIENTS_LEAST 32u /* These are among the descriptors that are kept. */
#define HTTP_CLIENTS_MOST  4096u

/* ---- Effects --------------------------------------------------------------------------------- */

static void peers_publish(struct octo_host *host)
{
    for (uint32_t slot = 1; slot <= OCTO_NODES_MAX; slot++)
        host->peers[slot - 1] = octo_server_peer(host->server, slot);
}

bool octo_host_knows(const struct octo_host *host, octo_node_id id)
{
    return id != 0 && host->peers[octo_slot(id) - 1] == id;
}

static void exited(struct octo_host *host, const struct octo_server_effect *effect)
{
    host->ended = true;
    host->status = effect->exit.status;
    host->reason = effect->exit.reason;
    (void)snprintf(host->why, sizeof host->why, "%s", effect->exit.why);
    uv_stop(&host->loop);
}

static void disk_submit(struct octo_host *host, const struct octo_disk_op *op)
{
    const enum octo_err err = octo_posixdisk_submit(host->disk, op);

    octo_assert(err == OCTO_ERR_OK); /* The queue holds more than a kernel can submit. */
    host->disk_pending++;
}

static void execute(void *context, const struct octo_server_effect *effect)
{
    struct octo_host *host = context;

    switch (effect->kind) {
    case OCTO_SERVER_OPEN:
        host->open_wanted = true;
        break;
    case OCTO_SERVER_DISK:
        disk_submit(host, effect->disk);
        break;
    case OCTO_SERVER_LISTEN:
        host->listen_wanted = true;
        host->listen_address = *effect->dial.address;
        break;
    case OCTO_SERVER_LOOK_UP:
        octo_resolver_begin(host, effect);
        break;
    case OCTO_SERVER_CLOSE:
        if (!octo_resolver_cancel(host, effect->connection))
            octo_sockets_execute(host, effect);
        break;
    case OCTO_SERVER_SEND:
        octo_udp_send(host->udp, effect->datagram);
        break;
    case OCTO_SERVER_UNLISTEN:
        if (effect->port == OCTO_PORT_PEER)
            octo_udp_close(host);
        octo_sockets_execute(host, effect);
        break;
    case OCTO_SERVER_ADOPT:
    case OCTO_SERVER_CONNECT:
    case OCTO_SERVER_WRITE:
    case OCTO_SERVER_READ_PAUSE:
    case OCTO_SERVER_READ_RESUME:
        octo_sockets_execute(host, effect);
        break;
    case OCTO_SERVER_ANSWER:
    case OCTO_SERVER_LEADER:
    case OCTO_SERVER_APPLIED:
    case OCTO_SERVER_STOPPING:
        if (host->program.effect != NULL)
            host->program.effect(host->program.context, effect);
        break;
    case OCTO_SERVER_PEERS:
        peers_publish(host);
        break;
    case OCTO_SERVER_LANE_MESSAGE:
    case OCTO_SERVER_LANE_STATE:
        octo_lane_handlers_effect(host, effect);
        break;
    case OCTO_SERVER_LOG:
        octo_log(effect->log.level, effect->log.event, "%s", effect->log.fields);
        break;
    case OCTO_SERVER_EXIT:
        exited(host, effect);
        break;
    }
}

/* ---- Events ---------------------------------------------------------------------------------- */

static void step(struct octo_host *host, struct octo_server_event *event)
{
    event->now = octo_clock();
    event->wall = octo_clock_wall();
    octo_server_step(host->server, event, &host->effects);
    octo_udp_flush(host->udp);
}

static void open_complete(struct octo_host *host)
{
    struct octo_server_event event = {.kind = OCTO_SERVER_OPENED};
    char why[OCTO_SHIM_WHY_BYTES] = "";

    host->open_wanted = false;
    octo_host_disk_open(host, &event, why);
    step(host, &event);
}

/* Returns 0 or an error of libuv. */
static int peer_ports_open(struct octo_host *host, char *why, size_t why_bytes)
{
    char address[OCTO_END_BYTES];
    int error = 0;

    if (host->options.transport == OCTO_SHIM_QUIC)
        error = octo_udp_open(host, &host->listen_address, why, why_bytes);
    if (error == 0)
        error =
            octo_sockets_listen(host, OCTO_PORT_PEER,
                                octo_address_text(&host->listen_address, address), why, why_bytes);
    if (error != 0)
        octo_udp_close(host);
    return error;
}

const char *octo_host_key_file(const struct octo_host *host, char path[PATH_MAX])
{
    (void)snprintf(path, PATH_MAX, "%s/key", host->options.directory);
    return host->options.key_file != NULL ? host->options.key_file : path;
}

static void listen_complete(struct octo_host *host)
{
    uint8_t secret[OCTO_TRANSPORT_KEY_BYTES];
    char why[OCTO_KEY_ERROR_BYTES] = "";
    char path[PATH_MAX];
    struct octo_server_event event = {.kind = OCTO_SERVER_LISTENING, .listening = {.why = why}};

    host->listen_wanted = false;
    if (octo_key_read(OCTO_KEY_PRIVATE, octo_host_key_file(host, path), secret, why)) {
        const int error = peer_ports_open(host, why, sizeof why);
        event.listening.secret = error == 0 ? secret : NULL;
        event.listening.foreign = error == UV_EADDRNOTAVAIL || error == UV_EAFNOSUPPORT;
    }
    step(host, &event);
    explicit_bzero(secret, sizeof secret);
}

bool octo_host_step(struct octo_host *host, struct octo_server_event *event)
{
    struct octo_server_event completion;
    bool any = false;

    step(host, event);
    for (; !host->ended; any = true) {
        if (octo_sockets_completion(host, &completion))
            step(host, &completion);
        else if (host->open_wanted)
            open_complete(host);
        else if (host->listen_wanted)
            listen_complete(host);
        else
            break;
    }
    return any;
}

void octo_host_stop(struct octo_host *host, const char *why)
{
    struct octo_server_event event = {.kind = OCTO_SERVER_STOP, .stop = {.why = why}};

    (void)octo_host_step(host, &event);
}

/* ---- The loop -------------------------------------------------------------------------------- */

static void on_due(uv_timer_t *timer)
{
    (void)timer; /* octo_host_iteration runs next. */
}

/* The timers of libuv count milliseconds. The loop wakes up to one late, and never early. */
static void timer_arm(struct octo_host *host)
{
    const octo_time_ns due =
        octo_min_u64(host->effects.deadline, octo_lane_handlers_deadline(host));
    const octo_time_ns now = octo_clock();

    uv_update_time(&host->loop);
    if (due == OCTO_NEVER)
        (void)uv_timer_stop(&host->due);
    else
        (void)uv_timer_start(&host->due, on_due,
                             due <= now ? 0 : (due - now + OCTO_MS - 1) / OCTO_MS, 0);
}

void octo_host_iteration(struct octo_host *host)
{
    octo_time_ns until = OCTO_NEVER;
    bool again = true;

    for (uint32_t iterations = 0; again && iterations < ITERATIONS_MAX && !host->ended;
         iterations++) {
        struct octo_server_event event = {.kind = OCTO_SERVER_ITERATION};
        if (host->program.iteration != NULL)
            event.iteration.host_busy = host->program.iteration(host->program.context);
        again = octo_host_step(host, &event) || host->effects.deadline <= event.now;
        /* An operation may finish at once, such as a sync of data that is already durable. */
        again = octo_host_disk_poll(host) || again;
        until = octo_min_u64(until, event.now + TURNS_NS);
        if (again && octo_clock() >= until) {
            host->effects.deadline = event.now; /* Continue after polling the sockets. */
            break;
        }
    }
    timer_arm(host);
}

static void on_iteration(uv_prepare_t *handle)
{
    octo_host_iteration(handle->data);
}

static void on_second(uv_timer_t *timer)
{
    octo_metrics_tick(timer->data);
}

/* ---- Start ----------------------------------------------------------------------------------- */

/* If a standard descriptor is closed, the next file or socket gets its number. The log would then
 * be written into it, and libuv refuses to close such a descriptor. */
static void standard_descriptors_fill(void)
{
    int descriptor;

    do
        descriptor = open("/dev/null", O_RDWR);
    while (descriptor >= 0 && descriptor <= STDERR_FILENO);
    if (descriptor >= 0)
        close(descriptor);
}

struct octo_host *octo_host_create(const struct octo_shim_options *options, char *why,
                                   size_t why_bytes)
{
    if (octo_shim_check(options, why, why_bytes) != OCTO_ERR_OK ||
        octo_shim_quic_check(options, octo_quic_library_version(), why, why_bytes) != OCTO_ERR_OK)
        return NULL;
    standard_descriptors_fill();
    struct octo_host *host = calloc(1, sizeof *host);
    if (host == NULL || uv_loop_init(&host->loop) != 0) {
        (void)snprintf(why, why_bytes, "no memory, or no descriptors");
        free(host);
        return NULL;
    }
    host->loop.data = host;
    host->options = octo_shim_filled(options);
    host->options.cluster_id = octo_cluster_of(host->options.directory, host->options.cluster_id);
    host->effects = (struct octo_server_effects){.context = host, .emit = execute};
    host->sockets.directory = -1;
    host->started = octo_clock();
    octo_log_level(host->options.log_level);
    octo_log_json(host->options.log_json);
    octo_memory_check(host->options.memory_bytes);
    return host;
}

uint32_t octo_host_clients_fit(const struct octo_host *host, char *why, size_t why_bytes)
{
    struct rlimit limit = {.rlim_cur = 1024};

    (void)getrlimit(RLIMIT_NOFILE, &limit);
    if (limit.rlim_cur < DESCRIPTORS_KEPT + DESCRIPTORS_LEAST) {
        (void)snprintf(why, why_bytes,
                       "the process may open %llu files; a node needs %u (ulimit -n, LimitNOFILE=)",
                       (unsigned long long)limit.rlim_cur, DESCRIPTORS_KEPT + DESCRIPTORS_LEAST);
        return 0;
    }
    const uint32_t fit =
        (uint32_t)octo_min_u64(limit.rlim_cur - DESCRIPTORS_KEPT, host->options.clients_max);
    if (fit < host->options.clients_max)
        octo_log(OCTO_SHIM_WARNING, "fewer-clients",
                 "clients-max=%u wanted=%u why=\"the process may open %llu files (ulimit -n)\"",
                 fit, host->options.clients_max, (unsigned long long)limit.rlim_cur);
    return fit;
}

static enum octo_err server_start(struct octo_host *host, uint32_t clients_max, uint32_t calls_max,
                                  char *why, size_t why_bytes)
{
    struct octo_server_setup setup = {.options = &host->options,
                                      .allocator = octo_system_heap,
                                      .quic = octo_quic_transport(),
                                      .process_id = (uint64_t)getpid(),
                                      .stopwatch = octo_stopwatch,
                                      .hung_up = octo_sockets_hung_up,
                                      .hung_up_context = &host->sockets,
                                      .redis = clients_max > 0,
                                      .clients_max = clients_max,
                                      .calls_max = calls_max,
                                      .lanes = octo_lane_handlers_lanes(host)};
    struct octo_server_event event = {.kind = OCTO_SERVER_START};

    octo_key_random(setup.random, sizeof setup.random);
    host->server = octo_server_create(&setup);
    explicit_bzero(setup.random, sizeof setup.random);
    if (host->server == NULL) {
        (void)snprintf(why, why_bytes, "no memory for clients' requests");
        return OCTO_ERR_FULL;
    }
    peers_publish(host);
    (void)octo_host_step(host, &event);
    octo_resolver_wait(host); /* If the node's name resolves soon, an error is returned here. */
    if (host->ended)
        (void)snprintf(why, why_bytes, "%s", host->why);
    return host->reason;
}

static void on_page(void *context, struct octo_buffer *out)
{
    const struct octo_host *host = context;

    octo_server_metrics_page(host->server, out);
    octo_host_system_metrics(host, out);
    octo_certificate_metrics(&host->certificate, out);
}

static const char *on_problem(void *context, bool ready)
{
    const struct octo_host *host = context;

    return ready ? octo_server_unready(host->server) : octo_server_unhealthy(host->server);
}

/* The HTTP port may use half of the descriptors that neither the node nor its clients need. */
static uint32_t http_clients_fit(const struct octo_host *host)
{
    const uint64_t needed = DESCRIPTORS_KEPT + (uint64_t)host->options.clients_max;
    struct rlimit limit = {.rlim_cur = 0};

    (void)getrlimit(RLIMIT_NOFILE, &limit);
    const uint64_t spare = limit.rlim_cur - octo_min_u64(limit.rlim_cur, needed);
    return (uint32_t)octo_min_u64(HTTP_CLIENTS_LEAST + spare / 2, HTTP_CLIENTS_MOST);
}

static bool metrics_open(struct octo_host *host, char *why, size_t why_bytes)
{
    const struct octo_metrics_host callbacks = {.context = host,
                                                .connections_max = http_clients_fit(host),
                                                .page = on_page,
                                                .problem = on_problem};

    if (host->options.metrics_listen == NULL)
        return true;
    host->metrics =
        octo_metrics_open(&host->loop, host->options.metrics_listen, &callbacks, why, why_bytes);
    if (host->metrics == NULL)
        return false;
    (void)uv_timer_init(&host->loop, &host->second);
    host->second.data = host->metrics;
    (void)uv_timer_start(&host->second, on_second, 1000, 1000);
    return true;
}

/* Creates the control socket and the pid file. The errors are NO_SPACE and IO. */
static enum octo_err files_create(struct octo_host *host, char *why, size_t why_bytes)
{
    const int error = host->sockets.control != NULL
                          ? 0
                          : octo_sockets_listen(host, OCTO_PORT_ADMIN, NULL, why, why_bytes);

    if (error != 0)
        return error == UV_ENOSPC || error == -EDQUOT ? OCTO_ERR_NO_SPACE : OCTO_ERR_IO;
    host->pid_written = true;
    return octo_pid_write(host->options.directory, why, why_bytes);
}

/* A node on a full disk still votes and serves reads, so it runs without these files meanwhile. */
static void on_files_retry(uv_timer_t *timer)
{
    char why[OCTO_SHIM_WHY_BYTES];

    if (files_create(timer->loop->data, why, sizeof why) == OCTO_ERR_OK)
        (void)uv_timer_stop(timer);
}

static void started_log(const struct octo_host *host, bool redis)
{
    const struct octo_shim_options *options = &host->options;
    const struct octo_posixdisk_place place = octo_posixdisk_place(host->disk);
    char quoted[OCTO_LOG_QUOTE_BYTES];

    octo_log(OCTO_SHIM_INFO, "started", "node=%u pid=%ld clients=%s nodes=%s directory=%s",
             options->node_id, (long)getpid(),
             redis ? options->client_listen : octo_shim_machine(options)->name,
             options->node_listen,
             octo_log_quote(options->directory, strlen(options->directory), quoted));
    if (place.advice[0] != '\0')
        octo_log(OCTO_SHIM_WARNING, "file-system", "type=%s advice=\"%s\"", place.system,
                 place.advice);
    const uint32_t sector = octo_device_sector_bytes(options->directory);
    if (sector > OCTO_SERVER_SECTOR_BYTES)
        octo_log(OCTO_SHIM_WARNING, "large-sectors",
                 "device=%u assumed=%u why=\"a power loss during a write may damage acknowledged "
                 "entries in the same sector\" do=\"Use a device with smaller sectors, or one that "
                 "survives power loss.\"",
                 sector, OCTO_SERVER_SECTOR_BYTES);
}

bool octo_host_sentinel_check(const struct octo_host *host, const struct octo_shim_options *options,
                              char *why, size_t why_bytes)
{
    struct octo_address sentinel;
    struct octo_address clients;
    const char *problem = NULL;

    if (host->sentinel_listen == NULL)
        return true;
    if (octo_address_listen(host->sentinel_listen, &sentinel) != OCTO_ERR_OK)
        problem = "is neither HOST:PORT nor PORT";
    else if (octo_address_listen(options->client_listen, &clients) != OCTO_ERR_OK ||
             clients.port == sentinel.port)
        problem = "must have another port than client-listen";
    else if (options->password == NULL && !octo_address_loopback(&sentinel))
        problem = "can be reached from other computers, so a password is needed";
    if (problem != NULL)
        (void)snprintf(why, why_bytes, "sentinel-listen: \"%s\" %s", host->sentinel_listen,
                       problem);
    return problem == NULL;
}

/* The directory is locked before anything becomes visible to others, because another process may be
 * using it. */
enum octo_err octo_host_open(struct octo_host *host, uint32_t clients_max, uint32_t calls_max,
                             char *why, size_t why_bytes)
{
    const bool redis = clients_max > 0;
    struct octo_address sentinel;

    if (!octo_host_sentinel_check(host, &host->options, why, why_bytes))
        return OCTO_ERR_RANGE;
    if (!octo_restore_ended(host->options.directory, why, why_bytes))
        return OCTO_ERR_UNFORMATTED;
    if (redis && !octo_certificate_load(host, &host->options, why, why_bytes))
        return OCTO_ERR_RANGE;
    const enum octo_err err = server_start(host, clients_max, calls_max, why, why_bytes);
    if (err != OCTO_ERR_OK)
        return err;
    if (host->sentinel_listen != NULL &&
        octo_address_listen(host->sentinel_listen, &sentinel) == OCTO_ERR_OK)
        octo_server_sentinel_port(host->server, sentinel.port);
    if ((redis && octo_sockets_listen(host, OCTO_PORT_CLIENT, host->options.client_listen, why,
                                      why_bytes) != 0) ||
        !metrics_open(host, why, why_bytes))
        return OCTO_ERR_RANGE;
    const enum octo_err files = files_create(host, why, why_bytes);
    if (files == OCTO_ERR_IO)
        return OCTO_ERR_RANGE;
    if (files == OCTO_ERR_NO_SPACE) {
        char quoted[OCTO_LOG_QUOTE_BYTES];
        octo_log(OCTO_SHIM_WARNING, "no-space", "why=%s", octo_log_quote(why, strlen(why), quoted));
        (void)uv_timer_init(&host->loop, &host->files_retry);
        (void)uv_timer_start(&host->files_retry, on_files_retry, 1000, 1000);
    }
    (void)uv_prepare_init(&host->loop, &host->iteration);
    (void)uv_timer_init(&host->loop, &host->due);
    host->iteration.data = host;
    (void)uv_prepare_start(&host->iteration, on_iteration);
    started_log(host, redis);
    return OCTO_ERR_OK;
}

/* ---- End ------------------------------------------------------------------------------------- */

static void handle_close(uv_handle_t *handle, void *context)
{
    (void)context;
    if (!uv_is_closing(handle))
        uv_close(handle, NULL);
}

void octo_host_close(struct octo_host *host)
{
    uint32_t iterations = 0;

    host->ended = true;
    octo_udp_close(host);
    octo_sockets_close(host);
    octo_resolver_close(host);
    if (host->metrics != NULL)
        octo_metrics_close(host->metrics);
    octo_host_disk_close(host);
    if (host->pid_written) /* This is last: a script that waits for it may take the directory. */
        octo_pid_remove(host->options.directory);
    uv_walk(&host->loop, handle_close, NULL);
    do
        (void)uv_run(&host->loop, UV_RUN_NOWAIT);
    while (uv_loop_alive(&host->loop) && iterations++ < CLOSE_ITERATIONS && usleep(1000) == 0);
}

void octo_host_free(struct octo_host *host)
{
    /* A thread that hangs in the disk may still use this memory. */
    if (uv_loop_close(&host->loop) != 0 || host->disk != NULL)
        return;
    octo_sockets_free(host);
    octo_tls_release(host->certificate.identity);
    octo_metrics_free(host->metrics);
    octo_server_free(host->server);
    free(host);
}
