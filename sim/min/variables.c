/* This finds the values of `vary` that the failure of a minimized plan needs. */
#include "sim/min/min.h"
#include "sim/plan/tries.h"

#define TRIES_MOST 40u /* A rate that would need more gets only */
#define TRIES_FEW  4u  /* so many, which may still show a failure. */

struct trial {
    const struct octo_plan *best;
    uint32_t variable, value, tries;
};

static bool with_value(void *context, uint32_t number, struct octo_plan *plan)
{
    const struct trial *const trial = context;

    if (number >= trial->tries ||
        !plan_try_make(plan, trial->best, (struct plan_try){.number = number + 1}))
        return false;
    vary_pin(&plan->options, trial->variable, trial->value);
    return true;
}

/* Returns how many tries have to pass to rule out a value, or 0 if that takes too many. */
static uint32_t tries_needed(const struct plan_rate *rate)
{
    for (uint32_t tries = 1; rate != NULL && tries <= TRIES_MOST; tries++) {
        if (vary_is_evident(rate->failed, rate->tries, tries, 1))
            return tries;
    }
    return 0;
}

static void value_try(struct min_search *search, uint32_t variable, uint32_t value)
{
    const uint32_t needed = tries_needed(plan_rate_of(&search->best));
    struct trial trial = {&search->best, variable, value, needed > 0 ? needed : TRIES_FEW};
    struct octo_plan plan;
    struct min_replay replay;
    const bool fails = min_pool_first(search->pool, search->signature,
                                      (struct min_cost){UINT64_MAX, UINT64_MAX, 0}, with_value,
                                      &trial, &plan, &replay) != UINT32_MAX;

    if (fails)
        octo_plan_free(&plan);
    if (fails || !min_stop)
        search->values[variable][value] = fails        ? MIN_VALUE_FAILS
                                          : needed > 0 ? MIN_VALUE_PASSES
                                                       : MIN_VALUE_UNCLEAR;
    min_progress(search, "other values");
}

/* Every variable gets one other value before any gets a second, in case the time runs out. */
void min_variables(struct min_search *search)
{
    const struct vary *const vary = vary_of(&search->best.options);

    for (uint32_t step = 1; step < VARY_VALUES_MAX; step++) {
        for (uint32_t i = 0; i < vary->count && !min_stop; i++) {
            const uint32_t count = vary->variables[i].count;
            if (step < count)
                value_try(search, i, (vary_choice(&search->best.options, i) + step) % count);
        }
    }
}

static void values_write(const struct min_search *search, enum min_value kind, const char *heading,
                         const char *before, FILE *out)
{
    const struct octo_sim_options *const options = &search->best.options;
    const struct vary *const vary = vary_of(options);
    bool any = false;

    for (uint32_t i = 0; i < vary->count; i++) {
        for (uint32_t value = 0; value < vary->variables[i].count; value++) {
            if (value == vary_choice(options, i) || search->values[i][value] != kind)
                continue;
            fprintf(out, "%s%s", any ? "" : before, any ? ", " : heading);
            vary_quote(vary->variables[i].settings[value], out);
            any = true;
        }
    }
    if (any)
        fputc('\n', out);
}

static bool is_needed(const struct min_search *search, uint32_t variable)
{
    const uint32_t count = vary_of(&search->best.options)->variables[variable].count;
    uint32_t passing = 0;

    for (uint32_t value = 0; value < count; value++)
        passing += search->values[variable][value] == MIN_VALUE_PASSES;
    return passing > 0 && passing == count - 1;
}

void min_variables_write(const struct min_search *search, const char *before, FILE *out)
{
    const struct octo_sim_options *const options = &search->best.options;
    bool any = false;

    if (vary_of(options)->count == 0)
        return;
    fputc('\n', out);
    for (uint32_t i = 0; i < vary_of(options)->count; i++) {
        if (!is_needed(search, i))
            continue;
        fprintf(out, "%s%s", any ? "" : before, any ? ", " : "Values that it needs: ");
        vary_quote(vary_setting(options, i), out);
        any = true;
    }
    if (any)
        fputc('\n', out);
    values_write(search, MIN_VALUE_FAILS, "It also fails with: ", before, out);
    values_write(search, MIN_VALUE_PASSES, "It does not fail with: ", before, out);
    values_write(search, MIN_VALUE_UNCLEAR, "It fails too seldom to rule out: ", before, out);
    values_write(search, MIN_VALUE_UNTRIED, "There was no time to try: ", before, out);
}
