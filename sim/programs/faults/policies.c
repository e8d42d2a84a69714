/* This wakes the policies, and has the choices that they share. */
#include "sim/programs/faults/policies.h"

bool policies_decide(const struct policies *policies, struct octo_key key, uint64_t *bits)
{
    uint8_t kind;

    return world_planned(policies->decider, &key, bits, &kind) != PLAN_NOTHING;
}

static const struct {
    enum octo_sim_action action;
    enum target_family family;
} KINDS[OCTO_FAULT_COUNT + 1] = {
    [OCTO_FAULT_PARTITION_SYMMETRIC] = {OCTO_SIM_CUT, TARGET_PARTITION},
    [OCTO_FAULT_PARTITION_ONE_WAY] = {OCTO_SIM_CUT, TARGET_PARTITION},
    [OCTO_FAULT_PARTITION_LEADER] = {OCTO_SIM_CUT, TARGET_PARTITION},
    [OCTO_FAULT_PARTITION_MINORITY] = {OCTO_SIM_CUT, TARGET_PARTITION},
    [OCTO_FAULT_PARTITION_BRIDGE] = {OCTO_SIM_CUT, TARGET_PARTITION},
    [OCTO_FAULT_PARTITION_FLAPPING] = {OCTO_SIM_CUT, TARGET_PARTITION},
    [OCTO_FAULT_PARTITION_CLIENTS] = {OCTO_SIM_CUT, TARGET_PARTITION},
    [OCTO_FAULT_POWER_LOSS] = {OCTO_SIM_POWER_LOSS, TARGET_CRASH},
    [OCTO_FAULT_KILL] = {OCTO_SIM_STOP, TARGET_CRASH},
    [OCTO_FAULT_MAJORITY_CRASH] = {OCTO_SIM_STOP, TARGET_CRASH},
    [OCTO_FAULT_TERMINATE] = {OCTO_SIM_TERMINATE, TARGET_CRASH},
    [OCTO_FAULT_PAUSE] = {OCTO_SIM_PAUSE, TARGET_PAUSE},
    [OCTO_FAULT_DISK_FULL] = {OCTO_SIM_FILL, TARGET_DISK},
    [OCTO_FAULT_DISK_SLOW] = {OCTO_SIM_SLOW, TARGET_DISK},
    [OCTO_FAULT_DISK_ROT] = {OCTO_SIM_DAMAGE, TARGET_DISK},
    [OCTO_FAULT_DISK_UNREADABLE] = {OCTO_SIM_DAMAGE, TARGET_DISK},
    [OCTO_FAULT_DISK_WIPE] = {OCTO_SIM_ERASE_LOG, TARGET_DISK},
};

enum target_family family_of(enum octo_fault kind)
{
    return KINDS[kind].action != 0 ? KINDS[kind].family : TARGET_FAMILIES;
}

enum octo_sim_target target_of(const struct octo_world *world, enum target_family family)
{
    const struct octo_sim_tuning *const tuning = &world->options.tuning;
    const enum octo_sim_target targets[TARGET_FAMILIES + 1] = {
        [TARGET_CRASH] = tuning->crash_target,
        [TARGET_PARTITION] = tuning->partition_target,
        [TARGET_DISK] = tuning->disk_target};

    return targets[family];
}

uint32_t victims_of(const struct policies *policies, const struct run_view *view,
                    enum octo_fault kind, uint64_t bits)
{
    const struct octo_world *const world = view->world;
    const enum target_family family = family_of(kind);
    const enum octo_sim_target target = target_of(world, family);

    if (family == TARGET_FAMILIES) /* A rate that the scenario states is used as it is. */
        return world->options.tuning.rates_ppm[kind] == 0
                   ? view->awake & ~(uint32_t)world->roles.spared
                   : 0;
    uint32_t set = roles_allowed(world, family);
    if (target == OCTO_SIM_TARGET_TURN && family == TARGET_CRASH)
        set &=
            (roles_in_service(world) & ~view->up) == 0 ? 1u << nodes_nth(set, policies->turn) : 0;
    else if (target != OCTO_SIM_TARGET_DRAWN)
        set &= 1u << schedule_whom(world, family, target, schedule_part(bits, PART_MEMBER));
    if (kind == OCTO_FAULT_TERMINATE)
        return set & view->terminable;
    if (kind == OCTO_FAULT_DISK_WIPE)
        return view->serves ? set & view->erasable : 0;
    if (family == TARGET_PAUSE)
        return set & view->awake;
    return family == TARGET_CRASH ? set & view->up : set;
}

octo_node_id node_pick(uint32_t set, octo_node_id favourite, uint32_t ppm, uint64_t bits)
{
    return (set >> favourite & 1) != 0 && octo_strikes(bits, ppm) ? favourite
                                                                  : nodes_pick(set, octo_mix(bits));
}

octo_time_ns time_scaled(uint64_t bits, octo_time_ns least, octo_time_ns most)
{
    const uint64_t doublings = 64 - (uint64_t)__builtin_clzll(most / least);
    const octo_time_ns top = most >> octo_range(bits, doublings);

    return top - octo_range(octo_mix(bits), top / 2);
}

octo_time_ns time_soon(const struct octo_world *world, uint64_t bits, octo_time_ns least)
{
    const octo_time_ns round_ns = world->swarm.latency_base_ns + world->swarm.disk_latency_ns;

    return time_scaled(bits, octo_max_u64(least, OCTO_MS / 50), 8 * round_ns + OCTO_MS);
}

octo_time_ns time_usual(const struct octo_world *world, enum target_family family, uint64_t bits)
{
    const struct octo_swarm *const swarm = &world->swarm;
    const octo_time_ns most[TARGET_FAMILIES] = {swarm->down_ns, swarm->cut_ns, swarm->pause_ns,
                                                swarm->damage_ns};

    octo_assert(family < TARGET_FAMILIES);
    return (family == TARGET_PARTITION ? swarm->cut_ns / 4 : 0) + 1 +
           octo_range(bits, most[family]);
}

struct fault *propose(struct proposals *out, enum octo_fault kind, octo_node_id id,
                      octo_time_ns length)
{
    octo_assert(out->count < OCTO_SIM_NODES_MAX);
    out->faults[out->count] = (struct fault){.origin = FROM_POLICY,
                                             .action = KINDS[kind].action,
                                             .kind = kind,
                                             .node = id,
                                             .length_ns = length};
    return &out->faults[out->count++];
}

/* Without a known leader, the isolated node stands in for it. */
struct fault *propose_cut(struct proposals *out, const struct octo_world *world,
                          enum octo_fault kind, octo_node_id alone, uint64_t bits)
{
    const octo_node_id leader = host_leader(world);
    struct fault *const fault =
        propose(out, kind, kind == OCTO_FAULT_PARTITION_LEADER ? leader : 0, 0);

    if (shape_links_by_role(world, kind, bits, leader != 0 ? leader : alone, alone, fault->links))
        return fault;
    out->count--;
    return NULL;
}

void policies_window(struct policies *policies, const struct run_view *view)
{
    const bool outage = view->serves && outages_window(policies, view);

    windows_begin(policies, view, outage);
    if (long_outage_lasts(policies, view->world->now))
        return;
    operator_window(policies, view);
    clock_window(policies, view);
    if (policies->episode.is_quiet)
        return;
    network_window(policies, view);
    resets_window(policies, view);
}

void policies_follow(struct policies *policies, const struct run_view *view,
                     const struct fault *fault)
{
    clock_follow(policies, view, fault);
    if (!policies->aims || (fault->action == OCTO_SIM_RUN &&
                            view->scenario->actions[fault->number].effect == ACTION_CHECKS))
        return;
    ties_follow(policies, view, fault);
    episode_load_follow(policies, view, fault);
    if (fault->length_ns != 0)
        policies->harmed_until =
            octo_max_u64(policies->harmed_until, view->world->now + fault->length_ns);
}

/* Episodes and overlaps have their own actions, unless the scenario asks for one. */
static bool operator_waits(const struct policies *policies, const struct run_view *view)
{
    bool waits = policies->strategy.outages >= OUTAGES_EPISODES;

    for (uint32_t i = 0; i < view->scenario->action_count; i++)
        waits &= view->scenario->actions[i].request.kind != OCTO_SIM_KIND_ON;
    return waits;
}

void policies_wake(struct policies *policies, const struct run_view *view, uint32_t slot,
                   struct proposals *out)
{
    const struct intent intent = policies->intents[slot];

    policies->intents[slot].at_ns = 0;
    out->count = 0;
    if (world_faults_off(view->world))
        return;
    if (slot <= SLOT_TERMINATE)
        windows_wake(policies, view, &intent, out);
    else if (slot == SLOT_PLACE)
        places_wake(policies, view, out);
    else if (slot == SLOT_OUTAGE)
        outage_wake(policies, view, intent.bits, out);
    else if (slot == SLOT_MOMENT)
        moment_wake(policies, view, &intent, out);
    else if (slot == SLOT_NETWORK)
        network_propose(policies, view, intent.bits, out);
    else if (slot == SLOT_CLOCK || slot == SLOT_CLOCK_TIE)
        clock_propose(policies, view, &intent, out);
    else if (slot == SLOT_RESET)
        resets_propose(policies, view, &intent, out);
    else if (slot == SLOT_LINK_RESET)
        link_reset_propose(policies, view, intent.bits, out);
    else if (slot == SLOT_SEVERING)
        overlaps_sever(&policies->episode, view, intent.node, out);
    else if (slot == SLOT_EPISODE && policies->strategy.outages == OUTAGES_OVERLAP)
        overlaps_wake(policies, view, out);
    else if (slot == SLOT_EPISODE)
        episode_wake(policies, view, &intent, out);
    else if (slot == SLOT_LOAD)
        episode_load_wake(policies, view, out);
    else if (slot >= SLOT_TIE)
        tie_wake(policies, view, &intent, out);
    else if (slot != SLOT_ACTION || !operator_waits(policies, view))
        operator_propose(policies, view, slot, intent.bits, out);
    for (uint32_t i = 0; i < out->count; i++)
        memcpy(out->faults[i].aim, intent.aim, sizeof intent.aim);
    places_keep_free(view, out);
    policies->turn += out->count > 0 && family_of(out->faults[0].kind) == TARGET_CRASH;
}
