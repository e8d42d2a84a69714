/* A candidate for programs repeats the best run up to its first change, so its replay can begin at
 * a checkpoint there. The change shifts the order of threads, and may be tried with several orders.
 * Those differ only from the change on. */
#include "sim/min/min.h"
#include "sim/scenario/programs.h"
#include "sim/scenario/table.h"

#define FEW_OPERATIONS 8u

bool min_is_luck(const struct octo_plan_line *line)
{
    return plan_line_is_branch(line, PLAN_BRANCH_SCHEDULE_SEED);
}

static octo_time_ns line_time(const struct octo_plan_line *line)
{
    return line->key.purpose == OCTO_DECIDE_BRANCH ? plan_line_value(line, VALUE_FROM)
                                                   : line->at_ns;
}

/* A candidate is a copy, so equal commands are at equal places of its data. */
static bool lines_equal(const struct octo_plan_line *a, const struct octo_plan_line *b)
{
    return octo_key_hash(0, &a->key) == octo_key_hash(0, &b->key) && a->at_ns == b->at_ns &&
           a->bits == b->bits && a->fault == b->fault &&
           memcmp(a->values, b->values, sizeof a->values) == 0;
}

/* Returns the earliest time of a line that only `plan` has. Both have their lines in one order. */
static octo_time_ns first_extra(const struct octo_plan *plan, const struct octo_plan *other)
{
    octo_time_ns first = OCTO_NEVER;

    for (uint32_t i = 0, next = 0; i < plan->count; i++) {
        if (line_time(&plan->lines[i]) >= first)
            continue;
        uint32_t found = next;
        while (found < other->count && !lines_equal(&plan->lines[i], &other->lines[found]))
            found++;
        if (found < other->count)
            next = found + 1;
        else
            first = line_time(&plan->lines[i]);
    }
    return first;
}

octo_time_ns min_first_change(const struct octo_plan *a, const struct octo_plan *b)
{
    octo_time_ns first = octo_min_u64(first_extra(a, b), first_extra(b, a));

    if (a->luck != b->luck ||
        memcmp(a->options.tuning.engine_values, b->options.tuning.engine_values,
               PLAN_RATE_NUMBER * sizeof(uint64_t)) != 0)
        return 0;
    if (a->stage_ns != b->stage_ns)
        first = octo_min_u64(first, octo_min_u64(a->stage_ns, b->stage_ns));
    if (a->quiet_ns != b->quiet_ns)
        first = octo_min_u64(first, octo_min_u64(a->quiet_ns, b->quiet_ns));
    return first;
}

/* This gives a candidate its order of threads `number`, where 0 is that of `best`. The new order
 * replaces all later ones. Programs that work alone have no start to keep, and a race among them
 * may depend on how their threads began. */
static bool luck_change(struct octo_plan *plan, const struct octo_plan *best, uint32_t number)
{
    const bool alone = plan->options.tuning.engine_values[PROGRAMS_START] == PROGRAMS_START_OWN &&
                       !options_kind(&plan->options)->has_clients;
    const octo_time_ns from = alone ? 0 : min_first_change(plan, best);
    struct octo_plan_line luck = {
        .key = {.purpose = OCTO_DECIDE_BRANCH, .detail = PLAN_BRANCH_SCHEDULE_SEED},
        .bits = number,
        .readable = true};
    uint32_t kept = 0;

    if (number == 0)
        return true;
    for (uint32_t i = 0; i < plan->count; i++) {
        const struct octo_plan_line *const line = &plan->lines[i];
        if (!min_is_luck(line) || line_time(line) + 1 < from)
            plan->lines[kept++] = *line;
        luck.bits += min_is_luck(line) ? line->bits : 0;
    }
    plan->count = kept;
    if (from == 0 || from == OCTO_NEVER) {
        plan->luck += number;
        return true;
    }
    plan_line_set(&luck, VALUE_FROM, from - 1);
    if (!octo_plan_add(plan, &luck)) {
        octo_plan_free(plan);
        return false;
    }
    min_plan_arrange(plan);
    return true;
}

struct tries {
    const struct octo_plan *plan, *best;
    uint32_t count;
};

/* Without faults, a few operations may have to overlap, so the second try starts them at once. */
static bool try_make(void *context, uint32_t number, struct octo_plan *plan)
{
    const struct tries *const tries = context;
    const uint32_t operations = plan_operations(tries->plan);
    const bool at_once = number == 1 && operations > 1 && operations <= FEW_OPERATIONS &&
                         min_lines(tries->plan) == 0;

    if (number >= tries->count || !octo_plan_copy(plan, tries->plan))
        return false;
    for (uint32_t first = plan->count - operations, i = first; at_once && i < plan->count; i++)
        plan->lines[i].at_ns = plan->lines[first].at_ns;
    return luck_change(plan, tries->best, at_once ? 0 : number);
}

bool min_try(struct min_search *search, struct octo_plan *plan, uint32_t orders, const char *phase)
{
    struct tries tries = {plan, &search->best, (uint32_t)octo_min_u64(orders, search->tries)};
    const bool taken =
        !min_stop && min_take_first(search, try_make, &tries, min_bound(search)) != UINT32_MAX;

    octo_plan_free(plan);
    min_progress(search, phase);
    return taken;
}
