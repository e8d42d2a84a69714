/* These are timers for engines that set `timer_kind` in their table. This is private to sim/. */
#ifndef OCTO_SIM_WORLD_TIMER_H
#define OCTO_SIM_WORLD_TIMER_H

#include "sim/world/world.h"

/* A timer is a member of its owner's state, and stays at its address for the rest of the run. */
struct timer {
    void (*fire)(struct octo_world *world, void *context);
    void *context;
    uint64_t name;       /* This stable number orders timers that fire at the same time. */
    octo_time_ns due;    /* OCTO_NEVER if the timer is not set */
    octo_time_ns queued; /* The queue has an item for this time, which is not later than `due`. */
};

void timer_init(struct timer *timer, void (*fire)(struct octo_world *world, void *context),
                void *context, uint64_t name);
/* timer_set replaces the virtual time at which the timer fires once. OCTO_NEVER cancels it. */
void timer_set(struct octo_world *world, struct timer *timer, octo_time_ns due);

/* timer_item handles an item of the engine's `timer_kind`. */
void timer_item(struct octo_world *world, const struct octo_item *item);

#endif
