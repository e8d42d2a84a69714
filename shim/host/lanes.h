/* Who has a lane of its own between nodes: a part of the program's service (shim/service.h) that
 * talks to its like on other nodes. Private to shim/. */
#ifndef OCTO_SHIM_HOST_LANES_H
#define OCTO_SHIM_HOST_LANES_H

#include "server/server.h"

struct octo_host;
struct octo_service;

/* Called by the loop, but for `free`. The last four may be NULL. */
struct octo_lane_handler {
    void *context; /* NULL: nobody, and the lane is not there */
    /* A message of another node's handler; valid during the call. */
    void (*message)(void *context, octo_time_ns now, octo_node_id from, const uint8_t *bytes,
                    uint32_t size);
    /* Messages to the node go out from now on (octo_server_send), or no more. */
    void (*up)(void *context, octo_time_ns now, octo_node_id node, bool up);
    void (*turn)(void *context, octo_time_ns now); /* once a turn of the loop, or more often */
    octo_time_ns (*deadline)(const void *context); /* when it wants a turn at the latest */
    void (*stop)(void *context);                   /* refuses what the program wants from now on */
    bool (*quiet)(void *context);                  /* all that it wanted has come to its end */
    void (*end)(void *context);                    /* and now the rest does */
    void (*free)(void *context);                   /* after the loop */
};

/* These functions apply to all handlers of a host. octo_lane_handlers_effect takes LANE_MESSAGE and
 * LANE_STATE. octo_lane_handlers_lanes returns the lanes that have a handler, as bits. */
void octo_lane_handlers_effect(const struct octo_host *host,
                               const struct octo_server_effect *effect);
uint32_t octo_lane_handlers_lanes(const struct octo_host *host);
void octo_lane_handlers_turn(const struct octo_host *host, octo_time_ns now);
octo_time_ns octo_lane_handlers_deadline(const struct octo_host *host);
void octo_lane_handlers_stop(const struct octo_host *host);
bool octo_lane_handlers_quiet(const struct octo_host *host);
void octo_lane_handlers_end(const struct octo_host *host);
void octo_lane_handlers_free(struct octo_host *host);

/* octo_service_lane_handler is the context of the lane's handler in a service; NULL: there is none.
 * octo_service_wake has the loop take a turn; from any thread. */
void *octo_service_lane_handler(const struct octo_service *service, enum octo_lane lane);
void octo_service_wake(struct octo_service *service);

#endif
