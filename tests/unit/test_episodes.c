/* The episodes of a cluster's seeds. */
#include "policies_rig.h"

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

Test(episodes, an_outage_lasts_until_a_failover_and_later_ones_follow_its_time)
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

Test(episodes, a_follower_stays_away_until_a_peer_has_compacted)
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

Test(episodes, an_action_runs_on_the_leader_while_a_follower_lags)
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

Test(episodes, actions_accompany_the_faults_of_episodes)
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

Test(episodes, an_outage_is_not_prolonged_into_the_past)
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

Test(episodes, some_outages_begin_right_after_a_message)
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

Test(episodes, a_node_that_has_missed_a_backlog_crashes_as_it_catches_up)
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

Test(episodes, a_quiet_seed_leaves_a_cluster_alone_until_it_serves)
{
    for (uint64_t seed = 1; seed <= 20; seed++) {
        episode_open(seed, OCTO_FAULT_KILL);
        episode->is_quiet = true;
        advance(TO_NS);
        cr_assert(seen.count > 0 && episode->count == 1);
    }
}

Test(episodes, without_an_action_a_third_node_falls_behind_and_then_the_leader_goes)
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

Test(episodes, a_connection_to_a_node_that_catches_up_is_held)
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

Test(episodes, a_new_leader_is_read_at_once_and_its_writes_are_read_from_the_focus)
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
