/* A queue whose order is not checked: what comes out went in, and what went in comes out. */
#include "oracle/history/checker.h"

struct item {
    uint32_t owed; /* enqueues that were acknowledged before the last dequeue began */
    uint32_t dequeues;
    uint32_t last_dequeue;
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
    if (item->dequeues++ < element->attempts || duplicates) {
        item->last_dequeue = op;
        return true;
    }
    octo_checker_cite(checker, element->first, "enqueues %" PRId64, value);
    octo_checker_cite(checker, item->last_dequeue, "returns %" PRId64, value);
    octo_checker_cite(checker, op, "returns %" PRId64 " again", value);
    return octo_checker_report(checker, "duplicated",
                               "%" PRId64 " was dequeued more often than it was enqueued", value);
}

static void losses_check(struct queue *queue, struct last_read last)
{
    struct checker *const checker = &queue->checker;
    uint32_t owed = 0, missing = 0, excused = 0;
    uint32_t first = OCTO_OP_NEVER, drain = OCTO_OP_NEVER;

    for (uint32_t i = 0; i < checker->count; i++) {
        const struct octo_op *const op = &checker->ops[i];
        if (op->function == OCTO_OP_DEQUEUE && op->outcome == OCTO_OP_INFO && !op->undelivered) {
            excused++;
            drain = op->drains ? i : drain;
        }
        if (!op_succeeded(op, OCTO_OP_ENQUEUE) || op->completed > checker->ops[last.op].invoked)
            continue;
        struct item *const item =
            &queue->items[octo_numbering_find(&queue->elements.numbering, op->value)];
        owed++;
        if (++item->owed > item->dequeues && missing++ == 0)
            first = i;
    }
    if (owed > 0)
        octo_checker_count_evidence(checker);
    if (missing <= excused) {
        checker->finding->excused = missing;
        return;
    }
    const int64_t value = checker->ops[first].value;
    octo_checker_cite(checker, first, "acknowledges %" PRId64, value);
    octo_checker_cite(checker, drain, "may have removed any number of elements");
    octo_checker_cite(checker, last.op, "is the %s dequeue",
                      last.final ? "final" : "last successful");
    if (!last.final || drain != OCTO_OP_NEVER)
        (void)octo_checker_report(checker, NULL, "%" PRId64 " was never dequeued, but %s", value,
                                  last.final ? "the outcome of a drain is indeterminate"
                                             : "the queue was not drained");
    else
        (void)octo_checker_report(checker, "lost",
                                  "%" PRId64 " was acknowledged, but never dequeued (%u of %u "
                                  "elements missing, %u excused by indeterminate dequeues)",
                                  value, missing, owed, excused);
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
        if (!op_succeeded(&history->ops[i], OCTO_OP_DEQUEUE) ||
            history->ops[i].result == OCTO_OP_NIL)
            continue;
        if (!dequeue_check(&queue, i, options->duplicates))
            return;
        delivered = true;
    }
    if (delivered)
        octo_checker_count_evidence(checker);
    losses_check(&queue, last);
}
