/* durable-ack for repairs at boot. When a node is READY, both log copies must hold all entries that
 * the commit marker covered when the boot began. Data that was corrupted in one copy must have been
 * restored from the other, or the next corruption would destroy the last copy of acknowledged data.
 * An entry that a boot has rewritten further on counts as held there. */
#include "oracle/oracle_state.h"

#define SECTOR_BYTES 512u /* of octo_images */
#define PADDING_MAX  7u   /* after a record, and not part of it */

void oracle_repair_expect(struct oracle_node *node)
{
    const struct oracle_copy *log_copies = node->image.log_copies;

    node->covered = octo_min_u64(log_copies[0].marker.sequence, log_copies[1].marker.sequence);
    node->unable = false;
}

void oracle_repair_failed(struct oracle_node *node, const struct octo_trace *trace)
{
    if (!node->ready && trace->words[1] != OCTO_DISK_READ)
        node->unable = true;
}

/* Returns the last entry that begins before `place`, or the log's base. Entries are ordered by
 * place. */
static octo_index entry_before(const struct oracle_log *log, uint64_t place)
{
    octo_index low = log->base.index;
    octo_index high = log->last;

    while (low < high) {
        const octo_index middle = high - (high - low) / 2;
        if (oracle_slot(log, middle)->place < place)
            low = middle;
        else
            high = middle - 1;
    }
    return low;
}

/* Returns true if the corrupted sector differs from the image anywhere in [from, to) of the
 * file. */
static bool reads_otherwise(struct oracle_reader *reader, const struct octo_rotten *rotten,
                            uint64_t from, uint64_t to)
{
    const uint64_t start = rotten->sector * SECTOR_BYTES;

    from = octo_max_u64(from, start);
    to = octo_min_u64(to, start + SECTOR_BYTES);
    if (from >= to || rotten->bytes == NULL)
        return from < to;
    const uint8_t *bytes = oracle_reader_bytes(reader, from, to - from);
    return bytes != NULL && memcmp(bytes, rotten->bytes + (from - start), to - from) != 0;
}

/* Returns an entry that the commit marker covered and that is corrupted in this sector, or 0. It
 * also returns 0 if the other copy cannot repair the sector, because it lacks one of the sector's
 * records or has one that no marker covered. */
static octo_index entry_owed(struct octo_oracles *oracles, const struct oracle_node *node,
                             const struct octo_rotten *rotten, const struct octo_images *images)
{
    const uint32_t log_copy = rotten->file.kind == OCTO_FILE_MAIN ? 0 : 1;
    const struct oracle_log *own = &node->image.log_copies[log_copy].log;
    const struct oracle_log *other_copy = &node->image.log_copies[log_copy ^ 1u].log;
    const uint64_t segment = octo_segment_place(rotten->file.number, 0);
    const uint64_t start = rotten->sector * SECTOR_BYTES;
    struct oracle_reader reader;
    octo_index owed = 0;

    oracle_reader_open(&reader, oracles, node->id, rotten->file, images);
    for (octo_index index = entry_before(own, segment + start + SECTOR_BYTES);
         index > octo_max_u64(own->base.index, other_copy->base.index) && index <= other_copy->last;
         index--) {
        const struct oracle_slot *slot = oracle_slot(own, index);
        struct oracle_record record;
        if (slot->place < segment || !oracle_record_read(&reader, slot->place - segment, &record))
            break;
        const uint64_t end = slot->place - segment + record.bytes - PADDING_MAX;
        if (end <= start)
            break;
        if (slot->sequence > node->covered || oracle_slot(other_copy, index)->place != slot->place)
            return 0;
        if (!slot->again && reads_otherwise(&reader, rotten, slot->place - segment, end))
            owed = index;
    }
    return owed;
}

bool octo_oracles_rotten(struct octo_oracles *oracles, octo_node_id node, uint64_t event,
                         const struct octo_rotten *rotten, const struct octo_images *images)
{
    octo_assert(node >= 1);
    octo_assert(node <= oracles->config.node_count);
    struct oracle_node *own = &oracles->nodes[node];
    const uint8_t kind = rotten->file.kind;

    if ((kind != OCTO_FILE_MAIN && kind != OCTO_FILE_RECOVERY) || !own->ready || own->unable ||
        own->impaired || own->covered == 0 || oracles->stopped)
        return oracles->verdict.property == OCTO_PROPERTY_NONE;
    oracles->event = event;
    oracle_image_refresh(oracles, own, images);
    const octo_index index = oracles->stopped ? 0 : entry_owed(oracles, own, rotten, images);
    if (index != 0)
        oracle_break(oracles, OCTO_PROPERTY_DURABLE_ACK,
                     SAY_NODE
                     " is ready, and its %s topic still lacks entry " SAY_ENTRY
                     ", which a marker covers and the other topic holds: nobody repaired it",
                     node, kind == OCTO_FILE_MAIN ? "main" : "recovery", index);
    return oracles->verdict.property == OCTO_PROPERTY_NONE;
}
