/* Keeps apart nodes that disagree about the founders of their cluster. Private to server/.
 *
 * Such nodes count different majorities, so each side can elect a leader and commit entries. Every
 * node therefore tells its peers in the handshake how many founders its identity file records. A
 * node of an earlier release tells nothing, and is believed to agree.
 */
#ifndef OCTO_SERVER_PEERS_FOUNDERS_H
#define OCTO_SERVER_PEERS_FOUNDERS_H

#include "server/server.h"

/* This describes a peer that disagrees. */
struct server_dissenter {
    octo_node_id node;
    uint32_t founders;     /* This is 0 if the peer has joined. */
    uint64_t members_hash; /* This stands for its last introduction. It is 0 before the first. */
    bool lists_self;       /* That introduction has this node as a member. */
    bool accepted;         /* It has turned out to share this node's history. */
    octo_time_ns log_at;   /* The next refusal is logged no earlier than this. */
};

struct server_founders {
    uint32_t undecided;                            /* These slots have sent an introduction. */
    struct server_dissenter peers[OCTO_NODES_MAX]; /* The index is slot - 1. */
};

/* server_founders_tag returns this node's tag for the transport. */
uint8_t server_founders_tag(const struct octo_server *server);

/* server_founders_admit returns false if a message from the transport must be dropped. */
bool server_founders_admit(struct octo_server *server, const struct octo_transport_event *message);

/* server_founders_turn halts the kernel if this node has turned out to be no founder. */
void server_founders_turn(struct octo_server *server);

#endif
