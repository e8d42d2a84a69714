/* Requests that the program makes through the library. Private to server/. */
#ifndef OCTO_SERVER_CLIENTS_CALLS_H
#define OCTO_SERVER_CLIENTS_CALLS_H

#include "server/gateway/gateway.h"
#include "server/server.h"

struct server_call;

struct server_calls {
    struct server_call *slots; /* setup.calls_max slots */
    struct server_call *free;
    uint32_t pending;
    octo_node_id leader; /* The program was last told of this leader and term. */
    octo_term term;
    octo_index applied; /* The program was last told of this entry. */
};

bool server_calls_create(struct octo_server *server) OCTO_MUST_USE;
void server_calls_free(struct octo_server *server);

void server_calls_begin(struct octo_server *server, const struct octo_server_event *event);
/* server_calls_done takes the gateway's outcome. */
void server_calls_done(struct octo_server *server, struct server_call *call, enum octo_fate fate,
                       const uint8_t *result, uint32_t size);
/* server_calls_own returns true if a caller of the gateway is a call. */
bool server_calls_own(const struct octo_server *server, const void *gateway_client);
void *server_calls_token(const struct server_call *call);
void server_calls_iteration(struct octo_server *server);
/* server_calls_abort answers all calls in flight, because the server exits. */
void server_calls_abort(struct octo_server *server);

#endif
