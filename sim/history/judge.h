/* Verdicts on histories, and how far the search came where there is no order. */
#ifndef OCTO_SIM_HISTORY_JUDGE_H
#define OCTO_SIM_HISTORY_JUDGE_H

#include "sim/history/read.h"

/* Numbers of operations are those of history->operations. */
struct history_judgement {
    enum octo_linearizability verdict;
    uint64_t steps;

    /* If it is not linearizable, or undecided: the key. */
    uint32_t *operations; /* its operations, count of them */
    uint32_t count;       /* 0: there is nothing to show */
    uint32_t *order;      /* the longest order found that explains all its answers, and */
    uint32_t explained;   /* how many operations that has */
    uint32_t blocked;     /* the operation that cannot be placed behind them */
};

/* history_judge searches with scratch, which it gives back, and at most steps_max steps. If either
 * runs out, the verdict is undecided. To explain a verdict, it also takes up to
 * history_judge_heap_bytes from the heap; if it cannot, the judgement has nothing to show.
 * history_judgement_free frees the arrays. */
void history_judge(const struct history *history, struct octo_arena scratch, uint64_t steps_max,
                   struct history_judgement *judgement);
size_t history_judge_heap_bytes(const struct history *history);
void history_judgement_free(struct history_judgement *judgement);

#endif
