/* A queue whose order is not checked: what comes out went in, and what went in comes out. An
 * element that is abandoned stays in the queue. */
#include "oracle/history/checker.h"

#include <stdio.h>

struct item {
    uint32_t owed; /* enqueues that were acknowledged before the last dequeue began */
    uint32_t dequeues;
    uint32_t undone; /* So many of those may be lost, which puts the element back. */
    uint32_t last_dequeue;
    uint32_t last_end; /* the dequeue that completes last */
    bool abandoned;
};

struct queue {
    struct checker checker;
    struct elements elements;
    struct item *items;
};

static bool dequeue_check(struct queue *queue, uint32_t op, bool duplicates)
{
    struct checker *const checker = &queue->checker;
    const int64_t value = checker->ops[op].result;
    uint32_t number;

    if (!octo_elements_observe(checker, &queue->elements, op, value, &number))
        return false;
    const struct element *const element = &queue->elements.items[number];
    struct item *const item = &queue->items[number];
    if (item->dequeues++ < element->attempts + item->undone || duplicates) {
        item->undone += checker->ops[op].may_be_lost;
        item->last_dequeue = op;
        if (item->dequeues == 1 ||
            checker->ops[op].completed > checker->ops[item->last_end].completed)
            item->last_end = op;
        return true;
    }
    octo_checker_cite(checker, element->first, "enqueues %" PRId64, value);
    octo_checker_cite(checker, item->last_dequeue, "returns %" PRId64, value);
    octo_checker_cite(checker, op, "returns %" PRId64 " again", value);
    return octo_checker_report(checker, "duplicated",
                               "%" PRId64 " was dequeued more often than it was enqueued", value);
}

static bool delivers(const struct octo_op *op, enum octo_op_function function)
{
    return op_succeeded(op, function) && op->result != OCTO_OP_NIL;
}

/* This follows the checks of all dequeues. */
static bool abandon_check(struct queue *queue, uint32_t op, bool duplicates)
{
    struct checker *const checker = &queue->checker;
    const int64_t value = checker->ops[op].result;
    uint32_t number;

    if (!octo_elements_observe(checker, &queue->elements, op, value, &number))
        return false;
    const struct element *const element = &queue->elements.items[number];
    const struct item *const item = &queue->items[number];
    const bool returns =
        item->dequeues > 0 && checker->ops[item->last_end].completed > checker->ops[op].invoked;
    checker->finding->redelivered += returns;
    if (returns || item->dequeues < element->attempts + item->undone || duplicates)
        return true;
    octo_checker_cite(checker, element->first, "enqueues %" PRId64, value);
    octo_checker_cite(checker, item->last_end, "returns %" PRId64, value);
    octo_checker_cite(checker, op, "receives %" PRId64 " again", value);
    return octo_checker_report(checker, "duplicated",
                               "%" PRId64 " was delivered after it had been dequeued", value);
}

/* Marks and counts the elements that were abandoned before the last dequeue began, and never
 * dequeued. `first` gets the first such operation. A broker may deliver an element before it has
 * stored it, so only the acknowledgement of an enqueue is a promise. */
static uint32_t abandoned_mark(struct queue *queue, struct last_read last, uint32_t *first)
{
    const struct checker *const checker = &queue->checker;
    uint32_t count = 0;

    for (uint32_t i = 0; i < checker->count; i++) {
        const struct octo_op *const op = &checker->ops[i];
        if (!delivers(op, OCTO_OP_ABANDON) || op->completed > checker->ops[last.op].invoked)
            continue;
        const uint32_t number = octo_numbering_find(&queue->elements.numbering, op->result);
        struct item *const item = &queue->items[number];
        if (item->dequeues > 0 || item->abandoned || queue->elements.items[number].may_be_lost ||
            queue->elements.items[number].acknowledged == OCTO_OP_NEVER)
            continue;
        item->abandoned = true;
        if (count++ == 0)
            *first = i;
    }
    return count;
}

/* `op` is the enqueue or the abandon that makes an element due. Returns that element. */
static int64_t missing_cite(struct queue *queue, uint32_t op)
{
    struct checker *const checker = &queue->checker;

    if (checker->ops[op].function == OCTO_OP_ENQUEUE) {
        octo_checker_cite(checker, op, "acknowledges %" PRId64, checker->ops[op].value);
        return checker->ops[op].value;
    }
    const int64_t value = checker->ops[op].result;
    const uint32_t number = octo_numbering_find(&queue->elements.numbering, value);
    octo_checker_cite(checker, queue->elements.items[number].first, "enqueues %" PRId64, value);
    octo_checker_cite(checker, op, "receives %" PRId64 ", and does not acknowledge it", value);
    return value;
}

static void losses_check(struct queue *queue, struct last_read last)
{
    struct checker *const checker = &queue->checker;
    uint32_t owed = 0, missing = 0, excused = 0;
    uint32_t first = OCTO_OP_NEVER, drain = OCTO_OP_NEVER, abandon = OCTO_OP_NEVER;
    const uint32_t abandoned = abandoned_mark(queue, last, &abandon);

    for (uint32_t i = 0; i < checker->count; i++) {
        const struct octo_op *const op = &checker->ops[i];
        if (op->function == OCTO_OP_DEQUEUE && op->outcome == OCTO_OP_INFO && !op->undelivered) {
            excused++;
            drain = op->drains ? i : drain;
        }
        if (!op_succeeded(op, OCTO_OP_ENQUEUE) || op->may_be_lost ||
            op->completed > checker->ops[last.op].invoked)
            continue;
        struct item *const item =
            &queue->items[octo_numbering_find(&queue->elements.numbering, op->value)];
        owed++;
        if (++item->owed > item->dequeues + item->abandoned && missing++ == 0)
            first = i;
    }
    if (owed > 0)
        octo_checker_count_evidence(checker);
    const bool lost = missing > excused;
    missing += abandoned;
    if (missing <= excused) {
        checker->finding->excused = missing;
        return;
    }
    const int64_t value = missing_cite(queue, lost ? first : abandon);
    octo_checker_cite(checker, drain, "may have removed any number of elements");
    octo_checker_cite(checker, last.op, "is the %s dequeue, and %" PRId64 " is still missing",
                      last.final ? "final" : "last successful", value);
    char excuse[64] = "";
    if (excused > 0)
        (void)snprintf(excuse, sizeof excuse, ", %u excused by indeterminate dequeues", excused);
    if (!last.final || drain != OCTO_OP_NEVER)
        (void)octo_checker_report(checker, NULL, "%" PRId64 " was never dequeued, but %s", value,
                                  last.final ? "the outcome of a drain is indeterminate"
                                             : "the queue was not drained");
    else if (!lost)
        (void)octo_checker_report(checker, "not-redelivered",
                                  "%" PRId64 " was abandoned, and never dequeued (%u missing%s)",
                                  value, missing, excuse);
    else {
        checker->finding->missing = (uint64_t)value + 1;
        (void)octo_checker_report(checker, "lost",
                                  "%" PRId64 " was acknowledged, but never dequeued (%u of %u "
                                  "elements missing%s)",
                                  value, missing, owed, excuse);
    }
}

void octo_check_queue(const struct octo_ops *history, const struct octo_ops_options *options,
                      struct octo_arena scratch, struct octo_ops_finding *finding)
{
    struct queue queue = {.elements = {.participle = "enqueued",
                                       .unwritten = "never-enqueued",
                                       .aborted = "never-enqueued"}};
    struct checker *const checker = &queue.checker;
    struct last_read last;
    bool delivered = false;

    if (!octo_checker_begin(checker, history, scratch, finding) ||
        !octo_checker_last_read(checker, OCTO_OP_DEQUEUE, &last) ||
        !octo_elements_collect(checker, &queue.elements, OCTO_OP_ENQUEUE))
        return;
    queue.items = octo_checker_alloc(checker, history->count, sizeof *queue.items);
    if (queue.items == NULL)
        return;
    for (uint32_t i = 0; i < history->count; i++) {
        if (!delivers(&history->ops[i], OCTO_OP_DEQUEUE))
            continue;
        if (!dequeue_check(&queue, i, options->duplicates))
            return;
        delivered = true;
    }
    for (uint32_t i = 0; i < history->count; i++) {
        if (delivers(&history->ops[i], OCTO_OP_ABANDON) &&
            !abandon_check(&queue, i, options->duplicates))
            return;
    }
    if (delivered)
        octo_checker_count_evidence(checker);
    losses_check(&queue, last);
}
