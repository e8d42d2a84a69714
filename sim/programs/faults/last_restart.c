#include "sim/engine/registry.h"
#include "sim/programs/faults/avoid.h"
#include "sim/programs/faults/faults.h"

#define RESTART_PPM   500000u
#define CERTAIN_EVERY 4u

/* The rows of the ways to stop the nodes are in the order of the words of `how=`. */
#define WAYS (FAULT_KIND_LAST_POWER_LOSS + 1u - FAULT_KIND_LAST_SIGTERM)

static enum octo_fault stop_of(uint64_t way)
{
    return fault_rows[FAULT_KIND_LAST_SIGTERM + way].counter;
}

/* Returns the choices that the scenario allows, as bits. The mildest kind that it does not turn off
 * needs no request, unless that is a power loss. */
static uint32_t choices_allowed(const struct octo_world *world)
{
    uint32_t allowed = 0;

    for (uint32_t i = 0; i < WAYS; i++) {
        if (!fault_is_ruled_out(world, stop_of(i)) && !fault_is_used_up(world, stop_of(i)) &&
            (programs_enable(&world->options, stop_of(i)) ||
             (allowed == 0 && stop_of(i) != OCTO_FAULT_POWER_LOSS)))
            allowed |= 1u << i;
    }
    return allowed;
}

static uint32_t nodes_allowed(const struct octo_world *world)
{
    uint32_t nodes = roles_allowed(world, TARGET_CRASH) & roles_in_service(world);

    for (octo_node_id id = 1; id <= world->options.node_count; id++)
        nodes &= ~((uint32_t)service_of(world, id)->job << id);
    if (target_of(world, TARGET_CRASH) == OCTO_SIM_TARGET_FOLLOWER)
        nodes &= ~(1u << host_leader(world));
    return nodes;
}

static enum fault_class class_of(uint64_t way)
{
    return fault_rows[FAULT_KIND_LAST_SIGTERM + way].in_class;
}

static uint32_t way_draw(uint32_t ways, uint64_t bits)
{
    return nodes_pick(ways << 1, octo_mix(bits)) - 1;
}

/* Chance alone may leave a short search without one. The groups shift the turn, so that it meets
 * every strategy. */
static uint32_t restart_ppm(const struct octo_world *world)
{
    const uint64_t turn = world->options.seed + programs_start_group(world->options.seed);

    return turn % CERTAIN_EVERY == 2 ? CERTAIN_PPM : RESTART_PPM;
}

/* Returns the allowed ways that the seed neither leaves out nor avoids. */
static uint32_t ways_open(struct octo_world *world, const struct octo_key *key, uint32_t allowed)
{
    uint32_t open = allowed;
    uint64_t bits;
    uint8_t kind;

    for (uint32_t way = 0; way < WAYS; way++) {
        if (world_leaves_out(world, class_of(way)) ||
            avoid_bars_stop(world, stop_of(way), nodes_allowed(world)))
            open &= ~(1u << way);
    }
    if (open != allowed && world_planned(world, key, &bits, &kind) == PLAN_SILENT &&
        octo_strikes(bits, restart_ppm(world)) &&
        world_leaves_out(world, class_of(way_draw(allowed, bits))))
        world->prevented.of[class_of(way_draw(allowed, bits))]++;
    return open;
}

/* The run of --try has restarted each node already. With `mix: none`, only what is stated occurs.
 */
static void decide(struct octo_world *world, struct last_restart *restart)
{
    const struct programs_run *const run = run_of(world);
    const struct octo_key key = {.purpose = OCTO_DECIDE_ENGINE, .detail = ENGINE_LAST_RESTART};
    const uint32_t allowed = choices_allowed(world), nodes = nodes_allowed(world);
    uint64_t bits;

    restart->decided = true;
    if (!run->programs->restarts_last || run->programs->is_trial || allowed == 0 || nodes == 0 ||
        (world->options.faults == OCTO_SIM_FAULTS_NONE && !run->programs->last_restart_is_stated))
        return;
    const uint32_t open = ways_open(world, &key, allowed);
    if (!world_chance(world, &key, open != 0 ? restart_ppm(world) : 0, false, &bits))
        return;
    const uint32_t usual = way_draw(allowed, bits);
    const uint32_t drawn = open == 0 || (open >> usual & 1) != 0 ? usual : way_draw(open, bits);
    uint64_t way = world_value(world, VALUE_HOW, drawn);
    if (way >= WAYS || (allowed >> way & 1) == 0)
        way = plan_value_refused(world, VALUE_HOW, drawn);
    world->had.of[class_of(way)]++;
    restart->kind = stop_of(way);
    restart->left = nodes;
}

static bool may_all_stop(const struct octo_world *world)
{
    const struct programs_cluster *const cluster = &run_of(world)->programs->cluster;
    bool may = !fault_is_ruled_out(world, OCTO_FAULT_MAJORITY_CRASH) &&
               !fault_is_used_up(world, OCTO_FAULT_MAJORITY_CRASH) &&
               target_of(world, TARGET_CRASH) != OCTO_SIM_TARGET_TURN &&
               cluster->counts.stop_budget >= world->options.node_count;

    for (uint32_t i = 0; i < cluster->role_count; i++)
        may &= cluster->roles[i].counts.stop_budget >= cluster->roles[i].count;
    return may;
}

static bool node_restart(struct octo_world *world, octo_node_id id, enum octo_fault kind)
{
    static const enum octo_sim_action actions[OCTO_FAULT_COUNT] = {
        [OCTO_FAULT_TERMINATE] = OCTO_SIM_TERMINATE,
        [OCTO_FAULT_KILL] = OCTO_SIM_STOP,
        [OCTO_FAULT_POWER_LOSS] = OCTO_SIM_POWER_LOSS};

    return fault_inject(world, &(struct fault){.origin = FROM_DECISION,
                                               .action = actions[kind],
                                               .kind = kind,
                                               .node = id,
                                               .length_ns = FAULT_RESTART_NS}) == NULL;
}

bool last_restart_rescues(struct octo_world *world, uint32_t silent)
{
    struct last_restart *const restart = &run_of(world)->cluster->last_restart;
    const enum octo_fault kind = stop_of(fault_is_ruled_out(world, stop_of(0)));
    uint32_t nodes = census_needs_restart(world) & nodes_allowed(world) & ~restart->rescued;
    char names[NODE_NAMES_BYTES];
    bool restarted = false;

    if (nodes == 0 || fault_is_ruled_out(world, kind))
        return false;
    if (!run_of(world)->programs->restarts_last || !may_all_stop(world))
        nodes = 1u << nodes_nth(nodes, 0);
    restart->rescued |= nodes;
    stacks_warn(world, nodes & silent);
    text_request(world, 0, "restart",
                 "no node serves after errors of the disk, so Octo restarts %s",
                 nodes_name(world, nodes, names));
    for (uint32_t rest = nodes; rest != 0 && !world->over; rest &= rest - 1)
        restarted |= node_restart(world, nodes_nth(rest, 0), kind);
    if (restarted) {
        observations_add(&run_of(world)->reached, OBSERVED_EXCUSE,
                         "stalls after disk errors, until a restart", 1);
        verdict_rescue_note(world);
    }
    return restarted;
}

bool last_restart_next(struct octo_world *world)
{
    struct last_restart *const restart = &run_of(world)->cluster->last_restart;
    bool restarted = false;

    if (!restart->decided)
        decide(world, restart);
    while (restart->left != 0 && !world->over && !fault_is_used_up(world, restart->kind) &&
           (!restarted || may_all_stop(world))) {
        const octo_node_id id = nodes_nth(restart->left, 0);
        restart->left &= ~(1u << id);
        if (!restarted)
            text_request(world, 0, "restart",
                         "the final reads have passed; the last restart begins");
        restarted |= node_restart(world, id, restart->kind);
    }
    if (restarted)
        verdict_restart_note(world);
    return restarted;
}

bool last_restart_is_over(const struct octo_world *world)
{
    bool over = nodes_are_back(world);

    for (uint32_t rest = roles_in_service(world); rest != 0; rest &= rest - 1)
        over &= world->now >= run_of(world)->computers[nodes_nth(rest, 0)].started +
                                  programs_value(world, PROGRAMS_SETTLE);
    return over;
}
