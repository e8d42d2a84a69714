/* The gateway carries requests from any node's clients to the leader, and the results back. It is
 * pure, with neither I/O nor a clock.
 *
 * A gateway has two halves:
 * - Its *clients* are the connections of this node's clients. Each has a session that the cluster
 *   opened, and one request at a time. The request is sent to the leader, and retried with the same
 *   sequence number until its outcome is known. It takes effect once, even if the leader changes.
 * - Its *server side* handles requests from its own clients and from those of other nodes. While
 *   this node leads, it passes them to the kernel and returns the kernel's answers.
 *
 * A gateway sends only as many requests as the cluster can answer in time. Under overload its
 * clients are served in rotation, and the other requests end as BUSY (admission.c).
 *
 *     octo_gateway_begin / _received / _leader / _lost / _tick    ...something happened
 *     while (octo_gateway_event(gateway, &event))                 ...then, before waiting again:
 *         ...step the node, and pass its effects to octo_gateway_effect...
 *
 * The gateway's functions call the callbacks as their last step. A callback may call
 * octo_gateway_attach, _begin and _detach, but none of the others. */
#ifndef OCTO_SERVER_GATEWAY_GATEWAY_H
#define OCTO_SERVER_GATEWAY_GATEWAY_H

#include "server/base/allocator.h"
#include "server/outcome.h"

struct octo_gateway;
typedef uint32_t octo_gateway_client; /* a client's connection; 0 is none */

struct octo_gateway_attempt {
    const uint8_t *command; /* NULL while a session is being opened for the request */
    uint32_t size;
    octo_client_id session; /* 0 for a read; the token while a session is being opened */
    uint64_t sequence;
    bool frees;      /* The request only frees space. */
    octo_node_id to; /* 0: no leader is known, so nothing is sent */
};

struct octo_gateway_host {
    void *context;
    struct octo_heap heap;
    /* Sends a frame to another node's gateway, which gets it through octo_gateway_received unless
     * it is lost. The bytes are copied. Returns false, and sends nothing, if there is no connection
     * or no space. */
    bool (*send)(void *context, octo_node_id to, const uint8_t *bytes, uint32_t size);
    /* Returns true if `send` has just failed because the peer takes no command of this size. This
     * may be NULL. */
    bool (*too_long)(void *context, uint32_t size);
    /* Reports the outcome of a client's request. `result` is set only for DONE, and is valid until
     * the callback returns or begins another request. */
    void (*done)(void *context, void *client, enum octo_fate fate, const uint8_t *result,
                 uint32_t size);
    /* Runs octo_node_query on the current state. */
    void (*query)(void *context, const uint8_t *command, uint32_t size, struct octo_buffer *result);
    /* This optional clock limits the time for queries to `query_ns_max` in each iteration. */
    octo_time_ns (*stopwatch)(void *context);
    void *stopwatch_context;
    /* This optional callback observes each attempt for a client. It must not call the gateway. */
    void (*attempted)(void *context, void *client, const struct octo_gateway_attempt *attempt);
};

struct octo_gateway_options {
    octo_node_id node_id;
    uint64_t seed;              /* random, from the system; the source of session tokens */
    uint32_t clients_max;       /* clients attached at a time */
    uint32_t inbound_max;       /* requests from all nodes that may wait at this node */
    uint64_t inbound_bytes_max; /* bytes of waiting commands from other nodes */
    uint32_t command_bytes_max; /* at most the kernel's */
    uint32_t result_bytes_max;  /* for reads; the kernel limits the results of commands */
    octo_time_ns timeout_ns;    /* a request's outcome is reported within this time */
    octo_time_ns attempt_ns;    /* an unanswered attempt is retried after this time */
    /* A session without a connection is kept this long for the next connection, and then closed. */
    octo_time_ns session_idle_ns;
    octo_time_ns session_timeout_ns; /* The cluster forgets an unused session after this. */
    octo_time_ns query_ns_max;
    uint32_t gather_entries; /* These two are explained at octo_gateway_backlog. */
    octo_time_ns gather_ns;
    bool reads_here; /* reads go to this node first, even if it does not lead */
};

struct octo_gateway_counts {
    uint64_t requests, attempts, fates_unknown;
    uint64_t inbound, inbound_refused, inbound_expired; /* on the server side */
    uint64_t frames_refused;                            /* invalid frames */
    uint64_t sessions_opened, sessions_reused, sessions_closed;
    uint32_t clients; /* attached now */
    uint32_t busy;    /* clients with a request in flight */
    uint32_t waiting; /* requests now waiting on the server side */
};

/* octo_gateway_create makes a gateway, and copies *host. It returns NULL if there is no memory. */
struct octo_gateway *octo_gateway_create(const struct octo_gateway_options *options,
                                         const struct octo_gateway_host *host) OCTO_MUST_USE;
void octo_gateway_free(struct octo_gateway *gateway);

/* ---- Callers --------------------------------------------------------------------------------- */

/* octo_gateway_attach makes a client for a connection, and `done` later receives `connection`. It
 * returns 0 if clients_max clients are attached, or if as many sessions without a connection wait
 * to be closed. */
octo_gateway_client octo_gateway_attach(struct octo_gateway *gateway,
                                        void *connection) OCTO_MUST_USE;

/* octo_gateway_detach removes a client. Its request in flight may still take effect, but `done` is
 * not called. Its session is closed, or reused by the next connection. */
void octo_gateway_detach(struct octo_gateway *gateway, octo_gateway_client number,
                         octo_time_ns now);

/* A command for the state machine. */
struct octo_gateway_request {
    const uint8_t *command; /* must not change until `done` or octo_gateway_detach */
    uint32_t size;
    bool reads; /* the state machine's query answers it */
    bool frees; /* it only frees space, so a full disk still accepts it */

    /* A client may hold a session itself, and use it at any node. With `opens`, there is no
     * command, and the result is a new session as a u64. With `session`, the command is sent under
     * that session and `sequence` in place of the client's own. If `sequence` is 0, there is no
     * command, and the session is closed. */
    bool opens;
    octo_client_id session;
    uint64_t sequence;
};

/* `done` gets this in place of an outcome if the request's `session` does not exist. No attempt of
 * this request has taken effect. */
#define OCTO_GATEWAY_SESSION_GONE OCTO_FATE_NONE

/* octo_gateway_begin starts a request for a client, which must have none in flight. */
void octo_gateway_begin(struct octo_gateway *gateway, octo_gateway_client number, octo_time_ns now,
                        const struct octo_gateway_request *request);

/* octo_gateway_reason may be called in `done`. It returns SUPERSEDED if that is why the outcome is
 * UNKNOWN, CLOCK_SKEW if that has refused the last attempt, and otherwise OK. */
enum octo_err octo_gateway_reason(const struct octo_gateway *gateway, octo_gateway_client number);

/* ---- What happens ---------------------------------------------------------------------------- */

/* octo_gateway_received handles a frame from the node `from`. Invalid frames are counted. */
void octo_gateway_received(struct octo_gateway *gateway, octo_time_ns now, octo_node_id from,
                           const uint8_t *bytes, uint32_t size);

/* octo_gateway_leader reports the leader that this node knows, or 0. Call it whenever the leader
 * may have changed. */
void octo_gateway_leader(struct octo_gateway *gateway, octo_time_ns now, octo_node_id leader);

/* octo_gateway_lost reports a broken connection to a node. Requests to that node and their answers
 * may be lost. */
void octo_gateway_lost(struct octo_gateway *gateway, octo_time_ns now, octo_node_id node);

/* octo_gateway_tick does the work that is due. octo_gateway_deadline returns the time for the next
 * tick: soon while anything is pending, and otherwise OCTO_NEVER. */
#define OCTO_GATEWAY_TICK_NS (10 * OCTO_MS)
void octo_gateway_tick(struct octo_gateway *gateway, octo_time_ns now);
octo_time_ns octo_gateway_deadline(const struct octo_gateway *gateway, octo_time_ns now);

/* ---- The kernel ------------------------------------------------------------------------------ */

/* octo_gateway_applied reports the applied index of this node, from which the gateway learns its
 * share of the cluster's writes. */
void octo_gateway_applied(struct octo_gateway *gateway, octo_index applied);

/* octo_gateway_reads_wait returns true if reads were put off to a later iteration of the event
 * loop. octo_gateway_reads continues with them, if `now` is later. `readable` says whether the
 * state may be queried. */
bool octo_gateway_reads_wait(const struct octo_gateway *gateway);
void octo_gateway_reads(struct octo_gateway *gateway, octo_time_ns now, bool readable);

/* octo_gateway_backlog reports the last index of the kernel's log and the applied index. Both are 0
 * unless the node leads. If an entry has waited for a whole request timeout, the log grows faster
 * than it is applied, and every new command would time out too. The gateway then holds commands
 * back until the log has drained, and drops those whose clients give up meanwhile. Despite
 * admission control, this happens if the cluster slows down suddenly, or if nodes of earlier
 * releases forward commands.
 *
 * Every batch costs each node a write and a sync in both log copies. So if a batch leaves at least
 * `gather_entries` entries waiting, further commands gather for the next one until those are
 * applied, but for at most `gather_ns`; 0 turns this off. Requests to open or close a session wait
 * with them, and reads do not. octo_gateway_gathers_until returns the time at which the backlog
 * must be reported again for that, or OCTO_NEVER if nothing is gathering. */
void octo_gateway_backlog(struct octo_gateway *gateway, octo_time_ns now, octo_index last,
                          octo_index applied);
octo_time_ns octo_gateway_gathers_until(const struct octo_gateway *gateway);

/* octo_gateway_event returns the next event for the node's kernel, or false if there is none. It
 * sets the kind and its struct, but not `now` or `wall`. The event's bytes are valid until the next
 * call. */
bool octo_gateway_event(struct octo_gateway *gateway, struct octo_event *event) OCTO_MUST_USE;

/* octo_gateway_effect handles the kernel's REPLY, READ, SESSION and ABANDONED effects, and ignores
 * all others. Pass the effects in order, before the node's next step. */
void octo_gateway_effect(struct octo_gateway *gateway, octo_time_ns now,
                         const struct octo_effect *effect);

const struct octo_gateway_counts *octo_gateway_counts(const struct octo_gateway *gateway);

/* octo_gateway_check asserts the invariants, once octo_gateway_event has returned false. It takes
 * time for each client and request. */
void octo_gateway_check(const struct octo_gateway *gateway, octo_time_ns now);

#endif
