/* The segment files of both log copies: prepared ahead of use, recycled, removed.
 *
 * A spare is made from an old file (RENAME) or a new one (CREATE), followed by ALLOCATE, SYNC and
 * DIR_SYNC. Rolling makes a spare live, and reclaiming makes a live segment an old file.
 *
 * A segment is written only when its space and its name are durable in both copies, so no batch
 * ever waits for either, or fails for lack of space. WAL_SPARES segments are kept prepared. Entries
 * never take the last one, so that even a full disk has space for the marker that acknowledges
 * written entries, and for the first batch of a boot.
 *
 * An operation that failed during preparation is not retried (K8). The names are removed, durably
 * or not, and the file is recreated.
 *
 * Old files are removed in order, each durably before the next one is touched, because a file that
 * reappears after a crash may hold records that a later file declares void. */
#include "kernel/wal/wal_state.h"

#define OLD_KEPT             2u  /* old files that wait to be recycled; more are removed */
#define REMOVE_FIRST         2u  /* the step of remove_steps to begin with */
#define AGAIN_WITHOUT_FROM   4u  /* the step of again_steps to begin with if nothing was recycled */
#define NO_SPACE_RETRY_TIMES 10u /* pause after a full disk, in units of disk_retry_ns */

struct prepare_step {
    enum octo_disk_kind operation;
    uint32_t log_copy;
    bool from; /* the file under its old name */
};

#define OF_BOTH_AT(operation, from)       \
    {(operation), WAL_MAIN, (from)},      \
    {                                     \
        (operation), WAL_RECOVERY, (from) \
    }
#define OF_BOTH(operation) OF_BOTH_AT(operation, false)
#define MADE_DURABLE                                                                      \
    OF_BOTH(OCTO_DISK_ALLOCATE), OF_BOTH(OCTO_DISK_SYNC), {OCTO_DISK_DIR_SYNC, 0, false}, \
    {                                                                                     \
        OCTO_DISK_NONE, 0, false                                                          \
    }

static const struct prepare_step fresh_steps[] = {OF_BOTH(OCTO_DISK_CREATE), MADE_DURABLE};
static const struct prepare_step recycle_steps[] = {OF_BOTH(OCTO_DISK_RENAME), MADE_DURABLE};
static const struct prepare_step again_steps[] = {
    OF_BOTH_AT(OCTO_DISK_CREATE, true), OF_BOTH_AT(OCTO_DISK_UNLINK, true),
    OF_BOTH(OCTO_DISK_CREATE),          OF_BOTH(OCTO_DISK_UNLINK),
    OF_BOTH(OCTO_DISK_CREATE),          MADE_DURABLE};
static const struct prepare_step remove_steps[] = {
    OF_BOTH(OCTO_DISK_CREATE), /* REMOVE_FIRST: the first attempt leaves this out */
    OF_BOTH(OCTO_DISK_UNLINK),
    {OCTO_DISK_DIR_SYNC, 0, false},
    {OCTO_DISK_NONE, 0, false}};
static const struct prepare_step extend_steps[] = {
    OF_BOTH(OCTO_DISK_ALLOCATE), OF_BOTH(OCTO_DISK_SYNC), {OCTO_DISK_NONE, 0, false}};

static const struct prepare_step *step_now(const struct wal_prepare *prepare)
{
    switch ((enum wal_prepare_mode)prepare->mode) {
    case WAL_PREPARE_FRESH:
        return &fresh_steps[prepare->step];
    case WAL_PREPARE_RECYCLE:
        return &recycle_steps[prepare->step];
    case WAL_PREPARE_AGAIN:
        return &again_steps[prepare->step];
    case WAL_PREPARE_EXTEND:
        return &extend_steps[prepare->step];
    case WAL_PREPARE_REMOVE:
        return &remove_steps[prepare->step];
    case WAL_PREPARE_NONE:
        break;
    }
    octo_assert(false);
    return NULL;
}

/* ---- The list at boot ------------------------------------------------------------------------ */

/* Returns the position of `number` in the list, or where it would be inserted. */
static uint32_t listed_place(const struct wal_segments *segments, uint32_t number)
{
    uint32_t low = 0;
    uint32_t high = segments->count;

    while (low < high) {
        const uint32_t middle = (low + high) / 2;
        if (segments->items[middle].number < number)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

static void listed_add(struct octo_wal *wal, uint32_t number, uint32_t log_copy)
{
    struct wal_segments *segments = &wal->segments;
    const uint32_t at = listed_place(segments, number);

    if (number == 0)
        return; /* not one of ours */
    if (at < segments->count && segments->items[at].number == number) {
        segments->items[at].log_copies |= 1u << log_copy;
        return;
    }
    if (segments->count == wal_files_max(&wal->config)) {
        octo_wal_fail(wal, OCTO_ERR_FULL);
        return;
    }
    memmove(segments->items + at + 1, segments->items + at,
            (segments->count - at) * sizeof *segments->items);
    segments->items[at] = (struct wal_segment){.number = number, .log_copies = 1u << log_copy};
    segments->count++;
    segments->next_number = segments->items[segments->count - 1].number + 1;
}

uint32_t octo_wal_segments_listed(struct octo_wal *wal, uint32_t log_copy)
{
    struct wal_reader *reader = &wal->readers[log_copy];
    const bool full = reader->have + 4 > reader->want;
    uint32_t last = 0;

    for (uint32_t at = 0; at + 4 <= reader->have && wal->stage != OCTO_WAL_FAILED; at += 4) {
        last = octo_get_u32(reader->buffer + at);
        if (last < reader->offset) /* the first page again: later pages cannot be listed */
            octo_wal_fail(wal, OCTO_ERR_LIST_CUT);
        else
            listed_add(wal, last, log_copy);
    }
    reader->have = 0;
    return full && last < UINT32_MAX ? last + 1 : 0;
}

static void old_add(struct octo_wal *wal, uint32_t number)
{
    struct wal_segments *segments = &wal->segments;

    /* A file that does not fit into the list is found, and removed, at the next boot. */
    if (segments->old_count < wal_files_max(&wal->config))
        segments->old[segments->old_count++] = number;
}

static uint32_t old_take(struct wal_segments *segments)
{
    const uint32_t number = segments->old[0];

    octo_assert(segments->old_count > 0);
    segments->old_count--;
    memmove(segments->old, segments->old + 1, segments->old_count * sizeof *segments->old);
    return number;
}

void octo_wal_segments_begin(struct octo_wal *wal, uint32_t last, bool whole)
{
    struct wal_segments *segments = &wal->segments;

    for (uint32_t i = last + 1; i < segments->count; i++)
        old_add(wal, segments->items[i].number);
    segments->count = (uint32_t)octo_min_u64(segments->count, last + 1);
    segments->live = segments->count;
    segments->kept = true;
    if (segments->live > 0 && !whole)
        wal->flush.append_offset = wal_segment_current(wal)->bytes;
}

/* ---- In use ---------------------------------------------------------------------------------- */

static uint32_t spares(const struct wal_segments *segments)
{
    return segments->count - segments->live;
}

/* Whether the no-op of a leader is among the entries that wait to be written. Fetched entries do
 * not count before they are proven: they may be dropped again. */
static bool noop_waits(const struct octo_wal *wal)
{
    const octo_index last = octo_wal_last(wal);
    struct octo_entry entry;

    for (octo_index i = wal->flush.submitted_index + 1; i <= last; i++)
        if (octo_log_entry(&wal->log, i, &entry) && entry.kind == OCTO_ENTRY_NOOP)
            return true;
    return false;
}

/* Whether uncommitted entries wait to be written, and precede the current leader's no-op, which has
 * not arrived yet. It stays beyond the leader's send window until they are acknowledged. */
static bool noop_is_to_come(const struct octo_wal *wal)
{
    const octo_index written = wal->flush.submitted_index;

    return written < octo_wal_last(wal) && written >= wal->flush.committed &&
           octo_log_term(&wal->log, wal->log.last) < wal->votes.term;
}

/* Returns the offset up to which entries may use the current segment. The last segment of a full
 * disk was opened by a marker or a boot, and three quarters of it are reserved for those. */
static uint32_t entries_end(const struct wal_segments *segments)
{
    const uint32_t bytes = segments->items[segments->live - 1].bytes;

    return segments->no_space && spares(segments) == 0 ? bytes / 4 : bytes;
}

/* Reads wait for a new leader's no-op, so it and the entries before it may pass that offset. fill.c
 * limits how far, because a leader with more space can keep adding entries. */
bool octo_wal_segments_kept(const struct octo_wal *wal)
{
    if (wal->flush.append_offset > entries_end(&wal->segments) && !noop_waits(wal))
        return true;
    return wal->segments.kept && wal->segments.live > wal->config.segments_max;
}

bool octo_wal_segments_roll(struct octo_wal *wal, struct octo_step *step, uint32_t bytes,
                            bool reserve)
{
    struct wal_segments *segments = &wal->segments;
    const uint32_t wanted = reserve ? 2 : 1;

    if (spares(segments) < wanted || segments->items[segments->live].bytes < bytes) {
        segments->need_bytes = (uint32_t)octo_max_u64(segments->need_bytes, bytes);
        return false;
    }
    if (segments->prepare.mode == WAL_PREPARE_EXTEND &&
        segments->prepare.number == segments->items[segments->live].number)
        return false;
    if (segments->live > 0)
        wal_segment_current(wal)->sequence = wal->flush.submitted;
    segments->live++;
    segments->kept = !reserve;
    segments->need_bytes = 0;
    wal->flush.append_offset = 0;
    octo_step_probe(step, OCTO_MARK_SEGMENT_ROLLED);
    return true;
}

uint32_t octo_wal_segments_covered(const struct octo_wal *wal, octo_sequence sequence)
{
    const struct wal_segments *segments = &wal->segments;
    uint32_t count = 0;

    while (count + 1 < segments->live && segments->items[count].sequence <= sequence &&
           segments->items[count].number < wal->flush.marked_in)
        count++;
    return count;
}

uint32_t octo_wal_segments_reclaim(struct octo_wal *wal, octo_sequence sequence)
{
    struct wal_segments *segments = &wal->segments;
    const uint32_t count = octo_wal_segments_covered(wal, sequence);

    for (uint32_t i = 0; i < count; i++)
        old_add(wal, segments->items[i].number);
    if (count > 0)
        segments->reclaimed =
            octo_max_u64(segments->reclaimed, segments->items[count - 1].sequence);
    segments->live -= count;
    segments->count -= count;
    if (count > 0)
        memmove(segments->items, segments->items + count,
                segments->count * sizeof *segments->items);
    return count;
}

uint64_t octo_wal_segments_space(const struct octo_wal *wal)
{
    const struct wal_segments *segments = &wal->segments;
    const uint32_t end = (uint32_t)octo_min_u64(segments->count, wal->config.segments_max);
    uint64_t space = 0;

    if (segments->live > 0 && !octo_wal_segments_kept(wal) &&
        wal->flush.append_offset < entries_end(segments))
        space = entries_end(segments) - wal->flush.append_offset;
    for (uint32_t i = segments->live + 1; i < end; i++) /* the last one is in reserve */
        space += segments->items[i].bytes;
    return space;
}

/* ---- Preparing ------------------------------------------------------------------------------- */

static void prepare_begin(struct wal_segments *segments, enum wal_prepare_mode mode,
                          uint32_t number, uint32_t bytes)
{
    struct wal_prepare *prepare = &segments->prepare;

    prepare->mode = (uint8_t)mode;
    prepare->step = 0;
    prepare->number = number;
    prepare->from = 0;
    prepare->bytes = bytes;
}

/* A file being recycled may still have its old name, and is then removed under that name. */
static void prepare_again(struct wal_prepare *prepare)
{
    prepare->mode = WAL_PREPARE_AGAIN;
    prepare->step = prepare->from != 0 ? 0 : AGAIN_WITHOUT_FROM;
}

/* One reserve segment is allowed beyond segments_max: without space for a marker, no boot could
 * finish and no snapshot could free a segment. Entries get another one while the entries that they
 * replace hold segments back. So does a new leader's no-op: until it commits, nothing is known to
 * be committed, so nothing can be applied or compacted. For a no-op that has not arrived yet,
 * entries get up to segments_max more, which is enough for the whole log in memory plus as many
 * replaced entries. */
static uint32_t spares_wanted(const struct octo_wal *wal)
{
    const struct wal_segments *segments = &wal->segments;
    const uint32_t limit = wal->config.segments_max;
    uint32_t least = 1;

    if (segments->live + 2 >= limit && (wal->flush.replaced != 0 || noop_waits(wal)))
        least = 2;
    if (segments->live + 2 >= limit && segments->live + 2 <= 2 * limit && noop_is_to_come(wal))
        least = 2;
    if (segments->live + least >= limit)
        return segments->count < wal_files_max(&wal->config) ? least : 0;
    return (uint32_t)octo_min_u64(WAL_SPARES, limit - segments->live);
}

static uint32_t spare_bytes(const struct octo_wal *wal)
{
    return (uint32_t)octo_max_u64(
        wal->config.segment_bytes,
        octo_align_up(wal->segments.need_bytes, wal->config.sector_bytes));
}

/* Decides what is to be done next, if anything. */
static void prepare_choose(struct octo_wal *wal, struct octo_step *step)
{
    struct wal_segments *segments = &wal->segments;

    if (spares(segments) >= WAL_SPARES && segments->need_bytes == 0 &&
        segments->old_count <= OLD_KEPT)
        return; /* the common case */
    if (spares(segments) > 0 && segments->items[segments->live].bytes < segments->need_bytes) {
        prepare_begin(segments, WAL_PREPARE_EXTEND, segments->items[segments->live].number,
                      spare_bytes(wal));
    } else if (spares_wanted(wal) > spares(segments)) {
        const uint32_t number = segments->next_number++;
        const uint32_t bytes = spare_bytes(wal);
        if (segments->old_count > 0) {
            const uint32_t from = old_take(segments);
            octo_step_probe(step, OCTO_MARK_SEGMENT_RECYCLED);
            prepare_begin(segments, WAL_PREPARE_RECYCLE, number, bytes);
            segments->prepare.from = from;
        } else {
            prepare_begin(segments, WAL_PREPARE_FRESH, number, bytes);
        }
    } else if (segments->old_count > OLD_KEPT) {
        octo_step_probe(step, OCTO_MARK_SEGMENT_REMOVED);
        prepare_begin(segments, WAL_PREPARE_REMOVE, old_take(segments), 0);
        segments->prepare.step = REMOVE_FIRST;
    }
}

static struct octo_disk_op prepare_op(const struct wal_prepare *prepare)
{
    const struct prepare_step *present = step_now(prepare);
    struct octo_disk_op op = {.kind = (uint8_t)present->operation};

    if (present->operation == OCTO_DISK_DIR_SYNC)
        return op;
    op.file = wal_copy_file(present->log_copy, prepare->number);
    if (present->operation == OCTO_DISK_RENAME)
        op.target = op.file;
    if (present->operation == OCTO_DISK_RENAME || present->from)
        op.file.number = prepare->from;
    if (present->operation == OCTO_DISK_ALLOCATE)
        op.length = prepare->bytes;
    return op;
}

void octo_wal_segments_drive(struct octo_wal *wal, struct octo_step *step)
{
    struct wal_prepare *prepare = &wal->segments.prepare;

    if (prepare->op != 0)
        return;
    if (step->now < prepare->not_before) {
        octo_step_deadline(step, prepare->not_before);
        return;
    }
    if (prepare->mode == WAL_PREPARE_NONE)
        prepare_choose(wal, step);
    if (prepare->mode == WAL_PREPARE_NONE || !octo_step_directory_take(step, OCTO_DIRECTORY_LOG))
        return;
    const struct octo_disk_op op = prepare_op(prepare);
    prepare->op = octo_step_disk(step, &op);
}

static void prepare_done(struct octo_wal *wal, struct octo_step *step)
{
    struct wal_segments *segments = &wal->segments;
    struct wal_prepare *prepare = &segments->prepare;
    const enum wal_prepare_mode mode = (enum wal_prepare_mode)prepare->mode;

    prepare->mode = WAL_PREPARE_NONE;
    octo_step_directory_give(step, OCTO_DIRECTORY_LOG);
    if (mode == WAL_PREPARE_REMOVE)
        return;
    if (mode == WAL_PREPARE_EXTEND) {
        octo_assert(segments->items[segments->live].number == prepare->number);
        segments->items[segments->live].bytes = prepare->bytes;
    } else {
        octo_assert(segments->count < wal_files_max(&wal->config));
        segments->items[segments->count++] =
            (struct wal_segment){.number = prepare->number, .bytes = prepare->bytes};
    }
    if (segments->no_space)
        octo_step_probe(step, OCTO_MARK_SPACE_RETURNED);
    segments->no_space = false;
    octo_step_trace(step, OCTO_TRACE_SEGMENT, prepare->number, prepare->bytes,
                    mode == WAL_PREPARE_RECYCLE, 0);
}

/* A spare that could not be extended is discarded. Its number is not reused, because numbers must
 * ascend in order of use. */
static void extend_give_up(struct octo_wal *wal)
{
    struct wal_segments *segments = &wal->segments;
    const uint32_t at = segments->live;

    old_add(wal, segments->items[at].number);
    segments->count--;
    memmove(segments->items + at, segments->items + at + 1,
            (segments->count - at) * sizeof *segments->items);
    segments->prepare.mode = WAL_PREPARE_NONE;
}

/* A disk may stay full, and segments freed by a snapshot may be the only space available. So
 * recycling them must not wait for a new file. A partly created file is kept for a later attempt;
 * if `nothing` was created yet, its number is reused. An old file whose recycling failed is removed
 * and replaced by a new one, unless another old file is available. */
static void no_space_give_up(struct octo_wal *wal, bool nothing)
{
    struct wal_segments *segments = &wal->segments;
    struct wal_prepare *prepare = &segments->prepare;

    if (prepare->mode != WAL_PREPARE_AGAIN || (prepare->from != 0 && segments->old_count == 0))
        return;
    if (nothing)
        segments->next_number = prepare->number;
    else
        old_add(wal, prepare->number);
    prepare->mode = WAL_PREPARE_NONE;
}

static void prepare_failed(struct octo_wal *wal, struct octo_step *step, enum octo_err err)
{
    struct wal_segments *segments = &wal->segments;
    struct wal_prepare *prepare = &segments->prepare;
    const enum wal_prepare_mode mode = (enum wal_prepare_mode)prepare->mode;
    const bool nothing = mode == WAL_PREPARE_FRESH && prepare->step == 0;
    octo_time_ns pause = wal->config.disk_retry_ns;

    octo_step_directory_give(step, OCTO_DIRECTORY_LOG);
    if (mode == WAL_PREPARE_EXTEND)
        extend_give_up(wal);
    else if (mode == WAL_PREPARE_REMOVE)
        prepare->step = 0;
    else
        prepare_again(prepare);
    if (err == OCTO_ERR_NO_SPACE) {
        if (!segments->no_space) {
            octo_step_probe(step, OCTO_MARK_NO_SPACE);
            octo_step_trace(step, OCTO_TRACE_NO_SPACE, OCTO_FILE_MAIN, 0, 0, 0);
        }
        segments->no_space = true;
        no_space_give_up(wal, nothing);
        pause *= NO_SPACE_RETRY_TIMES;
    }
    prepare->not_before = step->now + pause;
}

void octo_wal_segments_completion(struct octo_wal *wal, struct octo_step *step,
                                  const struct octo_event *event)
{
    struct wal_prepare *prepare = &wal->segments.prepare;
    const struct octo_disk_op op = prepare_op(prepare);
    enum octo_err err = event->disk.result;

    prepare->op = 0;
    if (op.kind == OCTO_DISK_UNLINK && err == OCTO_ERR_NOT_FOUND)
        err = OCTO_ERR_OK;
    if (err != OCTO_ERR_OK) {
        octo_wal_refused(step, err, (enum octo_disk_kind)op.kind,
                         (enum octo_file_kind)op.file.kind);
        prepare_failed(wal, step, err);
        return;
    }
    prepare->step++;
    if (step_now(prepare)->operation == OCTO_DISK_NONE)
        prepare_done(wal, step);
}

void octo_wal_directory_check(const struct octo_wal *wal, octo_time_ns now)
{
    octo_assert(wal->segments.prepare.mode != WAL_PREPARE_NONE);
    octo_assert(wal->segments.prepare.not_before <= now);
}
