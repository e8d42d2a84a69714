/* The kernel engine runs bare kernels, and plays the part of their servers and clients. This is
 * private to sim/octo/kernel/. */
#ifndef OCTO_SIM_OCTO_KERNEL_ENGINE_H
#define OCTO_SIM_OCTO_KERNEL_ENGINE_H

#include "sim/octo/kernel/clients.h"
#include "sim/octo/replicas.h"

/* These are its kinds of queue item. The numbers must not change; see enum octo_item_kind. */
enum kernel_item_kind {
    OCTO_ITEM_REQUEST = 7,     /* subject = the slot of a request that arrives */
    OCTO_ITEM_REPLY = 8,       /* subject = the slot of a reply that arrives */
    OCTO_ITEM_STREAM = 12,     /* a timer of the byte streams */
    OCTO_ITEM_ENDPOINT = 13,   /* subject = node whose transport is due, token = generation */
    OCTO_ITEM_CAPACITY = 14,   /* subject = node that restarts with more capacity */
    OCTO_ITEM_SHIP_JOB = 17,   /* subject = node, token = incarnation << 40 | job << 8 | place */
    OCTO_ITEM_SHIP_TIMER = 18, /* subject = node and token = generation, or 0 and a new cargo */
    OCTO_ITEM_RPC = 19,        /* subject = node that sends requests, token = generation */
    OCTO_ITEM_LEAD = 20,       /* subject = count, token = LEAD_TRANSFERS or LEAD_CAMPAIGNS */
    OCTO_ITEM_MEMBERSHIP = 21, /* token = the number of a membership change */
    OCTO_ITEM_RECEIVING = 22,  /* subject = receiver on a slow link, token = sender */
};

struct kernel_host {
    void *block; /* the kernel's memory */
    size_t block_bytes;
    bool full_capacity;     /* The kernel was started with its final capacity. */
    octo_time_ns turn_ends; /* A batching kernel gets its next TIMER at this virtual time. */
    octo_time_ns deadline;  /* The kernel has asked for a TIMER at this time of its clock. */
    uint32_t receiving;     /* OCTO_ITEM_RECEIVING is queued for these senders. */
    uint32_t disk_pending;  /* number of the kernel's disk operations in flight */
};

/* The member on this host is being replaced, unless `host` is 0 (repair.c). */
struct repair {
    octo_node_id host, former;
    bool votes;
};

struct kernel_engine {
    struct kernel_host hosts[OCTO_SIM_NODES_MAX + 1];
    struct client_packets packets;
    struct octo_streams *streams;   /* NULL if messages travel as datagrams */
    struct octo_shipping *shipping; /* NULL if nodes ship no bulk data */
    struct octo_world_rpc *rpc;     /* NULL if nodes send each other no requests */
    octo_time_ns churn_ns;          /* interval between membership changes */
    struct repair repair;
};

static inline struct kernel_engine *kernel_of(const struct octo_world *world)
{
    return replicas_of(world)->kernel;
}

/* kernel_step sets the times of the event, steps a running kernel and executes its effects. */
void kernel_step(struct octo_world *world, octo_node_id id, struct octo_event *event);

/* In each of the following parts, _begin queues the first item and _item handles one. */

/* membership.c */
void membership_begin(struct octo_world *world);
void membership_item(struct octo_world *world, uint64_t turn);

/* leadership.c. leadership_follower_reads returns true if the client reads at a fixed node. */
void leadership_begin(struct octo_world *world);
void leadership_item(struct octo_world *world, uint32_t number, uint64_t what);
bool leadership_follower_reads(const struct octo_world *world, uint32_t client);

/* capacity.c. capacity_config returns the configuration with which a node starts now.
 * capacity_rises returns true if the limits in force are about to rise. capacity_raise restarts a
 * formatted node, and returns true, if it would then have more capacity. */
void capacity_begin(struct octo_world *world);
void capacity_item(struct octo_world *world, octo_node_id id);
struct octo_config capacity_config(const struct octo_world *world, octo_node_id id);
bool capacity_reduced(const struct octo_world *world, const struct octo_config *config);
bool capacity_rises(const struct octo_world *world);
bool capacity_raise(struct octo_world *world, octo_node_id id);

/* halts_follow ends the process of a kernel that has halted, and may schedule its restart. */
void halts_follow(struct octo_world *world, octo_node_id id, enum octo_err reason);

/* repair_begin enables membership changes if the strict phase may have to replace a member. */
void repair_begin(struct octo_world *world);

#endif
