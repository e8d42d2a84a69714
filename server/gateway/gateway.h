/* From any node's clients to the leader, and back: pure, with neither I/O nor clock.
 *
 * A gateway has two halves. Its *callers* are the connections of this node's clients: each has a
 * session that the cluster opened, and one request at a time, which is carried to the leader and
 * repeated there, with the same sequence, until its fate is known: it takes effect once, whoever
 * leads meanwhile. Its *server side* serves what comes to this node, from its own callers and from
 * other nodes': while it leads, requests go to the kernel, and the kernel's answers back.
 *
 * A gateway sends only as many requests as the cluster can answer in time. Under overload its
 * callers take turns, and the other requests end as BUSY (admission.c).
 *
 *     octo_gateway_begin / _received / _leader / _lost / _tick    ...something happened
 *     while (octo_gateway_event(gateway, &event))                 ...then, before waiting again:
 *         ...step the node, and hand its effects to _reply, _read, _session, _abandoned...
 *
 * Callbacks are called from within, last of all: they may call octo_gateway_attach, _begin and
 * _detach, but none of the others.
 */
#ifndef OCTO_SERVER_GATEWAY_GATEWAY_H
#define OCTO_SERVER_GATEWAY_GATEWAY_H

#include "server/base/allocator.h"
#include "server/outcome.h"

struct octo_gateway;
typedef uint32_t octo_caller; /* a connection of a client; 0 is none */

struct octo_gateway_attempt {
    const uint8_t *command; /* This is NULL while a session is opened for the request. */
    uint32_t size;
    octo_client_id session; /* This is 0 for a read, and the token while a session is opened. */
    uint64_t sequence;
    bool frees; /* The request only frees space. */
};

struct octo_gateway_host {
    void *context;
    struct octo_heap heap;
    /* Sends a frame to another node's gateway, which gets it by octo_gateway_received, or not at
     * all. False: there is no connection, or no room; it was not sent. The bytes are copied. */
    bool (*send)(void *context, octo_node_id to, const uint8_t *bytes, uint32_t size);
    /* A caller's request has come to its end; result (DONE only) is valid until the callback begins
     * another one, or returns. */
    void (*done)(void *context, void *caller, enum octo_fate fate, const uint8_t *result,
                 uint32_t size);
    /* octo_node_query, on the state as it is now. */
    void (*query)(void *context, const uint8_t *command, uint32_t size, struct octo_buffer *result);
    /* This optional clock limits the time for queries to `query_ns_max` in each iteration. */
    octo_time_ns (*stopwatch)(void *context);
    void *stopwatch_context;
    /* This optional callback observes each attempt for a caller. It must not call the gateway. */
    void (*attempted)(void *context, void *caller, const struct octo_gateway_attempt *attempt);
};

struct octo_gateway_options {
    octo_node_id node_id;
    uint64_t seed;                /* of the system: tokens of sessions come from it */
    uint32_t callers_max;         /* attached at a time */
    uint32_t asks_max;            /* of all nodes' callers, that wait at this node */
    uint64_t asks_bytes_max;      /* of commands that other nodes sent, likewise */
    uint32_t command_bytes_max;   /* as the kernel's */
    uint32_t result_bytes_max;    /* of a read; the kernel's bounds those of commands */
    octo_time_ns timeout_ns;      /* a request's fate is told within this */
    octo_time_ns attempt_ns;      /* the leader is asked again if it has not answered after this */
    octo_time_ns session_idle_ns; /* a session without a connection waits so long for the next one,
                                     before it is closed */
    octo_time_ns session_timeout_ns; /* The cluster forgets an unused session after this. */
    octo_time_ns query_ns_max;
    uint32_t gather_entries; /* These two are explained at octo_gateway_backlog. */
    octo_time_ns gather_ns;
    bool reads_here; /* reads are asked at this node first, whoever leads */
};

struct octo_gateway_counts {
    uint64_t requests, attempts, fates_unknown;
    uint64_t asks, asks_refused, asks_expired; /* at the server side */
    uint64_t frames_refused;                   /* that made no sense */
    uint64_t sessions_opened, sessions_reused, sessions_closed;
    uint32_t callers; /* attached now */
    uint32_t busy;    /* of them, with a request on its way */
    uint32_t waiting; /* asks at the server side now */
};

/* octo_gateway_create makes a gateway; host is copied. NULL: no memory. */
struct octo_gateway *octo_gateway_create(const struct octo_gateway_options *options,
                                         const struct octo_gateway_host *host) OCTO_MUST_USE;
void octo_gateway_free(struct octo_gateway *gateway);

/* ---- Callers --------------------------------------------------------------------------------- */

/* octo_gateway_attach makes a caller for a connection; `connection` comes back in `done`. 0: there
 * are callers_max, or as many sessions without a connection, which wait to be closed. */
octo_caller octo_gateway_attach(struct octo_gateway *gateway, void *connection) OCTO_MUST_USE;

/* octo_gateway_detach forgets it. What it has on its way may still take effect; `done` is not
 * called. Its session is closed, or goes to the next connection. */
void octo_gateway_detach(struct octo_gateway *gateway, octo_caller number, octo_time_ns now);

/* A command, as the machine takes it. */
struct octo_gateway_request {
    const uint8_t *command; /* stays as it is until `done` or octo_gateway_detach */
    uint32_t size;
    bool reads; /* the machine's query answers it */
    bool frees; /* it only frees space: there is some for it on a full disk */

    /* A client may hold a session itself, and use it at any node. With `opens`, there is no
     * command, and the result is a new session as a u64. With `session`, the command is sent under
     * that session and `sequence` in place of the caller's own. If `sequence` is 0, there is no
     * command, and the session is closed. */
    bool opens;
    octo_client_id session;
    uint64_t sequence;
};

/* `done` gets this in place of an outcome if the request's `session` does not exist. No attempt of
 * this request has taken effect. */
#define OCTO_GATEWAY_SESSION_GONE OCTO_FATE_NONE

/* octo_gateway_begin carries a request for a caller, which must have none on its way. */
void octo_gateway_begin(struct octo_gateway *gateway, octo_caller number, octo_time_ns now,
                        const struct octo_gateway_request *request);

/* ---- What happens ---------------------------------------------------------------------------- */

/* octo_gateway_received takes a frame that `from` has sent. One that makes no sense is counted. */
void octo_gateway_received(struct octo_gateway *gateway, octo_time_ns now, octo_node_id from,
                           const uint8_t *bytes, uint32_t size);

/* octo_gateway_leader says whom this node believes to lead, 0: nobody; to be called when that has
 * changed, and whenever it may have. */
void octo_gateway_leader(struct octo_gateway *gateway, octo_time_ns now, octo_node_id leader);

/* octo_gateway_lost says that the connection to a node broke: what it was asked, and its answers,
 * may be lost. */
void octo_gateway_lost(struct octo_gateway *gateway, octo_time_ns now, octo_node_id node);

/* octo_gateway_tick does what is due; octo_gateway_deadline says when it wants to be called next:
 * soon, as long as anything waits, else OCTO_NEVER. */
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
 * back until the log has drained, and drops those whose callers give up meanwhile. Despite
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

/* octo_gateway_event gives the next event for the node's kernel (kind and its struct; not `now`,
 * not `wall`); false: there is none. The bytes in it are valid until the next call. */
bool octo_gateway_event(struct octo_gateway *gateway, struct octo_event *event) OCTO_MUST_USE;

/* octo_gateway_effect takes the kernel's answers: REPLY, READ, SESSION, ABANDONED; others are left
 * alone. In order, before the node's next step. */
void octo_gateway_effect(struct octo_gateway *gateway, octo_time_ns now,
                         const struct octo_effect *effect);

const struct octo_gateway_counts *octo_gateway_counts(const struct octo_gateway *gateway);

#endif
