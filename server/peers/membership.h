/* Keeps the peer table and the connections in line with the cluster's members. Private to server/.
 */
#ifndef OCTO_SERVER_PEERS_MEMBERSHIP_H
#define OCTO_SERVER_PEERS_MEMBERSHIP_H

#include "server/peers/founders.h"
#include "server/peers/table.h"
#include "server/server.h"

struct server_membership {
    struct octo_roster table;
    struct server_founders founders;
    bool log_changed;      /* The kernel may have another configuration. */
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

void server_membership_turn(struct octo_server *server);

#endif
