/* The policy of `clock-step`: the wall clock of one node, or of all, jumps by minutes to days.
 * A step comes at a random time, or while a node is down or paused. */
#include "sim/programs/faults/policies.h"

#include <stdio.h>

#define STEP_LEAST_NS (180 * OCTO_SECOND)
#define STEP_MOST_NS  (4 * 86400 * OCTO_SECOND)
#define STEPS_PER_RUN 3u /* The largest would drown further ones. */
#define ALL_PPM       333333u
#define ABSENCE_PPM   400000u
#define NEAR_NS       (256 * OCTO_MS) /* A step is at most this long before a peer's restart. */

/* A rate that the scenario states holds for every window. */
static uint32_t chance_of(const struct policies *policies, const struct run_view *view,
                          uint32_t ppm)
{
    if (view->scenario->faults[PROGRAMS_CLOCK_STEP].ppm != 0)
        return ppm;
    return policies->clock_steps < STEPS_PER_RUN ? ppm >> policies->clock_steps : 0;
}

static uint32_t steppable(const struct octo_world *world)
{
    return ((2u << world->options.node_count) - 2) & ~(uint32_t)world->roles.spared;
}

void clock_window(struct policies *policies, const struct run_view *view)
{
    const struct octo_world *const world = view->world;
    const struct octo_key key = {.purpose = OCTO_DECIDE_AIMED,
                                 .detail = AIMED_CLOCK,
                                 .identity = {0, world->schedule.window}};
    const uint32_t ppm = view->cluster->ppm[PROGRAMS_CLOCK_STEP];
    uint64_t bits;

    if (ppm != 0 && policies_decide(policies, key, &bits) &&
        (cluster_lacks(world, view->scenario, view->cluster, PROGRAMS_CLOCK_STEP) ||
         octo_strikes(bits, chance_of(policies, view, ppm))))
        policies->intents[SLOT_CLOCK] = (struct intent){
            .at_ns = world->now + octo_max_u64(schedule_offset(world, bits), 1), .bits = bits};
}

/* The first absence of a run may get a step even if the windows have had theirs. */
void clock_follow(struct policies *policies, const struct run_view *view, const struct fault *fault)
{
    const struct octo_world *const world = view->world;
    const struct octo_key key = {
        .purpose = OCTO_DECIDE_AIMED, .detail = AIMED_CLOCK, .identity = {world->now}};
    const bool paused = fault->action == OCTO_SIM_PAUSE;
    const bool down =
        family_of(fault->kind) == TARGET_CRASH || fault->kind == OCTO_FAULT_CRASH_AT_IO;
    struct intent *const slot = &policies->intents[SLOT_CLOCK_TIE];
    struct intent step = {.node = fault->node};

    if (view->cluster->ppm[PROGRAMS_CLOCK_STEP] == 0 || !(paused || down) || fault->node == 0 ||
        fault->length_ns < 2 || slot->at_ns != 0 || policies->clock_ties >= STEPS_PER_RUN ||
        world_faults_off(world) || !policies_decide(policies, key, &step.bits) ||
        !octo_strikes(step.bits, ABSENCE_PPM >> policies->clock_ties))
        return;
    const uint64_t when = schedule_part(step.bits, PART_OFFSET);
    const octo_node_id peer =
        down && schedule_part(step.bits, PART_NEAR) % 2 == 0
            ? nodes_pick(steppable(world) & view->up & roles_peers(world, fault->node),
                         schedule_part(step.bits, PART_MEMBER))
            : 0;
    const octo_time_ns span = fault->length_ns - 1;

    step.node = peer != 0 ? peer : fault->node;
    step.at_ns =
        world->now + span - octo_range(when, peer != 0 ? octo_min_u64(span, NEAR_NS) : span);
    (void)snprintf(step.aim, sizeof step.aim, "the %s of n%u",
                   peer != 0 ? "coming restart"
                   : paused  ? "pause"
                             : "downtime",
                   fault->node);
    policies->clock_ties++;
    *slot = step;
}

/* `offset` under `clock` is the largest step, if the scenario states it. */
static int64_t step_draw(const struct octo_world *world, uint64_t bits)
{
    octo_time_ns most = STEP_MOST_NS;

    tune_wide(&world->options.tuning, OCTO_TUNE_CLOCK_OFFSET, &most);
    const octo_time_ns size =
        time_scaled(schedule_part(bits, PART_LENGTH), octo_min_u64(STEP_LEAST_NS, most), most);
    const int64_t whole = (int64_t)(size > OCTO_SECOND ? size - size % OCTO_SECOND : size);

    return schedule_part(bits, PART_KIND) % 2 == 0 ? whole : -whole;
}

/* A step of all nodes includes the spares, which would otherwise join with a wrong clock. */
void clock_propose(struct policies *policies, const struct run_view *view,
                   const struct intent *intent, struct proposals *out)
{
    const struct octo_world *const world = view->world;
    const uint64_t bits = intent->bits;
    const uint32_t nodes = steppable(world);
    const bool all = octo_strikes(schedule_part(bits, PART_SCOPE), ALL_PPM);
    const octo_node_id one = intent->node != 0
                                 ? intent->node
                                 : node_pick(nodes & roles_in_service(world), host_leader(world),
                                             500000, schedule_part(bits, PART_TARGET));
    const int64_t drawn = step_draw(world, bits);
    const int64_t step_ns = all || one == 0 ? drawn : clock_step_bounded(world, one, drawn);

    if (!view->serves || step_ns == 0)
        return;
    for (uint32_t rest = all ? nodes : nodes & 1u << one; rest != 0; rest &= rest - 1) {
        struct fault *const fault = propose(out, OCTO_FAULT_COUNT, nodes_nth(rest, 0), 0);
        fault->action = OCTO_SIM_CLOCK;
        fault->step_ns = step_ns;
    }
    policies->clock_steps += intent->node == 0;
}

int64_t clock_step_bounded(const struct octo_world *world, octo_node_id id, int64_t step_ns)
{
    const int64_t sign = step_ns < 0 ? -1 : 1;
    int64_t size = sign * step_ns;
    octo_time_ns most = 0;

    tune_wide(&world->options.tuning, OCTO_TUNE_CLOCK_OFFSET, &most);
    for (octo_node_id other = 1; most != 0 && other <= world->options.node_count; other++) {
        const int64_t space = (int64_t)most - sign * (world->hosts[id].clock_steps_ns -
                                                      world->hosts[other].clock_steps_ns);
        size = space < size ? space : size;
    }
    return size > 0 ? sign * size : 0;
}
