/* The handler of the RPC lane. It carries requests between nodes from the program's threads to the
 * event loop, and their outcomes back. Private to shim/.
 *
 * Each call by the program becomes a *post*, which is queued for the loop. A request's post lives
 * until the request ends, because its address is the label that kernel/rpc/ returns. An answer that
 * its connection cannot take now is retried in later iterations, until it expires.
 *
 * Files: rpc.c (calls from any thread), rpc_loop.c (the loop), rpc_open.c (startup). */
#ifndef OCTO_SHIM_LIBRARY_RPC_LOOP_H
#define OCTO_SHIM_LIBRARY_RPC_LOOP_H

#include "shim/host/host.h"
#include "shim/rpc.h"

#include <pthread.h>

enum post_kind {
    POST_ASK = 1,
    POST_TELL,
    POST_ANSWER,
    POST_FRAME, /* a frame from this node to itself */
};

struct post {
    struct post *next, *before; /* `before` is only for requests in flight */
    enum post_kind kind;
    octo_node_id to;
    uint32_t handler;
    uint64_t task;
    octo_time_ns deadline;
    octo_rpc_done *done;
    void *context;
    uint8_t *bytes; /* owned; NULL if empty or already sent */
    uint32_t size;
};

struct posts {
    struct post *first, *last;
    uint32_t count;
};

struct octo_rpc_endpoint {
    struct octo_service *service;
    struct octo_host *host;
    struct octo_rpc_options options;
    struct octo_rpc_served handlers[OCTO_RPC_HANDLERS_MAX]; /* by number */

    /* Only the loop uses these. */
    struct octo_rpc *rpc;
    struct octo_buffer answer;
    struct post *asked;   /* requests in flight */
    struct posts unsent;  /* answers */
    struct posts to_self; /* frames */
    octo_time_ns retry_at;

    /* Shared between threads, under the lock. */
    pthread_mutex_t lock;
    struct posts waiting; /* queued for the loop */
    uint32_t requests;    /* number of requests that have not ended */
    bool stopped;         /* no more requests are accepted */
    bool ended;           /* no more posts of any kind are accepted */
    uint32_t reached;     /* reachable nodes, one bit per slot */
    struct octo_rpc_counts counts;
};

/* Posts are on the heap. post_make copies the bytes, and returns NULL if there is no memory. */
struct post *post_make(const struct post *like, const uint8_t *bytes, uint32_t size);
void post_free(struct post *post);
void post_add(struct posts *posts, struct post *post);
struct post *post_take(struct posts *posts); /* NULL if the queue is empty */

/* octo_rpc_endpoint_open adds an endpoint to a host that is not open yet. The errors are RANGE and
 * FULL, with a message in `why`. octo_rpc_lane_handler returns the endpoint's callbacks for the
 * host. */
enum octo_err octo_rpc_endpoint_open(struct octo_service *service, struct octo_host *host,
                                     const struct octo_rpc_options *options, char *why,
                                     size_t why_bytes) OCTO_MUST_USE;
struct octo_lane_handler octo_rpc_lane_handler(struct octo_rpc_endpoint *endpoint);

#endif
