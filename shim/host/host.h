/* One running node, all of it: what the loop, the kernel, clients and other nodes share. Private to
 * shim/. */
#ifndef OCTO_SHIM_HOST_HOST_H
#define OCTO_SHIM_HOST_HOST_H

#include "shim/admin.h"
#include "shim/clients.h"
#include "shim/contacts.h"
#include "shim/backup/core.h"
#include "server/gateway/gateway.h"
#include "server/process/halt.h"
#include "shim/keeper.h"
#include "shim/askers.h"
#include "shim/leader.h"
#include "shim/members.h"
#include "shim/host/metrics_http.h"
#include "shim/peers.h"
#include "shim/host/lanes.h"

/* Who asks for things here: Redis clients, or the program that the node is a part of. */
struct octo_front {
    void *context;
    void (*turn)(void *context);        /* begins what has come, takes away what was answered */
    void (*stop)(void *context);        /* refuses what comes from now on */
    bool (*quiet)(const void *context); /* all that had come was answered */
    /* The gateway's. */
    void (*done)(void *context, void *connection, enum octo_fate fate, const uint8_t *result,
                 uint32_t size);
};

struct octo_host {
    struct octo_shim_options options; /* filled */
    uv_loop_t loop;
    struct octo_core core;
    struct octo_gateway *gateway;
    struct octo_contacts contacts;
    struct octo_peers *peers; /* NULL: the cluster has one node */
    struct octo_front front;
    struct octo_tenant tenants[OCTO_LANE_COUNT]; /* set before octo_host_open */
    struct octo_clients *clients;                /* Redis's; NULL: the front is another one */
    uint32_t callers_max;                        /* of the front, at the gateway */
    uint32_t read_mark_bytes; /* before its reads, so that none is taken for the keeper's */
    struct octo_admin *admin;
    struct octo_keeper *keeper;
    struct octo_askers leader_askers; /* for another leader */
    struct octo_askers member_askers; /* for a change of the members */
    struct octo_metrics *metrics;     /* NULL: nobody is told */

    uv_poll_t *disk; /* of the present incarnation; frees itself when closed */
    uv_prepare_t turn;
    uv_timer_t due;
    uv_timer_t second;

    octo_time_ns started; /* on octo_clock, as all times here */
    octo_time_ns gateway_due;
    uint32_t guess; /* the slot to ask who leads, as long as this node cannot know */
    bool ended;
    bool halted_for_good; /* a restart would not help */

    /* A stop. */
    bool stopping;
    octo_time_ns stop_by;

    /* A halt: of this incarnation, or the last one that had one. */
    enum octo_err halt_reason; /* OK: never */
    octo_time_ns halt_wall;
    octo_time_ns restart_at; /* 0: it runs */
    octo_time_ns restart_pause;
    uint32_t restarts;
};

/* octo_host_create makes a host of options, whose strings stay the caller's. NULL: `why` says what
 * is wrong. octo_host_open takes the directory, with callers_max set, boots the node and listens
 * for the others; RANGE: the key or an address; else as octo_host_start. octo_host_serve, with the
 * front set, lets octoctl and Prometheus in: then the loop may run, until `ended`. */
struct octo_host *octo_host_create(const struct octo_shim_options *options, char *why,
                                   size_t why_bytes) OCTO_MUST_USE;
enum octo_err octo_host_open(struct octo_host *host, char *why, size_t why_bytes) OCTO_MUST_USE;
enum octo_err octo_host_serve(struct octo_host *host, char *why, size_t why_bytes) OCTO_MUST_USE;

/* octo_host_close takes down what there is, and lets go of the directory; octo_host_free follows.
 */
void octo_host_close(struct octo_host *host);
void octo_host_free(struct octo_host *host);

/* octo_host_round is what happens before the loop waits. */
void octo_host_round(struct octo_host *host);

/* octo_host_query answers a read from whatever this node has applied; false: it has nothing now. */
bool octo_host_query(struct octo_host *host, const uint8_t *command, uint32_t size,
                     struct octo_buffer *result);

/* octo_host_effect executes an effect that is not the disk's: octo_core's `effect`. */
void octo_host_effect(void *context, octo_time_ns now, const struct octo_effect *effect);

/* octo_host_turn brings to the node what has come for it, and takes away what it answers: before
 * the loop waits again. */
void octo_host_turn(struct octo_host *host);

/* octo_host_step steps the node, if it runs. */
void octo_host_step(struct octo_host *host, struct octo_event *event);

/* octo_host_disk steps the node with what its disk has done. False: there was nothing. */
bool octo_host_disk(struct octo_host *host);

/* octo_host_start opens the directory and boots the node; `why` as for octo_core_open. */
enum octo_err octo_host_start(struct octo_host *host, char *why, size_t why_bytes) OCTO_MUST_USE;

/* octo_host_leave lets go of the directory, for good or for a restart. */
void octo_host_leave(struct octo_host *host);

/* octo_host_stop begins a stop; a second one does not wait for anything. */
void octo_host_stop(struct octo_host *host, const char *why);

/* octo_host_end ends the loop. */
void octo_host_end(struct octo_host *host);

/* octo_host_live goes on with a stop or a halt, if there is one: after each turn. */
void octo_host_live(struct octo_host *host);

/* octo_host_facts fills in what clients are told and changes only with the members. */
void octo_host_facts(struct octo_host *host);

/* octo_host_measure fills in all but the leader, the requests that wait, and times. */
void octo_host_measure(const struct octo_host *host, struct octo_service_metrics *metrics);

/* octo_host_status writes a JSON object that says how the node is; octo_host_metrics a page for
 * Prometheus. */
void octo_host_status(struct octo_host *host, struct octo_buffer *out);
void octo_host_metrics(struct octo_host *host, struct octo_buffer *out);

/* octo_host_disk_text: "unknown", "good", "full", "failed". */
const char *octo_host_disk_text(uint8_t disk);

#endif
