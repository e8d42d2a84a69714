/* The questions about snapshots that every step asks, inline. Private to kernel/. Outside of
 * kernel/snapshot/, use these and snapshot.h, and never the members that state.h shows. */
#ifndef OCTO_KERNEL_SNAPSHOT_QUERIES_H
#define OCTO_KERNEL_SNAPSHOT_QUERIES_H

#include "kernel/snapshot/state.h"

static inline enum octo_snapshots_stage octo_snapshots_stage(const struct octo_snapshots *snapshots)
{
    return snapshots->stage;
}

/* octo_snapshots_newest returns the current snapshot. */
static inline const struct octo_snapshot_file *octo_snapshots_newest(
    const struct octo_snapshots *snapshots)
{
    return &snapshots->newest;
}

/* octo_snapshots_news returns what has happened since its last call. octo_snapshots_newest has the
 * details. */
static inline enum octo_snapshot_news octo_snapshots_news(struct octo_snapshots *snapshots)
{
    const enum octo_snapshot_news news = snapshots->news;

    snapshots->news = OCTO_SNAPSHOT_NO_NEWS;
    return news;
}

/* octo_snapshots_restoring returns true while the state is being loaded from a snapshot. */
static inline bool octo_snapshots_restoring(const struct octo_snapshots *snapshots)
{
    return snapshots->work == OCTO_SNAPSHOT_RESTORE ||
           snapshots->preload.stage != OCTO_PRELOAD_NONE;
}

/* octo_snapshots_frozen returns true while the state machine keeps a frozen version. */
static inline bool octo_snapshots_frozen(const struct octo_snapshots *snapshots)
{
    return snapshots->content.machine->frozen != NULL;
}

/* octo_snapshots_state_bytes estimates the size of the state. */
static inline uint64_t octo_snapshots_state_bytes(const struct octo_snapshots *snapshots)
{
    /* A state machine with a heap of its own shows its size only in a snapshot. */
    return octo_max_u64(octo_allocator_in_use(snapshots->content.machine->allocator),
                        snapshots->newest.raw_bytes);
}

/* octo_snapshots_kept returns the index of the snapshot that is kept for a transfer, or 0. */
static inline octo_index octo_snapshots_kept(const struct octo_snapshots *snapshots)
{
    return snapshots->kept_over ? 0 : snapshots->kept.position.index;
}

/* octo_snapshots_doubted returns true if a peer has rejected the newest snapshot, or if its header
 * was found damaged during sending. */
static inline bool octo_snapshots_doubted(const struct octo_snapshots *snapshots)
{
    return snapshots->doubted != 0 && snapshots->doubted == snapshots->newest.number;
}

/* octo_snapshots_chunk returns the chunk that was read in this step, or NULL. Its bytes belong to
 * the event. */
static inline const struct octo_snapshot_chunk *octo_snapshots_chunk(
    const struct octo_snapshots *snapshots)
{
    return snapshots->chunk_read ? &snapshots->chunk : NULL;
}

#endif
