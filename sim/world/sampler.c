#include "sim/world/sampler.h"

_Thread_local struct world_sampler world_sampler = {.due = OCTO_NEVER};

void world_run_sampled(struct octo_world *world, const struct world_sampler *sampler)
{
    world_sampler = *sampler;
    octo_world_run(world, UINT64_MAX);
    world_sampler = (struct world_sampler){.due = OCTO_NEVER};
}
