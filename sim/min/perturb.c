/* Removes operations from a short plan in which no single one can be removed. Operations often
 * remain because of how they are batched, or because a particular one has to reach a threshold.
 * Each candidate here removes some, and also changes the start times of the others, or a setting.
 * The commands do not change. */
#include "sim/min/min.h"

#define OPERATIONS_MAX 32u
#define TRIES          400u    /* consecutive failed tries */
#define TRIES_EVENTS   400000u /* limit on the total events of those tries */
#define NEAR_LEAST     4u      /* A changed setting has one of this many values. */
#define FIRST_NS       (200 * OCTO_MS)

enum pace { PACE_KEPT, PACE_IN_TURN, PACE_AT_ONCE, PACE_APART, PACE_COUNT };

struct perturbation {
    const struct min_search *search;
    struct plan_settings settings;
    uint32_t tries;
};

static void pace_change(struct octo_plan *plan, octo_time_ns end, uint64_t *state)
{
    const uint32_t count = plan->options.operations;
    struct octo_plan_line *const lines = plan->lines + plan->count - count;
    const enum pace pace = (enum pace)min_random_below(state, PACE_COUNT);
    const struct octo_plan_line *const model = &lines[min_random_below(state, count)];
    const octo_time_ns start = model->timed ? model->at_ns : FIRST_NS;
    const octo_time_ns gap = (end > start ? end - start : 0) / (count + min_random_below(state, 4));

    for (uint32_t i = 0; pace != PACE_KEPT && i < count; i++) {
        lines[i].timed = pace != PACE_IN_TURN || i == 0;
        lines[i].at_ns = !lines[i].timed ? 0 : pace == PACE_APART ? start + i * gap : start;
    }
}

static bool perturbed(void *context, uint32_t number, struct octo_plan *plan)
{
    const struct perturbation *perturbation = context;
    const struct min_search *search = perturbation->search;
    const uint32_t before = search->best.options.operations;
    uint64_t state = octo_mix((uint64_t)before << 32 | number);

    if (number >= perturbation->tries || !octo_plan_copy(plan, &search->best))
        return false;
    for (uint32_t left = 1 + min_random_below(&state, before / 2); left > 0; left--)
        min_operations_remove(plan, min_random_below(&state, plan->options.operations), 1, 1);
    pace_change(plan, search->cost.ns, &state);
    for (uint32_t i = 0; i < perturbation->settings.count; i++) {
        const struct plan_setting *setting = &perturbation->settings.items[i];
        const uint64_t value = setting->least + min_random_below(&state, NEAR_LEAST);
        if (min_random_below(&state, 3) == 0 && value < setting->value &&
            !min_setting_set(plan, setting->detail, value))
            return false;
    }
    return true;
}

bool min_perturb(struct min_search *search)
{
    const uint32_t before = search->best.options.operations;
    struct perturbation perturbation = {.search = search};

    while (!min_stop && search->best.options.operations > 1 && before <= OPERATIONS_MAX) {
        min_settings_of(search, &perturbation.settings);
        perturbation.tries =
            (uint32_t)octo_min_u64(TRIES, TRIES_EVENTS / (search->cost.events + 1));
        if (min_take_first(search, perturbed, &perturbation, min_bound(search)) == UINT32_MAX)
            break;
        min_progress(search, "fewer operations");
    }
    return search->best.options.operations < before;
}
