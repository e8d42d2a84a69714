/* octod: a node as a process, for Redis clients. */
#include "shim/host/host.h"
#include "shim/system/log.h"

#include <signal.h>
#include <stdio.h>
#include <sys/resource.h>

/* Descriptors that are not for clients: the disk's files, other nodes, the loop's own. */
#define DESCRIPTORS_KEPT  256u
#define DESCRIPTORS_LEAST 16u

/* ---- Clients --------------------------------------------------------------------------------- */

/* How many clients there are descriptors for; 0: too few for a node. */
static uint32_t clients_fit(const struct octo_host *host, char *why, size_t why_bytes)
{
    struct rlimit limit = {.rlim_cur = 1024};

    (void)getrlimit(RLIMIT_NOFILE, &limit);
    limit.rlim_cur = limit.rlim_max;
    (void)setrlimit(RLIMIT_NOFILE, &limit);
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

/* ---- The process ----------------------------------------------------------------------------- */

static void on_signal(uv_signal_t *handle, int number)
{
    octo_host_stop(handle->data, number == SIGTERM ? "SIGTERM" : "SIGINT");
}

static void signals_take(struct octo_host *host, uv_signal_t signals[2])
{
    static const int numbers[] = {SIGTERM, SIGINT};

    for (uint32_t i = 0; i < 2; i++) {
        (void)uv_signal_init(&host->loop, &signals[i]);
        signals[i].data = host;
        (void)uv_signal_start(&signals[i], on_signal, numbers[i]);
    }
}

static bool start(struct octo_host *host, char *why, size_t why_bytes)
{
    const uint32_t clients_max = clients_fit(host, why, why_bytes);

    return clients_max > 0 &&
           octo_host_open(host, true, clients_max, why, why_bytes) == OCTO_ERR_OK;
}

int octo_shim_run(const struct octo_shim_options *options)
{
    char why[OCTO_SHIM_WHY_BYTES] = "";
    char quoted[OCTO_LOG_QUOTE_BYTES];
    uv_signal_t signals[2];
    int status = 2;

    (void)signal(SIGPIPE, SIG_IGN);
    (void)signal(SIGXFSZ, SIG_IGN); /* a limit of file sizes is an error of the disk, no end */
    struct octo_host *host = NULL;
    if (octo_shim_machine(options) != &octo_machine_kv)
        (void)snprintf(why, sizeof why,
                       "machine: Redis clients have one; shim/service.h runs yours");
    else
        host = octo_host_create(options, why, sizeof why);
    if (host != NULL && start(host, why, sizeof why)) {
        signals_take(host, signals);
        (void)uv_run(&host->loop, UV_RUN_DEFAULT);
        status = (int)host->status;
        octo_log(OCTO_SHIM_INFO, "stopped", "status=%d", status);
    } else {
        octo_log(OCTO_SHIM_ERROR, "not-started", "why=%s",
                 octo_log_quote(why, strlen(why), quoted));
    }
    if (host != NULL) {
        octo_host_close(host);
        octo_host_free(host);
    }
    return status;
}
