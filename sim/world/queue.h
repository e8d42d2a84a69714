/* What is due when. Private to sim/. */
#ifndef OCTO_SIM_WORLD_QUEUE_H
#define OCTO_SIM_WORLD_QUEUE_H

#include "kernel/kernel.h"

struct octo_world;

enum octo_item_kind {
    OCTO_ITEM_TIMER = 1,     /* a node's deadline; subject = node, token = its timer generation */
    OCTO_ITEM_MESSAGE = 2,   /* subject = message slot */
    OCTO_ITEM_DISK = 3,      /* subject = node, token = incarnation << 32 | disk slot */
    OCTO_ITEM_START = 4,     /* subject = node: boot it, token = incarnation it follows */
    OCTO_ITEM_RESUME = 5,    /* subject = node: end of a pause */
    OCTO_ITEM_CLIENT = 6,    /* subject = client: think time over or timeout, token = generation */
    OCTO_ITEM_REQUEST = 7,   /* a client's request arrives; subject = request slot */
    OCTO_ITEM_REPLY = 8,     /* a node's answer arrives; subject = reply slot */
    OCTO_ITEM_SCHEDULE = 9,  /* subject = fault window number, token = what */
    OCTO_ITEM_FINISH = 10,   /* quiet tail: look whether all is well */
    OCTO_ITEM_CRASH = 11,    /* subject = node: it loses power, token = its incarnation */
    OCTO_ITEM_STREAM = 12,   /* subject = 2 * connection + end whose bytes arrive, token = its
                                generation */
    OCTO_ITEM_ENDPOINT = 13, /* a transport's deadline; subject = node, token = its generation */
    OCTO_ITEM_ROOM = 14,     /* subject = node: it is restarted, to have more room */
    OCTO_ITEM_STEP = 15,     /* subject = number of a scenario's step, token = it ends */
    OCTO_ITEM_SHIP_JOB = 17, /* subject = node; token = incarnation << 40 | job << 8 | place */
    OCTO_ITEM_SHIP_TIMER = 18, /* subject = node, token = its generation; 0: cargo token begins */
    OCTO_ITEM_LEAD =
        20, /* somebody wants another leader; subject = how often, token = what is asked */
    OCTO_ITEM_CHURN = 21, /* token = number of the change of members that is due */
    OCTO_ITEM_RPC = 19,   /* subject = node whose program asks others; token = its generation */
};

struct octo_item {
    octo_time_ns time; /* virtual */
    uint64_t name;     /* world_at_named; of what is put off, its number */
    uint64_t token;
    uint32_t subject;
    uint16_t kind; /* enum octo_item_kind */
    uint16_t put_off;
};

struct octo_queue; /* in the arena, grown by doubling */

/* world_at schedules; time is at least now. MESSAGE, REQUEST and REPLY are told apart by
 * their keys (subject is but a slot), TIMER by subject, DISK and STREAM by the name
 * that world_at_named is given, the others by subject and token. */
void world_at_named(struct octo_world *world, octo_time_ns time, enum octo_item_kind kind,
                    uint32_t subject, uint64_t token, uint64_t name);
static inline void world_at(struct octo_world *world, octo_time_ns time, enum octo_item_kind kind,
                            uint32_t subject, uint64_t token)
{
    world_at_named(world, time, kind, subject, token, 0);
}
/* world_put_off schedules an item anew for `time`: before all others of that instant, and what was
 * put off first comes first. */
void world_put_off(struct octo_world *world, octo_time_ns time, const struct octo_item *item);

/* queue_create: NULL if the arena is full. queue_pop: false if the queue is empty. queue_tie: of
 * items at one instant, the one with the lowest comes first. */
struct octo_queue *queue_create(struct octo_world *world) OCTO_MUST_USE;
bool queue_pop(struct octo_queue *queue, struct octo_item *item);
uint64_t queue_tie(const struct octo_queue *queue, const struct octo_item *item);
uint32_t queue_count(const struct octo_queue *queue);

#endif
