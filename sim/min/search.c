/* The state that all steps of the search share: the best plan so far, and how a candidate replaces
 * it. */
#include "sim/min/min.h"
#include "sim/scenario/programs.h"

#include <stdlib.h>

#define SLACK_EVENTS 2000u

static bool is_command(const struct octo_plan_line *line)
{
    return line->key.purpose == OCTO_PLAN_OP || plan_line_has_command(line);
}

uint32_t min_lines(const struct octo_plan *plan)
{
    uint32_t count = 0;

    for (uint32_t i = 0; i < plan->count; i++)
        count += !is_command(&plan->lines[i]) && !min_is_luck(&plan->lines[i]) &&
                 !plan_line_is_wait(&plan->lines[i]) &&
                 !plan_line_is_branch(&plan->lines[i], PLAN_BRANCH_NO_RETURN);
    return count;
}

uint32_t min_operations(const struct octo_plan *plan)
{
    return options_kind(&plan->options)->generates_operations ? plan_operations(plan)
                                                              : plan->options.operations;
}

uint32_t min_purpose_count(const struct octo_plan *plan, uint8_t purpose)
{
    uint32_t count = 0;

    for (uint32_t i = 0; i < plan->count; i++)
        count += plan->lines[i].key.purpose == purpose;
    return count;
}

bool min_purpose_drop(struct octo_plan *plan, uint8_t purpose)
{
    const uint32_t count = plan->count;

    plan->count = 0;
    for (uint32_t i = 0; i < count; i++) {
        if (plan->lines[i].key.purpose != purpose)
            plan->lines[plan->count++] = plan->lines[i];
    }
    return plan->count < count;
}

void min_lines_remove(struct octo_plan *plan, uint32_t from, uint32_t to)
{
    memmove(plan->lines + from, plan->lines + to, (plan->count - to) * sizeof *plan->lines);
    plan->count -= to - from;
}

void min_plan_arrange(struct octo_plan *plan)
{
    const uint32_t operations = plan_commands(plan);
    uint32_t next[2] = {0, 0};

    for (uint32_t i = 0; i < plan->count; i++)
        next[1] += !is_command(&plan->lines[i]);
    if (operations > 0)
        plan->options.operations = operations;
    if (next[1] == plan->count)
        return;
    struct octo_plan_line *lines = malloc(plan->count * sizeof *lines);
    octo_assert(lines != NULL);
    for (uint32_t i = 0; i < plan->count; i++)
        lines[next[is_command(&plan->lines[i])]++] = plan->lines[i];
    free(plan->lines);
    plan->lines = lines;
    plan->capacity = plan->count;
}

void min_plan_header(struct octo_plan *plan, const struct octo_plan *from)
{
    const struct octo_plan own = *plan;

    *plan = *from;
    plan->lines = own.lines;
    plan->count = own.count;
    plan->capacity = own.capacity;
    plan->data = own.data;
    plan->data_size = own.data_size;
    plan->data_capacity = own.data_capacity;
}

bool min_machine_fails(const struct min_search *search)
{
    return search->property == OCTO_PROPERTY_MACHINE;
}

bool min_alike(const struct min_search *search, const struct min_replay *replay)
{
    return strcmp(replay->signature, search->signature) == 0 && replay->symptom == search->symptom;
}

struct min_cost min_bound(const struct min_search *search)
{
    return (struct min_cost){.events = 2 * octo_max_u64(search->cost.events, search->given_events) +
                                       SLACK_EVENTS,
                             .deliveries = UINT64_MAX};
}

void min_adopt(struct min_search *search, struct octo_plan *plan, const struct min_replay *replay)
{
    octo_plan_free(&search->best);
    search->best = *plan;
    search->cost = replay->cost;
    search->culprit = replay->culprit;
    *plan = (struct octo_plan){.count = 0};
    min_plan_arrange(&search->best);
}

bool min_copy(struct min_search *copy, const struct min_search *search)
{
    *copy = *search;
    return octo_plan_copy(&copy->best, &search->best);
}

void min_exchange(struct min_search *a, struct min_search *b)
{
    const struct min_search first = *a;

    *a = *b;
    *b = first;
}

bool min_keep_if_fewer(struct min_search *search, struct min_search *before)
{
    const bool fewer = search->best.options.operations < before->best.options.operations;

    if (!fewer)
        min_exchange(search, before);
    octo_plan_free(&before->best);
    return fewer;
}

bool min_effort_is_spent(struct min_search *search)
{
    const bool spent =
        search->effort_ends != 0 && min_pool_effort(search->pool) >= search->effort_ends;

    search->sufficed |= spent;
    return spent;
}

uint32_t min_take_first(struct min_search *search, min_candidate candidate, void *context,
                        struct min_cost bound)
{
    struct octo_plan plan;
    struct min_replay replay;
    /* Without faults the commands alone cause the failure. If another operation fails, it may be
     * because of another bug with the same symptom. */
    const bool pinned =
        !search->any_culprit && plan_operations(&search->best) == search->best.count;

    if (min_effort_is_spent(search))
        return UINT32_MAX;
    min_pool_require(search->pool, search->symptom,
                     pinned && search->best.count > 0 ? search->culprit : 0);
    const uint32_t number =
        min_pool_first(search->pool, search->signature, bound, candidate, context, &plan, &replay);

    if (number == UINT32_MAX)
        return number;
    if (min_slips(search, &plan)) {
        octo_plan_free(&plan);
        return UINT32_MAX;
    }
    min_adopt(search, &plan, &replay);
    if (strcmp(search->signature, replay.signature) != 0) { /* see min_pool_admit */
        memcpy(search->signature, replay.signature, sizeof search->signature);
        memcpy(search->best.expect, replay.signature, sizeof search->best.expect);
    }
    return number;
}

void min_progress(const struct min_search *search, const char *phase)
{
    if (search->progress != NULL)
        search->progress(search->context, search, phase);
}
