/* The HTTP port: /metrics in Prometheus's text format 0.0.4, /health and /ready. Private to shim/.
 *
 * Who asks costs little, however he behaves: a few connections at a time, a short request each, a
 * page that is made once a second at most, and an end after some seconds whether he has read it or
 * not.
 */
#ifndef OCTO_SHIM_HOST_METRICS_HTTP_H
#define OCTO_SHIM_HOST_METRICS_HTTP_H

#include "shim/shim.h"

#include <uv.h>

#define OCTO_METRICS_PAGE_BYTES 65536u

struct octo_metrics_host {
    void *context;
    /* Writes the page, at most OCTO_METRICS_PAGE_BYTES. */
    void (*page)(void *context, struct octo_buffer *out);
    /* This returns why the node is not healthy, or not ready, or NULL if it is. */
    const char *(*problem)(void *context, bool ready);
};

struct octo_metrics;

/* octo_metrics_open listens at address, HOST:PORT. NULL: `why` says what went wrong. */
struct octo_metrics *octo_metrics_open(uv_loop_t *loop, const char *address,
                                       const struct octo_metrics_host *host, char *why,
                                       size_t why_bytes) OCTO_MUST_USE;

/* octo_metrics_tick ends connections that take too long: about once a second. */
void octo_metrics_tick(struct octo_metrics *metrics);

/* octo_metrics_close closes all sockets; the loop has to run once more before octo_metrics_free. */
void octo_metrics_close(struct octo_metrics *metrics);
void octo_metrics_free(struct octo_metrics *metrics);

#endif
