/* Keeps the peer table and the connections in line with the cluster's members. Private to server/.
 */
#ifndef OCTO_SERVER_PEERS_MEMBERSHIP_H
#define OCTO_SERVER_PEERS_MEMBERSHIP_H

#include "server/peers/founders.h"
#include "server/peers/table.h"
#include "server/server.h"

/* A node that has been notified of its removal. It stays a peer until the time `until`. */
struct server_farewell {
    octo_node_id node;
    octo_time_ns until;
};

/* A node relays an introduction that is ahead of its log, if no leader sends it that log. */
struct server_relay {
    struct octo_members members; /* has no voters if there is nothing to relay */
    uint32_t due;                /* slots that have not been sent it */
    octo_time_ns at;             /* when to relay it if there is still no leader */
};

struct server_membership {
    struct server_farewell farewells[OCTO_NODES_MAX]; /* indexed by slot - 1 */
    octo_time_ns due;                                 /* when the next farewell or relay is due */
    octo_node_id removed_by; /* the peer that reported this node's removal */
    struct octo_peer_table table;
    struct server_founders founders;
    struct server_relay relay;
    bool log_changed;      /* The kernel may have another configuration. */
    bool changed_ever;     /* The log has had a membership change, so a peer may be removed. */
    bool table_changed;    /* The table may have changed. */
    uint32_t to_introduce; /* slots that need an introduction */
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
 * in server_membership_iteration. */
void server_membership_follow_log(struct octo_server *server);
void server_membership_iteration(struct octo_server *server);

#endif
