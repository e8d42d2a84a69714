/* This is the RPC layer with which an application sends requests between the nodes of a cluster. It
 * is pure and uses no I/O, clock or heap.
 *
 * A node sends a request to a numbered handler on another node ("ask"). By the deadline, it
 * receives either one response or the reason why there is none. A node can also send a one-way
 * message ("tell"). On the receiving node, a request is called a task until it is answered or its
 * deadline passes. Nothing is retransmitted. A handler runs at most once per request, even if the
 * network loses, duplicates or delays frames, or nodes restart.
 *
 * To guarantee this, a sender includes a ticket that it obtained from the receiver. A ticket is
 * valid for one incarnation of both nodes. A node issues new tickets after a restart and rejects
 * frames with older ones. A peer is "reached" while this node holds a ticket from it.
 *
 * The host runs this loop after every call that is marked with (*), and whenever the time given by
 * octo_rpc_deadline arrives:
 *
 *     while (octo_rpc_next(rpc, link, now, &event))
 *         handle(&event);                         // TASK, TOLD, END
 *
 * All times are in nanoseconds on one monotonic clock of the host.
 */
#ifndef OCTO_KERNEL_RPC_RPC_H
#define OCTO_KERNEL_RPC_RPC_H

#include "kernel/machine.h"

OCTO_C_BEGIN

#define OCTO_RPC_HANDLERS_MAX 1024u  /* Handler numbers are less than this. */
#define OCTO_RPC_AT_ONCE_MAX  65536u /* This bounds requests_max and tasks_max. */
#define OCTO_RPC_BYTES_MAX    (1u << 29)
#define OCTO_RPC_HEADER_BYTES 48u /* A frame adds at most this many bytes to its payload. */

/* The table lists the outcomes of a request. After EXPIRED, LOST or STOPPED, the outcome is
 * indeterminate: the handler may have run or may still run. After any other outcome except
 * ANSWERED, the handler has not run and never will. */
#define OCTO_RPC_ENDS(E)                                                          \
    E(ANSWERED, "answered")                                                       \
    E(EXPIRED, "no answer came in time")                                          \
    E(LOST, "the node was restarted, and does not know of the request")           \
    E(NO_HANDLER, "the node has no such handler")                                 \
    E(BUSY, "too many requests wait for an answer there")                         \
    E(NOT_REACHED, "the node is not connected, or its program takes no requests") \
    E(FULL, "too many requests, or bytes, are on their way from here")            \
    E(TOO_LARGE, "longer than the node takes")                                    \
    E(STOPPED, "this node stops, or has ended")

enum octo_rpc_end {
    OCTO_RPC_NONE = 0,
#define OCTO_RPC_END_ENUM(name, text) OCTO_RPC_##name,
    OCTO_RPC_ENDS(OCTO_RPC_END_ENUM)
#undef OCTO_RPC_END_ENUM
        OCTO_RPC_END_COUNT,
};

/* octo_rpc_end_text returns the static text from the table, or "" for NONE. It never returns
 * NULL. */
const char *octo_rpc_end_text(enum octo_rpc_end end);

struct octo_rpc_config {
    uint64_t cluster_id;  /* Frames from another cluster are rejected. */
    octo_node_id node_id; /* This is the local node, which may also send requests to itself. */
    /* The seed must differ in every incarnation of a node. A real node takes it from the system's
     * random generator at each start, and the simulator derives it from the seed of the run. */
    uint64_t seed;
    /* This limits the outgoing requests in flight (1 .. OCTO_RPC_AT_ONCE_MAX). */
    uint32_t requests_max;
    /* This limits the unanswered incoming requests from all nodes (1 .. OCTO_RPC_AT_ONCE_MAX). */
    uint32_t tasks_max;
    uint32_t bytes_max; /* This limits a request or response (0 .. OCTO_RPC_BYTES_MAX). */
};

struct octo_rpc; /* This is stored in the caller's block. */

/* The link carries frames to other nodes. It is used only during the call to which it is passed. */
struct octo_rpc_link {
    void *context;
    /* send copies a frame and sends it to a node, which may pass it to octo_rpc_received once,
     * several times or never. It returns NOT_READY if there is no connection, FULL if the queue is
     * full, and RANGE if the frame is too long. After an error, nothing was sent. */
    enum octo_err (*send)(void *context, octo_node_id to, const uint8_t *bytes, uint32_t size);
};

/* octo_rpc_bytes returns the required size of the block, or 0 if the configuration is out of
 * range. */
size_t octo_rpc_bytes(const struct octo_rpc_config *config);

/* octo_rpc_init creates an instance in `block`. The caller owns the block, which must be aligned to
 * 64 bytes, may have any contents, and must not move. The instance keeps no pointers to memory
 * outside the block. The function returns RANGE if the configuration is out of range, and FULL if
 * `size` is less than octo_rpc_bytes. */
enum octo_err octo_rpc_init(void *block, size_t size, const struct octo_rpc_config *config,
                            struct octo_rpc **rpc) OCTO_MUST_USE;

/* octo_rpc_serve declares that this node has a handler with this number. It returns RANGE if the
 * number is not less than OCTO_RPC_HANDLERS_MAX. */
enum octo_err octo_rpc_serve(struct octo_rpc *rpc, uint32_t handler) OCTO_MUST_USE;

/* octo_rpc_up reports that the connection to a node has come up or gone down. Requests in flight to
 * the node keep waiting, because it may have received them and may reconnect. If the node replaces
 * another one in the same slot (octo_slot), the requests to the previous node end as LOST. (*) */
void octo_rpc_up(struct octo_rpc *rpc, octo_time_ns now, octo_node_id node, bool up);

/* octo_rpc_reached returns true if the node is connected and has issued a ticket to this node. */
bool octo_rpc_reached(const struct octo_rpc *rpc, octo_node_id node);

struct octo_rpc_request {
    octo_node_id to;
    uint32_t handler;
    /* The bytes are sent before the call returns. The pointer may be NULL if size is 0. */
    const uint8_t *bytes;
    uint32_t size;
    octo_time_ns deadline; /* This must be later than `now`. octo_rpc_tell ignores it. */
    uint64_t label;        /* The caller chooses this value, and the END event returns it. */
};

/* octo_rpc_ask starts a request. Exactly one END event reports its outcome. (*)
 *
 * After an error, nothing was sent, and no END follows. The errors are:
 * - NOT_READY: the node is not reached.
 * - FULL: requests_max requests are in flight, or the link's queue is full.
 * - RANGE: the node or the handler number is invalid, the deadline has passed, or the payload
 *   exceeds bytes_max on either node.
 */
enum octo_err octo_rpc_ask(struct octo_rpc *rpc, const struct octo_rpc_link *link, octo_time_ns now,
                           const struct octo_rpc_request *request) OCTO_MUST_USE;
/* octo_rpc_tell sends a one-way message. OK means that it was sent, but not that it will arrive.
 * The errors are those of octo_rpc_ask, except that requests_max and the deadline do not apply.
 * (*) */
enum octo_err octo_rpc_tell(struct octo_rpc *rpc, const struct octo_rpc_link *link,
                            const struct octo_rpc_request *request) OCTO_MUST_USE;

/* octo_rpc_answer sends the response to a task, immediately or later. The errors are:
 * - STALE: the task was already answered, or its deadline has passed.
 * - RANGE: the response exceeds bytes_max on either node.
 * - NOT_READY, FULL: the link cannot accept the frame now.
 *
 * After any error except STALE, the task stays open for a shorter response or another attempt.
 */
enum octo_err octo_rpc_answer(struct octo_rpc *rpc, const struct octo_rpc_link *link,
                              octo_time_ns now, uint64_t task, const uint8_t *bytes,
                              uint32_t size) OCTO_MUST_USE;

/* octo_rpc_received processes a frame from the node `from`. Invalid, duplicate and late frames are
 * counted and dropped. (*) */
void octo_rpc_received(struct octo_rpc *rpc, const struct octo_rpc_link *link, octo_time_ns now,
                       octo_node_id from, const uint8_t *bytes, uint32_t size);

enum octo_rpc_event_kind {
    OCTO_RPC_EVENT_TASK = 1, /* A request has arrived. Answer it with octo_rpc_answer. */
    OCTO_RPC_EVENT_TOLD = 2, /* A one-way message has arrived. */
    OCTO_RPC_EVENT_END = 3,  /* An outgoing request has ended and is no longer in flight. */
};

struct octo_rpc_event {
    enum octo_rpc_event_kind kind;
    octo_node_id node;     /* This is the sender or, for END, the target of the request. */
    uint32_t handler;      /* This is set for TASK and TOLD. */
    uint64_t task;         /* For TASK, this is a nonzero ID that is never reused. */
    octo_time_ns deadline; /* For TASK, the sender stops waiting at this time. */
    uint64_t label;        /* For END, this is the label of the request. */
    enum octo_rpc_end end; /* For END, this is ANSWERED, EXPIRED, LOST, NO_HANDLER or BUSY. */
    /* This is the payload of a TASK, a TOLD, or an END with ANSWERED. It points into the frame that
     * was passed to octo_rpc_received. */
    const uint8_t *bytes;
    uint32_t size;
};

/* A handler processes a request or a one-way message. The same function runs on real nodes
 * (shim/rpc.h) and in the simulator (sim/rpc_tests.h). `asked` is a TASK or TOLD event whose bytes
 * are valid during the call.
 *
 * To respond immediately, write at most answer->capacity bytes to answer->bytes, set answer->size
 * and return true. Return false to answer asked->task later, or never. For a one-way message, the
 * response is ignored.
 */
typedef bool octo_rpc_handler(void *context, const struct octo_rpc_event *asked,
                              struct octo_buffer *answer);

/* octo_rpc_next returns the next event, or false if there is none. */
bool octo_rpc_next(struct octo_rpc *rpc, const struct octo_rpc_link *link, octo_time_ns now,
                   struct octo_rpc_event *event) OCTO_MUST_USE;
/* octo_rpc_deadline returns the latest time at which octo_rpc_next must be called. OCTO_NEVER means
 * that this is needed only after another call. */
octo_time_ns octo_rpc_deadline(const struct octo_rpc *rpc);

/* The counters start at octo_rpc_init. `waiting` and `tasks` are gauges, and both are 0 when the
 * instance is idle. */
struct octo_rpc_counts {
    uint32_t waiting; /* This counts the outgoing requests in flight. */
    uint32_t tasks;   /* This counts the unanswered incoming requests. */
    uint64_t asked, told;
    uint64_t ends[OCTO_RPC_END_COUNT];
    uint64_t tasks_taken, tasks_answered, tasks_expired;
    uint64_t late;     /* This counts late and duplicate responses. */
    uint64_t doubled;  /* This counts requests that were, or may have been, duplicates. */
    uint64_t outdated; /* This counts frames with the ticket of another incarnation. */
    /* This counts invalid or damaged frames, and one-way messages for a missing handler. */
    uint64_t refused;
};
const struct octo_rpc_counts *octo_rpc_counts(const struct octo_rpc *rpc);

OCTO_C_END

#endif
