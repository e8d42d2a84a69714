/* Clusters of whole nodes whose members change. */
#define NODES 5u
#include "members.h"

static void turns(struct world *world, uint32_t count)
{
    for (uint32_t turn = 0; turn < count; turn++)
        world_turn(world);
}

/* Voters 1 .. voters; the others are formatted to join. */
static struct world *world_new(uint32_t voters)
{
    struct world *world = world_make(1024);

    for (octo_node_id id = 1; id <= NODES; id++) {
        struct octo_config *config = &world->cluster.nodes[id].config;
        config->members_max = NODES;
        config->node_count = id <= voters ? voters : 0;
    }
    world_start(world);
    leader_await(world);
    return world;
}

static struct octo_members members_of(const struct world *world, octo_node_id id)
{
    struct octo_members members;

    octo_node_members(world->cluster.nodes[id].node, &members);
    return members;
}

static void writes_do(struct world *world, uint32_t count)
{
    static uint64_t sequence;
    const struct octo_kv_command command = {.op = OCTO_KV_SET,
                                            .key = (const uint8_t *)"key",
                                            .key_size = 3,
                                            .value = (const uint8_t *)"value",
                                            .value_size = 5};

    for (uint32_t i = 0; i < count; i++) {
        uint8_t bytes[64];
        struct octo_buffer out = {.bytes = bytes, .capacity = sizeof bytes};
        cr_assert_eq(octo_kv_encode(&command, &out), OCTO_ERR_OK);
        sequence++;
        for (uint32_t try = 0; try < 50 && world->answered != sequence; try++) {
            struct octo_event event = {
                .kind = OCTO_EVENT_REQUEST,
                .request = {.client = 7, .sequence = sequence, .command = bytes, .size = out.size}};
            leader_await(world);
            member_step(world, leader_of(world), &event);
            for (uint32_t turn = 0; turn < 2000 && world->answered != sequence; turn++)
                world_turn(world);
        }
        cr_assert_eq(world->answered, sequence);
    }
}

static enum octo_err change_ask(struct world *world, octo_node_id id,
                                struct octo_members_change change)
{
    struct octo_event event = {.kind = OCTO_EVENT_MEMBERS,
                               .members = {.token = 9, .change = &change}};

    world->change = (struct octo_effect){.members = {.status = OCTO_ERR_IO}};
    member_step(world, id, &event);
    return world->change.members.status;
}

/* Asks until it is done: a leader may be new, and a learner behind. */
static void change_do(struct world *world, struct octo_members_change change)
{
    for (uint32_t try = 0; try < 100; try++) {
        leader_await(world);
        (void)change_ask(world, leader_of(world), change);
        for (uint32_t turn = 0; turn < 3000 && world->change.members.status == OCTO_ERR_IO; turn++)
            world_turn(world);
        if (world->change.members.status == OCTO_ERR_OK) {
            cr_assert_eq(world->change.members.token, 9);
            return;
        }
        turns(world, 300);
    }
    cr_assert_fail("no change: %s", octo_err_text(world->change.members.status));
}

static void voters_do(struct world *world, uint32_t voters)
{
    change_do(world, (struct octo_members_change){.kind = OCTO_MEMBERS_SET, .voters = voters});
    turns(world, 3000);
    cr_assert_eq(members_of(world, leader_of(world)).voters, voters);
    cr_assert_eq(members_of(world, leader_of(world)).outgoing, 0);
}

static void learner_add(struct world *world, octo_node_id id)
{
    change_do(world, (struct octo_members_change){.kind = OCTO_MEMBERS_ADD, .id = id});
}

static void all_restart(struct world *world)
{
    for (octo_node_id id = 1; id <= NODES; id++) {
        snapdisk_crash(world->members[id].disk, &world->random);
        member_boot(world, id, false);
    }
    turns(world, 5000);
}

/* Nobody knows them yet: they wait, for however long. */
Test(membership, who_joins_never_campaigns)
{
    struct world *world = world_new(1);

    turns(world, 20000);
    for (octo_node_id id = 2; id <= NODES; id++) {
        cr_assert_eq(view_of(world, id).role, OCTO_ROLE_FOLLOWER);
        cr_assert_eq(view_of(world, id).term, 0);
        cr_assert_eq(members_of(world, id).voters, 0);
    }
    world_free(world);
}

/* One, two, five, three and one again, over snapshots and restarts. */
Test(membership, grows_and_shrinks)
{
    struct world *world = world_new(1);

    writes_do(world, 50);
    learner_add(world, 2);
    voters_do(world, 0x06);
    writes_do(world, 50);
    for (octo_node_id id = 3; id <= 5; id++)
        learner_add(world, id);
    voters_do(world, 0x3e);
    writes_do(world, 30);
    caught_up_await(world);
    all_restart(world);
    for (octo_node_id id = 1; id <= NODES; id++) {
        cr_assert_eq(members_of(world, id).voters, 0x3e, "node %u", id);
        cr_assert_eq(members_of(world, id).items[2].id, 3);
    }
    voters_do(world, 0x38);
    cr_assert_neq(leader_of(world), 1);
    cr_assert_neq(leader_of(world), 2);
    writes_do(world, 50);
    voters_do(world, 0x20);
    cr_assert_eq(leader_of(world), 5);
    writes_do(world, 50);
    world_free(world);
}

/* An empty machine under a new id. */
static void successor_boot(struct world *world, octo_node_id id)
{
    struct member *member = &world->members[octo_slot(id)];

    snapdisk_free(member->disk);
    member->disk = snapdisk_make();
    world->cluster.nodes[octo_slot(id)].config.node_id = id;
    world->cluster.nodes[octo_slot(id)].config.node_count = 0;
    member_boot(world, octo_slot(id), true);
}

/* Three slots serve for forty replacements, of leaders too, over snapshots and restarts. */
Test(membership, slots_are_given_again_and_ids_never)
{
    struct world *world = world_new(3);

    for (uint32_t round = 0; round < 40; round++) {
        const octo_node_id gone = world->cluster.nodes[1 + round % 3].config.node_id;
        writes_do(world, 7);
        change_do(world, (struct octo_members_change){.kind = OCTO_MEMBERS_REMOVE, .id = gone});
        turns(world, 3000);
        writes_do(world, 1);
        cr_assert_eq(change_ask(world, leader_of(world),
                                (struct octo_members_change){.kind = OCTO_MEMBERS_ADD, .id = gone}),
                     OCTO_ERR_ID_USED);
        cr_assert(octo_node_removed(world->cluster.nodes[leader_of(world)].node, gone));
        successor_boot(world, gone + OCTO_NODES_MAX);
        learner_add(world, gone + OCTO_NODES_MAX);
        voters_do(world, 0x0e);
        if (round % 8 == 7)
            all_restart(world);
    }
    writes_do(world, 1);
    turns(world, 3000);
    for (uint32_t slot = 1; slot <= 3; slot++) {
        cr_assert_eq(members_of(world, slot).items[0].id, 211);
        cr_assert_eq(view_of(world, slot).applied, view_of(world, leader_of(world)).last);
        cr_assert_eq(view_of(world, slot).leader,
                     world->cluster.nodes[leader_of(world)].config.node_id);
    }
    world_free(world);
}

/* A node had all of the log, and its last answer comes when one that has none is in its slot. */
Test(membership, no_answer_counts_for_a_successor)
{
    struct world *world = world_new(3);
    struct octo_node_report report;
    uint8_t bytes[128];

    writes_do(world, 3);
    const octo_node_id leader = leader_of(world);
    const octo_node_id gone = leader % 3 + 1;
    change_do(world, (struct octo_members_change){.kind = OCTO_MEMBERS_REMOVE, .id = gone});
    world->cluster.nodes[gone].away = true;
    learner_add(world, gone + OCTO_NODES_MAX);
    const struct octo_message late = {
        .type = OCTO_MESSAGE_APPEND_RESPONSE,
        .from = gone,
        .to = leader,
        .term = view_of(world, leader).term,
        .append_response = {.granted = 1, .index = 3, .hint_index = 3}};
    struct octo_event event = {
        .kind = OCTO_EVENT_MESSAGE,
        .message = {bytes, octo_message_encode(&late, 3, bytes, sizeof bytes)}};
    member_step(world, leader, &event);
    octo_node_tell(world->cluster.nodes[leader].node, &octo_machine_kv, &report);
    cr_assert_eq(report.nodes[gone - 1].match, 0);
    world_free(world);
}

/* It goes on until that is committed, and its clients are told. */
Test(membership, leader_removes_itself)
{
    struct world *world = world_new(3);
    const octo_node_id leader = leader_of(world);

    writes_do(world, 5);
    cr_assert_eq(
        change_ask(world, leader,
                   (struct octo_members_change){.kind = OCTO_MEMBERS_REMOVE, .id = leader}),
        OCTO_ERR_IO, "not answered yet");
    for (uint32_t turn = 0; turn < TURNS && view_of(world, leader).role == OCTO_ROLE_LEADER; turn++)
        world_turn(world);
    cr_assert_eq(world->change.members.status, OCTO_ERR_OK);
    cr_assert_eq(view_of(world, leader).commit, world->change.members.index);
    turns(world, 20000);
    const octo_term term = view_of(world, leader_of(world)).term;
    cr_assert_neq(leader_of(world), leader);
    turns(world, 50000);
    cr_assert_eq(view_of(world, leader_of(world)).term, term, "nobody disturbs the others");
    world_free(world);
}

Test(membership, may_be_as_long_as_a_command)
{
    static const uint8_t about[101];
    struct octo_members_change add = {
        .kind = OCTO_MEMBERS_ADD, .id = 4, .about = about, .about_size = sizeof about - 1};
    struct world *world = world_make(1024);
    struct octo_members first, next;
    uint8_t bytes[OCTO_MEMBERS_BYTES_MAX];

    octo_members_first(&first, 3);
    cr_assert_eq(octo_members_change(&first, &add, NODES, &next), OCTO_ERR_OK);
    for (octo_node_id id = 1; id <= NODES; id++) {
        struct octo_config *config = &world->cluster.nodes[id].config;
        config->members_max = NODES;
        config->node_count = id <= 3 ? 3 : 0;
        config->command_bytes_max = octo_members_encode(&next, bytes);
    }
    world_start(world);
    leader_await(world);
    turns(world, 1000);
    add.about_size++;
    cr_assert_eq(change_ask(world, leader_of(world), add), OCTO_ERR_RANGE);
    add.about_size--;
    change_do(world, add);
    world_free(world);
}

Test(membership, one_change_at_a_time)
{
    struct world *world = world_new(3);
    const struct octo_members_change add = {.kind = OCTO_MEMBERS_ADD, .id = 4};
    const struct octo_members_change promote = {.kind = OCTO_MEMBERS_PROMOTE, .id = 4};
    const octo_node_id leader = leader_of(world);

    cr_assert_eq(change_ask(world, leader % 3 + 1, add), OCTO_ERR_NOT_LEADER);
    cr_assert_eq(world->change.members.leader, view_of(world, leader % 3 + 1).leader);
    cr_assert_eq(change_ask(world, leader, add), OCTO_ERR_NOT_READY,
                 "nothing of its own term is committed");
    writes_do(world, 30);
    cr_assert_eq(change_ask(world, leader, add), OCTO_ERR_IO);
    cr_assert_eq(change_ask(world, leader, promote), OCTO_ERR_CHANGING);
    turns(world, 100);
    world->cluster.nodes[4].away = true;
    writes_do(world, 30);
    turns(world, 2000); /* longer than an election time-out */
    cr_assert_eq(change_ask(world, leader, promote), OCTO_ERR_BEHIND);
    world->cluster.nodes[4].away = false;
    change_do(world, promote);
    cr_assert_eq(members_of(world, leader).voters, 0x1e);
    world_free(world);
}

/* An entry that was never committed is replaced, and with it the members that it brought: those
 * before count again. */
Test(membership, uncommitted_change_rolls_back)
{
    for (uint32_t snapshot = 0; snapshot < 2; snapshot++) {
        struct world *world = world_new(3);
        writes_do(world, 5);
        const octo_node_id leader = leader_of(world);
        turns(world, 1000);
        world->cluster.nodes[leader].away = true;
        (void)change_ask(world, leader,
                         (struct octo_members_change){.kind = OCTO_MEMBERS_SET,
                                                      .voters = octo_members_bit(leader)});
        cr_assert_eq(members_of(world, leader).outgoing, 0x0e);
        turns(world, 20000);
        writes_do(world, snapshot == 0 ? 5 : 100);
        world->cluster.nodes[leader].away = false;
        for (uint32_t turn = 0; turn < TURNS && members_of(world, leader).index != 0; turn++)
            world_turn(world);
        cr_assert_eq(members_of(world, leader).voters, 0x0e);
        cr_assert_eq(members_of(world, leader).outgoing, 0);
        world_free(world);
    }
}
