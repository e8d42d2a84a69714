#include "tools/history/judge.h"

#include <stdlib.h>

/* Collects the operations of the key that broke. NULL: no memory. */
static struct octo_history_operation *key_collect(const struct history *history, uint64_t key,
                                                  struct history_judgement *judgement)
{
    struct octo_history_operation *operations = malloc(history->count * sizeof *operations);

    judgement->operations = malloc(history->count * sizeof *judgement->operations);
    judgement->order = malloc(history->count * sizeof *judgement->order);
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

/* Searches that key once more, and keeps how far it comes. */
static bool explain(const struct history *history, struct octo_arena scratch, uint64_t steps_max,
                    uint64_t key, struct history_judgement *judgement)
{
    struct octo_linearizable_report report;
    struct octo_history_operation *operations = key_collect(history, key, judgement);

    if (operations == NULL)
        return false;
    const enum octo_linearizability found =
        octo_linearizable_order(operations, judgement->count, history->initial.value, scratch,
                                steps_max, &report, judgement->order);
    free(operations);
    if (found ==
        OCTO_LINEARIZABLE) { /* undecided for want of memory, which one key has enough of */
        octo_assert(judgement->verdict == OCTO_LINEARIZABLE_UNDECIDED);
        judgement->count = 0;
        return true;
    }
    judgement->verdict = found;
    judgement->explained = report.explained;
    judgement->blocked = judgement->operations[report.operation];
    for (uint32_t i = 0; i < report.explained; i++)
        judgement->order[i] = judgement->operations[judgement->order[i]];
    return true;
}

bool history_judge(const struct history *history, struct octo_arena scratch, uint64_t steps_max,
                   struct history_judgement *judgement)
{
    struct octo_linearizable_report report;
    const enum octo_linearizability verdict = octo_linearizable(
        history->operations, history->count, history->initial.value, scratch, steps_max, &report);

    *judgement = (struct history_judgement){.verdict = verdict, .steps = report.steps};
    return verdict == OCTO_LINEARIZABLE ||
           explain(history, scratch, steps_max, report.key, judgement);
}

void history_judgement_free(struct history_judgement *judgement)
{
    free(judgement->operations);
    free(judgement->order);
    *judgement = (struct history_judgement){.verdict = 0};
}
