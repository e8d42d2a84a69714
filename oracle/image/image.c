/* The durable image of one node: its changes, its decoding, and queries about it.
 *
 * Changes are recorded when they are reported, and decoded on demand. A log copy is decoded from
 * scratch in three cases:
 * - Bytes before `resume` change: by a repair in place, a crash, or the remains of a failed batch.
 * - A segment is removed while the log still depends on it.
 * - The current snapshot changes. If the log is regular and holds the new snapshot's last entry,
 *   only its base moves.
 *
 * Usually the same data has become durable in both copies. The main copy is then decoded, and the
 * other is compared with it and takes the same records. */
#include "oracle/oracle_state.h"

bool oracle_image_init(struct octo_oracles *oracles, struct oracle_node *node)
{
    struct oracle_image *image = &node->image;

    for (uint32_t i = 0; i < ORACLE_COPIES; i++) {
        if (!oracle_table_init(oracles, &image->log_copies[i].log.slots, sizeof(struct oracle_slot),
                               oracles->config.index_max))
            return false;
    }
    image->verified = oracle_verified_create(oracles->arena);
    return image->verified != NULL;
}

/* ---- Changes --------------------------------------------------------------------------------- */

/* Joins a span with the one after it. */
static void spans_join(struct oracle_copy *log_copy, uint32_t at)
{
    struct oracle_span *span = &log_copy->dirty[at];

    span->low = octo_min_u64(span->low, span[1].low);
    span->high = octo_max_u64(span->high, span[1].high);
    log_copy->dirty_count--;
    memmove(span + 1, span + 2, (log_copy->dirty_count - at - 1) * sizeof *span);
}

static void copy_changed(struct oracle_copy *log_copy, uint32_t number, uint64_t offset,
                         uint64_t length)
{
    const uint64_t low = octo_segment_place(number, offset);
    uint32_t at = log_copy->dirty_count;

    if (at > 0 && log_copy->dirty[at - 1].high == low) { /* common case: an append */
        log_copy->dirty[at - 1].high += length;
        return;
    }
    if (at == ORACLE_SPANS_MAX) {
        spans_join(log_copy, at - 2);
        at--;
    }
    for (; at > 0 && log_copy->dirty[at - 1].low > low; at--)
        log_copy->dirty[at] = log_copy->dirty[at - 1];
    log_copy->dirty[at] = (struct oracle_span){low, low + length};
    log_copy->dirty_count++;
    while (at + 1 < log_copy->dirty_count &&
           log_copy->dirty[at].high >= log_copy->dirty[at + 1].low)
        spans_join(log_copy, at);
    if (at > 0 && log_copy->dirty[at - 1].high >= low)
        spans_join(log_copy, at - 1);
}

/* A segment after `resume` held no decoded records, so its removal is ignored. It is a new one that
 * never became durable. */
static void segment_gone(struct oracle_copy *log_copy, uint32_t number)
{
    if (number > log_copy->gone && octo_segment_place(number, 0) <= log_copy->resume)
        log_copy->gone = number;
}

void oracle_image_changed(struct oracle_node *node, struct octo_file file, uint64_t offset,
                          uint64_t length, const struct octo_images *images)
{
    struct oracle_image *image = &node->image;
    uint64_t size;

    if (file.kind == OCTO_FILE_VOTE)
        image->ballot_dirty = true;
    if (file.kind == OCTO_FILE_SNAPSHOT && file.number != OCTO_SNAPSHOT_SPARE) {
        image->snapshot_dirty = true;
        if (file.number == image->snapshot.number)
            /* invalidate the cached decoding */
            image->snapshot.checksum = ~image->snapshot.checksum;
    }
    if (file.kind != OCTO_FILE_MAIN && file.kind != OCTO_FILE_RECOVERY)
        return;
    struct oracle_copy *log_copy = &image->log_copies[file.kind == OCTO_FILE_MAIN ? 0 : 1];
    /* A removed file is reported as a whole. */
    if (offset == 0 && !images->size(images->context, node->id, file, &size))
        segment_gone(log_copy, file.number);
    else if (length > 0)
        copy_changed(log_copy, file.number, offset, length);
}

/* ---- Decoding -------------------------------------------------------------------------------- */

/* Returns true if each new record has continued the log. Only then does the end of the log not
 * depend on where decoding begins. Otherwise, a skipped entry may connect to a later snapshot, or
 * truncate the log to it, and a marker that the snapshot covers no longer contradicts anything. */
static bool copy_regular(const struct oracle_copy *log_copy)
{
    return !log_copy->skipped && !log_copy->unfounded && !log_copy->contradiction;
}

/* Returns true if a copy's log stays the same without its segments up to `gone`. */
static bool log_outlives(const struct oracle_copy *log_copy, uint32_t gone)
{
    const uint64_t kept = octo_segment_place(gone + 1, 0);
    const struct oracle_log *log = &log_copy->log;

    if (log_copy->resume < kept || !copy_regular(log_copy))
        return false;
    if (log_copy->marker.found && log_copy->marker.place < kept)
        return false;
    /* Entries are in the order of their places, so checking the first one is enough. */
    return log->last == log->base.index || oracle_slot(log, log->base.index + 1)->place >= kept;
}

/* Returns true if the copy has not changed since it was decoded. */
static bool copy_current(const struct oracle_copy *log_copy)
{
    return log_copy->dirty_count == 0 && log_copy->gone == 0;
}

/* Returns true if the copy must be decoded from scratch. */
static bool copy_stale(const struct oracle_copy *log_copy)
{
    if (log_copy->dirty_count > 0 && log_copy->dirty[0].low < log_copy->resume)
        return true;
    return log_copy->gone != 0 && !log_outlives(log_copy, log_copy->gone);
}

/* Returns an upper bound for the place of a copy's last record. The decoded part ends at `resume`,
 * and only the dirty places have changed after that. */
static uint64_t copy_end(const struct oracle_copy *log_copy)
{
    const uint32_t count = log_copy->dirty_count;

    return octo_max_u64(log_copy->resume, count > 0 ? log_copy->dirty[count - 1].high : 0);
}

/* Returns true if decoding continues at the same places in both copies. */
static bool copies_abreast(const struct oracle_copy *a, const struct oracle_copy *b)
{
    if (a->resume != b->resume || a->dirty_count != b->dirty_count)
        return false;
    for (uint32_t i = 0; i < a->dirty_count; i++) {
        if (a->dirty[i].low != b->dirty[i].low || a->dirty[i].high != b->dirty[i].high)
            return false;
    }
    return true;
}

/* The main copy is decoded first. It leaves an echo for the other copy if that has the same places
 * to decode. */
static void copy_refresh(struct octo_oracles *oracles, struct oracle_node *node, uint32_t number,
                         bool anew, const struct octo_images *images)
{
    struct oracle_copy *log_copy = &node->image.log_copies[number];
    struct oracle_echo *echo = &oracles->scratch.echo;
    struct oracle_reading reading = {
        .oracles = oracles,
        .images = images,
        .node = node,
        .into = log_copy,
        .first = number,
        .count = 1,
        .end = copy_end(log_copy),
    };

    anew = anew || copy_stale(log_copy);
    log_copy->gone = 0;
    if (!anew && log_copy->dirty_count > 0) {
        if (number == 0 && copies_abreast(log_copy, &node->image.log_copies[1])) {
            echo->whole = true;
            echo->count = 0;
            reading.echo = echo;
        }
        anew = number == 1 && echo->whole ? !oracle_copy_echo(&reading, echo)
                                          : !oracle_copy_more(&reading);
        reading.echo = NULL;
    }
    if (anew)
        oracle_copy_whole(&reading);
}

/* Moves the log's base to a new snapshot. Returns false if the log must be decoded again. */
static bool copy_rebase(struct oracle_copy *log_copy, const struct oracle_point *base)
{
    struct oracle_log *log = &log_copy->log;

    if (!copy_regular(log_copy) || !oracle_log_has(log, base->index, base->chain))
        return false;
    log->base = *base;
    log_copy->marked = octo_max_u64(log_copy->marked, base->index);
    return true;
}

__attribute__((noinline)) static void image_decode(struct octo_oracles *oracles,
                                                   struct oracle_node *node,
                                                   const struct octo_images *images)
{
    struct oracle_image *image = &node->image;
    const struct oracle_point before = image->snapshot.at;
    bool moved = false;

    if (image->snapshot_dirty) {
        image->snapshot_dirty = false;
        image->snapshot = oracle_snapshot_read(oracles, node->id, &image->snapshot, images);
        moved =
            image->snapshot.at.index != before.index || image->snapshot.at.chain != before.chain;
    }
    oracles->scratch.echo.whole = false;
    for (uint32_t i = 0; i < ORACLE_COPIES && !oracles->stopped; i++) {
        const bool anew = moved && !copy_rebase(&image->log_copies[i], &image->snapshot.at);
        if (anew || !copy_current(&image->log_copies[i]))
            copy_refresh(oracles, node, i, anew, images);
    }
}

void oracle_image_refresh(struct octo_oracles *oracles, struct oracle_node *node,
                          const struct octo_images *images)
{
    const struct oracle_image *image = &node->image;

    if (image->snapshot_dirty || !copy_current(&image->log_copies[0]) ||
        !copy_current(&image->log_copies[1]))
        image_decode(oracles, node, images);
}

void oracle_image_ballot(struct octo_oracles *oracles, struct oracle_node *node,
                         const struct octo_images *images)
{
    if (node->image.ballot_dirty)
        node->image.ballot = oracle_vote_read(oracles, node->id, images);
    node->image.ballot_dirty = false;
}

/* ---- Questions ------------------------------------------------------------------------------- */

bool oracle_image_covers(const struct octo_oracles *oracles, const struct oracle_node *node,
                         octo_index index)
{
    const struct oracle_point *at = &node->image.snapshot.at;

    return index <= at->index && oracle_committed_is(oracles, at->index, at->chain);
}

bool oracle_image_holds(const struct octo_oracles *oracles, const struct oracle_node *node,
                        octo_index index, uint64_t chain)
{
    if (oracle_image_covers(oracles, node, index))
        return oracle_committed_is(oracles, index, chain);
    for (uint32_t i = 0; i < ORACLE_COPIES; i++) {
        const struct oracle_copy *log_copy = &node->image.log_copies[i];
        if (log_copy->unfounded || !oracle_log_has(&log_copy->log, index, chain))
            return false;
    }
    return true;
}

bool oracle_image_marked(const struct octo_oracles *oracles, const struct oracle_node *node,
                         octo_index index)
{
    if (oracle_image_covers(oracles, node, index))
        return true;
    for (uint32_t i = 0; i < ORACLE_COPIES; i++) {
        const struct oracle_copy *log_copy = &node->image.log_copies[i];
        if (index > log_copy->marked || log_copy->contradiction)
            return false;
    }
    return true;
}

const struct oracle_log *oracle_image_log(const struct oracle_node *node)
{
    const struct oracle_copy *log_copies = node->image.log_copies;

    return &log_copies[log_copies[0].accepted >= log_copies[1].accepted ? 0 : 1].log;
}

bool oracle_copies_agree(const struct oracle_copy *a, const struct oracle_copy *b)
{
    return a->log.last == b->log.last && a->log.base.index == b->log.base.index &&
           oracle_log_chain(&a->log, a->log.last) == oracle_log_chain(&b->log, b->log.last) &&
           a->marked == b->marked && a->unfounded == b->unfounded &&
           a->contradiction == b->contradiction && a->marker.found == b->marker.found &&
           a->marker.sequence == b->marker.sequence && a->marker.chain == b->marker.chain &&
           a->marker.floor_term == b->marker.floor_term &&
           a->marker.floor_index == b->marker.floor_index;
}

/* One copy represents both only if they have records in the same places. Equal logs are not enough:
 * a record in one copy, even a duplicate, may lead to records that are otherwise unreachable in the
 * other. */
struct oracle_found oracle_image_found(struct octo_oracles *oracles, struct oracle_node *node,
                                       const struct octo_images *images)
{
    const struct oracle_copy *log_copy = &node->image.log_copies[0];

    if (log_copy->places != node->image.log_copies[1].places ||
        !oracle_copies_agree(log_copy, &node->image.log_copies[1])) {
        const struct oracle_reading reading = {
            .oracles = oracles,
            .images = images,
            .node = node,
            .into = &oracles->scratch.merged,
            .first = 0,
            .count = ORACLE_COPIES,
            .end = octo_max_u64(copy_end(log_copy), copy_end(&node->image.log_copies[1])),
        };
        oracle_copy_whole(&reading);
        log_copy = reading.into;
    }
    const octo_index end = log_copy->log.last;
    const struct oracle_point last = {end, oracle_log_term(&log_copy->log, end),
                                      oracle_log_chain(&log_copy->log, end)};
    return (struct oracle_found){
        .last = last,
        .start = log_copy->unfounded ? node->image.snapshot.at : last,
        .marker = log_copy->marker,
        .unfounded = log_copy->unfounded,
        .acked = node->acked <= log_copy->marked && !log_copy->unfounded &&
                 !log_copy->contradiction &&
                 oracle_log_has(&log_copy->log, node->acked, node->acked_chain),
    };
}
