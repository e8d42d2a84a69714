/* How a timed farm shares its time among scenarios. */
#include "sim/farm/run/schedule.h"

#include <criterion/criterion.h>

#define RUNS 100u

enum { COMMON, RARE };

static_assert(RUNS < OCTO_MARK_COUNT, "each run can have a probe of its own");

/* Returns how many of RUNS equally long runs go to the scenario that always hits a new probe. */
static uint32_t rare_runs(bool named)
{
    static struct farm_arguments arguments;
    static struct farm_schedule schedule;
    static struct farm_result result;
    struct farm_store store;
    uint32_t count = 0;

    arguments = (struct farm_arguments){.scenarios = {{.name = "common"}, {.name = "rare"}},
                                        .given = {named ? "common" : NULL, named ? "rare" : NULL},
                                        .scenario_count = 2,
                                        .first = 1,
                                        .for_ns = OCTO_SECOND,
                                        .shard = 1,
                                        .shards = 1,
                                        .budget_ns = OCTO_SECOND};
    cr_assert(farm_store_create(&store, &arguments, &octo_machine_kv));
    farm_schedule_init(&schedule, &arguments, &store);
    for (uint32_t run = 1; run <= RUNS; run++) {
        result = (struct farm_result){.ending = FARM_OK, .outcome = {.wall_ns = OCTO_MS}};
        cr_assert(farm_schedule_next(&schedule, 0, &result.task));
        result.outcome.sim.marks[result.task.scenario == RARE ? run : 0] = 1;
        count += result.task.scenario == RARE;
        farm_schedule_done(&schedule, &result);
    }
    cr_assert(farm_store_close(&store));
    return count;
}

Test(farm_schedule, a_scenario_that_hits_rare_probes_gets_up_to_four_times_the_time)
{
    const uint32_t count = rare_runs(false);

    cr_assert(count >= 3 * (RUNS - count) && count <= 4 * (RUNS - count), "%u runs", count);
}

Test(farm_schedule, named_scenarios_get_equal_shares)
{
    cr_assert_eq(rare_runs(true), RUNS / 2);
}
