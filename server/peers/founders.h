/* Keeps apart nodes that disagree about the founders of their cluster. Private to server/.
 *
 * Such nodes count different majorities, so each side can elect a leader and commit entries. Every
 * node therefore tells its peers in the handshake how many founders its identity file records.
 *
 * New nodes may also take themselves for the founders of a cluster that exists. They therefore
 * elect no first leader while one of the listed founders runs and has not accepted them.
 */
#ifndef OCTO_SERVER_PEERS_FOUNDERS_H
#define OCTO_SERVER_PEERS_FOUNDERS_H

#include "server/server.h"

/* A peer that disagrees about the founders. */
struct server_dissenter {
    octo_node_id node;
    uint32_t founders;     /* 0 if the peer joined later */
    uint64_t members_hash; /* hash of its last introduction; 0 before the first */
    bool lists_self;       /* that introduction lists this node as a member */
    bool accepted;         /* It has turned out to share this node's history. */
    octo_time_ns log_at;   /* earliest time to log the next refusal */
};

struct server_founders {
    uint32_t undecided;                            /* slots whose introduction awaits a decision */
    struct server_dissenter peers[OCTO_NODES_MAX]; /* indexed by slot - 1 */
    /* By slot - 1: the peer has refused this node's handshake, which counts until this time. */
    octo_time_ns objects_until[OCTO_NODES_MAX];
    octo_time_ns log_at; /* earliest time to log again that the first election waits */
};

/* server_founders_tag returns this node's tag for the transport. */
uint8_t server_founders_tag(const struct octo_server *server);

/* server_founders_admit returns false if a message from the transport must be dropped. */
bool server_founders_admit(struct octo_server *server, const struct octo_transport_event *message);

/* server_founders_iteration halts the kernel if this node turns out not to be a founder. */
void server_founders_iteration(struct octo_server *server);

/* server_founders_refused takes a refusal of the transport. server_founders_withdraw reports that
 * the peer has since accepted a connection, or does not run. */
void server_founders_refused(struct octo_server *server, const struct octo_transport_event *event);
void server_founders_withdraw(struct octo_server *server, octo_node_id node);

/* server_founders_hold returns true if a kernel's message must be dropped, because it would begin a
 * cluster against one of its founders. */
bool server_founders_hold(struct octo_server *server, const struct octo_transport_event *message);

#endif
