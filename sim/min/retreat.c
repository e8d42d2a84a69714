/* A cut is kept if the failure survives under one schedule. So a race can end as a plan that fails
 * only by luck, and no longer has the preemption that made it likely. This goes back to the larger
 * plans on the way, from the smallest, in search of one that fails under other schedules.
 *
 * Their preemptions are numbers, which mean little under another schedule. So each plan is also
 * tried with one line in their place, which stalls threads in a function of one of them. */
#include "sim/min/follow.h"
#include "sim/min/replay.h"
#include "sim/plan/preemptions.h"
#include "sim/plan/tries.h"

#define SCHEDULES    6u
#define ENOUGH       4u /* A plan that fails so often ends the search. */
#define LEAST        2u /* A single failure may be luck again. */
#define HOPELESS     3u /* A plan is dropped after so many misses more than failures. */
#define SUSPECTS_MAX 64u

/* A function in which threads were preempted. */
struct suspect {
    struct code_place place;
    octo_time_ns last_ns; /* of its preemptions in the current plan */
    uint32_t found;       /* in this plan, counted from the smallest */
    uint32_t forms_left;  /* of a stall, to be tried on the current plan */
};

struct retreat {
    struct min_search *search;
    const struct octo_plan *plan; /* the current one */
    uint32_t number;
    struct suspect suspects[SUSPECTS_MAX];
    uint32_t suspect_count;
    struct octo_plan best; /* It fails as it stands. */
    uint32_t worth;        /* of `best`; 0: there is none */
};

void min_milestone_add(struct min_milestones *milestones, const struct min_search *search)
{
    struct octo_plan plan = min_plan_copy(&search->best);

    octo_assert(milestones->count < MIN_MILESTONES);
    min_start_anchor(&plan, search->events);
    milestones->plans[milestones->count++] = plan;
}

void min_milestones_free(struct min_milestones *milestones)
{
    while (milestones->count > 0)
        octo_plan_free(&milestones->plans[--milestones->count]);
}

/* ---- Suspects -------------------------------------------------------------------------------- */

static bool is_more_suspect(const struct suspect *one, const struct suspect *other)
{
    return one->found != other->found ? one->found < other->found : one->last_ns > other->last_ns;
}

/* Returns the entry of a function, which may take the place of the least suspect one. */
static struct suspect *suspect_get(struct retreat *retreat, const struct code_place *place)
{
    struct suspect *least = retreat->suspects;

    for (uint32_t i = 0; i < retreat->suspect_count; i++) {
        struct suspect *const one = &retreat->suspects[i];
        if (strcmp(one->place.function, place->function) == 0 &&
            strcmp(one->place.caller, place->caller) == 0)
            return one;
        least = is_more_suspect(least, one) ? one : least;
    }
    if (retreat->suspect_count < SUSPECTS_MAX)
        least = &retreat->suspects[retreat->suspect_count++];
    *least = (struct suspect){.place = *place, .found = retreat->number};
    return least;
}

static void place_take(void *context, const struct octo_key *key, const struct code_place *place)
{
    struct retreat *const retreat = context;
    struct code_place named = *place;

    if (!place->is_own)
        return;
    if (place->site == 0 && place->caller[0] != '\0') {
        memcpy(named.function, place->caller, sizeof named.function);
        named.caller[0] = '\0';
    }
    const uint64_t hash = octo_key_hash(0, key);
    for (uint32_t i = 0; i < retreat->plan->count; i++) {
        if (octo_key_hash(0, &retreat->plan->lines[i].key) != hash)
            continue;
        struct suspect *const suspect = suspect_get(retreat, &named);
        suspect->last_ns = retreat->plan->lines[i].at_ns;
        suspect->forms_left = MIN_STALL_FORMS;
    }
}

/* Every function gets a form before any gets the next. The functions of a smaller plan have
 * survived more cuts. After those come the latest, because the threads of a deadlock are preempted
 * no more. Returns NULL after the last. */
static struct suspect *suspect_next(struct retreat *retreat)
{
    struct suspect *next = retreat->suspects;

    for (uint32_t i = 1; i < retreat->suspect_count; i++) {
        struct suspect *const one = &retreat->suspects[i];
        if (one->forms_left != next->forms_left ? one->forms_left > next->forms_left
                                                : is_more_suspect(one, next))
            next = one;
    }
    return next->forms_left > 0 ? next : NULL;
}

/* ---- Candidates ------------------------------------------------------------------------------ */

static bool preempts_by_number(const struct octo_plan *plan)
{
    for (uint32_t i = 0; i < plan->count; i++) {
        if (plan_line_preempts_by_number(&plan->lines[i]))
            return true;
    }
    return false;
}

static bool depends_on_schedule(const struct octo_plan_line *line)
{
    return min_is_luck(line) || (min_is_counted(line) && !plan_line_floats(line) &&
                                 !plan_key_names_function(&line->key));
}

struct stall {
    const struct code_place *place;
    uint32_t form;
    octo_time_ns from;
};

/* Returns a plan without such lines, and with the stall unless that is NULL. */
static struct octo_plan candidate_make(const struct octo_plan *base, const struct stall *stall)
{
    struct octo_plan plan = min_plan_copy(base);

    (void)min_lines_drop(&plan, depends_on_schedule);
    if (stall != NULL)
        min_function_stall(&plan, stall->place, stall->form, stall->from);
    return plan;
}

/* This frees the plan, and returns whether a try of it has become the best, for which it needs
 * `least` failures. A preemption by number can show a failure but no fix, so it is worth little. */
static bool candidate_try(struct retreat *retreat, struct octo_plan plan, uint32_t least)
{
    struct octo_plan try;
    uint32_t failures = 0, failing = 0;

    least = (uint32_t)octo_max_u64(least, LEAST);
    for (uint32_t i = 0; i < SCHEDULES && failures < ENOUGH && !min_stop &&
                         failures + SCHEDULES - i >= least && i < 2 * failures + HOPELESS;
         i++) {
        const struct plan_try which = {.number = PLAN_TRY_CHOOSING + i};
        if (plan_try_make(&try, &plan, which) && min_fails(retreat->search, &try) &&
            failures++ == 0)
            failing = which.number;
        min_progress(retreat->search, "larger plans");
    }
    bool wins = failures >= least;
    if (wins) {
        try = min_plan_copy(&plan);
        failing = min_fails(retreat->search, &try) ? 0 : failing;
        wins = plan_try_make(&try, &plan, (struct plan_try){.number = failing});
    }
    if (wins) {
        octo_plan_free(&retreat->best);
        retreat->best = try;
        retreat->worth = preempts_by_number(&plan) ? 1 : failures;
    }
    octo_plan_free(&plan);
    return wins;
}

/* A line preempts only at its first hits, so a late preemption is also tried with its time. If the
 * function is the right one, the smallest plan may need nothing else. */
static void suspect_try(struct retreat *retreat, struct suspect *suspect)
{
    const struct stall always = {&suspect->place, MIN_STALL_FORMS - suspect->forms_left--, 0};
    const struct stall late = {&suspect->place, always.form, min_stall_from(suspect->last_ns)};
    bool wins = candidate_try(retreat, candidate_make(retreat->plan, &always), retreat->worth + 1);

    if (late.from != 0)
        wins |= candidate_try(retreat, candidate_make(retreat->plan, &late), retreat->worth + 1);
    if (wins)
        (void)candidate_try(retreat, candidate_make(&retreat->search->best, &always),
                            retreat->worth);
}

static void milestone_try(struct retreat *retreat)
{
    const struct octo_plan *const plan = retreat->plan;
    const struct run_survey survey = {.context = retreat, .place = place_take};
    struct suspect *suspect;
    struct octo_sim_result result;

    (void)candidate_try(retreat, candidate_make(plan, NULL), retreat->worth + 1);
    if (retreat->worth == 0)
        (void)candidate_try(retreat, min_plan_copy(plan), LEAST);
    if (retreat->worth >= ENOUGH || min_stop || !preempts_by_number(plan) ||
        !min_run(plan, retreat->search->machine, UINT64_MAX, &survey, &result))
        return;
    while (retreat->worth < ENOUGH && !min_stop && (suspect = suspect_next(retreat)) != NULL)
        suspect_try(retreat, suspect);
}

bool min_retreat(struct min_search *search, const struct min_milestones *milestones)
{
    struct retreat retreat = {.search = search};

    min_pool_admit(search->pool, 0);
    for (; retreat.number < milestones->count && retreat.worth < ENOUGH && !min_stop;
         retreat.number++) {
        const struct octo_plan *const smaller = retreat.plan;
        retreat.plan = &milestones->plans[milestones->count - 1 - retreat.number];
        if (smaller == NULL || min_plan_name(smaller, 0) != min_plan_name(retreat.plan, 0))
            milestone_try(&retreat);
    }
    if (retreat.worth == 0)
        return false;
    memset(search->values, MIN_VALUE_UNTRIED, sizeof search->values);
    memcpy(retreat.best.expect, search->signature, sizeof retreat.best.expect);
    min_adopt(search, &retreat.best,
              &(struct min_replay){.cost = search->cost, .culprit = search->culprit});
    return true;
}
