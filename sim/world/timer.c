/* Timers. Each timer has only one valid item in the queue. An earlier time replaces that item. A
 * later time takes effect when the item fires, which keeps timeouts that never expire out of the
 * queue. */
#include "sim/world/timer.h"

void timer_init(struct timer *timer, void (*fire)(struct octo_world *world, void *context),
                void *context, uint64_t name)
{
    *timer = (struct timer){fire, context, name, OCTO_NEVER, OCTO_NEVER};
}

void timer_set(struct octo_world *world, struct timer *timer, octo_time_ns due)
{
    timer->due = octo_max_u64(due, world->now);
    if (timer->due >= timer->queued)
        return;
    timer->queued = timer->due;
    world_at_named(world, timer->due, world->engine->timer_kind, 0,
                   (uint64_t)((uint8_t *)timer - (uint8_t *)world), timer->name);
}

void timer_item(struct octo_world *world, const struct octo_item *item)
{
    struct timer *const timer = (struct timer *)(void *)((uint8_t *)world + item->token);

    if (item->time != timer->queued)
        return;
    timer->queued = OCTO_NEVER;
    if (timer->due > world->now) {
        timer_set(world, timer, timer->due);
        return;
    }
    timer->due = OCTO_NEVER;
    timer->fire(world, timer->context);
}
