/* What was gone comes back: a sector that could not be read; or a removed segment, when the sync of
 * the directory failed, the process was killed before it could do that anew, and long after, the
 * power fails. It is of the past, and takes the place of nothing. */
#include <criterion/criterion.h>
#include <stdio.h>

#include "tests/unit/wal_life.h"

#define SEGMENTS 96u
#define BYTES    8192u
#define LIVES    100u
#define ACTS     60u

/* Every segment as it was last seen, durably. */
static struct segment {
    uint32_t size;
    uint8_t bytes[2][BYTES];
} segments[SEGMENTS];

static bool there(const struct world *world, uint32_t number)
{
    uint64_t size;

    return octo_simdisk_durable_size(world->disk, copy_file(0, number), &size);
}

static void remember(const struct world *world)
{
    uint32_t numbers[SEGMENTS];
    const uint32_t count = octo_simdisk_files(world->disk, OCTO_FILE_MAIN, numbers, SEGMENTS);

    for (uint32_t i = 0; i < count; i++) {
        struct segment *segment = &segments[numbers[i] % SEGMENTS];
        for (uint32_t log_copy = 0; log_copy < 2; log_copy++) {
            const struct octo_file file = copy_file(log_copy, numbers[i]);
            uint64_t size = 0;
            if (!octo_simdisk_durable_size(world->disk, file, &size))
                continue;
            cr_assert(numbers[i] < SEGMENTS && size <= BYTES);
            segment->size = (uint32_t)size;
            for (uint32_t sector = 0; sector < size / 512; sector++) {
                const uint8_t *at = octo_simdisk_durable_sector(world->disk, file, sector);
                uint8_t *to = segment->bytes[log_copy] + 512ull * sector;
                if (at != NULL)
                    memcpy(to, at, 512);
                else
                    memset(to, 0, 512);
            }
        }
    }
}

static void bring_back(struct world *world, uint32_t number)
{
    for (uint32_t log_copy = 0; log_copy < 2; log_copy++) {
        const struct octo_file file = copy_file(log_copy, number);
        const struct octo_disk_op ops[] = {
            {.kind = OCTO_DISK_CREATE, .file = file},
            {.kind = OCTO_DISK_WRITE,
             .file = file,
             .data = segments[number].bytes[log_copy],
             .length = segments[number].size},
            {.kind = OCTO_DISK_SYNC, .file = file},
            {.kind = OCTO_DISK_DIR_SYNC},
        };
        for (size_t i = 0; i < sizeof ops / sizeof ops[0]; i++)
            cr_assert(world_disk_do(world, &ops[i]) == OCTO_ERR_OK, "%zu", i);
    }
}

/* The entry that followed the log's last one before the crash, if any did: a leader sends it again.
 */
static const struct model_operation *successor(const struct world *world,
                                               const struct model *before)
{
    const struct octo_log *log = octo_wal_log(world->wal);

    for (uint32_t i = before->count; i-- > 1;) {
        const struct model_operation *operation = &before->operations[i];
        if (operation->entry.index == log->last + 1 &&
            operation->previous == octo_log_chain(log, log->last))
            return operation;
    }
    return NULL;
}

/* What was on its way is lost in part, and some of it comes again. */
static void crash(struct world *world)
{
    static struct model before;

    before = world->model;
    world_power_loss(world, LOSE_ANY);
    boot(world);
    for (uint32_t again = below(world, 3); again > 0; again--) {
        const struct model_operation *operation = successor(world, &before);
        if (operation == NULL || world->model.complaint != NULL)
            return;
        struct octo_step step = world_step_begin(world);
        (void)world_bring(world, operation, false);
        world_step_end(world, &step);
    }
}

static void compact(struct world *world)
{
    const octo_index durable = octo_wal_durable(world->wal);
    const octo_index index = durable - octo_min_u64(durable, below(world, 3));
    struct octo_step step = world_step_begin(world);

    if (index > world->model.snapshot.index)
        world_compact(world, &step, index, index);
    world_step_end(world, &step);
}

static void live(struct world *world)
{
    static const uint32_t sizes[] = {0, 40, 300, 600, 900, 1200, 1700};

    for (uint32_t i = 0; i < ACTS && world->model.complaint == NULL; i++) {
        remember(world);
        const uint32_t act = below(world, 12);
        if (act == 0) {
            crash(world);
        } else if (act <= 2) {
            compact(world);
        } else if (act <= 7) {
            const octo_index last = octo_wal_last(world->wal);
            const bool replaces = act == 3 && last > world->model.snapshot.index;
            struct octo_step step = world_step_begin(world);
            world->term += act <= 4;
            (void)world_append(world, replaces ? last : last + 1, sizes[below(world, 7)]);
            world_step_end(world, &step);
        } else if (act == 8) {
            world_settle(world);
        } else {
            for (uint32_t events = 0; events < act; events++)
                world_event(world, below(world, 4));
        }
    }
    world_settle(world);
}

Test(wal_returned, a_removed_segment_means_nothing)
{
    struct world *world = world_make();
    struct world *saved = world_make();
    uint32_t points = 0;

    for (uint64_t seed = 1; seed <= LIVES; seed++) {
        memset(segments, 0, sizeof segments);
        world_reset(world, seed);
        world_boot(world, true);
        world_settle(world);
        live(world);
        world_power_loss(world, LOSE_ALL);
        cr_assert(world->model.complaint == NULL, "%s", world->model.complaint);
        world_copy(saved, world);
        for (uint32_t number = 1; number < SEGMENTS; number++) {
            world_copy(world, saved);
            if (segments[number].size == 0 || there(world, number))
                continue;
            bring_back(world, number);
            boot(world);
            world_faultless(world);
            world_finish(world);
            cr_assert(world->model.complaint == NULL, "%s: life %llu, segment %u",
                      world->model.complaint, (unsigned long long)seed, number);
            points++;
        }
    }
    fprintf(stderr, "segments that come back: %u\n", points);
    cr_assert(points > 100);
    free(world);
    free(saved);
}

static void append(struct world *world, uint32_t count, const uint32_t *sizes)
{
    struct octo_step step = world_step_begin(world);

    for (uint32_t i = 0; i < count; i++)
        cr_assert(world_append(world, octo_wal_last(world->wal) + 1, sizes[i]) == OCTO_ERR_OK);
    world_step_end(world, &step);
}

/* Of two entries that were on their way when the power failed the second one stands, and counts for
 * nothing. The first one comes again, another one follows it, and a snapshot of what was before
 * that lets all of those segments go. One returns without the cut that made its entry void, and
 * that entry goes on from the snapshot. */
static bool second_returns(struct world *world, uint32_t acts, uint32_t size, uint64_t seed)
{
    static struct model before;

    memset(segments, 0, sizeof segments);
    world_reset(world, seed);
    world_boot(world, true);
    world_settle(world);
    for (uint32_t i = 0; i < acts; i++) {
        append(world, 1, (const uint32_t[]){40});
        world_settle(world);
    }
    append(world, 2, (const uint32_t[]){size, 40});
    for (uint32_t i = 0; i < 2; i++)
        world_event(world, 0);
    before = world->model;
    world_power_loss(world, LOSE_ANY);
    remember(world);
    boot(world);
    const struct model_operation *first = successor(world, &before);
    if (first == NULL || first->entry.size != size)
        return false;
    struct octo_step step = world_step_begin(world);
    cr_assert(world_bring(world, first, false) == OCTO_ERR_OK);
    world_step_end(world, &step);
    world_settle(world);
    world->term++;
    append(world, 1, (const uint32_t[]){1700});
    world_settle(world);
    step = world_step_begin(world);
    world_compact(world, &step, first->entry.index, first->entry.index);
    world_step_end(world, &step);
    world_settle(world);
    world_power_loss(world, LOSE_ALL);
    if (there(world, 1))
        return false;
    bring_back(world, 1);
    boot(world);
    return true;
}

Test(wal_returned, nor_does_a_void_entry_without_its_cut)
{
    struct world *world = world_make();
    uint32_t points = 0;

    for (uint32_t acts = 0; acts < 3; acts++) {
        for (uint32_t size = 304; size < 512; size += 8) {
            for (uint64_t seed = 1; seed <= 12; seed++) {
                points += second_returns(world, acts, size, seed);
                cr_assert(world->model.complaint == NULL, "%s: %u acts, %u bytes, seed %llu",
                          world->model.complaint, acts, size, (unsigned long long)seed);
            }
        }
    }
    fprintf(stderr, "void entries that come back: %u\n", points);
    cr_assert(points > 50);
    free(world);
}

/* Where the log's last entry stands. */
static struct octo_disk_op place_of_last(const struct world *world)
{
    const octo_index last = octo_wal_last(world->wal);
    struct octo_disk_op found = {.kind = OCTO_DISK_WRITE, .length = 512};

    for (uint32_t number = 1; number < SEGMENTS; number++) {
        for (uint32_t at = 0; at < segments[number].size; at += 8) {
            const uint8_t *record = segments[number].bytes[0] + at;
            if (octo_get_u32(record) != OCTO_RECORD_MAGIC || record[5] != OCTO_RECORD_ENTRY ||
                octo_get_u64(record + 24) != last)
                continue;
            found.file = copy_file(0, number);
            found.offset = at / 512 * 512;
            found.data = segments[number].bytes[0] + found.offset;
        }
    }
    cr_assert(found.data != NULL);
    return found;
}

/* An entry that was never acknowledged cannot be read at one boot, in either log copy, and can at
 * the next one. Meanwhile another one has its index and, as nobody saw it, its sequence. */
Test(wal_returned, nor_does_a_sector_that_could_not_be_read)
{
    struct world *world = world_make();

    world_reset(world, 1);
    world_boot(world, true);
    world_settle(world);
    append(world, 1, (const uint32_t[]){40});
    world_settle(world);
    append(world, 1, (const uint32_t[]){40});
    while (octo_wal_stored(world->wal) < octo_wal_last(world->wal))
        cr_assert(world_event(world, 0));
    cr_assert(octo_wal_durable(world->wal) < octo_wal_last(world->wal));
    remember(world);
    struct octo_disk_op sector = place_of_last(world);
    world_power_loss(world, LOSE_ALL);
    for (uint32_t log_copy = 0; log_copy < 2; log_copy++)
        cr_assert(octo_simdisk_damage(world->disk, copy_file(log_copy, sector.file.number),
                                      sector.offset, 512, OCTO_DAMAGE_UNREADABLE, 1) == 1);
    boot(world);
    world->term++;
    append(world, 1, (const uint32_t[]){50});
    world_settle(world);
    cr_assert(world->model.complaint == NULL, "%s", world->model.complaint);
    world_power_loss(world, LOSE_ALL);
    for (uint32_t log_copy = 0; log_copy < 2; log_copy++) {
        sector.file = copy_file(log_copy, sector.file.number);
        const struct octo_disk_op sync = {.kind = OCTO_DISK_SYNC, .file = sector.file};
        cr_assert(world_disk_do(world, &sector) == OCTO_ERR_OK);
        cr_assert(world_disk_do(world, &sync) == OCTO_ERR_OK);
    }
    boot(world);
    cr_assert(world->model.complaint == NULL, "%s", world->model.complaint);
    free(world);
}
