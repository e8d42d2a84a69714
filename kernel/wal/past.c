/* Reads entries that were dropped from memory back from the segments, for a lagging follower.
 *
 * These entries lie between `after` and log.base. They are committed, so a term and an index
 * identify each one: segments may hold abandoned, replaced and duplicate records, but all those
 * with an index and its committed term are the same entry. Memory keeps the terms as runs, a few
 * words for thousands of entries. Each record has its predecessor's chain, which proves that no
 * entry is missing.
 *
 * Reading starts at the first entry's segment and proceeds a window at a time, reusing the boot's
 * buffers and readers. An entry that one log copy lacks is sought in the other. If both lack it,
 * the retention ends, and the follower needs a snapshot. */
#include "kernel/wal/wal_state.h"

#define IDLE_TIMES 4u /* retention ends after this many idle election timeouts */
#define TURN_PARTS 4u /* A reader makes way for another after this part of an election timeout. */

/* ---- What is kept ---------------------------------------------------------------------------- */

void octo_wal_retain(struct octo_wal *wal, octo_index after, octo_time_ns now)
{
    const struct octo_log *log = &wal->log;
    struct wal_past *past = &wal->past;

    octo_assert(wal->stage == OCTO_WAL_READY);
    octo_assert(octo_log_has(log, after));
    if (past->kept)
        return;
    *past = (struct wal_past){
        .kept = true,
        .after = octo_log_position(log, after),
        .first = wal->flush.submitted + 1,
        .known = after,
        .used_at = now,
    };
    if (after < log->last && octo_log_sequence(log, after + 1) != 0)
        past->first = octo_log_sequence(log, after + 1);
    past->kept = past->first > wal->segments.reclaimed; /* Memory may outlast the segments. */
}

bool octo_wal_retains(const struct octo_wal *wal)
{
    return wal->past.kept && !wal->past.over;
}

void octo_wal_past_touch(struct octo_wal *wal, octo_time_ns now)
{
    wal->past.used_at = now;
}

void octo_wal_past_need(struct octo_wal *wal, octo_time_ns now)
{
    wal->past.needed_at = now;
}

void octo_wal_past_note(struct octo_wal *wal, octo_index index)
{
    const struct octo_log *log = &wal->log;
    struct wal_past *past = &wal->past;

    if (!octo_wal_retains(wal))
        return;
    while (past->known < index) {
        const octo_term term = octo_log_term(log, past->known + 1);
        if (past->run_count == 0 || past->runs[past->run_count - 1].term != term) {
            if (past->run_count == WAL_RUNS_MAX) {
                past->over = true;
                return;
            }
            past->runs[past->run_count++] =
                (struct wal_run){.first = past->known + 1, .term = term};
        }
        octo_index low = past->known + 1; /* the last one of this term */
        octo_index high = index;
        while (low < high) {
            const octo_index middle = high - (high - low) / 2;
            if (octo_log_term(log, middle) == term)
                low = middle;
            else
                high = middle - 1;
        }
        past->known = low;
    }
}

bool octo_wal_past_has(const struct octo_wal *wal, octo_index index)
{
    return octo_wal_retains(wal) && index > wal->past.after.index && index <= wal->past.known;
}

octo_term octo_wal_past_term(const struct octo_wal *wal, octo_index index)
{
    const struct wal_past *past = &wal->past;
    uint32_t at = past->run_count;

    octo_assert(index >= past->after.index && index <= past->known);
    if (index == past->after.index)
        return past->after.term;
    while (at > 1 && past->runs[at - 1].first > index)
        at--;
    octo_assert(at > 0);
    return past->runs[at - 1].term;
}

/* ---- Reading --------------------------------------------------------------------------------- */

static bool reading(const struct octo_wal *wal)
{
    return wal->readers[WAL_MAIN].active || wal->readers[WAL_RECOVERY].active;
}

/* Returns the first live segment with at least this number, or NULL. */
static const struct wal_segment *segment_from(const struct octo_wal *wal, uint32_t number)
{
    for (uint32_t i = 0; i < wal->segments.live; i++)
        if (wal->segments.items[i].number >= number)
            return &wal->segments.items[i];
    return NULL;
}

/* Returns where the search for the first retained entry starts. */
static struct wal_place beginning(const struct octo_wal *wal)
{
    uint32_t i = 0;

    while (i + 1 < wal->segments.live && wal->segments.items[i].sequence < wal->past.first)
        i++;
    return (struct wal_place){
        .next = wal->past.after.index + 1,
        .chain = wal->past.after.chain,
        .segment = wal->segments.items[i].number,
    };
}

static void window_read(struct octo_wal *wal)
{
    struct wal_past *past = &wal->past;

    past->window_segment = past->now.segment;
    past->window_base = wal_sector_start(wal, past->now.at);
    past->window_known = past->known; /* these entries are durable, so the read sees them */
    octo_wal_reader_start(&wal->readers[past->log_copy],
                          wal_copy_file(past->log_copy, past->window_segment), past->window_base,
                          wal->scan.buffers[past->log_copy], wal->config.read_bytes);
}

/* Whether the window would contain the next entry, if that were at the cursor. */
static bool window_shows(const struct octo_wal *wal)
{
    const struct wal_past *past = &wal->past;

    return past->window_segment == past->now.segment && past->now.at >= past->window_base &&
           past->now.at < past->window_base + wal->config.read_bytes &&
           past->now.next <= past->window_known;
}

enum found {
    FOUND_WINDOW_OVER = 0, /* another window must be read */
    FOUND_RECORD = 1,      /* the next entry's record is at the cursor */
    FOUND_NOTHING = 2,     /* no segment has it */
};

/* Advances the cursor to the next entry's record. */
static enum found find(struct octo_wal *wal, struct octo_record *record)
{
    struct wal_past *past = &wal->past;
    struct wal_place *now = &past->now;
    const struct wal_reader *reader = &wal->readers[past->log_copy];
    const octo_term term = octo_wal_past_term(wal, now->next);

    for (;;) {
        const struct wal_segment *segment = segment_from(wal, now->segment);
        if (segment != NULL && segment->number == now->segment && now->at >= segment->bytes)
            segment = segment_from(wal, now->segment + 1);
        if (segment == NULL)
            return FOUND_NOTHING;
        if (segment->number != now->segment) {
            now->segment = segment->number;
            now->at = 0;
        }
        if (!window_shows(wal))
            return FOUND_WINDOW_OVER;
        const uint64_t in = now->at - past->window_base;
        if (in >= reader->have) { /* the file ends */
            now->at = segment->bytes;
            continue;
        }
        uint64_t needed = 0;
        const uint64_t place = octo_segment_place(now->segment, now->at);
        const enum octo_err err = octo_record_parse(reader->buffer + in, reader->have - in,
                                                    wal_record_seed(wal, place), record, &needed);
        if (err == OCTO_ERR_TRUNCATED && in >= wal->config.sector_bytes)
            return FOUND_WINDOW_OVER;
        if (err != OCTO_ERR_OK) {
            now->at = wal_grain_end(wal, now->at);
            continue;
        }
        if (record->type == OCTO_RECORD_ENTRY && record->index == now->next &&
            record->term == term && record->chain == now->chain)
            return FOUND_RECORD;
        now->at += octo_record_length(record);
    }
}

/* Restarts the search for the next entry at `place`. */
static void place_set(struct wal_past *past, struct wal_place place)
{
    past->now = past->sought = place;
    past->missed = false;
}

static void place_next(struct wal_past *past, const struct octo_record *record)
{
    const struct octo_entry entry = octo_record_entry(record);

    place_set(past, (struct wal_place){
                        .next = past->now.next + 1,
                        .chain = octo_entry_chain(past->now.chain, &entry),
                        .segment = past->now.segment,
                        .at = past->now.at + octo_record_length(record),
                    });
}

bool octo_wal_past_entry(struct octo_wal *wal, octo_index index, struct octo_entry *entry)
{
    struct wal_past *past = &wal->past;
    struct octo_record record;

    while (octo_wal_past_has(wal, index) && !reading(wal)) {
        octo_assert(past->now.next != 0);
        octo_assert(past->now.next <= index);
        switch (find(wal, &record)) {
        case FOUND_RECORD:
            past->rescued = past->rescued || past->missed;
            past->missed = false;
            if (past->now.next == index) {
                *entry = octo_record_entry(&record);
                return true;
            }
            place_next(past, &record);
            break;
        case FOUND_WINDOW_OVER:
            window_read(wal);
            break;
        case FOUND_NOTHING: /* the other log copy may have it, at the same offset */
            past->over = past->lost = past->missed;
            past->missed = true;
            past->log_copy ^= 1u;
            past->now = past->sought;
            past->window_segment = 0;
            break;
        }
    }
    return false;
}

/* Returns when another reader may take over. A time slice counts from its first entry, so that
 * every reader advances however slow the disk is. The first waiter goes first, unless it stops
 * asking. */
static octo_time_ns turn_end(const struct octo_wal *wal, bool first)
{
    const struct wal_past *past = &wal->past;
    const octo_time_ns timeout = wal->config.election_timeout_ns;

    if (past->waiter == 0 || past->served_at == 0)
        return past->used_at + timeout;
    return octo_min_u64(past->used_at + timeout,
                        past->served_at + (first ? 1 : 2) * timeout / TURN_PARTS);
}

/* A reader resumes where it stopped, and does not search all segments again in each time slice. */
static void turn_pass(struct wal_past *past, octo_node_id reader)
{
    const struct wal_place parked = past->parked[octo_slot(reader) - 1];

    past->parked[octo_slot(past->reader) - 1] = past->from;
    past->served_at = 0;
    past->waiter = 0;
    if (parked.next == 0)
        return;
    past->from = past->later = parked;
    place_set(past, parked);
}

bool octo_wal_past_seek(struct octo_wal *wal, octo_node_id reader, octo_index index,
                        octo_index settled, octo_time_ns now)
{
    struct wal_past *past = &wal->past;
    struct octo_entry entry;

    octo_assert(octo_wal_past_has(wal, index));
    if (past->reader != reader && past->reader != 0) {
        if (past->waiter == 0)
            past->waiter = reader;
        if (now < turn_end(wal, reader == past->waiter))
            return false;
        turn_pass(past, reader);
    }
    past->reader = reader;
    past->used_at = now;
    if (reading(wal))
        return false;
    if (index < past->now.next || past->now.next == 0)
        place_set(past,
                  past->from.next != 0 && index >= past->from.next ? past->from : beginning(wal));
    if (!octo_wal_past_entry(wal, index, &entry))
        return false;
    if (past->served_at == 0)
        past->served_at = now;
    if (past->from.next == 0 || past->from.next > index)
        past->from = past->later = past->now;
    if (past->later.next <= settled) {
        past->from = past->later;
        past->later = past->now;
    }
    octo_assert(past->later.next > settled || past->later.next == index); /* It keeps up. */
    return true;
}

/* Whether the retention must end, because it is unused or log space is running out. */
static bool ends(const struct octo_wal *wal, octo_time_ns now)
{
    return wal->past.over || wal->segments.no_space ||
           2 * wal->segments.live > wal->config.segments_max ||
           now - octo_max_u64(wal->past.used_at, wal->past.needed_at) >
               IDLE_TIMES * wal->config.election_timeout_ns;
}

bool octo_wal_past_drive(struct octo_wal *wal, struct octo_step *step)
{
    struct wal_past *past = &wal->past;

    if (!past->kept)
        return false;
    if (past->rescued)
        octo_step_probe(step, OCTO_MARK_READ_BACK_OTHER_COPY);
    if (past->lost)
        octo_step_probe(step, OCTO_MARK_READ_BACK_FAILED);
    past->rescued = past->lost = false;
    past->over = ends(wal, step->now);
    /* The first waiter's time comes first, and then that of the others. */
    const octo_time_ns next_reader_at = turn_end(wal, step->now < turn_end(wal, true));
    if (past->reader != 0 && step->now < next_reader_at)
        octo_step_deadline(step, next_reader_at);
    for (uint32_t log_copy = 0; log_copy < WAL_COPIES; log_copy++)
        octo_wal_reader_drive(step, &wal->readers[log_copy]);
    if (!past->over || reading(wal)) /* no segment is reclaimed during a read */
        return false;
    past->kept = false;
    return true;
}
