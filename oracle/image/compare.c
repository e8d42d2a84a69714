/* Compares a full decoding of the durable image with the incremental one. */
#include "oracle/oracle_state.h"

#define SECTOR_BYTES 512u /* of octo_images */

static void copy_compare(struct octo_oracles *oracles, struct oracle_node *node, uint32_t number,
                         const struct octo_images *images)
{
    struct oracle_copy *log_copy = &node->image.log_copies[number];
    struct oracle_copy *whole = &oracles->scratch.merged;
    const struct oracle_reading reading = {
        .oracles = oracles,
        .images = images,
        .node = node,
        .into = whole,
        .first = number,
        .count = 1,
        .end = UINT64_MAX,
    };

    oracle_copy_whole(&reading);
    if (oracles->stopped || oracle_copies_agree(log_copy, whole))
        return;
    oracle_disagreement(oracles,
                        "the oracles read n%u's %s log copy to index %" PRIu64 " (marked %" PRIu64
                        ") step by step, to %" PRIu64 " (%" PRIu64 ") as a whole",
                        node->id, number == 0 ? "main" : "recovery", log_copy->log.last,
                        log_copy->marked, whole->log.last, whole->marked);
    oracles->stopped = true;
}

static bool segments_equal(octo_node_id node, uint32_t number, const struct octo_images *images)
{
    const struct octo_file files[ORACLE_COPIES] = {oracle_copy_file(0, number),
                                                   oracle_copy_file(1, number)};
    uint64_t sizes[ORACLE_COPIES] = {0, 0};

    for (uint32_t i = 0; i < ORACLE_COPIES; i++) {
        if (!images->size(images->context, node, files[i], &sizes[i]))
            return false;
    }
    if (sizes[0] != sizes[1])
        return false;
    for (uint64_t sector = 0; sector * SECTOR_BYTES < sizes[0]; sector += ORACLE_RUN_SECTORS) {
        const uint8_t *runs[ORACLE_COPIES][ORACLE_RUN_SECTORS];
        for (uint32_t i = 0; i < ORACLE_COPIES; i++)
            oracle_sectors(images, node, files[i], sector, ORACLE_RUN_SECTORS, runs[i]);
        if (!oracle_sectors_equal(runs[0], runs[1], ORACLE_RUN_SECTORS))
            return false;
    }
    return true;
}

/* Returns true if both log copies have the same bytes, so that the second needs no decoding. */
static bool copies_equal(struct octo_oracles *oracles, const struct oracle_node *node,
                         const struct octo_images *images)
{
    const struct oracle_scratch *scratch = &oracles->scratch;

    for (uint32_t i = 0; i < ORACLE_COPIES; i++)
        oracle_copy_segments(oracles, node->id, i, images);
    if (scratch->segment_count[0] != scratch->segment_count[1])
        return false;
    for (uint32_t i = 0; i < scratch->segment_count[0]; i++) {
        if (scratch->segments[0][i] != scratch->segments[1][i] ||
            !segments_equal(node->id, scratch->segments[0][i], images))
            return false;
    }
    return true;
}

static void snapshot_compare(struct octo_oracles *oracles, const struct oracle_node *node,
                             const struct octo_images *images)
{
    const struct oracle_snapshot *before = &node->image.snapshot;
    const struct oracle_snapshot nothing = {.number = 0};
    const struct oracle_snapshot whole = oracle_snapshot_read(oracles, node->id, &nothing, images);

    if (oracles->stopped || (whole.number == before->number && whole.at.index == before->at.index &&
                             whole.machine_hash == before->machine_hash))
        return;
    oracle_disagreement(oracles,
                        "the oracles knew snapshot %u (index %" PRIu64
                        ") of n%u and find snapshot %u (index %" PRIu64 ")",
                        before->number, before->at.index, node->id, whole.number, whole.at.index);
    oracles->stopped = true;
}

void oracle_image_compare(struct octo_oracles *oracles, struct oracle_node *node,
                          const struct octo_images *images)
{
    const struct oracle_copy *log_copies = node->image.log_copies;

    oracle_image_refresh(oracles, node, images);
    if (!oracles->stopped)
        snapshot_compare(oracles, node, images);
    if (!oracles->stopped)
        copy_compare(oracles, node, 0, images);
    if (oracles->stopped)
        return;
    if (!copies_equal(oracles, node, images)) {
        copy_compare(oracles, node, 1, images);
    } else if (!oracle_copies_agree(&log_copies[0], &log_copies[1])) {
        oracle_disagreement(
            oracles,
            "the oracles read n%u's log copies differently, although their bytes are equal",
            node->id);
        oracles->stopped = true;
    }
}
