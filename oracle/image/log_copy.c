/* Builds a log from the records of a log copy (docs/internals/formats.md, "What the records mean").
 *
 * The log is a function of the records, in the order of their places, and of the current snapshot.
 * Only valid records change the state, so the state after the last valid one (`resume`) holds for
 * all later places. When bytes become durable there, scanning continues from `resume`.
 *
 * A truncation record ("cut") voids records that come *before* it. It rarely affects an accepted
 * record. If it does, everything is decoded again with all cuts known in advance. */
#include "oracle/oracle_state.h"

#define PLACES_FACTOR 0x9e3779b97f4a7c15ull
#define PLACE_MAX     (UINT64_MAX >> 1) /* maximum place in a slot */

struct scan {
    const struct oracle_reading *reading;
    struct octo_oracles *oracles;
    struct oracle_copy *log_copy;
    const struct oracle_point *foundation; /* the current snapshot */
    bool cuts_known; /* the scratch holds all cuts, prepared by cuts_prepare */
    uint32_t cut;    /* if cuts_known: the first cut after the current place */
    bool contradicted;
};

/* ---- Records --------------------------------------------------------------------------------- */

static void log_restart(struct scan *scan, const struct oracle_point *base)
{
    oracle_log_restart(&scan->log_copy->log, base);
    scan->log_copy->marked = base->index;
    scan->log_copy->unfounded = base != scan->foundation;
}

/* Returns true if an entry above the base continues the log before it. */
static bool entry_connects(struct scan *scan, const struct oracle_record *record)
{
    const struct oracle_log *log = &scan->log_copy->log;
    const octo_index previous = record->index - 1;

    if (scan->log_copy->unfounded && previous == scan->foundation->index &&
        record->chain == scan->foundation->chain)
        log_restart(scan, scan->foundation); /* the log restarts from the current snapshot */
    return oracle_log_has(log, previous, record->chain);
}

static void entry_found(struct scan *scan, const struct oracle_record *record, uint64_t place)
{
    struct oracle_copy *log_copy = scan->log_copy;
    struct oracle_log *log = &log_copy->log;
    const octo_index index = record->index;

    if (record->sequence <= log_copy->accepted || index == 0) {
        if (index > log->base.index && index <= log->last) {
            struct oracle_slot *slot = oracle_slot(log, index);
            slot->again |= slot->sequence == record->sequence && place > slot->place;
        }
        return;
    }
    if (index <= scan->foundation->index) {
        log_restart(scan, scan->foundation);
        log_copy->accepted = record->sequence;
        return;
    }
    if (!entry_connects(scan, record)) {
        log_copy->skipped = true;
        return;
    }
    if (!oracle_table_reserve(scan->oracles, &log->slots, index))
        return;
    log->last = index;
    log_copy->accepted = record->sequence;
    log_copy->marked = octo_min_u64(log_copy->marked, index - 1);
    *oracle_slot(log, index) = (struct oracle_slot){
        .term = record->term,
        .chain = record->entry_chain,
        .sequence = record->sequence,
        .place = place & PLACE_MAX,
    };
}

static void base_found(struct scan *scan, const struct oracle_record *record)
{
    struct oracle_copy *log_copy = scan->log_copy;
    const struct oracle_point base = {record->index, record->term, record->chain};
    const struct oracle_point *foundation = scan->foundation;

    if (record->sequence <= log_copy->accepted)
        return;
    log_copy->accepted = record->sequence;
    if (base.index < foundation->index ||
        (base.index == foundation->index && base.chain == foundation->chain))
        log_restart(scan, foundation);
    else
        log_restart(scan, &base);
}

static void marker_found(struct scan *scan, const struct oracle_record *record, uint64_t place)
{
    struct oracle_copy *log_copy = scan->log_copy;
    const struct oracle_log *log = &log_copy->log;

    if (log_copy->marker.found && record->sequence < log_copy->marker.sequence)
        return; /* in a tie the later marker wins; it may raise or lower the watermark */
    log_copy->marker = (struct oracle_marker){
        .found = true,
        .sequence = record->sequence,
        .index = record->index,
        .term = record->term,
        .chain = record->chain,
        .floor_term = record->floor_term,
        .floor_index = record->floor_index,
        .place = place,
    };
    /* Entries that the snapshot covers have been dropped, so they are not compared. Neither is the
     * marker of a node that has lost entries, which are still in this image. */
    const bool comparable = record->sequence == log_copy->accepted && !log_copy->unfounded &&
                            record->index > scan->foundation->index && record->floor_index == 0;
    if (comparable &&
        (record->index != log->last || record->term != oracle_log_term(log, log->last) ||
         record->chain != oracle_log_chain(log, log->last)))
        log_copy->contradiction = true;
}

static void cut_found(struct scan *scan, const struct oracle_record *record, uint64_t place)
{
    struct oracle_copy *log_copy = scan->log_copy;
    struct oracle_scratch *scratch = &scan->oracles->scratch;

    if (scan->cuts_known)
        return;
    if (log_copy->accepted > record->sequence ||
        (log_copy->marker.found && log_copy->marker.sequence > record->sequence))
        scan->contradicted = true;
    if (!oracle_space(scan->oracles, &scratch->cuts, &scratch->cut_capacity,
                      (uint64_t)scratch->cut_count + 1, sizeof *scratch->cuts))
        return;
    scratch->cuts[scratch->cut_count++] =
        (struct oracle_cut){.place = place, .sequence = record->sequence};
}

/* Returns true if a later truncation record voids this record. */
static bool record_void(struct scan *scan, octo_sequence sequence, uint64_t place)
{
    const struct oracle_scratch *scratch = &scan->oracles->scratch;

    if (!scan->cuts_known)
        return false;
    while (scan->cut < scratch->cut_count && scratch->cuts[scan->cut].place <= place)
        scan->cut++;
    return scan->cut < scratch->cut_count && sequence > scratch->cuts[scan->cut].sequence;
}

static void record_found(struct scan *scan, const struct oracle_record *record)
{
    const uint64_t place = record->place;

    scan->log_copy->places =
        (scan->log_copy->places ^ scan->log_copy->places >> 32 ^ place) * PLACES_FACTOR;
    scan->log_copy->resume = place + record->bytes;
    if (record_void(scan, record->sequence, place))
        return;
    if (record->type == OCTO_RECORD_ENTRY)
        entry_found(scan, record, place);
    else if (record->type == OCTO_RECORD_MARKER)
        marker_found(scan, record, place);
    else if (record->type == OCTO_RECORD_BASE)
        base_found(scan, record);
    else
        cut_found(scan, record, place);
}

/* ---- Segments -------------------------------------------------------------------------------- */

void oracle_copy_segments(struct octo_oracles *oracles, octo_node_id node, uint32_t log_copy,
                          const struct octo_images *images)
{
    struct oracle_scratch *scratch = &oracles->scratch;
    const uint8_t kind = oracle_copy_file(log_copy, 0).kind;

    scratch->segment_count[log_copy] = 0;
    const uint32_t count = images->files(images->context, node, kind, scratch->segments[log_copy],
                                         scratch->segment_capacity[log_copy]);
    if (count > scratch->segment_capacity[log_copy]) {
        if (!oracle_space(oracles, &scratch->segments[log_copy],
                          &scratch->segment_capacity[log_copy], count, sizeof(uint32_t)))
            return;
        images->files(images->context, node, kind, scratch->segments[log_copy], count);
    }
    scratch->segment_count[log_copy] = count;
}

/* Returns the first segment from `number` on in any of the copies being read, or 0. */
static uint32_t segment_next(const struct oracle_reading *reading, uint32_t number)
{
    const struct oracle_scratch *scratch = &reading->oracles->scratch;
    uint32_t next = 0;

    for (uint32_t i = reading->first; i < reading->first + reading->count; i++) {
        uint32_t at = 0;
        while (at < scratch->segment_count[i] && scratch->segments[i][at] < number)
            at++;
        if (at < scratch->segment_count[i] && (next == 0 || scratch->segments[i][at] < next))
            next = scratch->segments[i][at];
    }
    return next;
}

/* Returns where the next batch may begin, after a place without a record. */
static uint64_t batch_next(struct oracle_reader *readers, bool both, uint64_t sector, uint64_t at)
{
    const uint64_t from = (at | (sector - 1)) + 1;
    uint64_t next = oracle_reader_next(&readers[0], from);

    if (both)
        next = octo_min_u64(next, oracle_reader_next(&readers[1], from));
    return next & ~(sector - 1);
}

/* Reads the records of a segment that begin in [at, end), and the rest of the last one's batch.
 * That rest may have been durable before, but was unreachable. */
static inline void segment_read(struct scan *scan, uint32_t number, uint64_t at, uint64_t end,
                                bool both, struct oracle_echo *echo)
{
    const struct oracle_reading *reading = scan->reading;
    const uint64_t sector = scan->oracles->config.sector_bytes;
    struct oracle_reader readers[ORACLE_COPIES];
    uint64_t size = 0;

    for (uint32_t i = 0; i < 1u + both; i++) {
        oracle_reader_open(&readers[i], scan->oracles, reading->node->id,
                           oracle_copy_file(reading->first + i, number), reading->images);
        readers[i].wanted = octo_min_u64(readers[i].size, end);
        size = octo_max_u64(size, readers[i].size);
    }
    if (echo != NULL)
        oracle_reader_pair(&readers[0]);
    while (at < size && (at < end || (at & (sector - 1)) != 0)) {
        struct oracle_record alone;
        struct oracle_record *record = echo != NULL ? &echo->records[echo->count] : &alone;
        if (!oracle_record_read(&readers[0], at, record) &&
            (!both || !oracle_record_read(&readers[1], at, record))) {
            at = batch_next(readers, both, sector, at);
            continue;
        }
        record_found(scan, record);
        if (scan->oracles->stopped)
            break;
        at += record->bytes;
        if (echo != NULL && ++echo->count == ORACLE_ECHO_RECORDS) {
            echo->whole = false;
            echo = NULL;
        }
    }
    if (echo != NULL && !readers[0].paired)
        echo->whole = false;
}

/* segment_read, specialized for each of its three uses, because every record of every boot passes
 * through here. */
OCTO_FLAT static void segment_scan(struct scan *scan, uint32_t number, uint64_t at, uint64_t end)
{
    struct oracle_echo *echo = scan->reading->echo;

    if (scan->reading->count > 1)
        segment_read(scan, number, at, end, true, NULL);
    else if (echo != NULL && echo->whole)
        segment_read(scan, number, at, end, false, echo);
    else
        segment_read(scan, number, at, end, false, NULL);
}

static void marked_advance(struct oracle_copy *log_copy)
{
    while (log_copy->marked < log_copy->log.last &&
           oracle_slot(&log_copy->log, log_copy->marked + 1)->sequence <= log_copy->marker.sequence)
        log_copy->marked++;
}

/* Reads the records that begin at a place in [from, to). */
static void places_scan(struct scan *scan, uint64_t from, uint64_t to)
{
    const struct oracle_reading *reading = scan->reading;
    const uint32_t first = (uint32_t)(from >> 32);
    const uint32_t last = (uint32_t)((to - 1) >> 32);

    if (from >= to)
        return;
    if (first == last) { /* nearly always */
        segment_scan(scan, first, from & UINT32_MAX, ((to - 1) & UINT32_MAX) + 1);
    } else {
        if (reading->echo != NULL)
            reading->echo->whole = false; /* the other copy may have other segments in between */
        for (uint32_t i = 0; i < reading->count; i++)
            oracle_copy_segments(scan->oracles, reading->node->id, reading->first + i,
                                 reading->images);
        uint32_t number = segment_next(reading, first);
        while (number != 0 && number <= last && !scan->oracles->stopped) {
            segment_scan(scan, number, number == first ? from & UINT32_MAX : 0,
                         number == last ? ((to - 1) & UINT32_MAX) + 1 : UINT64_MAX);
            number = segment_next(reading, number + 1);
        }
    }
    marked_advance(scan->log_copy);
}

/* ---- Decoding -------------------------------------------------------------------------------- */

static struct scan scan_of(const struct oracle_reading *reading)
{
    return (struct scan){
        .reading = reading,
        .oracles = reading->oracles,
        .log_copy = reading->into,
        .foundation = &reading->node->image.snapshot.at,
    };
}

static void copy_clear(struct scan *scan)
{
    const struct oracle_table slots = scan->log_copy->log.slots;

    *scan->log_copy = (struct oracle_copy){.log = {.slots = slots}};
    log_restart(scan, scan->foundation);
}

/* Gives each cut the lowest sequence number of itself and all later cuts. */
static void cuts_prepare(struct oracle_scratch *scratch)
{
    for (uint32_t i = scratch->cut_count; i > 1; i--) {
        struct oracle_cut *cut = &scratch->cuts[i - 2];
        cut->sequence = octo_min_u64(cut->sequence, cut[1].sequence);
    }
}

void oracle_copy_whole(const struct oracle_reading *reading)
{
    struct scan scan = scan_of(reading);

    scan.oracles->scratch.cut_count = 0;
    copy_clear(&scan);
    places_scan(&scan, 0, reading->end);
    if (!scan.contradicted || scan.oracles->stopped)
        return;
    cuts_prepare(&scan.oracles->scratch);
    scan.cuts_known = true;
    copy_clear(&scan);
    places_scan(&scan, 0, reading->end);
}

bool oracle_copy_more(const struct oracle_reading *reading)
{
    struct scan scan = scan_of(reading);
    struct oracle_copy *log_copy = scan.log_copy;
    const uint32_t count = log_copy->dirty_count;

    octo_assert(count == 0 || log_copy->dirty[0].low >= log_copy->resume);
    log_copy->dirty_count = 0;
    scan.oracles->scratch.cut_count = 0;
    for (uint32_t i = 0; i < count; i++) {
        /* A newly completed record may begin before the dirty span, but in the same segment. */
        const struct oracle_span *span = &log_copy->dirty[i];
        const uint64_t segment = span->low >> 32 << 32;
        places_scan(&scan, octo_max_u64(segment, log_copy->resume), span->high);
    }
    return !scan.contradicted;
}

OCTO_FLAT bool oracle_copy_echo(const struct oracle_reading *reading,
                                const struct oracle_echo *echo)
{
    struct scan scan = scan_of(reading);

    octo_assert(echo->whole);
    scan.log_copy->dirty_count = 0;
    scan.oracles->scratch.cut_count = 0;
    for (uint32_t i = 0; i < echo->count && !scan.oracles->stopped; i++)
        record_found(&scan, &echo->records[i]);
    marked_advance(scan.log_copy);
    return !scan.contradicted;
}
