/* These tests start a node on an older directory or a new one (kernel/raft/rollback.c). */
#include "kernel/kv_calls.h"
#include "kernel/wire/wire.h"
#include "members.h"

#define TIMEOUT_NS (150 * OCTO_MS) /* This is the election timeout of octo_config_small. */

static void pass(struct world *world, octo_time_ns time)
{
    for (const octo_time_ns end = world->now + time; world->now < end;)
        world_turn(world);
}

/* Node 1 leads the new cluster, and node 2 never leads. */
static struct world *world_new(uint32_t snapshot_entries)
{
    struct world *world = world_make(1024);

    for (octo_node_id id = 1; id <= NODES; id++) {
        world->cluster.nodes[id].config.detects_rollback = true;
        world->cluster.nodes[id].config.snapshot_entries = snapshot_entries;
        world->members[id].may_halt = true;
    }
    world->cluster.nodes[2].config.never_leads = true;
    world->cluster.nodes[3].away = true;
    world_start(world);
    leader_await(world);
    world->cluster.nodes[3].away = false;
    pass(world, TIMEOUT_NS);
    cr_assert_eq(leader_of(world), 1);
    return world;
}

static void write_some(struct world *world, const char *value, uint32_t count)
{
    const struct octo_kv_argument arguments[] = {{(const uint8_t *)"key", 3},
                                                 {(const uint8_t *)value, (uint32_t)strlen(value)}};
    static uint64_t sequence;
    uint8_t bytes[64];
    struct octo_buffer out = {.bytes = bytes, .capacity = sizeof bytes};

    cr_assert_eq(octo_kv_calls_begin(&out, 0), OCTO_ERR_OK);
    cr_assert_eq(octo_kv_calls_add(&out, OCTO_KV_CALL_MSET, arguments, 2), OCTO_ERR_OK);
    for (uint32_t i = 0; i < count; i++) {
        struct octo_event event = {
            .kind = OCTO_EVENT_REQUEST,
            .request = {.client = 1, .sequence = ++sequence, .command = bytes, .size = out.size}};
        member_step(world, leader_of(world), &event);
        pass(world, OCTO_MS);
    }
    pass(world, TIMEOUT_NS);
}

static struct snapdisk *disk_copy(const struct snapdisk *disk)
{
    struct snapdisk *copy = snapdisk_make();

    for (uint32_t i = 0; i < SNAPDISK_FILES; i++) {
        struct snapdisk_file file = disk->files[i];
        file.cache = memcpy(copy->files[i].cache, file.cache, SNAPDISK_BYTES);
        file.durable = memcpy(copy->files[i].durable, file.durable, SNAPDISK_BYTES);
        copy->files[i] = file;
    }
    return copy;
}

/* NULL stands for a new directory. */
static void roll_back(struct world *world, octo_node_id id, struct snapdisk *older)
{
    snapdisk_free(world->members[id].disk);
    world->members[id].disk = older != NULL ? older : snapdisk_make();
    member_boot(world, id, older == NULL);
}

static struct octo_commit_record record_of(const struct world *world, octo_node_id id)
{
    const struct octo_node_view view = view_of(world, id);
    struct octo_entry entry = {.chain = view.base_chain};

    (void)octo_node_entry(world->cluster.nodes[id].node, view.commit, &entry);
    return (struct octo_commit_record){
        .index = view.commit, .chain = entry.chain, .term = view.term};
}

static void restart(struct world *world, octo_node_id id, const struct octo_commit_record *record)
{
    struct octo_event event = {.kind = OCTO_EVENT_BOOT, .boot = {.seed = id, .commit = record}};

    memory_node_init(&world->cluster.nodes[id], &octo_machine_kv);
    member_step(world, id, &event);
}

static struct octo_node_report report_of(const struct world *world, octo_node_id id)
{
    struct octo_node_report report;

    octo_node_tell(world->cluster.nodes[id].node, &octo_machine_kv, &report);
    return report;
}

static void deliver(struct world *world, const struct octo_message *message)
{
    uint8_t bytes[256];
    struct octo_event event = {.kind = OCTO_EVENT_MESSAGE, .message = {.bytes = bytes}};

    event.message.size = octo_message_encode(message, world->cluster.nodes[1].config.cluster_id,
                                             bytes, sizeof bytes);
    member_step(world, message->to, &event);
}

/* ---- The leader as a witness ----------------------------------------------------------------- */

Test(rollback, the_follower_halts_and_the_leader_forgets_its_progress)
{
    for (uint32_t variant = 0; variant < 2; variant++) {
        struct world *world = world_new(0);
        struct snapdisk *older = variant == 0 ? disk_copy(world->members[3].disk) : NULL;

        write_some(world, "a", 3);
        roll_back(world, 3, older);
        pass(world, TIMEOUT_NS);
        cr_assert_eq(world->members[3].halted, OCTO_ERR_ROLLED_BACK);
        cr_assert(report_of(world, 1).nodes[2].rolled_back);
        cr_assert_eq(report_of(world, 1).nodes[2].match, 0);
        write_some(world, "b", 1);
        cr_assert_eq(view_of(world, 2).commit, view_of(world, 1).last);
        world_free(world);
    }
}

/* A node without the switch ignores the order to halt, as older releases do. */
Test(rollback, a_follower_that_does_not_halt_gets_no_entries_and_is_no_quorum)
{
    struct world *world = world_new(0);

    write_some(world, "a", 3);
    world->cluster.nodes[3].config.detects_rollback = false;
    roll_back(world, 3, NULL);
    pass(world, 4 * TIMEOUT_NS);
    cr_assert_eq(leader_of(world), 1);
    cr_assert(report_of(world, 1).nodes[2].rolled_back);
    cr_assert_eq(view_of(world, 3).last, 0);
    world->cluster.nodes[2].away = true;
    const octo_term term = view_of(world, 1).term;
    pass(world, 3 * TIMEOUT_NS);
    cr_assert(leader_of(world) == 0 || view_of(world, 1).term > term);
    world_free(world);
}

/* The tests take the rounds from the leader's next message. */
static uint64_t round_now(struct world *world)
{
    struct octo_message message = {.type = OCTO_MESSAGE_NONE};

    while (message.type != OCTO_MESSAGE_APPEND_REQUEST) {
        world_turn(world);
        const struct memory_packet *packet = memory_packet_at(&world->cluster, 0);
        if (world->cluster.count > 0)
            cr_assert_eq(octo_message_decode(packet->bytes, packet->size,
                                             world->cluster.nodes[1].config.cluster_id, &message),
                         OCTO_ERR_OK);
    }
    return message.append_request.round;
}

static bool refusal_accuses(struct world *world, uint64_t round, bool lost)
{
    deliver(world,
            &(struct octo_message){.type = OCTO_MESSAGE_APPEND_RESPONSE,
                                   .from = 3,
                                   .to = 1,
                                   .term = view_of(world, 1).term,
                                   .append_response = {.index = 1, .round = round, .lost = lost}});
    return report_of(world, 1).nodes[2].rolled_back;
}

Test(rollback, late_refusals_and_known_losses_accuse_nobody)
{
    struct world *world = world_new(0);

    pass(world, 100 * TIMEOUT_NS);
    const uint64_t of_earlier_term = round_now(world);
    world->cluster.nodes[3].away = true;
    restart(world, 1, NULL);
    leader_await(world);
    world->cluster.nodes[3].away = false;
    pass(world, TIMEOUT_NS);
    const uint64_t before_the_match = round_now(world);
    write_some(world, "a", 1);
    cr_assert_not(refusal_accuses(world, before_the_match, false));
    cr_assert_not(refusal_accuses(world, of_earlier_term, false));
    const uint64_t before_the_wrap = (uint64_t)UINT32_MAX << 32 | 1;
    cr_assert_not(refusal_accuses(world, before_the_wrap, false));
    cr_assert_not(refusal_accuses(world, round_now(world), true));
    write_some(world, "a", 1);
    cr_assert(refusal_accuses(world, round_now(world), false));
    world_free(world);
}

/* ---- A committed entry as a witness ---------------------------------------------------------- */

enum { RESTARTED = 1, COMPACTED = 2, SAME_TERM = 4, VARIANTS = 8 };

/* Nodes 1 and 2 commit entries. Node 2 forgets them, and elects node 3 while node 1 is away. */
Test(rollback, a_node_halts_instead_of_dropping_committed_entries)
{
    for (uint32_t variant = 0; variant < VARIANTS; variant++) {
        if ((variant & COMPACTED) != 0 && (variant & SAME_TERM) != 0)
            continue; /* Equal terms below a snapshot show nothing. */
        struct world *world = world_new((variant & COMPACTED) != 0 ? 4 : 0);
        struct snapdisk *older = disk_copy(world->members[2].disk);

        world->cluster.nodes[3].away = true;
        if ((variant & SAME_TERM) != 0) {
            restart(world, 1, NULL);
            leader_await(world);
        }
        write_some(world, "kept", 12);
        const struct octo_commit_record record = record_of(world, 1);
        world->cluster.nodes[1].away = true;
        world->cluster.nodes[3].away = false;
        roll_back(world, 2, older);
        leader_await(world);
        pass(world, 3 * TIMEOUT_NS);
        cr_assert_eq(view_of(world, 3).term == record.term, (variant & SAME_TERM) != 0);
        if ((variant & RESTARTED) != 0)
            restart(world, 1, &record);
        world->cluster.nodes[1].away = false;
        pass(world, TIMEOUT_NS);
        write_some(world, "other", 1);
        cr_assert_eq(world->members[1].halted, OCTO_ERR_COMMIT_CONFLICT, "variant %u", variant);
        cr_assert_eq(view_of(world, 1).last, record.index);
        world_free(world);
    }
}

/* The entries of node 1 are not committed here, so node 3 rightly replaces them. */
Test(rollback, a_record_that_does_not_fit_the_directory_is_ignored)
{
    for (uint32_t variant = 0; variant < 3; variant++) {
        struct world *world = world_new(0);
        struct octo_entry entry;

        world->cluster.nodes[2].away = world->cluster.nodes[3].away = true;
        write_some(world, "lost", 2);
        cr_assert(octo_node_entry(world->cluster.nodes[1].node, view_of(world, 1).last, &entry));
        const struct octo_commit_record record = {.index = entry.index + (variant == 0),
                                                  .chain = entry.chain + (variant == 1),
                                                  .term = entry.term + (variant == 2)};
        world->cluster.nodes[1].away = true;
        world->cluster.nodes[2].away = world->cluster.nodes[3].away = false;
        leader_await(world);
        restart(world, 1, &record);
        world->cluster.nodes[1].away = false;
        pass(world, TIMEOUT_NS);
        cr_assert_eq(world->members[1].halted, OCTO_ERR_OK, "variant %u", variant);
        caught_up_await(world);
        world_free(world);
    }
}

Test(rollback, a_recorded_halt_lasts)
{
    struct world *world = world_new(0);
    const uint64_t operations = world->members[3].disk->operations;

    restart(world, 3, &(struct octo_commit_record){.halt = OCTO_ERR_ROLLED_BACK});
    cr_assert_eq(world->members[3].halted, OCTO_ERR_ROLLED_BACK);
    pass(world, TIMEOUT_NS);
    cr_assert_eq(world->members[3].disk->operations, operations);
    world_free(world);
}
