/* octod: a node as a process, for Redis clients. */
#include "shim/host/host.h"
#include "shim/system/listen.h"
#include "shim/system/log.h"
#include "shim/system/notify.h"

#include <signal.h>
#include <stdio.h>
#include <sys/resource.h>
#include <unistd.h>

static void descriptors_raise(void)
{
    struct rlimit limit;

    if (getrlimit(RLIMIT_NOFILE, &limit) != 0)
        return;
    limit.rlim_cur = limit.rlim_max;
    (void)setrlimit(RLIMIT_NOFILE, &limit);
}

/* ---- Signals and the service manager --------------------------------------------------------- */

struct process {
    struct octo_host *host;
    const struct octo_shim_options *options; /* The process has started with these. */
    const char *const *sentinel_listen;
    octo_shim_reload *reload;
    void *context;
    uv_signal_t signals[3];
    uv_timer_t watchdog;
};

static void ignored_log(const struct process *process, const struct octo_shim_options *fresh)
{
    char fields[OCTO_IGNORED_FIELDS_BYTES];

    if (octo_shim_ignored_fields(process->options, fresh, process->host->sentinel_listen,
                                 *process->sentinel_listen, fields))
        octo_log(OCTO_SHIM_WARNING, "settings-ignored", "%s", fields);
}

static void reload(const struct process *process)
{
    struct octo_shim_options fresh = *process->options;
    struct octo_shim_options merged = process->host->options;
    struct octo_server_event event = {.kind = OCTO_SERVER_RELOAD, .reload = &merged};
    char why[OCTO_SHIM_WHY_BYTES] = "this program has no settings to read again";
    char quoted[OCTO_LOG_QUOTE_BYTES];
    const bool read =
        process->reload != NULL && process->reload(process->context, &fresh, why, sizeof why);

    merged.password = fresh.password;
    merged.second_password = fresh.second_password;
    merged.tls_certificate = fresh.tls_certificate;
    merged.tls_key = fresh.tls_key;
    merged.log_level = fresh.log_level;
    merged.nodes = fresh.nodes;
    merged.node_count = fresh.node_count;
    if (!read || octo_shim_check(&merged, why, sizeof why) != OCTO_ERR_OK ||
        !octo_host_sentinel_check(process->host, &merged, why, sizeof why) ||
        !octo_certificate_load(process->host, &merged, why, sizeof why)) {
        octo_log(OCTO_SHIM_ERROR, "not-reloaded", "why=%s",
                 octo_log_quote(why, strlen(why), quoted));
        return;
    }
    octo_log_level(octo_shim_filled(&merged).log_level);
    octo_log_json(fresh.log_json);
    ignored_log(process, &fresh);
    (void)octo_host_step(process->host, &event);
}

static void on_signal(uv_signal_t *handle, int number)
{
    const struct process *process = handle->data;

    if (number == SIGHUP)
        reload(process);
    else
        octo_host_stop(process->host, number == SIGTERM ? "SIGTERM" : "SIGINT");
}

static void on_watchdog(uv_timer_t *timer)
{
    (void)timer;
    octo_notify("WATCHDOG=1");
}

static void on_effect(void *context, const struct octo_server_effect *effect)
{
    (void)context;
    if (effect->kind == OCTO_SERVER_STOPPING)
        octo_notify("STOPPING=1");
}

/* The loop delivers a signal that arrives before it runs. */
static void signals_take(struct process *process)
{
    static const int numbers[] = {SIGTERM, SIGINT, SIGHUP};

    for (uint32_t i = 0; i < sizeof numbers / sizeof *numbers; i++) {
        (void)uv_signal_init(&process->host->loop, &process->signals[i]);
        process->signals[i].data = process;
        (void)uv_signal_start(&process->signals[i], on_signal, numbers[i]);
    }
}

/* ---- The process ----------------------------------------------------------------------------- */

/* A name may appear in the name service some time after the process has started. */
static void name_await(struct octo_host *host, const char *address)
{
    int error;

    while (address != NULL && (error = octo_listen_resolves(&host->loop, address)) != 0) {
        octo_log(OCTO_SHIM_WARNING, "name-not-resolved", "address=%s why=\"%s\"", address,
                 uv_strerror(error));
        (void)sleep(1);
    }
}

static bool start(struct process *process, char *why, size_t why_bytes)
{
    struct octo_host *host = process->host;
    const uint64_t watchdog_ms = octo_watchdog_ms();

    descriptors_raise();
    const uint32_t clients_max = octo_host_clients_fit(host, why, why_bytes);
    if (clients_max == 0)
        return false;
    name_await(host, host->options.client_listen);
    name_await(host, host->sentinel_listen);
    name_await(host, host->options.metrics_listen);
    signals_take(process);
    host->program.effect = on_effect;
    if (octo_host_open(host, clients_max, 0, why, why_bytes) != OCTO_ERR_OK)
        return false;
    if (watchdog_ms != 0) {
        (void)uv_timer_init(&host->loop, &process->watchdog);
        (void)uv_timer_start(&process->watchdog, on_watchdog, watchdog_ms, watchdog_ms);
    }
    /* The first node of a cluster has no leader until others start, so this does not wait for one.
     */
    octo_notify("READY=1");
    return true;
}

int octo_host_serve(const struct octo_shim_options *options, const char *const *sentinel_listen,
                    octo_shim_reload *reader, void *context)
{
    struct process process = {.options = options,
                              .sentinel_listen = sentinel_listen,
                              .reload = reader,
                              .context = context};
    char why[OCTO_SHIM_WHY_BYTES] = "";
    char quoted[OCTO_LOG_QUOTE_BYTES];
    enum octo_exit status = OCTO_EXIT_NOT_STARTED;

    (void)signal(SIGPIPE, SIG_IGN);
    (void)signal(SIGHUP, SIG_IGN);
    (void)signal(SIGXFSZ, SIG_IGN); /* A limit on file sizes then shows as an error of the disk. */
    if (octo_shim_machine(options) != &octo_machine_kv)
        (void)snprintf(why, sizeof why,
                       "machine: Redis clients have one; shim/service.h runs yours");
    else
        process.host = octo_host_create(options, why, sizeof why);
    if (process.host != NULL)
        process.host->sentinel_listen = *sentinel_listen;
    if (process.host != NULL && start(&process, why, sizeof why)) {
        (void)uv_run(&process.host->loop, UV_RUN_DEFAULT);
        status = process.host->status;
        (void)snprintf(why, sizeof why, "%s", process.host->why);
    }
    if (status == OCTO_EXIT_NOT_STARTED)
        octo_log(OCTO_SHIM_ERROR, "not-started", "why=%s",
                 octo_log_quote(why, strlen(why), quoted));
    else
        octo_log(OCTO_SHIM_INFO, "stopped", "status=%d", (int)status);
    if (process.host != NULL) {
        octo_host_close(process.host);
        octo_host_free(process.host);
    }
    return (int)status;
}

int octo_shim_serve(const struct octo_shim_options *options, octo_shim_reload *reader,
                    void *context)
{
    return octo_host_serve(options, &(const char *){NULL}, reader, context);
}

int octo_shim_run(const struct octo_shim_options *options)
{
    return octo_shim_serve(options, NULL, NULL);
}
