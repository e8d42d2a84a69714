/* Snapshots between nodes: a follower that was away is sent one, crashes at every operation on the
 * way, and catches up all the same. */
#include "kernel/wire/wire.h"
#include "members.h"

static struct world *world_new(uint32_t chunk_bytes)
{
    struct world *world = world_make(chunk_bytes);

    world_start(world);
    return world;
}

/* Commands up to `sequence`, one after the other, each asked for until it is answered. */
static void commands(struct world *world, uint64_t sequence)
{
    uint8_t bytes[512];
    uint8_t value[100];

    while (world->answered < sequence) {
        const uint64_t now = world->answered + 1;
        struct octo_buffer out = {.bytes = bytes, .capacity = sizeof bytes};
        const uint8_t key = (uint8_t)(now % 29);
        uint64_t random = now;
        draw_bytes(&random, value, sizeof value);
        const struct octo_kv_command command = {.op = OCTO_KV_SET,
                                                .key = &key,
                                                .key_size = 1,
                                                .value = value,
                                                .value_size = sizeof value};
        cr_assert_eq(octo_kv_encode(&command, &out), OCTO_ERR_OK);
        leader_await(world);
        struct octo_event event = {
            .kind = OCTO_EVENT_REQUEST,
            .request = {.client = 1, .sequence = now, .command = bytes, .size = out.size}};
        member_step(world, leader_of(world), &event);
        for (uint32_t turn = 0; turn < 2000 && world->answered < now; turn++)
            world_turn(world);
    }
}

static uint32_t probe_of(const struct world *world, octo_node_id id, enum octo_mark probe)
{
    return octo_node_marks(world->cluster.nodes[id].node)[probe];
}

Test(install, a_follower_that_was_away_is_sent_the_snapshot)
{
    const struct {
        uint32_t chunk;
        bool gathers;
    } rows[] = {{512, false}, {1024, false}, {8192, false}, {512, true}, {8192, true}};

    for (uint32_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct world *world = world_make(rows[i].chunk);
        for (octo_node_id id = 1; id <= NODES; id++)
            world->cluster.nodes[id].config.gathers = rows[i].gathers;
        world_start(world);
        commands(world, 5);
        const octo_node_id away = leader_of(world) % NODES + 1;
        world->cluster.nodes[away].away = true;
        commands(world, 90);
        const octo_index last = view_of(world, away).last;
        cr_assert_gt(view_of(world, leader_of(world)).base, last);
        world->cluster.nodes[away].away = false;
        caught_up_await(world);
        cr_assert_geq(probe_of(world, away, OCTO_MARK_SNAPSHOT_INSTALLED), 1);
        cr_assert_gt(view_of(world, away).base, last);
        cr_assert_geq(view_of(world, away).snapshot, view_of(world, away).base);
        commands(world, 130); /* and it goes on, taking its own */
        caught_up_await(world);
        world_free(world);
    }
}

/* The leader that is cut off keeps a tail that nobody else has; the snapshot replaces it. */
Test(install, a_snapshot_over_a_longer_log_that_lost)
{
    struct world *world = world_new(1024);

    commands(world, 5);
    const octo_node_id away = leader_of(world);
    world->cluster.nodes[away].away = true;
    for (uint64_t sequence = 1; sequence <= 150; sequence++) { /* never answered */
        uint8_t command[OCTO_KV_HEADER_BYTES + 1] = {OCTO_KV_GET, 1};
        struct octo_event event = {
            .kind = OCTO_EVENT_REQUEST,
            .request = {
                .client = 7, .sequence = sequence, .command = command, .size = sizeof command}};
        if (view_of(world, away).role == OCTO_ROLE_LEADER)
            member_step(world, away, &event);
    }
    for (uint32_t turn = 0; turn < 5000; turn++)
        world_turn(world);
    cr_assert_gt(view_of(world, away).last, 100);
    commands(world, 60);
    world->cluster.nodes[away].away = false;
    caught_up_await(world);
    cr_assert_eq(probe_of(world, away, OCTO_MARK_SNAPSHOT_INSTALLED), 1);
    cr_assert_eq(probe_of(world, away, OCTO_MARK_SNAPSHOT_OVER_LONGER), 1);
    world_free(world);
}

/* The newest snapshot of a node rots, from a place on. */
static void snapshot_rots(struct world *world, octo_node_id id, uint32_t from)
{
    struct snapdisk *disk = world->members[id].disk;
    struct snapdisk_file *newest = NULL;

    for (uint32_t i = 0; i < SNAPDISK_FILES; i++) {
        struct snapdisk_file *file = &disk->files[i];
        if (file->name != SNAPDISK_NONE && file->name >> 24 == OCTO_FILE_SNAPSHOT &&
            (newest == NULL || file->name > newest->name))
            newest = file;
    }
    cr_assert(newest != NULL);
    for (uint32_t at = from; at < SNAPDISK_BYTES; at += 100)
        newest->cache[at] ^= 0xff;
}

/* What a leader sends has rotted since it was verified, and there is nothing new that another
 * snapshot would be taken of: the follower refuses it, and gets another one of the same state. */
static void rotted_at_the_leader(uint32_t from)
{
    struct world *world = world_new(1024);
    uint64_t sequence = 60;

    commands(world, 5);
    const octo_node_id away = leader_of(world) % NODES + 1;
    world->cluster.nodes[away].away = true;
    for (;; sequence++) { /* until the last entry is the snapshot's */
        commands(world, sequence);
        for (uint32_t turn = 0; turn < 300; turn++)
            world_turn(world);
        const struct octo_node_view view = view_of(world, leader_of(world));
        if (view.snapshot == view.applied && view.applied == view.last)
            break;
        cr_assert(sequence < 200);
    }
    const octo_node_id leader = leader_of(world);
    const octo_index last = view_of(world, leader).last;
    snapshot_rots(world, leader, from);
    world->cluster.nodes[away].away = false;
    caught_up_await(world);
    cr_assert_eq(leader_of(world), leader);
    cr_assert_eq(view_of(world, leader).last, last);
    cr_assert_geq(probe_of(world, away, OCTO_MARK_SNAPSHOT_INSTALLED), 1);
    cr_assert_geq(probe_of(world, leader, OCTO_MARK_SNAPSHOT_DOUBTED), 1);
    world_free(world);
}

Test(install, a_snapshot_that_rotted_at_the_leader)
{
    rotted_at_the_leader(100); /* its content, which the follower notices when it has all of it */
    rotted_at_the_leader(10);  /* its header, which the follower refuses without a word */
}

Test(install, the_follower_dies_at_every_operation)
{
    uint32_t installed = 0;
    uint32_t restored = 0; /* at the boot after the crash */

    for (uint64_t dies = 1; dies < 40; dies++) {
        struct world *world = world_new(1024);
        world->random = dies;
        commands(world, 5);
        const octo_node_id away = leader_of(world) % NODES + 1;
        world->cluster.nodes[away].away = true;
        commands(world, 90);
        world->cluster.nodes[away].away = false;
        world->members[away].dies = world->members[away].disk->operations + dies;
        caught_up_await(world);
        installed += probe_of(world, away, OCTO_MARK_SNAPSHOT_INSTALLED);
        restored += probe_of(world, away, OCTO_MARK_SNAPSHOT_RESTORED);
        cr_assert_geq(view_of(world, away).snapshot, view_of(world, away).base);
        world_free(world);
    }
    cr_assert_gt(installed, 5, "%u %u", installed, restored);
    cr_assert_gt(restored, 5, "%u %u", installed, restored);
}

/* All of them lose their power now and then, and come back from their snapshots. */
Test(install, a_cluster_lives_on_its_snapshots)
{
    struct world *world = world_new(1024);
    uint32_t restored = 0;

    commands(world, 5);
    caught_up_await(world);
    for (uint64_t round = 1; round <= 30; round++) {
        const octo_node_id dies = (octo_node_id)(round % NODES) + 1;
        world->members[dies].dies = world->members[dies].disk->operations + 1 + round * 7 % 90;
        commands(world, round * 12);
        restored += probe_of(world, dies, OCTO_MARK_SNAPSHOT_RESTORED);
    }
    caught_up_await(world);
    cr_assert_gt(restored, 10);
    world_free(world);
}

/* Takes a copy of what the node tells its leader of a snapshot that it has a part of. */
static void answer_overhear(struct world *world, octo_node_id from, struct memory_packet *heard)
{
    struct octo_message message;

    for (uint32_t i = 0; i < world->cluster.count && heard->bytes == NULL; i++) {
        const struct memory_packet *packet = memory_packet_at(&world->cluster, i);
        if (packet->from != from ||
            octo_message_decode(packet->bytes, packet->size,
                                world->cluster.nodes[from].config.cluster_id,
                                &message) != OCTO_ERR_OK ||
            message.type != OCTO_MESSAGE_CHUNK_RESPONSE || message.chunk_response.offset == 0)
            continue;
        *heard = *packet;
        heard->bytes = malloc(packet->size);
        memcpy(heard->bytes, packet->bytes, packet->size);
    }
}

/* An answer about a snapshot that was sent before comes late, and again and again: it says nothing
 * of the one that is sent now. */
Test(install, an_answer_about_an_earlier_snapshot)
{
    struct world *world = world_new(512);
    struct memory_packet late = {0};

    commands(world, 5);
    const octo_node_id leader = leader_of(world);
    const octo_node_id away = leader % NODES + 1;
    for (uint64_t sequence = 90; sequence <= 180; sequence += 90) {
        world->cluster.nodes[away].away = true;
        commands(world, sequence);
        world->cluster.nodes[away].away = false;
        for (uint32_t turn = 0; turn < 20000; turn++) {
            struct octo_event event = {.kind = OCTO_EVENT_MESSAGE,
                                       .message = {.bytes = late.bytes, .size = late.size}};
            if (sequence == 90)
                answer_overhear(world, away, &late);
            else
                member_step(world, leader, &event);
            world_turn(world);
        }
        cr_assert_eq(leader_of(world), leader);
        cr_assert(late.bytes != NULL);
        cr_assert_geq(view_of(world, away).applied, sequence, "%u", (unsigned)sequence);
        cr_assert_eq(probe_of(world, away, OCTO_MARK_SNAPSHOT_INSTALLED), sequence / 90);
    }
    free(late.bytes);
    world_free(world);
}
