/* The steps for linked code and Octo's own nodes that only a list of defects or --verify needs. */
#include "sim/engine/registry.h"
#include "sim/min/replay.h"
#include "sim/run/tries/needs.h"

static bool as_kill(void *context, uint32_t number, struct octo_plan *plan)
{
    const struct octo_plan *const best = &((const struct min_search *)context)->best;

    for (uint32_t i = 0; i < best->count; i++) {
        const struct octo_plan_line *const line = &best->lines[i];
        if (!line->timed || line->fault != OCTO_FAULT_POWER_LOSS || number-- > 0)
            continue;
        if (!octo_plan_copy(plan, best))
            return false;
        plan->lines[i].fault = OCTO_FAULT_KILL;
        return true;
    }
    return false;
}

void min_power_losses_kill(struct min_search *search)
{
    if (search->best.options.tuning.kinds[OCTO_FAULT_KILL] == OCTO_SIM_KIND_OFF ||
        (user_engine() != nullptr && !user_survives(OCTO_FAULT_KILL)))
        return;
    while (min_take_first(search, as_kill, search, min_bound(search)) != UINT32_MAX)
        min_progress(search, "simplifying");
}

bool min_linked_record(struct min_search *search)
{
    struct octo_plan plan = {.form = OCTO_PLAN_BITS};
    struct min_replay replay;
    bool alike = min_record(&search->best, search->machine, nullptr, &plan, &replay);

    min_plan_header(&plan, &search->best);
    plan.form = OCTO_PLAN_BITS;
    alike = alike && min_normalize(&plan, search->machine, UINT64_MAX, &replay) &&
            min_alike(search, &replay);
    if (alike)
        min_adopt(search, &plan, &replay);
    octo_plan_free(&plan);
    return alike;
}

struct failing_run {
    struct plan_rate rate;
    struct command_kinds commands;
};

static void failure_take(void *context, struct octo_world *world, const struct run_result *result)
{
    struct failing_run *const run = context;

    run->rate.kinds = result->kinds;
    memcpy(run->rate.command, result->command, sizeof run->rate.command);
    needs_find(&run->rate, world, result, &run->commands);
}

void min_seeded_rate(struct min_search *search, struct batch_settings settings)
{
    static struct run_result result;
    struct failing_run run = {
        {.nodes = search->given_nodes, .operations = search->given_operations},
        {.seeks_changes = true}};
    const struct run_survey survey = {.context = &run, .ends = failure_take};
    bool made;

    min_progress(search, "rate");
    kinds_watch(&run.commands);
    do
        made = min_replay_make(
            (struct run_request){search->machine, .plan = &search->best, .survey = &survey},
            &result);
    while (kinds_broke_run(&run.commands));
    kinds_watch(nullptr);
    settings.callback_ns = min_callback_limit_ns();
    if (made)
        (void)sim_seeded_rate_measure(&search->best, &settings, run.rate);
}
