/* A replicated service of your own: this program is one of its nodes.
 *
 *     struct octo_shim_options node;
 *     octo_shim_defaults(&node);
 *     node.machine = &counter;            ...your state machine, who the node is (shim/node.h)...
 *     if (octo_service_start(&node, NULL, &service, why, sizeof why) != OCTO_ERR_OK)
 *         ...say why...
 *     octo_service_ask(service, OCTO_PROPOSE, command, size, done, context);
 *     octo_service_free(service);
 *
 * Any node may be asked: it carries requests to whoever leads, and repeats them there under a
 * session, so that a command that is DONE took effect once, however many leaders came and went.
 * Requests that are on their way together take effect in any order; what has to follow waits for
 * the answer.
 *
 * Threads. The node runs on a thread of its own, which makes every callback; or, with own_loop,
 * within octo_service_turn. A callback holds the node up: it should return soon, and it may call
 * all functions here but octo_service_call and octo_service_free. All but octo_service_turn and
 * octo_service_free may be called from any thread at any time. There may be several nodes in a
 * process.
 *
 * Octo changes no signal's action, but for SIGPIPE with own_loop: where that would end the program,
 * it is ignored. The node logs to standard error (log_level), and octoctl(1) shows, stops and backs
 * it up as it does octod.
 */
#ifndef OCTO_SHIM_SERVICE_H
#define OCTO_SHIM_SERVICE_H

#include "shim/fate.h"
#include "shim/node.h"
#include "shim/ship.h"

OCTO_C_BEGIN

struct octo_service;
struct octo_rpc_options;

/* All may be 0 or NULL. */
struct octo_service_options {
    uint32_t requests_max; /* on their way from this node at a time, 1 .. 100000; 0: 1024. Each has
                              a session: sessions_max is for those of all nodes */
    bool own_loop;         /* no thread: octo_service_turn is called */
    void *context;         /* of these callbacks */

    /* Who leads has changed, or leads another term; 0: nobody, as far as this node knows. */
    void (*leader)(void *context, octo_node_id leader, octo_term term);

    /* The node has ended, all requests have their fate, and this is the last callback. OK: it was
     * to stop (octo_service_stop, octo_service_free, octoctl stop); else it cannot go on, `why`
     * says what to do, and a new start would not help before that is done. */
    void (*ended)(void *context, enum octo_err reason, const char *why);

    const struct octo_ships_options *ships; /* bulk data to and from other nodes: shim/ship.h */
    const struct octo_rpc_options *rpc;     /* requests between nodes (shim/rpc.h); NULL: none */
};

/* octo_service_start starts the node that node->directory was made for (octo_shim_format, with the
 * same machine). Members of *node for Redis clients do not matter: client_listen, password,
 * clients_max, output_bytes_max, idle_timeout_ms. What *node points to stays until
 * octo_service_free; options, which may be NULL, are copied. *started is there before the first
 * callback. On an error nothing runs, it is NULL, and `why` says what went wrong: RANGE: an option,
 * the key, an address; UNFORMATTED, IDENTITY, LOCKED, NOT_FOUND, IO: the directory; FULL: no
 * memory. */
enum octo_err octo_service_start(const struct octo_shim_options *node,
                                 const struct octo_service_options *options,
                                 struct octo_service **started, char *why,
                                 size_t why_bytes) OCTO_MUST_USE;

enum octo_ask {
    OCTO_PROPOSE = 1,       /* the machine applies it, on every node */
    OCTO_PROPOSE_FREES = 2, /* likewise; it only frees space: there is some for it on a full disk */
    OCTO_QUERY = 3,         /* the machine's query answers: all that was done before is seen */
    OCTO_QUERY_STALE = 4,   /* from this node's state, however old that is: without the others */
};

/* A request has come to its end. result, `size` bytes, is there when it is DONE, until the callback
 * returns. */
typedef void octo_service_done(void *context, enum octo_fate fate, const uint8_t *result,
                               uint32_t size);

/* octo_service_ask begins a request, and returns at once; the command is copied. Its fate is told
 * by `done`, once, within request_timeout_ms, and never from within this call. On an error there is
 * no request: RANGE: the command is empty, or longer than request_bytes_max; FULL: requests_max are
 * on their way; NOT_READY: the node stops, or has ended. A machine without a query has queries go
 * through the log, as commands. */
enum octo_err octo_service_ask(struct octo_service *service, enum octo_ask how,
                               const uint8_t *command, uint32_t size, octo_service_done *done,
                               void *context) OCTO_MUST_USE;

/* octo_service_call does the same, waits, and returns the fate: TOO_LARGE, BUSY and NOT_READY where
 * octo_service_ask refuses. result->size is the answer's; of a longer one than result->capacity the
 * first bytes are there. NULL: the answer is not wanted. Not with own_loop. */
enum octo_fate octo_service_call(struct octo_service *service, enum octo_ask how,
                                 const uint8_t *command, uint32_t size, struct octo_buffer *result);

/* How the node is. Counts are since its start. */
struct octo_service_metrics {
    enum octo_role role;
    octo_node_id leader; /* 0: none is known */
    octo_term term;
    octo_index last, commit, applied, snapshot; /* of the log, and the newest snapshot's */
    uint32_t nodes_connected;                   /* others */
    uint32_t requests_waiting;                  /* on their way from this node */
    uint64_t fates[OCTO_FATE_COUNT];            /* of its requests, by enum octo_fate */
    uint64_t things, things_bytes;              /* what the machine's `usage` says */
    uint64_t disk_errors;
    uint32_t restarts;                  /* after errors of the disk */
    octo_time_ns sync_usual, sync_slow; /* until what was written is durable: half of all take no */
    octo_time_ns commit_usual, commit_slow; /* longer, and 99 in 100. Likewise from a leader's log
                                               to a majority's disks. OCTO_NEVER: more than 10 s */

    uint32_t voters, learners;            /* as this node's log has them: bit n is slot n */
    octo_node_id members[OCTO_NODES_MAX]; /* [slot - 1]: who has it; 0: nobody */
    octo_index match[OCTO_NODES_MAX];     /* likewise: how far the others' logs are; leaders know */
    uint64_t elections[OCTO_CAUSE_COUNT]; /* that it began, by enum octo_cause */
    uint32_t disk_waiting;                /* operations on their way */
};

/* octo_service_metrics tells how the node was a moment ago. */
void octo_service_metrics(struct octo_service *service, struct octo_service_metrics *metrics);

/* octo_service_stop begins a stop, and returns at once. New requests are refused, those on their
 * way are waited for, up to stop_timeout_ms; then comes `ended`. */
void octo_service_stop(struct octo_service *service);

/* octo_service_free stops the node if it runs, waits until it has ended, and frees it. NULL:
 * nothing happens. */
void octo_service_free(struct octo_service *service);

/* ---- With own_loop: any loop that watches descriptors -----------------------------------------
 */

/* octo_service_descriptor is readable (poll, epoll, uv_poll_t) when there is something to do; it
 * stays the same until octo_service_free. There is, too, when octo_service_timeout_ms have gone,
 * -1: never; it is to be asked anew after each turn. */
int octo_service_descriptor(const struct octo_service *service);
int octo_service_timeout_ms(const struct octo_service *service);

/* octo_service_turn does what there is to do, without waiting. Always by the same thread. */
void octo_service_turn(struct octo_service *service);

OCTO_C_END

#endif
