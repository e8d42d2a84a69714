/* Recovery reads these records, which a crash leaves only if it tears a sector between two. */
#include <criterion/criterion.h>

#include "kernel/wal/scan.h"
#include "tests/unit/wal_life.h"

static const struct octo_position NOTHING = {.index = 0};
static const struct octo_position INSTALLED = {.index = 106, .term = 7, .chain = 99};

static void probe_read(struct world *world, uint8_t type, octo_sequence sequence,
                       struct octo_position at)
{
    const struct octo_record record = {
        .type = type, .sequence = sequence, .index = at.index, .term = at.term, .chain = at.chain};

    octo_wal_recovery_record(world->wal, &record, sequence, WAL_BOTH);
}

/* A leader's snapshot and one entry were acknowledged. A boot has not found the snapshot, and only
 * its base record has survived, without the marker that follows it. */
static struct octo_position watermark_after_boot(struct octo_position snapshot)
{
    struct world *world = world_make();
    const struct octo_record record = {.type = OCTO_RECORD_ENTRY,
                                       .kind = OCTO_ENTRY_NOOP,
                                       .sequence = 2,
                                       .index = INSTALLED.index + 1,
                                       .term = INSTALLED.term,
                                       .chain = INSTALLED.chain};
    struct octo_position watermark;

    lived(world, 0);
    world_settle(world);
    world->wal->scan.snapshot = snapshot;
    octo_wal_recovery_start(world->wal);
    probe_read(world, OCTO_RECORD_BASE, 1, INSTALLED);
    octo_wal_recovery_record(world->wal, &record, record.sequence, WAL_BOTH);
    cr_assert_eq(world->wal->log.last, record.index);
    probe_read(world, OCTO_RECORD_MARKER, 2, octo_log_position(&world->wal->log, record.index));
    probe_read(world, OCTO_RECORD_BASE, 3, NOTHING);
    struct octo_step step = world_step_begin(world);
    octo_wal_recovery_end(world->wal, &step);
    cr_assert(octo_wal_watermark(world->wal, &watermark));
    free(world);
    return watermark;
}

Test(wal_records, a_lower_base_without_its_marker_keeps_the_promise)
{
    cr_assert_eq(watermark_after_boot(NOTHING).index, INSTALLED.index + 1);
}

Test(wal_records, it_does_so_if_the_snapshot_is_found_again)
{
    cr_assert_eq(watermark_after_boot(INSTALLED).index, INSTALLED.index + 1);
}

/* The node has lost the leader's snapshot, has fetched its log again from the start, and has then
 * taken a snapshot of fewer entries. */
Test(wal_records, a_snapshot_below_a_lost_one_founds_the_log)
{
    struct world *world = world_make();
    const struct octo_position own = {.index = 9, .term = 1, .chain = 5};
    const struct octo_record record = {.type = OCTO_RECORD_ENTRY,
                                       .kind = OCTO_ENTRY_NOOP,
                                       .sequence = 12,
                                       .index = own.index + 1,
                                       .term = own.term,
                                       .chain = own.chain};
    struct octo_position watermark;

    lived(world, 0);
    world_settle(world);
    world->wal->scan.snapshot = own;
    octo_wal_recovery_start(world->wal);
    probe_read(world, OCTO_RECORD_BASE, 1, INSTALLED);
    probe_read(world, OCTO_RECORD_BASE, 2, NOTHING);
    octo_wal_recovery_record(world->wal, &record, record.sequence, WAL_BOTH);
    cr_assert_eq(world->wal->log.last, record.index);
    probe_read(world, OCTO_RECORD_MARKER, 12, octo_log_position(&world->wal->log, record.index));
    struct octo_step step = world_step_begin(world);
    octo_wal_recovery_end(world->wal, &step);
    cr_assert_not(octo_wal_watermark(world->wal, &watermark));
    cr_assert_eq(world->wal->log.last, record.index);
    free(world);
}
