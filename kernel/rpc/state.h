/* Requests between nodes, from the inside. Private to kernel/rpc/.
 *
 * Files: rpc.c (asking, answering, what comes), tickets.c (who may ask whom), places.c (deadlines),
 * frame.c (bytes). */
#ifndef OCTO_KERNEL_RPC_STATE_H
#define OCTO_KERNEL_RPC_STATE_H

#include "kernel/rpc/frame.h"
#include "kernel/rpc/places.h"

#define WINDOW 1024u /* numbers of a ticket whose coming is remembered; older ones are refused */

/* A request of this node. */
struct request {
    octo_node_id to;
    enum octo_rpc_end end; /* that it comes to when its place is due */
    uint64_t ticket, number;
    uint64_t label;
};

/* One that waits for an answer here. */
struct task {
    uint64_t name; /* that the caller has */
    octo_node_id from;
    uint32_t place; /* the asker's */
    uint64_t ticket, number;
};

/* What a node may ask by, and which of its numbers have come. */
struct grant {
    uint64_t ticket;      /* 0: none */
    uint64_t incarnation; /* of the node that has it */
    uint64_t last;        /* the highest number that has come */
    uint64_t seen[WINDOW / 64];
};

struct peer {
    octo_node_id node; /* that has the slot, as last told; 0: none yet */
    bool up;
    /* To ask it. */
    bool reached;                       /* the ticket is good, as far as this node knows */
    uint64_t ticket;                    /* 0: there never was one */
    uint64_t number;                    /* the last one used, of any ticket: none is used twice */
    uint64_t incarnation;               /* of the node that gave it */
    octo_time_ns hello_at, hello_pause; /* up and not reached: it is asked for a ticket then */
    /* For it to ask. Once it uses the one that was offered, the one in force is void. */
    struct grant force, offer;
    uint32_t bytes_max; /* that it takes; both ways */
};

struct octo_rpc {
    struct octo_rpc_config config;
    uint64_t incarnation; /* of this node: not 0 */
    uint64_t tickets;     /* given so far */
    uint64_t task_name;   /* given last */
    uint64_t handlers[OCTO_RPC_HANDLERS_MAX / 64];
    struct peer peers[OCTO_NODES_MAX + 1]; /* by slot */
    struct places request_places, task_places;
    struct request *requests;
    struct task *tasks;
    uint8_t *frame;              /* that is being sent */
    struct octo_rpc_event event; /* kind 0: none waits */
    struct octo_rpc_counts counts;
};

/* rpc_send sends a frame. */
enum octo_err rpc_send(struct octo_rpc *rpc, const struct octo_rpc_link *link, octo_node_id to,
                       const struct frame *frame);

/* rpc_lost: the node was restarted, and knows of no request any more. */
void rpc_lost(struct octo_rpc *rpc, octo_node_id node);

/* tickets.c. tickets_hello, tickets_given and tickets_void take such frames. tickets_admit: whether
 * a request is new, and by a ticket that is good. */
enum admission {
    ADMIT_NEW,
    ADMIT_DOUBLED, /* it has come before, or may have */
    ADMIT_VOID,    /* its ticket is not good */
};
void tickets_hello(struct octo_rpc *rpc, const struct octo_rpc_link *link, octo_node_id from,
                   const struct frame *frame);
void tickets_given(struct octo_rpc *rpc, octo_node_id from, const struct frame *frame);
void tickets_void(struct octo_rpc *rpc, octo_time_ns now, octo_node_id from, uint64_t ticket);
enum admission tickets_admit(struct octo_rpc *rpc, octo_node_id from, const struct frame *frame);

/* tickets_tick asks for those that are missing; tickets_deadline says when it is to be called. */
void tickets_tick(struct octo_rpc *rpc, const struct octo_rpc_link *link, octo_time_ns now);
octo_time_ns tickets_deadline(const struct octo_rpc *rpc);

#endif
