/* Finds the window in which the last fault of a plan does its harm, by moving that fault. A wait
 * names only one point of it, and seeds that avoid the plan have to know where it opens. */
#include "sim/base/host_memory.h"
#include "sim/min/follow.h"
#include "sim/plan/avoidance.h"
#include "sim/plan/tries.h"

#define OPENERS_MAX  32u
#define COUNTED_MAX  512u        /* So many events before the fault are looked at, */
#define REACH_NS     OCTO_SECOND /* within this time. */
#define RARE_MATCHES 3u          /* for each node */
#define LATER_NS     (20 * OCTO_MS)
#define ENDLESS_NS   (2 * OCTO_SECOND) /* A fault that may come this much later has no window. */

struct window {
    const struct min_search *search;
    const struct octo_plan_line *fault;
    const struct min_event *openers[OPENERS_MAX]; /* the rarest of each instant, latest first */
    uint32_t count;
};

static bool fails_at(const struct window *window, octo_time_ns at)
{
    const struct octo_plan *const best = &window->search->best;
    struct octo_plan plan = min_plan_copy(best);
    struct octo_plan_line fault = *window->fault;

    plan.count = 0;
    for (const struct octo_plan_line *line = best->lines; line < best->lines + best->count;
         line++) {
        if (line != window->fault &&
            !(min_is_anchor(line) && line->at_ns > at && line->at_ns <= fault.at_ns))
            plan.lines[plan.count++] = *line;
    }
    plan.quiet_ns += octo_max_u64(at, fault.at_ns) - fault.at_ns;
    fault.at_ns = at;
    plan_line_unset(&fault, VALUE_LEADER);
    min_line_insert(&plan, &fault);
    return min_fails(window->search, &plan);
}

static uint32_t matches_of(const struct min_events *events, const struct trigger *trigger)
{
    uint32_t count = 0;

    for (size_t i = 0; i < events->count; i++)
        count += trigger_matches(trigger, &events->items[i].event, trigger->rank);
    return count;
}

/* A window opens at a rare event. If the fault waits for one that recurs, that must recur too. */
static void openers_list(struct window *window)
{
    const uint32_t kinds = 1u << EVENT_LINE | 1u << EVENT_CREATE | 1u << EVENT_RENAME |
                           1u << EVENT_DELETE | 1u << EVENT_SYNC | 1u << EVENT_WRITE |
                           1u << EVENT_START | 1u << EVENT_LEADER | 1u << EVENT_PROBE;
    const struct min_events *const events = window->search->events;
    const struct octo_plan *const plan = &window->search->best;
    const octo_time_ns at = window->fault->at_ns;
    uint32_t node = window->fault->key.actor, anchors = 0, counted = 0;
    uint64_t rarest = 0;
    struct trigger trigger;

    for (const struct octo_plan_line *line = window->fault;
         line > plan->lines && min_is_anchor(line - 1); line--) {
        if (plan_line_trigger(&plan->options, plan->data, line - 1, &trigger) != NULL ||
            avoidance_sets_scene(&trigger))
            continue;
        trigger.nodes = UINT32_MAX;
        node = line[-1].key.actor;
        anchors = matches_of(events, &trigger);
    }
    for (size_t i = events->count;
         i-- > 0 && counted < COUNTED_MAX && window->count < OPENERS_MAX;) {
        const struct min_event *const one = &events->items[i];
        if (at - one->at > REACH_NS || one->at <= 1 || (kinds >> one->event.kind & 1) == 0 ||
            (node != 0 && one->event.node != node) || !min_trigger_of(&one->event, &trigger))
            continue;
        const uint64_t often = matches_of(events, &trigger);
        counted++;
        if (2 * often < anchors ||
            (often > 2ull * anchors && often > (uint64_t)RARE_MATCHES * plan->options.node_count))
            continue;
        const bool shares = window->count > 0 && window->openers[window->count - 1]->at == one->at;
        if (shares && often > rarest)
            continue;
        rarest = often;
        window->count -= shares;
        window->openers[window->count++] = one;
    }
}

/* Returns the latest event just before which the fault is harmless, or NULL. That is mostly the
 * nearest. */
static const struct min_event *opener_find(const struct window *window)
{
    uint32_t low = 0, high = window->count;

    for (uint32_t tried = 0; low < high; tried = (low + high) / 2) {
        if (fails_at(window, window->openers[tried]->at - 1))
            low = tried + 1;
        else
            high = tried;
    }
    return low < window->count ? window->openers[low] : NULL;
}

void min_window_find(struct min_search *search)
{
    struct octo_plan *const plan = &search->best;
    struct window window = {.search = search, .fault = avoidance_last_fault(plan)};
    struct avoidance rule;

    min_final_losses_name(search);
    if (window.fault == NULL || plan_rate_of(plan) == NULL ||
        avoidance_derive(plan, &rule) != NULL || rule.rule == AVOID_LOSS ||
        rule.rule == AVOID_OPERATION)
        return;
    const octo_time_ns at = window.fault->at_ns;
    openers_list(&window);
    if (window.count == 0 || fails_at(&window, at + ENDLESS_NS))
        return;
    const struct min_event *const opener = opener_find(&window);
    if (opener == NULL)
        return;
    octo_time_ns harms = at;
    for (octo_time_ns later = LATER_NS + at - opener->at;
         later < ENDLESS_NS && fails_at(&window, at + later); later *= 2)
        harms = at + later;
    struct plan_rate rate = *plan_rate_of(plan);
    (void)min_trigger_of(&opener->event, &rate.window);
    rate.window.nodes = 1u << opener->event.node;
    rate.window.before = false;
    rate.window.delay_ns = (harms - opener->at + OCTO_MS - 1) / OCTO_MS * OCTO_MS;
    if (!min_stop) /* A run that was stopped looks like one that passed. */
        host_memory_require(plan_rate_set(plan, &rate));
}
