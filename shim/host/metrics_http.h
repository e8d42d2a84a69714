/* The HTTP port: /metrics in Prometheus's text format 0.0.4, /health and /ready. Private to shim/.
 *
 * A client costs little, however it behaves: its request is short, the page is made at most once a
 * second, and its connection ends after some seconds. At the limit of connections, one that has its
 * answer or is idle makes way for a new one.
 */
#ifndef OCTO_SHIM_HOST_METRICS_HTTP_H
#define OCTO_SHIM_HOST_METRICS_HTTP_H

#include "shim/shim.h"

#include <uv.h>

#define OCTO_METRICS_PAGE_BYTES 65536u

struct octo_metrics_host {
    void *context;
    uint32_t connections_max; /* This is at least 1. */
    /* Writes the page, at most OCTO_METRICS_PAGE_BYTES. */
    void (*page)(void *context, struct octo_buffer *out);
    /* This returns why the node is not healthy, or not ready, or NULL if it is. */
    const char *(*problem)(void *context, bool ready);
};

struct octo_metrics;

/* octo_metrics_open listens at address, HOST:PORT. On error it returns NULL and fills `why`. */
struct octo_metrics *octo_metrics_open(uv_loop_t *loop, const char *address,
                                       const struct octo_metrics_host *host, char *why,
                                       size_t why_bytes) OCTO_MUST_USE;

/* octo_metrics_tick closes connections that have timed out. Call it about once a second. */
void octo_metrics_tick(struct octo_metrics *metrics);

/* octo_metrics_close closes all sockets; the loop has to run once more before octo_metrics_free. */
void octo_metrics_close(struct octo_metrics *metrics);
void octo_metrics_free(struct octo_metrics *metrics);

#endif
