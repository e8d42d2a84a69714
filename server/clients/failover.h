/* Decides when a node disconnects its clients, and when it tells the clients of a lost peer to
 * switch to it. Private to server/. */
#ifndef OCTO_SERVER_CLIENTS_FAILOVER_H
#define OCTO_SERVER_CLIENTS_FAILOVER_H

#include "server/resp/resp.h"

struct octo_server;

/* Sets of peers have bit n for slot n. A time is OCTO_NEVER if nothing is due. */
struct server_failover {
    /* OCTO_NEVER while the node has a leader, and 0 if it never had one. */
    octo_time_ns stranded_at;
    octo_time_ns dismiss_at;
    octo_time_ns announce_at;
    uint32_t announcements; /* number of announcements left */
    uint32_t expected;      /* peers whose loss would be announced */
    uint32_t lost;          /* lost peers that are to be announced */
};

struct failover_actions {
    bool dismiss;                      /* Close the idle connections. */
    const struct octo_resp_node *lost; /* Publish a switch from this node, unless it is NULL. */
};

void failover_init(struct server_failover *failover);

/* failover_observe tracks the leader and the peers, once in each event-loop iteration. */
void failover_observe(struct octo_server *server);

/* failover_stranded returns true if the node has had no leader for a request timeout, or never had
 * one. failover_ready returns true if it is neither stranded nor stopping. A node that lags or has
 * a full disk is ready in this sense, because it forwards commands. */
bool failover_stranded(const struct octo_server *server);
bool failover_ready(const struct octo_server *server);

/* failover_actions returns each action once, when it is due. None is due before
 * failover_deadline. */
struct failover_actions failover_actions(struct octo_server *server);
octo_time_ns failover_deadline(const struct octo_server *server);

#endif
