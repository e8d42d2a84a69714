/* The position of a node is an offset in a log, and otherwise an index into the elements. */
#include "sim/workload/generated/final_reads.h"

#include <stdlib.h>

#define KEYS_A_TRANSACTION 8u
#define DRAIN_FACTOR       4u /* A queue that delivers each element more often may never end. */

static void element_add(struct final_reads *reads, struct final_element element)
{
    if (reads->count == reads->capacity) {
        reads->capacity = 2 * reads->capacity + 64;
        reads->elements = realloc(reads->elements, reads->capacity * sizeof *reads->elements);
        octo_assert(reads->elements != NULL);
    }
    reads->elements[reads->count++] = element;
}

static void offset_note(struct final_reads *reads, int64_t offset)
{
    if (offset >= reads->log_end)
        reads->log_end = offset + (offset < GENERATED_NUMBER_MAX);
}

void final_reads_note(struct final_reads *reads, const struct generated_op *op,
                      const struct answer *answer)
{
    const bool ok = answer->type == ANSWER_OK;

    reads->excused += op->function == FUNCTION_DEQUEUE && answer->type == ANSWER_INFO;
    if (ok && op->function == FUNCTION_DEQUEUE && answer->count > 0)
        element_add(reads, (struct final_element){.value = answer->numbers[0], .dequeued = true});
    for (size_t i = 0; ok && reads->kind == GENERATED_LOG && i < answer->count; i += 2)
        offset_note(reads, answer->numbers[i]);
    /* The key of a write that has failed is read too, because it must not show that write. */
    for (const struct generated_part *part = op->parts; part < op->parts + op->count; part++) {
        if (part->writes)
            element_add(reads, (struct final_element){part->key, part->value, ok, false});
    }
}

static int by_number(const void *left, const void *right)
{
    const int64_t a = *(const int64_t *)left, b = *(const int64_t *)right;

    return (a > b) - (a < b);
}

static int by_element(const void *left, const void *right)
{
    const struct final_element *const a = left, *const b = right;

    return a->key != b->key ? by_number(&a->key, &b->key) : by_number(&a->value, &b->value);
}

void final_reads_begin(struct final_reads *reads)
{
    size_t kept = 0;

    if (reads->count == 0) /* Each node is read at least once. */
        element_add(reads, (struct final_element){.key = 0});
    qsort(reads->elements, reads->count, sizeof *reads->elements, by_element);
    for (size_t i = 1; i < reads->count; i++) {
        const struct final_element element = reads->elements[i];
        if (by_element(&reads->elements[kept], &element) != 0)
            reads->elements[++kept] = element;
        reads->elements[kept].acknowledged |= element.acknowledged;
        reads->elements[kept].dequeued |= element.dequeued;
    }
    reads->count = kept + 1;
    for (size_t i = 0; i < reads->count; i++)
        reads->missing += reads->elements[i].acknowledged && !reads->elements[i].dequeued;
}

/* Returns the index of the first element of the next key. */
static size_t key_end(const struct final_reads *reads, size_t at)
{
    const int64_t key = reads->elements[at].key;

    while (at < reads->count && reads->elements[at].key == key)
        at++;
    return at;
}

struct generated_op final_reads_next(const struct final_reads *reads, int64_t position)
{
    struct generated_op op = {.function = FUNCTION_TXN};

    switch (reads->kind) {
    case GENERATED_REGISTER:
        return generated_op_of(FUNCTION_READ, reads->elements[position].key, 0);
    case GENERATED_SET:
        return generated_op_of(FUNCTION_READ_SET, 0, 0);
    case GENERATED_LOG:
        return generated_op_of(FUNCTION_POLL, 0, position);
    case GENERATED_QUEUE:
        return generated_op_of(FUNCTION_DEQUEUE, 0, 0);
    case GENERATED_LOCK:
        return generated_op_of(FUNCTION_ACQUIRE, 0, 0);
    case GENERATED_LIST_APPEND:
    case GENERATED_NONE:
        break;
    }
    for (size_t at = (size_t)position; at < reads->count && op.count < KEYS_A_TRANSACTION;
         at = key_end(reads, at))
        op.parts[op.count++].key = reads->elements[at].key;
    return op;
}

/* Says whether the numbers from .. to of an answer have the acknowledged elements of one key. */
static bool key_is_whole(const struct final_reads *reads, size_t at, struct answer *answer,
                         size_t from, size_t to)
{
    const size_t end = key_end(reads, at);

    if (from < to)
        qsort(answer->numbers + from, to - from, sizeof *answer->numbers, by_number);
    for (; at < end; at++) {
        const struct final_element *const element = &reads->elements[at];
        while (from < to && answer->numbers[from] < element->value)
            from++;
        if (element->acknowledged && (from == to || answer->numbers[from] != element->value))
            return false;
    }
    return true;
}

static struct final_step keys_take(const struct final_reads *reads, int64_t *position,
                                   const struct generated_op *op, struct answer *answer, bool last)
{
    const bool lists = reads->kind == GENERATED_LIST_APPEND;
    size_t at = (size_t)*position;

    for (uint32_t i = 0; i < op->count; i++, at = key_end(reads, at)) {
        if (reads->kind != GENERATED_REGISTER && !last &&
            !key_is_whole(reads, at, answer, i > 0 ? answer->ends[i - 1] : 0,
                          lists ? answer->ends[i] : answer->count))
            return (struct final_step){FINAL_LACKS, false};
    }
    *position = (int64_t)at;
    return (struct final_step){at == reads->count ? FINAL_COMPLETE : FINAL_CONTINUES,
                               reads->kind != GENERATED_REGISTER};
}

static struct final_step poll_take(const struct final_reads *reads, int64_t *position,
                                   const struct answer *answer, bool last)
{
    const int64_t before = *position;

    for (size_t i = 0; i < answer->count; i += 2) {
        if (answer->numbers[i] >= *position && answer->numbers[i] < GENERATED_NUMBER_MAX)
            *position = answer->numbers[i] + 1;
    }
    if (*position >= reads->log_end || (last && *position == before))
        return (struct final_step){FINAL_COMPLETE, true};
    return (struct final_step){*position > before ? FINAL_CONTINUES : FINAL_LACKS, false};
}

static struct final_step dequeue_take(struct final_reads *reads, const struct answer *answer,
                                      bool last)
{
    if (answer->count > 0) {
        const struct final_element wanted = {.value = answer->numbers[0]};
        struct final_element *const element =
            bsearch(&wanted, reads->elements, reads->count, sizeof wanted, by_element);
        const bool news = element != NULL && !element->dequeued;
        reads->missing -= news && element->acknowledged;
        if (news)
            element->dequeued = true;
        if (++reads->drained <= DRAIN_FACTOR * reads->count || news)
            return (struct final_step){FINAL_CONTINUES, false};
    }
    const bool done = last || reads->missing <= reads->excused;
    return (struct final_step){done ? FINAL_COMPLETE : FINAL_LACKS, done};
}

struct final_step final_reads_take(struct final_reads *reads, int64_t *position,
                                   const struct generated_op *op, struct answer *answer, bool last)
{
    reads->excused += op->function == FUNCTION_DEQUEUE && answer->type == ANSWER_INFO;
    if (answer->type == ANSWER_FAIL && answer->count > 0 && answer->numbers[0] > *position) {
        *position = answer->numbers[0]; /* The log has been compacted. */
        return (struct final_step){
            last && *position > reads->log_end ? FINAL_FAILED : FINAL_CONTINUES, false};
    }
    if (answer->type != ANSWER_OK)
        return (struct final_step){FINAL_FAILED, false};
    if (reads->kind == GENERATED_LOG)
        return poll_take(reads, position, answer, last);
    if (reads->kind == GENERATED_QUEUE)
        return dequeue_take(reads, answer, last);
    if (reads->kind == GENERATED_LOCK)
        return (struct final_step){FINAL_COMPLETE, false};
    return keys_take(reads, position, op, answer, last);
}

void final_reads_free(struct final_reads *reads)
{
    free(reads->elements);
    *reads = (struct final_reads){.kind = reads->kind};
}
