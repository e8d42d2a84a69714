/* The durable image of one node: its changes, its decoding, and queries about it.
 *
 * Changes are recorded when they are reported, and decoded on demand. A log copy is decoded from
 * scratch in three cases:
 * - Bytes before `resume` change: by a repair in place, a crash, or the remains of a failed batch.
 * - A segment is removed while the log still depends on it.
 * - The current snapshot changes. If the log holds the new snapshot's last entry, only its base
 *   moves.
 *
 * Usually the same data has become durable in both copies. The main copy is then decoded, and the
 * other is compared with it and takes the same records. */
#include "oracle/oracle_state.h"

bool oracle_image_init(struct octo_oracles *oracles, struct oracle_node *node)
{
    struct oracle_image *image = &node->image;

    for (uint32_t i = 0; i < ORACLE_TOPICS; i++) {
        if (!oracle_table_init(oracles, &image->topics[i].log.slots, sizeof(struct oracle_slot),
                               oracles->config.index_max))
            return false;
    }
    image->verified = oracle_verified_create(oracles->arena);
    return image->verified != NULL;
}

/* ---- Changes ------------------------------------------------------------------------------- */

/* Joins a span with the one after it. */
static void spans_join(struct oracle_topic *topic, uint32_t at)
{
    struct oracle_span *span = &topic->dirty[at];

    span->low = octo_min_u64(span->low, span[1].low);
    span->high = octo_max_u64(span->high, span[1].high);
    topic->dirty_count--;
    memmove(span + 1, span + 2, (topic->dirty_count - at - 1) * sizeof *span);
}

static void topic_changed(struct oracle_topic *topic, uint32_t number, uint64_t offset,
                          uint64_t length)
{
    const uint64_t low = octo_segment_place(number, offset);
    uint32_t at = topic->dirty_count;

    if (at > 0 && topic->dirty[at - 1].high == low) { /* common case: an append */
        topic->dirty[at - 1].high += length;
        return;
    }
    if (at == ORACLE_SPANS_MAX) {
        spans_join(topic, at - 2);
        at--;
    }
    for (; at > 0 && topic->dirty[at - 1].low > low; at--)
        topic->dirty[at] = topic->dirty[at - 1];
    topic->dirty[at] = (struct oracle_span){low, low + length};
    topic->dirty_count++;
    while (at + 1 < topic->dirty_count && topic->dirty[at].high >= topic->dirty[at + 1].low)
        spans_join(topic, at);
    if (at > 0 && topic->dirty[at - 1].high >= low)
        spans_join(topic, at - 1);
}

/* A segment after `resume` held no decoded records, so its removal is ignored. It is a new one that
 * never became durable. */
static void segment_gone(struct oracle_topic *topic, uint32_t number)
{
    if (number > topic->gone && octo_segment_place(number, 0) <= topic->resume)
        topic->gone = number;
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
    struct oracle_topic *topic = &image->topics[file.kind == OCTO_FILE_MAIN ? 0 : 1];
    /* A removed file is reported as a whole. */
    if (offset == 0 && !images->size(images->context, node->id, file, &size))
        segment_gone(topic, file.number);
    else if (length > 0)
        topic_changed(topic, file.number, offset, length);
}

/* ---- Decoding ------------------------------------------------------------------------------ */

/* Returns true if a copy's log stays the same without its segments up to `gone`. */
static bool log_outlives(const struct oracle_topic *topic, uint32_t gone)
{
    const uint64_t kept = octo_segment_place(gone + 1, 0);
    const struct oracle_log *log = &topic->log;

    if (topic->resume < kept || topic->unfounded || topic->contradiction)
        return false;
    if (topic->marker.found && topic->marker.place < kept)
        return false;
    /* Entries are in the order of their places, so checking the first one is enough. */
    return log->last == log->base.index || oracle_slot(log, log->base.index + 1)->place >= kept;
}

/* Returns true if the copy has not changed since it was decoded. */
static bool topic_current(const struct oracle_topic *topic)
{
    return topic->dirty_count == 0 && topic->gone == 0;
}

/* Returns true if the copy must be decoded from scratch. */
static bool topic_stale(const struct oracle_topic *topic)
{
    if (topic->dirty_count > 0 && topic->dirty[0].low < topic->resume)
        return true;
    return topic->gone != 0 && !log_outlives(topic, topic->gone);
}

/* Returns an upper bound for the place of a copy's last record. The decoded part ends at `resume`,
 * and only the dirty places have changed after that. */
static uint64_t topic_end(const struct oracle_topic *topic)
{
    const uint32_t count = topic->dirty_count;

    return octo_max_u64(topic->resume, count > 0 ? topic->dirty[count - 1].high : 0);
}

/* Returns true if decoding continues at the same places in both copies. */
static bool topics_abreast(const struct oracle_topic *a, const struct oracle_topic *b)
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
static void topic_refresh(struct octo_oracles *oracles, struct oracle_node *node, uint32_t number,
                          bool anew, const struct octo_images *images)
{
    struct oracle_topic *topic = &node->image.topics[number];
    struct oracle_echo *echo = &oracles->scratch.echo;
    struct oracle_reading reading = {
        .oracles = oracles,
        .images = images,
        .node = node,
        .into = topic,
        .first = number,
        .count = 1,
        .end = topic_end(topic),
    };

    anew = anew || topic_stale(topic);
    topic->gone = 0;
    if (!anew && topic->dirty_count > 0) {
        if (number == 0 && topics_abreast(topic, &node->image.topics[1])) {
            echo->whole = true;
            echo->count = 0;
            reading.echo = echo;
        }
        anew = number == 1 && echo->whole ? !oracle_topic_echo(&reading, echo)
                                          : !oracle_topic_more(&reading);
        reading.echo = NULL;
    }
    if (anew)
        oracle_topic_whole(&reading);
}

/* Moves the log's base to a new snapshot. Returns false if the log must be decoded again. */
static bool topic_rebase(struct oracle_topic *topic, const struct oracle_point *base)
{
    struct oracle_log *log = &topic->log;

    if (topic->unfounded || !oracle_log_has(log, base->index, base->chain))
        return false;
    log->base = *base;
    topic->marked = octo_max_u64(topic->marked, base->index);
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
    for (uint32_t i = 0; i < ORACLE_TOPICS && !oracles->stopped; i++) {
        const bool anew = moved && !topic_rebase(&image->topics[i], &image->snapshot.at);
        if (anew || !topic_current(&image->topics[i]))
            topic_refresh(oracles, node, i, anew, images);
    }
}

void oracle_image_refresh(struct octo_oracles *oracles, struct oracle_node *node,
                          const struct octo_images *images)
{
    const struct oracle_image *image = &node->image;

    if (image->snapshot_dirty || !topic_current(&image->topics[0]) ||
        !topic_current(&image->topics[1]))
        image_decode(oracles, node, images);
}

void oracle_image_ballot(struct octo_oracles *oracles, struct oracle_node *node,
                         const struct octo_images *images)
{
    if (node->image.ballot_dirty)
        node->image.ballot = oracle_vote_read(oracles, node->id, images);
    node->image.ballot_dirty = false;
}

/* ---- Questions ----------------------------------------------------------------------------- */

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
    for (uint32_t i = 0; i < ORACLE_TOPICS; i++) {
        const struct oracle_topic *topic = &node->image.topics[i];
        if (topic->unfounded || !oracle_log_has(&topic->log, index, chain))
            return false;
    }
    return true;
}

bool oracle_image_marked(const struct octo_oracles *oracles, const struct oracle_node *node,
                         octo_index index)
{
    if (oracle_image_covers(oracles, node, index))
        return true;
    for (uint32_t i = 0; i < ORACLE_TOPICS; i++) {
        const struct oracle_topic *topic = &node->image.topics[i];
        if (index > topic->marked || topic->contradiction)
            return false;
    }
    return true;
}

const struct oracle_log *oracle_image_log(const struct oracle_node *node)
{
    const struct oracle_topic *topics = node->image.topics;

    return &topics[topics[0].accepted >= topics[1].accepted ? 0 : 1].log;
}

bool oracle_topics_agree(const struct oracle_topic *a, const struct oracle_topic *b)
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
    const struct oracle_topic *topic = &node->image.topics[0];

    if (topic->places != node->image.topics[1].places ||
        !oracle_topics_agree(topic, &node->image.topics[1])) {
        const struct oracle_reading reading = {
            .oracles = oracles,
            .images = images,
            .node = node,
            .into = &oracles->scratch.merged,
            .first = 0,
            .count = ORACLE_TOPICS,
            .end = octo_max_u64(topic_end(topic), topic_end(&node->image.topics[1])),
        };
        oracle_topic_whole(&reading);
        topic = reading.into;
    }
    const octo_index end = topic->log.last;
    const struct oracle_point last = {end, oracle_log_term(&topic->log, end),
                                      oracle_log_chain(&topic->log, end)};
    return (struct oracle_found){
        .last = last,
        .start = topic->unfounded ? node->image.snapshot.at : last,
        .marker = topic->marker,
        .unfounded = topic->unfounded,
        .acked = node->acked <= topic->marked && !topic->unfounded && !topic->contradiction &&
                 oracle_log_has(&topic->log, node->acked, node->acked_chain),
    };
}
