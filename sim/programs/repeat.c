/* A copy of the simulator repeats a run from its start, for linux/threads/loops.c. */
#include "sim/decisions/table.h"
#include "sim/programs/phases/phases.h"
#include "sim/world/sampler.h"

#include <sys/mman.h>

/* Returns the same world at its beginning, or NULL. */
static struct octo_world *world_again(const struct octo_world *original)
{
    const struct octo_plan *const plan = original->plan != NULL ? &original->plan->source : NULL;
    const size_t size =
        octo_world_bytes(&original->options) +
        (plan != NULL ? octo_plan_room(plan->count) + octo_align_up(plan->data_size, 4096) : 0);
    void *const block = mmap(NULL, size, PROT_READ | PROT_WRITE,
                             MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
    struct octo_sim_options options = original->options;
    struct world_hooks hooks = original->hooks;

    options.seed = original->start.own_seed; /* The copy may go on beyond a shared start. */
    if (block == MAP_FAILED)
        return NULL;
    hooks.diagnostics.keep = hooks.diagnostics.history = NULL;
    hooks.diagnostics.output = NULL;
    world_sampler = (struct world_sampler){.due = OCTO_NEVER};
    octo_plan_record(NULL);
    return world_create(block, size, engine_of(&options), plan != NULL ? &plan->options : &options,
                        plan, original->machine, &hooks);
}

void run_repeat(const struct octo_world *original)
{
    struct octo_world *const world = world_again(original);

    if (world == NULL)
        return;
    linux_repeats(run_of(world)->model, run_of(original)->model);
    octo_world_run(world, UINT64_MAX);
    octo_world_destroy(world);
}
