/* Random histories, in which operation i takes effect at step i, and overlaps its neighbours. */
#ifndef OCTO_TESTS_UNIT_OPS_RANDOM_H
#define OCTO_TESTS_UNIT_OPS_RANDOM_H

#include "oracle/history/history.h"

#include <criterion/criterion.h>
#include <stdalign.h>
#include <stdlib.h>

#define SEEDS     20000u
#define STEPS_MAX 64u
#define OVERLAP   3u /* Operations that are twice as many steps apart do not overlap. */

static uint64_t random_state;

static inline uint32_t draw(uint32_t bound)
{
    random_state = octo_mix(random_state + 0x9e3779b97f4a7c15u);
    return (uint32_t)(random_state % bound);
}

static inline struct octo_op op_at(uint32_t step, enum octo_op_outcome outcome)
{
    struct octo_op op = {.outcome = outcome, .process = step, .result = OCTO_OP_NIL};

    octo_assert(step < STEPS_MAX);
    op.invoked = 2 * (step + OVERLAP - draw(OVERLAP)) * STEPS_MAX + step;
    op.completed = outcome == OCTO_OP_INFO
                       ? OCTO_OP_NEVER
                       : (2 * (step + OVERLAP + draw(OVERLAP)) + 1) * STEPS_MAX + step;
    return op;
}

/* Most of these succeed. */
static inline struct octo_op op_around(uint32_t step)
{
    const uint32_t bits = draw(8);

    return op_at(step, bits == 0 ? OCTO_OP_FAIL : bits == 1 ? OCTO_OP_INFO : OCTO_OP_OK);
}

static inline bool takes_effect(const struct octo_op *op)
{
    return op->outcome == OCTO_OP_OK || (op->outcome == OCTO_OP_INFO && draw(2) == 0);
}

static inline int by_invocation(const void *left, const void *right)
{
    const struct octo_op *const a = left, *const b = right;

    return (a->invoked > b->invoked) - (a->invoked < b->invoked);
}

static inline void ops_sort(struct octo_op *ops, uint32_t count)
{
    qsort(ops, count, sizeof *ops, by_invocation);
}

static inline struct octo_ops_finding ops_check(octo_ops_checker *checker,
                                                const struct octo_op *ops, uint32_t count,
                                                const struct octo_ops_options *options)
{
    static alignas(64) uint8_t memory[1u << 14];
    struct octo_ops_finding finding;
    struct octo_arena scratch;

    octo_arena_init(&scratch, memory, sizeof memory);
    checker(&(struct octo_ops){ops, count}, options, scratch, &finding);
    return finding;
}

#endif
