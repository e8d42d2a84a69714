/* This tells the host which memory the node no longer needs: that of a frozen version, and what a
 * growing log has dropped. Without it, the log's rings would keep all pages that they have passed.
 *
 * Returning pages takes time, so a step names one piece. Pieces end at multiples of release_bytes
 * in the node's block, which keeps huge pages whole. */
#include "kernel/node/state.h"

/* The ring holds the bytes from `first` to `end` of a stream that only grows. */
struct ring {
    uint8_t *bytes;
    uint64_t capacity, first, end;
};

static uint64_t piece_offset(const struct octo_node *node, const uint8_t *at)
{
    return (uint64_t)(at - (const uint8_t *)node) % node->config.release_bytes;
}

static bool ring_release(const struct octo_node *node, struct octo_effects *effects,
                         const struct ring *ring, uint64_t *released)
{
    /* Earlier bytes of the stream have been overwritten with later ones. */
    const uint64_t from =
        octo_max_u64(*released, ring->end - octo_min_u64(ring->end, ring->capacity));

    if (from + node->config.release_bytes > ring->first)
        return false;
    const uint64_t at = from % ring->capacity;
    effects->unused = ring->bytes + at;
    effects->unused_bytes = octo_min_u64(
        node->config.release_bytes - piece_offset(node, effects->unused), ring->capacity - at);
    *released = from + effects->unused_bytes;
    return true;
}

static bool log_release(struct octo_node *node, struct octo_effects *effects)
{
    const struct octo_log *log = octo_wal_log(node->wal);
    const uint64_t slot = sizeof *log->slots;
    const struct ring bytes = {log->bytes, log->bytes_max, log->bytes_end - octo_log_used(log),
                               log->bytes_end};
    const struct ring slots = {(uint8_t *)log->slots, (log->slot_mask + 1) * slot,
                               (log->base.index + 1) * slot, (log->last + 1) * slot};

    return ring_release(node, effects, &bytes, &node->released.log_bytes) ||
           ring_release(node, effects, &slots, &node->released.log_slots);
}

static bool frozen_release(struct octo_node *node, struct octo_effects *effects)
{
    struct octo_arena *stale = octo_snapshots_stale(node->snapshots);

    if (stale->used == 0 || node->machine.frozen != NULL)
        return false;
    effects->unused_bytes =
        octo_min_u64(piece_offset(node, stale->base + stale->used - 1) + 1, stale->used);
    stale->used -= effects->unused_bytes;
    effects->unused = stale->base + stale->used;
    return true;
}

void octo_node_release(struct octo_node *node, struct octo_step *step)
{
    if (frozen_release(node, step->effects) ||
        (node->config.log_growth > 1 && log_release(node, step->effects))) {
        octo_step_probe(step, OCTO_MARK_MEMORY_RELEASED);
        octo_step_deadline(step, step->now + node->config.heartbeat_ns);
    }
}
