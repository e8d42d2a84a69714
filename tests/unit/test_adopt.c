/* A snapshot that was asked for becomes another cluster's first, and a new node goes on from it. */
#include "tests/unit/raft_bench.h"

#include <criterion/criterion.h>

#define NEW_CLUSTER 0xfedcba9876543210ull
#define FILE_BYTES  65536u
#define WALL        (1800000000 * OCTO_SECOND)

struct file {
    uint8_t bytes[FILE_BYTES];
    uint32_t size;
};

static bool file_write(void *context, const uint8_t *bytes, uint32_t size)
{
    struct file *file = context;

    if (file->size + size > FILE_BYTES)
        return false;
    memcpy(file->bytes + file->size, bytes, size);
    file->size += size;
    return true;
}

/* The newest snapshot on a disk, as far as it is durable. */
static void file_read(const struct bench *bench, struct file *file)
{
    uint32_t numbers[4];
    uint64_t size;
    const uint32_t count = octo_simdisk_files(bench->disk->disk, OCTO_FILE_SNAPSHOT, numbers, 4);
    const struct octo_file name = {.kind = OCTO_FILE_SNAPSHOT, .number = numbers[count - 1]};

    cr_assert(octo_simdisk_durable_size(bench->disk->disk, name, &size));
    memset(file, 0, sizeof *file);
    file->size = (uint32_t)octo_min_u64(size, FILE_BYTES);
    for (uint32_t at = 0; at < file->size; at += OCTO_SIMDISK_SECTOR_BYTES) {
        const uint8_t *sector =
            octo_simdisk_durable_sector(bench->disk->disk, name, at / OCTO_SIMDISK_SECTOR_BYTES);
        if (sector != NULL)
            memcpy(file->bytes + at, sector, OCTO_SIMDISK_SECTOR_BYTES);
    }
}

/* An operation of the test's own, before there is a node. */
static void disk_do(struct bench *bench, uint8_t kind, const struct file *file)
{
    static uint64_t id;
    struct octo_event event;
    const struct octo_disk_op op = {
        .id = ++id,
        .kind = kind,
        .file = {.kind = OCTO_FILE_SNAPSHOT, .number = 1},
        .data = file->bytes,
        .length = kind == OCTO_DISK_WRITE ? file->size : 0,
    };

    node_disk_submit(bench->disk, &op);
    node_disk_complete(bench->disk, 0, &event);
    cr_assert_eq(event.disk.result, OCTO_ERR_OK);
}

static struct bench *leader_with(uint32_t commands, octo_time_ns wall)
{
    struct bench *bench = bench_open(1, 1);

    bench->wall = wall;
    bench_lead(bench);
    for (uint32_t i = 0; i < commands; i++) {
        bench_request(bench, 7, i + 1, 20);
        bench_settle(bench);
    }
    return bench;
}

static void snapshot_ask(struct bench *bench)
{
    struct octo_event event = {.kind = OCTO_EVENT_SNAPSHOT};

    bench_step(bench, &event);
    bench_settle(bench);
}

Test(adopt, a_snapshot_is_taken_when_it_is_asked_for_and_not_twice)
{
    struct bench *bench = leader_with(5, WALL);

    cr_assert_eq(bench_view(bench).snapshot, 0);
    snapshot_ask(bench);
    cr_assert_eq(bench_view(bench).snapshot, 6);
    cr_assert_eq(bench_probe(bench, OCTO_MARK_SNAPSHOT_ASKED), 1);
    snapshot_ask(bench); /* nothing was applied since */
    cr_assert_eq(bench_probe(bench, OCTO_MARK_SNAPSHOT_ASKED), 1);
    bench_free(bench);
}

Test(adopt, a_disk_that_fails_does_not_make_it_forget)
{
    struct bench *bench = leader_with(5, WALL);

    bench->disk->fails_ppm = 1000000;
    struct octo_event event = {.kind = OCTO_EVENT_SNAPSHOT};
    bench_step(bench, &event);
    for (uint32_t i = 0; i < 20; i++) {
        bench_settle(bench);
        bench_timer(bench);
    }
    cr_assert_eq(bench_view(bench).snapshot, 0);
    bench->disk->fails_ppm = 0;
    for (uint32_t i = 0; i < 100 && bench_view(bench).snapshot == 0; i++) {
        bench_settle(bench);
        bench_timer(bench);
    }
    cr_assert_geq(bench_view(bench).snapshot, 6);
    bench_free(bench);
}

Test(adopt, a_new_node_of_another_cluster_goes_on_from_it)
{
    static struct file old, new, again;
    struct bench *bench = leader_with(5, WALL);
    struct octo_snapshot_facts facts, adopted;
    struct octo_adoption adoption = {.cluster = NEW_CLUSTER, .context = &new, .write = file_write};
    void *space = aligned_alloc(64, octo_align_up(octo_adopt_bytes(), 64));

    snapshot_ask(bench);
    file_read(bench, &old);
    const octo_term term = bench_view(bench).term;
    bench_free(bench);
    cr_assert_eq(octo_snapshot_look(old.bytes, old.size, space, &facts), OCTO_ERR_OK);
    cr_assert_eq(facts.index, 6);
    cr_assert_eq(facts.term, term);
    cr_assert_eq(facts.cluster, BENCH_CLUSTER);
    cr_assert_eq(octo_snapshot_adopt(old.bytes, old.size, space, &adoption), OCTO_ERR_OK);
    cr_assert_eq(octo_snapshot_look(new.bytes, new.size, space, &adopted), OCTO_ERR_OK);
    cr_assert_eq(adopted.cluster, NEW_CLUSTER);
    cr_assert_eq(adopted.bytes, new.size);
    cr_assert_eq(adopted.index, facts.index);
    cr_assert_eq(adopted.term, facts.term);
    cr_assert(octo_limits_equal(&adopted.limits, &facts.limits));
    adoption.context = &again;
    cr_assert_eq(octo_snapshot_adopt(old.bytes, old.size, space, &adoption), OCTO_ERR_OK);
    cr_assert(again.size == new.size &&memcmp(again.bytes, new.bytes, new.size) == 0);
    free(space);

    bench = bench_new(1, 1);
    bench->config.cluster_id = NEW_CLUSTER;
    bench->wall = WALL;
    disk_do(bench, OCTO_DISK_CREATE, &new);
    disk_do(bench, OCTO_DISK_WRITE, &new);
    disk_do(bench, OCTO_DISK_SYNC, &new);
    disk_do(bench, OCTO_DISK_DIR_SYNC, &new);
    bench->disk->op_count = 0;
    bench_boot(bench);
    bench_settle(bench);
    struct octo_node_view view = bench_view(bench);
    cr_assert_eq(view.snapshot, 6);
    cr_assert_eq(view.last, 6); /* the log goes on from there, in a later term */
    cr_assert_eq(view.term, term);
    cr_assert_eq(view.floor_index, 0);
    bench_lead(bench);
    bench_forget(bench);
    bench_request(bench, 7, 1, 20); /* the old cluster's session is gone: this one is new */
    bench_settle(bench);
    struct octo_effect reply = {.kind = OCTO_EFFECT_REPLY};
    cr_assert_eq(bench_replied(bench, &reply), 1);
    cr_assert_eq(octo_get_u64(reply.reply.result), 6); /* the machine had five commands */
    view = bench_view(bench);
    cr_assert_eq(view.applied, 8);
    cr_assert_eq(view.term, term + 1);
    bench_crash(bench);
    cr_assert_eq(bench_view(bench).last, 8);
    bench_free(bench);
}

Test(adopt, a_snapshot_of_version_1_has_no_limits_to_go_by)
{
    static struct file old;
    struct bench *bench = leader_with(5, 0);
    struct octo_snapshot_facts facts;
    void *space = aligned_alloc(64, octo_align_up(octo_adopt_bytes(), 64));

    snapshot_ask(bench);
    file_read(bench, &old);
    bench_free(bench);
    cr_assert_eq(octo_snapshot_look(old.bytes, old.size, space, &facts), OCTO_ERR_OK);
    old.bytes[4] = 1;
    octo_put_u64(old.bytes + 8, octo_hash(old.bytes + 16, 48, octo_mix(facts.cluster)));
    cr_assert_eq(octo_snapshot_look(old.bytes, old.size, space, &facts), OCTO_ERR_VERSION);
    free(space);
}

Test(adopt, what_is_damaged_anywhere_is_refused)
{
    static struct file old;
    struct bench *bench = leader_with(5, WALL);
    struct octo_snapshot_facts facts;
    void *space = aligned_alloc(64, octo_align_up(octo_adopt_bytes(), 64));

    snapshot_ask(bench);
    file_read(bench, &old);
    bench_free(bench);
    cr_assert_eq(octo_snapshot_look(old.bytes, old.size, space, &facts), OCTO_ERR_OK);
    const uint32_t size = (uint32_t)facts.bytes;
    for (uint32_t bit = 0; bit < 8 * size; bit += 3) {
        old.bytes[bit / 8] ^= (uint8_t)(1u << bit % 8);
        cr_assert_neq(octo_snapshot_look(old.bytes, size, space, &facts), OCTO_ERR_OK, "bit %u",
                      bit);
        old.bytes[bit / 8] ^= (uint8_t)(1u << bit % 8);
    }
    for (uint32_t cut = 0; cut < size; cut++) {
        uint8_t *copy = malloc(cut + 1);
        memcpy(copy, old.bytes, cut);
        cr_assert_neq(octo_snapshot_look(copy, cut, space, &facts), OCTO_ERR_OK, "cut %u", cut);
        free(copy);
    }
    free(space);
}
