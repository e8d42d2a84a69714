/* The fault-free interval, in the middle of a run. All faults are healed, the clients wait, and the
 * cluster is checked once it is idle. Then faults resume as before.
 *
 * This applies the final checks to a cluster that then continues. It finds state that is wrong but
 * has done no harm yet, or that later faults would have hidden. */
#include "sim/workload/clients.h"

#define FAULT_FREE_PPM 125000u /* share of the runs with default settings */

/* Returns true for a run with default settings: every property is checked, and no scenario requires
 * anything to happen. */
static bool usual(const struct octo_world *world)
{
    const struct octo_sim_options *options = &world->options;

    return options->faults != OCTO_SIM_FAULTS_ALL && options->tuning.set == 0 &&
           options->tuning.step_count == 0 && options->tuning.unjudged == 0 &&
           options->crash_cycles == 0;
}

void fault_free_draw(struct octo_world *world)
{
    const struct octo_key key = {.purpose = OCTO_DECIDE_LULL};
    const struct octo_sim_tuning *tuning = &world->options.tuning;
    const bool wanted = tuning_has(tuning, OCTO_TUNE_LULL);
    const uint64_t before = world->options.operations - world->permanent.kept;
    uint64_t bits;

    world->fault_free = (struct octo_fault_free){.drawn = false};
    if (world->options.unbounded || before < 2 ||
        (tuning->unjudged >> OCTO_PROPERTY_LIVENESS & 1) ||
        !world_chance(world, &key, usual(world) ? FAULT_FREE_PPM : 0, wanted, &bits))
        return;
    const uint64_t part =
        wanted ? tuning->values[OCTO_TUNE_LULL] : 250000 + octo_range(octo_mix(bits), 500001);
    world->fault_free.drawn = true;
    const int64_t drawn = (int64_t)octo_max_u64(before * part / 1000000, 1);
    world->fault_free.operations =
        (uint32_t)world_value_in(world, VALUE_OPERATIONS, drawn, 1, (int64_t)before - 1);
}

bool fault_free_due(const struct octo_world *world)
{
    return fault_free_ahead(world) && !world->fault_free.on && world->steps.left == 0 &&
           (clients_ended(world) >= world->fault_free.operations ||
            world->now >= world->swarm.faults_end_ns / 2);
}

void fault_free_begin(struct octo_world *world)
{
    world->fault_free.on = true;
    world_faults_update(world);
    world->fault_free.began = world->now;
    finish_faults_end(world);
    world->fault_free.operations =
        /* This is lower than the drawn number if elapsed time triggered the interval. */
        world->clients->begun;
    schedule_heal(world, UINT32_MAX);
    text_faults_end(world);
}

void fault_free_end(struct octo_world *world)
{
    world->fault_free.on = false;
    world_faults_update(world);
    world->fault_free.over = true;
    world->fault_free.ended = world->now;
    world->engine->clients_continue(world);
}
