/* Finds the point of no return: the earliest event after which the failure is nearly certain.
 *
 * A future follows the plan up to a time, and another seed afterwards (sim/plan/branch.c). The
 * search bisects the times of the run's events, and tries several futures at each step. It assumes
 * that a failure which has become certain stays so, and needs no knowledge of the protocol. */
#include "sim/min/min.h"

#include <stdlib.h>

struct effort {
    uint32_t futures, passes; /* At most `passes` of the futures may lack the failure. */
    uint32_t steps;           /* of the bisection */
};

/* A replay of programs takes seconds. */
static const struct effort usual = {16, 2, UINT32_MAX}, for_programs = {3, 0, 6};

/* The times of a run's events, ascending from 0. */
struct times {
    octo_time_ns *items;
    size_t count, capacity;
    bool failed;
};

static void time_add(struct times *times, octo_time_ns time)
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

/* Reads the second column of the trace (docs/formats.md). */
static void times_watch(void *context, uint64_t event, const char *text)
{
    unsigned long long us, ns;

    (void)event;
    if (sscanf(text, "%*u %llu.%llu", &us, &ns) == 2)
        time_add(context, us * 1000 + ns);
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

static struct min_no_return bisect(const struct min_search *search, const struct times *times)
{
    const struct effort *effort =
        search->best.options.host == OCTO_SIM_HOST_PROGRAMS ? &for_programs : &usual;
    size_t low = 0, high = times->count - 1; /* After the last event, the run has failed. */

    for (uint32_t step = 0; low < high && step < effort->steps && !min_stop; step++) {
        const size_t middle = low + (high - low) / 2;
        if (is_certain(search, effort, times->items[middle]))
            high = middle;
        else if (!min_stop)
            low = middle + 1;
    }
    if (low == 0 && high == times->count - 1 && low < high)
        return (struct min_no_return){OCTO_NEVER, OCTO_NEVER};
    return (struct min_no_return){.at_ns = times->items[high],
                                  .after_ns = low == high ? OCTO_NEVER
                                                          : times->items[low == 0 ? 0 : low - 1]};
}

struct min_no_return min_no_return_find(const struct min_search *search)
{
    struct times times = {.count = 0};
    const struct octo_watch watch = {.context = &times, .line = times_watch};
    struct min_no_return point = {OCTO_NEVER, OCTO_NEVER};
    struct octo_sim_result result;

    time_add(&times, 0);
    min_pool_require(search->pool, search->symptom, 0);
    if (!min_stop && min_run(&search->best, search->machine, UINT64_MAX, &watch, &result)) {
        time_add(&times, result.virtual_ns);
        if (!times.failed)
            point = bisect(search, &times);
    }
    free(times.items);
    return point;
}
