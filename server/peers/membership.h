/* Keeps the peer table and the connections in line with the cluster's members. Private to server/.
 */
#ifndef OCTO_SERVER_PEERS_MEMBERSHIP_H
#define OCTO_SERVER_PEERS_MEMBERSHIP_H

#include "server/peers/founders.h"
#include "server/peers/table.h"
#include "server/server.h"

/* This node has been told of its removal, and stays a peer until then. */
struct server_farewell {
    octo_node_id node;
    octo_time_ns until;
};

/* A node passes on an introduction that is ahead of its log, if no leader brings it that log. */
struct server_relay {
    struct octo_members members; /* It has no voters if there is nothing to pass on. */
    uint32_t due;                /* These slots have not been sent it. */
    octo_time_ns at;             /* At this time, it will have had no leader for long enough. */
};

struct server_membership {
    struct server_farewell farewells[OCTO_NODES_MAX]; /* The index is slot - 1. */
    octo_time_ns due;                                 /* A farewell or a relay is due then. */
    octo_node_id removed_by; /* This peer has said that this node was removed. */
    struct octo_peer_table table;
    struct server_founders founders;
    struct server_relay relay;
    bool log_changed;      /* The kernel may have another configuration. */
    bool changed_ever;     /* The log has had a membership change, so a peer may be removed. */
    bool table_changed;    /* The table may have changed. */
    uint32_t to_introduce; /* These slots are due an introduction. */
};

void server_membership_init(struct octo_server *server);

void server_membership_connected(struct octo_server *server, octo_node_id node);
/* server_introduction_decode returns false if a frame of the REQUEST lane is something else. */
bool server_introduction_decode(const uint8_t *bytes, uint32_t size, struct octo_members *members);
/* server_membership_frame takes a frame of the REQUEST lane. It returns false if the frame is for
 * the gateway. */
bool server_membership_frame(struct octo_server *server, octo_node_id from, const uint8_t *bytes,
                             uint32_t size);

/* server_membership_ended returns true if this node's removal is committed, and it does not lead.
 */
bool server_membership_ended(const struct octo_server *server);
/* server_membership_rekey takes the public keys of the peers from new settings. */
void server_membership_rekey(struct octo_server *server, const struct octo_shim_options *options);

/* server_membership_follow_log updates the table from the kernel's members. The connections follow
 * in server_membership_turn. */
void server_membership_follow_log(struct octo_server *server);
void server_membership_turn(struct octo_server *server);

#endif
