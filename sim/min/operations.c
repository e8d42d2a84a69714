/* Turns the clients' workload into `op` lines, so that single operations can be removed.
 *
 * The lines keep the random bits from which the workload makes each command, not the command. A
 * workload that reacts to earlier results then stays consistent when operations are removed, and a
 * candidate never contains a command that no client would send. */
#include "sim/min/min.h"

#include <stdlib.h>

#define GAP_NS        1000u /* keeps the order of timed operations */
#define EVENTS_PER_OP 40u   /* allowance per node for each sequential operation */

bool min_operations_timed(const struct min_search *search, struct octo_plan *script)
{
    struct min_replay replay;

    *script = (struct octo_plan){.form = OCTO_PLAN_OPERATIONS};
    if (!min_record(&search->best, search->machine, NULL, script, &replay) ||
        plan_operations(script) == 0) {
        octo_plan_free(script);
        return false;
    }
    min_plan_header(script, &search->best);
    min_plan_arrange(script);
    return true;
}

bool min_list_operations(struct min_search *search)
{
    struct octo_plan script;
    struct min_replay replay;

    if (plan_operations(&search->best) > 0)
        return true;
    if (!min_operations_timed(search, &script))
        return false;
    const bool alike = min_normalize(&script, search->machine, min_bound(search).events, &replay) &&
                       min_alike(search, &replay);
    if (alike)
        min_adopt(search, &script, &replay);
    octo_plan_free(&script);
    return alike;
}

/* ---- One operation after another ------------------------------------------------------------- */

/* The operations of a run, in the order in which the state machine first saw them. */
struct sequence {
    struct octo_plan script;
    uint32_t first; /* index of the script's first `op` line */
    struct octo_plan_line *order;
    uint32_t count;
    uint64_t last_event;
    bool *taken;   /* by line of the script */
    uint32_t open; /* all lines before this one have been taken */
};

/* Takes the operation of a client that has this sequence number or, with 0, its latest read. */
static void sequence_take(struct sequence *sequence, uint64_t client, uint64_t number,
                          octo_time_ns time)
{
    const struct octo_plan *script = &sequence->script;
    uint32_t found = UINT32_MAX;

    for (uint32_t i = sequence->open; i < script->count && script->lines[i].at_ns <= time; i++) {
        const struct octo_plan_line *line = &script->lines[i];
        if (line->key.identity[0] == client &&
            (number == 0 ? plan_line_has(line, VALUE_READ) : line->key.identity[1] == number))
            found = i;
    }
    if (found == UINT32_MAX || sequence->taken[found])
        return;
    sequence->taken[found] = true;
    while (sequence->open < script->count && sequence->taken[sequence->open])
        sequence->open++;
    struct octo_plan_line *next = &sequence->order[sequence->count++];
    *next = script->lines[found];
    next->at_ns = sequence->count == 1 ? time : octo_max_u64(time, next[-1].at_ns + GAP_NS);
}

/* A refused command has not returned. Neither has the one at which the state machine failed. */
static void sequence_follow(void *context, const struct trace_event *event)
{
    struct sequence *sequence = context;

    if (trace_is(event, "answer") || (trace_is(event, "apply") && event->sequence != 0 &&
                                      (event->returned || event->number == sequence->last_event)))
        sequence_take(sequence, event->client, event->sequence, event->at);
}

static int by_start(const void *left, const void *right)
{
    const struct octo_plan_line *a = left;
    const struct octo_plan_line *b = right;

    if (a->at_ns != b->at_ns)
        return a->at_ns < b->at_ns ? -1 : 1;
    return a->key.actor - b->key.actor; /* a client starts one operation at a time */
}

static bool sequence_make(const struct min_search *search, struct sequence *sequence)
{
    const struct run_survey survey = {.context = sequence, .traced = sequence_follow};
    struct octo_plan *script = &sequence->script;
    struct octo_sim_result result;

    if (!min_operations_timed(search, script))
        return false;
    sequence->first = sequence->open = min_lines(script);
    qsort(script->lines + sequence->first, script->count - sequence->first, sizeof *script->lines,
          by_start);
    sequence->order = malloc(script->count * sizeof *sequence->order);
    sequence->taken = calloc(script->count, sizeof *sequence->taken);
    if (sequence->order == NULL || sequence->taken == NULL ||
        !min_run(&search->best, search->machine, UINT64_MAX, &survey, &result))
        return false;
    /* A read that failed has no answer, so it is among the lines not yet taken. */
    for (uint32_t i = script->count; i-- > sequence->first;) {
        if (sequence->taken[i] || !plan_line_has(&script->lines[i], VALUE_READ))
            continue;
        sequence->order[sequence->count] = script->lines[i];
        sequence->order[sequence->count].at_ns = result.virtual_ns + GAP_NS * sequence->count;
        sequence->count++;
    }
    return sequence->count > 0;
}

/* The candidates run the sequence without faults: on one node and then on all, each first without
 * start times and then with them. */
static bool in_sequence(void *context, uint32_t number, struct octo_plan *plan)
{
    const struct sequence *sequence = context;
    const bool timed = number % 2 != 0;

    if (number >= 4 || !octo_plan_copy(plan, &sequence->script))
        return false;
    plan->count = plan->options.operations = sequence->count;
    for (uint32_t i = 0; i < sequence->count; i++) {
        plan->lines[i] = sequence->order[i];
        plan->lines[i].timed = timed;
    }
    plan->quiet_ns = timed ? sequence->order[sequence->count - 1].at_ns : 0;
    if (number < 2)
        plan->options.node_count = 1;
    return true;
}

bool min_run_in_sequence(struct min_search *search)
{
    struct sequence sequence = {.last_event = search->cost.events};
    struct min_cost bound = min_bound(search);
    bool found = false;

    if (min_machine_fails(search) && plan_operations(&search->best) == 0 &&
        sequence_make(search, &sequence)) {
        bound.events += (uint64_t)EVENTS_PER_OP * sequence.count * search->best.options.node_count;
        found = min_take_first(search, in_sequence, &sequence, bound) != UINT32_MAX;
    }
    octo_plan_free(&sequence.script);
    free(sequence.order);
    free(sequence.taken);
    return found;
}
