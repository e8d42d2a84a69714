/* A log. Acknowledgements and polls together say which value is at which offset. Each poll must
 * then be a run of consecutive records, and a final poll must reach the acknowledged end.
 * A value that may be lost makes no record, because another one may get its offset. */
#include "oracle/history/checker.h"

#include <stdlib.h>

struct record {
    int64_t offset, value;
    uint32_t source;       /* the first operation that shows it */
    uint32_t acknowledged; /* its send, or OCTO_OP_NEVER if only polls show it */
    uint32_t last_poll;    /* the last poll to be invoked that has it, or OCTO_OP_NEVER */
};

/* The records that have one value. */
struct copies {
    uint32_t count;
    uint32_t last;
};

struct log {
    struct checker checker;
    struct elements elements;
    struct copies *copies;    /* by element */
    struct numbering offsets; /* gives the index of a record until they are sorted */
    struct record *records;
    struct timeline acknowledged; /* the offsets of sends */
    struct timeline known;        /* those, and the highest offset of each poll */
    int64_t first;                /* Records before this offset may have been compacted. */
    bool duplicates;
};

static int64_t offset_at(const struct octo_op *poll, uint32_t index)
{
    return poll->list[2 * (size_t)index];
}

static bool may_be_lost(const struct log *log, int64_t value)
{
    const uint32_t number = octo_numbering_find(&log->elements.numbering, value);

    return number != OCTO_OP_NEVER && log->elements.items[number].may_be_lost;
}

static bool is_record(const struct log *log, const struct octo_op *poll, uint32_t index)
{
    return !may_be_lost(log, poll->list[2 * (size_t)index + 1]);
}

static bool acknowledges(const struct log *log, const struct octo_op *op)
{
    return op_succeeded(op, OCTO_OP_SEND) && !may_be_lost(log, op->value);
}

static int64_t highest_offset(const struct log *log, const struct octo_op *poll)
{
    int64_t highest = OCTO_OP_NIL;

    for (uint32_t i = 0; i < poll->count; i++) {
        if (offset_at(poll, i) > highest && is_record(log, poll, i))
            highest = offset_at(poll, i);
    }
    return highest;
}

static void record_cite(struct log *log, uint32_t op, int64_t offset, int64_t value)
{
    if (op != OCTO_OP_NEVER)
        octo_checker_cite(&log->checker, op, "%s %" PRId64 " at offset %" PRId64,
                          log->checker.ops[op].function == OCTO_OP_SEND ? "acknowledges"
                                                                        : "returns",
                          value, offset);
}

/* ---- Records --------------------------------------------------------------------------------- */

/* A send that begins after some offset was known gets a higher one. */
static bool order_check(struct log *log, const struct record *record, uint32_t send)
{
    struct checker *const checker = &log->checker;
    const struct timeline_entry earlier =
        octo_timeline_highest(&log->known, checker->ops[send].invoked);

    if (record->offset >= earlier.value)
        return true; /* If they are equal, two values share the offset. */
    octo_checker_cite(checker, earlier.op, "shows offset %" PRId64, earlier.value);
    if (send != record->source)
        octo_checker_cite(checker, send, "begins after that");
    record_cite(log, record->source, record->offset, record->value);
    return octo_checker_report(checker, "reordered",
                               "%" PRId64 " has offset %" PRId64 ", although offset %" PRId64
                               " was in use before it was sent",
                               record->value, record->offset, earlier.value);
}

static bool record_add(struct log *log, uint32_t index, struct record record)
{
    struct checker *const checker = &log->checker;
    uint32_t number;

    if (!octo_elements_observe(checker, &log->elements, record.source, record.value, &number))
        return false;
    const struct element *const element = &log->elements.items[number];
    struct copies *const copies = &log->copies[number];
    log->records[index] = record;
    if (copies->count++ < element->attempts || log->duplicates) {
        copies->last = index;
        return order_check(log, &record, element->first);
    }
    const struct record *const other = &log->records[copies->last];
    record_cite(log, other->source, other->offset, other->value);
    record_cite(log, record.source, record.offset, record.value);
    return octo_checker_report(checker, "duplicated",
                               "%" PRId64 " is both at offset %" PRId64 " and at offset %" PRId64,
                               record.value, other->offset, record.offset);
}

/* Returns the record that an operation shows, or NULL after a violation. */
static struct record *record_observe(struct log *log, uint32_t op, int64_t offset, int64_t value)
{
    const uint32_t known = log->offsets.count;
    const uint32_t index = octo_numbering_add(&log->offsets, offset);
    struct record *const record = &log->records[index];

    if (index == known &&
        !record_add(log, index, (struct record){offset, value, op, OCTO_OP_NEVER, OCTO_OP_NEVER}))
        return NULL;
    if (record->value == value)
        return record;
    record_cite(log, record->source, offset, record->value);
    record_cite(log, op, offset, value);
    (void)octo_checker_report(&log->checker, "two-values-at-one-offset",
                              "offset %" PRId64 " holds both %" PRId64 " and %" PRId64, offset,
                              record->value, value);
    return NULL;
}

static bool poll_observe(struct log *log, uint32_t number)
{
    struct checker *const checker = &log->checker;
    const struct octo_op *const poll = &checker->ops[number];
    int64_t reached = poll->value;

    for (uint32_t i = 0; i < poll->count; i++) {
        const int64_t offset = offset_at(poll, i), value = poll->list[2 * (size_t)i + 1];
        if (may_be_lost(log, value))
            continue;
        struct record *const record = record_observe(log, number, offset, value);
        if (record == NULL)
            return false;
        const bool again = record->last_poll == number;
        record->last_poll = number;
        if (again ? log->duplicates : offset >= reached) {
            reached = again ? reached : offset;
            continue;
        }
        record_cite(log, number, offset, value);
        if (again)
            return octo_checker_report(checker, "duplicated",
                                       "a poll returns offset %" PRId64 " twice", offset);
        return octo_checker_report(checker, "reordered",
                                   "a poll returns offset %" PRId64 " %s offset %" PRId64, offset,
                                   i == 0 ? "when asked for" : "after", reached);
    }
    return true;
}

static int by_offset(const void *a, const void *b)
{
    const struct record *one = a, *other = b;

    return (one->offset > other->offset) - (one->offset < other->offset);
}

static bool records_collect(struct log *log)
{
    const struct checker *const checker = &log->checker;

    for (uint32_t i = 0; i < checker->count; i++) {
        const struct octo_op *const op = &checker->ops[i];
        if (op_succeeded(op, OCTO_OP_POLL) && !poll_observe(log, i))
            return false;
        if (!acknowledges(log, op))
            continue;
        struct record *const record = record_observe(log, i, op->result, op->value);
        if (record == NULL)
            return false;
        record->acknowledged = i;
    }
    qsort(log->records, log->offsets.count, sizeof *log->records, by_offset);
    return true;
}

/* ---- Missing records ------------------------------------------------------------------------- */

/* The index of the first record at or after an offset. */
static uint32_t record_find(const struct log *log, int64_t offset)
{
    uint32_t low = 0, high = log->offsets.count;

    while (low < high) {
        const uint32_t middle = low + (high - low) / 2;
        if (log->records[middle].offset < offset)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

/* The first poll before `limit` that should have returned the record, after the last that did. */
static uint32_t first_without(const struct log *log, const struct record *record, uint32_t limit)
{
    const struct octo_op *const ops = log->checker.ops;

    for (uint32_t i = record->last_poll == OCTO_OP_NEVER ? 0 : record->last_poll + 1; i < limit;
         i++) {
        if (op_succeeded(&ops[i], OCTO_OP_POLL) && ops[i].value <= record->offset &&
            ops[i].invoked > ops[record->source].completed &&
            (ops[i].count == 0 || highest_offset(log, &ops[i]) > record->offset))
            return i;
    }
    return OCTO_OP_NEVER;
}

static bool missing_report(struct log *log, const struct record *record, uint32_t poll)
{
    struct checker *const checker = &log->checker;
    const bool passes = highest_offset(log, &checker->ops[poll]) > record->offset;
    const bool returns = record->last_poll != OCTO_OP_NEVER && record->last_poll > poll;
    const bool skipped = passes && (returns || record->offset < log->first);

    record_cite(log, record->acknowledged, record->offset, record->value);
    octo_checker_cite(checker, record->last_poll, "is the last poll that has offset %" PRId64,
                      record->offset);
    octo_checker_cite(checker, first_without(log, record, poll),
                      "is the first poll after that without it");
    octo_checker_cite(checker, poll, "%s offset %" PRId64,
                      passes ? "passes over" : "is a final poll, and ends before", record->offset);
    checker->finding->missing = (uint64_t)record->value + 1;
    return octo_checker_report(checker, skipped ? "skipped" : "lost",
                               "%" PRId64 " was %s at offset %" PRId64 ", but %s it", record->value,
                               record->acknowledged != OCTO_OP_NEVER ? "acknowledged" : "returned",
                               record->offset,
                               passes ? "a poll passes over" : "a final poll ends before");
}

static bool is_owed(const struct log *log, const struct record *record, const struct octo_op *poll)
{
    return record->offset >= log->first && record->acknowledged != OCTO_OP_NEVER &&
           log->checker.ops[record->acknowledged].completed < poll->invoked;
}

static bool poll_check(struct log *log, uint32_t number, bool final)
{
    const struct octo_op *const poll = &log->checker.ops[number];
    const uint32_t count = log->offsets.count;
    uint32_t next = record_find(log, poll->value);

    for (uint32_t i = 0; i < poll->count && next < count; i++) {
        if (!is_record(log, poll, i))
            continue;
        if (offset_at(poll, i) > log->records[next].offset)
            return missing_report(log, &log->records[next], number);
        next += offset_at(poll, i) == log->records[next].offset;
    }
    const int64_t end = octo_timeline_highest(&log->acknowledged, poll->invoked).value;
    if (!final || next == count || end < log->records[next].offset || end < log->first)
        return true;
    while (!is_owed(log, &log->records[next], poll)) {
        next++;
        octo_assert(next < count);
    }
    return missing_report(log, &log->records[next], number);
}

static void coverage_check(struct log *log, struct last_read last)
{
    for (uint32_t i = 0; i < log->offsets.count; i++) {
        const struct record *const record = &log->records[i];
        if (record->last_poll != OCTO_OP_NEVER || !is_owed(log, record, &log->checker.ops[last.op]))
            continue;
        record_cite(log, record->acknowledged, record->offset, record->value);
        octo_checker_cite(&log->checker, last.op, "is the last successful poll");
        (void)octo_checker_report(&log->checker, NULL,
                                  "no poll reached offset %" PRId64 ", so %" PRId64
                                  " may be lost; poll from the start until a poll is empty",
                                  record->offset, record->value);
        return;
    }
}

static bool log_init(struct log *log)
{
    struct checker *const checker = &log->checker;
    size_t shown = checker->count;

    if (!octo_timeline_init(checker, &log->acknowledged) ||
        !octo_timeline_init(checker, &log->known))
        return false;
    for (uint32_t i = 0; i < checker->count; i++) {
        const struct octo_op *const op = &checker->ops[i];
        if (acknowledges(log, op)) {
            timeline_add(&log->acknowledged, op->completed, i, op->result);
            timeline_add(&log->known, op->completed, i, op->result);
        } else if (op_succeeded(op, OCTO_OP_POLL)) {
            timeline_add(&log->known, op->completed, i, highest_offset(log, op));
            shown += op->count;
        } else if (op->function == OCTO_OP_POLL && op->result > log->first) {
            log->first = op->result;
        }
    }
    octo_timeline_seal(&log->acknowledged);
    octo_timeline_seal(&log->known);
    if (shown > checker->count)
        octo_checker_count_evidence(checker);
    /* Without duplicates, one record more than there are sends is a violation. */
    const size_t capacity = log->duplicates ? shown : checker->count + (size_t)1;
    log->copies = octo_checker_alloc(checker, checker->count, sizeof *log->copies);
    log->records = octo_checker_alloc(checker, capacity, sizeof *log->records);
    return log->copies != NULL && log->records != NULL &&
           octo_numbering_init(checker, &log->offsets, capacity);
}

void octo_check_log(const struct octo_ops *history, const struct octo_ops_options *options,
                    struct octo_arena scratch, struct octo_ops_finding *finding)
{
    struct log log = {.elements = {.participle = "sent",
                                   .unwritten = "never-sent",
                                   .aborted = "failed-but-present"},
                      .first = OCTO_OP_NIL,
                      .duplicates = options->duplicates};
    struct last_read last;

    if (!octo_checker_begin(&log.checker, history, scratch, finding) ||
        !octo_elements_collect(&log.checker, &log.elements, OCTO_OP_SEND) || !log_init(&log) ||
        !records_collect(&log) || !octo_checker_last_read(&log.checker, OCTO_OP_POLL, &last))
        return;
    /* The last poll that lacks a record tells whether it is lost, or was only skipped. */
    for (uint32_t i = history->count; i-- > 0;) {
        const struct octo_op *const op = &history->ops[i];
        if (op_succeeded(op, OCTO_OP_POLL) &&
            !poll_check(&log, i, op->final || (i == last.op && last.final)))
            return;
    }
    finding->excused = record_find(&log, log.first);
    coverage_check(&log, last);
}
