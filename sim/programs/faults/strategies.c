/* This gives each seed its strategy (docs/programs/faults.md). Independent draws would leave some
 * of them out for dozens of seeds, so consecutive seeds take them in turn. */
#include "sim/plan/avoidance.h"
#include "sim/programs/faults/faults.h"

#define OVERTIME_NS   (30 * OCTO_SECOND)
#define MORE_PPM      250000u
#define TIE_PPM       500000u
#define SHORT_DOWN_NS (200 * OCTO_MS)

#define LONG_LEAST_NS (120 * OCTO_SECOND)
#define LONG_MOST_NS  (300 * OCTO_SECOND)
#define DOWN_MOST_NS  (1200 * OCTO_SECOND) /* The only node costs nothing while it is down. */
#define IDLE_NS       (10 * OCTO_SECOND)
#define SERVER_ERRORS 4u /* A server has fewer aimed errors, as each may end its part in a run. */

/* Plans with rules before 3 have none of these. */
enum extra {
    LOAD = 1u << 0,  /* With a workload, the disks work during outages. */
    TIES = 1u << 1,  /* They would disturb a long outage, and be lost among many moments. */
    TEARS = 1u << 2, /* With episodes or a store, power losses tear writes. */
    /* A cluster has episodes in place of the row's moments and outages: */
    ALWAYS = 1u << 3,
    EPISODES = 1u << 4, /* only with a workload, whose operations they can aim */
    VARIED = 1u << 5,   /* only if it also varies its conditions */
    /* A restart cures the bugs that live in memory, so a cluster stops no node. Its outages
     * overlap, in place of episodes, a series or a relay. */
    NO_STOPS = 1u << 6,
};

/* Those that find the most come first. The last one starts alone. */
static const struct {
    struct strategy strategy;
    uint32_t extras;
} STRATEGIES[PROGRAMS_GROUP_SEEDS] = {
    {{MOMENTS_NONE, OUTAGES_LONG, TARGET_PARTITION, VICTIM_LEADER}, VARIED | NO_STOPS},
    {{.moments = MOMENTS_MANY}, VARIED},
    {{MOMENTS_NONE, OUTAGES_LATE, TARGET_PARTITION, VICTIM_LEADER}, NO_STOPS},
    {{MOMENTS_NONE, OUTAGES_RELAY, TARGET_CRASH, VICTIM_LEADER}, VARIED},
    {{MOMENTS_NONE, OUTAGES_SERIES, TARGET_PAUSE, VICTIM_LEADER}, LOAD | EPISODES | NO_STOPS},
    {{.moments = MOMENTS_MANY}, 0},
    {{MOMENTS_NONE, OUTAGES_LONG, TARGET_PARTITION, VICTIM_PAIR}, LOAD | EPISODES | NO_STOPS},
    {{MOMENTS_NONE, OUTAGES_SERIES, TARGET_CRASH, VICTIM_ALL}, VARIED},
    {{MOMENTS_FEW, OUTAGES_LATE, TARGET_PAUSE, VICTIM_LEADER}, LOAD | VARIED},
    {{MOMENTS_FEW, OUTAGES_RELAY, TARGET_PARTITION, VICTIM_LEADER}, TIES | VARIED | NO_STOPS},
    {{MOMENTS_MANY, OUTAGES_SERIES, TARGET_PARTITION, VICTIM_PAIR}, LOAD | TIES | TEARS | ALWAYS},
    {{.moments = MOMENTS_NONE, .family = TARGET_PAUSE}, LOAD | TIES | ALWAYS},
    {{MOMENTS_FEW, OUTAGES_LATE, TARGET_CRASH, VICTIM_LEADER}, TIES},
    {{MOMENTS_MANY, OUTAGES_SERIES, TARGET_CRASH, VICTIM_LEADER}, LOAD | TIES | TEARS | ALWAYS},
    {{MOMENTS_FEW, OUTAGES_LONG, TARGET_PARTITION, VICTIM_FOLLOWER}, TIES | VARIED},
    {{.moments = MOMENTS_MANY}, 0},
};

/* With varied conditions, episodes come first and the long runs last. Power losses alternate. */
uint32_t strategy_place(const struct octo_world *world)
{
    static const uint8_t varied[PROGRAMS_GROUP_SEEDS] = {3, 4,  13, 0, 7,  1, 6,  10,
                                                         5, 11, 9,  8, 14, 2, 12, 15};
    const uint32_t place = (uint32_t)((world->options.seed - 1) % PROGRAMS_GROUP_SEEDS);

    return programs_vary_conditions(&world->options) ? varied[place] : place;
}

static bool can_have_outage(const struct octo_world *world, enum target_family family)
{
    return outage_possible(run_of(world)->policies, world, family);
}

static bool time_may_grow(const struct octo_world *world)
{
    const struct octo_sim_tuning *const tuning = &world->options.tuning;

    return tuning->step_count == 0 && !tuning_has(tuning, OCTO_TUNE_FAULTS_TO) &&
           programs_value(world, PROGRAMS_AVAILABILITY) == 0;
}

/* If the mix leaves the kinds to the seed, it must not draw none for its strategy. Only seeds that
 * share a start get one more, because plans of other seeds rely on their kinds. */
static void kinds_ensure(struct octo_world *world, const struct strategy *strategy, bool tears)
{
    static const enum octo_fault kinds[] = {[TARGET_CRASH] = OCTO_FAULT_KILL,
                                            [TARGET_PARTITION] = OCTO_FAULT_PARTITION_SYMMETRIC,
                                            [TARGET_PAUSE] = OCTO_FAULT_PAUSE};
    const struct octo_sim_tuning *const tuning = &world->options.tuning;

    const bool lone = world->options.node_count == 1;
    const enum octo_fault kind = lone && strategy->family == TARGET_PARTITION
                                     ? OCTO_FAULT_PARTITION_CLIENTS
                                     : kinds[strategy->family];

    if (world->options.faults != OCTO_SIM_FAULTS_SWARM ||
        (lone && !run_of(world)->policies->alone_has_outage) ||
        !programs_start_is_shared(&world->options))
        return;
    if (!can_have_outage(world, strategy->family) && tuning->kinds[kind] == OCTO_SIM_KIND_DRAWN)
        world->swarm.on[kind] = true;
    if (outage_cuts_clients(run_of(world)->policies, world) &&
        tuning->kinds[OCTO_FAULT_PARTITION_CLIENTS] == OCTO_SIM_KIND_DRAWN)
        world->swarm.on[OCTO_FAULT_PARTITION_CLIENTS] = true;
    if (tears && strategy->family == TARGET_CRASH &&
        tuning->kinds[OCTO_FAULT_CRASH_AT_IO] == OCTO_SIM_KIND_DRAWN &&
        tuning->kinds[OCTO_FAULT_POWER_LOSS] != OCTO_SIM_KIND_OFF)
        world->swarm.on[OCTO_FAULT_CRASH_AT_IO] =
            world->engine->survives(world, OCTO_FAULT_CRASH_AT_IO);
    if (strategy->victim == VICTIM_ALL && can_have_outage(world, TARGET_CRASH) &&
        tuning->kinds[OCTO_FAULT_MAJORITY_CRASH] == OCTO_SIM_KIND_DRAWN)
        world->swarm.on[OCTO_FAULT_MAJORITY_CRASH] = true;
}

/* A run without the strategy's family takes another. A leader that is down does nothing, so that
 * outage is mostly of interest after another. A run without any has moments instead. */
static void strategy_adapt(struct octo_world *world, struct strategy *strategy)
{
    static const enum target_family families[] = {TARGET_PARTITION, TARGET_PAUSE, TARGET_CRASH};

    if (strategy->victim == VICTIM_ALL &&
        !(world->swarm.on[OCTO_FAULT_MAJORITY_CRASH] && can_have_outage(world, TARGET_CRASH)))
        *strategy = (struct strategy){.moments = MOMENTS_FEW};
    if (strategy->outages == OUTAGES_NONE || can_have_outage(world, strategy->family))
        return;
    for (size_t i = 0; i < sizeof families / sizeof families[0]; i++) {
        if (!can_have_outage(world, families[i]))
            continue;
        strategy->family = families[i];
        if (families[i] == TARGET_CRASH && strategy->outages == OUTAGES_LONG)
            strategy->outages = OUTAGES_RELAY;
        return;
    }
    *strategy = (struct strategy){.moments = strategy->outages == OUTAGES_LONG ? MOMENTS_FEW
                                                                               : MOMENTS_MANY};
}

/* Says whether a workload with several clients meets anything that takes a node away. */
static bool load_is_disturbed(const struct octo_world *world)
{
    const struct programs_run *const run = run_of(world);
    bool disturbed =
        world->options.tuning.step_count > 0 || run->cluster->ppm[PROGRAMS_UPGRADE] != 0;

    for (uint32_t i = 0; i < PROGRAMS_ACTIONS_MAX; i++)
        disturbed |= run->cluster->actions[i].ppm != 0;
    for (enum octo_fault kind = 0; kind < OCTO_FAULT_COUNT; kind++)
        disturbed |= world->swarm.on[kind] && family_of(kind) < TARGET_DISK;
    return disturbed && kind_of_run(world)->drives_clients && run->client_count > 1 &&
           programs_value(world, PROGRAMS_AVAILABILITY) == 0;
}

/* Minutes of a cluster cost much, so its groups take the partition and the crash in turn. Every
 * second outage of a family follows an idle period, because idle programs wait in other code than
 * busy ones. */
static void long_outage_draw(struct octo_world *world, const struct strategy *row)
{
    struct programs_run *const run = run_of(world);
    const bool crashes = row->family == TARGET_CRASH;
    const bool is_cluster = host_count(programs_serving(&world->options)) > 1;
    const uint64_t group = programs_start_group(world->options.seed);
    const bool all_is_down =
        run->policies->strategy.family == TARGET_CRASH && world->options.node_count == 1;
    const octo_time_ns usual = all_is_down ? DOWN_MOST_NS : LONG_MOST_NS;
    const octo_time_ns most =
        run->programs->long_outage_ns != 0 ? run->programs->long_outage_ns : usual;
    const octo_time_ns least = octo_min_u64(most, octo_max_u64(LONG_LEAST_NS, most / 2));

    if (!run->programs->has_long_outages || !time_may_grow(world) || row->family == TARGET_PAUSE ||
        (is_cluster && group % 2 != crashes))
        return;
    run->policies->idle_ns = (is_cluster ? group / 2 : group) % 2 != crashes ? IDLE_NS : 0;
    run->policies->long_ns = run->policies->idle_ns + least +
                             octo_range(swarm_bits(world, ITEM_LONG_OUTAGE, 0), most - least + 1);
}

/* In a seed that leaves out the kills, the exits after errors take their place. Only chances may
 * depend on that, because its recording replays without the omission. */
static void errors_draw(struct octo_world *world)
{
    struct policies *const policies = run_of(world)->policies;
    const bool has_many =
        kind_of_run(world)->tests_storage || world_leaves_out(world, FAULT_CLASS_KILL);

    policies->error_selection = swarm_bits(world, ITEM_ERRORS, 0);
    policies->error_ppm =
        (150000 + (uint32_t)octo_range(octo_mix(policies->error_selection), 450000)) /
        (has_many ? 1 : SERVER_ERRORS);
}

/* Says whether episodes aim operations too. If the mix leaves the kinds to the seed, they then get
 * those that they need. */
static bool episodes_suit(const struct octo_world *world, uint32_t extras)
{
    const struct octo_sim_options *const options = &world->options;

    return (extras & (ALWAYS | EPISODES | (programs_vary_conditions(options) ? VARIED : 0))) != 0 &&
           programs_have_episodes(options) && programs_start_is_shared(options) &&
           run_of(world)->client_count > 1 &&
           (options->faults == OCTO_SIM_FAULTS_SWARM || load_is_disturbed(world));
}

static void episodes_draw(struct octo_world *world, uint32_t extras, bool spares)
{
    struct policies *const policies = run_of(world)->policies;

    policies->strategy = (struct strategy){.outages = spares ? OUTAGES_OVERLAP : OUTAGES_EPISODES};
    conditions_draw(world);
    if (spares) {
        stops_spare(world);
        return;
    }
    policies->tie_ppm = TIE_PPM / (policies->episode.is_quiet ? 8 : 4);
    policies->tears = policies->many_losses =
        (extras & TEARS) != 0 && world->swarm.on[OCTO_FAULT_CRASH_AT_IO];
    policies->disk_ppm = (uint32_t)swarm_scaled(world, ITEM_DISK, 40000, 319999) / 4;
}

/* A replay draws the longer time again, and its `quiet-ns` ends the faults earlier. After a shared
 * start, nothing else that a replay uses depends on that time. */
static bool is_brief(const struct octo_world *world)
{
    return world->plan == nullptr && world->hooks.omission != nullptr &&
           world->hooks.omission->is_brief && programs_start_is_shared(&world->options);
}

octo_time_ns strategy_draw(struct octo_world *world)
{
    struct policies *const policies = run_of(world)->policies;
    struct strategy *const strategy = &policies->strategy;
    const uint32_t place = strategy_place(world);
    const uint32_t extras = STRATEGIES[place].extras;

    policies->decider = world;
    policies->aims = programs_aim(&world->options) && !kind_of_run(world)->tests_storage;
    if (world->is_reference) {
        policies->aims = false;
        return policies->long_ns = REFERENCE_OVERTIME_NS;
    }
    if (!programs_aim(&world->options) || world->start.shared)
        return 0;
    *strategy = STRATEGIES[place].strategy;
    policies->alone_has_outage =
        strategy->outages == OUTAGES_LATE && kind_of_run(world)->has_clients;
    errors_draw(world);
    const bool always = (extras & ALWAYS) != 0 && policies->aims && world->options.node_count > 1;
    if (always) { /* This series becomes episodes below. */
        strategy->moments = MOMENTS_NONE;
        strategy->outages = OUTAGES_SERIES;
    }
    if (policies->aims && (strategy->outages != OUTAGES_NONE || strategy->moments != MOMENTS_NONE))
        kinds_ensure(world, strategy, always && (extras & TEARS) != 0);
    const bool spares = (extras & NO_STOPS) != 0 && policies->aims && stops_may_be_spared(world);
    if (episodes_suit(world, extras)) {
        episodes_draw(world, extras, spares);
        return 0;
    }
    if (spares)
        stops_spare(world);
    strategy_adapt(world, strategy);
    if (spares && (strategy->outages == OUTAGES_SERIES || strategy->outages == OUTAGES_RELAY))
        *strategy = (struct strategy){.outages = OUTAGES_OVERLAP};
    const bool chains = always && strategy->outages != OUTAGES_NONE;
    if (chains)
        strategy->outages = OUTAGES_EPISODES;
    policies->tie_ppm = (extras & TIES) != 0 && !spares ? TIE_PPM : 0;
    policies->disks_rest = (extras & LOAD) != 0 && load_is_disturbed(world);
    policies->tears = (chains || kind_of_run(world)->tears_writes) && (extras & TEARS) != 0 &&
                      world->swarm.on[OCTO_FAULT_CRASH_AT_IO];
    policies->many_losses = strategy->moments == MOMENTS_MANY || policies->tears;
    if (strategy->moments != MOMENTS_NONE) {
        const uint32_t part = strategy->moments == MOMENTS_MANY ? 1 : 4;
        policies->selected_ppm =
            (uint32_t)swarm_scaled(world, ITEM_SELECTED, 250000, 999999) / part;
        policies->selection = swarm_bits(world, ITEM_SELECTION, 0);
        policies->disk_ppm = (uint32_t)swarm_scaled(world, ITEM_DISK, 40000, 319999) / part;
    }
    if (strategy->outages != OUTAGES_LATE || is_brief(world))
        return 0;
    long_outage_draw(world, &STRATEGIES[place].strategy);
    return policies->long_ns +
           (time_may_grow(world) && !run_of(world)->programs->time_is_stated ? OVERTIME_NS : 0);
}

/* In a cluster, moments mostly follow faults, so the seeds that aim at them have more of those.
 * Nothing notices that a single node is down, and its moments come from its work. */
void strategy_rates(struct octo_world *world)
{
    const struct policies *const policies = run_of(world)->policies;
    struct octo_swarm *const swarm = &world->swarm;

    if (!policies->aims)
        return;
    if (policies->long_ns != 0) /* A restart would cure a program that the outage has left stuck. */
        swarm->terminate_ppm = 0;
    if (policies->strategy.moments == MOMENTS_NONE) {
        if (policies->strategy.outages != OUTAGES_NONE)
            swarm->crash_ppm = swarm->partition_ppm = swarm->pause_ppm = 0;
        if (policies->tears || policies->strategy.outages == OUTAGES_EPISODES)
            swarm->down_ns = SHORT_DOWN_NS;
        if (policies->strategy.outages >= OUTAGES_EPISODES)
            conditions_rates(world);
    } else if (world->options.node_count == 1) {
        swarm->down_ns = SHORT_DOWN_NS;
    } else {
        swarm->crash_ppm += MORE_PPM;
        swarm->partition_ppm += MORE_PPM;
    }
}
