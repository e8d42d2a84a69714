/* A boot whose reads of both log copies go astray alike, so that the log copies agree on what is
 * not there. The log may say that it has lost something; it never ends earlier in silence. */
#include <criterion/criterion.h>

#include "kernel/wal/wal_state.h"
#include "tests/unit/wal_places.h"

#define BOOT_OPERATIONS 160u

/* Boots `saved` with each two operations in a row astray. Returns how often a boot noticed. */
static uint32_t each_pair(struct world *world, const struct world *saved, uint64_t sectors)
{
    uint32_t noticed = 0;

    world_copy(world, saved);
    boot(world);
    const struct octo_position promised = octo_wal_vote_position(world->wal);
    cr_assert_lt(world->operations - saved->operations, BOOT_OPERATIONS);
    for (uint32_t first = 3; first < BOOT_OPERATIONS; first++) { /* behind identity and vote */
        world_copy(world, saved);
        world->injection = (struct world_injection){.operation = world->operations + first,
                                                    .more = 1,
                                                    .kind = OCTO_CHANCE_MISDIRECTED_READ,
                                                    .answer = sectors};
        world->model.lossy = true;
        boot(world);
        const struct octo_position now = octo_wal_vote_position(world->wal);
        world_rule(world, !model_position_ahead(&promised, &now), "a silent loss");
        cr_assert(world->model.complaint == NULL, "%s: reads %u and %u astray by %lu sectors",
                  world->model.complaint, first, first + 1, sectors);
        noticed += world->probes[OCTO_MARK_DAMAGE_REREAD] > saved->probes[OCTO_MARK_DAMAGE_REREAD];
    }
    return noticed;
}

Test(wal_misread, both_copies_alike)
{
    struct world *world = world_make();
    struct world *saved = world_make();
    uint32_t noticed = 0;

    for (uint32_t age = 5; age < 48; age++) {
        lived(world, age);
        world_copy(saved, world);
        for (uint64_t sectors = 1; sectors <= 3; sectors++)
            noticed += each_pair(world, saved, sectors);
    }
    cr_assert_gt(noticed, 100);
    free(world);
    free(saved);
}

/* All of a short log is in one window. It is not given up, and not written over, for one reading.
 */
Test(wal_misread, the_whole_log)
{
    struct world *world = world_make();
    struct world *saved = world_make();
    struct octo_position watermark;
    uint32_t noticed = 0;

    lived(world, 1);
    world_copy(saved, world);
    for (uint32_t first = 3; first < BOOT_OPERATIONS; first++) {
        world_copy(world, saved);
        world->injection = (struct world_injection){.operation = world->operations + first,
                                                    .more = 1,
                                                    .kind = OCTO_CHANCE_MISDIRECTED_READ,
                                                    .answer = 3};
        boot(world);
        cr_assert(world->model.complaint == NULL, "%s: %u", world->model.complaint, first);
        cr_assert(!octo_wal_watermark(world->wal, &watermark));
        noticed += world->probes[OCTO_MARK_DAMAGE_REREAD] > 0;
    }
    cr_assert_gt(noticed, 0);
    free(world);
    free(saved);
}

/* The newest marker is damaged in one log copy: so its window is read twice, and either reading may
 * be the one that goes astray. */
Test(wal_misread, a_window_in_doubt)
{
    struct world *world = world_make();
    struct world *saved = world_make();

    for (uint32_t age = 5; age < 48; age++) {
        uint32_t numbers[SEGMENTS];
        struct place newest = {.damage = OCTO_DAMAGE_ZERO};
        uint64_t highest = 0;
        lived(world, age);
        const uint32_t count = octo_simdisk_files(world->disk, OCTO_FILE_MAIN, numbers, SEGMENTS);
        for (uint32_t i = 0; i < count; i++) {
            for (uint32_t sector = 0; sector < 16; sector++) {
                const uint64_t marker = marker_in(world, copy_file(0, numbers[i]), sector);
                if (marker <= highest)
                    continue;
                highest = marker;
                newest.number = numbers[i];
                newest.sector = sector;
            }
        }
        cr_assert_eq(inject(world, age % 2, &newest), 1);
        world_copy(saved, world);
        for (uint64_t sectors = 1; sectors <= 3; sectors++)
            (void)each_pair(world, saved, sectors);
    }
    free(world);
    free(saved);
}

/* The other log copy shows that a single read went astray, and the second reading settles it. */
Test(wal_misread, one_copy_is_read_again_and_not_repaired)
{
    struct world *world = world_make();
    struct world *saved = world_make();
    uint32_t noticed = 0;

    lived(world, 20);
    boot(world);
    world_copy(saved, world);
    for (uint32_t at = 3; at < BOOT_OPERATIONS; at++) {
        world_copy(world, saved);
        world->injection = (struct world_injection){
            .operation = world->operations + at, .kind = OCTO_CHANCE_MISDIRECTED_READ, .answer = 1};
        boot(world);
        cr_assert(world->model.complaint == NULL, "%s: %u", world->model.complaint, at);
        cr_assert_eq(world->probes[OCTO_MARK_TOPIC_REPAIRED],
                     saved->probes[OCTO_MARK_TOPIC_REPAIRED]);
        noticed += world->probes[OCTO_MARK_DAMAGE_REREAD] > saved->probes[OCTO_MARK_DAMAGE_REREAD];
    }
    cr_assert_geq(noticed, 2);
    free(world);
    free(saved);
}

/* Each attempt may take a failing disk seconds. */
Test(wal_misread, a_second_reading_does_not_insist_on_an_unreadable_sector)
{
    struct world *world = world_make();

    for (uint32_t log_copy = 0; log_copy < WAL_COPIES; log_copy++) {
        lived(world, 1);
        cr_assert_eq(inject(world, log_copy, &(struct place){1, 0, OCTO_DAMAGE_UNREADABLE}), 1);
        memset(world->probes, 0, sizeof world->probes);
        boot(world);
        cr_assert(world->model.complaint == NULL, "%s", world->model.complaint);
        cr_assert_geq(world->probes[OCTO_MARK_SECTOR_UNREADABLE], 2);
        cr_assert_lt(world->probes[OCTO_MARK_READ_FAILED],
                     world->probes[OCTO_MARK_SECTOR_UNREADABLE] * OCTO_READ_FAILURES_MAX);
    }
    free(world);
}

/* What the buffer held before would pass for the content of the sector. */
Test(wal_misread, an_unreadable_sector_is_given_as_zeros)
{
    struct world *world = world_make();
    struct wal_reader reader = {.active = false};
    uint8_t buffer[3 * 512];

    lived(world, 1);
    memset(buffer, 0xa5, sizeof buffer);
    octo_wal_reader_start(&reader, copy_file(0, 1), 0, buffer, 2 * 512);
    while (reader.active) {
        struct octo_step step = world_step_begin(world);
        step.now = reader.retry_at;
        octo_wal_reader_drive(&step, &reader);
        const bool probe = world->items[0].disk.file.kind != OCTO_FILE_MAIN;
        const struct octo_event event = {
            .disk = {.result = probe ? OCTO_ERR_OK : OCTO_ERR_IO, .length = probe}};
        octo_wal_reader_completion(&step, &reader, &event);
    }
    cr_assert_eq(reader.given, 2);
    for (uint32_t i = 0; i < sizeof buffer; i++)
        cr_assert_eq(buffer[i], i < 2 * 512 ? 0 : 0xa5, "byte %u", i);
    free(world);
}
