/* The policies for programs, in a world that has no process: only times, counts and downtimes. */
#include "sim/programs/faults/policies.h"
#include "sim/scenario/quirks.h"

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

static void run(void)
{
    while (world.now < TO_NS) {
        const struct run_view view = view_now();
        world.schedule.window++;
        policies_window(&policies, &view);
        places_await(&policies, &world);
        episodes_tick(&policies, &world);
        advance(world.now + world.swarm.window_ns);
    }
}

Test(policies, required_kinds_occur_despite_long_downtimes)
{
    static const enum octo_fault kinds[] = {
        OCTO_FAULT_KILL,      OCTO_FAULT_POWER_LOSS,     OCTO_FAULT_PAUSE,
        OCTO_FAULT_TERMINATE, OCTO_FAULT_MAJORITY_CRASH, OCTO_FAULT_PARTITION_CLIENTS};

    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        begin(seed, (uint32_t)(1 + seed / 6 % 3), OCTO_FAULT_KILL,
              (struct strategy){.outages = seed % (OUTAGES_OVERLAP + 1)});
        policies.tie_ppm = 500000;
        world.swarm.crash_ppm = world.swarm.pause_ppm = 900000;
        for (size_t i = 0; i < sizeof kinds / sizeof kinds[0]; i++) {
            world.swarm.on[kinds[i]] = true;
            world.options.tuning.required_faults[kinds[i]] = octo_mix(seed << 8 | i) % 4;
        }
        run();
        for (enum octo_fault kind = 0; kind < OCTO_FAULT_COUNT; kind++) {
            if (world.faults[kind] < world.options.tuning.required_faults[kind])
                cr_assert_fail("seed %u lacks %s", (unsigned)seed, octo_fault_text(kind));
        }
    }
}

Test(policies, a_long_outage_that_is_left_out_lets_the_clients_rest)
{
    for (int is_left_out = 0; is_left_out < 2; is_left_out++) {
        begin(1, 1, OCTO_FAULT_PAUSE,
              (struct strategy){.outages = OUTAGES_LATE, .family = TARGET_CRASH});
        world.left_out = is_left_out ? FAULT_SET(POWER_LOSS) : 0;
        policies.long_ns = (TO_NS - FROM_NS) / 2;
        world.now = FROM_NS + policies.long_ns / 4;
        const struct run_view view = view_now();
        cr_assert_eq(outages_window(&policies, &view), is_left_out);
        cr_assert_eq(long_outage_lasts(&policies, world.now), is_left_out);
        cr_assert_not(long_outage_lasts(&policies, world.now + policies.long_ns));
    }
}

Test(policies, a_long_outage_is_undisturbed_and_mostly_hits_the_busiest_node)
{
    static const struct world_engine unled = {.leader = NULL};
    uint32_t hits = 0;

    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        begin(seed, 5, OCTO_FAULT_PAUSE,
              (struct strategy){.outages = OUTAGES_LONG, .family = TARGET_PAUSE});
        world.engine = &unled;
        world.swarm.pause_ppm = 1000000;
        for (uint32_t i = 0; i < 200; i++)
            aims_sent(&policies, i % 3 == 0 ? 1 : 4);
        run();
        cr_assert_geq(seen.faults[0].length_ns, 15 * OCTO_SECOND);
        cr_assert(seen.count == 1 || seen.times[1] >= seen.times[0] + seen.faults[0].length_ns);
        hits += seen.faults[0].node == 4;
    }
    cr_assert_geq(hits, SEEDS * 3 / 4);
}

Test(policies, a_relay_begins_with_a_follower_and_goes_on_as_that_returns)
{
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        begin(seed, 3, OCTO_FAULT_KILL, (struct strategy){.outages = OUTAGES_RELAY});
        run();
        const octo_time_ns returns = seen.times[0] + seen.faults[0].length_ns;
        cr_assert_neq(seen.faults[0].node, LEADER);
        cr_assert(seen.times[1] + 256 * OCTO_MS >= returns &&
                  seen.times[1] < returns + OCTO_SECOND);
    }
}

Test(policies, a_target_narrows_every_policy)
{
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        begin(seed, 3, OCTO_FAULT_KILL, (struct strategy){.outages = seed % (OUTAGES_OVERLAP + 1)});
        policies.tie_ppm = 500000;
        world.options.tuning.crash_target = OCTO_SIM_TARGET_LEADER;
        moments_listen(&policies, &world, &(struct node_event){EVENT_LINE, 3, .text = "rare"});
        run();
        cr_assert_geq(seen.count, 1);
        for (uint32_t i = 0; i < seen.count; i++)
            cr_assert_eq(seen.faults[i].node, LEADER);
    }
}

Test(policies, partitions_of_windows_do_not_pile_up)
{
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        begin(seed, 3, OCTO_FAULT_PARTITION_SYMMETRIC, (struct strategy){.outages = OUTAGES_NONE});
        world.swarm.partition_ppm = 700000;
        run();
        cr_assert_geq(seen.count, 2);
        for (uint32_t i = 1; i < seen.count; i++)
            cr_assert_leq(seen.times[i - 1] + seen.faults[i - 1].length_ns, seen.times[i]);
    }
}

Test(policies, a_new_line_gets_its_fault_although_the_table_is_full)
{
    begin(1, 1, OCTO_FAULT_KILL, (struct strategy){.moments = MOMENTS_MANY});
    world.now = OCTO_SECOND;
    for (uint32_t i = 0; i < 4 * MOMENT_SLOTS; i++) {
        const char word[] = {(char)('a' + i % 26), (char)('a' + i / 26 % 26), (char)('a' + i / 676),
                             0};
        moments_listen(&policies, &world, &(struct node_event){EVENT_LINE, 1, .text = word});
    }
    advance(FROM_NS);
    moments_listen(&policies, &world,
                   &(struct node_event){EVENT_LINE, 1, .text = "12:00 sending snapshot 7"});
    advance(FROM_NS + OCTO_MS);
    cr_assert_eq(seen.count, 1);
    cr_assert_str_eq(seen.faults[0].aim, "n1 prints 'sending snapshot'");
}

Test(policies, an_upgrade_that_is_on_reaches_each_node_that_is_not_spared)
{
    scenario.faults[PROGRAMS_UPGRADE].kind = OCTO_SIM_KIND_ON;
    cluster.ppm[PROGRAMS_UPGRADE] = 1;
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        begin(seed, 4, OCTO_FAULT_MESSAGE_LOST, (struct strategy){.outages = OUTAGES_NONE});
        world.roles.spared = 1u << 1;
        run();
        cr_assert(seen.count == 3 && seen.upgraded == 0x1c);
    }
}

static void follow(struct fault fault)
{
    const struct run_view view = view_now();

    policies_follow(&policies, &view, &fault);
}

/* Only the first fault gets a tie. */
static void tie(uint64_t seed, enum octo_fault kind, struct fault first)
{
    begin(seed, 3, kind, (struct strategy){.outages = OUTAGES_NONE});
    policies.tie_ppm = CERTAIN_PPM / 2;
    follow(first);
    policies.tie_ppm = 0;
}

Test(policies, each_kind_is_tied_to_each_point_of_a_partition_on_either_side)
{
    static const enum octo_fault kinds[] = {OCTO_FAULT_KILL,
                                            OCTO_FAULT_POWER_LOSS,
                                            OCTO_FAULT_TERMINATE,
                                            OCTO_FAULT_PAUSE,
                                            OCTO_FAULT_PARTITION_ONE_WAY,
                                            OCTO_FAULT_PARTITION_FLAPPING,
                                            OCTO_FAULT_PARTITION_CLIENTS,
                                            OCTO_FAULT_DISK_FULL,
                                            OCTO_FAULT_DISK_SLOW,
                                            OCTO_FAULT_DISK_ROT,
                                            OCTO_FAULT_DISK_WIPE};
    static const octo_time_ns spans_ms[][2] = {{0, 256}, {0, 4000}, {3744, 4256}};
    const struct fault cut = {.action = OCTO_SIM_CUT,
                              .kind = OCTO_FAULT_PARTITION_MINORITY,
                              .length_ns = 4 * OCTO_SECOND,
                              .links = {0, 8, 8, 6}};

    for (size_t i = 0; i < sizeof kinds / sizeof kinds[0]; i++) {
        uint32_t cases = 0;
        for (uint64_t seed = 1; seed <= SEEDS && cases != 077; seed++) {
            tie(seed, kinds[i], cut);
            const struct run_view view = view_now();
            advance(TO_NS);
            if (seen.count == 0)
                continue;
            const char *const aim = seen.faults[0].aim;
            const uint32_t point =
                (uint32_t)((strstr(aim, "middle") != NULL) + 2 * (strstr(aim, "end") != NULL));
            const octo_time_ns ms = (seen.times[0] - FROM_NS) / OCTO_MS;
            cr_assert(seen.faults[0].kind == kinds[i] &&
                      strstr(aim, "partition-minority on n3") != NULL);
            cr_assert(ms >= spans_ms[point][0] && ms <= spans_ms[point][1]);
            cases |= 1u << (2 * point + (node_hit(&policies, &view, &seen.faults[0]) == 3));
        }
        cr_assert_eq(cases, 077, "%s", octo_fault_text(kinds[i]));
    }
}

Test(policies, ties_to_an_action_wait_for_its_first_moment_and_its_end)
{
    static const char *const aims[] = {"the start of move on n3", "the middle of move on n3",
                                       "the end of move on n3"};
    uint32_t cases = 0;

    (void)snprintf(scenario.actions[0].name, sizeof scenario.actions[0].name, "move");
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        tie(seed, OCTO_FAULT_PAUSE, (struct fault){.action = OCTO_SIM_RUN, .node = 3});
        policies.selected_ppm = 0;
        moments_listen(&policies, &world, &(struct node_event){EVENT_LINE, 1, .text = "other"});
        advance(FROM_NS + OCTO_SECOND);
        moments_listen(&policies, &world, &(struct node_event){EVENT_LINE, 3, .text = "moving"});
        advance(FROM_NS + 2 * OCTO_SECOND);
        ties_reach(&policies, &world, 3, TIE_END);
        advance(FROM_NS + 3 * OCTO_SECOND - 1);
        cr_assert_eq(seen.count, 1);
        cr_assert_str_eq(seen.faults[0].aim, aims[(seen.times[0] - FROM_NS) / OCTO_SECOND]);
        cases |= 1u << (seen.times[0] - FROM_NS) / OCTO_SECOND;
    }
    cr_assert_eq(cases, 7);
}

Test(policies, actions_and_kinds_with_a_drawn_rate_are_tied_too)
{
    uint32_t actions = 0, armed[2] = {0};

    scenario.action_count = 1;
    cluster.actions[0].ppm = CERTAIN_PPM;
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        tie(seed, OCTO_FAULT_DISK_SYNC_ERROR,
            (struct fault){.action = OCTO_SIM_PAUSE, .node = 1, .length_ns = OCTO_SECOND});
        world.options.tuning.rates_ppm[OCTO_FAULT_DISK_SYNC_ERROR] = seed % 2;
        advance(TO_NS);
        actions += seen.count == 1 && seen.faults[0].action == OCTO_SIM_RUN;
        armed[seed % 2] += policies.armed.kind == OCTO_FAULT_DISK_SYNC_ERROR;
    }
    cr_assert(actions > 0 && armed[0] > 0 && armed[1] == 0);
}

Test(policies, a_node_with_a_torn_write_mostly_crashes_again_after_some_work)
{
    uint32_t again = 0;

    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        begin(seed, 3, OCTO_FAULT_KILL, (struct strategy){.outages = OUTAGES_NONE});
        policies.torn = 1u << 3;
        follow((struct fault){.action = OCTO_SIM_POWER_LOSS, .node = 3, .length_ns = OCTO_SECOND});
        advance(TO_NS);
        cr_assert(seen.count == 0 ||
                  (seen.faults[0].node == 3 && seen.times[0] > FROM_NS + 1100 * OCTO_MS));
        again += seen.count;
    }
    cr_assert(again > SEEDS / 2 && again < SEEDS);
}

Test(policies, without_operations_episodes_leave_time_to_recover)
{
    uint32_t gaps = 0;

    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        begin(seed, 3, OCTO_FAULT_KILL, (struct strategy){.outages = OUTAGES_EPISODES});
        episodes_tick(&policies, &world);
        while (world.now < TO_NS) {
            const uint32_t count = policies.episode.count;
            advance(world.now + OCTO_MS);
            if (count == 0 || count == policies.episode.count)
                continue;
            cr_assert_geq(world.now, policies.harmed_until + 3 * OCTO_SECOND);
            gaps++;
        }
    }
    cr_assert_geq(gaps, SEEDS);
}

static struct episode *const episode = &policies.episode;

/* Runs until the first fault of the first episode waits for its trigger. */
static void episode_open(uint64_t seed, enum octo_fault kind)
{
    begin(seed, 3, kind, (struct strategy){.outages = OUTAGES_EPISODES});
    for (octo_node_id id = 1; id <= 3; id++)
        world.hosts[id].up = true;
    policies.server = LEADER;
    episodes_tick(&policies, &world);
    while (episode->stage < EPISODE_LISTENS)
        advance(world.now + OCTO_MS);
    if (episode->stage == EPISODE_IDLES) /* This opening has no trigger. */
        episode_open(seed + 1, kind);
}

static void advance_to_fault(void)
{
    for (const uint32_t count = seen.count; seen.count == count && world.now < TO_NS;)
        advance(world.now + OCTO_MS);
}

static void elect(octo_node_id id)
{
    episode_listen(&policies, &world, &(struct node_event){.kind = EVENT_LEADER, .node = id});
}

Test(policies, an_outage_lasts_until_a_failover_and_later_ones_follow_its_time)
{
    uint32_t measured = 0;

    for (uint64_t seed = 1; seed <= 4ull * SEEDS; seed++) {
        episode_open(seed, OCTO_FAULT_PARTITION_SYMMETRIC);
        advance_to_fault();
        if (!episode->awaits_failover || episode->stage != EPISODE_SETTLES)
            continue;
        advance(seen.times[0] + 3 * OCTO_SECOND);
        cr_assert(seen.count > 1 && episode->count == 1 && episode->returns_ns > world.now);
        cr_assert_arr_eq(seen.faults[1].links, seen.faults[0].links, sizeof seen.faults[0].links);
        elect(1);
        cr_assert_eq(episode->failover_ns, 4 * OCTO_SECOND);
        policies.harmed_until = episode->written_ns = episode->returns_ns;
        advance_to_fault();
        const octo_time_ns ms = seen.faults[seen.count - 1].length_ns / OCTO_MS;
        cr_assert(episode->count == 2 && (ms <= 2000 || (ms >= 2400 && ms <= 10000)));
        measured += ms > 2500; /* The first guess gives no such length. */
    }
    cr_assert_geq(measured, 5);
}

/* Returns false unless the first episode has one fault, whose follower awaits a compaction. */
static bool lag_open(uint64_t seed)
{
    episode_open(seed, OCTO_FAULT_KILL);
    episode->clients = 3;
    advance_to_fault();
    return episode->lags_until != 0 && episode->stage == EPISODE_SETTLES;
}

static void writes_succeed(uint32_t count)
{
    while (count-- > 0)
        episode_answered(&policies, &world, &(struct episode_answer){LEADER, 1, world.now});
}

static void file_delete(octo_node_id id)
{
    episode_listen(&policies, &world,
                   &(struct node_event){.kind = EVENT_DELETE, .node = id, .text = "/log"});
}

Test(policies, a_follower_stays_away_until_a_peer_has_compacted)
{
    uint32_t lags[2] = {0};

    for (uint64_t seed = 1; seed <= 10ull * SEEDS; seed++) {
        if (!lag_open(seed))
            continue;
        const octo_time_ns began = seen.times[0], failover = episode->failover_ns;
        const octo_node_id id = episode->target;
        const bool compacts = lags[1] < lags[0];
        file_delete(LEADER); /* The follower has missed nothing yet. */
        writes_succeed(200);
        file_delete(id);
        advance(began + 3 * failover);
        cr_assert(id != LEADER && seen.down_until[id] > world.now);
        writes_succeed(200);
        if (compacts)
            file_delete(LEADER);
        advance(began + 5 * failover);
        cr_assert_eq(episode->return_is_due && episode->count == 1, !compacts);
        advance(began + 8 * failover);
        cr_assert(!episode->return_is_due || episode->count > 1);
        lags[compacts]++;
    }
    cr_assert_geq(lags[1], 3);
}

Test(policies, an_action_runs_on_the_leader_while_a_follower_lags)
{
    uint32_t lags = 0;

    scenario.action_count = 1;
    cluster.actions[0].ppm = 1;
    for (uint64_t seed = 1; seed <= 10ull * SEEDS; seed++) {
        if (!lag_open(seed))
            continue;
        const uint32_t before = seen.count;
        uint32_t runs = 0;
        writes_succeed(200);
        advance(world.now + 3 * episode->failover_ns);
        for (uint32_t i = before; i < seen.count; i++)
            runs += seen.faults[i].action == OCTO_SIM_RUN && seen.faults[i].node == LEADER;
        cr_assert_eq(runs, 1);
        lags++;
    }
    cr_assert_geq(lags, 3);
}

Test(policies, actions_accompany_the_faults_of_episodes)
{
    uint32_t met = 0;

    scenario.action_count = 1;
    cluster.actions[0].ppm = 1;
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        episode_open(seed, OCTO_FAULT_KILL);
        const uint32_t before = seen.count;
        advance_to_fault();
        const struct fault *const last = &seen.faults[seen.count - 1];
        if (seen.count < before + 2 || last->action != OCTO_SIM_RUN)
            continue;
        cr_assert_neq(last->node, seen.faults[before].node);
        met++;
    }
    cr_assert_geq(met, SEEDS / 8);
}

Test(policies, an_outage_is_not_prolonged_into_the_past)
{
    uint32_t torn = 0;

    for (uint64_t seed = 1; seed <= 4ull * SEEDS; seed++) {
        episode_open(seed, OCTO_FAULT_PAUSE);
        advance_to_fault();
        if (!episode->awaits_failover)
            continue;
        torn += episode_torn(&policies, &world,
                             &(struct fault){.node = episode->target, .length_ns = OCTO_MS});
        advance(world.now + OCTO_SECOND);
        for (uint32_t i = 0; i < seen.count; i++)
            cr_assert_leq(seen.faults[i].length_ns, TO_NS);
    }
    cr_assert_geq(torn, 5);
}

Test(policies, some_outages_begin_right_after_a_message)
{
    uint32_t counts = 0;

    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        episode_open(seed, OCTO_FAULT_PAUSE);
        uint32_t count = 0;
        for (; count < 4 && episode->stage == EPISODE_LISTENS; count++)
            episode_notice(
                &policies, &world, TRIGGER_MESSAGE,
                &(struct node_event){.node = 1 + episode->target % 3, .peer = episode->target});
        if (episode->stage == EPISODE_LISTENS)
            continue;
        advance(world.now + OCTO_MS);
        cr_assert(seen.count >= 1 && strstr(seen.faults[0].aim, "a message from") != NULL);
        counts |= 1u << count;
    }
    cr_assert_eq(counts, 0x1e);
}

static bool sync_triggers(void)
{
    for (uint32_t i = 0; i < 12; i++)
        episode_listen(
            &policies, &world,
            &(struct node_event){EVENT_SYNC, episode->target, i % 2 == 0, .text = "/log"});
    return episode->stage == EPISODE_INJECTS;
}

Test(policies, a_node_that_has_missed_a_backlog_crashes_as_it_catches_up)
{
    uint32_t hits = 0;

    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        episode_open(seed, OCTO_FAULT_KILL);
        advance_to_fault();
        if (!episode->awaits_peer || episode->stage != EPISODE_LISTENS || episode->backlog < 16)
            continue;
        /* A promotion awaits the same, but for longer. */
        if (policies.intents[SLOT_EPISODE].at_ns == episode->returns_ns + 2 * episode->failover_ns)
            continue;
        const octo_node_id id = episode->target;
        episode->awaits_failover = false;
        advance(episode->returns_ns + 1);
        cr_assert_not(sync_triggers(), "the syncs of its start do not count");
        episode_notice(&policies, &world, TRIGGER_MESSAGE,
                       &(struct node_event){.node = id, .peer = 1 + id % 3});
        cr_assert(episode_awaits(&policies, EVENT_SYNC) && sync_triggers());
        advance(world.now + OCTO_MS);
        cr_assert(seen.faults[1].node == id && strstr(seen.faults[1].aim, "syncs") != NULL);
        hits++;
    }
    cr_assert_geq(hits, SEEDS / 16);
}

Test(policies, a_quiet_seed_leaves_a_cluster_alone_until_it_serves)
{
    for (uint64_t seed = 1; seed <= 20; seed++) {
        episode_open(seed, OCTO_FAULT_KILL);
        episode->is_quiet = true;
        advance(TO_NS);
        cr_assert(seen.count > 0 && episode->count == 1);
    }
}

Test(policies, without_an_action_a_third_node_falls_behind_and_then_the_leader_goes)
{
    uint32_t promotions = 0;

    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        episode_open(seed, OCTO_FAULT_PARTITION_SYMMETRIC);
        advance_to_fault();
        const octo_node_id id = episode->target;
        const octo_time_ns returns = episode->returns_ns;
        advance_to_fault();
        const struct run_view view = view_now();
        if (id == LEADER || episode->count > 1 || episode->target != id || world.now < returns ||
            node_hit(&policies, &view, &seen.faults[1]) != 4 - id)
            continue;
        episode_answered(&policies, &world, &(struct episode_answer){LEADER, 7, seen.times[1] - 1});
        cr_assert_eq(episode->stage, EPISODE_LISTENS, "the third node may have that write");
        episode_answered(&policies, &world, &(struct episode_answer){LEADER, 7, world.now});
        advance_to_fault();
        cr_assert_eq(node_hit(&policies, &view, &seen.faults[2]), LEADER);
        cr_assert_lt(seen.times[2], seen.times[1] + seen.faults[1].length_ns);
        promotions++;
    }
    cr_assert_geq(promotions, 3);
}

Test(policies, a_connection_to_a_node_that_catches_up_is_held)
{
    uint32_t holds = 0;

    cluster.ppm[PROGRAMS_LINK_SLOW] = CERTAIN_PPM;
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        episode_open(seed, OCTO_FAULT_KILL);
        advance_to_fault();
        const octo_node_id id = episode->target;
        advance(episode->returns_ns + 1);
        for (uint32_t i = 0; i < 3; i++)
            episode_notice(&policies, &world, TRIGGER_MESSAGE,
                           &(struct node_event){.node = id, .peer = 1 + id % 3});
        advance(world.now + OCTO_MS);
        const struct fault *const last = &seen.faults[seen.count - 1];
        if (last->network.connections == 0)
            continue;
        cr_assert(last->node == 1 + id % 3 && last->network.peer == id);
        cr_assert_gt(last->length_ns, 2 * episode->failover_ns);
        holds++;
    }
    cr_assert_geq(holds, SEEDS / 32);
}

Test(policies, a_new_leader_is_read_at_once_and_its_writes_are_read_from_the_focus)
{
    episode_open(1, OCTO_FAULT_PARTITION_SYMMETRIC);
    advance_to_fault();
    cr_assert_eq(episode->target, LEADER);
    episode->wanted_count = episode->backlog = 0;
    elect(3);
    episode_answered(&policies, &world, &(struct episode_answer){3, 7, world.now});
    cr_assert(episode->wanted_count == 3 && episode->written_key == 7);
    const struct episode_op *const ops = episode->wanted;
    cr_assert(ops[0].node == 3 && !ops[0].writes && ops[1].node == 3 && ops[1].key == KEY_FRESH);
    cr_assert(ops[2].node == LEADER && !ops[2].writes && ops[2].key == KEY_WRITTEN);
}
