/* Finds the point of no return: the earliest event after which the failure is nearly certain.
 *
 * A future follows the plan up to a time, and another seed afterwards (sim/decisions/branch.c). The
 * search bisects the times of the run's events, and tries several futures at each step. It assumes
 * that a failure which has become certain stays so, and needs no knowledge of the protocol. */
#include "sim/min/min.h"
#include "sim/scenario/test_kinds.h"

#include <stdlib.h>

#define POINT_NS (10 * OCTO_MS) /* A wider interval is not marked as a point. */

struct effort {
    uint32_t futures, passes; /* At most `passes` of the futures may lack the failure. */
    uint32_t steps;           /* of the bisection */
};

/* A replay of programs takes seconds. The story of a test blames the delay at the point, so that
 * has to be exact. */
static const struct effort usual = {16, 2, UINT32_MAX}, for_programs = {3, 0, 4},
                           for_tests = {3, 0, 8};

static void time_add(struct min_times *times, octo_time_ns time)
{
    if (times->failed || (times->count > 0 && time <= times->items[times->count - 1]))
        return;
    if (times->count == times->capacity) {
        times->capacity = 2 * times->capacity + 1024;
        octo_time_ns *const items = realloc(times->items, times->capacity * sizeof *items);
        times->failed = items == NULL;
        if (items == NULL)
            return;
        times->items = items;
    }
    times->items[times->count++] = time;
}

void min_times_take(void *context, const struct trace_event *event)
{
    struct min_times *const times = context;

    times->ended |= times->coarse && trace_is(event, "final");
    if (times->ended || event->at < times->first)
        return;
    const bool is_fault =
        trace_is(event, "fault") ||
        (times->of_test && (trace_is(event, "preempt") || trace_is(event, "stall")));
    /* Only the instant before a fault shows that the fault itself is the point. */
    if (times->coarse && event->at > times->first && is_fault)
        time_add(times, event->at - 1);
    if (!times->coarse || is_fault || trace_is(event, "request") || trace_is(event, "reply") ||
        trace_is(event, "boot") || trace_is(event, "calm"))
        time_add(times, event->at);
}

static bool is_of_test(const struct octo_plan *plan)
{
    return plan->options.host == OCTO_SIM_HOST_PROGRAMS && options_kind(&plan->options)->has_stalls;
}

/* Programs have many events, and few steps. Nothing before their plan's first line is likely to
 * matter, unless a failure needs no line at all. */
void min_times_begin(struct min_times *times, const struct octo_plan *plan)
{
    *times = (struct min_times){.coarse = plan->options.host == OCTO_SIM_HOST_PROGRAMS,
                                .of_test = is_of_test(plan),
                                .first = OCTO_NEVER};
    time_add(times, 0);
    for (uint32_t i = 0; i < plan->count && times->coarse && !times->of_test; i++) {
        if (plan->lines[i].at_ns != 0)
            times->first = octo_min_u64(times->first, plan->lines[i].at_ns);
    }
    times->first = times->first == OCTO_NEVER ? 0 : times->first;
    if (times->first > 0)
        time_add(times, times->first - 1);
}

struct futures {
    const struct octo_plan *plan;
    octo_time_ns from_ns;
    uint32_t first, end; /* Their seeds are first + 1 .. end. */
};

static bool future(void *context, uint32_t number, struct octo_plan *plan)
{
    const struct futures *futures = context;

    if (futures->first + number >= futures->end || !octo_plan_copy(plan, futures->plan))
        return false;
    if (plan_branch(plan, futures->from_ns, futures->first + number + 1))
        return true;
    octo_plan_free(plan);
    return false;
}

static bool is_certain(const struct min_search *search, const struct effort *effort,
                       octo_time_ns from_ns)
{
    /* A future has faults and delays of its own, so it may need many more events. */
    const struct min_cost bound = {.events = 4 * min_bound(search).events,
                                   .deliveries = UINT64_MAX};
    struct futures futures = {.plan = &search->best, .from_ns = from_ns};

    for (uint32_t failed = 0; failed < effort->futures - effort->passes; failed++) {
        struct octo_plan plan;
        struct min_replay replay;
        futures.end = failed + effort->passes + 1;
        const uint32_t number = min_pool_first(search->pool, search->signature, bound, future,
                                               &futures, &plan, &replay);
        if (number == UINT32_MAX)
            return false;
        octo_plan_free(&plan);
        futures.first += number + 1;
    }
    return true;
}

/* Returns the first time at which the plan's last fault has begun, or the count if it has none. */
static size_t last_fault(const struct octo_plan *plan, const struct min_times *times)
{
    octo_time_ns last = 0;
    size_t index = 0;

    for (uint32_t i = 0; i < plan->count; i++) {
        if (plan->lines[i].key.purpose != OCTO_PLAN_OP)
            last = octo_max_u64(last, plan->lines[i].at_ns);
    }
    while (index < times->count && (last == 0 || times->items[index] < last))
        index++;
    return index;
}

/* For programs, the point is most often at the last fault, so the search looks there first. */
static struct min_no_return bisect(const struct min_search *search, const struct min_times *times)
{
    const struct effort *effort = times->of_test  ? &for_tests
                                  : times->coarse ? &for_programs
                                                  : &usual;
    size_t low = 0, high = times->count - 1; /* After the last event, the run has failed. */
    const size_t fault = times->coarse ? last_fault(&search->best, times) : times->count;

    for (uint32_t step = 0; low < high && step < effort->steps && !min_stop; step++) {
        const size_t middle = fault >= low && fault < high ? fault
                              : fault == high              ? fault - 1
                                                           : low + (high - low) / 2;
        if (is_certain(search, effort, times->items[middle]))
            high = middle;
        else if (!min_stop)
            low = middle + 1;
        min_progress(search, "no return");
    }
    if (low == 0 && high == times->count - 1 && low < high)
        return (struct min_no_return){OCTO_NEVER, OCTO_NEVER};
    return (struct min_no_return){.at_ns = times->items[high],
                                  .after_ns = low == high && (!times->coarse || low == 0)
                                                  ? OCTO_NEVER
                                                  : times->items[low == 0 ? 0 : low - 1]};
}

bool min_no_return_mark(struct octo_plan *plan, struct min_no_return point)
{
    /* Each delay of a test makes a wide interval, in which nothing else is told. */
    const bool wide = !is_of_test(plan) && point.after_ns != OCTO_NEVER &&
                      point.at_ns - point.after_ns > POINT_NS;

    return point.at_ns == OCTO_NEVER || wide || plan_no_return_set(plan, point.at_ns);
}

struct min_no_return min_no_return_find(const struct min_search *search, struct min_times *times)
{
    const struct min_no_return unknown = {OCTO_NEVER, OCTO_NEVER};
    struct octo_sim_result result = {.virtual_ns = search->cost.ns};

    min_pool_require(search->pool, search->symptom, 0);
    if (min_stop)
        return unknown;
    if (times->count == 0) {
        const struct run_survey survey = {.context = times, .traced = min_times_take};
        min_times_begin(times, &search->best);
        if (!min_run(&search->best, search->machine, UINT64_MAX, &survey, &result))
            return unknown;
    }
    time_add(times, result.virtual_ns);
    return times->failed ? unknown : bisect(search, times);
}
