/* Lowers the settings that make a bug expensive, such as the number of entries between snapshots or
 * a tunable of a user's engine. The minimizer does not know what a setting means. It keeps a lower
 * value only if that lets it remove operations. */
#include "sim/min/min.h"

#define PLACES 4u /* Operations are removed evenly, or at the start, the middle or the end. */

struct lowering {
    const struct min_search *search;
    struct plan_setting setting;
};

void min_settings_of(const struct min_search *search, struct plan_settings *settings)
{
    struct octo_sim_result result;

    settings->count = 0;
    plan_settings_list(settings);
    (void)min_run(&search->best, search->machine, 1, NULL, &result);
    plan_settings_list(NULL);
}

bool min_setting_set(struct octo_plan *plan, uint8_t detail, uint64_t value)
{
    struct octo_plan_line line = {.key = {.purpose = OCTO_DECIDE_SETTING, .detail = detail},
                                  .readable = true};

    plan_line_set(&line, VALUE_VALUE, value);
    for (uint32_t i = 0; i < plan->count; i++) {
        if (plan->lines[i].key.purpose == OCTO_DECIDE_SETTING &&
            plan->lines[i].key.detail == detail) {
            plan->lines[i] = line;
            return true;
        }
    }
    return octo_plan_add(plan, &line);
}

static bool lowered_to(const struct lowering *lowering, uint64_t value, struct octo_plan *plan)
{
    if (min_setting_set(plan, lowering->setting.detail, value))
        return true;
    octo_plan_free(plan);
    return false;
}

/* The values are 0, 1, 2, 3, 4, 6, 8, 12 ... above the minimum. */
static bool lower_value(void *context, uint32_t number, struct octo_plan *plan)
{
    const struct lowering *lowering = context;
    const uint64_t above =
        number < 4 ? number : (uint64_t)(number % 2 == 0 ? 4 : 6) << (number - 4) / 2;

    return number < 64 && above < lowering->setting.value - lowering->setting.least &&
           octo_plan_copy(plan, &lowering->search->best) &&
           lowered_to(lowering, lowering->setting.least + above, plan);
}

/* If a threshold has to be reached at a certain moment, the operations before that moment must be
 * removed as the threshold is lowered. Their number is halved after every PLACES candidates. */
static bool lower_with_operations(void *context, uint32_t number, struct octo_plan *plan)
{
    const struct lowering *lowering = context;
    const struct plan_setting *setting = &lowering->setting;
    const uint32_t operations = lowering->search->best.options.operations;
    const uint32_t most = (uint32_t)octo_min_u64(setting->value - setting->least, operations - 1);
    const uint32_t count = most >> number / PLACES;
    const uint32_t place = number % PLACES;

    if (count == 0 || !octo_plan_copy(plan, &lowering->search->best))
        return false;
    if (place == 0)
        min_operations_remove(plan, 0, count, operations / count);
    else
        min_operations_remove(plan, (operations - count) * (place - 1) / 2, count, 1);
    return lowered_to(lowering, setting->value - count, plan);
}

static bool setting_lower(struct min_search *search, const struct plan_setting *setting)
{
    struct lowering lowering = {search, *setting};
    struct min_search before;

    if (!min_copy(&before, search))
        return false;
    if (min_take_first(search, lower_value, &lowering, min_bound(search)) != UINT32_MAX)
        (void)min_fewer_operations(search, false);
    return min_keep_if_fewer(search, &before) ||
           min_take_first(search, lower_with_operations, &lowering, min_bound(search)) !=
               UINT32_MAX;
}

bool min_smaller_settings(struct min_search *search)
{
    const uint32_t before = search->best.options.operations;
    struct plan_settings settings = {.count = 0};

    if (before > 1)
        min_settings_of(search, &settings);
    for (uint32_t i = 0; search->best.options.operations > 1 && i < settings.count && !min_stop;) {
        if (settings.items[i].value > settings.items[i].least &&
            setting_lower(search, &settings.items[i]))
            min_settings_of(search, &settings);
        else
            i++;
        min_progress(search, "lower settings");
    }
    return search->best.options.operations < before;
}
