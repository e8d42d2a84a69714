/* This header embeds a node of a replicated service, with your own state machine, in your program.
 *
 *     struct octo_shim_options node;
 *     octo_shim_defaults(&node);
 *     node.machine = &counter;        ...also set the node's identity (shim/node.h)...
 *     if (octo_service_start(&node, NULL, &service, why, sizeof why) != OCTO_ERR_OK)
 *         ...report why...
 *     octo_service_ask(service, OCTO_PROPOSE, command, size, done, context);
 *     octo_service_free(service);
 *
 * Every node accepts requests. It forwards them to the leader and retries them within a session, so
 * a command whose outcome is DONE took effect exactly once, even across leader changes. Concurrent
 * requests may take effect in any order. To order two requests, wait for the outcome of the first.
 *
 * Threads: the node runs on its own thread, which makes all callbacks. With own_loop, it runs
 * inside octo_service_turn instead. A callback blocks the node, so it should return quickly. It may
 * call every function in this header except octo_service_call and octo_service_free. All functions
 * except octo_service_turn and octo_service_free may be called from any thread at any time. A
 * process may run several nodes. The thread that runs a node cannot wait for it, so blocking calls
 * for that node fail there at once. octo_service_admin in shim/shim.h does not block.
 *
 * Signals: Octo changes no signal disposition, with one exception. With own_loop, it ignores
 * SIGPIPE if that signal would otherwise terminate the program.
 *
 * The node logs to standard error (see log_level). octoctl(1) can inspect it, stop it and back it
 * up, just as it can octod.
 */
#ifndef OCTO_SHIM_SERVICE_H
#define OCTO_SHIM_SERVICE_H

#include "shim/fate.h"
#include "shim/node.h"
#include "shim/ship.h"

OCTO_C_BEGIN

struct octo_service;
struct octo_rpc_options;

/* Any member may be 0 or NULL. */
struct octo_service_options {
    /* This limits the requests in flight from this node (1 .. 100000). 0 selects 1024. Each request
     * uses a session, so sessions_max must cover the requests of all nodes. */
    uint32_t requests_max;
    bool own_loop; /* The node starts no thread, and the program calls octo_service_turn. */
    void *context; /* This is the first argument of the callbacks below. */

    /* leader is called when the leader or its term changes. A `leader` of 0 means that this node
     * knows of no leader. */
    void (*leader)(void *context, octo_node_id leader, octo_term term);

    /* ended is the last callback. It is called when the node has ended and every request has its
     * outcome. `reason` is OK after a requested stop (octo_service_stop, octo_service_free or
     * octoctl stop), and when the node was removed from the cluster. Otherwise the node cannot
     * continue, and `why` says what must be done before a restart can succeed. */
    void (*ended)(void *context, enum octo_err reason, const char *why);

    /* This enables bulk data transfers between nodes (shim/ship.h). */
    const struct octo_ships_options *ships;
    const struct octo_rpc_options *rpc; /* This enables RPCs between nodes (shim/rpc.h). */

    /* If this is set, the node also serves Redis clients at client_listen, as octod does. They
     * reach your state machine with PROPOSE and QUERY (docs/kernel/library.md). The node keeps 256
     * of the process's file descriptors free, and accepts fewer than clients_max connections if it
     * has to. */
    bool listen;

    /* applied is called when this node has applied the log up to `index`, whichever node or client
     * proposed the entries. One call may cover many entries or a snapshot, and not every entry is a
     * command. The index rises with each call. An OCTO_QUERY_STALE that begins afterwards sees
     * these entries, unless the node has restarted after a disk error meanwhile. */
    void (*applied)(void *context, octo_index index);
};

/* octo_service_start starts the node in node->directory, which octo_shim_format must have formatted
 * with the same state machine. Without `listen`, the options for Redis clients are ignored:
 * client_listen, the passwords, the TLS files, clients_max, output_bytes_max and idle_timeout_ms.
 * Everything that *node points to must stay valid until octo_service_free. `options` is copied and
 * may be NULL. *started is set before the first callback.
 *
 * After an error, nothing is running, *started is NULL, and `why` describes the problem. The errors
 * are:
 * - RANGE: an option, the key or an address is invalid.
 * - UNFORMATTED, IDENTITY, LOCKED, NOT_FOUND, IO: the directory is unusable.
 * - FULL: memory is exhausted.
 */
enum octo_err octo_service_start(const struct octo_shim_options *node,
                                 const struct octo_service_options *options,
                                 struct octo_service **started, char *why,
                                 size_t why_bytes) OCTO_MUST_USE;

enum octo_ask {
    OCTO_PROPOSE = 1, /* The command is replicated and applied on every node. */
    /* This is like OCTO_PROPOSE for a command that only frees space. It may use the reserve when
     * the disk is full. */
    OCTO_PROPOSE_FREES = 2,
    /* This is a linearizable read: the state machine's query sees all earlier completed
     * commands. */
    OCTO_QUERY = 3,
    /* This reads the local state without contacting other nodes. The result may be arbitrarily
     * stale. After a restart, the outcome is NOT_READY until the node has applied again what it had
     * recorded as committed. */
    OCTO_QUERY_STALE = 4,
};

/* This callback reports the outcome of a request. With DONE, `result` holds `size` bytes and is
 * valid until the callback returns. */
typedef void octo_service_done(void *context, enum octo_fate fate, const uint8_t *result,
                               uint32_t size);

/* octo_service_ask starts a request and returns immediately. The command is copied. `done` is
 * called exactly once, within request_timeout_ms, and never from within this call. If the state
 * machine has no query, queries go through the log as commands. After an error, no request was
 * started. The errors are:
 * - RANGE: the command is empty or exceeds request_bytes_max.
 * - FULL: requests_max requests are in flight.
 * - NOT_READY: the node is stopping or has ended. */
enum octo_err octo_service_ask(struct octo_service *service, enum octo_ask how,
                               const uint8_t *command, uint32_t size, octo_service_done *done,
                               void *context) OCTO_MUST_USE;

/* octo_service_call is the blocking form of octo_service_ask and returns the outcome. Where that
 * function would return an error, this one returns TOO_LARGE, BUSY or NOT_READY. result->size is
 * set to the full size of the result; if it exceeds result->capacity, only the first bytes are
 * stored. `result` may be NULL. On the thread that runs the node, the function logs an error and
 * returns NOT_READY. */
enum octo_fate octo_service_call(struct octo_service *service, enum octo_ask how,
                                 const uint8_t *command, uint32_t size, struct octo_buffer *result);

/* These are the metrics of a node. The counters start when the node starts. */
struct octo_service_metrics {
    enum octo_role role;
    octo_node_id leader; /* This is 0 if no leader is known. */
    octo_term term;
    /* These are the indexes of the log and of the newest snapshot. */
    octo_index last, commit, applied, snapshot;
    uint32_t nodes_connected;  /* This counts the connected peers. */
    uint32_t requests_waiting; /* This counts the requests in flight from this node. */
    /* These count this node's requests by outcome (enum octo_fate). */
    uint64_t fates[OCTO_FATE_COUNT];
    uint64_t things, things_bytes; /* The state machine's `usage` reports these items and bytes. */
    uint64_t disk_errors;
    uint32_t restarts; /* This counts the restarts after disk errors. */
    /* These are the median and the 99th percentile of the time until a write is durable. OCTO_NEVER
     * means more than 10 s. */
    octo_time_ns sync_usual, sync_slow;
    /* These are the same percentiles of the time from the leader's log to the disks of a quorum. */
    octo_time_ns commit_usual, commit_slow;

    uint32_t voters, learners; /* These sets come from this node's log. Bit n stands for slot n. */
    /* Element slot - 1 is the ID of the member in that slot, or 0 if the slot is free. */
    octo_node_id members[OCTO_NODES_MAX];
    /* Element slot - 1 is the match index of that member. Only a leader knows it. */
    octo_index match[OCTO_NODES_MAX];
    /* These count the elections that this node started, by enum octo_cause. */
    uint64_t elections[OCTO_CAUSE_COUNT];
    uint32_t disk_waiting; /* This counts the disk operations in flight. */
};

/* octo_service_metrics returns a recent copy of the node's metrics. */
void octo_service_metrics(struct octo_service *service, struct octo_service_metrics *metrics);

/* octo_service_stop starts a shutdown and returns immediately. The node rejects new requests, waits
 * up to stop_timeout_ms for those in flight, and then calls `ended`. */
void octo_service_stop(struct octo_service *service);

/* octo_service_free stops the node if it is running, waits until it has ended, and frees it.
 * `service` may be NULL. */
void octo_service_free(struct octo_service *service);

/* ---- With own_loop: integration into an event loop that polls file descriptors ---- */

/* octo_service_descriptor returns a file descriptor (for poll, epoll or uv_poll_t) that is readable
 * when the node has work to do. It stays the same until octo_service_free. */
int octo_service_descriptor(const struct octo_service *service);
/* octo_service_timeout_ms returns the time after which the node has work to do even if the
 * descriptor is not readable, or -1 if there is no timeout. Call it again after each
 * octo_service_turn. */
int octo_service_timeout_ms(const struct octo_service *service);

/* octo_service_turn runs one iteration of the node's event loop without blocking. Always call it
 * from the same thread. */
void octo_service_turn(struct octo_service *service);

OCTO_C_END

#endif
