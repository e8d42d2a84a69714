/* The connections of Redis clients, between the protocol (server/resp/) and the gateway. Private to
 * server/. */
#ifndef OCTO_SERVER_CLIENTS_REDIS_H
#define OCTO_SERVER_CLIENTS_REDIS_H

#include "server/clients/failover.h"
#include "server/clients/share.h"
#include "server/clients/waits.h"
#include "server/gateway/gateway.h"
#include "server/resp/resp.h"
#include "server/server.h"

struct redis_client {
    struct octo_resp *resp; /* NULL if the slot is free */
    struct redis_client *next_free, *next_dirty;
    octo_gateway_client gateway_client;
    struct server_wait wait;
    uint32_t position; /* of the request in flight */
    octo_time_ns opened, heard;
    octo_time_ns linger_until; /* OCTO_NEVER unless the connection is closing */
    bool waiting;              /* A request is in flight. */
    bool writing, paused;
    bool established; /* It has delivered a byte, so its TLS handshake is over. */
    uint64_t round;   /* See share.h. */
    bool ended;       /* The client has closed its side, but may still wait for replies. */
    bool abandoned;   /* It had done so at the end of a stall. */
    bool dirty;       /* The slot is in the list, where it stays even if the connection closes. */
};

struct server_redis {
    struct octo_resp_server protocol;
    struct redis_client *slots; /* setup.clients_max slots, of which `used` are initialized */
    uint32_t used;
    uint32_t count; /* number of open connections */
    struct redis_client *free;
    struct redis_client *dirty; /* These may have something to write, or may have to close. */
    uint64_t buffer_bytes;
    /* The next sweep over all connections is due then. It closes those that have timed out, resumes
     * deferred commands from the slot `sweep_from` on, and does what `failover` asks for. */
    octo_time_ns sweep_at;
    uint32_t sweep_from;
    octo_time_ns backlog_until; /* Connections from the latest stall are accepted until then. */
    struct server_failover failover;
    struct client_share shares[2]; /* The second is for connections that have delivered a byte. */
};

bool server_redis_create(struct octo_server *server) OCTO_MUST_USE;
void server_redis_free(struct octo_server *server);

/* server_redis_passwords sets what AUTH accepts, and closes the connections that were admitted on
 * other terms. */
void server_redis_passwords(struct octo_server *server, const struct octo_shim_options *options);

void server_redis_event(struct octo_server *server, const struct octo_server_event *event);
/* server_redis_done takes the gateway's outcome. */
void server_redis_done(struct octo_server *server, struct redis_client *client, enum octo_fate fate,
                       const uint8_t *result, uint32_t size);
/* server_redis_identify sets the connection and the position of the client's request. */
void server_redis_identify(const struct octo_server *server, const struct redis_client *client,
                           struct octo_server_attempt *attempt);
void server_redis_iteration(struct octo_server *server);
/* server_redis_idle returns true if all requests have been answered and the replies written. */
bool server_redis_idle(const struct octo_server *server);

/* stalls.c finds the abandoned connections. server_stalls_notice begins each step, and is given the
 * time of the previous one. server_stalls_examine looks at a new connection. */
void server_stalls_notice(struct octo_server *server, octo_time_ns before);
void server_stalls_examine(const struct octo_server *server, struct redis_client *client);
octo_time_ns server_stalls_deadline(const struct octo_server *server);

/* info.c keeps what INFO reports up to date. server_info_peers follows the peer table, and
 * server_info_refresh follows the kernel. server_info_complete adds the facts that are too costly
 * for every event-loop iteration. Its context is the server. */
void server_info_peers(struct octo_server *server);
void server_info_refresh(struct octo_server *server);
void server_info_complete(void *context);

#endif
