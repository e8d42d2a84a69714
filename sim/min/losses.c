/* Minimizes the power losses of nodes with files, so that each loses only the changes that
 * matter. */
#include "sim/engine/registry.h"
#include "sim/plan/file_words.h"
#include "sim/min/min.h"

#define LISTED_MAX 8u /* A plan of programs names at most this many lost changes. */

void min_profile_fix(struct octo_plan *plan, const struct octo_machine *machine)
{
    static const enum octo_fs_profile profiles[] = {OCTO_FS_EXT4, OCTO_FS_XFS, OCTO_FS_BTRFS};
    struct octo_sim_result result;

    if (user_engine() == NULL || !min_run(plan, machine, 1, NULL, &result))
        return;
    for (uint32_t i = 0; i < sizeof profiles / sizeof profiles[0]; i++) {
        if ((result.engine_checks >> (NOTICE_EXT4 + i) & 1) != 0)
            plan->options.tuning.file_system = profiles[i];
    }
}

/* ---- Fewer lost changes ---------------------------------------------------------------------- */

struct chunk {
    const struct octo_plan *best;
    uint32_t from, size; /* in FILE_LOST lines */
};

static uint32_t losses_of(const struct octo_plan *plan)
{
    uint32_t count = 0;

    for (uint32_t i = 0; i < plan->count; i++)
        count += plan->lines[i].key.purpose == OCTO_DECIDE_FILE_LOST;
    return count;
}

static bool without_losses(void *context, uint32_t number, struct octo_plan *plan)
{
    const struct chunk *const chunk = context;
    const uint64_t from = chunk->from + (uint64_t)number * chunk->size;
    uint64_t seen = 0;

    if (from >= losses_of(chunk->best) || !octo_plan_copy(plan, chunk->best))
        return false;
    plan->count = 0;
    for (uint32_t i = 0; i < chunk->best->count; i++) {
        const struct octo_plan_line *const line = &chunk->best->lines[i];
        if (line->key.purpose != OCTO_DECIDE_FILE_LOST || seen++ - from >= chunk->size)
            plan->lines[plan->count++] = *line;
    }
    return true;
}

static void losses_delete(struct min_search *search)
{
    for (uint32_t size = losses_of(&search->best); size > 0 && !min_stop;) {
        struct chunk chunk = {.best = &search->best, .size = size};
        bool any = false;
        for (uint32_t number; (number = min_take_first(search, without_losses, &chunk,
                                                       min_bound(search))) != UINT32_MAX;
             any = true)
            chunk.from += number * size;
        min_progress(search, "fewer losses");
        size = (uint32_t)octo_min_u64(size == 1 && !any ? 0 : (size + 1) / 2,
                                      losses_of(&search->best));
    }
}

/* The lines for the surviving changes are kept. They do not affect the run, but the story names
 * those changes. */
void min_fewer_losses(struct min_search *search)
{
    simfs_record_losses = true;
    const bool listed = !min_stop && min_make_readable(search);
    simfs_record_losses = false;

    for (bool more = listed; more; more = min_fewer_crashes(search))
        losses_delete(search);
}

static bool may_lose_power(const struct octo_plan *plan)
{
    for (const struct octo_plan_line *line = plan->lines; line < plan->lines + plan->count;
         line++) {
        if (!line->none &&
            (line->key.purpose == OCTO_DECIDE_CRASH_AT_IO || line->fault == OCTO_FAULT_POWER_LOSS))
            return true;
    }
    for (uint32_t i = 0; i < plan->options.tuning.step_count; i++) {
        if (plan->options.tuning.steps[i].action == OCTO_SIM_POWER_LOSS)
            return true;
    }
    return false;
}

void min_programs_losses(struct min_search *search)
{
    struct min_search listed;

    if (min_stop || !may_lose_power(&search->best) || !min_copy(&listed, search))
        return;
    listed.progress = NULL; /* That would save the long list as the best plan. */
    if (search->effort != 0)
        listed.effort_ends = min_pool_effort(search->pool) + search->effort;
    simfs_record_losses = true;
    const bool alike = min_programs_confirm(&listed, NULL);
    simfs_record_losses = false;

    const uint32_t all = losses_of(&listed.best);
    if (alike && all > 1 && listed.best.count <= MIN_LINES_MAX) {
        min_pool_follow(search->pool, &listed.best, &listed.cost, &listed.cited);
        losses_delete(&listed);
        min_pool_follow(search->pool, &search->best, &search->cost, &search->cited);
    }
    if (losses_of(&listed.best) < all && losses_of(&listed.best) <= LISTED_MAX) {
        min_adopt(search, &listed.best, &(struct min_replay){.cost = listed.cost});
        memcpy(search->signature, listed.signature, sizeof search->signature);
    }
    octo_plan_free(&listed.best);
}
