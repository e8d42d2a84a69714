/* Sorts events into the order in which they happened. */
#include "sim/history/order.h"

#include <inttypes.h>
#include <stdlib.h>

static int compare(uint64_t a, uint64_t b)
{
    return (a > b) - (a < b);
}

static int by_index(const void *a, const void *b)
{
    const struct event *one = a;
    const struct event *other = b;

    return compare(one->index, other->index);
}

/* Events with the same time keep their order in the text. */
static int by_time(const void *a, const void *b)
{
    const struct event *one = a;
    const struct event *other = b;

    return one->time != other->time ? compare(one->time, other->time) : compare(one->at, other->at);
}

static bool by_index_checked(struct history *history, struct events *events)
{
    qsort(events->items, events->count, sizeof *events->items, by_index);
    for (uint32_t i = 1; i < events->count; i++) {
        if (events->items[i].index == events->items[i - 1].index)
            return history_refuse(
                history, events->items[i].at,
                ":index %" PRIu64 " already occurs in line %u: put each history in its own file",
                events->items[i].index, history_line(history, events->items[i - 1].at));
    }
    return true;
}

/* Returns true if calls go back in time by more than races between the recording threads
 * explain. */
static bool is_shuffled(const struct events *events)
{
    uint64_t first = UINT64_MAX;
    uint64_t last = 0;
    uint64_t back = 0;
    uint64_t latest = 0; /* the latest call so far */

    for (uint32_t i = 0; i < events->count; i++) {
        const struct event *event = &events->items[i];
        first = octo_min_u64(first, event->time);
        last = octo_max_u64(last, event->time);
        if (event->type != EVENT_INVOKE)
            continue;
        if (event->time < latest)
            back = octo_max_u64(back, latest - event->time);
        latest = octo_max_u64(latest, event->time);
    }
    return back > (last - first) / 100;
}

bool events_order(struct history *history, struct events *events)
{
    bool indexed = events->count > 0;
    bool timed = events->count > 0;
    bool sorted = true;

    for (uint32_t i = 0; i < events->count; i++) {
        indexed = indexed && events->items[i].index != EVENT_UNNUMBERED;
        timed = timed && events->items[i].time != EVENT_UNNUMBERED;
        sorted = sorted && (i == 0 || events->items[i].index > events->items[i - 1].index);
    }
    if (indexed)
        return sorted || by_index_checked(history, events);
    if (timed && is_shuffled(events))
        qsort(events->items, events->count, sizeof *events->items, by_time);
    return true;
}
