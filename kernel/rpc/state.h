/* The RPC layer's internal state. Private to kernel/rpc/.
 *
 * Files: rpc.c (requests, responses, incoming frames), tickets.c (tickets and duplicate detection),
 * places.c (deadlines), frame.c (encoding). */
#ifndef OCTO_KERNEL_RPC_STATE_H
#define OCTO_KERNEL_RPC_STATE_H

#include "kernel/rpc/frame.h"
#include "kernel/rpc/places.h"

#define WINDOW 1024u /* request numbers remembered per ticket; older ones are refused */

/* An outgoing request. */
struct request {
    octo_node_id to;
    enum octo_rpc_end end; /* the outcome to report when its slot is due */
    uint64_t ticket, number;
    uint64_t label;
};

/* An incoming request that awaits a response. */
struct task {
    uint64_t name; /* the task ID that the handler sees */
    octo_node_id from;
    uint32_t place; /* the sender's slot for the request */
    uint64_t ticket, number;
};

/* A ticket issued to a peer, and the request numbers received under it. */
struct grant {
    uint64_t ticket;      /* 0: none */
    uint64_t incarnation; /* of the node that holds the ticket */
    uint64_t last;        /* the highest number received */
    uint64_t seen[WINDOW / 64];
};

struct peer {
    octo_node_id node; /* last reported owner of the slot; 0: none yet */
    bool up;
    /* For requests to this peer. */
    bool reached;                       /* the ticket is valid, as far as this node knows */
    uint64_t ticket;                    /* 0: there never was one */
    uint64_t number;                    /* the last one used, of any ticket: none is used twice */
    uint64_t incarnation;               /* of the node that issued the ticket */
    octo_time_ns hello_at, hello_pause; /* when to request a ticket, if up and not reached */
    /* For requests from this peer. Its first use of the offered ticket voids the one in force. */
    struct grant force, offer;
    uint32_t bytes_max; /* the peer's payload limit, in both directions */
};

struct octo_rpc {
    struct octo_rpc_config config;
    uint64_t incarnation; /* of this node: not 0 */
    uint64_t tickets;     /* number issued so far */
    uint64_t task_name;   /* the last task ID assigned */
    uint64_t handlers[OCTO_RPC_HANDLERS_MAX / 64];
    struct peer peers[OCTO_NODES_MAX + 1]; /* by slot */
    struct places request_places, task_places;
    struct request *requests;
    struct task *tasks;
    uint8_t *frame;              /* buffer for the outgoing frame */
    struct octo_rpc_event event; /* the pending event; kind 0: none */
    struct octo_rpc_counts counts;
};

enum octo_err rpc_send(struct octo_rpc *rpc, const struct octo_rpc_link *link, octo_node_id to,
                       const struct frame *frame);

/* rpc_lost handles a peer that has restarted, and so has forgotten all requests. */
void rpc_lost(struct octo_rpc *rpc, octo_node_id node);

/* tickets.c. tickets_hello, tickets_given and tickets_void handle HELLO, TICKET and VOID frames.
 * tickets_admit checks that a request is new and has a valid ticket. */
enum admission {
    ADMIT_NEW,
    ADMIT_DOUBLED, /* it is, or may be, a duplicate */
    ADMIT_VOID,    /* its ticket is invalid */
};
void tickets_hello(struct octo_rpc *rpc, const struct octo_rpc_link *link, octo_node_id from,
                   const struct frame *frame);
void tickets_given(struct octo_rpc *rpc, octo_node_id from, const struct frame *frame);
void tickets_void(struct octo_rpc *rpc, octo_time_ns now, octo_node_id from, uint64_t ticket);
enum admission tickets_admit(struct octo_rpc *rpc, octo_node_id from, const struct frame *frame);

/* tickets_tick requests missing tickets. tickets_deadline returns when it must be called. */
void tickets_tick(struct octo_rpc *rpc, const struct octo_rpc_link *link, octo_time_ns now);
octo_time_ns tickets_deadline(const struct octo_rpc *rpc);

#endif
