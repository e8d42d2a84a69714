#include "sim/programs/verdict/ages.h"

#include "sim/history/ops.h"
#include "sim/programs/verdict/verdict.h"

#include <inttypes.h>
#include <stdlib.h>

/* ---- Stores ---------------------------------------------------------------------------------- */

/* Returns whether an operation reads a key, and in *value what it finds there. */
static bool key_read(const struct octo_op *op, int64_t key, int64_t *value)
{
    if (op->outcome != OCTO_OP_OK || (op->function != OCTO_OP_GET && op->function != OCTO_OP_SCAN))
        return false;
    *value = OCTO_OP_NIL;
    for (size_t i = 0; i < op->count; i++) {
        if (op->list[2 * i] == key) {
            *value = op->list[2 * i + 1];
            return true;
        }
    }
    return op->function == OCTO_OP_SCAN;
}

/* Says whether a read shows a part of a change that a later one misses. */
static bool shows_missed(const struct octo_op *change, const struct octo_op *read,
                         const struct octo_op *later)
{
    for (size_t i = 0; i < change->count; i++) {
        const int64_t key = change->list[2 * i], written = change->list[2 * i + 1];
        int64_t value = 0;
        if (key_read(read, key, &value) && value == written && key_read(later, key, &value) &&
            value != written)
            return true;
    }
    return false;
}

/* A finding cites the start of the store only if a change has not survived it. That change is the
 * last one cited. */
void ages_explain_store(struct octo_world *world, const struct history *history,
                        const struct octo_ops_finding *finding)
{
    const uint32_t reader = finding->citations[finding->citation_count - 1].op;
    const uint32_t opened = finding->citations[finding->citation_count - 2].op;
    uint32_t writer = OCTO_OP_NEVER, seen = reader - 1;

    for (uint32_t i = 0; i < finding->citation_count; i++) {
        if (history->ops[finding->citations[i].op].function == OCTO_OP_CHANGE)
            writer = finding->citations[i].op;
    }
    if (history->ops[opened].function != OCTO_OP_OPEN || writer > opened ||
        strcmp(finding->anomaly, "half-batch") == 0)
        return;
    while (seen > writer &&
           !shows_missed(&history->ops[writer], &history->ops[seen], &history->ops[reader]))
        seen--;
    losses_explain(world, &history->sources[writer], history->sources[seen].called,
                   history->sources[opened].called);
}

/* ---- Banks ----------------------------------------------------------------------------------- */

/* By how much a read exceeds what the acknowledged transfers leave in each account. */
struct surplus {
    int64_t *amounts;
    uint32_t count, wrong_count; /* of all accounts; of those whose amount is not 0 */
};

static void surplus_add(struct surplus *surplus, int64_t account, int64_t amount)
{
    if (account < 0 || account >= surplus->count)
        return;
    int64_t *const sum = &surplus->amounts[account];
    surplus->wrong_count -= *sum != 0;
    *sum = (int64_t)((uint64_t)*sum + (uint64_t)amount); /* A read may have any balance. */
    surplus->wrong_count += *sum != 0;
}

/* Books an acknowledged transfer with the sign 1, or takes it back with -1. False: it is none. */
static bool transfer_book(struct surplus *surplus, const struct octo_op *op, int64_t sign)
{
    if (op->function != OCTO_OP_TRANSFER || op->outcome != OCTO_OP_OK)
        return false;
    surplus_add(surplus, op->list[0], sign * op->value);
    surplus_add(surplus, op->list[1], -sign * op->value);
    return true;
}

struct transfers {
    uint32_t first, last, count;
};

/* Returns the last transfers before the operation `end` without which every balance is right. Their
 * `count` is 0 if there are no such. */
static struct transfers transfers_missed(const struct history *history, struct surplus *surplus,
                                         uint32_t end)
{
    struct transfers missed = {.first = end};

    while (missed.first > 0 && surplus->wrong_count > 0) {
        if (transfer_book(surplus, &history->ops[--missed.first], -1) && missed.count++ == 0)
            missed.last = missed.first;
    }
    missed.count = surplus->wrong_count == 0 ? missed.count : 0;
    for (uint32_t i = missed.first; i < end; i++)
        (void)transfer_book(surplus, &history->ops[i], 1);
    return missed;
}

/* Amounts are not unique, so the transfer that a finding cites may be innocent. Transfers count as
 * lost only if they are the last ones before a crash, and nothing else of that kind explains the
 * balances. */
void ages_explain_bank(struct octo_world *world, const struct history *history, uint32_t reader)
{
    const struct judgement *const judgement = run_of(world)->judgement;
    const struct octo_opening *const opening = &history->store->opening;
    const struct octo_op *const read = &history->ops[reader];
    struct surplus surplus = {calloc(opening->count + 1, sizeof(int64_t)), opening->count, 0};
    struct transfers lost = {.count = 0};
    bool is_certain = true;
    uint32_t end = 0;

    octo_assert(surplus.amounts != NULL);
    for (uint32_t i = 0; i < opening->count; i++)
        surplus_add(&surplus, i, -opening->balances[i]);
    for (size_t i = 0; i < read->count; i++)
        surplus_add(&surplus, read->list[2 * i], read->list[2 * i + 1]);
    for (uint32_t i = 0; i < reader; i++)
        (void)transfer_book(&surplus, &history->ops[i], 1);
    for (size_t i = 0; i < judgement->losses.crash_count; i++) {
        const struct history_event *const next =
            judgement->history.events + judgement->losses.crashes[i].event_count;
        while (end <= reader && event_at(&judgement->history, history->sources[end].called) < next)
            end++;
        if (end > reader)
            break;
        const struct transfers missed = transfers_missed(history, &surplus, end);
        is_certain &= missed.count == 0 || lost.count == 0 || missed.first == lost.first;
        lost = missed.count > 0 ? missed : lost;
    }
    free(surplus.amounts);
    if (lost.count == 0 || !is_certain)
        return;
    const struct octo_op *const first = &history->ops[lost.first];
    evidence_add(world,
                 "  balances  all are right without the transfer of %" PRId64
                 " from account %" PRId64 " to %" PRId64,
                 first->value, first->list[0], first->list[1]);
    if (lost.count > 1)
        evidence_add(world, " and the next %u", lost.count - 1);
    evidence_add(world, "\n");
    losses_explain(world, &history->sources[lost.first], history->sources[lost.last].called,
                   history->sources[reader].answered);
}
