/* The durable log on a disk that lies: every sector of every file damaged, in one log copy and in
 * both. One log copy makes good what the other has lost; what both have lost is never passed over
 * in silence, and comes back from others. */
#include <criterion/criterion.h>
#include <stdio.h>

#include "tests/unit/wal_places.h"

static const enum octo_disk_damage damages[] = {OCTO_DAMAGE_FLIP, OCTO_DAMAGE_GARBAGE,
                                                OCTO_DAMAGE_ZERO, OCTO_DAMAGE_OLD};

static bool recovering(const struct world *world)
{
    struct octo_position watermark;
    return octo_wal_watermark(world->wal, &watermark);
}

/* Calls `test` for every sector of every segment, with every kind of damage. */
static uint32_t each_place(struct world *world, struct world *saved,
                           void (*test)(struct world *, const struct place *))
{
    uint32_t numbers[SEGMENTS];
    uint32_t points = 0;

    world_copy(world, saved);
    const uint32_t count = octo_simdisk_files(world->disk, OCTO_FILE_MAIN, numbers, SEGMENTS);

    for (uint32_t i = 0; i < count; i++) {
        uint64_t size = 0;
        world_copy(world, saved);
        cr_assert(octo_simdisk_durable_size(world->disk, copy_file(0, numbers[i]), &size));
        for (uint32_t sector = 0; sector < size / 512; sector++) {
            for (uint32_t d = 0; d < 4; d++) {
                const struct place place = {numbers[i], sector, damages[d]};
                world_copy(world, saved);
                test(world, &place);
                points++;
                cr_assert(world->model.complaint == NULL, "%s: segment %u sector %u damage %u",
                          world->model.complaint, place.number, sector, place.damage);
            }
        }
    }
    return points;
}

/* ---- One log copy ---------------------------------------------------------------------------- */

/* Nothing is lost, and the log copy has its records back: the other one may be damaged next. */
static void one_copy(struct world *world, uint32_t log_copy, const struct place *place)
{
    if (inject(world, log_copy, place) == 0)
        return;
    boot(world);
    world_rule(world, !recovering(world), "recovering");
    world_power_loss(world, LOSE_ALL);
    (void)inject(world, log_copy ^ 1u, place);
    boot(world);
    world_rule(world, !recovering(world), "recovering, the second time");
    if (world->model.complaint == NULL)
        life_finish(world);
}

static void main_copy(struct world *world, const struct place *place)
{
    one_copy(world, 0, place);
}

static void recovery_copy(struct world *world, const struct place *place)
{
    one_copy(world, 1, place);
}

static const uint32_t ages[] = {11, 19, 27, 34, 40, 47};

Test(wal_damage, one_copy)
{
    struct world *world = world_make();
    struct world *saved = world_make();
    uint32_t points = 0;

    for (size_t i = 0; i < sizeof ages / sizeof ages[0]; i++) {
        lived(world, ages[i]);
        world_copy(saved, world);
        points += each_place(world, saved, main_copy);
        points += each_place(world, saved, recovery_copy);
    }
    fprintf(stderr, "one topic: %u points\n", points);
    free(world);
    free(saved);
}

/* What one log copy has lost is whole in the other one, and one read of that goes astray: what it
 * brings need not look like a record at all. */
static uint32_t astray_count;

static void astray(struct world *world, uint32_t log_copy, const struct place *place)
{
    static struct world *damaged;

    if (place->damage != OCTO_DAMAGE_GARBAGE || inject(world, log_copy, place) == 0)
        return;
    if (damaged == NULL)
        damaged = world_make();
    world_copy(damaged, world);
    for (uint32_t i = 0; i < 60 && world->model.complaint == NULL; i++) {
        world_copy(world, damaged);
        world->injection = (struct world_injection){.operation = world->operations + 1 + i / 2,
                                                    .kind = OCTO_CHANCE_MISDIRECTED_READ,
                                                    .answer = 1 + i % 2};
        boot(world);
        world_rule(world, !recovering(world), "recovering");
        astray_count += world->injection.asked;
    }
}

static void main_copy_astray(struct world *world, const struct place *place)
{
    astray(world, 0, place);
}

static void recovery_copy_astray(struct world *world, const struct place *place)
{
    astray(world, 1, place);
}

Test(wal_damage, read_astray_over_damage)
{
    struct world *world = world_make();
    struct world *saved = world_make();

    for (size_t i = 0; i < sizeof ages / sizeof ages[0]; i++) {
        lived(world, ages[i]);
        world_copy(saved, world);
        (void)each_place(world, saved, main_copy_astray);
        (void)each_place(world, saved, recovery_copy_astray);
    }
    fprintf(stderr, "reads astray over damage: %u\n", astray_count);
    cr_assert(astray_count > 1000);
    free(world);
    free(saved);
}

/* ---- Both log copies ------------------------------------------------------------------------- */

static struct model before; /* what was known before the damage */

/* The operation of `before` that made its last state's entry at index; NULL below its base. */
static const struct model_operation *entry_before(octo_index index)
{
    const struct model_operation *operation = &before.operations[before.acked];

    while (operation->end.index > index && operation->entry.index != 0) {
        const uint32_t previous =
            model_find(&before, before.acked, operation->end.index - 1, operation->previous);
        if (previous == MODEL_NONE)
            return NULL;
        operation = &before.operations[previous];
    }
    return operation->end.index == index && operation->entry.index == index ? operation : NULL;
}

static octo_index end_before(void)
{
    return before.operations[before.acked].end.index;
}

static bool complete(const struct world *world)
{
    const struct octo_log *log = octo_wal_log(world->wal);
    const struct octo_position *end = &before.operations[before.acked].end;

    return log->last >= end->index && log->base.index <= end->index &&
           octo_log_chain(log, end->index) == end->chain;
}

/* The first index at which the log is not as before. */
static octo_index first_lost(const struct world *world)
{
    const struct octo_log *log = octo_wal_log(world->wal);
    octo_index index = log->base.index + 1;

    for (; index <= octo_wal_last(world->wal) && index <= end_before(); index++) {
        const struct model_operation *operation = entry_before(index);
        if (operation == NULL || operation->end.chain != octo_log_chain(log, index))
            break;
    }
    return index;
}

/* A leader sends what is lost; where the watermark is unknown, something of its own term as
 * well. */
static void refill(struct world *world)
{
    while (ready(world) && !complete(world) && !world->stopped && world->model.complaint == NULL) {
        struct octo_step step = world_step_begin(world);
        const struct model_operation *operation = entry_before(first_lost(world));
        if (!world_rule(world, operation != NULL, "nothing to refill from"))
            return;
        world_rule(world, world_bring(world, operation, false) == OCTO_ERR_OK, "no room");
        world_step_end(world, &step);
        world_event(world, 0);
    }
    if (ready(world) && recovering(world) && !world->stopped && world->model.complaint == NULL) {
        struct octo_step step = world_step_begin(world);
        world->term = octo_max_u64(world->term, octo_wal_term(world->wal)) + 1;
        (void)world_append(world, octo_wal_last(world->wal) + 1, 10);
        world_step_end(world, &step);
    }
    while (!world->stopped && world_event(world, 0))
        ;
}

/* Peers send it: first with a wrong entry among it, then the right one. */
static void fetch(struct world *world, octo_index wrong)
{
    struct octo_position watermark;

    if (!octo_wal_watermark(world->wal, &watermark) || watermark.chain == 0 ||
        first_lost(world) != octo_wal_log(world->wal)->last + 1)
        return;
    wrong = octo_min_u64(wrong, watermark.index);
    while (octo_wal_log(world->wal)->last < watermark.index && world->model.complaint == NULL) {
        const octo_index index = octo_wal_log(world->wal)->last + 1;
        const octo_index last = octo_wal_last(world->wal);
        const struct model_operation *operation = entry_before(index);
        if (!world_rule(world, operation != NULL, "nothing to fetch"))
            return;
        struct model_operation other = *operation;
        if (index == wrong)
            other.entry.client++;
        struct octo_step step = world_step_begin(world);
        const enum octo_err err = world_bring(world, &other, true);
        if (wrong != 0 && index == watermark.index) {
            world_rule(world, err == OCTO_ERR_RANGE, "a wrong entry was taken");
            world_rule(world, octo_wal_log(world->wal)->last < wrong, "a wrong entry stayed");
            world_rule(world, recovering(world), "recovered by a wrong entry");
            wrong = 0;
        } else {
            world_rule(world, err == OCTO_ERR_OK, "a right entry was refused");
            world_rule(world, index == watermark.index || octo_wal_last(world->wal) == last,
                       "an entry that is not proven counts");
        }
        world_step_end(world, &step);
        world_event(world, 0);
    }
    world_rule(world, !recovering(world), "recovering after all was fetched");
    world_settle(world);
}

static void recovered(struct world *world)
{
    world_rule(world, ready(world) && complete(world), "not complete");
    world_rule(world, ready(world) && !recovering(world), "still recovering");
    if (world->model.complaint != NULL)
        return;
    world->model.lossy = false;
    world_power_loss(world, LOSE_ALL);
    boot(world);
    life_finish(world);
}

static uint32_t lost_count, unknown_count, fetched_count;

static bool damaged_boot(struct world *world, const struct place *place)
{
    if (inject(world, 0, place) == 0)
        return false;
    (void)inject(world, 1, place);
    before = world->model;
    world->model.lossy = true;
    boot(world);
    return true;
}

static void both_copies(struct world *world, const struct place *place)
{
    struct octo_position watermark;

    if (!damaged_boot(world, place) || world->model.complaint != NULL)
        return;
    const bool known =
        octo_wal_watermark(world->wal, &watermark) && watermark.index != OCTO_WATERMARK_UNKNOWN;
    if (complete(world) && !recovering(world)) {
        recovered(world);
        return;
    }
    lost_count += known;
    unknown_count += recovering(world) && !known;
    for (uint32_t crash = 0; crash < place->sector % 3; crash++) { /* the watermark is kept */
        world_power_loss(world, LOSE_ALL);
        boot(world);
    }
    if (known && place->damage != OCTO_DAMAGE_ZERO) {
        fetch(world, octo_wal_last(world->wal) + 1 + place->sector % 2);
        fetched_count += !recovering(world);
    }
    refill(world);
    recovered(world);
}

/* Likewise with a crash at every point of the refilling, and a boot that has no end. */
static void both_copies_crashing(struct world *world, const struct place *place)
{
    static struct world *damaged;

    if (place->damage != OCTO_DAMAGE_GARBAGE)
        return;
    if (damaged == NULL)
        damaged = world_make();
    if (!damaged_boot(world, place) || complete(world))
        return;
    world_copy(damaged, world);
    for (uint64_t at = 1;; at++) {
        world_copy(world, damaged);
        world->stop_at = world->ticks + at;
        if (at % 2 == 0)
            fetch(world, 0);
        refill(world);
        if (!world->stopped)
            break;
        world->stop_at = WORLD_NEVER;
        if (at % 3 == 0)
            world_kill(world);
        else
            world_power_loss(world, at % 3 == 1 ? LOSE_ALL : LOSE_ANY);
        boot(world);
        refill(world);
        recovered(world);
        if (world->model.complaint != NULL)
            return;
    }
}

Test(wal_damage, both_copies)
{
    struct world *world = world_make();
    struct world *saved = world_make();
    uint32_t points = 0;

    for (size_t i = 0; i < sizeof ages / sizeof ages[0]; i++) {
        lived(world, ages[i]);
        world_copy(saved, world);
        points += each_place(world, saved, both_copies);
    }
    fprintf(stderr, "both topics: %u points, %u with losses, %u of unknown extent, %u fetched\n",
            points, lost_count, unknown_count, fetched_count);
    cr_assert(lost_count > 20 && fetched_count > 10);
    free(world);
    free(saved);
}

Test(wal_damage, both_copies_and_crashes)
{
    struct world *world = world_make();
    struct world *saved = world_make();

    for (size_t i = 0; i < sizeof ages / sizeof ages[0]; i++) {
        lived(world, ages[i]);
        world_copy(saved, world);
        (void)each_place(world, saved, both_copies_crashing);
    }
    free(world);
    free(saved);
}

/* The segment of the newest marker. */
static uint32_t newest_marker(struct world *world, const struct world *saved)
{
    uint32_t numbers[SEGMENTS], segment = 0;
    uint64_t newest = 0;

    world_copy(world, saved);
    const uint32_t count = octo_simdisk_files(world->disk, OCTO_FILE_MAIN, numbers, SEGMENTS);
    for (uint32_t i = 0; i < count * 64; i++) {
        const uint64_t found = marker_in(world, copy_file(0, numbers[i / 64]), i % 64);
        if (found >= newest && found > 0) {
            newest = found;
            segment = numbers[i / 64];
        }
    }
    return segment;
}

/* ---- Whole files ----------------------------------------------------------------------------- */

/* A segment's file that is missing in one log copy is made again; then the other one may go. */
Test(wal_damage, missing_files)
{
    struct world *world = world_make();
    struct world *saved = world_make();

    for (size_t i = 0; i < sizeof ages / sizeof ages[0]; i++) {
        uint32_t numbers[SEGMENTS];
        lived(world, ages[i]);
        world_copy(saved, world);
        const uint32_t count = octo_simdisk_files(world->disk, OCTO_FILE_MAIN, numbers, SEGMENTS);
        for (uint32_t n = 0; n < 2 * count; n++) {
            world_copy(world, saved);
            world_remove(world, copy_file(n % 2, numbers[n / 2]));
            boot(world);
            world_rule(world, !recovering(world), "recovering");
            world_power_loss(world, LOSE_ALL);
            /* A spare is not made again: it is something else by now. */
            uint64_t size;
            if (octo_simdisk_durable_size(world->disk, copy_file(n % 2 ^ 1u, numbers[n / 2]),
                                          &size))
                world_remove(world, copy_file(n % 2 ^ 1u, numbers[n / 2]));
            boot(world);
            world_rule(world, !recovering(world), "recovering, the second time");
            life_finish(world);
            cr_assert(world->model.complaint == NULL, "%s: age %zu, topic %u segment %u",
                      world->model.complaint, i, n % 2, numbers[n / 2]);
        }
        for (uint32_t log_copy = 0; log_copy < 2; log_copy++) { /* all of a log copy */
            world_copy(world, saved);
            for (uint32_t n = 0; n < count; n++)
                world_remove(world, copy_file(log_copy, numbers[n]));
            boot(world);
            world_rule(world, !recovering(world), "recovering");
            life_finish(world);
            cr_assert(world->model.complaint == NULL, "%s: age %zu, topic %u",
                      world->model.complaint, i, log_copy);
        }
        const uint32_t marked_in = newest_marker(world, saved);
        for (uint32_t n = 0; n < count && numbers[n] < marked_in; n++) { /* of both log copies */
            world_copy(world, saved);
            before = world->model;
            world->model.lossy = true;
            world_remove(world, copy_file(0, numbers[n]));
            world_remove(world, copy_file(1, numbers[n]));
            boot(world);
            if (ready(world))
                refill(world);
            recovered(world);
            cr_assert(world->model.complaint == NULL, "%s: age %zu, both of %u",
                      world->model.complaint, i, numbers[n]);
        }
    }
    free(world);
    free(saved);
}

/* A log copy of which no sector can be read is as good as damaged: the twin has it all. */
Test(wal_damage, unreadable_copies)
{
    struct world *world = world_make();
    struct world *saved = world_make();

    for (size_t i = 0; i < sizeof ages / sizeof ages[0]; i++) {
        lived(world, ages[i]);
        world_copy(saved, world);
        for (int kind = OCTO_FILE_MAIN; kind <= OCTO_FILE_RECOVERY; kind++) {
            world_copy(world, saved);
            world->unreadable = 1u << kind;
            boot(world);
            cr_assert(world->model.complaint == NULL, "%s: age %zu", world->model.complaint, i);
            cr_assert(ready(world));
            cr_assert(world->probes[OCTO_MARK_SECTOR_UNREADABLE] > 0);
            world->unreadable = 0;
            boot(world);
            cr_assert(world->model.complaint == NULL, "%s: age %zu", world->model.complaint, i);
        }
    }
    free(world);
    free(saved);
}

/* No read tells where the files end. The boot ends nonetheless, and knows that it lost the log. */
Test(wal_damage, both_copies_unreadable)
{
    struct world *world = world_make();
    struct octo_position watermark;

    lived(world, 3);
    world->unreadable = 1u << OCTO_FILE_MAIN | 1u << OCTO_FILE_RECOVERY;
    world->model.lossy = true;
    boot(world);
    cr_assert(world->model.complaint == NULL, "%s", world->model.complaint);
    cr_assert(octo_wal_watermark(world->wal, &watermark));
    cr_assert_eq(watermark.index, OCTO_WATERMARK_UNKNOWN);
    free(world);
}

/* The snapshot that the log goes on from is gone, and an older one is not there. */
Test(wal_damage, lost_snapshot)
{
    struct world *world = world_make();

    for (size_t i = 0; i < sizeof ages / sizeof ages[0]; i++) {
        lived(world, ages[i]);
        if (world->model.snapshot.index == 0)
            continue;
        const struct octo_position snapshot = world->model.snapshot;
        world->model.snapshot = (struct octo_position){0};
        world->model.lossy = true;
        before = world->model;
        for (uint32_t round = 0; round < 3; round++) {
            boot(world);
            cr_assert(world->model.complaint == NULL, "%s: age %zu round %u",
                      world->model.complaint, i, round);
            world_rule(world, recovering(world), "not recovering");
            world_power_loss(world, round == 0 ? LOSE_ALL : LOSE_NONE);
        }
        boot(world);
        struct octo_step step = world_step_begin(world);
        world_install(world, &step, &snapshot, true);
        world_step_end(world, &step);
        world_settle(world);
        refill(world);
        recovered(world);
        cr_assert(world->model.complaint == NULL, "%s: age %zu", world->model.complaint, i);
    }
    free(world);
}

/* A snapshot beyond the log's end, or of another log: the crash came before the log could say that
 * it goes on from there. From the next READY on it is a promise, which outlives the snapshot. */
Test(wal_damage, lost_snapshot_that_the_log_never_saw)
{
    struct world *world = world_make();

    for (size_t i = 0; i < 2 * sizeof ages / sizeof ages[0]; i++) {
        struct octo_position watermark;
        lived(world, ages[i / 2]);
        boot(world);
        const struct octo_log *log = octo_wal_log(world->wal);
        const octo_index index = i % 2 == 0 ? log->last + 5 : log->last - 1;
        const struct octo_position snapshot = {
            .index = index, .term = octo_wal_term(world->wal) + 1, .chain = octo_mix(index)};
        const struct octo_position before_it = world->model.snapshot;
        if (index <= before_it.index)
            continue;
        struct octo_step step = world_step_begin(world);
        world_install(world, &step, &snapshot, false);
        world_step_end(world, &step);
        world_settle(world);
        world_power_loss(world, LOSE_ALL);
        boot(world);
        cr_assert(world->model.complaint == NULL, "%s: %zu", world->model.complaint, i);
        cr_assert_eq(octo_wal_durable(world->wal), index);
        world_power_loss(world, LOSE_ALL);
        world->model.snapshot = before_it;
        world->model.lossy = true;
        boot(world);
        cr_assert(octo_wal_watermark(world->wal, &watermark), "%zu", i);
        cr_assert(!octo_wal_ahead(&snapshot, &watermark), "%zu: %llu", i,
                  (unsigned long long)watermark.index);
    }
    free(world);
}

/* Each write is a batch of its own, and the last one is lost, but not its marker. */
Test(wal_damage, a_loss_does_not_bring_replaced_entries_back)
{
    static const struct {
        const char *what;
        uint64_t writes[4][3]; /* These are index, term, and the chain if it is a snapshot. */
        octo_index last;
    } rows[] = {
        {"a later term", {{1, 1, 0}, {2, 2, 0}, {3, 2, 0}, {2, 1, 0}}, 1},
        {"an earlier term", {{1, 1, 0}, {2, 1, 0}, {3, 1, 0}, {2, 2, 0}}, 1},
        {"a later term, by a snapshot", {{1, 1, 0}, {2, 1, 0}, {3, 3, 0}, {9, 2, 7}}, 2},
        {"nothing", {{1, 1, 0}, {2, 1, 0}, {3, 1, 0}, {4, 2, 0}}, 3},
    };
    struct world *world = world_make();

    for (size_t row = 0; row < sizeof rows / sizeof rows[0]; row++) {
        struct place place = {.number = 1, .damage = OCTO_DAMAGE_GARBAGE};

        world_reset(world, 1);
        world->config.segment_bytes = 1u << 14;
        world_boot(world, true);
        world_settle(world);
        for (size_t i = 0; i < 4; i++) {
            const uint64_t *write = rows[row].writes[i];
            const struct octo_position at = {
                .index = write[0], .term = write[1], .chain = write[2]};
            struct octo_step step = world_step_begin(world);
            while (octo_simdisk_durable_sector(world->disk, copy_file(0, 1), place.sector) != NULL)
                place.sector++;
            world->term = at.term;
            world->model.promised = (struct octo_position){0}; /* The model's terms never fall. */
            if (at.chain != 0)
                world_install(world, &step, &at, true);
            else
                cr_assert(world_append(world, at.index, 10) == OCTO_ERR_OK);
            world_step_end(world, &step);
            world_settle(world);
        }
        world->model.lossy = true;
        world->model.snapshot = (struct octo_position){0};
        for (uint32_t boots = 0; boots < 2; boots++) {
            world_power_loss(world, LOSE_ALL);
            for (uint32_t log_copy = 0; log_copy < 2; log_copy++)
                (void)inject(world, log_copy, &place);
            world_boot(world, false);
            world_settle(world);
            cr_assert_eq(octo_wal_last(world->wal), rows[row].last, "it replaced %s",
                         rows[row].what);
            cr_assert(recovering(world), "it replaced %s", rows[row].what);
        }
    }
    free(world);
}

/* Every marker of both log copies is damaged: what was promised is not known any more. */
Test(wal_damage, all_markers)
{
    struct world *world = world_make();
    struct octo_position watermark;

    for (size_t i = 0; i < sizeof ages / sizeof ages[0]; i++) {
        uint32_t numbers[SEGMENTS];
        lived(world, ages[i]);
        const uint32_t count = octo_simdisk_files(world->disk, OCTO_FILE_MAIN, numbers, SEGMENTS);
        for (uint32_t n = 0; n < 2 * count; n++) {
            const struct octo_file file = copy_file(n % 2, numbers[n / 2]);
            for (uint32_t sector = 0; sector < 64; sector++) {
                if (marker_in(world, file, sector) > 0)
                    octo_simdisk_damage(world->disk, file, 512ull * sector, 512,
                                        OCTO_DAMAGE_GARBAGE, sector);
            }
        }
        before = world->model;
        world->model.lossy = true;
        boot(world);
        cr_assert(world->model.complaint == NULL, "%s: age %zu", world->model.complaint, i);
        cr_assert(octo_wal_watermark(world->wal, &watermark) &&
                  watermark.index == OCTO_WATERMARK_UNKNOWN);
        world_power_loss(world, LOSE_ALL);
        boot(world);
        cr_assert(octo_wal_watermark(world->wal, &watermark) &&
                  watermark.index == OCTO_WATERMARK_UNKNOWN);
        refill(world);
        recovered(world);
        cr_assert(world->model.complaint == NULL, "%s: age %zu", world->model.complaint, i);
    }
    free(world);
}

/* ---- The vote -------------------------------------------------------------------------------- */

Test(wal_damage, vote_copies)
{
    static const struct octo_file vote = {.kind = OCTO_FILE_VOTE};
    struct world *world = world_make();
    struct world *saved = world_make();

    for (uint32_t i = 0; i < 4; i++) {
        lived(world, 11);
        for (uint32_t boots = 0; boots < i; boots++) {
            boot(world);
            world_power_loss(world, LOSE_ALL);
        }
        world_copy(saved, world);
        for (uint32_t slots = 1; slots < 16; slots++) {
            world_copy(world, saved);
            for (uint32_t slot = 0; slot < 4; slot++)
                if ((slots & 1u << slot) != 0)
                    octo_simdisk_damage(world->disk, vote, 512ull * slot, 512,
                                        damages[1 + (slots + i) % 2], slots);
            const bool pair = (slots & 3) == 3 || (slots & 12) == 12;
            boot(world);
            if (pair) {
                cr_assert_str_eq(world->model.complaint, octo_err_text(OCTO_ERR_VOTE_UNKNOWN));
                continue;
            }
            cr_assert(world->probes[OCTO_MARK_VOTE_COPY_TORN] > 0);
            life_finish(world);
            cr_assert(world->model.complaint == NULL, "%s: slots %x", world->model.complaint,
                      slots);
        }
    }
    free(world);
    free(saved);
}
