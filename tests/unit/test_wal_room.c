/* A log whose segments are all in use. */
#include <criterion/criterion.h>

#include "kernel/wal/wal_state.h"
#include "tests/unit/wal_places.h"

static void submit(struct world *world, octo_term term, enum octo_entry_kind kind, uint32_t size)
{
    struct octo_step step = world_step_begin(world);
    const struct octo_entry entry = {
        .index = octo_wal_last(world->wal) + 1,
        .term = term,
        .kind = kind,
        .client = kind == OCTO_ENTRY_NOOP ? 0 : 1,
        .sequence = kind == OCTO_ENTRY_NOOP ? 0 : ++world->commands,
        .command = model_command(world->commands, size),
        .size = size,
    };
    const uint64_t previous = octo_log_chain(octo_wal_log(world->wal), entry.index - 1);

    cr_assert(octo_wal_append(world->wal, &entry) == OCTO_ERR_OK);
    model_appended(&world->model, &entry, previous, world->commands);
    world_step_end(world, &step);
}

static void append_of_term(struct world *world, octo_term term, enum octo_entry_kind kind,
                           uint32_t size)
{
    submit(world, term, kind, size);
    world_settle(world);
}

static void append(struct world *world, enum octo_entry_kind kind, uint32_t size)
{
    append_of_term(world, octo_wal_term(world->wal), kind, size);
}

static bool all_durable(const struct world *world)
{
    return octo_wal_durable(world->wal) == octo_wal_last(world->wal);
}

/* Commands are appended until one waits for a segment that there is none for. */
static void fill(struct world *world)
{
    world_reset(world, 1);
    world->config.log_bytes_max = 1u << 17; /* memory is not what runs out */
    world_boot(world, true);
    world_settle(world);
    for (uint32_t i = 0; all_durable(world); i++) {
        cr_assert(i < 100);
        append(world, OCTO_ENTRY_COMMAND, 1000);
    }
}

static void boot_again_and_again(struct world *world)
{
    for (uint32_t boots = 0; boots < 40; boots++) {
        world_power_loss(world, LOSE_ALL);
        boot(world);
        cr_assert(world->model.complaint == NULL, "%u: %s", boots, world->model.complaint);
    }
}

/* Markers have segments that entries leave alone: so does the first batch of a boot, and of as many
 * as there may be until somebody makes room. */
Test(wal_space, for_boots)
{
    struct world *world = world_make();

    fill(world);
    boot_again_and_again(world);
    free(world);
}

/* The log asks a full disk for space for ever, so it never settles. */
static void work_a_while(struct world *world)
{
    for (uint32_t events = 0; events < 1000; events++)
        (void)world_event(world, 0);
}

static void boot_on_a_full_disk(struct world *world)
{
    world_power_loss(world, LOSE_ALL);
    world_boot(world, false);
    work_a_while(world);
    cr_assert(ready(world));
}

/* Entries leave the end of a full disk's last segment to boots, even if a no-op waits behind them.
 */
Test(wal_space, for_boots_on_a_full_disk)
{
    struct world *world = world_make();

    world_reset(world, 1);
    world->config.segment_bytes = 1u << 14;
    world->config.log_bytes_max = 1u << 17;
    world_boot(world, true);
    world_settle(world);
    world->rates[OCTO_CHANCE_NO_SPACE] = 1000000;
    while (all_durable(world)) {
        submit(world, octo_wal_term(world->wal), OCTO_ENTRY_COMMAND, 1000);
        work_a_while(world);
    }
    while (world->wal->segments.live < world->wal->segments.count)
        boot_on_a_full_disk(world);
    for (uint32_t i = 0; i < 20; i++)
        submit(world, octo_wal_term(world->wal), OCTO_ENTRY_COMMAND, 1000);
    submit(world, octo_wal_term(world->wal), OCTO_ENTRY_NOOP, 0);
    work_a_while(world);
    for (uint32_t boots = 0; boots < 4; boots++)
        boot_on_a_full_disk(world);
    cr_assert(world->model.complaint == NULL, "%s", world->model.complaint);
    free(world);
}

static void bring(struct world *world, const struct model *from, bool fetched)
{
    const octo_index index = octo_wal_log(world->wal)->last + 1;
    struct octo_step step = world_step_begin(world);

    cr_assert_eq(world_bring(world, &from->operations[from->at_index[index]], fetched),
                 OCTO_ERR_OK);
    world_step_end(world, &step);
    work_a_while(world);
}

/* A fetched no-op may be dropped again, so the entries before it get no more of a full disk until
 * the chain is proven. */
Test(wal_space, not_for_an_unproven_noop)
{
    constexpr octo_index noop = 8;
    static struct model before;
    struct world *world = world_make();
    struct place place = {.number = 1, .damage = OCTO_DAMAGE_GARBAGE};

    world_reset(world, 1);
    world->config.segment_bytes = 1u << 14;
    world->config.log_bytes_max = 1u << 17;
    world_boot(world, true);
    world_settle(world);
    append(world, OCTO_ENTRY_COMMAND, 10);
    while (octo_simdisk_durable_sector(world->disk, copy_file(0, 1), place.sector) != nullptr)
        place.sector++;
    while (octo_wal_last(world->wal) + 1 < noop)
        append(world, OCTO_ENTRY_COMMAND, 1000);
    append(world, OCTO_ENTRY_NOOP, 0);
    append(world, OCTO_ENTRY_COMMAND, 10);
    before = world->model;

    /* All entries but the first are lost. A leader sends some, until they have to wait. */
    world->model.lossy = true;
    world_power_loss(world, LOSE_ALL);
    for (uint32_t copy = 0; copy < 2; copy++)
        cr_assert(inject(world, copy, &place) > 0);
    boot(world);
    world->rates[OCTO_CHANCE_NO_SPACE] = 1000000;
    while (world->wal->segments.live < world->wal->segments.count)
        boot_on_a_full_disk(world);
    while (all_durable(world)) {
        cr_assert_lt(octo_wal_last(world->wal) + 1, noop);
        bring(world, &before, false);
    }
    const octo_index durable = octo_wal_durable(world->wal);

    while (octo_wal_log(world->wal)->last < noop)
        bring(world, &before, true);
    cr_assert_eq(octo_wal_durable(world->wal), durable);
    bring(world, &before, true); /* The last entry proves the chain. */
    cr_assert_gt(octo_wal_durable(world->wal), durable);
    cr_assert(world->model.complaint == nullptr, "%s", world->model.complaint);
    free(world);
}

/* A new leader's no-op is given a segment more, and takes with it what waits: before it is
 * committed nothing is, so that no snapshot could make room. */
Test(wal_space, for_the_noop_of_a_leader)
{
    struct world *world = world_make();

    fill(world);
    append(world, OCTO_ENTRY_COMMAND, 10);
    cr_assert(!all_durable(world));
    append(world, OCTO_ENTRY_NOOP, 0);
    cr_assert(all_durable(world));
    cr_assert(world->model.complaint == NULL, "%s", world->model.complaint);
    free(world);
}

/* A follower is sent a few entries at a time, and the next ones when it has acknowledged those. */
static void take_from_a_new_leader(struct world *world, uint32_t count)
{
    struct octo_step step = world_step_begin(world);
    const octo_term before = octo_wal_term(world->wal);

    world_vote(world, before + 1, 0);
    world_step_end(world, &step);
    world_settle(world);
    for (uint32_t i = 0; i < count && all_durable(world); i++)
        append_of_term(world, before, OCTO_ENTRY_COMMAND, 1000);
}

/* Entries of earlier terms are given segments, too, before a no-op that has not come yet. */
Test(wal_space, for_the_way_to_a_noop)
{
    struct world *world = world_make();

    fill(world);
    take_from_a_new_leader(world, 4);
    cr_assert(all_durable(world));
    cr_assert_gt(world->wal->segments.live, world->config.segments_max);
    cr_assert(world->model.complaint == NULL, "%s", world->model.complaint);
    free(world);
}

/* That has an end, and boots find room behind it. */
Test(wal_space, for_boots_after_the_way_to_a_noop)
{
    struct world *world = world_make();

    fill(world);
    take_from_a_new_leader(world, 100);
    cr_assert(!all_durable(world));
    cr_assert_leq(world->wal->segments.count, 2 * world->config.segments_max + 1);
    boot_again_and_again(world);
    free(world);
}

/* What is committed gets no more: a snapshot makes room for it. */
Test(wal_space, not_for_what_is_committed)
{
    struct world *world = world_make();

    fill(world);
    octo_wal_committed(world->wal, octo_wal_last(world->wal));
    take_from_a_new_leader(world, 0);
    cr_assert(!all_durable(world));
    free(world);
}

/* What a leader replaces holds its segments back until the replacement is marked. Then they are
 * free: there is nothing to take another snapshot of. */
Test(wal_space, of_what_was_replaced)
{
    struct world *world = world_make();

    fill(world);
    struct octo_step step = world_step_begin(world);
    world->term++;
    cr_assert(world_append(world, 3, 100) == OCTO_ERR_OK);
    world_compact(world, &step, 2, 2);
    world_step_end(world, &step);
    world_settle(world);
    for (uint32_t i = 0; i < 6; i++) {
        append(world, OCTO_ENTRY_COMMAND, 1000);
        cr_assert(all_durable(world), "%u", i);
    }
    cr_assert(world->model.complaint == NULL, "%s", world->model.complaint);
    free(world);
}

/* Files go, or are recycled, while writes hang: up to so many operations. */
static void all_but_writes(struct world *world, uint32_t operations)
{
    for (uint32_t i = 0; i < operations; i++) {
        uint32_t which = 0;
        while (which < world->pending_count && world->pending[which].kind == OCTO_DISK_WRITE)
            which++;
        if (which == world->pending_count)
            return;
        (void)world_event(world, which);
    }
}

/* Before that a power loss finds what the newest marker speaks of, and nothing has been lost. */
Test(wal_space, not_of_what_is_being_replaced)
{
    struct world *world = world_make();
    struct octo_position watermark;

    for (uint32_t done = 0; done < 20; done++) {
        fill(world);
        struct octo_step step = world_step_begin(world);
        world->term++;
        cr_assert(world_append(world, 3, 100) == OCTO_ERR_OK);
        world_compact(world, &step, 2, 2);
        world_step_end(world, &step);
        all_but_writes(world, done);
        world_power_loss(world, LOSE_ALL);
        boot(world);
        cr_assert(world->model.complaint == NULL, "%u: %s", done, world->model.complaint);
        cr_assert(!octo_wal_watermark(world->wal, &watermark), "%u", done);
    }
    free(world);
}

/* Nor of a log that a snapshot replaces, until the new one says where it begins: were the snapshot
 * lost as well, the node would have all that it ever promised. */
Test(wal_space, not_of_a_log_before_the_next_one_begins)
{
    static struct model before;
    struct world *world = world_make();

    for (uint32_t done = 0; done < 20; done++) {
        fill(world);
        before = world->model;
        struct octo_step step = world_step_begin(world);
        const struct octo_position snapshot = {
            .index = octo_wal_last(world->wal) + 5, .term = octo_wal_term(world->wal), .chain = 7};
        world_install(world, &step, &snapshot, true);
        world_step_end(world, &step);
        all_but_writes(world, done);
        cr_assert_eq(octo_wal_durable(world->wal), 0);
        world_power_loss(world, LOSE_ALL);
        world->model = before;
        boot(world);
        cr_assert(world->model.complaint == NULL, "%u: %s", done, world->model.complaint);
    }
    free(world);
}

/* Nor of the newest marker while the segment after it has none: were the snapshot that covers its
 * entries lost as well, nothing would say that they were ever acknowledged. */
Test(wal_space, not_of_the_newest_marker)
{
    static struct model before;
    struct world *world = world_make();

    for (octo_index acknowledged = 1; acknowledged <= 8; acknowledged++) {
        world_reset(world, 1);
        world->config.log_bytes_max = 1u << 17;
        world_boot(world, true);
        world_settle(world);
        while (octo_wal_last(world->wal) < acknowledged)
            append(world, OCTO_ENTRY_COMMAND, acknowledged <= 4 ? 100 : 1000);
        cr_assert(all_durable(world));
        struct octo_step step = world_step_begin(world);
        cr_assert(world_append(world, acknowledged + 1, 1000) == OCTO_ERR_OK);
        world_step_end(world, &step); /* now and then into the next segment */
        before = world->model;
        step = world_step_begin(world);
        world_compact(world, &step, acknowledged, acknowledged);
        world_step_end(world, &step);
        /* A file that was given up may stay for a while, so a boot alone would not tell. */
        cr_assert_leq(world->wal->segments.items[0].number, world->wal->flush.marked_in);
        all_but_writes(world, 100);
        world_power_loss(world, LOSE_ALL);
        world->model = before;
        world_boot(world, false);
        world_settle(world);
        cr_assert_eq(octo_wal_vote_position(world->wal).index, acknowledged);
    }
    free(world);
}
