/* A recording names a disk error by a count from the start of its node's life. Removing an earlier
 * operation changes that count, and so does another build. These functions count from a time or an
 * event instead. */
#include "sim/min/follow.h"

#define REACH_NS OCTO_SECOND /* An error follows no earlier event. */

bool min_is_error(const struct octo_plan_line *line)
{
    return line->key.purpose == OCTO_DECIDE_IO_FAULT && !line->none;
}

static bool is_alike(const struct octo_key *a, const struct octo_key *b)
{
    return a->actor == b->actor && a->detail == b->detail && a->identity[0] == b->identity[0];
}

const struct min_site *min_error_site(const struct min_events *events,
                                      const struct octo_plan_line *line)
{
    for (size_t i = 0; min_is_error(line) && i < events->site_count; i++) {
        const struct min_site *const site = &events->sites[i];
        if (site->failed && site->at == line->at_ns && is_alike(&site->key, &line->key) &&
            (plan_line_floats(line) || site->key.identity[1] == line->key.identity[1]))
            return site;
    }
    return NULL;
}

void min_error_float(struct octo_plan_line *line, const struct min_events *events,
                     octo_time_ns from, size_t events_before)
{
    const struct min_site *const own = min_error_site(events, line);
    uint64_t nth = 1;

    if (own == NULL)
        return;
    for (const struct min_site *site = events->sites; site < own; site++)
        nth += site->at >= from && site->events_before >= events_before &&
               is_alike(&site->key, &own->key);
    plan_line_float(line, from);
    line->key.identity[1] = nth > 1 ? nth : 0;
}

/* A wait in between could hold the count back. */
static bool waits_between(const struct octo_plan *plan, octo_time_ns from, octo_time_ns to)
{
    for (uint32_t i = 0; i < plan->count; i++) {
        if (plan_line_is_wait(&plan->lines[i]) && plan->lines[i].at_ns - from <= to - from)
            return true;
    }
    return false;
}

void min_errors_float(struct octo_plan *plan, const struct min_events *events)
{
    for (struct octo_plan_line *line = plan->lines; line < plan->lines + plan->count; line++) {
        if (!min_is_error(line) || plan_line_floats(line))
            continue;
        const octo_time_ns from = min_operation_before(plan, line);
        if (from < line->at_ns && !waits_between(plan, from, line->at_ns))
            min_error_float(line, events, from, 0);
    }
}

void min_errors_count(struct octo_plan *plan, const struct min_events *events)
{
    for (struct octo_plan_line *line = plan->lines; line < plan->lines + plan->count; line++) {
        const struct min_site *const site = min_error_site(events, line);
        if (site == NULL)
            continue;
        line->key = site->key;
        plan_line_unset(line, VALUE_FROM);
    }
}

/* How many writes a piece of work takes changes with the build, so those are passed over. */
const struct min_event *min_error_event(const struct min_events *events,
                                        const struct min_site *site)
{
    struct trigger trigger;

    for (size_t i = site->events_before; i-- > 0 && events->items[i].at + REACH_NS >= site->at;) {
        const struct min_event *const one = &events->items[i];
        const enum event_kind kind = one->event.kind;
        if ((one->event.node == site->key.actor || kind == EVENT_SERVING) && kind != EVENT_WRITE &&
            kind != EVENT_EXTEND && kind != EVENT_SHRINK && kind != EVENT_ACTION &&
            kind != EVENT_ROT && min_trigger_of(&one->event, &trigger))
            return one;
    }
    return NULL;
}
