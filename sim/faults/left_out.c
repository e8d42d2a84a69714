#include "sim/faults/left_out.h"

#include "sim/world/world.h"

bool world_leaves_out(const struct octo_world *world, enum fault_class which)
{
    const bool crashes = which == FAULT_CLASS_KILL || which == FAULT_CLASS_POWER_LOSS;
    bool leaves = fault_set_has(world->left_out, which);

    for (enum octo_fault kind = 0; leaves && kind < OCTO_FAULT_COUNT; kind++) {
        if (world->faults[kind] < world->options.tuning.required_faults[kind])
            leaves = kind == OCTO_FAULT_MAJORITY_CRASH ? !crashes
                                                       : fault_row_of(kind)->in_class != which;
    }
    return leaves;
}

bool world_leaves_kind_out(const struct octo_world *world, enum octo_fault kind)
{
    return world->left_out != 0 && world_leaves_out(world, fault_row_of(kind)->in_class);
}

bool world_admits(struct octo_world *world, enum fault_class which, bool drawn)
{
    const bool admits = !drawn || !world_leaves_out(world, which);

    (admits ? &world->had : &world->prevented)->of[which] += which != FAULT_CLASS_NONE;
    return admits;
}
