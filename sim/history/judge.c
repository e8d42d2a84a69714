#include "sim/history/judge.h"

#include <stdlib.h>

/* Collects the operations of the failing key. Returns NULL if memory runs out. */
static struct octo_history_operation *key_collect(const struct history *history, uint64_t key,
                                                  struct history_judgement *judgement)
{
    size_t count = 0;

    for (uint32_t i = 0; i < history->count; i++)
        count += history->operations[i].key == key;
    if (count == 0)
        return NULL; /* the search ran out of memory before it reached any key */
    struct octo_history_operation *operations = malloc(count * sizeof *operations);
    judgement->operations = malloc(count * sizeof *judgement->operations);
    judgement->order = malloc(count * sizeof *judgement->order);
    if (operations == NULL || judgement->operations == NULL || judgement->order == NULL) {
        free(operations);
        return NULL;
    }
    for (uint32_t i = 0; i < history->count; i++) {
        if (history->operations[i].key != key)
            continue;
        operations[judgement->count] = history->operations[i];
        judgement->operations[judgement->count] = i;
        judgement->count++;
    }
    return operations;
}

/* Searches that key again, and records how far the search gets. */
static void explain(const struct history *history, struct octo_arena scratch, uint64_t steps_max,
                    uint64_t key, struct history_judgement *judgement)
{
    struct octo_linearizable_report report;
    struct octo_history_operation *operations = key_collect(history, key, judgement);

    if (operations == NULL)
        return;
    const enum octo_linearizability found =
        octo_linearizable_order(operations, judgement->count, history->initial.value, scratch,
                                steps_max, &report, judgement->order);
    free(operations);
    if (found == OCTO_LINEARIZABLE) /* memory was too small for all keys, but not for this one */
        octo_assert(judgement->verdict == OCTO_LINEARIZABLE_UNDECIDED);
    if (found == OCTO_LINEARIZABLE || (found == OCTO_LINEARIZABLE_UNDECIDED && report.steps == 0)) {
        judgement->count = 0;
        return;
    }
    if (found == OCTO_NOT_LINEARIZABLE)
        judgement->verdict = found;
    judgement->explained = report.explained;
    judgement->blocked = judgement->operations[report.operation];
    for (uint32_t i = 0; i < report.explained; i++)
        judgement->order[i] = judgement->operations[judgement->order[i]];
}

void history_judge(const struct history *history, struct octo_arena scratch, uint64_t steps_max,
                   struct history_judgement *judgement)
{
    struct octo_linearizable_report report;
    const enum octo_linearizability verdict = octo_linearizable(
        history->operations, history->count, history->initial.value, scratch, steps_max, &report);

    *judgement = (struct history_judgement){.verdict = verdict, .steps = report.steps};
    if (verdict != OCTO_LINEARIZABLE)
        explain(history, scratch, steps_max, report.key, judgement);
}

size_t history_judge_heap_bytes(const struct history *history)
{
    return history->count * (sizeof *history->operations + 2 * sizeof(uint32_t));
}

void history_judgement_free(struct history_judgement *judgement)
{
    free(judgement->operations);
    free(judgement->order);
    *judgement = (struct history_judgement){.verdict = 0};
}
