/* The checker of queues, against a broker that keeps or drops what is abandoned. */
#include "ops_random.h"

#define OPS 16u

/* A set has a bit for each element. */
struct broker {
    uint32_t queued;
    uint32_t promised, abandoned, dequeued; /* as the clients have seen it */
    int excuses;
    bool drops;
};

static void broker_step(struct broker *broker, struct octo_op *op)
{
    const bool ok = op->outcome == OCTO_OP_OK;

    op->value = op->process;
    broker->excuses += op->function == OCTO_OP_DEQUEUE && op->outcome == OCTO_OP_INFO;
    if (!takes_effect(op))
        return;
    if (op->function == OCTO_OP_ENQUEUE) {
        broker->queued |= 1u << op->value;
        broker->promised |= (uint32_t)ok << op->value;
    } else if (broker->queued != 0) {
        const int element = __builtin_ctz(broker->queued);
        const bool abandons = op->function == OCTO_OP_ABANDON;
        op->result = ok ? element : OCTO_OP_NIL;
        *(abandons ? &broker->abandoned : &broker->dequeued) |= (uint32_t)ok << element;
        if (!abandons || (broker->drops && draw(2) == 0))
            broker->queued &= ~(1u << element);
    }
}

/* The history ends with a drain. Returns its size. */
static uint32_t history_make(struct broker *broker, struct octo_op *ops)
{
    static const enum octo_op_function functions[] = {OCTO_OP_ENQUEUE, OCTO_OP_DEQUEUE,
                                                      OCTO_OP_ABANDON};
    uint32_t count = 0;

    for (bool drained = false; !drained; count++) {
        struct octo_op *const op = &ops[count];
        *op = count < OPS ? op_around(count) : op_at(count + 2 * OVERLAP, OCTO_OP_OK);
        op->function = count < OPS ? functions[draw(3)] : OCTO_OP_DEQUEUE;
        op->final = drained = count >= OPS && broker->queued == 0;
        broker_step(broker, op);
    }
    ops_sort(ops, count);
    return count;
}

Test(history_redelivery, what_is_abandoned_has_to_be_dequeued)
{
    static const char *const anomalies[] = {"", "not-redelivered", "lost"};
    uint32_t seen[3] = {0};

    for (uint32_t seed = 0; seed < SEEDS; seed++) {
        struct broker broker = {.drops = seed % 2 != 0};
        struct octo_op ops[2 * OPS + 1];
        random_state = seed;
        const uint32_t count = history_make(&broker, ops);
        const uint32_t missing = broker.promised & ~broker.dequeued;
        const int expected = (__builtin_popcount(missing) > broker.excuses) +
                             (__builtin_popcount(missing & ~broker.abandoned) > broker.excuses);
        const struct octo_ops_finding finding = ops_check(
            octo_check_queue, ops, count, &(struct octo_ops_options){.duplicates = false});
        if (strcmp(finding.anomaly != NULL ? finding.anomaly : "", anomalies[expected]) != 0 ||
            (!broker.drops && finding.verdict != OCTO_OPS_VALID) ||
            (finding.redelivered > 0) != ((broker.abandoned & broker.dequeued) != 0))
            cr_assert_fail("seed %u: expected '%s': %s", seed, anomalies[expected], finding.why);
        seen[expected]++;
    }
    for (size_t i = 0; i < 3; i++)
        cr_assert(seen[i] > 100, "'%s' occurs %u times", anomalies[i], seen[i]);
}
