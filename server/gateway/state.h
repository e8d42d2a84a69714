/* What the files of a gateway share. Private to server/gateway/. */
#ifndef OCTO_SERVER_GATEWAY_STATE_H
#define OCTO_SERVER_GATEWAY_STATE_H

#include "server/gateway/frames.h"
#include "server/gateway/gateway.h"
#include "server/gateway/lists.h"
#include "server/gateway/window.h"

enum { GATE_WRITES, GATE_READS, GATES };

enum client_list {
    CLIENTS_QUIET = 1, /* attached, with no request in flight */
    CLIENTS_BUSY = 2,
    CLIENTS_SPARE = 3,   /* a session without a connection */
    CLIENTS_REFUSED = 4, /* its request was not admitted, and it has not been told yet */
    CLIENTS_WAITING = 5, /* it waits for admission; one list for each gate */
};

enum client_phase {
    PHASE_NONE = 0,
    PHASE_OPENING = 1, /* opening its session, before the first command */
    PHASE_ASKING = 2,
    PHASE_CLOSING = 3,
};

struct client {
    void *connection; /* NULL: detached */
    uint32_t generation;
    enum client_phase phase;
    octo_client_id session; /* 0: none yet */
    uint64_t sequence;      /* of its last command */

    /* The request. */
    struct octo_gateway_request request;
    octo_time_ns deadline;

    /* Admission. */
    octo_time_ns served_at;  /* when it was last answered; OCTO_NEVER: no queue position yet */
    octo_time_ns session_at; /* when its session was last used or opened */
    bool admitted;
    struct ticket ticket;

    /* The state of the attempts. */
    uint64_t token; /* OPENING */
    uint32_t attempt;
    uint32_t hops; /* consecutive attempts that followed a hint at once */
    bool asked;    /* an answer is awaited from `node`, until `again` */
    bool doubt;    /* an attempt ended without an answer, and may take effect */
    octo_node_id node;
    octo_time_ns again;     /* time of the next attempt */
    octo_time_ns pause;     /* backoff after the next refusal */
    enum octo_fate refusal; /* reason for the last refusal */
    enum octo_err reason;   /* See octo_gateway_reason. */
};

enum inbound_list {
    INBOUND_READY = 1,     /* waiting to go to the kernel */
    INBOUND_KERNEL = 2,    /* passed to the kernel */
    INBOUND_GATHERED = 3,  /* reads that wait for the next round */
    INBOUND_CONFIRMED = 4, /* confirmed reads, deferred for lack of query time */
    INBOUND_ROUNDS = 5,    /* reads in a round; one list for each round */
};
#define ROUNDS_MAX 8u

struct inbound_request {
    struct request_frame request_frame;
    octo_node_id from;
    octo_time_ns expires;
    uint8_t *owned;  /* the command's bytes, if they came from another node */
    uint32_t bucket; /* next request in the same hash bucket */
};

struct octo_gateway {
    struct octo_gateway_options options;
    struct octo_gateway_host host;
    struct octo_gateway_counts counts;
    octo_node_id leader;
    octo_time_ns leader_since;
    octo_time_ns ticked_at;
    uint64_t tokens;

    struct client *clients;
    struct lists client_lists;
    struct window windows[GATES];

    struct inbound_request *inbound;
    struct lists inbound_lists;
    uint32_t *buckets;
    uint32_t buckets_mask;
    uint64_t owned_bytes;
    uint8_t *given; /* command bytes that the current event points to */
    uint32_t given_bytes;
    uint64_t rounds[ROUNDS_MAX]; /* IDs of READ events; 0: none in progress */
    uint64_t last_round;
    octo_index applied;
    octo_index confirmed;  /* A state with this entry may answer the reads in INBOUND_CONFIRMED. */
    octo_time_ns query_at; /* Queries have taken `query_ns` in the iteration that has this time. */
    octo_time_ns query_ns;
    struct {
        octo_index index; /* end of the log at the time `since` */
        octo_time_ns since;
        bool draining; /* Commands are held back until `index` is applied. */
    } backlog;
    struct {
        octo_index last;    /* end of the log at the previous report */
        octo_index awaited; /* Commands are held back until this is applied. 0: they are not. */
        octo_time_ns until; /* They are held back no longer than this. */
    } gather;
    octo_time_ns swept; /* when the server side was last swept for expired requests */

    uint8_t *frame; /* scratch: a header, and the longest command or result */
    uint32_t frame_bytes;
};

/* gateway_clients_answer handles an answer from the server side of this node or another. */
void gateway_clients_answer(struct octo_gateway *gateway, octo_time_ns now,
                            const struct answer *answer);
void gateway_clients_tick(struct octo_gateway *gateway, octo_time_ns now);
void gateway_clients_lost(struct octo_gateway *gateway, octo_time_ns now, octo_node_id node);
void gateway_clients_leader(struct octo_gateway *gateway, octo_time_ns now);

/* admission_enter returns true if the client's request may be sent now. Otherwise the client is
 * moved to WAITING or REFUSED. admission_leave ends an admitted request, and ignores any other. */
void admission_init(struct octo_gateway *gateway);
bool admission_enter(struct octo_gateway *gateway, octo_time_ns now, struct client *client);
void admission_leave(struct octo_gateway *gateway, octo_time_ns now, struct client *client,
                     enum ending ending, uint32_t result_bytes);
/* admission_next admits a client that waits and returns it, or returns NULL. */
struct client *admission_next(struct octo_gateway *gateway, octo_time_ns now);
/* admission_tick moves the clients that would wait in vain to REFUSED. */
void admission_tick(struct octo_gateway *gateway, octo_time_ns now);
/* admission_queued returns true if an unanswered attempt is only queued behind earlier ones, whose
 * answers keep arriving. Another copy would then add to the overload. */
bool admission_queued(const struct octo_gateway *gateway, octo_time_ns now,
                      const struct client *client);

/* inbound_request handles a request from a client of the node `from`. A local client's command is
 * not copied, so inbound_forget must drop the request before those bytes are freed. */
void inbound_request(struct octo_gateway *gateway, octo_time_ns now, octo_node_id from,
                     const struct request_frame *request_frame);
void inbound_forget(struct octo_gateway *gateway, const struct request_frame *request_frame);
void inbound_tick(struct octo_gateway *gateway, octo_time_ns now);
void inbound_lost(struct octo_gateway *gateway, octo_node_id node);

#endif
