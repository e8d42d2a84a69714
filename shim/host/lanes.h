/* Lane handlers. Each is a part of the program's service (shim/service.h) that talks to its
 * counterparts on other nodes, over a lane (logical stream) of its own. Private to shim/. */
#ifndef OCTO_SHIM_HOST_LANES_H
#define OCTO_SHIM_HOST_LANES_H

#include "server/server.h"

struct octo_host;
struct octo_service;

/* The event loop calls all of these except `free`. The last four may be NULL. */
struct octo_lane_handler {
    void *context; /* NULL: no handler, and the lane is unused */
    /* Delivers a message from another node's handler. The bytes are valid during the call. */
    void (*message)(void *context, octo_time_ns now, octo_node_id from, const uint8_t *bytes,
                    uint32_t size);
    /* Reports whether messages can now be sent to the node (octo_server_send). */
    void (*up)(void *context, octo_time_ns now, octo_node_id node, bool up);
    void (*iteration)(void *context, octo_time_ns now); /* at least once per iteration */
    octo_time_ns (*deadline)(const void *context);      /* latest time for the next `iteration` */
    void (*stop)(void *context);  /* starts refusing the program's new requests */
    bool (*quiet)(void *context); /* true once all of its requests have ended */
    void (*end)(void *context);   /* ends the remaining requests */
    void (*free)(void *context);  /* called after the loop has ended */
};

/* These functions apply to all handlers of a host. octo_lane_handlers_effect takes LANE_MESSAGE and
 * LANE_STATE. octo_lane_handlers_lanes returns the lanes that have a handler, as bits. */
void octo_lane_handlers_effect(const struct octo_host *host,
                               const struct octo_server_effect *effect);
uint32_t octo_lane_handlers_lanes(const struct octo_host *host);
void octo_lane_handlers_iteration(const struct octo_host *host, octo_time_ns now);
octo_time_ns octo_lane_handlers_deadline(const struct octo_host *host);
void octo_lane_handlers_stop(const struct octo_host *host);
bool octo_lane_handlers_quiet(const struct octo_host *host);
void octo_lane_handlers_end(const struct octo_host *host);
void octo_lane_handlers_free(struct octo_host *host);

/* octo_service_lane_handler returns the context of a lane's handler in a service, or NULL if there
 * is none. octo_service_wake makes the event loop run an iteration; any thread may call it. */
void *octo_service_lane_handler(const struct octo_service *service, enum octo_lane lane);
void octo_service_wake(struct octo_service *service);

/* octo_service_may_wait returns false if the calling thread runs the node. It then logs an error
 * that names the function to use `instead`. */
bool octo_service_may_wait(const struct octo_service *service, const char *instead);

#endif
