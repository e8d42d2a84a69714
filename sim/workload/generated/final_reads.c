/* The position of a node is an offset in a log, and otherwise the least key that is left to read.
 */
#include "sim/workload/generated/final_reads.h"
#include "sim/base/arrays.h"

#include <stdlib.h>

#define KEYS_A_TRANSACTION 8u
#define DRAIN_FACTOR       4u /* A queue that delivers each element more often may never end. */
#define NO_KEY             INT64_MAX

/* Returns the index of the first element that is not below this one. */
static size_t element_place(const struct final_reads *reads, int64_t key, int64_t value)
{
    const struct final_element *const elements = reads->elements;
    size_t at = 0;

    BINARY_SEARCH(at, reads->count,
                  elements[at].key != key ? elements[at].key > key : elements[at].value >= value);
    return at;
}

static struct final_element *element_find(const struct final_reads *reads, int64_t key,
                                          int64_t value)
{
    const size_t at = element_place(reads, key, value);

    return at < reads->count && reads->elements[at].key == key && reads->elements[at].value == value
               ? &reads->elements[at]
               : NULL;
}

/* An add with an unknown outcome may have been sent twice, and so could undo the remove. */
bool final_reads_may_remove(const struct final_reads *reads, const struct generated_op *op)
{
    const struct final_element *const element = element_find(reads, 0, op->parts[0].value);

    return element != NULL && element->acknowledged && !element->removed &&
           (element->holders >> op->node & 1) != 0;
}

static struct final_element *element_of_remove(const struct final_reads *reads,
                                               const struct generated_op *op)
{
    struct final_element *const element = element_find(reads, 0, op->parts[0].value);

    octo_assert(element != NULL); /* final_reads_may_remove has allowed it. */
    return element;
}

/* A transfer widens the bounds of its accounts when it begins, and its outcome narrows them. */
static void bounds_widen(struct final_bank *bank, const struct generated_op *op, int64_t amount)
{
    bank->low[op->from] -= amount;
    bank->high[op->to] += amount;
}

static void bounds_narrow(struct final_bank *bank, const struct generated_op *op,
                          enum answer_type type)
{
    if (type == ANSWER_FAIL) {
        bounds_widen(bank, op, -op->parts[0].value);
    } else if (type == ANSWER_OK) {
        bank->high[op->from] -= op->parts[0].value;
        bank->low[op->to] += op->parts[0].value;
    }
}

/* The key of a write that fails is read too, because it must not show that write. Keys and values
 * rise, so few elements move. */
void final_reads_invoked(struct final_reads *reads, const struct generated_op *op)
{
    if (op->function == FUNCTION_TRANSFER) {
        bounds_widen(&reads->bank, op, op->parts[0].value);
        return;
    }
    if (op->function == FUNCTION_REMOVE) {
        element_of_remove(reads, op)->removes++;
        return;
    }
    for (const struct generated_part *part = op->parts; part < op->parts + op->count; part++) {
        if (!part->writes || element_find(reads, part->key, part->value) != NULL)
            continue;
        reads->elements = array_grown(reads->elements, reads->count, sizeof *reads->elements);
        const size_t at = element_place(reads, part->key, part->value);
        memmove(reads->elements + at + 1, reads->elements + at,
                (reads->count++ - at) * sizeof *reads->elements);
        reads->elements[at] = (struct final_element){.key = part->key, .value = part->value};
    }
}

/* The numbers of a part of an answer end here. */
static size_t part_end(const struct final_reads *reads, const struct answer *answer, uint32_t part)
{
    return reads->kind == GENERATED_LIST_APPEND ? answer->ends[part] : answer->count;
}

/* Notes the elements of an `ok`, and returns whether one of them was not known to be written. */
static bool returns_note(struct final_reads *reads, const struct generated_op *op,
                         const struct answer *answer)
{
    const uint16_t node = (uint16_t)(1u << op->node);
    bool reveals = false;
    size_t at = 0;

    if (op->function != FUNCTION_READ_SET && op->function != FUNCTION_TXN &&
        op->function != FUNCTION_DEQUEUE)
        return false;
    for (size_t i = 0; op->function == FUNCTION_READ_SET && i < reads->count; i++)
        reads->elements[i].holders &= (uint16_t)~node;
    for (uint32_t i = 0; i < op->count; i++) {
        for (; at < part_end(reads, answer, i); at++) {
            struct final_element *const element =
                element_find(reads, op->parts[i].key, answer->numbers[at]);
            if (element != NULL)
                element->holders |= node;
            if (element == NULL || element->returned)
                continue;
            element->returned = true;
            reads->missing -= element->acknowledged;
            reveals |= !element->acknowledged;
        }
    }
    return reveals;
}

static void offset_note(struct final_reads *reads, int64_t offset, int64_t value)
{
    struct final_element *const element = element_find(reads, 0, value);
    const int64_t end = offset + (offset < GENERATED_NUMBER_MAX);

    if (element != NULL && end > element->end)
        element->end = end;
    if (end > reads->log_end && (element == NULL || !element->may_be_lost))
        reads->log_end = end;
}

void final_reads_release(struct final_reads *reads, int64_t value, bool removes)
{
    struct final_element *const element = element_find(reads, 0, value);

    octo_assert(element != NULL);
    if (removes)
        element->removed = false;
    if (removes || element->may_be_lost)
        return;
    element->may_be_lost = true;
    reads->missing -= element->acknowledged && !element->returned;
    element->acknowledged = false;
    if (element->end == 0 || element->end < reads->log_end)
        return;
    reads->log_end = 0;
    for (const struct final_element *other = reads->elements;
         other < reads->elements + reads->count; other++) {
        if (!other->may_be_lost && other->end > reads->log_end)
            reads->log_end = other->end;
    }
}

void final_reads_demand(struct final_reads *reads, int64_t value, bool removes, bool acknowledged)
{
    struct final_element *const element = element_find(reads, 0, value);

    octo_assert(element != NULL);
    element->removed |= removes && acknowledged;
    if (removes)
        return;
    element->may_be_lost = false;
    reads->log_end = element->end > reads->log_end ? element->end : reads->log_end;
}

bool final_reads_precedes(const struct final_reads *reads, int64_t value,
                          const struct generated_op *poll)
{
    const struct final_element *const element = element_find(reads, 0, value);

    return element != NULL && element->end != 0 && element->end <= poll->parts[0].value;
}

static void element_acknowledge(struct final_reads *reads, int64_t key, int64_t value)
{
    struct final_element *const element = element_find(reads, key, value);

    if (element == NULL || element->acknowledged)
        return;
    element->acknowledged = true;
    reads->missing += !element->returned;
}

void final_reads_note(struct final_reads *reads, const struct generated_op *op,
                      const struct answer *answer)
{
    if (op->function == FUNCTION_TRANSFER)
        bounds_narrow(&reads->bank, op, answer->type);
    if (op->function == FUNCTION_REMOVE) {
        element_of_remove(reads, op)->removes -= answer->type == ANSWER_FAIL;
        element_of_remove(reads, op)->removed |= answer->type == ANSWER_OK;
    }
    if (answer->type != ANSWER_OK)
        return;
    if (op->function == FUNCTION_ABANDON && answer->count > 0)
        element_acknowledge(reads, 0, answer->numbers[0]);
    (void)returns_note(reads, op, answer);
    for (size_t i = 0; reads->kind == GENERATED_LOG && i < answer->count; i += 2)
        offset_note(reads, answer->numbers[i],
                    op->function == FUNCTION_SEND ? op->parts[0].value : answer->numbers[i + 1]);
    for (const struct generated_part *part = op->parts; part < op->parts + op->count; part++) {
        if (part->writes)
            element_acknowledge(reads, part->key, part->value);
    }
}

void final_reads_expect(struct final_reads *reads, int64_t fresh)
{
    octo_assert(fresh > 0);
    reads->fresh = fresh;
    reads->read_back = false;
    memcpy(reads->bank.former, reads->bank.latest, sizeof reads->bank.former);
}

static bool awaits_fresh(const struct final_reads *reads)
{
    return reads->fresh != 0 && !reads->read_back;
}

/* Returns the first key to read from `least` on, or NO_KEY. Each node is read at least once. */
static int64_t key_from(const struct final_reads *reads, int64_t least)
{
    const size_t at = element_place(reads, least, INT64_MIN);

    if (reads->count == 0 || reads->fresh != 0)
        return least == 0 ? 0 : NO_KEY;
    return at < reads->count ? reads->elements[at].key : NO_KEY;
}

struct generated_op final_reads_next(const struct final_reads *reads, int64_t position)
{
    struct generated_op op = {.function = FUNCTION_TXN};

    switch (reads->kind) {
    case GENERATED_REGISTER:
        return generated_op_of(FUNCTION_READ, key_from(reads, position), 0);
    case GENERATED_SET:
        return generated_op_of(FUNCTION_READ_SET, 0, 0);
    case GENERATED_LOG:
        return generated_op_of(FUNCTION_POLL, 0, position);
    case GENERATED_QUEUE:
        return generated_op_of(FUNCTION_DEQUEUE, 0, 0);
    case GENERATED_LOCK:
        return generated_op_of(FUNCTION_ACQUIRE, 0, 0);
    case GENERATED_BANK:
        return generated_op_of(FUNCTION_BALANCES, 0, 0);
    case GENERATED_LIST_APPEND:
    case GENERATED_STORE:
    case GENERATED_NONE:
        break;
    }
    for (int64_t key = key_from(reads, position); key != NO_KEY && op.count < KEYS_A_TRANSACTION;
         key = key_from(reads, key + 1))
        op.parts[op.count++].key = key;
    return op;
}

/* Says whether a part of an answer has all elements of its key that were acknowledged or read, and
 * none that was removed. One whose removal is indeterminate may be there or not. */
static bool key_is_whole(const struct final_reads *reads, const struct generated_op *op,
                         struct answer *answer, uint32_t part, struct final_step *step)
{
    const int64_t key = op->parts[part].key;
    bool whole = true;
    const size_t to = part_end(reads, answer, part);
    size_t from = part > 0 ? part_end(reads, answer, part - 1) : 0;

    if (from < to)
        qsort(answer->numbers + from, to - from, sizeof *answer->numbers, int64_compare);
    for (size_t at = element_place(reads, key, INT64_MIN);
         at < reads->count && reads->elements[at].key == key; at++) {
        struct final_element *const element = &reads->elements[at];
        const bool had = (element->nodes >> op->node & 1) != 0;
        while (from < to && answer->numbers[from] < element->value)
            from++;
        const bool has = from < to && answer->numbers[from] == element->value;
        if (element->removes > 0) {
            whole &= !(has && element->removed);
            step->gains |= had && !has && element->removed;
            element->nodes =
                (uint16_t)((element->nodes & ~(1u << op->node)) | (uint32_t)has << op->node);
            continue;
        }
        whole &= has || element->may_be_lost || !(element->acknowledged || element->returned);
        step->gains |= has && !had;
        step->drops |= had && !has;
        element->nodes |= (uint16_t)(has << op->node);
    }
    return whole;
}

static struct final_step keys_take(struct final_reads *reads, int64_t *position,
                                   const struct generated_op *op, struct answer *answer, bool last)
{
    const bool registers = reads->kind == GENERATED_REGISTER;
    const bool reveals = returns_note(reads, op, answer);
    struct final_step lack = {.progress = FINAL_LACKS, .reveals = reveals};
    bool whole = true;

    for (uint32_t i = 0; i < op->count && !last; i++)
        whole &= registers ? !awaits_fresh(reads) : key_is_whole(reads, op, answer, i, &lack);
    if (!whole)
        return lack;
    *position = op->parts[op->count - 1].key + 1;
    return (struct final_step){.progress = key_from(reads, *position) == NO_KEY ? FINAL_COMPLETE
                                                                                : FINAL_CONTINUES,
                               .binds = !registers,
                               .reveals = reveals};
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
        return (struct final_step){.progress = FINAL_COMPLETE, .binds = true};
    return (struct final_step){.progress = *position > before ? FINAL_CONTINUES : FINAL_LACKS,
                               .gains = *position > before};
}

static struct final_step dequeue_take(struct final_reads *reads, const struct generated_op *op,
                                      const struct answer *answer, bool last)
{
    const uint64_t missing = reads->missing;
    const bool news = returns_note(reads, op, answer) || reads->missing < missing;

    if (answer->count > 0 && (++reads->drained <= DRAIN_FACTOR * reads->count || news))
        return (struct final_step){.progress = FINAL_CONTINUES, .gains = reads->missing < missing};
    const bool done = last || (reads->missing <= reads->excused && !awaits_fresh(reads));
    return (struct final_step){.progress = done ? FINAL_COMPLETE : FINAL_LACKS, .binds = done};
}

/* A wrong total is a violation in any read, so there is nothing to wait for. */
static struct final_step balances_take(struct final_reads *reads, octo_node_id id,
                                       const struct answer *answer, bool last)
{
    struct final_bank *const bank = &reads->bank;
    int64_t balances[GENERATED_ACCOUNTS] = {0};
    uint64_t surplus = 0;
    bool fits = true, changed = true;

    for (size_t i = 0; i < answer->count; i += 2) {
        if (answer->numbers[i] >= 0 && answer->numbers[i] < GENERATED_ACCOUNTS)
            balances[answer->numbers[i]] = answer->numbers[i + 1];
    }
    for (uint32_t i = 0; i < GENERATED_ACCOUNTS; i++) {
        surplus += (uint64_t)balances[i] - GENERATED_BALANCE;
        fits &= balances[i] >= GENERATED_BALANCE + bank->low[i] &&
                balances[i] <= GENERATED_BALANCE + bank->high[i];
    }
    bank->latest[id] = octo_hash(balances, sizeof balances, 0);
    for (octo_node_id other = 1; other <= OCTO_SIM_NODES_MAX; other++)
        changed &= bank->latest[id] != bank->former[other];
    reads->read_back |= reads->fresh != 0 && fits && changed;
    const bool done = last || surplus != 0 || (fits && changed);
    return (struct final_step){.progress = done ? FINAL_COMPLETE : FINAL_LACKS, .binds = done};
}

struct final_step final_reads_take(struct final_reads *reads, int64_t *position,
                                   const struct generated_op *op, struct answer *answer, bool last)
{
    const size_t stride = reads->kind == GENERATED_LOG ? 2 : 1;

    if (answer->type == ANSWER_FAIL && answer->count > 0 && answer->numbers[0] > *position) {
        *position = answer->numbers[0]; /* The log has been compacted. */
        return (struct final_step){
            .progress = last && *position > reads->log_end ? FINAL_FAILED : FINAL_CONTINUES};
    }
    if (answer->type != ANSWER_OK)
        return (struct final_step){.progress = FINAL_FAILED};
    if (reads->kind == GENERATED_BANK)
        return balances_take(reads, op->node, answer, last);
    for (size_t i = stride - 1; i < answer->count && awaits_fresh(reads); i += stride)
        reads->read_back = answer->numbers[i] >= reads->fresh;
    if (reads->kind == GENERATED_LOG)
        return poll_take(reads, position, answer, last);
    if (reads->kind == GENERATED_QUEUE)
        return dequeue_take(reads, op, answer, last);
    if (reads->kind == GENERATED_LOCK)
        return (struct final_step){.progress = FINAL_COMPLETE};
    return keys_take(reads, position, op, answer, last);
}

bool final_reads_show_data(const struct final_reads *reads)
{
    bool shows = reads->read_back && reads->kind != GENERATED_QUEUE;

    for (size_t i = 0; i < reads->count; i++)
        shows |= reads->elements[i].nodes != 0 && reads->elements[i].removes == 0;
    return shows;
}

void final_reads_free(struct final_reads *reads)
{
    free(reads->elements);
    *reads = (struct final_reads){.kind = reads->kind};
}
