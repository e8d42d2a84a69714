/* This reads a node's files for the simulator, which asks whether a halt was necessary. */
#include "oracle/oracle_state.h"
#include "oracle/raft/raft.h"

/* Adds the valid records of one segment, and returns the size of its entries beyond `snapshot`. */
static uint64_t segment_survey(struct oracle_reader *reader, octo_index snapshot,
                               struct octo_disk_survey *survey)
{
    const uint64_t sector = reader->oracles->config.sector_bytes;
    uint64_t bytes = 0;

    for (uint64_t at = 0; at < reader->size;) {
        struct oracle_record record;
        if (!oracle_record_read(reader, at, &record)) {
            at = (at | (sector - 1)) + 1;
            continue;
        }
        at += record.bytes;
        survey->truncations += record.type == OCTO_RECORD_CUT;
        if (record.type == OCTO_RECORD_ENTRY && record.index > snapshot) {
            survey->entries = octo_max_u64(survey->entries, record.index - snapshot);
            bytes += record.bytes;
        }
    }
    return bytes;
}

struct octo_disk_survey octo_oracles_survey(struct octo_oracles *oracles, octo_node_id node,
                                            const struct octo_images *images)
{
    const struct oracle_snapshot none = {.number = 0};
    const octo_index snapshot = oracle_snapshot_read(oracles, node, &none, images).at.index;
    const struct oracle_scratch *scratch = &oracles->scratch;
    struct octo_disk_survey survey = {.vote_known = oracle_vote_read(oracles, node, images).known};

    for (uint32_t copy = 0; copy < ORACLE_COPIES; copy++) {
        uint64_t bytes = 0;
        oracle_copy_segments(oracles, node, copy, images);
        for (uint32_t i = 0; i < scratch->segment_count[copy]; i++) {
            struct oracle_reader reader;
            oracle_reader_open(&reader, oracles, node,
                               oracle_copy_file(copy, scratch->segments[copy][i]), images);
            bytes += segment_survey(&reader, snapshot, &survey);
        }
        survey.segments = (uint32_t)octo_max_u64(survey.segments, scratch->segment_count[copy]);
        survey.entry_bytes = octo_max_u64(survey.entry_bytes, bytes);
    }
    return survey;
}
