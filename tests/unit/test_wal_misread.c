/* A boot whose reads of both topics go astray alike, so that the topics agree on what is not there.
 * The log may say that it has lost something; it never ends earlier in silence. */
#include <criterion/criterion.h>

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
        world->strike = (struct world_strike){.operation = world->operations + first,
                                              .more = 1,
                                              .kind = OCTO_CHANCE_MISDIRECTED_READ,
                                              .answer = sectors};
        world->model.lossy = true;
        boot(world);
        const struct octo_position now = octo_wal_vote_position(world->wal);
        world_rule(world, !model_position_ahead(&promised, &now), "a silent loss");
        cr_assert(world->model.complaint == NULL, "%s: reads %u and %u astray by %lu sectors",
                  world->model.complaint, first, first + 1, sectors);
        noticed += world->marks[OCTO_MARK_DAMAGE_REREAD] > saved->marks[OCTO_MARK_DAMAGE_REREAD];
    }
    return noticed;
}

Test(wal_misread, both_topics_alike)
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
    struct octo_position floor;
    uint32_t noticed = 0;

    lived(world, 1);
    world_copy(saved, world);
    for (uint32_t first = 3; first < BOOT_OPERATIONS; first++) {
        world_copy(world, saved);
        world->strike = (struct world_strike){.operation = world->operations + first,
                                              .more = 1,
                                              .kind = OCTO_CHANCE_MISDIRECTED_READ,
                                              .answer = 3};
        boot(world);
        cr_assert(world->model.complaint == NULL, "%s: %u", world->model.complaint, first);
        cr_assert(!octo_wal_floor(world->wal, &floor));
        noticed += world->marks[OCTO_MARK_DAMAGE_REREAD] > 0;
    }
    cr_assert_gt(noticed, 0);
    free(world);
    free(saved);
}

/* The newest marker is damaged in one topic: so its window is read twice, and either reading may be
 * the one that goes astray. */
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
                const uint64_t marker = marker_in(world, topic_file(0, numbers[i]), sector);
                if (marker <= highest)
                    continue;
                highest = marker;
                newest.number = numbers[i];
                newest.sector = sector;
            }
        }
        cr_assert_eq(strike(world, age % 2, &newest), 1);
        world_copy(saved, world);
        for (uint64_t sectors = 1; sectors <= 3; sectors++)
            (void)each_pair(world, saved, sectors);
    }
    free(world);
    free(saved);
}
