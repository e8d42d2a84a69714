/* The durable log on a disk that does not give the sector of the newest marker, in either log copy,
 * and has damaged an earlier one as well. As long as anything is left, behind the damage, of what
 * that marker alone covered, the node must not vote by less than it has promised. */
#include <criterion/criterion.h>
#include <stdio.h>

#include "tests/unit/wal_places.h"

static const enum octo_disk_damage damages[] = {OCTO_DAMAGE_FLIP, OCTO_DAMAGE_GARBAGE,
                                                OCTO_DAMAGE_ZERO, OCTO_DAMAGE_OLD,
                                                OCTO_DAMAGE_UNREADABLE};

struct found {
    struct place newest;    /* where the newest marker stands, */
    octo_sequence sequence; /* up to where it covers, */
    octo_sequence before;   /* and the newest one that is neither there nor in the damaged sector */
    uint32_t numbers[SEGMENTS];
    uint32_t count;
};

static uint32_t sectors_of(const struct world *world, uint32_t number)
{
    uint64_t size = 0;

    cr_assert(octo_simdisk_durable_size(world->disk, copy_file(0, number), &size));
    return (uint32_t)(size / 512);
}

static bool same_sector(const struct place *a, const struct place *b)
{
    return a->number == b->number && a->sector == b->sector;
}

static void find(const struct world *world, const struct place *damaged, struct found *found)
{
    uint64_t newest = 0, before = 0;

    found->count = octo_simdisk_files(world->disk, OCTO_FILE_MAIN, found->numbers, SEGMENTS);
    for (uint32_t i = 0; i < found->count; i++) {
        struct place place = {found->numbers[i], 0, OCTO_DAMAGE_UNREADABLE};
        for (; place.sector < sectors_of(world, place.number); place.sector++) {
            const uint64_t marker = marker_in(world, copy_file(0, place.number), place.sector);
            if (same_sector(&place, damaged) || marker == 0)
                continue;
            if (marker >= newest) {
                before = newest;
                newest = marker;
                found->newest = place;
            } else {
                before = octo_max_u64(before, marker);
            }
        }
    }
    found->sequence = newest - 1;
    found->before = before == 0 ? 0 : before - 1;
}

/* Whether an entry is left, behind the damaged sector, that the newest marker covers and no other
 * one does. */
static bool any_left(const struct world *world, const struct found *found,
                     const struct place *damaged)
{
    for (uint32_t i = 0; i < found->count; i++) {
        const uint32_t number = found->numbers[i];
        const uint32_t end = sectors_of(world, number);
        uint32_t sector = number == damaged->number ? damaged->sector + 1 : 0;
        for (; number >= damaged->number && sector < end; sector++) {
            const uint8_t *at =
                octo_simdisk_durable_sector(world->disk, copy_file(0, number), sector);
            const struct place place = {.number = number, .sector = sector};
            for (uint32_t o = 0; at != NULL && o + 24 <= 512; o += 8)
                if (octo_get_u32(at + o) == OCTO_RECORD_MAGIC && at[o + 5] == OCTO_RECORD_ENTRY &&
                    octo_get_u64(at + o + 16) > found->before &&
                    octo_get_u64(at + o + 16) <= found->sequence &&
                    !same_sector(&place, &found->newest))
                    return true;
        }
    }
    return false;
}

static uint32_t judged, unknown;

/* A boot over the damage; the model judges what the node votes by. */
static void dark_boot(struct world *world, const struct place *place)
{
    struct octo_position watermark;
    struct found found;

    find(world, place, &found);
    if (!any_left(world, &found, place) || inject(world, 0, place) == 0)
        return;
    (void)inject(world, 1, place);
    cr_assert(inject(world, 0, &found.newest) == 1 && inject(world, 1, &found.newest) == 1);
    world->model.lossy = true;
    boot(world);
    cr_assert(world->model.complaint == NULL, "%s: segment %u sector %u damage %d",
              world->model.complaint, place->number, place->sector, place->damage);
    judged++;
    unknown +=
        octo_wal_watermark(world->wal, &watermark) && watermark.index == OCTO_WATERMARK_UNKNOWN;
}

Test(wal_dark, newest_marker_and_a_sector_before_it)
{
    struct world *world = world_make();
    struct world *saved = world_make();

    for (uint32_t age = 3; age < 56; age++) {
        uint32_t numbers[SEGMENTS];
        lived(world, age);
        world_copy(saved, world);
        const uint32_t count = octo_simdisk_files(world->disk, OCTO_FILE_MAIN, numbers, SEGMENTS);
        for (uint32_t i = 0; i < count * 64; i++) {
            for (uint32_t d = 0; d < sizeof damages / sizeof damages[0]; d++) {
                const struct place place = {numbers[i / 64], i % 64, damages[d]};
                world_copy(world, saved);
                dark_boot(world, &place);
            }
        }
    }
    fprintf(stderr, "%u places, %u with losses of unknown extent\n", judged, unknown);
    cr_assert(judged > 100 && unknown > 20);
    free(world);
    free(saved);
}

/* A marker that has rotted leaves no sign that it was there. But the entry that it covered is. */
Test(wal_dark, rotted_marker_and_a_sector_before_it)
{
    struct world *world = world_make();

    for (uint32_t d = 0; damages[d] != OCTO_DAMAGE_OLD; d++) {
        const struct place first = {1, 1, OCTO_DAMAGE_GARBAGE};
        struct octo_position watermark;
        struct found found;
        world_reset(world, 1);
        world_boot(world, true);
        world_settle(world);
        for (octo_index index = 1; index <= 3; index++) {
            struct octo_step step = world_step_begin(world);
            cr_assert(world_append(world, index, 100) == OCTO_ERR_OK);
            world_step_end(world, &step);
            world_settle(world);
        }
        cr_assert_eq(octo_wal_durable(world->wal), 3);
        world_power_loss(world, LOSE_ALL);
        find(world, &first, &found);
        found.newest.damage = damages[d];
        for (uint32_t log_copy = 0; log_copy < 2; log_copy++)
            cr_assert(inject(world, log_copy, &first) == 1 &&
                      inject(world, log_copy, &found.newest) == 1);
        world->model.lossy = true;
        for (uint32_t boots = 0; boots < 2; boots++) {
            boot(world);
            cr_assert(world->model.complaint == NULL, "%s", world->model.complaint);
            cr_assert(octo_wal_watermark(world->wal, &watermark));
            cr_assert_eq(watermark.index, 3);
            world_power_loss(world, LOSE_ALL);
        }
    }
    free(world);
}
