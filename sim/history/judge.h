/* Verdicts on histories, and how far the search got if there is no valid order. */
#ifndef OCTO_SIM_HISTORY_JUDGE_H
#define OCTO_SIM_HISTORY_JUDGE_H

#include "sim/history/read.h"

/* Operation numbers are indexes in history->operations. */
struct history_judgement {
    enum octo_linearizability verdict;
    uint64_t steps;

    /* The rest describes the failing key, if the history is not linearizable or is undecided. */
    uint32_t *operations; /* the key's `count` operations */
    uint32_t count;       /* 0: there is nothing to show */
    uint32_t *order;      /* the longest order found that explains all its answers */
    uint32_t explained;   /* the length of that order */
    uint32_t blocked;     /* the operation that cannot be placed after it */
};

/* history_judge searches in `scratch`, which is free again afterwards, for at most steps_max steps.
 * If either runs out, the verdict is undecided. To explain a verdict, it also takes up to
 * history_judge_heap_bytes from the heap. If that fails, the judgement has nothing to show.
 * history_judgement_free frees the arrays. */
void history_judge(const struct history *history, struct octo_arena scratch, uint64_t steps_max,
                   struct history_judgement *judgement);
size_t history_judge_heap_bytes(const struct history *history);
void history_judgement_free(struct history_judgement *judgement);

#endif
