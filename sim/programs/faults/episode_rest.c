/* The time between two episodes (episodes.h): the cluster settles, and may be checked. */
#include "sim/programs/faults/policies.h"

#define REST_MOST_NS (10 * OCTO_SECOND) /* A check waits this long for a settled cluster. */

octo_time_ns episode_guess(const struct policies *policies, const struct octo_world *world)
{
    return octo_min_u64(OCTO_SECOND, faults_span(policies, world) / 6 + OCTO_MS);
}

void episode_stage_begin(struct policies *policies, const struct octo_world *world,
                         enum episode_stage stage, octo_time_ns wakes_ns)
{
    policies->episode.stage = stage;
    policies->episode.since = world->now;
    policies->intents[SLOT_EPISODE] =
        (struct intent){.at_ns = octo_max_u64(wakes_ns, world->now + 1)};
}

void episodes_tick(struct policies *policies, const struct octo_world *world)
{
    if (policies->strategy.outages < OUTAGES_EPISODES ||
        policies->intents[SLOT_EPISODE].at_ns != 0 || (plan_calm(world) && !plan_branched(world)))
        return;
    if (policies->episode.failover_ns == 0)
        policies->episode.failover_ns = episode_guess(policies, world);
    episode_stage_begin(policies, world, EPISODE_SETTLES, 0);
}

/* Returns the number of the action that is the command `check`, or that of all actions. */
static uint32_t check_find(const struct run_view *view)
{
    uint32_t number = 0;

    while (number < view->scenario->action_count &&
           view->scenario->actions[number].effect != ACTION_CHECKS)
        number++;
    return number;
}

/* A further fault often repairs a cluster that does not recover by itself, so quiet seeds leave it
 * to the end of the run. In others, a fault of the windows may be the cause. */
static bool has_settled(const struct policies *policies, const struct run_view *view)
{
    const struct octo_world *const world = view->world;
    const struct episode *const episode = &policies->episode;

    if (episode->count == 0)
        return policies->server != 0 || view->timeout_ns == 0 ||
               world->now >= world->swarm.faults_from_ns + faults_span(policies, world) / 2;
    return world->now >= policies->harmed_until + episode->failover_ns / 8 &&
           (episode->written_ns >= policies->harmed_until ||
            (!episode->is_quiet &&
             world->now >= policies->harmed_until + 3 * episode->failover_ns));
}

/* A cluster that has not served since its last fault may still be within its `recovery`, so it is
 * not checked. */
bool episode_rest_pass(struct policies *policies, const struct run_view *view,
                       struct proposals *out)
{
    const struct octo_world *const world = view->world;
    struct episode *const episode = &policies->episode;
    const uint32_t check = check_find(view);

    if (episode->stage == EPISODE_CHECKS)
        return view->cluster->actions[check].target == 0;
    if (episode->stage == EPISODE_RESTS && episode->written_ns < policies->harmed_until)
        return true;
    if (episode->stage == EPISODE_RESTS && view->action_targets[check] == 0)
        return world->now >=
               episode->since + REST_MOST_NS + world->options.tuning.engine_values[PROGRAMS_SETTLE];
    if (episode->stage == EPISODE_RESTS) {
        struct fault *const fault =
            propose(out, OCTO_FAULT_COUNT, nodes_nth(view->action_targets[check], 0), 0);
        fault->action = OCTO_SIM_RUN;
        fault->number = check;
        episode->stage = EPISODE_CHECKS;
        return false;
    }
    if (!has_settled(policies, view))
        return false;
    if (episode->count == 0 || check == view->scenario->action_count)
        return true;
    episode_stage_begin(policies, world, EPISODE_RESTS, 0);
    return false;
}
