/* The policy of the operator: actions, upgrades and rollbacks, and faults of clients. Each window
 * has at most one of each. What the scenario turns on comes first. */
#include "sim/programs/faults/policies.h"

#define LEADER_PPM    400000u
#define ACTION_TRIES  3u      /* of an action that the scenario turns on, until it succeeds */
#define ROLLBACK_PART 3u      /* A rollback begins at a third of its rate, so upgrades get far. */
#define EXPOSED_PPM   750000u /* This share hits a client that holds a lock, or waits. */

void operator_window(struct policies *policies, const struct run_view *view)
{
    const struct octo_world *const world = view->world;
    const bool drawn[] = {view->scenario->action_count > 0,
                          view->cluster->ppm[PROGRAMS_UPGRADE] != 0,
                          world->swarm.kinds_of_clients != 0};

    for (uint32_t i = 0; i <= SLOT_CLIENT - SLOT_ACTION; i++) {
        struct intent *const intent = &policies->intents[SLOT_ACTION + i];
        const struct octo_key key = {.purpose = (uint8_t)(OCTO_DECIDE_ACTION + i),
                                     .identity = {world->schedule.window}};
        if (drawn[i] && policies_decide(policies, key, &intent->bits))
            intent->at_ns = world->now + octo_max_u64(schedule_offset(world, intent->bits), 1);
    }
}

static bool is_missing(const struct run_view *view, enum programs_fault fault)
{
    return cluster_lacks(view->world, view->scenario, view->cluster, fault);
}

/* ---- Actions --------------------------------------------------------------------------------- */

octo_node_id operator_target(const struct octo_world *world, uint32_t nodes, uint64_t bits)
{
    return node_pick(nodes, host_leader(world), LEADER_PPM, bits);
}

static void operator_act(const struct run_view *view, uint64_t bits, struct proposals *out)
{
    const uint32_t count = view->scenario->action_count;
    const uint64_t first = octo_range(schedule_part(bits, PART_KIND), count);

    octo_assert(count > 0);
    for (uint32_t i = 0; i < 2 * count && out->count == 0; i++) {
        const uint32_t number = (uint32_t)((first + i) % count);
        const struct action_state *const state = &view->cluster->actions[number];
        const uint64_t own = schedule_part(bits, PART_MEMBER + number);
        const bool asked = view->scenario->actions[number].request.kind == OCTO_SIM_KIND_ON &&
                           state->successes == 0 && state->runs < ACTION_TRIES;
        const octo_node_id id =
            operator_target(view->world, view->action_targets[number], octo_mix(own));
        if (id == 0 || !(i < count ? asked : octo_strikes(own, state->ppm)))
            continue;
        struct fault *const fault = propose(out, OCTO_FAULT_COUNT, id, 0);
        fault->action = OCTO_SIM_RUN;
        fault->number = number;
    }
}

/* ---- Releases -------------------------------------------------------------------------------- */

/* An upgrade that the scenario turns on hurries once a third of the faults is over, so that it can
 * reach every node, and such a rollback begins in the second half at the latest. A rollback goes on
 * until no node has the new release. */
static void operator_release(struct policies *policies, const struct run_view *view, uint64_t bits,
                             struct proposals *out)
{
    const struct octo_world *const world = view->world;
    const octo_time_ns span = world->swarm.faults_to_ns - world->swarm.faults_from_ns;
    const octo_time_ns passed = world->now - world->swarm.faults_from_ns;
    const struct programs_request *const request = &view->scenario->faults[PROGRAMS_UPGRADE];
    const bool hurries = request->kind == OCTO_SIM_KIND_ON && passed >= span / 3 &&
                         (request->ppm == 0 || is_missing(view, PROGRAMS_UPGRADE));
    const uint32_t nodes = roles_in_service(world) & ~(uint32_t)world->roles.spared;
    const bool back = policies->rolling_back =
        (view->upgraded & nodes) != 0 &&
        (policies->rolling_back || (passed >= span / 2 && is_missing(view, PROGRAMS_ROLLBACK)) ||
         octo_strikes(schedule_part(bits, PART_KIND),
                      view->cluster->ppm[PROGRAMS_ROLLBACK] / ROLLBACK_PART));
    const octo_node_id id =
        nodes_pick(nodes & view->changeable & (back ? view->upgraded : ~view->upgraded),
                   schedule_part(bits, PART_TARGET));

    if (id != 0 && (back || hurries || octo_strikes(bits, view->cluster->ppm[PROGRAMS_UPGRADE])))
        propose(out, OCTO_FAULT_COUNT, id,
                1 + crash_down(world, schedule_part(bits, PART_LENGTH)) / 4)
            ->action = back ? OCTO_SIM_ROLL_BACK : OCTO_SIM_UPGRADE;
}

/* ---- Clients --------------------------------------------------------------------------------- */

struct fault *propose_for_client(struct proposals *out, const struct run_view *view,
                                 enum target_family family, uint64_t bits)
{
    static const enum octo_sim_action actions[] = {OCTO_SIM_STOP, OCTO_SIM_CUT, OCTO_SIM_PAUSE};
    const struct octo_swarm *const swarm = &view->world->swarm;
    const octo_time_ns most[] = {swarm->down_ns, swarm->cut_ns, swarm->pause_ns};
    const uint64_t named = view->scenario->targets[family].clients;
    const uint64_t target = schedule_part(bits, PART_TARGET);
    uint64_t clients = view->clients & (named != 0 ? named : UINT64_MAX);

    octo_assert(family < TARGET_DISK);
    if (clients == 0)
        return NULL;
    if ((clients & view->exposed) != 0 && octo_strikes(target, EXPOSED_PPM))
        clients &= view->exposed;
    for (uint64_t skipped = octo_range(octo_mix(target), (uint64_t)__builtin_popcountll(clients));
         skipped > 0; skipped--)
        clients &= clients - 1;
    struct fault *const fault = propose(
        out, OCTO_FAULT_COUNT, 0, 1 + octo_range(schedule_part(bits, PART_LENGTH), most[family]));
    fault->action = actions[family];
    fault->client = 1 + (uint32_t)__builtin_ctzll(clients);
    return fault;
}

static void operator_harm_client(const struct run_view *view, uint64_t bits, struct proposals *out)
{
    static const enum target_family families[] = {TARGET_CRASH, TARGET_PAUSE, TARGET_PARTITION};
    const uint32_t kinds = PROGRAMS_UPGRADE;
    const uint64_t first = octo_range(schedule_part(bits, PART_KIND), kinds);

    for (uint32_t i = 0; i < 2 * kinds && out->count == 0; i++) {
        const enum programs_fault fault = (enum programs_fault)((first + i) % kinds);
        if (i < kinds
                ? is_missing(view, fault)
                : octo_strikes(schedule_part(bits, PART_MEMBER + fault), view->cluster->ppm[fault]))
            (void)propose_for_client(out, view, families[fault], bits);
    }
}

void operator_propose(struct policies *policies, const struct run_view *view, uint32_t slot,
                      uint64_t bits, struct proposals *out)
{
    if (!view->serves)
        return;
    if (slot == SLOT_ACTION && view->scenario->action_count > 0)
        operator_act(view, bits, out);
    else if (slot == SLOT_RELEASE && view->cluster->ppm[PROGRAMS_UPGRADE] != 0)
        operator_release(policies, view, bits, out);
    else if (slot == SLOT_CLIENT)
        operator_harm_client(view, bits, out);
}
