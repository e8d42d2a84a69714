/* The order of a sweep's points. Nothing tells a sweep how long it has, so whatever it has done is
 * a stratified sample of the whole run.
 *
 * It works in rounds. The first tries one point. After the second, each half of the points has had
 * one, after the third each quarter, and so on. The place within such a part is a hash, because a
 * fixed stride would meet the same operation of a loop each time. A round goes forward in time, so
 * that each trial finds a checkpoint shortly before its point.
 *
 * Each class of points is sampled by itself, and those that matter less begin in later rounds. */
#include "sim/main/run/sweep_state.h"

#include "sim/scenario/programs.h"

#include <inttypes.h>

#define RARE_ATTEMPTS  2u
#define RECOVERY_ROUND 4u  /* The rounds of the recovery begin after this one. */
#define ROUNDS         48u /* enough for the last class of a recovery to halve any count */

enum point_class {
    CLASS_FAILURE, /* one failure of a store's change, which is a single run */
    CLASS_RARE,    /* the first operations of each kind on each file of a store */
    CLASS_COMMON,
    CLASS_CREATION, /* before a store has opened */
    CLASSES
};

static const uint32_t first_rounds[CLASSES] = {
    [CLASS_FAILURE] = 0, [CLASS_RARE] = 3, [CLASS_COMMON] = 4, [CLASS_CREATION] = 6};

static bool is_in_class(const struct sweep *sweep, const struct octo_plan_line *point,
                        enum point_class class)
{
    if (point->at_ns >= sweep->plan.quiet_ns)
        return false;
    if (class == CLASS_FAILURE)
        return sweep_failure_comes_first(sweep, point);
    if (!options_kind(&sweep->plan.options)->drives_node)
        return class == CLASS_COMMON;
    if (point->at_ns < sweep->opened_ns)
        return class == CLASS_CREATION;
    return class == (point->key.attempt < RARE_ATTEMPTS ? CLASS_RARE : CLASS_COMMON);
}

/* Returns the round, from 0, in which the point with this rank among `count` is tried. */
static uint32_t round_of(uint64_t seed, uint32_t rank, uint32_t count)
{
    uint32_t low = 0, high = count, chosen = count;

    for (uint32_t round = 0;; round++) {
        if (chosen < low || chosen >= high)
            chosen = low + (uint32_t)(octo_mix(octo_mix(seed) + ((uint64_t)low << 32 | high)) %
                                      (high - low));
        if (chosen == rank)
            return round;
        const uint32_t middle = low + (high - low) / 2;
        if (rank < middle)
            high = middle;
        else
            low = middle;
    }
}

static void point_try(struct sweep *sweep, const struct octo_plan_line *point,
                      enum point_class class)
{
    const uint32_t prefix = sweep->base.prefix;

    if (!search_wants(sweep->search))
        return;
    if (class == CLASS_FAILURE) {
        sweep_failure_try(sweep, point);
        return;
    }
    (void)sim_progress_show(&sweep->progress, "seed %" PRIu64 ", %spoint %u of %u",
                            sweep->plan.options.seed, prefix > 0 ? "recovery, " : "",
                            sweep->tried[prefix] + 1, sweep->points[prefix].count);
    sweep_point_try(sweep, point);
}

static void round_run(struct sweep *sweep, uint32_t round)
{
    const struct octo_plan *const points = &sweep->points[sweep->base.prefix];

    for (enum point_class class = 0; class < CLASSES; class ++) {
        uint32_t count = 0;
        for (uint32_t i = 0; i < points->count; i++)
            count += is_in_class(sweep, &points->lines[i], class);
        for (uint32_t i = 0, rank = 0; rank < count && !sweep_is_over(sweep); i++) {
            if (!is_in_class(sweep, &points->lines[i], class))
                continue;
            if (first_rounds[class] + round_of(sweep->plan.options.seed, rank++, count) == round)
                point_try(sweep, &points->lines[i], class);
        }
    }
}

void sweep_rounds_run(struct sweep *sweep)
{
    struct octo_plan_line crash;
    bool recovers = sweep_recovery_crash(sweep, &crash);

    for (uint32_t round = 0; round < ROUNDS && !sweep_is_over(sweep); round++) {
        sweep->base = (struct trial){.count = 0};
        round_run(sweep, round);
        /* A failure that one fault causes would only come again, so this waits for the round. */
        if (!recovers || round < RECOVERY_ROUND || !search_finish(sweep->search) ||
            sweep->broken > sweep->groups.known_runs)
            continue;
        sweep->base = (struct trial){.lines = {crash}, .count = 1, .prefix = 1};
        if (round == RECOVERY_ROUND)
            recovers = sweep_points_list(sweep) == SIM_EXIT_OK;
        if (recovers)
            round_run(sweep, round - RECOVERY_ROUND);
    }
    (void)search_finish(sweep->search);
}
