/* A world for the policies of programs. It has no process: only times, counts and downtimes. */
#ifndef OCTO_TESTS_POLICIES_RIG_H
#define OCTO_TESTS_POLICIES_RIG_H

#include "sim/programs/faults/policies.h"
#include "sim/scenario/programs.h"

#include <criterion/criterion.h>
#include <stdio.h>

#define SEEDS   200u
#define FROM_NS (2 * OCTO_SECOND)
#define TO_NS   (20 * OCTO_SECOND)
#define LEADER  2u

static struct octo_world world;
static struct policies policies;
static struct programs_cluster scenario;
static struct cluster_run cluster;
static struct {
    octo_time_ns down_until[OCTO_SIM_NODES_MAX + 1], paused_until[OCTO_SIM_NODES_MAX + 1];
    uint32_t count, upgraded;
    struct fault faults[512];
    octo_time_ns times[512];
} seen;

static octo_node_id leader(const struct octo_world *asked)
{
    return asked->options.node_count >= LEADER ? LEADER : 0;
}

static void begin(uint64_t seed, uint32_t nodes, enum octo_fault kind, struct strategy strategy)
{
    static const struct world_engine engine = {.leader = leader};

    world = (struct octo_world){.engine = &engine,
                                .options = {.seed = seed, .node_count = nodes},
                                .now = FROM_NS,
                                .faults_until = TO_NS,
                                .swarm = {.window_ns = OCTO_SECOND,
                                          .down_ns = 30 * OCTO_SECOND,
                                          .cut_ns = 8 * OCTO_SECOND,
                                          .pause_ns = 30 * OCTO_SECOND,
                                          .crash_count = 1,
                                          .faults_from_ns = FROM_NS,
                                          .faults_to_ns = TO_NS,
                                          .faults_end_ns = TO_NS}};
    world.options.tuning.engine_values[PROGRAMS_RULES] = PROGRAMS_NEWEST_RULES - 1;
    world.swarm.on[kind] = true;
    policies = (struct policies){
        .decider = &world, .aims = true, .strategy = strategy, .selected_ppm = 1000000};
    memset(&seen, 0, sizeof seen);
}

static struct run_view view_now(void)
{
    struct run_view view = {.world = &world,
                            .scenario = &scenario,
                            .cluster = &cluster,
                            .serves = true,
                            .upgraded = seen.upgraded};

    memcpy(view.on, world.swarm.on, sizeof view.on);
    for (octo_node_id id = 1; id <= world.options.node_count; id++) {
        view.up |= (uint32_t)(world.now >= seen.down_until[id]) << id;
        view.awake |= view.up & (uint32_t)(world.now >= seen.paused_until[id]) << id;
    }
    view.serving = roles_in_service(&world);
    view.erasable = view.action_targets[0] = view.terminable = view.changeable = view.awake;
    return view;
}

static void wake(uint32_t slot)
{
    static struct octo_world before;
    struct proposals out;

    cr_assert_geq(policies.intents[slot].at_ns, world.now);
    world.now = policies.intents[slot].at_ns;
    const struct run_view view = view_now();
    memcpy(&before, &world, sizeof world);
    policies_wake(&policies, &view, slot, &out);
    cr_assert(memcmp((const char *)&before, (const char *)&world, sizeof world) == 0,
              "a policy only proposes");
    world.faults[OCTO_FAULT_MAJORITY_CRASH] += out.count > 0 && out.faults[0].majority;
    for (const struct fault *fault = out.faults; fault < out.faults + out.count; fault++) {
        cr_assert((fault->length_ns > 0 || fault->action == OCTO_SIM_RUN) && world.now < TO_NS);
        /* SLOT_LOAD prolongs an outage. */
        cr_assert(fault->action == OCTO_SIM_CUT || fault->action == OCTO_SIM_NETWORK ||
                  (view.up >> fault->node & 1) != 0 || slot == SLOT_LOAD);
        if (fault->kind != OCTO_FAULT_COUNT)
            world.faults[fault->kind]++;
        if (family_of(fault->kind) == TARGET_CRASH)
            seen.down_until[fault->node] = world.now + fault->length_ns;
        if (fault->kind == OCTO_FAULT_PAUSE)
            seen.paused_until[fault->node] = world.now + fault->length_ns;
        seen.upgraded |= (uint32_t)(fault->action == OCTO_SIM_UPGRADE) << fault->node;
        seen.times[seen.count] = world.now;
        seen.faults[seen.count++] = *fault;
        policies_follow(&policies, &view, fault);
    }
}

static void advance(octo_time_ns until)
{
    for (;;) {
        uint32_t first = 0; /* Less 1, a time of 0 is the latest. */
        for (uint32_t slot = 1; slot < SLOT_COUNT; slot++)
            first =
                policies.intents[slot].at_ns - 1 < policies.intents[first].at_ns - 1 ? slot : first;
        if (policies.intents[first].at_ns - 1 >= until)
            break;
        wake(first);
    }
    world.now = until;
}

#endif
