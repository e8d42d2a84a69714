/* Looks for a smaller run with the same failure. That run has either the given seed with another
 * schedule seed, which keeps the swarm configuration, or another seed. */
#include "sim/min/min.h"

#define RESEED_EVENTS 200000u
#define RESEED_SLACK  20000u
#define NEAR_LEAST    4u /* A lowered setting has one of this many values. */

/* Some bugs appear in one seed of a thousand. If a few seeds of every size do not fail, more seeds
 * of the small sizes are tried, each of which takes a few milliseconds. */
static const uint32_t round_tries[] = {32, 256, 2048};
#define RESEED_ROUNDS (sizeof round_tries / sizeof round_tries[0])

struct size {
    enum octo_plan_base base;
    uint32_t nodes, operations; /* 0: as given */
    uint32_t rounds;
};

/* The steady base comes first: a failure there does not depend on random delays, so it needs fewer
 * lines. Smaller clusters come before larger ones, because they have fewer messages. The given size
 * comes last, because a run with hundreds of operations is the hardest to shrink. */
static const struct size sizes[] = {
    {OCTO_BASE_STEADY, 1, 8, 2},   {OCTO_BASE_STEADY, 1, 40, 2},  {OCTO_BASE_STEADY, 1, 200, 1},
    {OCTO_BASE_STEADY, 2, 8, 2},   {OCTO_BASE_STEADY, 2, 40, 2},  {OCTO_BASE_STEADY, 3, 8, 3},
    {OCTO_BASE_STEADY, 3, 40, 3},  {OCTO_BASE_STEADY, 3, 200, 2}, {OCTO_BASE_STEADY, 5, 40, 2},
    {OCTO_BASE_STEADY, 5, 200, 1}, {OCTO_BASE_SEEDED, 3, 40, 3},  {OCTO_BASE_SEEDED, 3, 200, 2},
    {OCTO_BASE_SEEDED, 0, 200, 1}, {OCTO_BASE_STEADY, 0, 0, 1},
};
#define SIZES (sizeof sizes / sizeof sizes[0])

struct reseed {
    const struct min_search *search;
    struct plan_settings settings;
    const struct size *size;
    bool other_seed;
    uint32_t from, end; /* range of the tries */
    struct min_cost bound;
    struct octo_plan found;
};

/* In every second try, about half of the settings are near their minimum. A run of few operations
 * could not otherwise reach a snapshot, for example. */
static bool settings_lower(const struct reseed *reseed, uint64_t try, struct octo_plan *plan)
{
    for (uint32_t i = 0; try % 2 == 0 && i < reseed->settings.count; i++) {
        const struct plan_setting *setting = &reseed->settings.items[i];
        const uint64_t bits = octo_mix(try << 8 | i);
        const uint64_t value = setting->least + octo_range(bits, NEAR_LEAST);
        if (bits % 2 == 0 && value < setting->value &&
            !min_setting_set(plan, setting->detail, value))
            return false;
    }
    return true;
}

static bool other_run(void *context, uint32_t number, struct octo_plan *plan)
{
    const struct reseed *reseed = context;
    const struct octo_plan *best = &reseed->search->best;
    const struct size *size = reseed->size;
    const uint64_t try = reseed->from + number + 1;

    if (try > reseed->end || size->nodes > best->options.node_count ||
        size->operations > best->options.operations)
        return false;
    *plan = (struct octo_plan){.options = best->options, .base = size->base};
    if (reseed->other_seed)
        plan->options.seed += try;
    else
        plan->luck = try - 1;
    if (size->nodes != 0)
        plan->options.node_count = size->nodes;
    if (size->operations != 0)
        plan->options.operations = size->operations;
    return settings_lower(reseed, try, plan);
}

/* Finds the try of a round that fails soonest, and lowers the bound to its cost. */
static bool round_run(struct reseed *reseed, uint32_t round)
{
    const struct min_search *search = reseed->search;
    struct octo_plan plan;
    struct min_replay replay;
    bool any = false;

    octo_assert(round < RESEED_ROUNDS);
    reseed->from = round == 0 ? 0 : round_tries[round - 1];
    reseed->end = round_tries[round];
    for (;; any = true) {
        const uint32_t number = min_pool_first(search->pool, search->signature, reseed->bound,
                                               other_run, reseed, &plan, &replay);
        if (number == UINT32_MAX)
            return any;
        octo_plan_free(&reseed->found);
        reseed->found = plan;
        reseed->bound.events = replay.cost.events - 1;
        reseed->from += number + 1;
    }
}

static bool run_find(struct reseed *reseed)
{
    for (uint32_t pass = 0; pass < 2 * RESEED_ROUNDS; pass++) {
        const uint32_t round = pass / 2;
        reseed->other_seed = pass % 2 != 0;
        for (const struct size *size = sizes; size < sizes + SIZES && !min_stop; size++) {
            reseed->size = size;
            if (round < size->rounds && round_run(reseed, round)) {
                /* Try more runs of that size, bounded by this one's cost. Some fail much sooner. */
                for (uint32_t more = round + 1; more < size->rounds && !min_stop; more++)
                    (void)round_run(reseed, more);
                return true;
            }
            min_progress(reseed->search, "other runs");
        }
    }
    return false;
}

bool min_reseed(struct min_search *search)
{
    struct reseed reseed = {
        .search = search,
        .bound = {.events = octo_min_u64(RESEED_EVENTS, 2 * search->cost.events + RESEED_SLACK),
                  .deliveries = UINT64_MAX}};
    struct octo_plan recorded = {.form = OCTO_PLAN_BITS};
    struct min_replay replay;

    min_settings_of(search, &reseed.settings);
    min_pool_require(search->pool, search->symptom, 0);
    search->moved = run_find(&reseed) &&
                    min_record(&reseed.found, search->machine, NULL, &recorded, &replay) &&
                    min_normalize(&recorded, search->machine, UINT64_MAX, &replay) &&
                    min_alike(search, &replay);
    if (search->moved) {
        memcpy(recorded.scenario, search->best.scenario, sizeof recorded.scenario);
        min_adopt(search, &recorded, &replay);
    }
    octo_plan_free(&recorded);
    octo_plan_free(&reseed.found);
    return search->moved;
}
