/* The families of the schedule that an engine injects itself: the actions of its operator,
 * upgrades, and faults of its clients. Their decisions are never lines of a plan; what they inject
 * is. */
#include "sim/faults/schedule.h"

/* Few faults would hit a short action by chance, so many actions begin just before one. */
#define NEAR_PPM 500000u
#define NEAR_NS  (400 * OCTO_MS)

static const struct {
    enum octo_decision purpose;
    enum schedule_what what;
} families[OPERATOR_FAMILIES] = {
    {OCTO_DECIDE_ACTION, WHAT_ACTION},
    {OCTO_DECIDE_RELEASE, WHAT_RELEASE},
    {OCTO_DECIDE_CLIENT_FAULT, WHAT_CLIENT_FAULT},
};

static bool is_drawn(const struct octo_world *world, uint32_t family)
{
    return world->engine->cluster != NULL &&
           world->engine->cluster->draws(world, families[family].purpose);
}

bool operator_draws(const struct octo_world *world)
{
    bool draws = false;

    for (uint32_t i = 0; i < OPERATOR_FAMILIES; i++)
        draws |= is_drawn(world, i);
    return draws;
}

void operator_window(struct octo_world *world, octo_time_ns fault_ns)
{
    struct octo_schedule *const schedule = &world->schedule;

    for (uint32_t i = 0; i < OPERATOR_FAMILIES && !world_faults_off(world); i++) {
        const struct octo_key key = {.purpose = (uint8_t)families[i].purpose,
                                     .identity = {schedule->window}};
        uint8_t fault;
        if (!is_drawn(world, i) ||
            world_planned(world, &key, &schedule->operated[i], &fault) == PLAN_NOTHING)
            continue;
        const uint64_t near = schedule_part(schedule->operated[i], PART_NEAR);
        octo_time_ns offset = schedule_offset(world, schedule->operated[i]);
        if (fault_ns != 0 && families[i].what != WHAT_CLIENT_FAULT && octo_strikes(near, NEAR_PPM))
            offset = fault_ns - 1 -
                     (octo_range(octo_mix(near), octo_min_u64(fault_ns, NEAR_NS)) >> near % 4);
        world_at(world, world->now + offset, OCTO_ITEM_SCHEDULE, schedule->window,
                 families[i].what);
    }
}

void operator_inject_drawn(struct octo_world *world, enum schedule_what what)
{
    const uint32_t family = what - WHAT_ACTION;

    octo_assert(family < OPERATOR_FAMILIES);
    world->engine->cluster->draw(world, families[family].purpose, world->schedule.operated[family]);
}
