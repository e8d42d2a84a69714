/* This takes the steps of the strict phase, one after the other. */
#include "sim/octo/strict/strict.h"

static const struct step {
    enum counted_check check;
    strict_step *kernels, *servers; /* A host without a function cannot take the step. */
} STEPS[] = {
    {CHECK_STRICT_MEMBERS, kernel_repair, NULL},
    {CHECK_STRICT_BACKUP, NULL, NULL},
    {CHECK_STRICT_DIVERGENCE, NULL, NULL},
};

#define STEP_COUNT (sizeof STEPS / sizeof *STEPS)

void strict_progress(struct octo_world *world)
{
    replicas_of(world)->strict.progress = world->now;
}

/* Returns false while the current step, or the rest before it, has to be waited for. */
static bool step_over(struct octo_world *world, char *why, size_t size)
{
    struct strict_phase *const phase = &replicas_of(world)->strict;
    const bool first = !phase->begun;

    if (first && (replicas_leader(world) == 0 || !world->engine->at_rest(world, why, size)))
        return false;
    if (phase->step == STEP_COUNT)
        return true;
    const struct step *const step = &STEPS[phase->step];
    strict_step *const take = replicas_of(world)->server != NULL ? step->servers : step->kernels;
    phase->begun = true;
    const enum strict_result result =
        take != NULL ? take(world, first, why, size) : STRICT_NOT_JUDGED;
    if (result != STRICT_WAITS)
        (result == STRICT_DONE ? case_judged : case_not_judged)(world, step->check);
    return result != STRICT_WAITS;
}

bool strict_look(struct octo_world *world)
{
    struct strict_phase *const phase = &replicas_of(world)->strict;
    char why[OCTO_WHY_BYTES / 2] = "there is no leader";

    if (!feature_on(world, FEATURE_STRICT))
        return true;
    if (phase->progress == 0)
        strict_progress(world);
    while (step_over(world, why, sizeof why) && !world->over) {
        if (phase->step == STEP_COUNT)
            return true;
        phase->step++;
        phase->begun = false;
        strict_progress(world);
    }
    if (!world->over && world->now > phase->progress + world->drawing.heal_ns) {
        world_break(world, OCTO_PROPERTY_LIVENESS, "in the strict phase, %s", why);
        world->over = true;
    }
    return false;
}
