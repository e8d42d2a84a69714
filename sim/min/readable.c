/* The last step: the plan gets named values instead of bits, and its times are rounded. */
#include "sim/min/follow.h"

#define LINES_ROUNDED_MAX 400u /* longest plan whose times are rounded individually */
/* slots in a line: its values, and then its time */
#define PLACES            (OCTO_PLAN_LINE_VALUES + 1)

static const octo_time_ns grains[] = {100 * OCTO_MS, 10 * OCTO_MS, OCTO_MS, OCTO_MS / 10, 1000};
#define GRAINS (sizeof grains / sizeof grains[0])

bool min_make_readable(struct min_search *search)
{
    struct octo_plan plan = {.form = OCTO_PLAN_READABLE};
    struct min_replay replay;
    struct octo_sim_result result;
    bool alike = min_record(&search->best, search->machine, NULL, &plan, &replay);

    min_plan_header(&plan, &search->best);
    alike = alike && min_run(&plan, search->machine, min_bound(search).events, NULL, &result);
    if (alike) {
        octo_sim_signature(&result.verdict, replay.signature);
        replay.symptom = result.symptom;
        alike = min_alike(search, &replay);
    }
    if (alike)
        min_adopt(search, &plan, &replay);
    octo_plan_free(&plan);
    return alike;
}

/* Returns the time or duration at a place of the line, or NULL if something else is there. */
static uint64_t *time_at(struct octo_plan_line *line, uint32_t place)
{
    if (place == OCTO_PLAN_LINE_VALUES)
        return line->timed ? &line->at_ns : NULL;
    if (line->names[place] == VALUE_UNUSED || line->key.purpose == OCTO_DECIDE_STEP ||
        plan_value_info((enum plan_value)line->names[place])->type != PLAN_TYPE_DURATION)
        return NULL;
    return &line->values[place];
}

/* A positive value stays positive, and keeps its order of magnitude. */
static void time_round(uint64_t *time, uint32_t grain)
{
    while (grain < GRAINS && *time < grains[grain])
        grain++;
    if (grain < GRAINS)
        *time = (*time + grains[grain] / 2) / grains[grain] * grains[grain];
}

/* After an event, the run decides a time. */
static bool is_anchored(const struct octo_plan *plan, const struct octo_plan_line *line,
                        const uint64_t *time)
{
    bool anchored = plan_line_is_wait(line);

    for (uint32_t i = 0; plan->options.host == OCTO_SIM_HOST_PROGRAMS && i < plan->count &&
                         !min_is_operation(&plan->lines[i]);
         i++)
        anchored |=
            time == &line->at_ns && min_is_anchor(&plan->lines[i]) && plan->lines[i].at_ns <= *time;
    return anchored;
}

/* Rounding must not move a line of programs to the edge of the window in which it works. So the
 * grain is small beside a length, and beside the distance to the next line. */
static uint32_t grain_for(const struct octo_plan *plan, uint32_t place, uint32_t grain)
{
    const struct octo_plan_line *const line = &plan->lines[place / PLACES];
    const bool begins = place % PLACES == OCTO_PLAN_LINE_VALUES;
    octo_time_ns room = begins ? OCTO_NEVER : line->values[place % PLACES];

    if (plan->options.host != OCTO_SIM_HOST_PROGRAMS || plan->count > LINES_ROUNDED_MAX ||
        min_faults(plan) == 0)
        return grain;
    for (uint32_t i = 0; begins && i < plan->count; i++) {
        const octo_time_ns at = plan->lines[i].at_ns;
        if (plan->lines[i].timed && at != line->at_ns)
            room = octo_min_u64(room, at > line->at_ns ? at - line->at_ns : line->at_ns - at);
    }
    while (grain + 1 < GRAINS && grains[grain] > room / 4)
        grain++;
    return grain;
}

struct rounding {
    const struct min_search *search;
    uint32_t from, to; /* places, counted through all lines */
};

static bool rounded(void *context, uint32_t grain, struct octo_plan *plan)
{
    const struct rounding *rounding = context;

    if (grain >= GRAINS || !octo_plan_copy(plan, &rounding->search->best))
        return false;
    for (uint32_t i = rounding->from; i < rounding->to; i++) {
        uint64_t *time = time_at(&plan->lines[i / PLACES], i % PLACES);
        if (time != NULL && !is_anchored(plan, &plan->lines[i / PLACES], time))
            time_round(time, grain_for(&rounding->search->best, i, grain));
    }
    return true;
}

bool min_round_all(struct min_search *search)
{
    struct rounding rounding = {search, 0, search->best.count * PLACES};

    return !min_stop && min_take_first(search, rounded, &rounding, min_bound(search)) == 0;
}

void min_round_times(struct min_search *search)
{
    const uint32_t places = search->best.count * PLACES;

    if (min_round_all(search) || search->best.count > LINES_ROUNDED_MAX)
        return;
    for (uint32_t i = 0; i < places && !min_stop; i++) {
        struct rounding rounding = {search, i, i + 1};
        if (time_at(&search->best.lines[i / PLACES], i % PLACES) != NULL)
            (void)min_take_first(search, rounded, &rounding, min_bound(search));
    }
}
