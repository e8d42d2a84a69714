#include "sim/world/inspector.h"

#include "sim/faults/doubts.h"
#include "sim/world/world.h"

const struct inspector *programs_inspector;

bool until_run(struct octo_world *world, struct until *until)
{
    if (world->options.host == OCTO_SIM_HOST_PROGRAMS)
        return programs_inspector->run(world, until);
    octo_assert(until->kind != UNTIL_TRIGGER);
    if (until->kind != UNTIL_TIME) {
        octo_world_run(world, until->kind == UNTIL_EVENT ? until->value : UINT64_MAX);
    } else {
        while (queue_next_time(world->queue) <= until->value && octo_world_step(world)) {
        }
        world->now = world->over ? world->now : until->value;
    }
    struct octo_verdict verdict = *world->engine->checks->verdict(world);
    doubts_verdict(world, &verdict);
    return !world->over || until->kind == UNTIL_END || verdict.undecided ||
           verdict.property != OCTO_PROPERTY_NONE;
}
