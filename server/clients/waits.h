/* Clients that wait for the result of a read to change (AWAIT). Private to server/.
 *
 * Every reply comes from a linearizable read through the gateway. If the result is the one that the
 * client knows, its wait is parked here. The node runs the query on its own state after it has
 * applied entries. That state may be stale, so a different result only causes another linearizable
 * read. So does the end of the wait: a node that is cut off reports that, and never "no change".
 */
#ifndef OCTO_SERVER_CLIENTS_WAITS_H
#define OCTO_SERVER_CLIENTS_WAITS_H

#include "server/gateway/gateway.h"
#include "server/resp/resp.h"
#include "server/server.h"

struct redis_client;

/* Each connection has one. It is zero unless the connection's request is an AWAIT. */
struct server_wait {
    struct redis_client *client;
    octo_gateway_client gateway_client;
    const uint8_t *command;
    uint32_t size;
    uint64_t tag;         /* The client knows the result with this tag. */
    octo_time_ns until;   /* A read that begins at this time or later is the last one. */
    octo_time_ns read_at; /* The latest linearizable read began at this time. */
    octo_index checked;   /* The node's state up to this entry shows no change. */
    bool parked;
    struct server_wait *next, *previous;
};

struct server_waits {
    struct server_wait *first, *last; /* These are parked. The first one is checked next. */
    uint32_t count;
    octo_index applied;    /* the applied index at the last event-loop iteration */
    uint32_t unchecked;    /* This many waits, from the first on, may not have seen that. */
    octo_time_ns check_at; /* No queries run before this time. */
    octo_time_ns sweep_at; /* No wait ends before this time. */
};

/* server_wait_begin starts the first read. Each outcome goes to server_wait_parks. */
void server_wait_begin(struct octo_server *server, struct server_wait *wait,
                       struct redis_client *client, octo_gateway_client gateway_client,
                       const struct octo_resp_request *request);

/* server_wait_parks takes the outcome of any request of the connection. It returns true if the wait
 * goes on, and false if the client is to get the outcome. */
bool server_wait_parks(struct octo_server *server, struct server_wait *wait, enum octo_fate fate,
                       const uint8_t *result, uint32_t size) OCTO_MUST_USE;

/* server_wait_shorten ends the wait as if its time were up. server_wait_cancel forgets it. */
void server_wait_shorten(struct octo_server *server, struct server_wait *wait);
void server_wait_cancel(struct octo_server *server, struct server_wait *wait);

void server_waits_iteration(struct octo_server *server);
octo_time_ns server_waits_deadline(const struct octo_server *server);

#endif
