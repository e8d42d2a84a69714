/* The handler of the lane RPC: requests between nodes, from the program's threads to the loop, and
 * their ends back. Private to shim/.
 *
 * What the program wants is a *post*, which waits for the loop. A request's post stays until it has
 * ended: its address is the label that kernel/rpc/ brings back. An answer that its connection does
 * not take now waits for the next turn, until nobody wants it any more.
 *
 * Files: rpc.c (from any thread), rpc_loop.c (the loop), rpc_open.c (the start). */
#ifndef OCTO_SHIM_LIBRARY_RPC_LOOP_H
#define OCTO_SHIM_LIBRARY_RPC_LOOP_H

#include "shim/host/host.h"
#include "shim/rpc.h"

#include <pthread.h>

enum post_kind {
    POST_ASK = 1,
    POST_TELL,
    POST_ANSWER,
    POST_FRAME, /* of this node to itself */
};

struct post {
    struct post *next, *before; /* before: of requests on their way alone */
    enum post_kind kind;
    octo_node_id to;
    uint32_t handler;
    uint64_t task;
    octo_time_ns deadline;
    octo_rpc_done *done;
    void *context;
    uint8_t *bytes; /* its own; NULL: none, or they have gone */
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

    /* The loop's alone. */
    struct octo_rpc *rpc;
    struct octo_buffer answer;
    struct post *asked;   /* requests on their way */
    struct posts unsent;  /* answers */
    struct posts to_self; /* frames */
    octo_time_ns retry_at;

    /* Everybody's, under the lock. */
    pthread_mutex_t lock;
    struct posts waiting; /* for the loop */
    uint32_t requests;    /* that have not ended */
    bool stopped;         /* no more requests */
    bool ended;           /* nothing more at all */
    uint32_t reached;     /* bit slot */
    struct octo_rpc_counts counts;
};

/* Posts are on the heap. post_make copies bytes; NULL: no memory. */
struct post *post_make(const struct post *like, const uint8_t *bytes, uint32_t size);
void post_free(struct post *post);
void post_add(struct posts *posts, struct post *post);
struct post *post_take(struct posts *posts); /* NULL: there is none */

/* octo_rpc_endpoint_open adds an endpoint to a host that is not open yet. RANGE, FULL: `why` says
 * what is wrong. octo_rpc_lane_handler is what it does for the host. */
enum octo_err octo_rpc_endpoint_open(struct octo_service *service, struct octo_host *host,
                                     const struct octo_rpc_options *options, char *why,
                                     size_t why_bytes) OCTO_MUST_USE;
struct octo_lane_handler octo_rpc_lane_handler(struct octo_rpc_endpoint *endpoint);

#endif
