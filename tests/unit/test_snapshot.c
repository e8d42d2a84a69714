/* The snapshot store on a disk whose every operation fails, in every way, and on which the power is
 * lost after every operation. */
#include "snapshot_node.h"

static uint64_t operations_of_a_run(void)
{
    struct snapdisk *disk = snapdisk_make();
    struct node *node = node_new(disk);

    node_boot(node);
    cr_assert(node_ready(node));
    node_work(node, NO_LIMIT);
    const uint64_t operations = disk->operations;
    cr_assert_eq(node->probes[OCTO_MARK_SNAPSHOT_SAVED], ROUNDS);
    cr_assert_eq(node->probes[OCTO_MARK_SNAPSHOT_FAILED], 0);
    node_free(node);
    snapdisk_free(disk);
    return operations;
}

/* Lets operation `at` fail, and the power or the process (kill) die after operation `dies`. */
static void sweep_one(uint64_t at, uint32_t fault, uint64_t dies, bool kill, uint64_t seed)
{
    struct snapdisk *disk = snapdisk_make();
    struct node *node = node_new(disk);
    uint64_t random = seed;

    disk->fail_at = at;
    disk->fault = (enum snapdisk_fault)fault;
    node_boot(node);
    if (node_ready(node))
        node_work(node, dies);
    cr_assert_neq(octo_snapshots_stage(node->snapshots), OCTO_SNAPSHOTS_FAILED,
                  "operation %lu fault %u", (unsigned long)at, fault);
    if (dies == NO_LIMIT)
        cr_assert_geq(node->saved, 10 * ROUNDS, "operation %lu fault %u", (unsigned long)at, fault);
    if (dies == NO_LIMIT && (fault == SNAPDISK_WORKS || fault == SNAPDISK_FAILS))
        cr_assert_eq(node->disk_errors, fault == SNAPDISK_FAILS, "operation %lu",
                     (unsigned long)at);
    const octo_index saved = node->saved;
    node_free(node);
    if (!kill)
        snapdisk_crash(disk, &random);
    reboot_check(disk, saved, kill ? "kill" : "crash", at, fault);
    snapdisk_free(disk);
}

Test(snapshot, every_operation_fails_in_every_way)
{
    reference_make();
    const uint64_t operations = operations_of_a_run();

    cr_assert_gt(operations, 40);
    for (uint64_t at = 1; at <= operations; at++) {
        for (uint32_t fault = SNAPDISK_WORKS; fault < SNAPDISK_FAULTS; fault++)
            sweep_one(at, fault, NO_LIMIT, false, at);
    }
}

Test(snapshot, power_is_lost_after_every_operation)
{
    reference_make();
    const uint64_t operations = operations_of_a_run();

    for (uint64_t dies = 1; dies <= operations; dies++) {
        for (uint64_t seed = 0; seed < 8; seed++)
            sweep_one(0, 0, dies, seed % 8 == 7, dies + (seed << 32));
    }
}

Test(snapshot, power_is_lost_around_every_failure)
{
    reference_make();
    const uint64_t operations = operations_of_a_run();

    for (uint64_t at = 1; at <= operations; at++) {
        for (uint32_t fault = SNAPDISK_FAILS; fault < SNAPDISK_FAULTS; fault++) {
            for (uint64_t after = 0; after < 8; after++)
                sweep_one(at, fault, at + after, after % 4 == 3, at + (after << 32));
        }
    }
}

/* The boot after a crash meets faults itself, and dies once more. */
Test(snapshot, boots_fail_too)
{
    reference_make();
    for (uint32_t shape = 0; shape < 200; shape++) {
        struct snapdisk *disk = snapdisk_make();
        uint64_t random = shape;
        octo_index saved = 0;
        for (uint32_t life = 0; life < 12; life++) {
            struct node *node = node_new(disk);
            disk->operations = 0;
            disk->fail_at = draw_below(&random, 40);
            disk->fault = (enum snapdisk_fault)draw_below(&random, SNAPDISK_LIES);
            node_boot(node);
            const uint64_t dies = 1 + draw_below(&random, 80);
            while (lit(node, dies) &&
                   octo_snapshots_stage(node->snapshots) == OCTO_SNAPSHOTS_BOOTING)
                node_turn(node);
            if (octo_snapshots_stage(node->snapshots) == OCTO_SNAPSHOTS_READY) {
                cr_assert(node_ready(node));
                cr_assert_geq(node->applied, saved, "shape %u life %u", shape, life);
                cr_assert_eq(state_digest(node), digests[node->applied]);
                node_work(node, dies);
                saved = node->saved;
            }
            node_free(node);
            if (draw_below(&random, 2) == 0)
                snapdisk_crash(disk, &random);
        }
        reboot_check(disk, saved, "shape", shape, 0);
        snapdisk_free(disk);
    }
}

Test(snapshot, full_disk_and_space_again)
{
    struct snapdisk *disk = snapdisk_make();
    struct node *node = node_new(disk);

    reference_make();
    disk->full = true;
    node_boot(node);
    cr_assert(node_ready(node));
    for (uint32_t i = 0; i < 50; i++)
        node_work(node, disk->operations + 10);
    cr_assert_eq(node->saved, 0);
    cr_assert_gt(node->probes[OCTO_MARK_SNAPSHOT_FAILED], 3);
    cr_assert_geq(node->no_spaces, node->probes[OCTO_MARK_SNAPSHOT_FAILED]);
    cr_assert_eq(node->disk_errors, 0);
    disk->full = false;
    node_work(node, NO_LIMIT);
    cr_assert_geq(node->saved, 10 * ROUNDS);
    node_free(node);
    reboot_check(disk, 10 * ROUNDS, "full", 0, 0);
    snapdisk_free(disk);
}

/* A snapshot that was given up and is durable all the same comes up under a number that is higher
 * than those given since. What it is of counts, not its number. */
Test(snapshot, an_older_one_with_a_higher_number)
{
    for (uint32_t damaged = 0; damaged < 2; damaged++) {
        struct snapdisk *disk = snapdisk_make();
        struct node *node = node_new(disk);
        uint8_t *old = malloc(SNAPDISK_BYTES);

        reference_make();
        node_boot(node);
        cr_assert(node_ready(node));
        while (node->saved == 0)
            node_work(node, disk->operations + 1);
        const octo_index first = node->saved;
        const struct octo_file name = {
            .kind = OCTO_FILE_SNAPSHOT,
            .number = octo_snapshots_newest(node->snapshots)->number,
        };
        const struct snapdisk_file *file = snapdisk_find(disk, snapdisk_name(name));
        const uint32_t bytes = file->durable_bytes;
        memcpy(old, file->durable, bytes);
        node_work(node, NO_LIMIT);
        while (node_turn(node)) /* the one before becomes the spare */
            ;
        cr_assert_gt(node->saved, first);
        const struct octo_file newest = {
            .kind = OCTO_FILE_SNAPSHOT,
            .number = octo_snapshots_newest(node->snapshots)->number,
        };
        struct snapdisk_file *again =
            snapdisk_new(disk, snapdisk_name((struct octo_file){OCTO_FILE_SNAPSHOT, 900}));
        memcpy(again->cache, old, bytes);
        memcpy(again->durable, old, bytes);
        again->bytes = again->durable_bytes = bytes;
        snapdisk_name_settle(disk, again);
        if (damaged == 1) { /* then the old one is all there is */
            snapdisk_find(disk, snapdisk_name(newest))->cache[100] ^= 1;
            snapdisk_find(disk, snapdisk_name(newest))->durable[100] ^= 1;
        }
        const octo_index saved = damaged == 1 ? first : node->saved;
        node_free(node);
        node = node_new(disk);
        node_boot(node);
        cr_assert(node_ready(node));
        cr_assert_eq(node->applied, saved);
        cr_assert_eq(state_digest(node), digests[saved]);
        cr_assert_eq(octo_snapshots_newest(node->snapshots)->number, 901);
        node_free(node);
        reboot_check(disk, saved, "number", damaged, 0);
        snapdisk_free(disk);
        free(old);
    }
}

/* The last block of the first write is not the last of the file, and the other way round. */
Test(snapshot, blocks_that_share_a_write_make_the_same_file)
{
    static const uint32_t together[] = {0, 1024, 2500, 65536};
    uint8_t *bytes = NULL;
    uint32_t size = 0;
    uint64_t operations = NO_LIMIT;

    reference_make();
    for (uint32_t i = 0; i < sizeof together / sizeof *together; i++) {
        struct snapdisk *disk = snapdisk_make();
        struct node *node = node_new(disk);
        node->config.snapshot_write_bytes = together[i];
        node_boot(node);
        cr_assert(node_ready(node));
        node_work(node, NO_LIMIT);
        const struct octo_file name = {
            .kind = OCTO_FILE_SNAPSHOT,
            .number = octo_snapshots_newest(node->snapshots)->number,
        };
        const struct snapdisk_file *file = snapdisk_find(disk, snapdisk_name(name));
        const uint32_t length = (uint32_t)octo_snapshots_newest(node->snapshots)->bytes;
        if (i == 0) {
            size = length;
            bytes = malloc(size);
            memcpy(bytes, file->durable, size);
        }
        cr_assert_gt(size, 2500);
        cr_assert_eq(length, size);
        cr_assert_eq(memcmp(file->durable, bytes, size), 0);
        cr_assert_lt(disk->operations, operations);
        operations = disk->operations;
        node_free(node);
        snapdisk_free(disk);
    }
    free(bytes);
}

Test(snapshot, the_size_of_the_members_must_leave_space_for_the_sessions)
{
    static const struct {
        uint64_t members, rest;
        bool good;
    } rows[] = {{0, 100, false},
                {40, 41, true},
                {40, 40, false},
                {40, 39, false},
                {OCTO_MEMBERS_BYTES_MAX, 1u << 20, true},
                {OCTO_MEMBERS_BYTES_MAX + 1, 1u << 20, false}};
    struct snapdisk *disk = snapdisk_make();
    struct node *node = node_new(disk);
    const struct octo_step step = step_begin(node);
    uint8_t raw[8 + OCTO_LIMITS_BYTES + OCTO_SNAPSHOT_MEMBERS_HEAD] = {0};

    node->snapshots->scan.header = (struct octo_snapshot_header){.version = 2, .members = true};
    octo_limits_encode(raw + 8, &node->limits);
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        octo_put_u64(raw, sizeof raw - 8 + rows[i].rest);
        octo_put_u64(raw + sizeof raw - 8, rows[i].members);
        octo_snapshot_stream_begin(node->snapshots);
        cr_assert_eq(octo_snapshot_stream_write(node->snapshots, &step, raw, sizeof raw, false),
                     rows[i].good ? OCTO_ERR_OK : OCTO_ERR_MALFORMED, "row %zu", i);
    }
    node_free(node);
    snapdisk_free(disk);
}
