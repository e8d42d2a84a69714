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
    bool log_changed;       /* The kernel may have another configuration. */
    bool table_changed;     /* The table may have changed. */
    uint32_t to_introduce;  /* These slots are due an introduction. */
    bool listening;         /* A LISTEN is in flight. */
    octo_time_ns listen_at; /* After a failure, the next LISTEN waits until then. */
};

void server_membership_init(struct octo_server *server);

/* server_membership_listen asks the host for the key and the port, unless it has just done so.
 * server_membership_listening takes the answer and starts the transport. */
void server_membership_listen(struct octo_server *server);
void server_membership_listening(struct octo_server *server, const struct octo_server_event *event);

void server_membership_connected(struct octo_server *server, octo_node_id node);
/* server_introduction_decode returns false if a frame of the REQUEST lane is something else. */
bool server_introduction_decode(const uint8_t *bytes, uint32_t size, struct octo_members *members);
/* server_membership_frame takes a frame of the REQUEST lane. It returns false if the frame is for
 * the gateway. */
bool server_membership_frame(struct octo_server *server, octo_node_id from, const uint8_t *bytes,
                             uint32_t size);

void server_membership_turn(struct octo_server *server);
octo_time_ns server_membership_deadline(const struct octo_server *server);

#endif
