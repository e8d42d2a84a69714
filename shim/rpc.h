/* This header provides RPCs between the nodes of your service (shim/service.h). They bypass the
 * log, so they are not replicated and do not survive a restart.
 *
 *     static bool disk_free(void *context, const struct octo_rpc_event *asked,
 *                           struct octo_buffer *answer) { ...fill in answer, return true... }
 *
 *     static const struct octo_rpc_served handlers[] = {{.number = 1, .run = disk_free}};
 *     static const struct octo_rpc_options rpc = {.handlers = handlers, .handler_count = 1};
 *     const struct octo_service_options options = {.rpc = &rpc};
 *     ...octo_service_start(&node, &options, &service, why, sizeof why)...
 *     octo_service_ask_node(service, 2, 1, bytes, size, 500, done, context);
 *
 * A handler runs at most once per request, so it need not be idempotent. kernel/rpc/rpc.h describes
 * the possible outcomes. Large requests delay neither the cluster's own messages nor client
 * requests.
 *
 * Handlers and callbacks run like the callbacks of shim/service.h. They may call every function in
 * this header except octo_service_call_node. All functions may be called from any thread until
 * octo_service_free.
 */
#ifndef OCTO_SHIM_RPC_H
#define OCTO_SHIM_RPC_H

#include "shim/service.h"

OCTO_C_BEGIN

struct octo_rpc_served {
    uint32_t number; /* The number is unique and less than OCTO_RPC_HANDLERS_MAX. */
    octo_rpc_handler *run;
    void *context; /* This is the first argument of `run`. */
};

/* octo_service_start copies these options. Requests and responses may have up to request_bytes_max
 * bytes (shim/node.h), on both the sending and the receiving node. */
struct octo_rpc_options {
    const struct octo_rpc_served *handlers; /* This node offers these handlers. */
    uint32_t handler_count;                 /* With 0, the node only sends requests. */
    /* This limits the outgoing requests in flight (1 .. 65536). 0 selects 1024. */
    uint32_t requests_max;
    /* This limits the unanswered incoming requests from all nodes (1 .. 65536). 0 selects 1024. */
    uint32_t tasks_max;
};

/* This callback reports the outcome of a request. With ANSWERED, `bytes` holds the `size` bytes of
 * the response and is valid until the callback returns. */
typedef void octo_rpc_done(void *context, enum octo_rpc_end end, const uint8_t *bytes,
                           uint32_t size);

/* octo_service_ask_node sends a request to a handler on a node, which may be the local one, and
 * returns immediately. The payload is copied and may be empty. `done` is called exactly once,
 * within timeout_ms (1 ms to one hour), and never from within this call. After an error, no request
 * was started. The errors are:
 * - RANGE: the node is not in the cluster, the handler number or timeout is out of range, or the
 *   payload exceeds request_bytes_max.
 * - FULL: requests_max requests are in flight, or memory is exhausted.
 * - NOT_READY: the node is stopping, has ended, or was started without options.rpc. */
enum octo_err octo_service_ask_node(struct octo_service *service, octo_node_id to, uint32_t handler,
                                    const uint8_t *bytes, uint32_t size, uint32_t timeout_ms,
                                    octo_rpc_done *done, void *context) OCTO_MUST_USE;
/* octo_service_tell_node sends a one-way message, which may be lost. It returns RANGE and NOT_READY
 * like octo_service_ask_node, and FULL if too many messages are queued or memory is exhausted. */
enum octo_err octo_service_tell_node(struct octo_service *service, octo_node_id to,
                                     uint32_t handler, const uint8_t *bytes,
                                     uint32_t size) OCTO_MUST_USE;

/* octo_service_call_node is the blocking form of octo_service_ask_node and returns the outcome.
 * Where that function would return an error, this one returns TOO_LARGE, FULL or STOPPED.
 * answer->size is set to the full size of the response; if it exceeds answer->capacity, only the
 * first bytes are stored. `answer` may be NULL. On the thread that runs the node, the function logs
 * an error and returns STOPPED. */
enum octo_rpc_end octo_service_call_node(struct octo_service *service, octo_node_id to,
                                         uint32_t handler, const uint8_t *bytes, uint32_t size,
                                         uint32_t timeout_ms, struct octo_buffer *answer);

/* octo_service_answer_node sends the response to a request that its handler deferred. `task` is
 * asked->task. Call the function once per task. It copies the bytes, and has no effect if the
 * sender has stopped waiting. The errors are:
 * - RANGE: the response exceeds request_bytes_max.
 * - FULL: memory is exhausted, or too many responses are queued.
 * - NOT_READY: the node has ended, or was started without options.rpc. */
enum octo_err octo_service_answer_node(struct octo_service *service, uint64_t task,
                                       const uint8_t *bytes, uint32_t size) OCTO_MUST_USE;

/* octo_service_reaches returns true if requests can currently be sent to the node. After a start,
 * it takes a few hundred milliseconds to become true. */
bool octo_service_reaches(struct octo_service *service, octo_node_id node);

/* octo_service_rpc_counts returns a recent copy of the counters of requests and their outcomes. */
void octo_service_rpc_counts(struct octo_service *service, struct octo_rpc_counts *counts);

OCTO_C_END

#endif
