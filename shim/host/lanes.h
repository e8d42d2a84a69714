/* Who has a lane of its own between nodes: a part of the program's service (shim/service.h) that
 * talks to its like on other nodes. Private to shim/. */
#ifndef OCTO_SHIM_HOST_LANES_H
#define OCTO_SHIM_HOST_LANES_H

#include "server/server.h"

struct octo_host;
struct octo_service;

/* Called by the loop, but for `free`. The last four may be NULL. */
struct octo_tenant {
    void *context; /* NULL: nobody, and the lane is not there */
    /* A message of another node's tenant; valid during the call. */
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

/* These functions apply to all tenants of a host. octo_tenants_effect takes LANE_MESSAGE and
 * LANE_STATE. octo_tenants_lanes returns the lanes that have a tenant, as bits. */
void octo_tenants_effect(const struct octo_host *host, const struct octo_server_effect *effect);
uint32_t octo_tenants_lanes(const struct octo_host *host);
void octo_tenants_turn(const struct octo_host *host, octo_time_ns now);
octo_time_ns octo_tenants_deadline(const struct octo_host *host);
void octo_tenants_stop(const struct octo_host *host);
bool octo_tenants_quiet(const struct octo_host *host);
void octo_tenants_end(const struct octo_host *host);
void octo_tenants_free(struct octo_host *host);

/* octo_service_tenant is the context of the lane's tenant in a service; NULL: there is none.
 * octo_service_wake has the loop take a turn; from any thread. */
void *octo_service_tenant(const struct octo_service *service, enum octo_lane lane);
void octo_service_wake(struct octo_service *service);

#endif
