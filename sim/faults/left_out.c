#include "sim/faults/left_out.h"

#include "sim/plan/avoidance.h"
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

/* These kinds would turn a crash on again, because they need one. */
static bool needs_crash(enum octo_fault kind)
{
    return fault_linked_class(kind) == FAULT_CLASS_NONE || kind == OCTO_FAULT_DISK_ROT ||
           kind == OCTO_FAULT_DISK_ROT_DOUBLE || kind == OCTO_FAULT_DISK_UNREADABLE;
}

static struct kind_set kinds_omitted(const struct octo_world *world, fault_set classes)
{
    struct kind_set kinds = {};

    for (enum octo_fault kind = 0; kind < OCTO_FAULT_COUNT && classes != 0; kind++) {
        const fault_set own = fault_set_of(fault_linked_class(kind));
        const fault_set means = !needs_crash(kind) ? 0
                                : own != 0         ? FAULT_SET(KILL)
                                                   : FAULT_SET(KILL) | FAULT_SET(POWER_LOSS);
        if ((classes & (own | means)) != 0 && world->options.tuning.required_faults[kind] == 0)
            kind_set_add(&kinds, kind);
    }
    return kinds;
}

struct kind_set world_kinds_switched(struct octo_world *world, uint8_t detail)
{
    const struct omission *const omission =
        world->plan == nullptr ? world->hooks.omission : nullptr;
    struct kind_set kinds = {};

    if (world->options.host == OCTO_SIM_HOST_PROGRAMS)
        return kinds;
    if (omission != nullptr && detail == PLAN_KINDS_OFF)
        kinds = kinds_omitted(world, omission->classes);
    for (uint32_t i = 0; i < 2 && !world->seeded; i++) {
        const struct octo_key key = {
            .purpose = OCTO_DECIDE_DRAWING, .detail = detail, .identity = {i}};
        uint64_t bits;
        uint8_t fault;
        if (world_planned(world, &key, &bits, &fault) == PLAN_INJECTS)
            kinds.words[i] = bits;
        if (kinds.words[i] != 0)
            world_planned_record(world, &key, kinds.words[i], 0);
    }
    return kinds;
}
