/* This steps the wall clock of a node, for the injector. */
#include "sim/programs/faults/faults.h"

#include <inttypes.h>

/* With the steps of a scenario on top of this, no clock gets from 1980 to before 1970. */
#define SUM_MOST_NS ((int64_t)PLAN_TIME_MAX)

const char *clock_obstacle(const struct octo_world *world, const struct fault *fault)
{
    const int64_t sum = world->hosts[fault->node].clock_steps_ns + fault->step_ns;

    return fault_kind_of(fault) == FAULT_KIND_CLOCK_STEP &&
                   (sum > SUM_MOST_NS || sum < -SUM_MOST_NS)
               ? "the clock would be off by more than a year"
               : NULL;
}

void clock_apply(struct octo_world *world, const struct fault *fault)
{
    world->hosts[fault->node].clock_steps_ns += fault->step_ns;
    if (fault_kind_of(fault) != FAULT_KIND_CLOCK_STEP) {
        record_fault(world, fault->kind, fault->node, 0, (uint64_t)fault->step_ns);
        return;
    }
    cluster_count(world, PROGRAMS_CLOCK_STEP);
    census_close(world);
    world->hash = record_chain(
        world->hash, RECORD_FAULT | (uint64_t)fault->node << 32 | PROGRAMS_CLOCK_STEP, world->now);
    world->hash = record_chain(world->hash, (uint64_t)fault->step_ns, 0);
    text_request(world, fault->node, "fault", "%s detail=%" PRIx64,
                 programs_fault_text(PROGRAMS_CLOCK_STEP), (uint64_t)fault->step_ns);
    linux_clocks_look(run_of(world)->model);
}
