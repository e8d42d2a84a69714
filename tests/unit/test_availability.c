/* These tests cover situations in which a cluster could lose its leader although a majority of
 * its nodes was healthy: unsafe membership changes, a healed log, and large entries. */
#define NODES 4u
#include "kernel/kv_calls.h"
#include "members.h"

#define TIMEOUT_NS (150 * OCTO_MS) /* These are the intervals of octo_config_small. */
#define BEAT_NS    (30 * OCTO_MS)

static void pass(struct world *world, octo_time_ns time)
{
    for (const octo_time_ns end = world->now + time; world->now < end;)
        world_turn(world);
}

/* Nodes 1 to 3 vote, and node 4 is formatted to join. */
static struct world *world_new(void)
{
    struct world *world = world_make(1024);

    for (octo_node_id id = 1; id <= NODES; id++) {
        world->cluster.nodes[id].config.members_max = NODES;
        world->cluster.nodes[id].config.node_count = id <= 3 ? 3 : 0;
    }
    return world;
}

static octo_node_id settle(struct world *world)
{
    world_start(world);
    leader_await(world);
    pass(world, TIMEOUT_NS);
    return leader_of(world);
}

static octo_node_id after(octo_node_id id)
{
    return id % 3 + 1;
}

static uint32_t probe_of(const struct world *world, octo_node_id id, enum octo_mark mark)
{
    return octo_node_marks(world->cluster.nodes[id].node)[mark];
}

/* Submits an MSET of `pairs` keys to a node, as the first command of a new session. */
static void mset_submit(struct world *world, octo_node_id id, uint32_t pairs)
{
    static octo_client_id client;
    struct octo_kv_argument arguments[200];
    uint8_t bytes[4096];
    struct octo_buffer out = {.bytes = bytes, .capacity = sizeof bytes};

    for (uint32_t i = 0; i < 2 * pairs; i++)
        arguments[i] = (struct octo_kv_argument){(const uint8_t *)"key", 3};
    cr_assert_eq(octo_kv_calls_begin(&out, 0), OCTO_ERR_OK);
    cr_assert_eq(octo_kv_calls_add(&out, OCTO_KV_CALL_MSET, arguments, 2 * pairs), OCTO_ERR_OK);
    struct octo_event event = {
        .kind = OCTO_EVENT_REQUEST,
        .request = {.client = 1 + client++ % 8, .sequence = 1, .command = bytes, .size = out.size}};
    member_step(world, id, &event);
}

/* ---- Membership changes ---------------------------------------------------------------------- */

static enum octo_err change(struct world *world, enum octo_members_change_kind kind,
                            octo_node_id id, enum octo_members_check check)
{
    const struct octo_members_change wanted = {.kind = kind, .id = id, .check = check};
    struct octo_event event = {.kind = OCTO_EVENT_MEMBERS,
                               .members = {.token = 9, .change = &wanted}};
    const octo_time_ns end = world->now + 2 * TIMEOUT_NS;

    world->change = (struct octo_effect){.members = {.status = OCTO_ERR_TIMED_OUT}};
    member_step(world, leader_of(world), &event);
    while (world->change.kind == 0 && world->now < end)
        world_turn(world);
    return world->change.members.status;
}

Test(availability, a_change_needs_a_responsive_majority)
{
    for (uint32_t variant = 0; variant < 4; variant++) {
        const bool probe = variant >= 2;
        const enum octo_members_check check =
            probe ? OCTO_MEMBERS_CHECK_PROBE : OCTO_MEMBERS_CHECK_RECENT;
        struct world *world = world_new();
        const octo_node_id leader = settle(world);
        const octo_node_id dead = after(leader);
        const enum octo_members_change_kind kind =
            variant % 2 == 0 ? OCTO_MEMBERS_REMOVE : OCTO_MEMBERS_DEMOTE;

        world->cluster.nodes[dead].away = true;
        if (!probe) /* A probe notices it at once. */
            pass(world, TIMEOUT_NS + BEAT_NS);
        cr_assert_eq(change(world, kind, after(dead), check), OCTO_ERR_NO_MAJORITY);
        cr_assert_eq(world->change.members.nodes, octo_members_bit(dead));
        cr_assert_eq(change(world, kind, leader, check), OCTO_ERR_NO_MAJORITY);
        cr_assert_eq(change(world, kind, dead, check), OCTO_ERR_OK);
        world_free(world);
    }
}

Test(availability, a_forced_change_completes_when_the_node_returns)
{
    struct world *world = world_new();
    const octo_node_id dead = after(settle(world));
    struct octo_members members;

    world->cluster.nodes[dead].away = true;
    pass(world, 2 * TIMEOUT_NS);
    cr_assert_eq(change(world, OCTO_MEMBERS_REMOVE, after(dead), OCTO_MEMBERS_CHECK_NONE),
                 OCTO_ERR_TIMED_OUT);
    world->cluster.nodes[dead].away = false;
    pass(world, 20 * TIMEOUT_NS);
    octo_node_members(world->cluster.nodes[dead].node, &members);
    cr_assert_eq(members.voters, 0x0e & ~octo_members_bit(after(dead)));
    cr_assert_eq(members.outgoing, 0);
    world_free(world);
}

Test(availability, a_change_needs_a_node_that_may_lead)
{
    struct world *world = world_new();

    world->cluster.nodes[2].config.never_leads = world->cluster.nodes[3].config.never_leads = true;
    cr_assert_eq(settle(world), 1);
    cr_assert_eq(change(world, OCTO_MEMBERS_REMOVE, 1, OCTO_MEMBERS_CHECK_PROBE),
                 OCTO_ERR_NO_CANDIDATE);
    cr_assert_eq(world->change.members.nodes, 0x0c);
    cr_assert_eq(change(world, OCTO_MEMBERS_REMOVE, 2, OCTO_MEMBERS_CHECK_PROBE), OCTO_ERR_OK);
    world_free(world);
}

/* The leader fails when only node 3 has its last entry, so the other node cannot win. */
Test(availability, a_node_that_never_leads_passes_on_the_latest_log)
{
    struct world *world = world_new();

    world->cluster.nodes[3].config.never_leads = true;
    const octo_node_id leader = settle(world);
    const octo_node_id other = 3 - leader;

    world->cluster.nodes[other].away = true;
    mset_submit(world, leader, 1);
    pass(world, BEAT_NS);
    world->cluster.nodes[leader].away = true;
    world->cluster.nodes[other].away = false;
    const octo_index last = view_of(world, 3).last;
    cr_assert_lt(view_of(world, other).last, last);
    pass(world, 12 * TIMEOUT_NS);
    cr_assert_eq(leader_of(world), other);
    cr_assert_gt(view_of(world, other).commit, last);
    cr_assert_eq(probe_of(world, 3, OCTO_MARK_TRANSFER_PREFERRED), 1);
    world_free(world);
}

Test(availability, a_node_that_never_leads_does_so_as_the_only_voter)
{
    struct world *world = world_new();

    world->cluster.nodes[3].config.never_leads = true;
    const octo_node_id leader = settle(world);

    cr_assert_eq(change(world, OCTO_MEMBERS_REMOVE, 3 - leader, OCTO_MEMBERS_CHECK_NONE),
                 OCTO_ERR_OK);
    cr_assert_eq(change(world, OCTO_MEMBERS_DEMOTE, leader, OCTO_MEMBERS_CHECK_NONE), OCTO_ERR_OK);
    pass(world, 4 * TIMEOUT_NS);
    cr_assert_eq(leader_of(world), 3);
    world_free(world);
}

Test(availability, a_leader_of_last_resort_is_no_candidate_for_a_change)
{
    struct world *world = world_new();

    world->cluster.nodes[2].config.never_leads = world->cluster.nodes[3].config.never_leads = true;
    cr_assert_eq(settle(world), 1);
    cr_assert_eq(change(world, OCTO_MEMBERS_REMOVE, 1, OCTO_MEMBERS_CHECK_NONE), OCTO_ERR_OK);
    pass(world, 30 * TIMEOUT_NS);
    const octo_node_id leader = leader_of(world);
    cr_assert_geq(leader, 2);
    cr_assert_eq(change(world, OCTO_MEMBERS_REMOVE, 5 - leader, OCTO_MEMBERS_CHECK_PROBE),
                 OCTO_ERR_NO_CANDIDATE);
    world_free(world);
}

Test(availability, a_dead_learner_is_not_caught_up)
{
    struct world *world = world_new();
    const octo_node_id leader = settle(world);
    struct octo_node_report report;

    cr_assert_eq(change(world, OCTO_MEMBERS_ADD, 4, OCTO_MEMBERS_CHECK_PROBE), OCTO_ERR_OK);
    pass(world, 2 * TIMEOUT_NS);
    world->cluster.nodes[4].away = true;
    cr_assert_eq(change(world, OCTO_MEMBERS_PROMOTE, 4, OCTO_MEMBERS_CHECK_PROBE), OCTO_ERR_BEHIND);
    cr_assert_eq(world->change.members.nodes, octo_members_bit(4));
    pass(world, BEAT_NS);
    octo_node_tell(world->cluster.nodes[leader].node, &octo_machine_kv, &report);
    cr_assert_not(report.nodes[3].caught_up);
    cr_assert_eq(change(world, OCTO_MEMBERS_PROMOTE, 4, OCTO_MEMBERS_CHECK_RECENT),
                 OCTO_ERR_BEHIND);
    world->cluster.nodes[4].away = false;
    cr_assert_eq(change(world, OCTO_MEMBERS_PROMOTE, 4, OCTO_MEMBERS_CHECK_PROBE), OCTO_ERR_OK);
    world_free(world);
}

/* ---- Lost log files -------------------------------------------------------------------------- */

static void restart(struct world *world, octo_node_id id, bool loses_log)
{
    struct snapdisk *disk = world->members[id].disk;

    snapdisk_crash(disk, &world->random);
    for (uint32_t i = 0; loses_log && i < SNAPDISK_FILES; i++) {
        struct snapdisk_file *file = &disk->files[i];
        if (file->name >> 24 == OCTO_FILE_MAIN || file->name >> 24 == OCTO_FILE_RECOVERY)
            file->name = file->durable_name = SNAPDISK_NONE;
    }
    member_boot(world, id, false);
    while (view_of(world, id).role == OCTO_ROLE_STARTING)
        world_turn(world);
}

/* The third node never leads, so the healed one has to, also after it has restarted again. */
Test(availability, a_healed_node_takes_over)
{
    for (uint32_t again = 0; again < 2; again++) {
        struct world *world = world_new();
        world->cluster.nodes[3].config.never_leads = true;
        const octo_node_id leader = settle(world);
        const octo_node_id healed = 3 - leader;

        mset_submit(world, leader, 1);
        pass(world, TIMEOUT_NS);
        restart(world, healed, true);
        cr_assert_neq(view_of(world, healed).floor_index, 0);
        pass(world, TIMEOUT_NS);
        cr_assert_eq(view_of(world, healed).floor_index, 0);
        cr_assert_eq(probe_of(world, healed, OCTO_MARK_RECOVERED), 1);
        cr_assert_eq(leader_of(world), leader);
        world->cluster.nodes[leader].away = true;
        if (again == 1)
            restart(world, healed, false);
        pass(world, 4 * TIMEOUT_NS);
        cr_assert_eq(leader_of(world), healed);
        world_free(world);
    }
}

static void log_end_deliver(struct world *world, octo_node_id to, octo_node_id from,
                            uint64_t number)
{
    uint8_t bytes[128];
    const octo_term term = view_of(world, from).term;
    const struct octo_message message = {.type = OCTO_MESSAGE_LOG_END,
                                         .from = from,
                                         .to = to,
                                         .term = term,
                                         .log_end = {number, 1, term, 0}};
    struct octo_event event = {.kind = OCTO_EVENT_MESSAGE, .message = {.bytes = bytes}};

    event.message.size = octo_message_encode(&message, 3, bytes, sizeof bytes);
    member_step(world, to, &event);
}

Test(availability, an_answer_to_another_incarnation_bounds_no_loss)
{
    struct world *world = world_new();
    const octo_node_id leader = settle(world);
    const octo_node_id healed = after(leader);

    restart(world, healed, true);
    while (view_of(world, healed).leader == 0)
        world_turn(world);
    log_end_deliver(world, healed, leader, 12345);
    cr_assert_eq(probe_of(world, healed, OCTO_MARK_FLOOR_LEARNED), 0);
    pass(world, TIMEOUT_NS);
    cr_assert_eq(probe_of(world, healed, OCTO_MARK_FLOOR_LEARNED), 1);
    world_free(world);
}

/* ---- Slow links ------------------------------------------------------------------------------ */

/* The followers' answers wait behind their own data, so the leader sees only that data arrive. */
Test(availability, a_leader_counts_arriving_data_as_answers_and_as_progress)
{
    struct world *world = world_new();
    const octo_node_id leader = settle(world);
    const struct octo_effects *effects = &world->cluster.nodes[leader].effects;

    world->cluster.nodes[leader].away = true;
    mset_submit(world, leader, 1);
    for (uint32_t beat = 0; beat < 40; beat++) {
        uint32_t heartbeats = 0;
        world->now += BEAT_NS;
        member_step(
            world, leader,
            &(struct octo_event){.kind = OCTO_EVENT_RECEIVING, .receiving = {after(leader)}});
        member_step(world, leader, &(struct octo_event){.kind = OCTO_EVENT_TIMER});
        for (const struct octo_effect *at = effects->items; at < effects->items + effects->count;
             at++)
            heartbeats +=
                at->kind == OCTO_EFFECT_SEND &&
                octo_message_begins(at->send.bytes, at->send.size, OCTO_MESSAGE_APPEND_REQUEST);
        cr_assert_eq(heartbeats, 2, "at heartbeat %u", beat);
        while (world->cluster.nodes[leader].op_count > 0)
            disk_turn(world, leader);
    }
    world_free(world);
}

/* ---- The work of a step ---------------------------------------------------------------------- */

static octo_time_ns stopwatch(void *context)
{
    octo_time_ns *clock = context;

    return *clock += 4 * OCTO_MS;
}

/* Commits six MSETs of 100 pairs together. Returns the most that one event-loop iteration of the
 * leader applies, however many TIMERs it has. */
static uint64_t applied_at_once(struct world *world, octo_time_ns *clock)
{
    for (octo_node_id id = 1; id <= NODES; id++)
        world->cluster.nodes[id].config.gathers = true;
    world_start(world);
    for (octo_node_id id = 1; id <= NODES; id++) {
        world->cluster.nodes[id].effects.stopwatch = stopwatch;
        world->cluster.nodes[id].effects.stopwatch_context = clock;
    }
    pass(world, 4 * TIMEOUT_NS);
    const octo_node_id leader = leader_of(world);
    const octo_index end = view_of(world, leader).applied + 6;
    uint64_t most = 0;

    for (uint32_t i = 0; i < 6; i++)
        mset_submit(world, leader, 100);
    while (view_of(world, leader).commit < end)
        world_turn(world);
    for (octo_index applied = view_of(world, leader).applied; applied < end;) {
        world->now++;
        for (uint32_t i = 0; i < 8; i++)
            member_step(world, leader, &(struct octo_event){.kind = OCTO_EVENT_TIMER});
        cr_assert_lt(applied, view_of(world, leader).applied);
        most = octo_max_u64(most, view_of(world, leader).applied - applied);
        applied = view_of(world, leader).applied;
        cr_assert(applied == end ||
                  world->cluster.nodes[leader].effects.deadline == world->now + 1);
    }
    return most;
}

Test(availability, bytes_keys_and_time_bound_a_step)
{
    static const struct {
        uint32_t bytes, keys;
        octo_time_ns ns;
        uint64_t entries;
        uint32_t slow;
    } cases[] = {
        {.bytes = 1, .entries = 1},
        {.keys = 150, .entries = 2},
        {.ns = 40 * OCTO_MS, .entries = 3},
        {.ns = 4 * OCTO_MS, .entries = 1, .slow = 7}, /* The stopwatch also delays the no-op. */
    };

    for (uint32_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct world *world = world_new();
        octo_time_ns clock = 0;
        for (octo_node_id id = 1; id <= NODES; id++) {
            struct memory_node *member = &world->cluster.nodes[id];
            member->config.apply_bytes_max = cases[i].bytes;
            member->config.apply_keys_max = cases[i].keys;
            member->config.apply_ns_max = cases[i].ns;
        }
        cr_assert_eq(applied_at_once(world, &clock), cases[i].entries, "case %u", i);
        cr_assert_eq(probe_of(world, leader_of(world), OCTO_MARK_APPLY_SLOW), cases[i].slow);
        world_free(world);
    }
}
