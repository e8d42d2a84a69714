/* Findings, tables and final reads for the checkers of sets, logs, queues, locks and banks. */
#include "oracle/history/checker.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

bool octo_checker_begin(struct checker *checker, const struct octo_ops *history,
                        struct octo_arena scratch, struct octo_ops_finding *finding)
{
    *checker = (struct checker){history->ops, history->count, scratch, finding, NULL};
    *finding = (struct octo_ops_finding){.verdict = OCTO_OPS_VALID};
    checker->citations =
        octo_checker_alloc(checker, CHECKER_CITATIONS_MAX, sizeof *checker->citations);
    finding->citations = checker->citations;
    return checker->citations != NULL;
}

void *octo_checker_alloc(struct checker *checker, size_t count, size_t item_bytes)
{
    void *const items = octo_arena_alloc(&checker->scratch, count * item_bytes);

    if (items != NULL)
        return memset(items, 0, count * item_bytes);
    (void)octo_checker_report(checker, NULL, "the checker ran out of memory");
    return NULL;
}

void octo_checker_cite(struct checker *checker, uint32_t op, const char *format, ...)
{
    va_list list;

    if (op == OCTO_OP_NEVER)
        return;
    octo_assert(op < checker->count);
    octo_assert(checker->finding->citation_count < CHECKER_CITATIONS_MAX);
    struct octo_citation *const citation = &checker->citations[checker->finding->citation_count++];
    citation->op = op;
    va_start(list, format);
    (void)vsnprintf(citation->text, sizeof citation->text, format, list);
    va_end(list);
}

bool octo_checker_report(struct checker *checker, const char *anomaly, const char *format, ...)
{
    va_list list;

    checker->finding->verdict = anomaly != NULL ? OCTO_OPS_VIOLATED : OCTO_OPS_UNDECIDED;
    checker->finding->anomaly = anomaly;
    va_start(list, format);
    (void)vsnprintf(checker->finding->why, sizeof checker->finding->why, format, list);
    va_end(list);
    return false;
}

void octo_checker_count_evidence(struct checker *checker)
{
    checker->finding->checked = 0;
    for (uint32_t i = 0; i < checker->count; i++)
        checker->finding->checked += checker->ops[i].outcome == OCTO_OP_OK;
}

/* ---- Numbering ------------------------------------------------------------------------------- */

bool octo_numbering_init(struct checker *checker, struct numbering *numbering, size_t capacity)
{
    size_t slots = 2;

    while (slots < 2 * capacity)
        slots *= 2;
    *numbering = (struct numbering){.mask = slots - 1};
    numbering->slots = octo_checker_alloc(checker, slots, sizeof *numbering->slots);
    return numbering->slots != NULL;
}

static struct numbering_slot *slot_of(const struct numbering *numbering, int64_t value)
{
    size_t at = (size_t)octo_mix((uint64_t)value) & numbering->mask;

    while (numbering->slots[at].number != 0 && numbering->slots[at].value != value)
        at = (at + 1) & numbering->mask;
    return &numbering->slots[at];
}

uint32_t octo_numbering_add(struct numbering *numbering, int64_t value)
{
    struct numbering_slot *const slot = slot_of(numbering, value);

    if (slot->number == 0)
        *slot = (struct numbering_slot){value, ++numbering->count};
    octo_assert(numbering->count <= numbering->mask);
    return slot->number - 1;
}

uint32_t octo_numbering_find(const struct numbering *numbering, int64_t value)
{
    const uint32_t number = slot_of(numbering, value)->number;

    return number == 0 ? OCTO_OP_NEVER : number - 1;
}

/* ---- Timelines ------------------------------------------------------------------------------- */

bool octo_timeline_init(struct checker *checker, struct timeline *timeline)
{
    timeline->count = 0;
    timeline->entries = octo_checker_alloc(checker, checker->count, sizeof *timeline->entries);
    return timeline->entries != NULL;
}

static int by_position(const void *a, const void *b)
{
    const struct timeline_entry *one = a, *other = b;

    if (one->at != other->at)
        return one->at < other->at ? -1 : 1;
    return (one->op > other->op) - (one->op < other->op);
}

/* Each entry takes the highest value up to its position. */
void octo_timeline_seal(struct timeline *timeline)
{
    struct timeline_entry *const entries = timeline->entries;

    qsort(entries, timeline->count, sizeof *entries, by_position);
    for (uint32_t i = 1; i < timeline->count; i++) {
        if (entries[i].value > entries[i - 1].value)
            continue;
        entries[i].op = entries[i - 1].op;
        entries[i].value = entries[i - 1].value;
    }
}

uint32_t octo_timeline_count(const struct timeline *timeline, uint32_t before)
{
    uint32_t low = 0, high = timeline->count;

    while (low < high) {
        const uint32_t middle = low + (high - low) / 2;
        if (timeline->entries[middle].at < before)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

struct timeline_entry octo_timeline_highest(const struct timeline *timeline, uint32_t before)
{
    const uint32_t count = octo_timeline_count(timeline, before);

    return count == 0 ? (struct timeline_entry){0, OCTO_OP_NEVER, OCTO_OP_NIL}
                      : timeline->entries[count - 1];
}

/* ---- Elements -------------------------------------------------------------------------------- */

bool octo_elements_collect(struct checker *checker, struct elements *elements,
                           enum octo_op_function function)
{
    elements->items = octo_checker_alloc(checker, checker->count, sizeof *elements->items);
    if (elements->items == NULL ||
        !octo_numbering_init(checker, &elements->numbering, checker->count))
        return false;
    for (uint32_t i = 0; i < checker->count; i++) {
        const struct octo_op *const op = &checker->ops[i];
        const uint32_t known = elements->numbering.count;
        if (op->function != function)
            continue;
        const uint32_t number = octo_numbering_add(&elements->numbering, op->value);
        struct element *const element = &elements->items[number];
        if (number == known)
            *element =
                (struct element){op->value, 0, OCTO_OP_NEVER, OCTO_OP_NEVER, OCTO_OP_NEVER, false};
        element->may_be_lost |= op->may_be_lost;
        if (op->outcome == OCTO_OP_FAIL)
            element->failed = i;
        else if (element->attempts++ == 0)
            element->first = i;
        if (op->outcome == OCTO_OP_OK &&
            (element->acknowledged == OCTO_OP_NEVER ||
             op->completed < checker->ops[element->acknowledged].completed))
            element->acknowledged = i;
    }
    return true;
}

bool octo_elements_observe(struct checker *checker, const struct elements *elements, uint32_t read,
                           int64_t value, uint32_t *number)
{
    static const struct element unknown = {.first = OCTO_OP_NEVER, .failed = OCTO_OP_NEVER};

    *number = octo_numbering_find(&elements->numbering, value);
    const struct element *const element =
        *number == OCTO_OP_NEVER ? &unknown : &elements->items[*number];
    if (element->attempts > 0 &&
        checker->ops[element->first].invoked < checker->ops[read].completed)
        return true;
    octo_checker_cite(checker, element->failed, "fails, so it had no effect");
    octo_checker_cite(checker, read, "returns %" PRId64, value);
    octo_checker_cite(checker, element->first, "begins after that");
    if (element->failed != OCTO_OP_NEVER)
        return octo_checker_report(checker, elements->aborted,
                                   "%" PRId64 " was returned, although its write failed", value);
    return octo_checker_report(checker, elements->unwritten,
                               "%" PRId64 " was returned, but nobody had %s it", value,
                               elements->participle);
}

/* ---- Final reads ----------------------------------------------------------------------------- */

bool octo_checker_last_read(struct checker *checker, enum octo_op_function function,
                            struct last_read *last)
{
    bool marked = false, retried = false;

    *last = (struct last_read){OCTO_OP_NEVER, false};
    for (uint32_t i = 0; i < checker->count; i++) {
        const struct octo_op *const op = &checker->ops[i];
        if (op->function != function)
            continue;
        marked = marked || op->final;
        if (op->outcome == OCTO_OP_OK && (op->final || !last->final)) {
            *last = (struct last_read){i, op->final};
            retried = false;
        } else if (last->op != OCTO_OP_NEVER && op->outcome != OCTO_OP_OK &&
                   (op->outcome == OCTO_OP_FAIL || function == OCTO_OP_READ)) {
            retried = retried || op->invoked > checker->ops[last->op].completed;
        }
    }
    if (last->op == OCTO_OP_NEVER)
        return octo_checker_report(checker, NULL, "no %s succeeded, so a loss would go unnoticed",
                                   function == OCTO_OP_READ   ? "read"
                                   : function == OCTO_OP_POLL ? "poll"
                                                              : "dequeue");
    const struct octo_op *const op = &checker->ops[last->op];
    const bool at_end = function == OCTO_OP_READ ||
                        (function == OCTO_OP_POLL ? op->count == 0 : op->result == OCTO_OP_NIL);
    last->final = last->final || (!marked && !retried && at_end);
    return true;
}
