/* The policies that choose the faults of programs. */
#include "policies_rig.h"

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
