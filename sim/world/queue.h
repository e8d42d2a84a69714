/* The event queue. Private to sim/. */
#ifndef OCTO_SIM_WORLD_QUEUE_H
#define OCTO_SIM_WORLD_QUEUE_H

#include "kernel/kernel.h"

struct octo_world;

/* The numbers take part in the order of simultaneous items, so they must not change. Every number
 * that is not listed belongs to the engine. */
enum octo_item_kind {
    OCTO_ITEM_TIMER = 1,    /* subject = node, token = the generation of its timer */
    OCTO_ITEM_MESSAGE = 2,  /* subject = message slot */
    OCTO_ITEM_DISK = 3,     /* subject = node, token = incarnation << 32 | disk slot */
    OCTO_ITEM_START = 4,    /* subject = node to start, token = its previous incarnation */
    OCTO_ITEM_RESUME = 5,   /* subject = node whose pause ends */
    OCTO_ITEM_CLIENT = 6,   /* The engine handles this timer; subject = client. */
    OCTO_ITEM_SCHEDULE = 9, /* subject = fault window, token = enum schedule_what */
    OCTO_ITEM_FINISH = 10,  /* The world checks whether the current phase is over. */
    OCTO_ITEM_CRASH = 11,   /* subject = node that loses power, token = its incarnation */
    OCTO_ITEM_STEP = 15,    /* subject = scenario step, token = whether it ends */
    OCTO_ITEM_ENGINE = 32,  /* The world will never use this number or a higher one. */
};

struct octo_item {
    octo_time_ns time; /* virtual */
    uint64_t name;     /* from world_at_named; for a deferred item, its sequence number */
    uint64_t token;
    uint32_t subject;
    uint16_t kind; /* an enum octo_item_kind, or a kind of the engine */
    uint16_t put_off;
};

struct octo_queue; /* in the arena, grown by doubling */

/* world_at queues an item for `time`, which is not before now. Items of one instant are ordered by
 * a hash of their identity. queue_identity is the usual identity: the name that was given to
 * world_at_named, or else the subject and the token. */
uint64_t queue_identity(const struct octo_item *item);
void world_at_named(struct octo_world *world, octo_time_ns time, uint32_t kind, uint32_t subject,
                    uint64_t token, uint64_t name);
static inline void world_at(struct octo_world *world, octo_time_ns time, uint32_t kind,
                            uint32_t subject, uint64_t token)
{
    world_at_named(world, time, kind, subject, token, 0);
}
/* world_put_off defers an item to `time`. Deferred items come before all others of that instant, in
 * the order in which they were deferred. */
void world_put_off(struct octo_world *world, octo_time_ns time, const struct octo_item *item);

/* queue_create returns NULL if the arena is full. queue_pop returns false if the queue is empty.
 * queue_tie returns an item's tie-breaker: among items of one instant, the lowest comes first. */
struct octo_queue *queue_create(struct octo_world *world) OCTO_MUST_USE;
bool queue_pop(struct octo_queue *queue, struct octo_item *item);
uint64_t queue_tie(const struct octo_queue *queue, const struct octo_item *item);
uint32_t queue_count(const struct octo_queue *queue);
/* queue_next_time returns when the first item is due, or OCTO_NEVER. queue_remove removes one item
 * with the time, kind and token of `like`, if there is one. */
octo_time_ns queue_next_time(const struct octo_queue *queue);
void queue_remove(struct octo_queue *queue, const struct octo_item *like);

#endif
