/* Receiving a snapshot. Chunks arrive in any order, and are written to the disk in file order.
 *
 * The bytes before `offset` are on the disk. The ring `stored` holds those from `offset` to `held`,
 * and any pieces after the first gap, up to one ring size past `offset`.
 *
 * A reception is identified by the file's content, not by its sender. So a later leader that has
 * the same file resumes where the previous one stopped. */
#include "kernel/snapshot/state.h"

static uint64_t ring_bytes(const struct octo_snapshots *snapshots)
{
    return octo_snapshot_buffer_bytes(snapshots->config);
}

/* ---- What has come --------------------------------------------------------------------------- */

static void piece_remove(struct octo_snapshot_reception *reception, uint32_t at)
{
    reception->piece_count--;
    memmove(&reception->pieces[at], &reception->pieces[at + 1],
            (reception->piece_count - at) * sizeof reception->pieces[0]);
}

/* Returns false if there are too many gaps; the piece must then be resent. */
static bool piece_add(struct octo_snapshot_reception *reception, struct octo_snapshot_piece piece)
{
    struct octo_snapshot_piece *pieces = reception->pieces;
    uint32_t at = 0;

    while (at < reception->piece_count && pieces[at].end < piece.begin)
        at++;
    while (at < reception->piece_count && pieces[at].begin <= piece.end) { /* they touch */
        piece.begin = octo_min_u64(piece.begin, pieces[at].begin);
        piece.end = octo_max_u64(piece.end, pieces[at].end);
        piece_remove(reception, at);
    }
    if (piece.begin <= reception->held) {
        reception->held = octo_max_u64(reception->held, piece.end);
        return true;
    }
    if (reception->piece_count == OCTO_SNAPSHOT_PIECES_MAX)
        return false;
    memmove(&pieces[at + 1], &pieces[at], (reception->piece_count - at) * sizeof pieces[0]);
    pieces[at] = piece;
    reception->piece_count++;
    return true;
}

static void ring_put(struct octo_snapshots *snapshots, uint64_t offset, const uint8_t *bytes,
                     uint64_t size)
{
    const uint64_t ring = ring_bytes(snapshots);
    const uint64_t at = offset % ring;
    const uint64_t first = octo_min_u64(size, ring - at);

    memcpy(snapshots->stored + at, bytes, first);
    memcpy(snapshots->stored, bytes + first, size - first);
}

/* Stores the new bytes of a chunk, if all of it fits. */
static void chunk_take(struct octo_snapshots *snapshots, const struct octo_snapshot_chunk *chunk)
{
    struct octo_snapshot_job *job = &snapshots->job;
    struct octo_snapshot_reception *reception = &job->reception;
    const uint64_t end = chunk->offset + chunk->size;
    const uint64_t begin = octo_max_u64(chunk->offset, reception->held);

    if (end <= begin || end > job->offset + ring_bytes(snapshots))
        return;
    if (!piece_add(reception, (struct octo_snapshot_piece){.begin = begin, .end = end}))
        return;
    ring_put(snapshots, begin, chunk->bytes + (begin - chunk->offset), end - begin);
    job->complete = reception->held == reception->file_bytes;
}

bool octo_snapshot_reception_next(struct octo_snapshots *snapshots, struct octo_step *step,
                                  struct octo_disk_op *op)
{
    struct octo_snapshot_job *job = &snapshots->job;
    const uint64_t at = job->offset % ring_bytes(snapshots);
    const uint64_t most = octo_snapshot_piece_bytes(snapshots->config);
    const uint64_t there =
        octo_min_u64(job->reception.held - job->offset, ring_bytes(snapshots) - at);

    octo_assert(job->pending == 0);
    job->pending = (uint32_t)octo_min_u64(there, most);
    op->length = job->pending;
    op->data = snapshots->stored + at;
    if (job->pending > 0)
        octo_snapshot_preload_add(snapshots, step, op->data, op->length);
    return job->pending > 0;
}

/* ---- Beginning --------------------------------------------------------------------------------
 */

/* Whether a reception is waiting for its next chunk, with no other work in progress. */
static bool waits(const struct octo_snapshots *snapshots)
{
    const struct octo_snapshot_job *job = &snapshots->job;

    return job->active && job->leader != 0 && !job->complete && job->pending == 0 &&
           snapshots->work == OCTO_SNAPSHOT_WRITE;
}

bool octo_snapshot_reception_stale(const struct octo_snapshots *snapshots, octo_time_ns now)
{
    return waits(snapshots) &&
           now - snapshots->job.reception.heard_at > 4 * snapshots->config->election_timeout_ns;
}

/* Whether a reception may begin: no other work is in progress, except preparing the spare or a
 * reception that is waiting for its next chunk. */
static bool begins(const struct octo_snapshots *snapshots, octo_time_ns now)
{
    if (snapshots->stage != OCTO_SNAPSHOTS_READY || now < snapshots->again_at)
        return false;
    if (snapshots->job.active)
        return waits(snapshots);
    return snapshots->work == OCTO_SNAPSHOT_REST || snapshots->work == OCTO_SNAPSHOT_CREATE ||
           snapshots->work == OCTO_SNAPSHOT_ALLOCATE;
}

/* Validates the file header in the first chunk. */
static enum octo_err first_check(const struct octo_snapshots *snapshots,
                                 const struct octo_step *step,
                                 const struct octo_snapshot_chunk *chunk)
{
    struct octo_snapshot_header header;

    if (chunk->size < OCTO_SNAPSHOT_HEADER_BYTES)
        return OCTO_ERR_MALFORMED;
    const enum octo_err err =
        octo_snapshot_header_decode(chunk->bytes, snapshots->config->cluster_id, &header);
    if (err != OCTO_ERR_OK)
        return err;
    if (!octo_position_equal(&header.position, &chunk->position))
        return OCTO_ERR_MALFORMED;
    return octo_snapshot_version_judge(snapshots, step, &header);
}

/* Whether the chunk belongs to the file that is being received. */
static bool receives(const struct octo_snapshots *snapshots,
                     const struct octo_snapshot_chunk *chunk)
{
    const struct octo_snapshot_job *job = &snapshots->job;

    if (!job->active || job->leader == 0 || !octo_position_equal(&job->position, &chunk->position))
        return false;
    return job->reception.content == chunk->content &&
           job->reception.file_bytes == chunk->file_bytes;
}

enum octo_err octo_snapshots_receive(struct octo_snapshots *snapshots, struct octo_step *step,
                                     const struct octo_snapshot_chunk *chunk)
{
    struct octo_snapshot_job *job = &snapshots->job;

    if (chunk->peer == 0 || chunk->size == 0 || chunk->position.index == 0 || chunk->content == 0 ||
        chunk->size > ring_bytes(snapshots))
        return OCTO_ERR_MALFORMED;
    if (step->effects->machine->restore == NULL)
        return OCTO_ERR_VERSION;
    if (chunk->offset == 0) {
        const enum octo_err err = first_check(snapshots, step, chunk);
        if (err == OCTO_ERR_OLD_MACHINE) /* The node could never catch up. */
            octo_snapshot_fail(snapshots, err);
        if (err != OCTO_ERR_OK)
            return err;
    }
    if (!receives(snapshots, chunk)) {
        if (chunk->offset != 0 || !begins(snapshots, step->now))
            return OCTO_ERR_OK;
        octo_snapshot_job_begin(snapshots, step, &chunk->position, chunk->peer);
        job->reception.content = chunk->content;
        job->reception.file_bytes = chunk->file_bytes;
        octo_snapshot_preload_begin(snapshots, step);
    }
    job->leader = chunk->peer;
    job->reception.heard_at = step->now;
    if (job->complete)
        return OCTO_ERR_OK;
    chunk_take(snapshots, chunk);
    return OCTO_ERR_OK;
}

/* ---- Questions --------------------------------------------------------------------------------
 */

struct octo_snapshot_progress octo_snapshots_progress(const struct octo_snapshots *snapshots,
                                                      octo_time_ns now, octo_index index,
                                                      uint64_t content)
{
    const struct octo_snapshot_job *job = &snapshots->job;
    const struct octo_snapshot_reception *reception = &job->reception;
    const uint32_t ring = (uint32_t)ring_bytes(snapshots);

    if (!job->active || job->leader == 0)
        return (struct octo_snapshot_progress){
            .index = index, .content = content, .space = begins(snapshots, now) ? ring : 0};
    return (struct octo_snapshot_progress){
        .index = job->position.index,
        .content = reception->content,
        .offset = reception->held,
        .ahead = reception->piece_count > 0 ? reception->pieces[0].begin : reception->held,
        .space = ring - (uint32_t)(reception->held - job->offset),
    };
}
