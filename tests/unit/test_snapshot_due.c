/* When nodes with snapshot_log_bytes take their snapshots, and how far their logs grow. */
#include "members.h"

#define VALUE_BYTES 2000u
#define LOG_BYTES   32768u

static struct world *world_new(bool freezes, uint32_t snapshot_entries)
{
    struct world *world = world_make(8192);

    for (octo_node_id id = 1; id <= NODES; id++) {
        struct octo_config *config = &world->cluster.nodes[id].config;
        config->machine_memory_bytes = 8 * LOG_BYTES;
        config->log_bytes_max = LOG_BYTES;
        config->log_growth = 16;
        config->snapshot_entries = snapshot_entries;
        config->snapshot_log_bytes = LOG_BYTES;
        config->snapshot_reserve_bytes = 8 * LOG_BYTES;
        config->snapshot_frozen_bytes = freezes ? 4096 : 0;
    }
    world_start(world);
    leader_await(world);
    caught_up_await(world);
    return world;
}

static void set_ask(struct world *world, uint64_t sequence, uint64_t key, uint32_t value_bytes)
{
    uint8_t value[VALUE_BYTES] = {0}, bytes[VALUE_BYTES + 64];
    struct octo_buffer out = {.bytes = bytes, .capacity = sizeof bytes};
    const struct octo_kv_command command = {.op = OCTO_KV_SET,
                                            .key = (const uint8_t *)&key,
                                            .key_size = sizeof key,
                                            .value = value,
                                            .value_size = value_bytes};

    cr_assert_eq(octo_kv_encode(&command, &out), OCTO_ERR_OK);
    struct octo_event event = {
        .kind = OCTO_EVENT_REQUEST,
        .request = {.client = 1, .sequence = sequence, .command = bytes, .size = out.size}};
    member_step(world, leader_of(world), &event);
}

static uint32_t saved(const struct world *world, octo_node_id id)
{
    return octo_node_marks(world->cluster.nodes[id].node)[OCTO_MARK_SNAPSHOT_SAVED];
}

/* Filling doubles the state from one snapshot to the next, and overwriting it all takes two. */
Test(snapshot_due, the_log_reaches_half_of_the_state)
{
    struct world *world = world_new(true, 8);

    for (uint64_t i = 1; i <= 200; i++) {
        set_ask(world, i, i % 100, VALUE_BYTES);
        caught_up_await(world);
        if (i == 100)
            cr_assert_eq(saved(world, 1), 4);
    }
    cr_assert_eq(saved(world, 1), 6);
    cr_assert_eq(world->replies[0], 200);
    world_free(world);
}

Test(snapshot_due, only_nodes_that_pause_use_different_indexes)
{
    for (uint32_t variant = 0; variant < 4; variant++) {
        const bool freezes = variant % 2 == 0, by_size = variant / 2 == 0;
        struct world *world = world_new(freezes, by_size ? 1000 : 20);
        for (uint64_t i = 1; saved(world, 1) < 2; i++) {
            cr_assert_lt(i, 100);
            set_ask(world, i, 0, by_size ? VALUE_BYTES : 1);
            caught_up_await(world);
        }
        for (uint32_t turn = 0; turn < 200; turn++)
            world_turn(world);
        for (octo_node_id id = 1; id <= NODES; id++)
            cr_assert_eq(view_of(world, id).snapshot == view_of(world, id % NODES + 1).snapshot,
                         freezes, "variant %u, node %u", variant, id);
        world_free(world);
    }
}

Test(snapshot_due, uncommitted_entries_fit_in_a_log_that_does_not_grow)
{
    struct world *world = world_new(true, 1000);
    uint64_t asked = 0;

    while (world->replies[1] == 0)
        set_ask(world, ++asked, 0, VALUE_BYTES);
    cr_assert_eq(world->reply.reply.status, OCTO_ERR_FULL);
    cr_assert_eq(asked - 1, LOG_BYTES / VALUE_BYTES);
    world_free(world);
}

Test(snapshot_due, limits_keep_sizes_up_to_32_gib)
{
    const uint64_t sizes[] = {1024,       1u << 30,    (1u << 30) + 64,
                              4ull << 30, 32ull << 30, (32ull << 30) + 64};

    for (uint32_t i = 0; i < sizeof sizes / sizeof *sizes; i++) {
        struct octo_limits limits = {
            .sessions_max = 1, .result_bytes_max = 1, .session_idle_ns = 1};
        uint8_t bytes[OCTO_LIMITS_BYTES];
        octo_limits_memory_set(&limits, sizes[i]);
        octo_limits_encode(bytes, &limits);
        cr_assert_eq(octo_limits_decode(bytes, &limits) == OCTO_ERR_OK, sizes[i] <= 32ull << 30);
        cr_assert_eq(octo_limits_memory(&limits), sizes[i]);
        cr_assert_eq(octo_get_u32(bytes + 12) == 0, sizes[i] <= 1u << 30,
                     "as earlier releases need");
    }
}
