/* Requests between the nodes of a cluster, for the program that a node is a part of: pure, with
 * neither I/O, clock nor heap.
 *
 * A node *asks* another one for what a numbered *handler* does there, and gets one answer, or is
 * told why there is none, at its deadline at the latest. Or it *tells* it something, and hears no
 * more of it. What arrives is a *task* until it is answered or its deadline has passed. Nothing is
 * sent twice: a handler runs once for a request, or not at all, whatever a network loses, doubles
 * or delivers late, and whoever restarts meanwhile.
 *
 * To that end a node sends by a *ticket* that it has from the other one. A ticket is good for one
 * life of both: who restarts gives new ones, and what comes by an older one is refused. A node is
 * *reached* while this one has a ticket of it.
 *
 * A host's loop, after every call that is marked with (*), or when octo_rpc_deadline has come:
 *
 *     while (octo_rpc_next(rpc, link, now, &event))
 *         handle(&event);                          // TASK, TOLD, END
 *
 * All times are on one clock of the host, in ns, which does not go back.
 */
#ifndef OCTO_KERNEL_RPC_RPC_H
#define OCTO_KERNEL_RPC_RPC_H

#include "kernel/machine.h"

OCTO_C_BEGIN

#define OCTO_RPC_HANDLERS_MAX 1024u  /* handlers are numbered below this */
#define OCTO_RPC_AT_ONCE_MAX  65536u /* requests on their way, tasks */
#define OCTO_RPC_BYTES_MAX    (1u << 29)
#define OCTO_RPC_HEADER_BYTES 48u /* a frame is that much longer than what it carries */

/* How a request ends. After EXPIRED, LOST and STOPPED the handler may have run, or still may; after
 * all but these and ANSWERED it did not, and never will. */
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

/* octo_rpc_end_text returns the text above; "" for none. Never NULL. */
const char *octo_rpc_end_text(enum octo_rpc_end end);

struct octo_rpc_config {
    uint64_t cluster_id;  /* what comes from another cluster is refused */
    octo_node_id node_id; /* this node: it may ask itself, too */
    uint64_t seed; /* fresh from the system at each start: two lives of a node never share one;
                      the simulator's from the seed */
    uint32_t requests_max; /* of this node, on their way at a time: 1 .. OCTO_RPC_AT_ONCE_MAX */
    uint32_t tasks_max;    /* of all nodes, that wait for an answer here: likewise */
    uint32_t bytes_max;    /* of a request or an answer: 0 .. OCTO_RPC_BYTES_MAX */
};

struct octo_rpc; /* lies in the caller's block */

/* The way to other nodes, for the time of a call. */
struct octo_rpc_link {
    void *context;
    /* Sends a copy of a frame to a node, which takes it with octo_rpc_received, once, several times
     * or not at all. NOT_READY: there is no connection; FULL: no room; RANGE: longer than can be
     * sent. Then it was not sent. */
    enum octo_err (*send)(void *context, octo_node_id to, const uint8_t *bytes, uint32_t size);
};

/* octo_rpc_bytes is how large the block has to be; 0: the configuration is out of range. */
size_t octo_rpc_bytes(const struct octo_rpc_config *config);

/* octo_rpc_init makes one in block (aligned to 64, the caller's, any content), where it stays; it
 * holds no pointer out of it. RANGE: the configuration; FULL: size is below octo_rpc_bytes. */
enum octo_err octo_rpc_init(void *block, size_t size, const struct octo_rpc_config *config,
                            struct octo_rpc **rpc) OCTO_MUST_USE;

/* octo_rpc_serve says that there is a handler of that number from now on. RANGE: no such number. */
enum octo_err octo_rpc_serve(struct octo_rpc *rpc, uint32_t handler) OCTO_MUST_USE;

/* octo_rpc_up says that frames to a node arrive from now on, as a rule, or do not any more. What is
 * on its way to it goes on waiting: the node may have heard, and be back. But a node takes the
 * place of the one that had its slot (octo_slot), and what that one was asked ends as LOST. (*) */
void octo_rpc_up(struct octo_rpc *rpc, octo_time_ns now, octo_node_id node, bool up);

/* octo_rpc_reached: the node is connected, and has given this one a ticket. */
bool octo_rpc_reached(const struct octo_rpc *rpc, octo_node_id node);

struct octo_rpc_request {
    octo_node_id to;
    uint32_t handler;
    const uint8_t *bytes; /* sent before the call returns; NULL if size is 0 */
    uint32_t size;
    octo_time_ns deadline; /* later than now; not of what is told */
    uint64_t label;        /* the caller's own: comes back with the request's END */
};

/* octo_rpc_ask begins a request: one END will tell what became of it. octo_rpc_tell sends what
 * nobody answers: OK says that it is on its way, not that it arrives. NOT_READY: the node is not
 * reached; FULL: requests_max are on their way, or the link has no room; RANGE: the node or the
 * handler's number cannot be, the deadline has passed, or it is longer than bytes_max here or
 * there. On an error nothing was sent, and no END comes. (*) */
enum octo_err octo_rpc_ask(struct octo_rpc *rpc, const struct octo_rpc_link *link, octo_time_ns now,
                           const struct octo_rpc_request *request) OCTO_MUST_USE;
enum octo_err octo_rpc_tell(struct octo_rpc *rpc, const struct octo_rpc_link *link,
                            const struct octo_rpc_request *request) OCTO_MUST_USE;

/* octo_rpc_answer answers a task, at once or later. STALE: it was answered, or its deadline has
 * passed; RANGE: longer than bytes_max here or there; NOT_READY, FULL: the link does not take it
 * now. After STALE there is nothing to answer; after the others the task goes on waiting, for a
 * shorter answer or another attempt. */
enum octo_err octo_rpc_answer(struct octo_rpc *rpc, const struct octo_rpc_link *link,
                              octo_time_ns now, uint64_t task, const uint8_t *bytes,
                              uint32_t size) OCTO_MUST_USE;

/* octo_rpc_received takes a frame that `from` has sent. What makes no sense, comes again or too
 * late is counted and dropped. (*) */
void octo_rpc_received(struct octo_rpc *rpc, const struct octo_rpc_link *link, octo_time_ns now,
                       octo_node_id from, const uint8_t *bytes, uint32_t size);

enum octo_rpc_event_kind {
    OCTO_RPC_EVENT_TASK = 1, /* a node asks: octo_rpc_answer is owed */
    OCTO_RPC_EVENT_TOLD = 2, /* a node tells: no answer */
    OCTO_RPC_EVENT_END = 3,  /* a request of this node has ended, and its place is free */
};

struct octo_rpc_event {
    enum octo_rpc_event_kind kind;
    octo_node_id node;     /* whose it is; END: who was asked */
    uint32_t handler;      /* TASK, TOLD */
    uint64_t task;         /* TASK: names it, never 0 and never the same again */
    octo_time_ns deadline; /* TASK: nobody waits for the answer any more */
    uint64_t label;        /* END */
    enum octo_rpc_end end; /* END: ANSWERED, EXPIRED, LOST, NO_HANDLER or BUSY */
    const uint8_t *bytes; /* TASK, TOLD, END if ANSWERED: within what octo_rpc_received was given */
    uint32_t size;
};

/* What a program does when it is asked or told something: the same function on real nodes
 * (shim/rpc.h) and under the simulator (sim/rpc_tests.h). asked is a TASK or a TOLD, with bytes
 * that are valid during the call. True: the answer->size bytes at answer->bytes, answer->capacity
 * at the most, answer it. False: asked->task is answered later, or never. Of what is told the
 * answer does not matter. */
typedef bool octo_rpc_handler(void *context, const struct octo_rpc_event *asked,
                              struct octo_buffer *answer);

/* octo_rpc_next gives what has happened; false: nothing more. octo_rpc_deadline says when it has to
 * be called at the latest; OCTO_NEVER: only after another call. */
bool octo_rpc_next(struct octo_rpc *rpc, const struct octo_rpc_link *link, octo_time_ns now,
                   struct octo_rpc_event *event) OCTO_MUST_USE;
octo_time_ns octo_rpc_deadline(const struct octo_rpc *rpc);

/* Since init, but for `waiting` and `tasks`, which are of now: both are 0 when all is quiet. */
struct octo_rpc_counts {
    uint32_t waiting; /* requests of this node on their way */
    uint32_t tasks;   /* that wait for an answer here */
    uint64_t asked, told;
    uint64_t ends[OCTO_RPC_END_COUNT];
    uint64_t tasks_taken, tasks_answered, tasks_expired;
    uint64_t late;     /* answers that nobody waited for any more, or a second time */
    uint64_t doubled;  /* requests that had come before, or may have */
    uint64_t outdated; /* by a ticket of another life */
    uint64_t refused; /* frames that make no sense or are damaged, and what is told to no handler */
};
const struct octo_rpc_counts *octo_rpc_counts(const struct octo_rpc *rpc);

OCTO_C_END

#endif
