/* The fault-free interval: faults pause half way, the cluster comes to rest and is judged, and then
 * they go on. */
#include <criterion/criterion.h>
#include <sys/mman.h>

#include "sim/octo/kernel/engine.h"

#define SEEDS 12u

/* voters: at first; 0: members stay. */
static struct octo_world *world_make(uint64_t seed, uint32_t voters)
{
    struct octo_sim_options options = octo_sim_options_default();

    options.seed = seed;
    options.operations = 200;
    options.tuning.set = 1ull << OCTO_TUNE_LULL;
    options.tuning.values[OCTO_TUNE_LULL] = 400000;
    options.tuning.set |= (uint64_t)(voters != 0) << OCTO_TUNE_VOTERS;
    options.tuning.values[OCTO_TUNE_VOTERS] = voters;
    const size_t size = octo_world_bytes(&options);
    void *const block = mmap(NULL, size, PROT_READ | PROT_WRITE,
                             MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
    cr_assert_neq(block, MAP_FAILED);
    struct octo_world *const world = octo_world_create(block, size, &options, &octo_machine_kv);
    cr_assert_not_null(world);
    return world;
}

static uint64_t faults_of(const struct octo_world *world)
{
    uint64_t faults = 0;

    for (uint32_t i = 0; i < OCTO_FAULT_COUNT; i++)
        faults += world->faults[i];
    return faults;
}

static bool run_to_fault_free(struct octo_world *world)
{
    while (!world->fault_free.on && octo_world_step(world)) {
    }
    return world->fault_free.on;
}

Test(fault_free, no_fault_or_operation_begins_in_it_and_the_run_resumes_after_it)
{
    uint64_t later = 0;

    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        struct octo_world *const world = world_make(seed, 0);
        cr_assert(run_to_fault_free(world), "seed %u", (unsigned)seed);
        const uint64_t faults = faults_of(world);
        const uint32_t begun = world->clients->begun;
        cr_assert_leq(begun, 80);
        while (world->fault_free.on && octo_world_step(world)) {
        }
        cr_assert(world->fault_free.over, "seed %u", (unsigned)seed);
        cr_assert_eq(faults_of(world), faults, "seed %u", (unsigned)seed);
        cr_assert_eq(world->clients->begun, begun);
        cr_assert_eq(clients_ended(world), begun);
        octo_world_run(world, UINT64_MAX);
        cr_assert_eq(octo_oracles_verdict(replicas_of(world)->oracles)->property,
                     OCTO_PROPERTY_NONE, "seed %u: %s", (unsigned)seed,
                     octo_oracles_verdict(replicas_of(world)->oracles)->why);
        cr_assert_eq(clients_ended(world), 200);
        later += faults_of(world) - faults;
    }
    cr_assert_gt(later, 0);
}

/* Nobody has time to come to rest: who is not there yet has failed, long before the end. */
Test(fault_free, a_cluster_that_does_not_come_to_rest_is_broken_there)
{
    uint32_t broken = 0;

    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        struct octo_world *const world = world_make(seed, 0);
        cr_assert(run_to_fault_free(world));
        world->swarm.heal_ns = 0;
        while (world->fault_free.on && octo_world_step(world)) {
        }
        if (world->fault_free.over)
            continue;
        broken++;
        cr_assert_eq(octo_oracles_verdict(replicas_of(world)->oracles)->property,
                     OCTO_PROPERTY_LIVENESS);
    }
    cr_assert_gt(broken, 0);
}

Test(fault_free, members_change_behind_it)
{
    uint64_t later = 0;

    for (uint64_t seed = 1; seed <= 4 * SEEDS; seed++) {
        struct octo_world *const world = world_make(seed, 3);
        cr_assert(run_to_fault_free(world));
        while (world->fault_free.on && octo_world_step(world)) {
        }
        if (world->now - world->fault_free.began <= kernel_of(world)->churn_ns)
            continue; /* no change need have been due in it */
        struct octo_members first, last;
        octo_node_members(replicas_of(world)->nodes[host_leader(world)].node, &first);
        octo_world_run(world, UINT64_MAX);
        octo_node_members(replicas_of(world)->nodes[host_leader(world)].node, &last);
        later += last.index > first.index;
    }
    cr_assert_gt(later, 0);
}
