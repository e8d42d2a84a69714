/* A node with an empty state, such as a new member, loads a snapshot while it receives it.
 *
 * Each piece is loaded while the disk writes it. The file is still synced and read back before it
 * becomes current, and the loaded state is installed only if it has the same content. In every
 * other case the state becomes empty again, which loses nothing, and the file is loaded in the
 * usual way. */
#include "kernel/snapshot/state.h"

static void state_empty(struct octo_snapshots *snapshots, struct octo_step *step)
{
    const enum octo_err err = octo_snapshot_state_clear(snapshots, step);

    if (err != OCTO_ERR_OK)
        octo_snapshot_fail(snapshots, err);
}

void octo_snapshots_preload_drop(struct octo_snapshots *snapshots, struct octo_step *step)
{
    if (snapshots->preload.stage == OCTO_PRELOAD_NONE)
        return;
    octo_assert(*snapshots->content.applied == 0);
    octo_step_probe(step, OCTO_MARK_PRELOAD_DROPPED);
    snapshots->preload = (struct octo_snapshot_preload){.stage = OCTO_PRELOAD_NONE};
    state_empty(snapshots, step);
}

void octo_snapshot_preload_begin(struct octo_snapshots *snapshots, struct octo_step *step)
{
    octo_snapshots_preload_drop(snapshots, step);
    if (octo_snapshot_preload_bytes(snapshots->config) == 0 || *snapshots->content.applied != 0)
        return;
    octo_snapshot_stream_begin(snapshots);
    snapshots->scan = (struct octo_snapshot_scan){.restores = true, .preloads = true};
    snapshots->preload.stage = OCTO_PRELOAD_LOADING;
}

void octo_snapshot_preload_add(struct octo_snapshots *snapshots, struct octo_step *step,
                               const uint8_t *bytes, uint32_t size)
{
    struct octo_snapshot_scan *scan = &snapshots->scan;

    if (snapshots->preload.stage != OCTO_PRELOAD_LOADING)
        return;
    octo_assert(!snapshots->preload.waiting);
    octo_assert(scan->offset + scan->have == snapshots->job.offset);
    octo_assert(size <= octo_snapshot_preload_bytes(snapshots->config) - scan->have);
    memcpy(snapshots->incoming + scan->have, bytes, size);
    scan->have += size;
    snapshots->preload.waiting = true;
    octo_step_deadline(step, step->now);
}

bool octo_snapshot_preload_drive(struct octo_snapshots *snapshots, struct octo_step *step)
{
    struct octo_snapshot_preload *preload = &snapshots->preload;
    const struct octo_snapshot_scan *scan = &snapshots->scan;
    enum octo_err err;

    if (!preload->waiting)
        return false;
    const enum octo_scan_verdict verdict = octo_snapshot_scan_blocks(snapshots, step, &err);
    if (verdict == OCTO_SCAN_WHOLE)
        *preload =
            (struct octo_snapshot_preload){.stage = OCTO_PRELOAD_LOADED, .content = scan->content};
    else if (verdict != OCTO_SCAN_GOES_ON || scan->reread)
        octo_snapshots_preload_drop(snapshots, step); /* The usual way reports the cause. */
    else
        preload->waiting = scan->enough != 0;
    if (preload->waiting || snapshots->stage == OCTO_SNAPSHOTS_FAILED)
        octo_step_deadline(step, step->now);
    return preload->waiting;
}

bool octo_snapshot_preload_end(struct octo_snapshots *snapshots, struct octo_step *step)
{
    const bool loaded = snapshots->preload.stage == OCTO_PRELOAD_LOADED &&
                        snapshots->preload.content == snapshots->newest.content;

    snapshots->preload = (struct octo_snapshot_preload){.stage = OCTO_PRELOAD_NONE};
    if (loaded)
        octo_step_probe(step, OCTO_MARK_SNAPSHOT_PRELOADED);
    return loaded;
}
