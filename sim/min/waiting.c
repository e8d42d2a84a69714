/* Replaces operations that only pass time by waiting.
 *
 * An operation without a time starts when the previous one has ended, and a run ends soon after its
 * last operation. Removing an operation therefore moves the later ones, or ends the run before a
 * timer fires. Here every operation keeps its start time and the run its length, while operations
 * are removed. */
#include "sim/min/min.h"

#define SLACK_NS        (100 * OCTO_MS)
#define UNTIMED_OPS_MAX 32u /* In a longer plan, single start times are not removed. */

struct waiting {
    const struct min_search *search;
    struct octo_plan script;
    uint32_t line;
};

/* Candidate 0 also delays the healing phase until after the failure. */
static bool with_times(void *context, uint32_t number, struct octo_plan *plan)
{
    const struct waiting *waiting = context;
    const octo_time_ns end = waiting->search->cost.ns;

    if (number > 1 || !octo_plan_copy(plan, &waiting->script))
        return false;
    if (number == 0)
        plan->quiet_ns = octo_max_u64(plan->quiet_ns, end + end / 4 + SLACK_NS);
    return true;
}

static bool without_time(void *context, uint32_t number, struct octo_plan *plan)
{
    const struct waiting *waiting = context;
    const struct octo_plan *best = &waiting->search->best;

    if (number > 0 || !best->lines[waiting->line].timed || !octo_plan_copy(plan, best))
        return false;
    plan->lines[waiting->line].timed = false;
    plan->lines[waiting->line].at_ns = 0;
    return true;
}

bool min_wait(struct min_search *search)
{
    struct waiting waiting = {.search = search};
    struct min_search before;

    if (min_stop || search->best.options.operations == 1 || !min_copy(&before, search))
        return false;
    if (min_operations_timed(search, &waiting.script) &&
        min_take_first(search, with_times, &waiting, min_bound(search)) != UINT32_MAX)
        (void)min_fewer_operations(search, false);
    octo_plan_free(&waiting.script);
    if (!min_keep_if_fewer(search, &before))
        return false;
    for (waiting.line = min_lines(&search->best);
         waiting.line < search->best.count && search->best.options.operations <= UNTIMED_OPS_MAX;
         waiting.line++)
        (void)min_take_first(search, without_time, &waiting, min_bound(search));
    min_progress(search, "waiting");
    return true;
}
