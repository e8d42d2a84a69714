/* A sampler looks at a running world at intervals of virtual time. Like a watcher, it lives outside
 * the world and does not affect the run. This is private to sim/. */
#ifndef OCTO_SIM_WORLD_SAMPLER_H
#define OCTO_SIM_WORLD_SAMPLER_H

#include "sim/sim.h"

struct world_sampler {
    /* `sample` is called before the clock advances to a time `next` that is not before `due`. It
     * returns the new value of `due`. */
    octo_time_ns (*sample)(void *context, const struct octo_world *world, octo_time_ns next);
    void *context;
    octo_time_ns due;
};

extern _Thread_local struct world_sampler world_sampler;

/* world_run_sampled runs a world to its end, with a sampler. */
void world_run_sampled(struct octo_world *world, const struct world_sampler *sampler);

static inline void sampler_advance(const struct octo_world *world, octo_time_ns next)
{
    if (next >= world_sampler.due && world_sampler.sample != NULL)
        world_sampler.due = world_sampler.sample(world_sampler.context, world, next);
}

#endif
