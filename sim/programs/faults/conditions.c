/* The conditions of a seed with episodes or overlaps: its kinds of fault, its clients, its
 * latencies and its slow link. This also steps the clocks for its episodes.
 *
 * The slow link and those steps are decisions, so a plan has a line for each, and the minimizer can
 * remove it. Every run asks for them at the same ticks, whether it has episodes or follows a plan.
 */
#include "sim/plan/key_words.h"
#include "sim/programs/faults/faults.h"

#define STEP_MOST_NS    (100 * OCTO_SECOND) /* as for the offsets that seeds draw */
#define LATENCY_TIMES   3u                  /* That stays below 10 ms. */
#define SLOW_SYNC_NS    (5 * OCTO_MS)       /* to twice that, in a third of these seeds */
#define CLIENTS_EACH    8u                  /* for each node that serves, at most */
#define START_STOPS_MAX 3000u               /* of all reserve clients; Python needs hundreds. */

/* These are the identities of ITEM_CONDITIONS. */
enum condition {
    CONDITION_CLIENTS,
    CONDITION_LOADERS,
    CONDITION_NOISE,
    CONDITION_CLOCKS,
    CONDITION_PREEMPTION,
    CONDITION_LINKS,
    CONDITION_DISKS,
    CONDITION_LAG,
    CONDITION_SYNCS,
    CONDITION_RESETS,
};

static uint64_t condition_draw(struct octo_world *world, enum condition condition, uint64_t bound)
{
    return octo_range(swarm_bits(world, ITEM_CONDITIONS, condition), bound);
}

void swarm_kind_set(struct octo_world *world, enum octo_fault kind, bool on)
{
    if (world->options.faults == OCTO_SIM_FAULTS_SWARM &&
        world->options.tuning.kinds[kind] == OCTO_SIM_KIND_DRAWN)
        world->swarm.on[kind] = on;
}

/* Small faults would keep the cluster from settling for `check-episodes`. */
static void kinds_draw(struct octo_world *world)
{
    static const enum octo_fault needed[] = {OCTO_FAULT_KILL, OCTO_FAULT_PAUSE,
                                             OCTO_FAULT_MAJORITY_CRASH,
                                             OCTO_FAULT_PARTITION_SYMMETRIC,
                                             OCTO_FAULT_PARTITION_ONE_WAY},
                                 small[] = {OCTO_FAULT_MESSAGE_LOST, OCTO_FAULT_MESSAGE_DELAYED,
                                            OCTO_FAULT_MESSAGE_DUPLICATED,
                                            OCTO_FAULT_CONNECTION_RESET};

    for (size_t i = 0; i < sizeof needed / sizeof needed[0]; i++)
        swarm_kind_set(world, needed[i], true);
    for (size_t i = 0; run_of(world)->programs->checks_episodes && i < sizeof small / sizeof *small;
         i++)
        swarm_kind_set(world, small[i], false);
    if (run_of(world)->policies->strategy.outages == OUTAGES_OVERLAP)
        swarm_kind_set(world, OCTO_FAULT_CONNECTION_RESET,
                       condition_draw(world, CONDITION_RESETS, 4) != 0);
    swarm_kind_set(world, OCTO_FAULT_CLOCK_OFFSET, condition_draw(world, CONDITION_CLOCKS, 4) != 0);
}

static octo_time_ns step_most(const struct octo_world *world)
{
    octo_time_ns most = STEP_MOST_NS;

    tune_wide(&world->options.tuning, OCTO_TUNE_CLOCK_OFFSET, &most);
    return most;
}

static bool network_is_demanded(const struct programs_cluster *cluster)
{
    bool demanded = false;

    for (uint32_t kind = PROGRAMS_FIRST_NETWORK_FAULT; kind <= PROGRAMS_LAST_NETWORK_FAULT; kind++)
        demanded |= cluster->faults[kind].kind == OCTO_SIM_KIND_ON;
    return demanded;
}

/* Most of these seeds spend nothing on preemptions, and have no other fault that stalls a node. */
void conditions_draw(struct octo_world *world)
{
    struct programs_run *const run = run_of(world);
    struct episode *const episode = &run->policies->episode;
    const uint64_t regular = programs_value(world, PROGRAMS_CLIENTS);
    const uint64_t each = CLIENTS_EACH >> condition_draw(world, CONDITION_CLIENTS, 4) / 3;
    const struct programs_request *const slow = &run->programs->cluster.faults[PROGRAMS_LINK_SLOW];
    const bool noisy = condition_draw(world, CONDITION_NOISE, 4) == 0;

    kinds_draw(world);
    episode->clients = (uint32_t)octo_min_u64(
        octo_max_u64(each * host_count(programs_serving(&world->options)), regular),
        run->client_count);
    episode->loaders = (uint32_t)(episode->clients >= 3 * regular &&
                                          condition_draw(world, CONDITION_LOADERS, 3) == 0
                                      ? regular
                                      : octo_max_u64(regular / 3, 1));
    episode->is_quiet = !noisy && !network_is_demanded(&run->programs->cluster);
    if (episode->is_quiet && world->options.faults == OCTO_SIM_FAULTS_SWARM && slow->survived &&
        slow->kind == OCTO_SIM_KIND_DRAWN)
        run->cluster->ppm[PROGRAMS_LINK_SLOW] = CERTAIN_PPM; /* Only episodes use it. */
    run->policies->disks_rest = !noisy;
    episode->step_most_ns = world->swarm.on[OCTO_FAULT_CLOCK_OFFSET] ? step_most(world) : 0;
    if (run->model != NULL && run->programs->texts[PROGRAMS_PREEMPTION] == NULL &&
        condition_draw(world, CONDITION_PREEMPTION, 4) != 0)
        linux_preempt_none(run->model);
}

/* What the scenario states replaces these later. */
void conditions_rates(struct octo_world *world)
{
    if (!programs_vary_conditions(&world->options))
        return;
    if (run_of(world)->policies->episode.is_quiet)
        world->swarm.terminate_ppm = 0;
    world->swarm.latency_base_ns *= 1 + condition_draw(world, CONDITION_LINKS, LATENCY_TIMES);
    world->swarm.disk_latency_ns *= 1 + condition_draw(world, CONDITION_DISKS, LATENCY_TIMES);
    /* An answer that precedes its sync is only lost if the sync outlasts the answer's way. */
    const uint64_t sync_ns = condition_draw(world, CONDITION_SYNCS, 3 * SLOW_SYNC_NS);
    if (sync_ns < SLOW_SYNC_NS)
        world->swarm.disk_latency_ns = SLOW_SYNC_NS + sync_ns;
}

/* ---- During the run -------------------------------------------------------------------------- */

/* The start of a runtime costs more than many episodes. */
static void clients_afford(struct octo_world *world)
{
    struct programs_run *const run = run_of(world);
    struct episode *const episode = &run->policies->episode;
    const uint64_t regular = programs_value(world, PROGRAMS_CLIENTS);

    if (run->start_stops == 0)
        return;
    episode->clients =
        (uint32_t)octo_min_u64(episode->clients, regular + START_STOPS_MAX / run->start_stops);
    if (episode->clients < 3 * episode->loaders)
        episode->loaders = (uint32_t)octo_max_u64(regular / 3, 1);
}

/* Half of the seeds with `link-slow` delay one direction of a link by a small part of a failover.
 */
static void lag_decide(struct octo_world *world)
{
    const struct programs_run *const run = run_of(world);
    const uint64_t bits = swarm_bits(world, ITEM_CONDITIONS, CONDITION_LAG);
    const octo_time_ns failover = episode_guess(run->policies, world);
    const uint32_t nodes = roles_allowed(world, TARGET_PARTITION);
    const octo_node_id from = nodes_pick(nodes, bits);
    const bool drawn = run->policies->strategy.outages >= OUTAGES_EPISODES &&
                       programs_vary_conditions(&world->options) &&
                       run->cluster->ppm[PROGRAMS_LINK_SLOW] != 0 && from != 0 &&
                       !run->programs->checks_episodes && octo_mix(~bits) % 2 != 0;
    const octo_node_id to =
        drawn ? nodes_pick(nodes & roles_peers(world, from) & ~(1u << from), octo_mix(bits)) : 0;
    const uint32_t count = world->options.node_count;

    for (uint32_t i = 0; i < count * count; i++) {
        const struct octo_key key = {.purpose = OCTO_DECIDE_MESSAGE_LATENCY,
                                     .actor = (uint8_t)(1 + i / count),
                                     .target = (uint8_t)(1 + i % count)};
        uint64_t own;
        if (key.actor == key.target ||
            !world_chance(world, &key, key.actor == from && key.target == to ? CERTAIN_PPM : 0,
                          false, &own))
            continue;
        const octo_time_ns lag_ns =
            world_value(world, VALUE_TAKES, time_scaled(own, failover / 32 + 1, failover / 8 + 1));
        (void)fault_inject(world, &(struct fault){.origin = FROM_DECISION,
                                                  .action = OCTO_SIM_NETWORK,
                                                  .kind = OCTO_FAULT_COUNT,
                                                  .node = key.actor,
                                                  .network = {.kind = PROGRAMS_LINK_SLOW,
                                                              .peer = key.target,
                                                              .lag_ns = lag_ns}});
        return;
    }
}

static void steps_decide(struct octo_world *world, uint64_t tick)
{
    struct episode *const episode = &run_of(world)->policies->episode;
    const int64_t most = (int64_t)step_most(world);

    for (uint32_t rest = roles_in_service(world) & ~(uint32_t)world->roles.spared; rest != 0;
         rest &= rest - 1) {
        const octo_node_id id = nodes_nth(rest, 0);
        const struct octo_key key = {.purpose = OCTO_DECIDE_CLOCK,
                                     .detail = CLOCK_STEP,
                                     .actor = (uint8_t)id,
                                     .identity = {0, tick}};
        const int64_t wanted = id != episode->stepped ? 0
                               : most == STEP_MOST_NS
                                   ? episode->step_ns
                                   : clock_step_bounded(world, id, episode->step_ns);
        uint64_t bits;
        if (!world_chance(world, &key, wanted != 0 ? CERTAIN_PPM : 0, false, &bits))
            continue;
        const int64_t step_ns = world_value_in(world, VALUE_STEP, wanted, -most, most);
        (void)fault_inject(world, &(struct fault){.origin = FROM_DECISION,
                                                  .action = OCTO_SIM_CLOCK,
                                                  .kind = OCTO_FAULT_CLOCK_OFFSET,
                                                  .node = id,
                                                  .step_ns = step_ns});
    }
    episode->stepped = 0;
}

void conditions_tick(struct octo_world *world, uint64_t tick)
{
    struct policies *const policies = run_of(world)->policies;

    if (!programs_have_episodes(&world->options))
        return;
    clients_afford(world);
    if (!policies->episode.lag_is_decided)
        lag_decide(world);
    policies->episode.lag_is_decided = true;
    steps_decide(world, tick);
}
