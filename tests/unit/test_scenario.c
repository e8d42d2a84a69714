/* Scenarios: the built-in ones load, names are unambiguous, and a swarm configuration does what a
 * tuning says.
 */
#include <assert.h>

#include <criterion/criterion.h>
#include <criterion/new/assert.h>

#include "sim/scenario.h"
#include "sim/octo/replicas.h"

static struct octo_world world;
static alignas(64) uint8_t memory[2 * sizeof(struct octo_replicas)];

/* Draws the swarm configuration for world.options. */
static void configure(void)
{
    octo_arena_init(&world.arena, memory, sizeof memory);
    world.engine = &octo_engine_kernel;
    cr_assert(world.engine->configure(&world));
}

static const struct octo_swarm *draw(uint64_t seed, const struct octo_sim_tuning *tuning,
                                     enum octo_sim_faults faults)
{
    memset(&world, 0, sizeof world);
    world.options = octo_sim_options_default();
    world.options.seed = seed;
    world.options.faults = faults;
    world.options.tuning = *tuning;
    configure();
    return &world.swarm;
}

Test(scenario, every_built_in_one_loads_by_number_and_by_name)
{
    char error[OCTO_SCENARIO_ERROR_BYTES] = "";
    struct octo_scenario before = {0};

    cr_assert(gt(u32, octo_scenario_count(), 40));
    for (uint32_t i = 0; i < octo_scenario_count(); i++) {
        struct octo_scenario scenario;
        struct octo_scenario same;
        octo_scenario_at(i, &scenario);
        cr_assert(octo_scenario_load(scenario.name, &same, error), "%s", error);
        cr_assert(eq(u64, scenario.options.tuning.set, same.options.tuning.set));
        cr_assert(zero(int, memcmp(scenario.options.tuning.values, same.options.tuning.values,
                                   sizeof same.options.tuning.values)));
        cr_assert(zero(int, memcmp(scenario.options.tuning.rates_ppm, same.options.tuning.rates_ppm,
                                   sizeof same.options.tuning.rates_ppm)));
        cr_assert(lt(int, strcmp(before.name, scenario.name), 0), "%s", scenario.name);
        cr_assert(octo_world_bytes(&scenario.options) > 0, "%s", scenario.name);
        before = scenario;
    }
}

/* `require` names faults and marks alike. */
Test(scenario, no_fault_is_called_as_a_probe)
{
    for (uint32_t i = 0; i < OCTO_FAULT_COUNT; i++) {
        for (uint32_t k = 0; k < OCTO_MARK_COUNT; k++)
            cr_assert_str_neq(octo_fault_text((enum octo_fault)i),
                              octo_mark_text((enum octo_mark)k));
    }
    static_assert(OCTO_TUNE_COUNT <= 64, "a bit each");
}

Test(scenario, distance_counts_letters)
{
    static const struct {
        const char *a, *b;
        uint32_t distance;
    } cases[] = {{"", "", 0},         {"a", "", 1},       {"", "abc", 3},
                 {"kill", "kill", 0}, {"kil", "kill", 1}, {"scheduel", "schedule", 2},
                 {"abc", "xyz", 3}};

    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++)
        cr_assert(eq(u32, octo_scenario_distance(cases[i].a, cases[i].b), cases[i].distance));
}

Test(scenario, a_tuning_beyond_its_limits_makes_no_world)
{
    struct octo_sim_options options = octo_sim_options_default();

    options.tuning.set = 1ull << OCTO_TUNE_CLIENTS;
    cr_assert(eq(u64, octo_world_bytes(&options), 0));
    options.tuning.values[OCTO_TUNE_CLIENTS] = 201;
    cr_assert(eq(u64, octo_world_bytes(&options), 0));
    options.tuning.values[OCTO_TUNE_CLIENTS] = 200;
    cr_assert(gt(u64, octo_world_bytes(&options), 0));
    options.tuning.rates_ppm[OCTO_FAULT_CLOCK_DRIFT] = OCTO_SIM_DRIFT_MAX_PPM + 1;
    cr_assert(eq(u64, octo_world_bytes(&options), 0));
}

Test(scenario, kinds_and_rates_go_over_every_mix)
{
    struct octo_sim_tuning tuning = {0};

    tuning.kinds[OCTO_FAULT_KILL] = OCTO_SIM_KIND_OFF;
    tuning.kinds[OCTO_FAULT_DISK_FULL] = OCTO_SIM_KIND_ON;
    tuning.kinds[OCTO_FAULT_MESSAGE_LOST] = OCTO_SIM_KIND_ON;
    tuning.rates_ppm[OCTO_FAULT_MESSAGE_LOST] = 123456;
    for (uint64_t seed = 1; seed <= 400; seed++) {
        const struct octo_swarm *swarm = draw(seed, &tuning, (enum octo_sim_faults)(seed % 4));
        cr_assert(not(swarm->on[OCTO_FAULT_KILL]));
        cr_assert(swarm->on[OCTO_FAULT_DISK_FULL]);
        cr_assert(eq(u32, swarm->loss_ppm, 123456));
    }
}

Test(scenario, numbers_go_over_what_is_drawn)
{
    struct octo_sim_tuning tuning = {
        .set = 1ull << OCTO_TUNE_WINDOW | 1ull << OCTO_TUNE_CLIENTS | 1ull << OCTO_TUNE_JITTER |
               1ull << OCTO_TUNE_SNAPSHOT_ENTRIES | 1ull << OCTO_TUNE_DURATION,
        .crash_target = OCTO_SIM_TARGET_SAME,
    };
    uint32_t victims = 0;

    tuning.values[OCTO_TUNE_WINDOW] = 777 * OCTO_MS;
    tuning.values[OCTO_TUNE_CLIENTS] = 13;
    tuning.values[OCTO_TUNE_SNAPSHOT_ENTRIES] = 33;
    tuning.values[OCTO_TUNE_DURATION] = 7 * OCTO_SECOND;
    for (uint64_t seed = 1; seed <= 400; seed++) {
        const struct octo_swarm *swarm = draw(seed, &tuning, (enum octo_sim_faults)(seed % 4));
        cr_assert(eq(u64, swarm->window_ns, 777 * OCTO_MS));
        cr_assert(eq(u32, swarm->client_count, 13));
        cr_assert(eq(u64, swarm->latency_jitter_ns, 0));
        cr_assert(eq(u64, swarm->faults_end_ns, 18 * OCTO_SECOND));
        cr_assert(eq(u32, replicas_of(&world)->config.snapshot_entries, 33));
        victims |= 1u << swarm->victim;
    }
    cr_assert(eq(u32, victims, 0x3e), "every node is some seed's victim");
}

/* This program has none, as one for a user's machine may have none. */
Test(scenario, without_a_transport_its_scenario_is_refused_by_name)
{
    char error[OCTO_SCENARIO_ERROR_BYTES] = "";
    struct octo_scenario scenario;

    cr_assert(not(octo_scenario_load("transport", &scenario, error)));
    cr_assert(ne(ptr, strstr(error, "built without a"), NULL), "%s", error);
    for (uint32_t i = 0; i < octo_scenario_count(); i++) {
        octo_scenario_at(i, &scenario);
        cr_assert(ne(str, scenario.name, "transport"));
    }
}
