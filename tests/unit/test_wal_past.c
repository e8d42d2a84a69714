/* Entries that memory has dropped, read back from the segments: those that were committed, whatever
 * else was written there. Replay one schedule with
 *
 *     OCTO_WAL_SEED=4711 test_wal_past --filter 'wal_past/schedules'
 */
#include <criterion/criterion.h>

#include "tests/unit/wal_world.h"

#define SCHEDULES   400u
#define ENTRIES_MAX 4000u

/* What was committed: the chain at each index. */
struct committed {
    uint64_t chains[ENTRIES_MAX];
    octo_index last;
};

static void commit(struct committed *committed, const struct octo_wal *wal, octo_index upto)
{
    while (committed->last < upto) {
        committed->last++;
        committed->chains[committed->last] = octo_log_chain(octo_wal_log(wal), committed->last);
    }
}

/* Entries, and in a fifth of the cases a new leader that replaces some which are not committed. */
static void append(struct world *world, const struct committed *committed)
{
    octo_index index = octo_wal_last(world->wal) + 1;

    if (below(world, 5) == 0) {
        index = octo_max_u64(committed->last + 1, index - octo_min_u64(index - 1, below(world, 8)));
        world->term++;
    }
    for (uint32_t count = 1 + below(world, 6); count > 0 && index < ENTRIES_MAX; count--)
        if (world_append(world, index++, below(world, 3) == 0 ? below(world, 1500) : 20) !=
            OCTO_ERR_OK)
            return;
}

static void writes(struct world *world, struct committed *committed, uint32_t events)
{
    for (uint32_t i = 0; i < events && world->model.complaint == NULL; i++) {
        if (below(world, 3) > 0 && world_event(world, below(world, 4)))
            continue;
        struct octo_step step = world_step_begin(world);
        append(world, committed);
        commit(committed, world->wal,
               octo_wal_durable(world->wal) -
                   below(world, 2) * (octo_wal_durable(world->wal) > committed->last));
        world_step_end(world, &step);
    }
}

/* A snapshot of all that is committed; memory keeps little or nothing below it. */
static void compact(struct world *world, const struct committed *committed)
{
    const octo_index base = octo_wal_log(world->wal)->base.index;
    struct octo_step step = world_step_begin(world);

    if (committed->last > world->model.snapshot.index)
        world_compact(
            world, &step, committed->last,
            octo_max_u64(base, committed->last - octo_min_u64(committed->last, below(world, 4))));
    world_step_end(world, &step);
}

/* Reads the entry at index and some behind it, as a leader does for a message to a follower that
 * has all before `settled`. Returns how many there were. */
static uint32_t message(struct world *world, const struct committed *committed, octo_index index,
                        octo_index settled)
{
    struct octo_entry entry;
    uint32_t count = 0;

    for (uint32_t i = 0;; i++) {
        cr_assert(i < 1000);
        if (!octo_wal_past_has(world->wal, index))
            return 0; /* space ran out */
        if (octo_wal_past_seek(world->wal, 2, index, settled, world->now))
            break;
        struct octo_step step = world_step_begin(world);
        world_step_end(world, &step);
        (void)world_event(world, 0);
    }
    for (uint32_t most = 1 + below(world, 8); count < most; count++) {
        if (!octo_wal_past_entry(world->wal, index + count, &entry))
            break;
        cr_assert_eq(entry.index, index + count);
        cr_assert_eq(entry.term, octo_wal_past_term(world->wal, entry.index));
        cr_assert_eq(octo_entry_chain(committed->chains[entry.index - 1], &entry),
                     committed->chains[entry.index]);
    }
    cr_assert_gt(count, 0);
    return count;
}

/* Both log copies rot, each in other segments. */
static void rot(struct world *world, uint32_t count)
{
    uint32_t numbers[256];
    const uint32_t files = octo_simdisk_files(world->disk, OCTO_FILE_MAIN, numbers, 256);

    for (; count > 0; count--) {
        const uint32_t number = numbers[below(world, files)];
        const struct octo_file file = {
            .kind = number % 2 == 0 ? OCTO_FILE_MAIN : OCTO_FILE_RECOVERY, .number = number};
        (void)octo_simdisk_damage(world->disk, file, 512ull * below(world, 4), 512,
                                  OCTO_DAMAGE_GARBAGE, world->random);
    }
}

/* Returns how many entries were read back. */
static uint32_t schedule(struct world *world, struct committed *committed, uint64_t seed)
{
    uint32_t read = 0;

    world_reset(world, seed);
    world->config.segments_max = 256;
    world->config.batches_max = 1 + below(world, 4);
    *committed = (struct committed){.last = 0};
    if (below(world, 3) == 0)
        world->rates[OCTO_CHANCE_WRITE_ERROR] = world->rates[OCTO_CHANCE_READ_ERROR] = 20000;
    world_boot(world, true);
    world_settle(world);
    writes(world, committed, 20 + below(world, 200));
    const octo_index after = committed->last;
    octo_wal_retain(world->wal, after, world->now);
    for (uint32_t i = 0; i < 6; i++) {
        writes(world, committed, below(world, 100));
        compact(world, committed);
    }
    rot(world, below(world, 4) * 4);
    octo_index settled = after + 1;
    for (octo_index next = settled; octo_wal_past_has(world->wal, next);) {
        const uint32_t count = message(world, committed, next, settled);
        read += count;
        next += count;
        if (below(world, 2) == 0) /* some have arrived */
            settled += below(world, next - settled + 1);
        if (below(world, 12) == 0) /* the others are lost, and go again */
            next = settled;
        if (below(world, 10) == 0) {
            writes(world, committed, below(world, 20));
            compact(world, committed);
        }
    }
    return read;
}

Test(wal_past, schedules)
{
    struct world *world = world_make();
    struct committed *committed = malloc(sizeof *committed);
    const char *one = getenv("OCTO_WAL_SEED");
    const uint64_t first = one != NULL ? strtoull(one, NULL, 0) : 1;
    const uint64_t count = one != NULL ? 1 : SCHEDULES;
    uint64_t read = 0;
    uint64_t whole = 0;

    cr_assert_not_null(committed);
    for (uint64_t seed = first; seed < first + count; seed++) {
        read += schedule(world, committed, seed);
        whole += octo_wal_retains(world->wal); /* up to what memory has */
        cr_assert(world->model.complaint == NULL, "%s: OCTO_WAL_SEED=%llu", world->model.complaint,
                  (unsigned long long)seed);
    }
    cr_assert(one != NULL || (read > 20 * count && 4 * whole > 3 * count),
              "%llu entries, %llu times up to the end", (unsigned long long)read,
              (unsigned long long)whole);
    free(committed);
    free(world);
}

/* ---- A sector that goes bad while the node runs ---------------------------------------------- */

#define LONG_ENTRIES 12u
#define LONG_BYTES   1500u /* the sector after an entry's header holds nothing but its payload */
#define VICTIM       7u

static void long_entries_append(struct world *world)
{
    world_reset(world, 1);
    world->config.segments_max = 256;
    world_boot(world, true);
    world_settle(world);
    for (octo_index index = 1; index <= LONG_ENTRIES; index++) {
        struct octo_step step = world_step_begin(world);
        cr_assert_eq(world_append(world, index, LONG_BYTES), OCTO_ERR_OK);
        world_step_end(world, &step);
        world_settle(world);
    }
}

/* Commits long entries and drops them from memory, so that only the segments have them. */
static void long_log(struct world *world, struct committed *committed)
{
    *committed = (struct committed){.last = 0};
    long_entries_append(world);
    commit(committed, world->wal, LONG_ENTRIES);
    octo_wal_retain(world->wal, 0, world->now);
    struct octo_step step = world_step_begin(world);
    world_compact(world, &step, LONG_ENTRIES, LONG_ENTRIES);
    world_step_end(world, &step);
}

/* Damages one sector of the payload of an entry, in one log copy. */
static void payload_damage(struct world *world, uint8_t copy, octo_index index,
                           enum octo_disk_damage damage)
{
    uint32_t numbers[256];
    const uint32_t files = octo_simdisk_files(world->disk, copy, numbers, 256);

    for (uint32_t i = 0; i < files; i++) {
        const struct octo_file file = {.kind = copy, .number = numbers[i]};
        for (uint64_t sector = 0; sector < world->config.segment_bytes / 512; sector++) {
            const uint8_t *bytes = octo_simdisk_durable_sector(world->disk, file, sector);
            for (uint32_t at = 0; bytes != NULL && at + OCTO_RECORD_HEADER_BYTES <= 512; at += 8) {
                if (octo_get_u32(bytes + at) != OCTO_RECORD_MAGIC ||
                    bytes[at + 5] != OCTO_RECORD_ENTRY || octo_get_u64(bytes + at + 24) != index)
                    continue;
                cr_assert_eq(
                    octo_simdisk_damage(world->disk, file, (sector + 1) * 512, 512, damage, 1), 1);
                return;
            }
        }
    }
    cr_assert_fail("entry %llu is not on the disk", (unsigned long long)index);
}

/* Reads entries from the first one on, and returns the last index that could be read. */
static octo_index read_all(struct world *world, const struct committed *committed)
{
    octo_index next = 1;

    while (octo_wal_past_has(world->wal, next))
        next += message(world, committed, next, next);
    struct octo_step step = world_step_begin(world);
    world_step_end(world, &step);
    cr_assert_null(world->model.complaint, "%s", world->model.complaint);
    return next - 1;
}

Test(wal_past, entries_of_a_hundred_terms_are_read_back)
{
    struct world *world = world_make();
    static struct committed committed;
    const octo_index last = 100;

    world_reset(world, 1);
    world->config.segments_max = 256;
    world_boot(world, true);
    world_settle(world);
    for (octo_index index = 1; index <= last; index++) {
        struct octo_step step = world_step_begin(world);
        world->term++;
        cr_assert_eq(world_append(world, index, 20), OCTO_ERR_OK);
        world_step_end(world, &step);
        world_settle(world);
    }
    commit(&committed, world->wal, last);
    octo_wal_retain(world->wal, 0, world->now);
    struct octo_step step = world_step_begin(world);
    world_compact(world, &step, last, last);
    world_step_end(world, &step);
    cr_assert_eq(read_all(world, &committed), last);
    free(world);
}

/* Each asks all the time, in the same order, and none of them ever gets to the end. */
Test(wal_past, three_readers_take_turns)
{
    struct world *world = world_make();
    static struct committed committed;
    uint32_t served[3] = {0};

    long_log(world, &committed);
    for (uint32_t round = 0; round < 300; round++) {
        world->now += world->config.election_timeout_ns / 50;
        for (uint32_t i = 0; i < 3; i++)
            served[i] += octo_wal_past_seek(world->wal, 2 + i, 1 + i, 1 + i, world->now);
        struct octo_step step = world_step_begin(world);
        world_step_end(world, &step);
        if (world->pending_count > 0)
            world_complete(world, 0);
    }
    for (uint32_t i = 0; i < 3; i++)
        cr_assert_gt(4 * served[i], served[0] + served[1] + served[2],
                     "reader %u was served %u times", i, served[i]);
    free(world);
}

static const enum octo_disk_damage damages[] = {OCTO_DAMAGE_FLIP, OCTO_DAMAGE_GARBAGE,
                                                OCTO_DAMAGE_ZERO, OCTO_DAMAGE_UNREADABLE};

Test(wal_past, each_copy_supplies_what_the_other_has_lost)
{
    struct world *world = world_make();
    static struct committed committed;

    for (size_t i = 0; i < sizeof damages / sizeof damages[0]; i++) {
        long_log(world, &committed);
        payload_damage(world, OCTO_FILE_MAIN, VICTIM, damages[i]);
        payload_damage(world, OCTO_FILE_RECOVERY, VICTIM + 2, damages[i]);
        cr_assert_eq(read_all(world, &committed), LONG_ENTRIES, "damage %d", damages[i]);
        cr_assert_eq(world->probes[OCTO_MARK_READ_BACK_OTHER_COPY], 2);
        cr_assert_eq(world->probes[OCTO_MARK_READ_BACK_FAILED], 0);
        cr_assert(octo_wal_retains(world->wal));
    }
    free(world);
}

Test(wal_past, reading_ends_at_an_entry_that_both_copies_have_lost)
{
    struct world *world = world_make();
    static struct committed committed;

    for (size_t i = 0; i < sizeof damages / sizeof damages[0]; i++) {
        long_log(world, &committed);
        payload_damage(world, OCTO_FILE_MAIN, VICTIM, damages[i]);
        payload_damage(world, OCTO_FILE_RECOVERY, VICTIM, damages[i]);
        cr_assert_eq(read_all(world, &committed), VICTIM - 1, "damage %d", damages[i]);
        cr_assert_eq(world->probes[OCTO_MARK_READ_BACK_FAILED], 1);
        cr_assert_not(octo_wal_retains(world->wal));
    }
    free(world);
}

Test(wal_past, entries_that_only_memory_has_are_not_retained)
{
    struct world *world = world_make();

    long_entries_append(world);
    struct octo_step step = world_step_begin(world);
    octo_wal_compact(world->wal, &step, LONG_ENTRIES, 0);
    world_step_end(world, &step);
    octo_wal_retain(world->wal, 0, world->now);
    cr_assert_not(octo_wal_retains(world->wal));
    octo_wal_retain(world->wal, LONG_ENTRIES, world->now);
    cr_assert(octo_wal_retains(world->wal));
    free(world);
}
