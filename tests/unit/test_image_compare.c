/* The oracles read a durable image step by step, and must get what they would from the whole. */
#include "draw.h"
#include "image_script.h"

/* The sync of entry 3 fails, and only a part of the batch that repeats it becomes durable. Entry 4
 * then precedes entry 3, so it continues no log, but it does continue a snapshot of entry 3. */
Test(image_compare, a_snapshot_connects_an_entry_that_was_skipped)
{
    struct script script = {.last = 0};
    uint64_t sectors;

    open_image();
    entries_durable(&script, 1, 2, 1);
    const struct rig_record third = script_entry(&script, 3, 1, 20);
    const struct rig_record fourth = script_entry(&script, 4, 1, 20);
    write_batch(&third, 1, &sectors);
    batch_durable(&fourth, 1);
    batch_durable(&third, 1);
    refresh();
    cr_assert_eq(log_copy(0)->log.last, 3);
    snapshot_durable(&script, 3, 1);
    refresh();
    cr_assert(oracle_image_holds(oracles, node, 4, script.chains[4]));
    compare();
    close_image();
}

Test(image_compare, a_snapshot_covers_a_marker_that_lies)
{
    struct script script = {.last = 0};

    open_image();
    entries_durable(&script, 1, 2, 1);
    struct rig_record marker = script_marker(&script);
    marker.chain++;
    batch_durable(&marker, 1);
    entries_durable(&script, 3, 4, 1);
    refresh();
    cr_assert(log_copy(0)->contradiction);
    snapshot_durable(&script, 3, 1);
    compare();
    close_image();
}

/* Writes the next few entries as a batch each, and now and then a marker. As after failed syncs,
 * they are written up to three times, and each copy of each batch may never become durable. */
static void entries_retried(struct script *script, uint64_t *seed)
{
    struct rig_record records[4];
    uint32_t count = 0;

    for (uint32_t more = 1 + draw_below(seed, 3); more > 0; more--)
        records[count++] = script_entry(script, script->last + 1, 1, 20);
    if (draw_below(seed, 2) == 0)
        records[count++] = script_marker(script);
    for (uint32_t i = 0, end = count * (1 + draw_below(seed, 3)); i < end; i++) {
        uint64_t sectors;
        const uint64_t first = write_batch(&records[i % count], 1, &sectors);
        if (draw_below(seed, 3) != 0)
            now_durable(OCTO_FILE_MAIN, first, sectors);
        if (draw_below(seed, 3) != 0)
            now_durable(OCTO_FILE_RECOVERY, first, sectors);
    }
}

Test(image_compare, step_by_step_as_a_whole_with_snapshots_and_failed_syncs)
{
    uint32_t beyond = 0;

    for (uint64_t seed = 0; seed < 300; seed++) {
        struct script script = {.last = 0};
        uint64_t state = seed;
        uint32_t oldest = OCTO_SEGMENT_FIRST;
        octo_index index = 0;
        open_image();
        for (uint32_t number = 1; number <= 4; number++, segment++) {
            entries_retried(&script, &state);
            refresh();
            index += 1 + draw_below(&state, (uint32_t)(script.last - index));
            snapshot_durable(&script, index, number);
            if (oldest < segment && draw_below(&state, 2) == 0)
                segment_gone(oldest++, 0);
            oracle_image_compare(oracles, node, &images);
            cr_assert_not(oracles->stopped, "seed %llu: %s", (unsigned long long)seed,
                          oracles->verdict.undecided_why);
            beyond += log_copy(0)->log.last > index;
        }
        close_image();
    }
    cr_assert_gt(beyond, 300);
}

/* The image changes, and the oracles are not told. */
Test(image_compare, readings_that_differ_are_no_violation)
{
    static const char *const reasons[] = {"main log copy", "recovery log copy", "knew snapshot 1"};
    static const uint8_t kinds[] = {OCTO_FILE_MAIN, OCTO_FILE_RECOVERY, OCTO_FILE_SNAPSHOT};

    for (size_t i = 0; i < sizeof kinds; i++) {
        struct script script = {.last = 0};
        open_image();
        entries_durable(&script, 1, 4, 1);
        snapshot_durable(&script, 2, 1);
        compare();
        memset(rig_file_at(disks, 2, kinds[i], 1), 0, sizeof(struct rig_file));
        oracle_image_compare(oracles, node, &images);
        cr_assert(oracles->stopped);
        cr_assert(verdict_is_internal_error(&oracles->verdict));
        cr_assert_not_null(strstr(oracles->verdict.undecided_why, reasons[i]), "%s",
                           oracles->verdict.undecided_why);
        close_image();
    }
}
