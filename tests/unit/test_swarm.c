/* The swarm configuration of a seed: which faults, how much; and what it promises to the rest of
 * the simulator.
 */
#include <criterion/criterion.h>
#include <criterion/new/assert.h>

#include "sim/octo/replicas.h"

#define KERNEL_FAULTS OCTO_FAULT_CONNECTION_RESET /* The later kinds concern servers. */
#define SEEDS         2000u

static struct octo_world world;
static alignas(64) uint8_t memory[2 * sizeof(struct octo_replicas)];

/* Draws the swarm configuration for world.options. */
static void configure(void)
{
    octo_arena_init(&world.arena, memory, sizeof memory);
    world.engine = &octo_engine_kernel;
    cr_assert(world.engine->configure(&world));
}

static void draw_prepare(uint64_t seed, uint32_t nodes, enum octo_sim_faults faults)
{
    memset(&world, 0, sizeof world);
    world.options = octo_sim_options_default();
    world.options.seed = seed;
    world.options.node_count = nodes;
    world.options.faults = faults;
}

static const struct octo_swarm *draw(uint64_t seed, uint32_t nodes, enum octo_sim_faults faults)
{
    draw_prepare(seed, nodes, faults);
    configure();
    return &world.swarm;
}

static uint32_t kinds_on(const struct octo_swarm *swarm)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < OCTO_FAULT_COUNT; i++)
        count += swarm->on[i];
    return count;
}

Test(swarm, a_fifth_of_the_seeds_has_no_faults)
{
    uint32_t faultless = 0;
    for (uint64_t seed = 1; seed <= SEEDS; seed++)
        faultless += kinds_on(draw(seed, 5, OCTO_SIM_FAULTS_SWARM)) == 0;
    cr_assert(lt(u32, SEEDS * 17 / 100, faultless));
    cr_assert(lt(u32, faultless, SEEDS * 23 / 100));
}

Test(swarm, every_kind_is_on_in_some_seeds_and_off_in_others)
{
    uint32_t on[OCTO_FAULT_COUNT] = {0};
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        const struct octo_swarm *swarm = draw(seed, 7, OCTO_SIM_FAULTS_SWARM);
        for (uint32_t i = 0; i < OCTO_FAULT_COUNT; i++)
            on[i] += swarm->on[i];
    }
    for (uint32_t i = 0; i < KERNEL_FAULTS; i++) {
        cr_assert(lt(u32, SEEDS / 4, on[i]), "%s", octo_fault_text((enum octo_fault)i));
        cr_assert(lt(u32, on[i], SEEDS * 4 / 5), "%s", octo_fault_text((enum octo_fault)i));
    }
}

Test(swarm, equal_seeds_draw_alike_and_others_do_not)
{
    const struct octo_swarm first = *draw(7, 5, OCTO_SIM_FAULTS_SWARM);
    const struct octo_swarm other = *draw(8, 5, OCTO_SIM_FAULTS_SWARM);
    const struct octo_swarm *again = draw(7, 5, OCTO_SIM_FAULTS_SWARM);

    cr_assert(eq(u64, first.latency_base_ns, again->latency_base_ns));
    cr_assert(eq(u64, first.heal_ns, again->heal_ns));
    cr_assert(eq(u32, first.client_count, again->client_count));
    cr_assert(zero(int, memcmp(first.on, again->on, sizeof first.on)));
    cr_assert(ne(u64, first.latency_base_ns, other.latency_base_ns));
}

Test(swarm, none_turns_nothing_on_and_all_turns_everything_on)
{
    cr_assert(zero(u32, kinds_on(draw(3, 5, OCTO_SIM_FAULTS_NONE))));
    cr_assert(eq(u32, kinds_on(draw(3, 7, OCTO_SIM_FAULTS_ALL)), KERNEL_FAULTS));
}

/* Options that name a fault are heeded in seeds that draw none, too. */
Test(swarm, what_is_asked_for_is_on_in_every_mix)
{
    static const enum octo_sim_faults mixes[] = {OCTO_SIM_FAULTS_NONE, OCTO_SIM_FAULTS_SWARM,
                                                 OCTO_SIM_FAULTS_DISK, OCTO_SIM_FAULTS_ALL};

    for (uint64_t seed = 1; seed <= 100; seed++) {
        const struct octo_swarm *swarm = &world.swarm;
        draw_prepare(seed, 3, mixes[seed % 4]);
        world.options.io_error_ppm = 50000;
        world.options.crash_cycles = 2;
        configure();
        cr_assert(swarm->on[OCTO_FAULT_POWER_LOSS]);
        cr_assert(swarm->on[OCTO_FAULT_DISK_SECTOR_TORN]);
        cr_assert(eq(u32, swarm->disk_ppm[OCTO_CHANCE_READ_ERROR], 50000));
        cr_assert(eq(u32, swarm->disk_ppm[OCTO_CHANCE_WRITE_ERROR], 50000));
        cr_assert(eq(u32, swarm->disk_ppm[OCTO_CHANCE_SYNC_ERROR], 50000));
    }
}

Test(swarm, disk_faults_are_those_of_disks_and_crashes)
{
    for (uint64_t seed = 1; seed <= 200; seed++) {
        const struct octo_swarm *swarm = draw(seed, 5, OCTO_SIM_FAULTS_DISK);
        for (uint32_t i = 0; i <= OCTO_FAULT_PARTITION_CLIENTS; i++)
            cr_assert(not(swarm->on[i]), "%s", octo_fault_text((enum octo_fault)i));
        cr_assert(not(swarm->on[OCTO_FAULT_PAUSE]));
        cr_assert(not(swarm->on[OCTO_FAULT_CLOCK_DRIFT]));
        cr_assert(not(swarm->on[OCTO_FAULT_CLIENT_DUPLICATE]));
    }
}

Test(swarm, a_kind_that_is_off_has_no_rate)
{
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        const struct octo_swarm *swarm = draw(seed, 3, OCTO_SIM_FAULTS_SWARM);
        cr_assert(eq(int, swarm->loss_ppm != 0, swarm->on[OCTO_FAULT_MESSAGE_LOST]));
        cr_assert(eq(int, swarm->disk_ppm[OCTO_CHANCE_SYNC_ERROR] != 0,
                     swarm->on[OCTO_FAULT_DISK_SYNC_ERROR]));
        cr_assert(eq(int, swarm->crash_at_io_ppm != 0, swarm->on[OCTO_FAULT_CRASH_AT_IO]));
        cr_assert(eq(int, swarm->client_crash_ppm != 0, swarm->on[OCTO_FAULT_CLIENT_CRASH]));
    }
}

Test(swarm, small_clusters_suffer_only_what_is_possible)
{
    for (uint64_t seed = 1; seed <= 200; seed++) {
        const struct octo_swarm *one = draw(seed, 1, OCTO_SIM_FAULTS_SWARM);
        cr_assert(not(one->on[OCTO_FAULT_PARTITION_SYMMETRIC]));
        cr_assert(not(one->on[OCTO_FAULT_MESSAGE_CORRUPTED]));
        const struct octo_swarm *two = draw(seed, 2, OCTO_SIM_FAULTS_SWARM);
        cr_assert(not(two->on[OCTO_FAULT_MAJORITY_CRASH]));
        cr_assert(not(two->on[OCTO_FAULT_PARTITION_BRIDGE]));
    }
}

/* Every shape cuts something, and nothing that is not there. */
Test(shapes, cut_links_of_the_cluster_only)
{
    for (uint32_t nodes = 3; nodes <= OCTO_SIM_NODES_MAX; nodes++) {
        world.options.node_count = nodes;
        for (uint32_t shape = OCTO_FAULT_PARTITION_SYMMETRIC; shape <= OCTO_FAULT_PARTITION_CLIENTS;
             shape++) {
            for (uint64_t i = 0; i < 200; i++) {
                uint16_t links[OCTO_SIM_NODES_MAX + 1];
                shape_links(&world, (enum octo_fault)shape, octo_mix(i + 1), i % 2 ? 2 : 0, 0,
                            links);
                uint32_t cut = 0;
                for (uint32_t a = 0; a <= OCTO_SIM_NODES_MAX; a++) {
                    cr_assert(eq(int, links[a] >> (nodes + 1), 0));
                    cr_assert(eq(int, links[a] >> a & 1, 0));
                    cr_assert(a <= nodes || links[a] == 0);
                    cut += links[a] != 0;
                }
                cr_assert(lt(u32, 0, cut));
            }
        }
    }
}

/* A bridge leaves every node of a ring, or the middle one, in touch with a majority. */
Test(shapes, a_bridge_leaves_a_majority_in_sight)
{
    for (uint32_t nodes = 3; nodes <= OCTO_SIM_NODES_MAX; nodes++) {
        world.options.node_count = nodes;
        for (uint64_t i = 0; i < 100; i++) {
            uint16_t links[OCTO_SIM_NODES_MAX + 1];
            shape_links(&world, OCTO_FAULT_PARTITION_BRIDGE, octo_mix(i + 1), 0, 0, links);
            uint32_t best = 0;
            for (uint32_t a = 1; a <= nodes; a++) {
                uint32_t seen = 0;
                for (uint32_t b = 1; b <= nodes; b++)
                    seen += (links[a] >> b & 1) == 0;
                best = seen > best ? seen : best;
            }
            cr_assert(lt(u32, nodes, 2 * best));
        }
    }
}
