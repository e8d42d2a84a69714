/* Opens the port for peers and starts the transport. Private to server/. */
#ifndef OCTO_SERVER_PEERS_PORT_H
#define OCTO_SERVER_PEERS_PORT_H

#include "server/server.h"

struct server_port {
    bool opening;          /* A LISTEN, or the look-up before it, is in flight. */
    bool named;            /* The address came from a look-up. */
    uint64_t host_hash;    /* identifies that address */
    octo_time_ns retry_at; /* earliest time to retry after a failure */
};

/* server_port_open starts an attempt, unless one is in flight. */
void server_port_open(struct octo_server *server);
/* These take the events LOOKED_UP, for the node's own name, and LISTENING. */
void server_port_resolved(struct octo_server *server, const struct octo_server_event *event);
void server_port_listening(struct octo_server *server, const struct octo_server_event *event);

void server_port_iteration(struct octo_server *server);
octo_time_ns server_port_deadline(const struct octo_server *server);

#endif
